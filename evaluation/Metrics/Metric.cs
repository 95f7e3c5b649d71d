using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>An entry of the catalog in <see cref="Metrics"/>.</summary>
/// <param name="Key">The name in result files.</param>
internal sealed record Metric(
    string Key, string Label, Direction Direction, Func<RunAnalysis, double?> Value,
    Func<double?, string> Format)
{
    /// <summary>True for an exact count, as opposed to a timing. See <see cref="PairedMetric.IsCounted"/>.</summary>
    public bool IsCounted { get; init; }

    /// <summary>False if comparisons show the metric only when a rule names it.</summary>
    public bool IsCompared { get; init; } = true;

    /// <summary>The metric's unit and per-phase value for thresholds. Null if thresholds do not accept it.</summary>
    public ThresholdMetric? Limit { get; init; }

    /// <summary>The tolerances of a check, or null if the metric is evaluated with a confidence interval.</summary>
    public CheckSpec? Check { get; init; }

    /// <summary>True if the metric is summed over processes and may therefore be incomplete.</summary>
    public bool IsOfProcesses { get; init; }

    /// <summary>The label under which the gate's summary groups this metric with related metrics.</summary>
    public string Topic { get; init; } = Label;

    /// <summary>The metric from which this one was derived for another kind of round, if any.</summary>
    public Metric? Parent { get; init; }

    /// <summary>
    /// The <c>--allow</c> names of related metrics. A change that the user allows there would also show in this metric,
    /// which therefore inherits a larger margin or is switched off with them.
    /// </summary>
    public IReadOnlyList<string> Follows { get; init; } = [];

    /// <summary>All names of the metric, normalized by <see cref="FailRule.NameOf"/>.</summary>
    public IEnumerable<string> Names =>
        new[] { Name, Key, Alias }.OfType<string>().Concat(Limit?.Names ?? []).Select(FailRule.NameOf);

    /// <summary>A further name of the metric, such as its column in trend files.</summary>
    public string? Alias { get; init; }

    public string Name { get; init; } = FailRule.NameOf(Key);

    /// <summary>The metric's weight when alpha is divided. See <see cref="PairedMetric.AlphaWeight"/>.</summary>
    public double AlphaWeight { get; init; } = 1;

    /// <summary>True for a primary metric. See <see cref="PairedMetric.IsPrimary"/>.</summary>
    public bool IsPrimary { get; init; }

    /// <summary>True if the metric measures the impact of faults.</summary>
    public bool IsOfFaults { get; init; }

    /// <summary>The state of the cluster that the metric covers, or null if it is not limited to one.</summary>
    public OutageState? State { get; init; }

    /// <summary>True for the metrics of <see cref="StageFigures"/>.</summary>
    public bool IsOfStages { get; init; }

    /// <summary>The number of the stage that the metric covers, or null if it is not limited to one.</summary>
    public int? Stage { get; init; }

    /// <summary>True if the metric depends on the rate, so that its mean over several stages says little.</summary>
    public bool FollowsRate => Latency is not null || Key is Metrics.Goodput or Metrics.NotOk;

    /// <summary>The operation and percentile, or null if this is not a latency metric.</summary>
    public OperationLatency? Latency { get; init; }

    /// <summary>True for a percentile above the median in a phase that has a histogram.</summary>
    public bool IsTail => Latency?.Point.PerMille > LatencyPoint.P50.PerMille && !IsOfFaults;

    /// <summary>True if the metric is measured while a node is down.</summary>
    public bool IsDegraded => Round.HasKills || Latency?.Phase == PhaseNames.Degraded;

    /// <summary>True for the stall of all operations, at any kill or at that of one role.</summary>
    public bool IsStall => (Parent ?? this).Key == RoundMetrics.Stall;

    /// <summary>Gets the stall caused by a single fault. Null if this is not a stall metric.</summary>
    public Func<FaultMetrics, long?>? StallNanos { get; init; }

    /// <summary>The target precision, as the relative half-width of the confidence interval.</summary>
    public double? Precision { get; init; }

    /// <summary>The kind of round that measures this metric.</summary>
    public RoundKind Round { get; init; } = RoundKinds.Main;

    /// <summary>
    /// Selects pairs in which the leader was killed (true) or was not (false). Null selects all pairs.
    /// </summary>
    public bool? KillsLeader { get; init; }

    /// <summary>
    /// True if the metric combines phases or kinds of kill that tables show separately. Such metrics are used only in
    /// files and rules.
    /// </summary>
    public bool IsMixture { get; init; }
}

internal sealed record OperationLatency(string Operation, LatencyPoint Point)
{
    public string Phase { get; init; } = PhaseNames.Measured;
}
