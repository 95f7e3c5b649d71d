using Testbed.Judging;
using Testbed.Operations;
using Testbed.Reports.Charts;
using Testbed.Reports.Comparisons;
using Testbed.Reports.Text;

namespace Testbed.Reports.Gate;

/// <summary>
/// A starting point for investigating a regression: a representative pair of runs and its chart data.
/// </summary>
/// <param name="Curve">Gets the time series to chart, or null if there is none.</param>
internal sealed record GateEvidence(
    string Label, RunPair Pair, IReadOnlyList<double?> Baseline, IReadOnlyList<double?> Candidate,
    Func<double?, string> Format, Func<SoakRun, IEnumerable<TimedValue>>? Curve)
{
    private static readonly LegendEntry LimitEntry = new("median limit", Tone.Vermilion, LegendShape.Dashed);

    private bool NeedsKill { get; init; }

    /// <summary>The soak check's limit, or null if the metric is judged by its ratio.</summary>
    private double? Limit { get; init; }

    public static IReadOnlyList<GateEvidence> Of(GateResult gate) =>
    [
        .. gate.Series.Checks.Where(check => check.State == FailState.Failed).Select(Of),
        .. gate.Deciding.Where(o => o.Verdict == MetricVerdict.Worse).Select(o => Of(gate.Series.Model!, o)),
    ];

    /// <summary>
    /// Charts each regressed or suspicious metric over time for one pair, and by pair for all pairs. Returns null if
    /// there is none.
    /// </summary>
    public static Chart? ChartOf(GateResult gate, PairedRuns model)
    {
        bool isUndecided = gate is { Verdict: GateVerdict.Undecided, Reason: null };
        IReadOnlyList<GateEvidence> leads = isUndecided ? Suspects(gate, model) : Of(gate);
        if (leads.Count == 0)
        {
            return null;
        }

        return new Chart(
            isUndecided ? "gate-undecided" : "gate-regression", isUndecided ? "Undecided metrics" : "Regressed metrics",
            RunWords.Workload(leads[0].Pair.Candidate.Run.Manifest),
            [.. leads.SelectMany(lead => lead.Panels())
                .Select(panel => panel with { Legend = [.. Sides(model), .. panel.Legend] })]);
    }

    /// <summary>Returns the command that repeats only the candidate's run and writes its report.</summary>
    public string Command(GateBuild candidate)
    {
        List<string> words = [.. AgainCommand.Arguments(Pair.Candidate.Run.Manifest)];
        Remove(words, "--no-report", values: 0);
        Remove(words, "--results", values: 1);
        if (Pair.Candidate.Run.Round.Load.IsSoak && !NeedsKill)
        {
            // Omit the final kill, which would distort the latency percentiles of the whole run.
            Remove(words, "--fault", values: 1);
            Remove(words, "--allow-outage", values: 0);
        }

        if (candidate.IsTemporary)
        {
            words = words.ConvertAll(word => word.Replace(candidate.Program, "YOUR-BUILD", StringComparison.Ordinal));
        }

        return $"harness {string.Join(' ', words.Select(ShellWord.Quote))} --verbose";
    }

    /// <summary>Returns the open checks and suspicious metrics. Other doubts concern the chart of ratios.</summary>
    private static GateEvidence[] Suspects(GateResult gate, PairedRuns model) =>
        gate.Doubt != GateDoubt.Suspicion ? [] :
        [
            .. gate.Series.Checks.Where(check => check.Samples is { State: FailState.Open, Beyond: > 0 }).Select(Of),
            .. gate.Deciding.Where(GateAssessment.IsSuspicious).Select(o => Of(model, o)),
        ];

    private static LegendEntry[] Sides(PairedRuns model) =>
    [
        new(model.BaselineLabel, ComparisonText.BaselineTone), new(model.CandidateLabel, ComparisonText.CandidateTone),
    ];

    private static void Remove(List<string> words, string option, int values)
    {
        if (words.IndexOf(option) is >= 0 and int index)
        {
            words.RemoveRange(index, 1 + values);
        }
    }

    private static GateEvidence Of(CheckOutcome outcome) => new(
        outcome.Label, outcome.Example, [.. outcome.Evidence.Select(pair => pair.Baseline)],
        [.. outcome.Evidence.Select(pair => pair.Candidate)], outcome.Metric.Format, outcome.Metric.Check!.Curve)
    {
        NeedsKill = outcome.IsEvent || outcome.Metric.Name == GateChecks.Recovery,
        Limit = outcome.LeaksInLeakRounds ? null : Units.Finite(outcome.Limit),
    };

    private static GateEvidence Of(PairedRuns model, MetricOutcome outcome)
    {
        Metric metric = model.MetricOf(outcome);
        RunPair[] byRatio =
            [.. model.PairsOf(metric).OrderBy(pair => metric.Value(pair.Candidate) / metric.Value(pair.Baseline))];
        return new GateEvidence(
            metric.Label, byRatio[byRatio.Length / 2], outcome.Metric.Baseline, outcome.Metric.Candidate, metric.Format,
            CurveOf(metric));
    }

    /// <summary>
    /// Selects a metric's time series. Returns null for kill rounds, which the comparison's timeline already shows.
    /// </summary>
    private static Func<SoakRun, IEnumerable<TimedValue>>? CurveOf(Metric metric) => metric switch
    {
        { IsDegraded: true } => null,
        { IsTail: true } => run => run.P99Micros,
        { Latency: { } latency } when OperationNames.IsRead(latency.Operation) => run => run.ReadP50Micros,
        { Latency: not null } => run => run.WriteP50Micros,
        { Key: Metrics.NodeCpu } => run => run.CpuMicros,
        _ when metric.Key.EndsWith(Metrics.Goodput, StringComparison.Ordinal) => run => run.GoodputPerSecond,
        _ => null,
    };

    private IEnumerable<Panel> Panels()
    {
        string title = ChartNames.Sentence(Label);
        if (Curve?.Invoke(new SoakRun(Pair.Baseline)).ToArray() is [_, _, ..] baseline)
        {
            TimedValue[] candidate = [.. Curve(new SoakRun(Pair.Candidate))];
            double[] times = [.. baseline.Concat(candidate).Select(each => each.Seconds)];
            Axis time = AxisScales.Linear("seconds since measurement began", times.Min(), times.Max(), 12);
            yield return PanelOf($"{title}: one pair over time", time, baseline, candidate, dotRadius: 0);
        }

        Axis pairs = AxisScales.Linear("pair", 0.5, Baseline.Count + 0.5, 12, minStep: 1);
        Panel all = PanelOf($"{title}: pair by pair", pairs, Numbered(Baseline), Numbered(Candidate), dotRadius: 3);
        if (Limit is double limit && limit <= all.Y.Max)
        {
            RuleMark rule = new(Horizontal: true, limit, LimitEntry.Tone) { Name = LimitEntry.Label };
            all = all with { Marks = [.. all.Marks, rule], Legend = [LimitEntry] };
        }

        yield return all;

        static TimedValue[] Numbered(IEnumerable<double?> values) =>
            [.. values.Select((value, i) => new TimedValue(i + 1, value ?? double.NaN))];
    }

    private Panel PanelOf(string title, Axis x, TimedValue[] baseline, TimedValue[] candidate, double dotRadius)
    {
        Axis y = AxisScales.FromZero("", baseline.Concat(candidate).Max(each => Units.Finite(each.Value)) ?? 0);
        return new Panel
        {
            Title = title,
            X = x,
            Y = y with { Ticks = [.. y.Ticks.Select(tick => tick with { Label = Format(tick.Position) })] },
            Marks = [Line(baseline, ComparisonText.BaselineTone), Line(candidate, ComparisonText.CandidateTone)],
        };

        LineMark Line(TimedValue[] values, Tone tone) => new(
            [.. values.Select(at => at.Seconds)], [.. values.Select(at => Units.Finite(at.Value) ?? double.NaN)], tone)
        {
            DotRadius = dotRadius,
        };
    }
}
