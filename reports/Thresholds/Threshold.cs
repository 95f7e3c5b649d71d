using Testbed.Results;

namespace Testbed.Reports;

/// <summary>What a run will have, as its options tell; a threshold on anything else is a mistake.</summary>
public sealed record ThresholdScope(
    string Workload, IReadOnlyList<string> Operations, IReadOnlyList<string> Phases)
{
    /// <summary>Why a source of metrics is missing in this run; those that it has are not listed.</summary>
    public IReadOnlyDictionary<MetricSource, string> Lacks { get; init; } =
        new Dictionary<MetricSource, string>();
}

/// <summary>A threshold that a run must keep.</summary>
/// <param name="Comparison">How the value has to stand to the bound: &lt;, &lt;=, &gt; or &gt;=.</param>
/// <param name="Bound">In the metric's unit, or so many times the value in phase steady.</param>
/// <param name="Phase">The phase, or <see cref="PhaseNames.Measured"/>.</param>
public sealed record Threshold(string Text, ThresholdMetric Metric, string Comparison, double Bound, string Phase)
{
    /// <summary>The bound compares the phase with phase steady.</summary>
    public bool IsRelative { get; init; }

    /// <summary>The user has named the phase, even if it is the whole measured time.</summary>
    public bool NamesPhase { get => field || Phase != PhaseNames.Measured; init; }

    /// <summary>
    /// A run that has no such operations keeps it. The options of the first release are such thresholds: scripts
    /// give them to any workload.
    /// </summary>
    public bool MayLack { get; init; }

    private bool IsUpper => Comparison[0] == '<';

    /// <summary>A threshold on the measured time, put together by a program.</summary>
    /// <param name="shown">The bound as people write it.</param>
    public static Threshold Of(string metric, string comparison, double bound, string shown) => new(
        $"{metric} {comparison} {shown}",
        ThresholdMetrics.Find(metric) ?? throw new ArgumentException("there is no such metric", nameof(metric)),
        comparison, bound, PhaseNames.Measured);

    /// <summary>Why such a run cannot have the metric; null: it can.</summary>
    public string? WhyNotIn(ThresholdScope scope)
    {
        return Phase != PhaseNames.Measured && !scope.Phases.Contains(Phase)
            ? $"this run has no phase {Phase}, only {List(scope.Phases)}"
            : Metric.Thing is string thing && !scope.Operations.Any(Metric.IsAbout)
                ? $"{scope.Workload} has no {thing}, only {List(scope.Operations)}"
            : IsRelative && !scope.Phases.Contains(PhaseNames.Steady)
                ? $"this run has no phase {PhaseNames.Steady} to compare with"
            : scope.Lacks.TryGetValue(Metric.Source, out string? why)
                ? $"{Metric.Name} cannot be measured: {why}"
            : null;

        static string List(IReadOnlyList<string> words) => words.Count < 2 ? string.Concat(words)
            : $"{string.Join(", ", words.SkipLast(1))} and {words[^1]}";
    }

    /// <summary>
    /// Holds it against a run: what is to stand in the summary, and how it was missed, in words that stand in
    /// a sentence; null: it was kept. A metric that the run does not have misses every threshold, unless it
    /// <see cref="MayLack"/> one.
    /// </summary>
    public (ThresholdFinding Finding, string? Missed) Hold(Summary run)
    {
        MetricValue value = Metric.Of(run, Phase);
        (double? bound, string words) = BoundIn(run);
        bool isKept = value.Value is double has ? bound is double to && Keeps(has, to) : MayLack;
        string? missed = isKept ? null : Missed(value, bound, words);
        string found = value.Why is string why ? why + Where
            : Show(value) + (IsRelative ? $" (threshold: {words})" : "");
        return (
            new ThresholdFinding(Text, missed is null, found,
                Units.Finite(value.Value), Metric.Unit.Name),
            missed);
    }

    private string Where => Phase == PhaseNames.Measured ? "" : " in " + Phase;

    private string Show(MetricValue value) => value.AtLeast is null ? Metric.Unit.Show(value.Value!.Value)
        : $"at least {Metric.Unit.Show(value.Value!.Value)} ({value.AtLeast})";

    private bool Keeps(double value, double bound) => Comparison switch
    {
        "<" => value < bound,
        "<=" => value <= bound,
        ">" => value > bound,
        _ => value >= bound,
    };

    /// <summary>The bound in the metric's unit and in words; null: nothing to compare with.</summary>
    private (double? Bound, string Words) BoundIn(Summary run)
    {
        if (!IsRelative)
        {
            return (Bound, Metric.Unit.Show(Bound));
        }

        MetricValue steady = Metric.Of(run, PhaseNames.Steady);
        string times = ThresholdUnit.Ratio.Show(Bound);
        return steady.Value is double usual and > 0 && double.IsFinite(usual)
            ? (usual * Bound, $"{times} the {Metric.Unit.Show(usual)} in steady")
            : (null, $"{times} its value in steady, which is unknown");
    }

    private string Missed(MetricValue value, double? bound, string words) => value switch
    {
        { Value: null } => $"{value.Why}{Where} to check against the {(IsUpper ? "limit" : "minimum")} of {words}",
        { Why: string why } => $"{why}{Where}: {value.Words} is {Side(value, bound)} {words}",
        _ => $"{value.Words}{Where} {Show(value)} is {Side(value, bound)} {words}",
    };

    private string Side(MetricValue value, double? bound) => bound is null ? "not comparable with"
        : value.Value == bound ? IsUpper ? "not below" : "not above"
        : IsUpper ? "above" : "below";
}
