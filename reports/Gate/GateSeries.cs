using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Accumulates a gate's run pairs and judges them.</summary>
public sealed class GateSeries(ComparisonRules rules)
{
    private readonly List<RunData> baseline = [];
    private readonly List<RunData> candidate = [];

    /// <summary>The number of pairs from main rounds.</summary>
    public int Pairs => Model?.Pairs ?? 0;

    /// <summary>Sentences that describe how the rounds were run.</summary>
    public IReadOnlyList<string> Method { get; set; } = [];

    /// <summary>Overrides for soak check margins, by name. An infinite margin disables the check.</summary>
    public IReadOnlyDictionary<string, double> Margins { get; init; } = new Dictionary<string, double>();

    /// <summary>True if another soak round is needed to confirm a possible regression.</summary>
    public bool WantsSoak => Checks.Any(check => check.WantsSoak);

    /// <summary>
    /// The kinds of round that have ruled out a regression, so that the remaining time can go to the others.
    /// </summary>
    public IEnumerable<RoundKind> Settled => Checks.Any(check => check.State == FailState.Open) ? [] :
        from outcome in Deciding
        group outcome by Model!.MetricOf(outcome).Round into kind
        where SeriesRule.Judge([.. kind], rules) == SeriesVerdict.NotWorse
        select kind.Key;

    /// <inheritdoc cref="Summary.IncompleteResources"/>
    public string? IncompleteResources => Model?.IncompleteResources;

    /// <summary>The outcomes of the enabled soak checks.</summary>
    internal IReadOnlyList<SoakOutcome> Checks { get; private set; } = [];

    internal int RunCount => baseline.Count + candidate.Count;

    /// <summary>The runs of the main rounds.</summary>
    internal IReadOnlyList<Summary> Runs =>
        [.. baseline.Concat(candidate).Where(run => run.Manifest.Round == RoundKind.Main).Select(run => run.Summary)];

    /// <summary>
    /// The primary metrics. Node CPU comes first and total CPU last, because both builds use the same client, whose CPU
    /// time only dilutes a change.
    /// </summary>
    internal IReadOnlyList<MetricOutcome> Deciding =>
        [.. (Model?.Outcomes ?? []).Where(o => o.Metric.IsPrimary).OrderBy(o => o.Metric.Key == Metrics.TotalCpu)];

    /// <summary>The comparison so far, or null before the first pair.</summary>
    internal ComparisonModel? Model { get; private set; }

    /// <summary>The thresholds, each with the number of candidate runs that missed it.</summary>
    public IReadOnlyList<GateThreshold> Limits =>
    [
        .. candidate.SelectMany(run => run.Summary.Limits).GroupBy(threshold => threshold.Limit)
            .Select(one => new GateThreshold(one.Key, one.Count(threshold => threshold.IsMet == false), one.Count())),
    ];

    /// <summary>Adds an equal number of baseline and candidate runs.</summary>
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

    /// <summary>Returns the verdict so far. Set <paramref name="isLast"/> if there is no time for more pairs.</summary>
    public SeriesVerdict Judge(bool isLast)
    {
        SeriesVerdict ofRounds = SeriesRule.Judge(Deciding, rules, isLast);
        if (ofRounds == SeriesVerdict.Worse || Checks.Any(check => check.State == FailState.Failed))
        {
            return SeriesVerdict.Worse;
        }

        return Checks.Any(check => check.State == FailState.Open) ? SeriesVerdict.Open : ofRounds;
    }

    /// <summary>The current ratios of the primary metrics, in one line.</summary>
    public string Standing => Model is null ? "" : string.Join(", ", Model.Outcomes
        .Where(o => o.Metric.IsPrimary).Select(o => $"{o.Metric.Label} {Units.Times(o.Ratio)}"));
}
