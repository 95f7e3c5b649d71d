using Testbed.Harness.Runs;
using Testbed.Results;

namespace Testbed.Harness;

/// <summary>How a run ended. Its directory has the history, all metrics and a page.</summary>
public sealed class RunResult
{
    private readonly FinishedRun _run;

    internal RunResult(FinishedRun run) => _run = run;

    /// <summary>The verdict on the history.</summary>
    public TestVerdict Verdict => (TestVerdict)_run.Summary.Verdict;

    /// <summary>Why, in one line.</summary>
    public string Reason => _run.Summary.VerdictReason;

    /// <summary>Operations that no order explains, in words; null: there are none.</summary>
    public string? Counterexample => _run.Summary.Check.Counterexample;

    /// <summary>Gives the same operations and faults again.</summary>
    public ulong Seed => _run.Run.Manifest.Seed;

    /// <summary>The run's directory.</summary>
    public string Directory => _run.DirectoryPath;

    /// <summary>For each phase and kind of operation.</summary>
    public IReadOnlyList<OperationMetrics> Operations => [.. _run.Summary.Operations.Select(
        each => new OperationMetrics(each))];

    /// <summary>
    /// Whether each promise held, made or not, by its name without a bound, such as <c>staleness</c>; null: it could
    /// not be judged.
    /// </summary>
    public IReadOnlyDictionary<string, bool?> Promises => _run.Summary.Promises.ToDictionary(
        each => Reports.PromiseText.Of(each.Promise), each => each.Held);

    /// <summary>For each threshold of the spec.</summary>
    public IReadOnlyList<ThresholdResult> Thresholds => [.. _run.Summary.Limits.Select(
        each => new ThresholdResult(each))];

    /// <summary>
    /// Throws <see cref="RunFailedException"/> with the summary and the counterexample, unless the verdict is
    /// <see cref="TestVerdict.Valid"/> and every threshold was kept.
    /// </summary>
    public void EnsureValid() => Ensure(Verdict == TestVerdict.Valid);

    /// <summary>The same, but <see cref="TestVerdict.Found"/> passes too: no promise was broken.</summary>
    public void EnsurePromisesKept() => Ensure(Verdict is TestVerdict.Valid or TestVerdict.Found);

    /// <summary>The summary, as <c>harness run</c> prints it.</summary>
    public override string ToString() => _run.Text.TrimEnd();

    private void Ensure(bool passes)
    {
        if (!passes || _run.Summary.ExitCode != ExitCodes.Ok)
        {
            throw new RunFailedException($"{this}\nseed {Seed}; the run's files are in {Directory}", this);
        }
    }
}

/// <summary>The verdict on a run.</summary>
public enum TestVerdict
{
    /// <summary>The history is linearizable or, of a cache, every hit was current.</summary>
    Valid = VerdictKind.Valid,

    /// <summary>It is not, and the store never promised that.</summary>
    Found = VerdictKind.Found,

    /// <summary>The store gave answers that it promised not to give.</summary>
    Invalid = VerdictKind.Invalid,

    /// <summary>The check could not decide.</summary>
    Unknown = VerdictKind.Unknown,

    /// <summary>
    /// The run proves nothing: the cluster did not start, the load came late, a fault failed.
    /// </summary>
    Void = VerdictKind.Void,
}

/// <summary>What became of one kind of operation in one phase.</summary>
public sealed class OperationMetrics
{
    private readonly OperationSummary _metrics;

    internal OperationMetrics(OperationSummary metrics) => _metrics = metrics;

    /// <summary>
    /// Such as <c>steady</c> or <c>degraded</c>; <c>measured</c> is the whole measured time.
    /// </summary>
    public string Phase => _metrics.Phase;

    /// <summary>Such as <c>read</c> or <c>update</c>.</summary>
    public string Operation => _metrics.Operation;

    /// <summary>All that were due, whatever became of them.</summary>
    public long Offered => _metrics.Offered;

    /// <summary>Those that were answered.</summary>
    public long Succeeded => _metrics.Succeeded;

    /// <summary>Successes per second.</summary>
    public double Goodput => _metrics.GoodputPerSecond;

    /// <summary>
    /// Median latency of all that were offered, from when they were due. One that did not succeed takes for
    /// ever: <see cref="TimeSpan.MaxValue"/> where the median is such a one. Null: none was offered.
    /// </summary>
    public TimeSpan? P50 => Time(LatencyPoint.P50);

    /// <summary>The 99th percentile, likewise.</summary>
    public TimeSpan? P99 => Time(LatencyPoint.P99);

    private TimeSpan? Time(LatencyPoint point) => Offered == 0 ? null
        : point.Of(_metrics) is var micros && double.IsFinite(micros) ? TimeSpan.FromMicroseconds(micros)
        : TimeSpan.MaxValue;
}

/// <summary>Whether a threshold was kept.</summary>
public sealed class ThresholdResult
{
    private readonly ThresholdFinding _finding;

    internal ThresholdResult(ThresholdFinding finding) => _finding = finding;

    /// <summary>As it was given.</summary>
    public string Threshold => _finding.Limit;

    /// <summary>Null: the run does not tell.</summary>
    public bool? IsMet => _finding.IsMet;

    /// <summary>What was measured, in words.</summary>
    public string Found => _finding.Found;
}

/// <summary>A run did not pass, or could not begin.</summary>
public sealed class RunFailedException : Exception
{
    internal RunFailedException(string message, RunResult? result)
        : base(message) => Result = result;

    /// <summary>Null: it could not begin.</summary>
    public RunResult? Result { get; }
}
