using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Runs;
using Testbed.Results;

namespace Testbed.Harness;

/// <summary>The result of a run. The run's directory contains the history, all metrics and an HTML report.</summary>
public sealed class RunResult
{
    private readonly FinishedRun _run;

    internal RunResult(FinishedRun run) => _run = run;

    /// <summary>The overall verdict of the run.</summary>
    public TestVerdict Verdict => (TestVerdict)_run.Summary.Verdict;

    /// <summary>A one-line explanation of the verdict.</summary>
    public string Reason => _run.Summary.VerdictReason;

    /// <summary>A description of operations that have no valid ordering, or null if there are none.</summary>
    public string? Counterexample => _run.Summary.Check.Counterexample;

    /// <summary>The seed that reproduces the run's operations and faults.</summary>
    public ulong Seed => _run.Run.Manifest.Seed;

    /// <summary>The run's directory.</summary>
    public string Directory => _run.DirectoryPath;

    /// <summary>The metrics for each phase and operation type.</summary>
    public IReadOnlyList<OperationMetrics> Operations => [.. _run.Summary.Operations.Select(
        each => new OperationMetrics(each))];

    /// <summary>
    /// Whether each consistency guarantee held, including guarantees that the store does not claim. Keys are guarantee
    /// names without parameters, such as <c>staleness</c>. A null value means that the guarantee could not be checked.
    /// </summary>
    public IReadOnlyDictionary<string, bool?> Promises => _run.Summary.Promises.ToDictionary(
        each => Evaluation.PromiseText.Of(each.Promise), each => each.Held);

    /// <summary>The result of each threshold in the spec.</summary>
    public IReadOnlyList<ThresholdResult> Thresholds => [.. _run.Summary.Limits.Select(
        each => new ThresholdResult(each))];

    /// <summary>
    /// Throws <see cref="RunFailedException"/> with the summary and the counterexample, unless the verdict is
    /// <see cref="TestVerdict.Valid"/> and every threshold was met.
    /// </summary>
    public void EnsureValid() => Ensure(Verdict == TestVerdict.Valid);

    /// <summary>
    /// Like <c>EnsureValid</c>, but also accepts <see cref="TestVerdict.Found"/>, which means that the anomalies
    /// violate none of the store's guarantees.
    /// </summary>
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
    /// <summary>The history is linearizable or, for a cache, every hit returned the current value.</summary>
    Valid = VerdictKind.Valid,

    /// <summary>The history has anomalies, but the store's declared guarantees allow them.</summary>
    Found = VerdictKind.Found,

    /// <summary>The store violated one of its declared guarantees.</summary>
    Invalid = VerdictKind.Invalid,

    /// <summary>The checker could not determine whether the history is valid.</summary>
    Unknown = VerdictKind.Unknown,

    /// <summary>
    /// The run proves nothing, for example because the cluster did not start, the load fell behind schedule or a fault
    /// could not be injected.
    /// </summary>
    Void = VerdictKind.Void,
}

/// <summary>The metrics of one operation type in one phase.</summary>
public sealed class OperationMetrics
{
    private readonly OperationSummary _metrics;

    internal OperationMetrics(OperationSummary metrics) => _metrics = metrics;

    /// <summary>
    /// The phase, such as <c>steady</c> or <c>degraded</c>. The phase <c>measured</c> covers the whole measurement.
    /// </summary>
    public string Phase => _metrics.Phase;

    /// <summary>The operation type, such as <c>read</c> or <c>update</c>.</summary>
    public string Operation => _metrics.Operation;

    /// <summary>The number of scheduled operations, regardless of their outcome.</summary>
    public long Offered => _metrics.Offered;

    /// <summary>The number of operations that succeeded.</summary>
    public long Succeeded => _metrics.Succeeded;

    /// <summary>Successes per second.</summary>
    public double Goodput => _metrics.GoodputPerSecond;

    /// <summary>
    /// The median latency of all offered operations, measured from their scheduled start. Unsuccessful operations count
    /// as infinitely slow, so the result may be <see cref="TimeSpan.MaxValue"/>. Null if no operation was offered.
    /// </summary>
    public TimeSpan? P50 => Time(LatencyPoint.P50);

    /// <summary>The 99th percentile latency, with the same conventions as <c>P50</c>.</summary>
    public TimeSpan? P99 => Time(LatencyPoint.P99);

    private TimeSpan? Time(LatencyPoint point) => Offered == 0 ? null
        : point.Of(_metrics) is var micros && double.IsFinite(micros) ? TimeSpan.FromMicroseconds(micros)
        : TimeSpan.MaxValue;
}

/// <summary>The result of checking one threshold.</summary>
public sealed class ThresholdResult
{
    private readonly ThresholdFinding _finding;

    internal ThresholdResult(ThresholdFinding finding) => _finding = finding;

    /// <summary>The threshold expression as it was specified.</summary>
    public string Threshold => _finding.Limit;

    /// <summary>Whether the threshold was met, or null if it could not be evaluated.</summary>
    public bool? IsMet => _finding.IsMet;

    /// <summary>A description of the measured value.</summary>
    public string Found => _finding.Found;
}

/// <summary>Thrown when a run does not pass or cannot start.</summary>
public sealed class RunFailedException : Exception
{
    internal RunFailedException(string message, RunResult? result)
        : base(message) => Result = result;

    /// <summary>The result of the run, or null if it could not start.</summary>
    public RunResult? Result { get; }
}
