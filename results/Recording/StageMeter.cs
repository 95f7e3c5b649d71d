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
                At(intended + sample.LatencyNanos)?.AddEnded(outcome);
            }
        }
    }

    /// <summary>Returns a row for each stage that began, followed by its steps if it has several.</summary>
    /// <param name="measuredNanos">The length of the measurement, which may have ended early.</param>
    public List<StageRow> Rows(long measuredNanos)
    {
        var begun = _steps.FindAll(step => step.Time.From < measuredNanos);
        var idleServiceNanos = begun.Min(step => step.MeanServiceNanos);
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

        return rows;

        StageRow Row(Sums sums, int step) => sums.ToRow(step, OriginNanos ?? 0, measuredNanos, idleServiceNanos);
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
        private readonly LongHistogram _latency = Histograms.Create();

        // The operations that were due in the period, and those that ended in it. Both are indexed by outcome.
        private readonly long[] _due = new long[OutcomeNames.Count];
        private readonly long[] _ended = new long[OutcomeNames.Count];
        private long _retries;
        private long _unsent;
        private double _latencyNanos;
        private double _lagNanos;
        private double _queuedNanos;
        private double _answeredServiceNanos;

        public int Number => number;

        public Period Time => time;

        public double? MeanServiceNanos =>
            _latency.TotalCount == 0 ? null : _answeredServiceNanos / _latency.TotalCount;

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
            }
        }

        public void AddEnded(Outcome outcome) => _ended[(int)outcome]++;

        public void Add(Sums other)
        {
            for (var i = 0; i < OutcomeNames.Count; i++)
            {
                _due[i] += other._due[i];
                _ended[i] += other._ended[i];
            }

            _latency.Add(other._latency);
            _retries += other._retries;
            _unsent += other._unsent;
            _latencyNanos += other._latencyNanos;
            _lagNanos += other._lagNanos;
            _queuedNanos += other._queuedNanos;
            _answeredServiceNanos += other._answeredServiceNanos;
        }

        public StageRow ToRow(int step, long originNanos, long measuredNanos, double? idleServiceNanos)
        {
            var until = Math.Min(time.Until, measuredNanos);
            var offered = _due.Sum();
            var shed = _due[(int)Outcome.Shed];
            var good = _ended[(int)Outcome.Ok] + _ended[(int)Outcome.NotFound];
            var planned = stage.RateAt(((time.From + until) / 2) - stageStartNanos);
            return new StageRow(
                number, step, originNanos + time.From, originNanos + until, Math.Round(planned, 3),
                PerSecond(offered), PerSecond(offered - shed + _retries - _unsent), PerSecond(good), offered,
                _due[(int)Outcome.Failed] + _due[(int)Outcome.Corrupt], _due[(int)Outcome.Unknown], shed,
                Histograms.MicrosAt(_latency, 50), Histograms.MicrosAt(_latency, 99),
                OfAll(LatencyPoint.P50), OfAll(LatencyPoint.P99),
                Limit(offered, good + _ended[(int)Outcome.Aborted], idleServiceNanos));

            double PerSecond(long count) => Math.Round(count / ((until - time.From) / 1e9), 3);

            double? OfAll(LatencyPoint point) =>
                Histograms.MicrosOfRank(_latency, LatencyPoint.Rank(offered, point.PerMille));
        }

        private string Limit(long offered, long answered, double? idleServiceNanos)
        {
            // Even an idle store has operations in flight at the end of a period. And responses to an earlier backlog
            // do not make up for this period's own failures.
            var inFlight = offered * (idleServiceNanos ?? 0) / time.Length;
            var served = Math.Min(answered + inFlight, _latency.TotalCount);
            if (offered - served <= NegligibleOperations || served >= Availability.RecoveredGoodput * offered)
            {
                return StageLimits.None;
            }

            if (_lagNanos > _latencyNanos / 2)
            {
                return StageLimits.Harness;
            }

            // A busy store fills the client's pool and the generator's slots too, so those do not show who is slow.
            var isStoreIdle = MeanServiceNanos <= BusyServiceFactor * idleServiceNanos;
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
