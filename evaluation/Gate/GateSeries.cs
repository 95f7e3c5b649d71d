using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>One attempt at a round of a gate.</summary>
/// <param name="IsDiscarded">True if the attempt was void or disturbed, and gives no sample.</param>
public sealed record GateAttempt(RunData Baseline, RunData Candidate, double Seconds = 0, bool IsDiscarded = false)
{
    internal DiscardedPair AsDiscarded =>
        new(Describe(Baseline.Summary), Describe(Candidate.Summary), Baseline.Round.Name);

    private static DiscardedRun Describe(Summary run) =>
        new(run.Causes.Any(cause => cause.Kind == CauseKind.LoadLate), run.Bytes.CpuMicrosPerOperation);
}

/// <summary>Collects a gate's runs, and turns them into the input of <see cref="SeriesJudge"/>.</summary>
/// <param name="margin">The default allowed regression, as a fraction of the baseline.</param>
public sealed class GateSeries(double margin)
{
    /// <summary>
    /// The two-sided, family-wise significance level of the confidence intervals. It limits their false positive rate
    /// to 0.5 %, leaving the other half of the gate's 1 % target for the checks.
    /// </summary>
    private const double Level = 0.01;

    private readonly List<GateAttempt> attempts = [];
    private IReadOnlyList<PairedMetric> metrics = [];

    /// <summary>Three pairs in a row without an answer occur by chance too often for a gate.</summary>
    public ComparisonRules Rules { get; } = new(Level, margin) { MinUnansweredPairs = PairedComparison.MinPairs + 1 };

    /// <summary>The number of pairs from main rounds.</summary>
    public int Pairs => Model?.Pairs ?? 0;

    /// <summary>Sentences that describe how the rounds were run.</summary>
    public IReadOnlyList<string> Method { get; set; } = [];

    /// <summary>The margins of <c>--allow</c>, by name. An infinite margin switches a metric off.</summary>
    public IReadOnlyDictionary<string, double> Margins { get; init => field = WithInherited(value); } =
        new Dictionary<string, double>();

    public IReadOnlyList<Threshold> Thresholds { get; init; } = [];

    /// <summary>True if each build runs its own client, whose CPU time is then judged too.</summary>
    public bool HasOwnClients { get; init; }

    public PairedSamples Samples => new(metrics, [.. AllChecks.Select(check => check.Samples)])
    {
        Discarded = [.. attempts.Where(attempt => attempt.IsDiscarded).Select(attempt => attempt.AsDiscarded)],
        Thresholds = Limits,
        HasIncompleteResources = Model?.IncompleteResources is not null,
    };

    /// <summary>The thresholds, each with the candidate's runs that judged it and that missed it.</summary>
    public IReadOnlyList<GateThreshold> Limits =>
    [
        .. from finding in Kept.SelectMany(attempt => attempt.Candidate.Summary.Limits)
           group finding by finding.Limit into same
           let unjudged = same.Count(finding => finding.IsMet is null)
           select new GateThreshold(same.Key, same.Count(finding => finding.IsMet == false), same.Count() - unjudged)
           {
               Unjudged = unjudged,
               IsOfIncidents = Thresholds.Any(each => each.Text == same.Key && each.Metric.IsOfIncidents),
           },
    ];

    /// <summary>A one-line summary of the current candidate-to-baseline ratios of the primary metrics.</summary>
    public string Progress => string.Join(", ", Deciding.Select(o => $"{o.Metric.Label} {Units.Times(o.Ratio)}"));

    internal IReadOnlyList<GateAttempt> Attempts => attempts;

    internal int RoundCount => Kept.Count();

    /// <summary>The enabled checks. Some have one entry for each kind of round.</summary>
    internal IReadOnlyList<CheckOutcome> AllChecks { get; private set; } = [];

    /// <summary>The most severe finding of each enabled check.</summary>
    internal IEnumerable<CheckOutcome> Checks => AllChecks.GroupBy(check => check.Metric.Name).Select(MostSevere);

    /// <summary>The runs of the main rounds.</summary>
    internal IReadOnlyList<Summary> Runs =>
        Model is null ? [] : [.. Model.Baseline.Concat(Model.Candidate).Select(run => run.Run.Summary)];

    internal IReadOnlyList<MetricOutcome> Deciding { get; private set; } = [];

    /// <summary>The enabled metrics for which too many operations failed in every pair.</summary>
    internal IEnumerable<PairedMetric> Unanswered =>
        metrics.ExceptBy(Deciding.Select(outcome => outcome.Metric.Key), metric => metric.Key);

    /// <summary>The comparison so far, or null before the first pair.</summary>
    internal PairedRuns? Model { get; private set; }

    private IEnumerable<GateAttempt> Kept => attempts.Where(attempt => !attempt.IsDiscarded);

    public void Add(GateAttempt attempt)
    {
        attempts.Add(attempt);
        if (attempt.IsDiscarded)
        {
            return;
        }

        RunData[] baseline = [.. Kept.Select(each => each.Baseline)];
        RunData[] candidate = [.. Kept.Select(each => each.Candidate)];
        Model = new PairedRuns(
            baseline, candidate, Rules with { Method = Method }, PairedRuns.Labels(baseline, candidate),
            RoundKinds.OfGate);

        // Total CPU comes last, because the client's CPU time dilutes a change in the nodes.
        PairedMetric[] enabled =
        [
            .. from outcome in Model.Outcomes
               let metric = Model.MetricOf(outcome)
               let own = MarginOf(metric)
               where outcome.Metric.IsPrimary && double.IsFinite(own)
               where HasOwnClients || (metric.Parent ?? metric).Key != Metrics.GeneratorCpu
               orderby outcome.Metric.Key == Metrics.TotalCpu
               select outcome.Metric with { Margin = own, NoiseRatio = null },
        ];

        // The first metric must show that the runs are precise enough. Goodput cannot: at a fixed rate it has no noise.
        PairedMetric? steadiest = Array.Find(enabled, metric => metric.IsSteady && metric.Key != Metrics.Goodput);
        metrics = [.. enabled.OrderByDescending(metric => metric.Key == steadiest?.Key)];
        Deciding = GateAssessment.Compare(metrics, Rules);
        AllChecks =
        [
            .. GateChecks.All.Where(check => double.IsFinite(MarginOf(check)))
                .SelectMany(check => Model.FindingsOf(check, MarginOf(check))),
        ];
    }

    private CheckOutcome MostSevere(IEnumerable<CheckOutcome> findings)
    {
        CheckOutcome worst = findings.MaxBy(each => (each.State, each.Samples.Beyond, each.Samples.IsTooNoisy))!;
        if (worst is not { State: FailState.Kept, Metric.Check.IsLeak: true })
        {
            return worst;
        }

        string soak = Model!.KindFor(CheckScope.Soak).Name;
        return new CheckOutcome(worst.Metric, MarginOf(worst.Metric), soak, Model.Soaks);
    }

    private Dictionary<string, double> WithInherited(IReadOnlyDictionary<string, double> given)
    {
        Dictionary<string, double> margins = new(given);
        foreach (Metric metric in Metrics.All)
        {
            double[] inherited = [.. metric.Follows.Where(given.ContainsKey).Select(related => given[related])];
            if (inherited.Length > 0)
            {
                margins.TryAdd(metric.Name, Math.Max(inherited.Max(), DefaultMargin(metric)));
            }
        }

        return margins;
    }

    private double DefaultMargin(Metric metric) =>
        metric.Check is { Margin: 0 } ? 0 : Math.Max(metric.Check?.Margin ?? 0, Rules.MinimumEffect);

    private double MarginOf(Metric metric)
    {
        double own = Margins.GetValueOrDefault((metric.Parent ?? metric).Name, DefaultMargin(metric));
        if (metric.IsDegraded)
        {
            return Margins.GetValueOrDefault(MetricOptions.Degraded, own);
        }

        return metric.Round.Option is { } option ? Margins.GetValueOrDefault(option, own) : own;
    }
}
