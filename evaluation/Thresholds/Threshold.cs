using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>
/// The operations and phases that a run will have, according to its options. A threshold on anything else is a usage
/// error.
/// </summary>
public sealed record ThresholdScope(
    string Workload, IReadOnlyList<string> Operations, IReadOnlyList<string> Phases)
{
    /// <summary>The metric sources that this run lacks, each with the reason.</summary>
    public IReadOnlyDictionary<MetricSource, string> Lacks { get; init; } =
        new Dictionary<MetricSource, string>();
}

/// <summary>A threshold that a run must meet.</summary>
/// <param name="Comparison">The comparison operator: &lt;, &lt;=, &gt; or &gt;=.</param>
/// <param name="Bound">The limit, in the metric's unit or as a multiple of the steady-phase value.</param>
/// <param name="Phase">The phase name, or <see cref="PhaseNames.Measured"/> for the whole measurement.</param>
public sealed record Threshold(string Text, ThresholdMetric Metric, string Comparison, double Bound, string Phase)
{
    /// <summary>True if the bound is a multiple of the metric's value in the steady phase.</summary>
    public bool IsRelative { get; init; }

    /// <summary>True if the user specified a phase explicitly, including <c>measured</c>.</summary>
    public bool NamesPhase { get => field || Phase != PhaseNames.Measured; init; }

    private bool IsUpper => Comparison[0] == '<';

    /// <summary>Creates a threshold that applies to the whole measurement.</summary>
    /// <param name="shown">The bound, formatted for display.</param>
    public static Threshold Of(string metric, string comparison, double bound, string shown) => new(
        $"{metric} {comparison} {shown}",
        ThresholdMetrics.Find(metric) ?? throw new ArgumentException("unknown metric", nameof(metric)),
        comparison, bound, PhaseNames.Measured);

    /// <summary>Explains why a run with this scope cannot produce the metric. Returns null if it can.</summary>
    public string? WhyNotIn(ThresholdScope scope)
    {
        return Phase != PhaseNames.Measured && !scope.Phases.Contains(Phase)
            ? $"this run has no '{Phase}' phase, only {List(scope.Phases)}"
            : Metric.Thing is string thing && !scope.Operations.Any(Metric.IsAbout)
                ? $"{scope.Workload} has no {thing}, only {List(scope.Operations)}"
            : IsRelative && !scope.Phases.Contains(PhaseNames.Steady)
                ? $"a relative threshold requires a '{PhaseNames.Steady}' phase, which this run does not have"
            : scope.Lacks.TryGetValue(Metric.Source, out string? why)
                ? $"{Metric.Name} cannot be measured: {why}"
            : null;

        static string List(IReadOnlyList<string> words) => words.Count < 2 ? string.Concat(words)
            : $"{string.Join(", ", words.SkipLast(1))} and {words[^1]}";
    }

    /// <summary>
    /// Evaluates the threshold against a run. Returns the result for the summary, and a failure message that is null if
    /// the threshold was met. A missing metric fails the threshold. A threshold that only the machine's
    /// disturbances may have failed is not judged, nor is one within the range of an inexact value.
    /// </summary>
    public (ThresholdFinding Finding, string? Missed) Hold(Summary run)
    {
        MetricValue value = Metric.Of(run, Phase);
        (double? bound, string words) = BoundIn(run);
        bool isKept = value.Value is double has && bound is double to && Keeps(has, to);
        bool isExcused = IsUndecided(value, bound)
            || (!isKept && value.Undisturbed is double least && bound is double limit && Keeps(least, limit));
        string? missed = isKept || isExcused ? null : Missed(value, bound, words);
        string found = value.Why is string why ? why + Where
            : Show(value) + (IsRelative ? $" (threshold: {words})" : "");
        return (
            new ThresholdFinding(Text, isExcused ? null : isKept, found,
                Units.Finite(value.Value), Metric.Unit.Name),
            missed);
    }

    /// <summary>Returns the reason why <see cref="Hold"/> did not judge the threshold, as a clause.</summary>
    internal string WhyNotJudged(Summary run)
    {
        MetricValue value = Metric.Of(run, Phase);
        return IsUndecided(value, BoundIn(run).Bound)
            ? $"the run shows only that {value.Words} was {Show(value)}" : "the machine was disturbed";
    }

    private string Where => Phase == PhaseNames.Measured ? "" : " in " + Phase;

    private string Show(MetricValue value) => value switch
    {
        { AtLeast: { } why } => $"at least {Metric.Unit.Show(value.Value!.Value)} ({why})",
        { Range: { } range } => $"between {Metric.Unit.Show(range.Least)} and {Metric.Unit.Show(range.Most)}",
        _ => Metric.Unit.Show(value.Value!.Value),
    };

    private bool IsUndecided(MetricValue value, double? bound) =>
        value.Range is { } range && bound is double limit && Keeps(range.Least, limit) != Keeps(range.Most, limit);

    private bool Keeps(double value, double bound) => Comparison switch
    {
        "<" => value < bound,
        "<=" => value <= bound,
        ">" => value > bound,
        _ => value >= bound,
    };

    /// <summary>
    /// Returns the absolute bound and its description. The bound is null if it is relative and there is no usable
    /// steady-phase value.
    /// </summary>
    private (double? Bound, string Words) BoundIn(Summary run)
    {
        if (!IsRelative)
        {
            return (Bound, Metric.Unit.Show(Bound));
        }

        MetricValue steady = Metric.Of(run, PhaseNames.Steady);
        string times = ThresholdUnit.Ratio.Show(Bound);
        return steady.Value is double usual and > 0 && double.IsFinite(usual)
            ? (usual * Bound, $"{times} the steady-phase value of {Metric.Unit.Show(usual)}")
            : (null, $"{times} the steady-phase value, which is unknown");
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
