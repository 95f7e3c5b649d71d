using HdrHistogram;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Results;

/// <summary>Sums up the operations of each stage of a load, and of each step of its ramps. Not thread-safe.</summary>
internal sealed class StageMeter
{
    // Each step has a histogram of 270 KB, so all ramps share a budget of steps.
    private const int MaxSteps = 40;
    private const int MaxStepsPerRamp = 20;
    private const long ShortestStepNanos = 500_000_000;

    /// <summary>At a low rate, the operations in flight at the end of a step are no sign of overload.</summary>
    private const int NegligibleOperations = 5;

    /// <summary>A store whose mean service time has grown by this factor has a queue of its own.</summary>
    private const double BusyServiceFactor = 2;

    /// <summary>A pause of the harness that lasts this long, with its aftermath, may make requests time out.</summary>
    private const long HarmfulPauseNanos = 1_000_000_000;

    /// <summary>The most by which an idle store's mean latency is assumed to exceed twice its lowest.</summary>
    private const double MaxIdleSpreadNanos = 250_000_000;

    private readonly List<Sums> _steps = [];
    private readonly long[] _starts;

    public StageMeter(IReadOnlyList<LoadStage> stages)
    {
        var perRamp = Math.Min(MaxStepsPerRamp, MaxSteps / Math.Max(1, stages.Count(stage => stage.IsRamp)));
        long start = 0;
        foreach (var (index, stage) in stages.Index())
        {
            var count = stage.IsRamp ? Math.Clamp(stage.DurationNs / ShortestStepNanos, 1, perRamp) : 1;
            for (var step = 0; step < count; step++)
            {
                var from = stage.DurationNs * step / count;
                var until = stage.DurationNs * (step + 1) / count;
                _steps.Add(new Sums(index + 1, stage, start, new Period(start + from, start + until)));
            }

            start += stage.DurationNs;
        }

        _starts = [.. _steps.Select(step => step.Time.From), start];
    }

    /// <summary>The start of the first stage on the run's clock, or null until it is known.</summary>
    public long? OriginNanos { get; set; }

    public void Add(Window window)
    {
        if (OriginNanos is not { } origin)
        {
            return;
        }

        var start = (window.Index * WindowRow.LengthNanos) - origin;
        for (var i = 0; i < Window.CellCount; i++)
        {
            if (window.Cells[i] is not { } cell)
            {
                continue;
            }

            var outcome = Window.OutcomeOf(i);
            foreach (var sample in cell.Where(sample => !sample.IsFill))
            {
                var intended = start + sample.OffsetNanos;
                At(intended)?.AddDue(outcome, sample);
                At(intended + sample.NormalNanos)?.AddExpected();
                At(intended + sample.LatencyNanos)?.AddEnded(outcome);
            }
        }
    }

    /// <summary>Returns a row for each stage that began, followed by its steps if it has several.</summary>
    /// <param name="measuredNanos">The length of the measurement, which may have ended early.</param>
    /// <param name="pauses">The periods in which the harness did not run, on the run's clock.</param>
    public List<StageRow> Rows(long measuredNanos, List<Period> pauses)
    {
        var begun = _steps.FindAll(step => step.Time.From < measuredNanos);
        var idle = new Idle(begun.Min(step => step.MeanServiceNanos), begun.Min(step => step.SpreadNanos) ?? 0);
        List<StageRow> rows = [];
        foreach (var steps in begun.GroupBy(step => step.Number).Select(stage => stage.ToList()))
        {
            var whole = steps[0].Until(steps[^1].Time.Until);
            steps.ForEach(whole.Add);
            rows.Add(Row(whole, 0));
            if (steps.Count > 1)
            {
                rows.AddRange(steps.Select((step, index) => Row(step, index + 1)));
            }
        }

        MarkLuckySteps(rows);
        return rows;

        StageRow Row(Sums sums, int step)
        {
            var origin = OriginNanos ?? 0;
            var until = Math.Min(sums.Time.Until, measuredNanos);

            // The burst after a pause takes about as long again to drain.
            var paused = pauses.Select(pause => new Period(pause.From - origin, pause.Until + pause.Length - origin))
                .Where(pause => pause.From < until && pause.Until > sums.Time.From).ToList();
            var limit = sums.Limit(idle, At(sums.Time.From - 1)?.Rate ?? 0, paused);
            return sums.ToRow(step, origin, until, limit);
        }
    }

    /// <summary>
    /// Random arrivals can stay below a step's rate. If the next step shows that the store's goodput cannot reach that
    /// rate, the store has not kept up with it.
    /// </summary>
    private static void MarkLuckySteps(List<StageRow> rows)
    {
        var peakGoodput = rows.Select(row => row.GoodputPerSecond).DefaultIfEmpty().Max();
        for (var i = rows.Count - 2; i >= 0; i--)
        {
            var isBeforeLimit = rows[i] is { Step: > 0, KeptUp: true }
                && rows[i + 1] is { Step: > 0, LimitedBy: StageLimits.Store } && ServiceRules.IsServing(rows[i + 1])
                && rows[i + 1].PlannedPerSecond > rows[i].PlannedPerSecond;
            if (isBeforeLimit && ServiceRules.NormalGoodput * rows[i].PlannedPerSecond > peakGoodput)
            {
                rows[i] = rows[i] with { LimitedBy = StageLimits.Store };
            }
        }
    }

    private Sums? At(long nanos)
    {
        var found = Array.BinarySearch(_starts, nanos);
        var index = found >= 0 ? found : ~found - 1;
        return index >= 0 && index < _steps.Count ? _steps[index] : null;
    }

    /// <summary>The behavior of the store in its calmest step.</summary>
    /// <param name="SpreadNanos">The mean time by which operations exceeded their node's lowest latency.</param>
    private sealed record Idle(double? ServiceNanos, double SpreadNanos);

    /// <param name="time">The period that is summed up. Like the stage's start, it counts from the first stage.</param>
    private sealed class Sums(int number, LoadStage stage, long stageStartNanos, Period time)
    {
        private readonly LongHistogram _latency = Histograms.Create();

        // The operations that were due in the period, and those that ended in it. Both are indexed by outcome.
        private readonly long[] _due = new long[OutcomeNames.Count];
        private readonly long[] _ended = new long[OutcomeNames.Count];

        // The operations that would have ended in the period if none had waited.
        private long _expected;
        private long _retries;
        private long _unsent;
        private double _latencyNanos;
        private double _lagNanos;
        private double _queuedNanos;
        private double _answeredServiceNanos;
        private double _answeredNormalNanos;

        public int Number => number;

        public Period Time => time;

        public double? MeanServiceNanos =>
            _latency.TotalCount == 0 ? null : _answeredServiceNanos / _latency.TotalCount;

        /// <summary>The spread of the latencies. It is limited, since every step may have had a backlog.</summary>
        public double? SpreadNanos
        {
            get
            {
                var normal = _answeredNormalNanos / Math.Max(1, _latency.TotalCount);
                return MeanServiceNanos is { } mean ? Math.Clamp(mean - normal, 0, normal + MaxIdleSpreadNanos) : null;
            }
        }

        /// <summary>The operations that were due per nanosecond.</summary>
        public double Rate => _due.Sum() / (double)time.Length;

        private long Good => _ended[(int)Outcome.Ok] + _ended[(int)Outcome.NotFound];

        /// <summary>Returns empty sums for a period with the same start and another end.</summary>
        public Sums Until(long nanos) => new(number, stage, stageStartNanos, time with { Until = nanos });

        public void AddDue(Outcome outcome, in WindowSample sample)
        {
            _due[(int)outcome]++;
            _retries += sample.Retries;
            _unsent += sample.Sent.Unsent;
            _latencyNanos += sample.LatencyNanos;
            _lagNanos += sample.LagNanos;
            _queuedNanos += sample.PoolWaitNanos;
            if (outcome.IsAnswer())
            {
                _latency.RecordValue(sample.LatencyNanos);
                _answeredServiceNanos += sample.ServiceNanos;
                _answeredNormalNanos += sample.NormalNanos;
            }
        }

        public void AddExpected() => _expected++;

        public void AddEnded(Outcome outcome) => _ended[(int)outcome]++;

        public void Add(Sums other)
        {
            for (var i = 0; i < OutcomeNames.Count; i++)
            {
                _due[i] += other._due[i];
                _ended[i] += other._ended[i];
            }

            _latency.Add(other._latency);
            _expected += other._expected;
            _retries += other._retries;
            _unsent += other._unsent;
            _latencyNanos += other._latencyNanos;
            _lagNanos += other._lagNanos;
            _queuedNanos += other._queuedNanos;
            _answeredServiceNanos += other._answeredServiceNanos;
            _answeredNormalNanos += other._answeredNormalNanos;
        }

        public StageRow ToRow(int step, long originNanos, long until, string limit)
        {
            var offered = _due.Sum();
            var shed = _due[(int)Outcome.Shed];
            var planned = stage.RateAt(((time.From + until) / 2) - stageStartNanos);
            return new StageRow(
                number, step, originNanos + time.From, originNanos + until, Math.Round(planned, 3),
                PerSecond(offered), PerSecond(offered - shed + _retries - _unsent), PerSecond(Good), offered,
                _due[(int)Outcome.Failed] + _due[(int)Outcome.Corrupt], _due[(int)Outcome.Unknown], shed,
                Histograms.MicrosAt(_latency, 50), Histograms.MicrosAt(_latency, 99),
                OfAll(LatencyPoint.P50), OfAll(LatencyPoint.P99), limit);

            double PerSecond(long count) => Math.Round(count / ((until - time.From) / 1e9), 3);

            double? OfAll(LatencyPoint point) =>
                Histograms.MicrosOfRank(_latency, LatencyPoint.Rank(offered, point.PerMille));
        }

        /// <param name="rateBefore">The <see cref="Rate"/> of the previous step.</param>
        /// <param name="paused">The harness's pauses that touch the period, including their aftermath.</param>
        public string Limit(Idle idle, double rateBefore, List<Period> paused)
        {
            // Even an idle store has more operations in flight at a higher rate, and their number varies by chance.
            var offered = _due.Sum();
            var rise = Math.Max(0, Rate - rateBefore) * idle.SpreadNanos;
            var chance = 3 * Math.Sqrt((Rate + rateBefore) * idle.SpreadNanos);
            var late = _expected - Good - _ended[(int)Outcome.Aborted] - rise;
            var tolerated = Math.Max(NegligibleOperations, (1 - ServiceRules.NormalGoodput) * offered);
            var toleratedLate = Math.Max(tolerated, chance);

            // Responses to an earlier backlog do not make up for this period's own failures.
            var failed = offered - _latency.TotalCount;
            if (offered == 0 || (failed <= tolerated && late <= toleratedLate))
            {
                return StageLimits.None;
            }

            // Any long pause can cause timeouts, but only one at the end leaves operations in flight.
            var heldUp = Rate * paused.Where(pause => pause.Until > time.Until).Sum(pause => pause.Length / 2);
            var timedOut = Rate * paused.Where(pause => pause.Length >= HarmfulPauseNanos).Sum(pause => pause.Length);
            var isPauseToBlame = failed <= tolerated + timedOut
                && late <= toleratedLate + heldUp + Math.Min(failed, timedOut);
            if (isPauseToBlame || _lagNanos > _latencyNanos / 2)
            {
                return StageLimits.Harness;
            }

            // A busy store fills the client's pool and the generator's slots too, so those do not show who is slow.
            var isStoreIdle = MeanServiceNanos <= BusyServiceFactor * idle.ServiceNanos;
            if (isStoreIdle && _queuedNanos > _latencyNanos / 2)
            {
                return StageLimits.Pool;
            }

            var shed = _due[(int)Outcome.Shed];
            var isOnlyShed = shed > 0 && shed + _latency.TotalCount == offered && _retries == 0;
            return isStoreIdle && isOnlyShed ? StageLimits.Harness : StageLimits.Store;
        }
    }
}
