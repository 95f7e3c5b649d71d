using HdrHistogram;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Results;

/// <summary>Sums up the operations of each stage of a load, and of each step of its ramps. Not thread-safe.</summary>
internal sealed class StageMeter
{
    // Each step has two histograms of 270 KB, so all ramps share a budget of steps.
    private const int MaxSteps = 40;
    private const int MaxStepsPerRamp = 20;
    private const long ShortestStepNanos = 500_000_000;

    private readonly List<Sums> _steps = [];
    private readonly long[] _starts;
    private readonly double _writeShare;

    /// <param name="writeShare">The share of writes in the workload.</param>
    public StageMeter(IReadOnlyList<LoadStage> stages, double writeShare = 0)
    {
        _writeShare = writeShare;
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
            var isRead = OperationNames.IsRead(Window.TypeOf(i));
            foreach (var sample in cell.Where(sample => !sample.IsFill))
            {
                var intended = start + sample.OffsetNanos;
                At(intended)?.AddDue(isRead, outcome, sample);
                At(intended + sample.NormalNanos)?.Of(isRead).AddExpected();
                At(intended + sample.LatencyNanos)?.Of(isRead).AddEnded(outcome);
                if (outcome.IsAnswer())
                {
                    At(intended + sample.LatencyNanos - sample.NormalNanos)?.Of(isRead).AddServed();
                }
            }
        }
    }

    /// <summary>Returns a row for each stage that began, followed by its steps if it has several.</summary>
    /// <param name="measuredNanos">The length of the measurement, which may have ended early.</param>
    /// <param name="pauses">The periods in which the harness did not run, on the run's clock.</param>
    public List<StageRow> Rows(long measuredNanos, List<Period> pauses)
    {
        var begun = _steps.FindAll(step => step.Time.From < measuredNanos);
        List<StageRow> rows = [];
        foreach (var steps in begun.GroupBy(step => step.Number).Select(stage => stage.ToList()))
        {
            var whole = steps[0].Until(steps[^1].Time.Until);
            var first = rows.Count;
            foreach (var (index, step) in steps.Index())
            {
                if (steps.Count > 1)
                {
                    rows.Add(Row(step, index + 1, earlier: whole));
                }

                whole.Add(step);
            }

            rows.Insert(first, Row(whole, 0, earlier: whole.Until(whole.Time.From)));
        }

        MarkLuckySteps(rows, begun);
        return rows;

        StageRow Row(Sums sums, int step, Sums earlier)
        {
            var origin = OriginNanos ?? 0;
            var until = Math.Min(sums.Time.Until, measuredNanos);

            // The burst after a pause takes about as long again to drain.
            var paused = pauses.Select(pause => new Period(pause.From - origin, pause.Until + pause.Length - origin))
                .Where(pause => pause.From < until && pause.Until > sums.Time.From).ToList();
            var (limit, behind) = Judge(sums, kind => kind(sums).Limit(sums.Time, ContextOf(kind), paused));
            return sums.ToRow(step, origin, until, limit, _writeShare) with { Behind = behind };

            KindSums.Context ContextOf(Func<Sums, KindSums> kind) => new(
                begun.Min(each => kind(each).MeanServiceNanos), begun.Min(each => kind(each).SpreadNanos) ?? 0,
                At(sums.Time.From - 1) is { } before ? kind(before).Offered / (double)before.Time.Length : 0,
                kind(earlier));
        }
    }

    /// <summary>
    /// A period has kept up only if both reads and writes have. Returns its limit, and the kind that fell behind if the
    /// store served the other one well.
    /// </summary>
    private (string Limit, string Behind) Judge(Sums sums, Func<Func<Sums, KindSums>, string> limitOf)
    {
        var reads = limitOf(each => each.Reads);
        var writes = limitOf(each => each.Writes);
        var isMixed = _writeShare is > 0 and < 1;
        if (isMixed && (reads, writes) is (StageLimits.None, StageLimits.Store) && sums.Reads.IsSparedFrom(sums.Writes))
        {
            return (StageLimits.Store, KindNames.Writes);
        }

        if (isMixed && (reads, writes) is (StageLimits.Store, StageLimits.None) && sums.Writes.IsSparedFrom(sums.Reads))
        {
            return (StageLimits.Store, KindNames.Reads);
        }

        string[] limits = [limitOf(each => each.All), reads, writes];
        return (limits.FirstOrDefault(limit => limit != StageLimits.None, StageLimits.None), "");
    }

    /// <summary>
    /// Random arrivals can stay below a step's rate, and a small backlog is tolerated. If a rising ramp overloads the
    /// store, it has not kept up with any step whose rate its goodput never reached. Conversely, a step is excused if
    /// the store served its rate, and only random arrivals exceeded that.
    /// </summary>
    private static void MarkLuckySteps(List<StageRow> rows, List<Sums> begun)
    {
        var ramps = rows.Where(row => row.Step > 0).GroupBy(row => row.Stage).Select(steps => steps.ToList()).ToList();
        foreach (var ramp in ramps.Where(steps => steps[^1].PlannedPerSecond > steps[0].PlannedPerSecond))
        {
            var limiting = LimitingKind.Of(ramp);
            var peak = begun.Max(step => limiting.PartOf(step.All.Served, step.Writes.Served) * 1e9 / step.Time.Length)
                / limiting.Share;
            var unlucky = ramp.Where(step => step is { LimitedBy: StageLimits.Store, Failed: 0, Unknown: 0, Shed: 0 }
                && step.PlannedPerSecond <= peak && step.OfferedPerSecond > peak);
            foreach (var step in unlucky)
            {
                rows[rows.IndexOf(step)] = step with { LimitedBy = StageLimits.None, Behind = "" };
            }

            var unreached = ramp.FindAll(step => ServiceRules.NormalGoodput * step.PlannedPerSecond > peak);
            if (unreached.FindLast(step => step.LimitedBy == StageLimits.Store) is not { } overloaded)
            {
                continue;
            }

            // If the harness held up the next step, the low goodput may be its fault.
            foreach (var step in unreached.Where(step => step.KeptUp))
            {
                var limit = (unreached.Find(next => next.Step > step.Step && !next.KeptUp) ?? overloaded).LimitedBy;
                var behind = limit == StageLimits.Store ? limiting.Kind : "";
                rows[rows.IndexOf(step)] = step with { LimitedBy = limit, Behind = behind };
            }
        }
    }

    private Sums? At(long nanos)
    {
        var found = Array.BinarySearch(_starts, nanos);
        var index = found >= 0 ? found : ~found - 1;
        return index >= 0 && index < _steps.Count ? _steps[index] : null;
    }

    /// <param name="time">The period that is summed up. Like the stage's start, it counts from the first stage.</param>
    private sealed class Sums(int number, LoadStage stage, long stageStartNanos, Period time)
    {
        private readonly LongHistogram _ofReads = Histograms.Create();
        private readonly LongHistogram _ofWrites = Histograms.Create();

        public int Number => number;

        public Period Time => time;

        public KindSums Reads { get; } = new();

        public KindSums Writes { get; } = new();

        public KindSums All
        {
            get
            {
                var all = new KindSums();
                all.Add(Reads);
                all.Add(Writes);
                return all;
            }
        }

        public KindSums Of(bool isRead) => isRead ? Reads : Writes;

        /// <summary>Returns empty sums for a period with the same start and another end.</summary>
        public Sums Until(long nanos) => new(number, stage, stageStartNanos, time with { Until = nanos });

        public void AddDue(bool isRead, Outcome outcome, in WindowSample sample)
        {
            Of(isRead).AddDue(outcome, sample);
            if (outcome.IsAnswer())
            {
                (isRead ? _ofReads : _ofWrites).RecordValue(sample.LatencyNanos);
            }
        }

        public void Add(Sums other)
        {
            Reads.Add(other.Reads);
            Writes.Add(other.Writes);
            _ofReads.Add(other._ofReads);
            _ofWrites.Add(other._ofWrites);
        }

        public StageRow ToRow(int step, long originNanos, long until, string limit, double writeShare)
        {
            var all = All;
            var latency = Histograms.Create();
            latency.Add(_ofReads);
            latency.Add(_ofWrites);
            var planned = stage.RateAt(((time.From + until) / 2) - stageStartNanos);
            return new StageRow(
                number, step, originNanos + time.From, originNanos + until, Math.Round(planned, 3),
                PerSecond(all.Offered), PerSecond(all.Attempts), PerSecond(all.Good), all.Offered,
                all.Due(Outcome.Failed) + all.Due(Outcome.Corrupt), all.Due(Outcome.Unknown), all.Due(Outcome.Shed),
                Histograms.MicrosAt(latency, 50), Histograms.MicrosAt(latency, 99),
                OfAll(LatencyPoint.P50), OfAll(LatencyPoint.P99), limit,
                WritesPlannedPerSecond: Math.Round(planned * writeShare, 3),
                WritesGoodputPerSecond: PerSecond(Writes.Good),
                ReadsP50Us: Histograms.MicrosAt(_ofReads, 50), ReadsP99Us: Histograms.MicrosAt(_ofReads, 99),
                WritesP50Us: Histograms.MicrosAt(_ofWrites, 50), WritesP99Us: Histograms.MicrosAt(_ofWrites, 99));

            double PerSecond(long count) => Math.Round(count / ((until - time.From) / 1e9), 3);

            double? OfAll(LatencyPoint point) =>
                Histograms.MicrosOfRank(latency, LatencyPoint.Rank(all.Offered, point.PerMille));
        }
    }
}
