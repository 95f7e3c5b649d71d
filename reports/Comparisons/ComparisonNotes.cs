using Testbed.Judging;
using Testbed.Reports.Charts;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Comparisons;

/// <summary>The sentences around a comparison's numbers: warnings, notes on rows, and the method.</summary>
internal static class ComparisonNotes
{
    private const int MaxNames = 4;

    /// <summary>Returns everything that the reader must know before relying on the answer.</summary>
    public static IEnumerable<string> Warnings(ComparisonModel model)
    {
        // With a single side, the pairs differ in the varied option by design.
        PairedRuns[] unequal =
            [.. model.Pairs.Where(pair => model.Plan.Sides.Count > 1 || pair.Comparability.Refusals.Count > 0)];
        string[] warnings =
        [
            .. model.Pairs.SelectMany(pair => pair.Fails).Select(rule => rule.Sentence),
            .. model.Plan.IsOnePair ? [] : model.Pairs.Select(pair => FailoverSummary.Of(pair)?.Warnings.Trim() ?? ""),
            .. LoadText.Reversals(model),
            .. Crossovers.Of(model),
            .. Missing(model),
            .. ByCell(model, rules => rules.Cautions),
            .. unequal.SelectMany(pair => pair.Comparability.Refusals).Select(why => $"FORCED although {why}."),
            .. unequal.SelectMany(pair => pair.Comparability.Cautions)
                .Concat(unequal.Select(pair => pair.IncompleteResources).OfType<string>())
                .Concat(Comparability.NotGood(model.AllRuns.Select(run => run.Run))).Select(why => $"caution: {why}"),
            .. RequestText.Policies(Summaries(model)),
            .. NoiseText.Cautions(model.AllRuns.Select(run => PeakText.WithoutClientLimit(run.Run))),
        ];
        return warnings.Where(warning => warning.Length > 0).Distinct();
    }

    /// <summary>Explains the table, and those of its rows that could be misread.</summary>
    public static IEnumerable<string> OfTable(ComparisonModel model)
    {
        ComparisonPlan plan = model.Plan;
        string?[] notes =
        [
            plan.Sides switch
            {
                [_] => $"ratio = each row / the row for {plan.Axes[0].Option} {plan.Axes[0].Values[0]}",
                [var baseline, var other] => $"ratio = {other} / {baseline}",
                _ => $"ratio = each side / {plan.Sides[0]}",
            } + (ComparisonTable.IsCrowded(plan) ? "; * marks a ratio that is better or worse."
                : plan.Sides is [_, var candidate] ? $", and the verdict is that of {candidate}." : "."),
            PeakText.Of(model),
            Kills(model),
            LoadText.GainsWhileDown(model),
            PerByteMetrics.Note(model.Runs),
            UnequalData(model),
            KeyRows.Headline(model).Any(row => row.Key == Metrics.DataMemory)
                ? "Memory for the data is the growth of all nodes since they were empty; the rest is mostly their runtime."
                : null,
            .. plan.HasSizes ? PredictionText.Notes(model) : [],
        ];
        return notes.OfType<string>().Distinct();
    }

    private static string? UnequalData(ComparisonModel model)
    {
        int[] cells = [.. from point in model.Points where point.Pair is { HasUnequalData: true } select point.Cell];
        IEnumerable<string> names = cells.Distinct().Select(cell => ComparisonText.CellName(model.Plan, cell));
        string where = model.Plan.Axes is [] ? "" : $" with {Units.List(names)}";
        return cells.Length == 0 ? null
            : $"The sides ended with different amounts of data{where}, so the memory for the data is not compared; use a fixed --rate for that.";
    }

    public static IEnumerable<string> Method(ComparisonModel model)
    {
        if (model.Pairs.MaxBy(pair => pair.Pairs) is not { } longest)
        {
            return [];
        }

        string?[] notes =
        [
            Intervals(longest),
            model.Pairs.Max(pair => pair.PairsNeeded) is int needed
                ? $"some inconclusive metrics may have changed; {needed} pairs would decide them "
                    + $"({ComparisonText.HowToGet(longest, needed)})."
                : null,
            .. model.OnlyPair is { } only ? Columns(only) : [],
            .. ByCell(model, rules => rules.Method),
            .. model.Pairs.SelectMany(Expectations.Of),
        ];
        return notes.OfType<string>().Distinct();
    }

    public static IEnumerable<string> HowToRead(ComparisonModel model) =>
    [
        $"The unit of sampling is a run on {RunWords.ClusterOf(model.Runs.Select(run => run.Run.Manifest))}, not an "
            + "operation: each run contributes one value per metric. Unusable runs are excluded.",
        "The runs of a pair share a seed and are adjacent in time, so slow drift of the machine cancels out.",
        "A metric is better, worse or equivalent only if the data support that verdict; otherwise it is "
            + "inconclusive, never a silent pass.",
        .. from pair in model.Plan.IsOnePair ? model.Pairs : []
           select $"p is adjusted for multiple comparisons: a change is significant if p is at most {Units.Three(pair.Rules.Level)}.",
        .. model.Metrics.Where(m => m.Meaning.Length > 0).DistinctBy(m => m.Meaning)
            .Select(m => $"{ChartNames.Sentence(m.Label.TrimStart('-', ' '))}: {m.Meaning}"),
    ];

    /// <summary>Returns the summary of each run, with the name of its side.</summary>
    public static IEnumerable<(string Side, Summary Run)> Summaries(ComparisonModel model) =>
        model.AllRuns.Select(run => (model.Plan.SideOf(run), run.Run.Summary));

    /// <summary>Says what a stall is, and which of the other rows had faults.</summary>
    private static string? Kills(ComparisonModel model)
    {
        if (model.Plan.Sides.Count == 1 || model.Pairs.FirstOrDefault(each => each.Stalls.Count > 0) is not { } pair)
        {
            return null;
        }

        string[] leaderless =
        [
            .. model.AllRuns.Where(run => !run.Run.Manifest.SystemFacts.HasLeader).Select(model.Plan.SideOf).Distinct(),
        ];
        bool?[] victims = [.. model.AllRuns.Select(run => LeaderKills.AreIn(run.Run))];
        bool hasRoles = victims.Any(victim => victim is not null);
        string[] healthy =
        [
            .. from row in KeyRows.OfTable(model)
               where row.Metric.Round is { IsMain: false, HasKills: false }
               select row.Label,
        ];
        string others = pair.HasKillRounds
            ? "Apart from catching up, rows that name no kill or state come from runs without faults."
            : $"The other rows include the faults{(healthy.Length == 0 ? "" : ", except " + Units.List(healthy))}.";
        string waves = FailoverSummary.Of(pair) is null ? "the faults" : "a wave of kills, averaged over the waves";
        string pooled = pair is { Stalls.Count: > 1, Rules.IsJudgedOnce: true } ? ", and its stall is the mean of all rounds" : "";
        return $"A stall is the longest wait for a success at {waves}. {others}"
            + (hasRoles && leaderless is [var side] ? $" {side} has no primary, so it loses arbitrary nodes{pooled}." : "")
            + (hasRoles && !victims.Contains(true) ? " No kill hit a primary; for that, add --kill-role primary." : "");
    }

    private static string Intervals(PairedRuns pair) => pair.Pairs < PairedComparison.MinPairs
        ? $"{ComparisonText.PairCount(pair)}: a verdict on timings needs {PairedComparison.MinPairs} pairs, preferably 4 "
            + $"({ComparisonText.HowToGet(pair, 4)}); stored bytes are exact and get a verdict if all pairs agree."
        : "Values and ratios are geometric means, and a row without a ratio has plain means. A metric is better or worse if its interval excludes 1 and its "
            + $"ratio is beyond {Units.Percent(pair.Rules.MinimumEffect)}, and equivalent if its interval is within that "
            + "margin. Intervals are at 95 %; an end that must prove a change is widened for the number of metrics. "
            + (pair.Rules.IsJudgedOnce ? "Tails are pooled over the rounds."
                : "Verdicts remain valid however often you add pairs and check again.");

    private static IEnumerable<string> Columns(PairedRuns pair)
    {
        if (!pair.Rules.HasBudget)
        {
            yield return "lower in 2/3: the candidate is lower in 2 of 3 pairs.";
        }

        if (!pair.IsSliced && pair.Pairs > 1)
        {
            yield return "noise floor: any two runs of the noisier side differ by less than this ratio in 95 % of cases.";
        }

        if (pair.Rules.HasBudget && pair.Outcomes.Any(outcome => pair.OperationsLacking(outcome) is not null))
        {
            yield return "ops needed: about this many more operations per side would bring the interval within "
                + $"{Units.WholePercent(Metrics.SteadyPrecision)} of the ratio, or within "
                + $"{Units.WholePercent(Metrics.TailPrecision)} for a p99; use a longer --budget.";
        }
    }

    /// <summary>Returns each sentence of the rules once, with the workloads whose rounds it describes.</summary>
    private static IEnumerable<string> ByCell(
        ComparisonModel model, Func<ComparisonRules, IEnumerable<string>> texts) =>
        model.Plan is not { VariesOnlyWorkload: true, RulesOfCells.Count: > 0 }
            ? model.Plan.RulesOfCells.Concat(model.Pairs.Select(pair => pair.Rules)).SelectMany(texts)
            : from cell in model.Plan.RulesOfCells.Index()
              from text in texts(cell.Item)
              group ComparisonText.CellName(model.Plan, cell.Index) by text into same
              select $"{(same.Count() == 1 ? "Workload" : "Workloads")} {Units.List(same)}, {same.Key}";

    /// <summary>Names the points that lack runs. In rounds, the cells differ in their numbers anyway.</summary>
    private static IEnumerable<string> Missing(ComparisonModel model)
    {
        int expected = model.Plan.IsOnePair || model.Plan.RulesOfCells.Count > 0 ? 1
            : model.Points.Max(point => point.Counted.Count());
        foreach (var alike in model.Points.GroupBy(point => point.Counted.Count()).Where(same => same.Key < expected))
        {
            string[] names = [.. alike.Select(point => model.Plan.NameOf(point.Cell, point.Side))];
            string more = names.Length > MaxNames ? $"; and {names.Length - MaxNames} more" : "";
            string runs = alike.Key == 0 ? "no usable run" : $"only {alike.Key} of {expected} runs";
            yield return $"caution: {runs} for {string.Join("; ", names.Take(MaxNames))}{more}";
        }
    }
}
