using Testbed.Results;

namespace Testbed.Reports;

/// <summary>The pairs of runs of a gate so far, and what they say.</summary>
public sealed class GateSeries(ComparisonRules rules)
{
    private readonly List<RunData> baseline = [];
    private readonly List<RunData> candidate = [];

    /// <summary>The pairs of the main rounds.</summary>
    public int Pairs => Model?.Pairs ?? 0;

    /// <summary>How the rounds were made, in sentences.</summary>
    public IReadOnlyList<string> Method { get; set; } = [];

    /// <summary>Margins of checks by name, in place of their defaults. An infinite one switches a check off.</summary>
    public IReadOnlyDictionary<string, double> Margins { get; init; } = new Dictionary<string, double>();

    /// <summary>A soak round has shown something that counts only once it is repeated.</summary>
    public bool WantsSoak => Checks.Any(check => check.WantsSoak);

    /// <summary>The kinds of rounds that have ruled out a regression, so that the others can have their time.</summary>
    public IEnumerable<RoundKind> Settled => Checks.Any(check => check.State == FailState.Open) ? [] :
        from outcome in Deciding
        group outcome by Model!.MetricOf(outcome).Round into kind
        where SeriesRule.Judge([.. kind], rules) == SeriesVerdict.NotWorse
        select kind.Key;

    /// <inheritdoc cref="Summary.IncompleteResources"/>
    public string? IncompleteResources => Model?.IncompleteResources;

    /// <summary>The checks that are switched on.</summary>
    internal IReadOnlyList<SoakOutcome> Checks { get; private set; } = [];

    internal int RunCount => baseline.Count + candidate.Count;

    /// <summary>The runs of the main rounds.</summary>
    internal IReadOnlyList<Summary> Runs =>
        [.. baseline.Concat(candidate).Where(run => run.Manifest.Round == RoundKind.Main).Select(run => run.Summary)];

    /// <summary>
    /// The metrics that decide. Both builds get the same client, which only dilutes a change: the CPU time of the nodes
    /// comes first, and the sum last.
    /// </summary>
    internal IReadOnlyList<MetricOutcome> Deciding =>
        [.. (Model?.Outcomes ?? []).Where(o => o.Metric.IsPrimary).OrderBy(o => o.Metric.Key == Metrics.TotalCpu)];

    /// <summary>The comparison as it stands; null before the first pair.</summary>
    internal ComparisonModel? Model { get; private set; }

    /// <summary>Thresholds that runs were to keep, and how many of the candidate's did.</summary>
    public IReadOnlyList<GateThreshold> Limits =>
    [
        .. candidate.SelectMany(run => run.Summary.Limits).GroupBy(threshold => threshold.Limit)
            .Select(one => new GateThreshold(one.Key, one.Count(threshold => threshold.IsMet == false), one.Count())),
    ];

    /// <summary>Adds runs of both sides, as many of each.</summary>
    public void Add(IEnumerable<string> baselineDirectories, IEnumerable<string> candidateDirectories)
    {
        baseline.AddRange(baselineDirectories.Select(RunData.Load));
        candidate.AddRange(candidateDirectories.Select(RunData.Load));
        Model = new ComparisonModel(baseline, candidate, rules with { Method = Method });
        Checks =
        [
            .. from check in SoakChecks.All
               let margin = Margins.GetValueOrDefault(check.Name, Math.Max(check.Margin, rules.MinimumEffect))
               where double.IsFinite(margin)
               select Model.Judge(check, margin),
        ];
    }

    /// <summary>What the pairs say; <paramref name="isLast"/> when there is no time for more.</summary>
    public SeriesVerdict Judge(bool isLast)
    {
        SeriesVerdict ofRounds = SeriesRule.Judge(Deciding, rules, isLast);
        if (ofRounds == SeriesVerdict.Worse || Checks.Any(check => check.State == FailState.Failed))
        {
            return SeriesVerdict.Worse;
        }

        return Checks.Any(check => check.State == FailState.Open) ? SeriesVerdict.Open : ofRounds;
    }

    /// <summary>Where the deciding metrics stand, in one line.</summary>
    public string Standing => Model is null ? "" : string.Join(", ", Model.Outcomes
        .Where(o => o.Metric.IsPrimary).Select(o => $"{o.Metric.Label} {Units.Times(o.Ratio)}"));
}
