using CsCheck;
using Testbed.Evaluation;
using Testbed.Operations;
using Testbed.Reports.Charts;
using Testbed.Results;
using Testbed.Tests.Unit.Reports;
using static Testbed.Tests.Unit.Results.SimulatedStore;

namespace Testbed.Tests.Unit.Results;

/// <summary>
/// Holds the analysis of outages and lost writes to the truth of a simulated store. Times are in seconds. A run has two
/// slots for incidents, which leave calm time between them. The first may begin in the warm-up.
/// </summary>
[Slow]
public sealed class OutageSimulationTests
{
    private const double WarmUp = 5;
    private const double Slot = 14;
    private const double End = 33;
    private const int Cases = 150;

    private static readonly PhaseSpan[] Phases =
        [new(PhaseNames.WarmUp, 0, Nanos(WarmUp)), new(PhaseNames.Steady, Nanos(WarmUp), Nanos(End))];

    private static readonly Gen<double> Unit = Gen.Int[0, 1000].Select(i => i / 1000.0);
    private static readonly Gen<double> Start = Unit.Select(x => 4.95 + (2 * x));
    private static readonly Gen<Manner> AnyManner = Gen.Int[0, 2].Select(i => (Manner)i);

    private static readonly Gen<ModelIncident> Total = Gen.Select(Start, Between(0.1, 6), AnyManner,
        (from, length, manner) => new ModelIncident(from - (length / 3), from + (2 * length / 3)) { Manner = manner });

    private static readonly Gen<ModelIncident> Partial = Gen.Select(Start, Between(2, 6), AnyManner, Between(0.1, 0.5),
        (from, length, manner, share) => new ModelIncident(from, from + length) { Manner = manner, Share = share });

    private static readonly Gen<ModelIncident> Series = Gen.Select(Start, Between(0.2, 0.9), Between(0.01, 0.3),
        (from, stall, gap) => new ModelIncident(from, from + (Math.Floor(7 / (stall + gap)) * (stall + gap)) - gap)
        {
            Manner = Manner.Wait, Stall = stall, Gap = gap,
        });

    private static readonly Gen<ModelIncident> Slow = Gen.Select(Start, Between(0.02, 0.35),
        (from, latency) => new ModelIncident(from, from + 7) { Share = 0, Latency = latency });

    private static readonly Gen<ModelIncident[]> Incidents = InSlots(Gen.OneOf(Total, Total, Partial, Series, Slow));

    [Fact]
    public void A_healthy_store_has_no_outage_and_no_downtime_even_if_it_is_slow_for_a_while() =>
        Gen.Select(Loads(5000), InSlots(Slow), Gen.Bool).Sample((load, slow, hasStrays) =>
        {
            var run = new Run(load, hasStrays ? [] : slow, hasStrays ? 0.001 : 0);

            Assert.Empty(run.Outages);
            Assert.Equal(0, run.Downtime.EitherNs);
        }, iter: Cases);

    [Fact]
    public void Every_noticeable_outage_is_listed_with_its_length_and_nothing_else_is() =>
        Gen.Select(Loads(5000), Incidents).Sample((load, incidents) =>
        {
            var run = new Run(load, incidents);

            Assert.All(run.Outages, outage => Assert.True(run.IncidentOf(outage).Share > 0, $"invented: {outage}"));
            foreach (var incident in incidents.Where(run.IsNoticeable))
            {
                var listed = run.Outages.Where(outage => run.IncidentOf(outage) == incident).ToList();
                var seconds = listed.Sum(outage => outage.LengthNs) / 1e9;
                var resolution = run.Resolution(incident);
                var stalls = Math.Round((incident.Length + incident.Gap) / (incident.Stall + incident.Gap) ?? 1);
                var down = incident.Length - ((stalls - 1) * incident.Gap);
                Assert.InRange(seconds, down - (stalls * resolution), incident.Length + resolution);
                if (incident.Stall is null)
                {
                    var isPartial = Assert.Single(listed).IsPartial;
                    Assert.True(isPartial == (incident.Share < 1) || run.IsStuckThroughout(incident));
                }
            }
        }, iter: 2 * Cases);

    [Fact]
    public void The_bounds_of_a_length_are_always_true() => Gen.Select(Loads(5000), Incidents).Sample((load, incidents) =>
    {
        var run = new Run(load, incidents);
        foreach (var outage in run.Outages)
        {
            var incident = run.IncidentOf(outage);
            Assert.InRange(outage.MinLengthNs!.Value, 0, Nanos(incident.Length));

            // If only a few requests in a row meet a partial outage, nothing shows that there was more of it.
            var isAll = run.Requests.TrueForAll(request => request.Met != incident || Run.IsNear(request, outage));
            if (incident.Share == 1 || !isAll)
            {
                Assert.True(!(outage.MaxLengthNs < Nanos(incident.Stall ?? incident.Length)), $"too short: {outage}");
            }
        }
    }, iter: 2 * Cases);

    [Fact]
    public void Downtime_the_live_lines_and_the_chart_agree_with_the_list()
    {
        var data = new FakeRun { Kills = 0, Seconds = 1 }.Build();
        Gen.Select(Loads(1000), Incidents).Sample((load, incidents) =>
        {
            var run = new Run(load, incidents);

            var total = run.Outages.Where(outage => !outage.IsPartial).Sum(Measured);
            Assert.InRange(run.Downtime.EitherNs, total, run.Outages.Sum(Measured));
            Assert.Equal(run.Outages.Select(Essence), run.Announced().Select(Essence));

            var summary = data.Summary with { Outages = run.Outages, Phases = Phases };
            var bars = new TimeFrame(new RunAnalysis(data with { Summary = summary })).Lane().Marks.OfType<BoxMark>()
                .Where(box => box.Tone == Tone.Purple).OrderBy(box => box.X1).ToList();
            Assert.Equal(run.Outages.Count, bars.Count);
            Assert.All(run.Outages.Zip(bars), each =>
            {
                Assert.Equal((each.First.StartNs / 1e9) - WarmUp, each.Second.X1, 1e-6);
                Assert.Equal(each.First.LengthNs / 1e9, each.Second.X2 - each.Second.X1, 1e-6);
            });
        }, iter: Cases / 2);

        static long Measured(Outage outage) => outage.EndNs - Math.Max(outage.StartNs, Nanos(WarmUp));

        static (long, long, bool) Essence(Outage outage) => (outage.StartNs, outage.LengthNs, outage.IsPartial);
    }

    [Fact]
    public void An_outage_is_blamed_only_for_the_writes_that_it_lost()
    {
        var crash = Gen.Select(Total, Between(0.05, 5), (outage, seconds) => outage with { Forgets = seconds });
        var withoutOutage = Gen.Select(Start, Between(0.05, 30),
            (from, seconds) => new ModelIncident(from, from) { Share = 0, Forgets = seconds });
        Gen.Select(Loads(300), InSlots(Gen.OneOf(Total, crash, withoutOutage), slot: 9)).Sample((load, incidents) =>
        {
            var run = new Run(load, incidents);
            foreach (var outage in run.WithLosses(out _))
            {
                Assert.InRange(outage.LostWrites ?? 0, 0, run.Store.Undone.GetValueOrDefault(run.IncidentOf(outage)));
            }
        }, iter: Cases);
    }

    [Fact]
    public void A_lone_crash_under_a_steady_stream_of_writes_is_blamed_for_all_that_it_lost() =>
        Gen.Select(Between(100, 400), Between(0.0001, 0.05), AnyManner, Between(0.5, 4), Gen.Int[0, 1000])
            .Sample((rate, latency, manner, forgets, seed) =>
            {
                var load = new SimulatedLoad(IsClosed: false, rate, latency, ReadShare: 0.5, Keys: 20_000, seed);
                var run = new Run(load, [new ModelIncident(10, 13) { Manner = manner, Forgets = forgets }]);

                Assert.Equal(Assert.Single(run.WithLosses(out var lost)).LostWrites, lost);
                Assert.NotEqual(0, lost);
            }, iter: 10);

    /// <summary>Spreads values evenly over the orders of magnitude.</summary>
    private static Gen<double> Between(double low, double high) => Unit.Select(x => low * Math.Pow(high / low, x));

    private static Gen<SimulatedLoad> Loads(double maxRate) => Gen.Select(
        Gen.Bool, Between(5, maxRate), Between(0.0001, 0.2), Gen.Bool, Between(20, 3000), Gen.Int[0, 1_000_000],
        (isClosed, rate, latency, isReadMostly, keys, seed) =>
            new SimulatedLoad(isClosed, rate, latency, isReadMostly ? 0.95 : 0.5, (int)keys, seed));

    private static Gen<ModelIncident[]> InSlots(Gen<ModelIncident> incident, double slot = Slot) =>
        Gen.Select(incident, incident, (first, second) =>
            (ModelIncident[])[first, second with { From = second.From + slot, Until = second.Until + slot }]);

    private sealed class Run
    {
        private readonly SimulatedLoad _load;
        private readonly ModelIncident[] _incidents;

        public Run(SimulatedLoad load, ModelIncident[] incidents, double strayShare = 0)
        {
            _load = load;
            _incidents = incidents;
            Store = new SimulatedStore(load, incidents) { StrayShare = strayShare };
            Requests = Store.Serve(End);
            var meter = new DowntimeMeter { IsClosedLoop = load.IsClosed };
            Requests.ForEach(request => Add(meter, request));
            var measured = meter.Measure(Phases);
            Outages = measured.Outages;
            Downtime = measured.Downtime[^1];
        }

        public SimulatedStore Store { get; }

        public List<SimulatedRequest> Requests { get; }

        public IReadOnlyList<Outage> Outages { get; }

        public DowntimeMetrics Downtime { get; }

        public ModelIncident IncidentOf(Outage outage) => _incidents.Last(
            incident => incident == _incidents[0] || outage.StartNs >= Nanos(incident.From - 1));

        /// <summary>Returns true if the request was sent within the outage's upper bound, give or take.</summary>
        public static bool IsNear(SimulatedRequest request, Outage outage)
        {
            var margin = outage.MaxLengthNs - outage.LengthNs + Nanos(0.2);
            var sent = Nanos(request.Sent);
            return sent >= outage.StartNs - (2 * margin) && sent <= outage.EndNs + margin;
        }

        /// <summary>Returns true if enough requests meet the incident for the analysis to promise a result.</summary>
        public bool IsNoticeable(ModelIncident incident)
        {
            var reads = _load.UsualRate * _load.ReadShare;
            var length = (incident.Stall ?? incident.Length) - (8 * _load.UsualLatency);
            if (incident.Share < 1)
            {
                return reads * incident.Share >= 20 && _load.UsualLatency <= Math.Min(0.15, incident.Share / 10);
            }

            // Without prompt answers between them, the stalls of a closed loop look like a slow store.
            var hasPromptAnswers = incident.Stall is null || incident.Gap > 3 * _load.UsualLatency;
            var isLong = _load.IsClosed ? length >= 0.6 && hasPromptAnswers : length >= 0.2 && length * reads >= 15;
            return isLong && incident.Until > WarmUp;
        }

        /// <summary>Returns true if a closed loop got no read past a partial outage between its timeouts.</summary>
        public bool IsStuckThroughout(ModelIncident incident)
        {
            var failed = Requests.FindAll(request => request.Met == incident && request.Outcome != Outcome.Ok);
            return _load.IsClosed && incident.Share < 1 && !Requests.Exists(request =>
                request is { Met: null, IsRead: true } && request.Sent >= failed[0].Ended
                && request.Sent < failed[^1].Sent);
        }

        /// <summary>Returns the time until the next request at each end, plus the time that requests travel.</summary>
        public double Resolution(ModelIncident incident)
        {
            if (incident.Share < 1)
            {
                return _load.IsClosed ? 1 + _load.Timeout : 1.5;
            }

            var travel = 3 * _load.UsualLatency;
            if (incident.Stall is not null)
            {
                return travel + (6 / (_load.UsualRate * (1 - _load.ReadShare)));
            }

            return travel + NextOf(isRead: true, incident.From)
                + Math.Max(NextOf(isRead: true, incident.Until), NextOf(isRead: false, incident.Until));

            double NextOf(bool isRead, double time) =>
                (Requests.Find(request => request.IsRead == isRead && request.Sent >= time)?.Sent ?? End) - time;
        }

        /// <summary>Replays the requests as they end, and returns the outages that the live lines announce.</summary>
        public List<Outage> Announced()
        {
            var meter = new DowntimeMeter { IsClosedLoop = _load.IsClosed };
            var feed = new OutageFeed((from, until) => meter.Outages(new Period(from, until)), 0, Nanos(WarmUp));
            var pending = new Queue<SimulatedRequest>(Requests.OrderBy(request => request.Ended));
            List<Outage> announced = [];
            for (var now = WarmUp; now < End + _load.Timeout + 2; now += 0.5)
            {
                while (pending.TryPeek(out var request) && request.Ended <= now)
                {
                    Add(meter, pending.Dequeue());
                }

                foreach (var outage in feed.Ended(Nanos(Math.Min(End, now - _load.Timeout))))
                {
                    announced.RemoveAll(earlier => feed.IsCorrection(outage) && earlier.EndNs > outage.StartNs);
                    announced.Add(outage);
                    feed.MarkAnnounced(outage);
                }
            }

            // The last outage may end too late to be announced.
            var late = Outages.Where(outage => outage.EndNs > Nanos(End - 1.5));
            return [.. announced, .. late];
        }

        public IReadOnlyList<Outage> WithLosses(out long lost)
        {
            var check = HistoryCheck.Run(Store.History(Requests));
            lost = check.Result.Counts.LostWrites;
            return OutageCauses.WithLosses(Outages, check.Anomalies, check.Losses, lost);
        }

        private static void Add(DowntimeMeter meter, SimulatedRequest request) => meter.Add(
            request.IsRead ? OperationType.Read : OperationType.Update, request.Outcome, Nanos(request.Sent),
            Nanos(request.Ended - request.Sent));
    }
}
