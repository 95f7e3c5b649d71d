namespace Testbed.Judging;

public enum Direction
{
    /// <summary>Applies to costs such as latency, bytes and CPU time.</summary>
    LowerIsBetter = 0,

    HigherIsBetter = 1,
}

/// <summary>
/// The paired samples of one metric. Values at the same index come from the same repetition and seed.
/// </summary>
/// <param name="Key">The stable identifier, such as <c>read_latency_p99_us</c>.</param>
/// <param name="Baseline">The baseline values, with null for a run that has none.</param>
/// <param name="NoiseRatio">The A/A noise floor as a ratio of at least 1, or null if unknown.</param>
public sealed record PairedMetric(
    string Key, string Label, Direction Direction, IReadOnlyList<double?> Baseline,
        IReadOnlyList<double?> Candidate,
    double? NoiseRatio)
{
    /// <summary>
    /// True for an exact count, as opposed to a timing. Counts have no noise, so any number of pairs gives a verdict if
    /// they all agree.
    /// </summary>
    public bool IsCounted { get; init; }

    /// <summary>The kind of round that measures the metric.</summary>
    public string Round { get; init; } = RoundShare.Main;

    /// <summary>Overrides <see cref="ComparisonRules.MinimumEffect"/> for this metric.</summary>
    public double? Margin { get; init; }

    /// <summary>The target precision, as the relative half-width of the interval. Null if there is no target.</summary>
    public double? Precision { get; init; }

    /// <summary>True for a percentile above the median, which is sensitive to brief machine stalls.</summary>
    public bool IsTail { get; init; }

    /// <summary>The <c>--fail-on</c> rules that name this metric.</summary>
    public IReadOnlyList<FailRule> FailOn { get; init; } = [];

    /// <summary>
    /// True if the runs of each pair alternated in time slices. Machine drift then affects both equally, so only the
    /// variation of their ratio counts as noise.
    /// </summary>
    public bool IsSliced { get; init; }

    /// <summary>True for a low-noise metric that can be measured precisely in minutes, unlike a tail latency.</summary>
    public bool IsSteady { get; init; }

    /// <summary>True if the metric determines the comparison's result. Other metrics are informational.</summary>
    public bool IsPrimary { get; init; }

    /// <summary>
    /// The metric's weight when alpha is divided among metrics. Primary and secondary metrics form separate families.
    /// </summary>
    public double AlphaWeight { get; init; } = 1;

    /// <summary>
    /// The pooled percentile to use instead of per-run percentiles, or null to use the per-run values.
    /// </summary>
    public PooledTail? Pooled { get; init; }

    /// <summary>See <see cref="PairedChange.IsJudgedOnce"/>.</summary>
    public bool IsJudgedOnce { get; init; }

    /// <summary>The seed of each pair. If empty, all pairs are assumed to have different seeds.</summary>
    public IReadOnlyList<ulong> Seeds { get; init; } = [];
}
