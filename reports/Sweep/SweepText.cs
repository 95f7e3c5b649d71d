using System.Globalization;
using Testbed.Faults;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Reports;

internal static class SweepText
{
    // The headline quotes the measured size closest to this one.
    private const double TypicalValueBytes = 1024;

    /// <summary>Returns a title such as "ECC (5,1) and ECC (5,3) against Raft, by workload".</summary>
    public static string Title(SweepModel model)
    {
        SweepPlan plan = model.Plan;
        string[] stores = [.. model.Runs.Select(run => RunWords.Store(run.Run.Manifest)).Distinct()];
        return (plan.Sides.Count > 1 ? $"{List([.. plan.Sides.Skip(1)])} against {plan.Sides[0]}" : List(stores))
            + (plan.Axes.Count == 0 ? "" : $", by {List([.. plan.Axes.Select(axis => axis.Option)])}");
    }

    /// <summary>Builds the headline: the sides, the run verdicts and the key ratios.</summary>
    public static string Headline(SweepModel model)
    {
        string facts = Facts(model,
            (SweepMetrics.StoredAndLog.Key, "node memory (stores and log)"),
            (SweepMetrics.SentPerPut.Key, "bytes sent per put"), (SweepMetrics.SentPerGet.Key, "per get"),
            model.Find(Metrics.TotalCpu) is null
                ? (Metrics.NodeCpu, "node CPU per operation") : (Metrics.TotalCpu, "CPU per operation"));
        return $"{Title(model)}, {Units.Count(model.AllRuns.Count(), "run")}: {Verdicts(model.AllRuns)}"
            + (facts.Length == 0 ? "" : ". " + facts);
    }

    /// <summary>Counts the runs by verdict, as in "3 VALID, 1 VOID".</summary>
    public static string Verdicts(IEnumerable<SweepRun> runs) => Verdicts(runs.Select(run => run.Findings));

    public static string Verdicts(IEnumerable<Findings> runs) =>
        string.Join(", ", runs.CountBy(run => run.Standing.Word).Select(word => $"{word.Value} {word.Key}"));

    /// <summary>Describes the settings shared by all usable runs, their faults, and any disturbance.</summary>
    public static string Conditions(SweepModel model) => Conditions(model.Plan, [.. model.AllRuns]);

    public static string Conditions(SweepPlan plan, IReadOnlyList<SweepRun> runs) => string.Join(
        " · ", Settings(runs.Where(run => run.IsMain).Select(run => run.Findings)).Concat(SweepIncidents.Of(plan, runs)));

    public static string Conditions(IEnumerable<Findings> runs) =>
        string.Join(" · ", Settings(runs).Concat(SweepIncidents.Of(runs)));

    /// <summary>Describes the stores, data, load, machine and faults of some runs in at most two lines.</summary>
    public static string ShortConditions(SweepPlan plan, IReadOnlyList<SweepRun> runs)
    {
        RunData[] usable = [.. runs.Where(run => run.Counts).Select(run => run.Run)];
        Manifest[] main = [.. runs.Where(run => run.IsMain).Select(run => run.Run.Manifest)];
        IEnumerable<string> codes = main.Where(m => m.SystemFacts.Redundancy == Redundancy.ErasureCoding)
            .Select(m => RunWords.Store(m)).Distinct();
        IGrouping<int, SweepRun>[] cells = [.. runs.Where(run => run.IsMain).GroupBy(run => run.Cell)];
        IEnumerable<string> shared =
            from cell in cells
            from part in cell.Select(run => Parts(run.Run.Manifest)).Aggregate((common, next) => common.Intersect(next))
            where part.Length > 0
            group WorkloadName(plan, cell.Key) by part into names
            orderby names.Count() == cells.Length descending
            select names.Key + (names.Count() == cells.Length ? "" : $" in {List([.. names])}");
        IEnumerable<string> faults = usable.SelectMany(KillWave.Of).Take(1).Select(Faults);
        int disturbed = usable.Count(run => run.Summary.IsDisturbed);
        string[] noise = disturbed == 0 ? [] : [$"{disturbed} of {Units.Count(usable.Length, "run")} disturbed"];
        return string.Join("; ", [.. shared, .. codes, .. faults, .. noise]);

        static string Faults(KillWave wave)
        {
            string[] kinds = [.. wave.Kills.Select(fault => fault.Kind).Distinct()];
            bool areKills = kinds.SequenceEqual([FaultKinds.Kill.Name]);
            return areKills ? $"kills of {Units.Count(wave.Kills.Count, "node")}" : "faults: " + List(kinds);
        }

        static string Records(string? count) =>
            long.TryParse(count, CultureInfo.InvariantCulture, out long number) ? Units.Count(number, "record") : "";

        static IEnumerable<string> Parts(Manifest m) =>
        [
            m.Nodes == 0 ? "" : Units.Count(m.Nodes, "node"),
            Records(m.WorkloadProperties.GetValueOrDefault("recordcount")),
            BytePrediction.ValueBytes(m) is int bytes ? $"values of {Units.Size(bytes)}" : "",
            .. RunWords.Conditions(m).Split(" · "),
            m.Machine.GetValueOrDefault("cores") is { } cores ? cores + " CPUs" : "",
        ];
    }

    /// <summary>Returns the name of a cell's workload. Files of the same name get their place in the list.</summary>
    public static string WorkloadName(SweepPlan plan, int cell)
    {
        string[] names = [.. plan.Axes[0].Values.Select(value => Path.GetFileName(value))];
        return names.Count(names[cell].Equals) == 1 ? names[cell] : $"{names[cell]} ({cell + 1})";
    }

    private static IEnumerable<string> Settings(IEnumerable<Findings> runs) => runs
        .Select(run => run.Run.Manifest)
        .Select(m => (IEnumerable<string>)
        [
            m.Nodes == 0 ? "" : Units.Count(m.Nodes, "node"), RunWords.Workload(m),
            BytePrediction.ValueBytes(m) is int bytes ? $"values of {Units.Size(bytes)}" : "",
            .. RunWords.Conditions(m).Split(" · "),
            m.NodeBuild.Length > 0 ? $"nodes {BuildWords.Of(m.NodeBuild)}" : "",
        ])
        .Aggregate((common, next) => common.Intersect(next)).Where(part => part.Length > 0);

    /// <summary>
    /// Describes the last side's ratios, as in "At 1 KiB, ECC / Raft: 0.39x stored bytes (predicted 0.39x)". Returns an
    /// empty string unless value size is the only axis.
    /// </summary>
    public static string Facts(SweepModel model, params (string Key, string Name)[] wanted)
    {
        if (model.Plan is not { Axes: [{ Sizes.Count: > 0 } axis], Sides: [var baseline, .., var last] })
        {
            return "";
        }

        SweepPoint point = model[
            model.Cells.MinBy(cell => Math.Abs(Math.Log(axis.Sizes[cell] / TypicalValueBytes))), model.Sides.Last()];
        string[] parts =
        [
            .. from fact in wanted
               let metric = model.Find(fact.Key)
               where metric is not null && point.Outcome(metric)?.Ratio is not null
               select $"{Units.Times(point.Outcome(metric)!.Ratio)} {fact.Name}"
                   + (model.PredictedRatio(point, metric) is Bounds p ? $" (predicted {Range(p)})" : ""),
        ];
        return parts.Length == 0 ? ""
            : $"At {axis.Values[point.Cell]}, {last} / {baseline}: {string.Join(", ", parts)}";
    }

    /// <summary>
    /// Describes where a side switches between significantly better and significantly worse along the first axis.
    /// </summary>
    public static IEnumerable<string> Crossovers(SweepModel model, IEnumerable<SweepMetric> metrics) =>
        from metric in model.Plan.Sides.Count > 1 ? metrics : []
        from line in model.Points.GroupBy(point => (point.Side, point.Cell / model.Plan.Width))
        let decided = line.Select(point => (point.Cell, point.Outcome(metric)?.Verdict))
            .Where(each => each.Verdict is MetricVerdict.Better or MetricVerdict.Worse).ToArray()
        from step in decided.Zip(decided.Skip(1))
        where step.First.Verdict != step.Second.Verdict
        select $"crossover in {metric.Label}: {model.Plan.NameOf(step.First.Cell, line.Key.Side)} is "
            + $"{CompareText.Word(step.First.Verdict!.Value)} than {model.Plan.Sides[0]}, but "
            + $"{CompareText.Word(step.Second.Verdict!.Value)} at {model.Plan.ValueOf(step.Second.Cell, 0)}.";

    public static IEnumerable<string> Notes(SweepModel model)
    {
        SweepPlan plan = model.Plan;
        string?[] notes =
        [
            (plan.Sides.Count > 1 ? $"ratio = each side / {plan.Sides[0]}"
                : $"ratio = each row / the row for {plan.Axes[0].Option} {plan.Axes[0].Values[0]}")
            + "; * is statistically significant. Unusable runs are excluded.",
            model.Pairs.MaxBy(pair => pair.Pairs)?.IntervalNote,
            model.Pairs.Max(pair => pair.PairsNeeded) is int needed
                ? $"some ratios without * may also be real changes; {needed} pairs are needed to decide "
                    + $"({model.Pairs[0].HowToGet(needed)})." : null,
            plan.HasSizes ? "stored, sent and memory are per value byte. predicted: derived from the design, not "
                + "fitted; the bounds range from unlimited batching of frames and rounds to no "
                + "batching." : null,
            .. plan.HasSizes ? model.Pairs.Select(PredictedCrossover) : [],

            // With a single side, the pairs differ in the varied option by design, so do not warn about it.
            .. CompareText.Cautions(
                [.. model.Pairs.Where(p => plan.Sides.Count > 1 || p.Comparability.Refusals.Count > 0)]),
            .. Comparability.NotGood(model.AllRuns.Select(run => run.Run)).Select(why => $"caution: {why}"),
        ];
        return notes.OfType<string>().Distinct();
    }

    /// <summary>Formats bounds, such as "1.67x" or "6.61-9.90x".</summary>
    public static string Range(Bounds? bounds)
    {
        if (bounds is not Bounds b)
        {
            return "";
        }

        string min = Units.Times(b.Min);
        string max = Units.Times(b.Max);
        return min == max ? min : $"{min[..^1]}-{max}";
    }

    private static string List(string[] names) =>
        names.Length == 1 ? names[0] : $"{string.Join(", ", names[..^1])} and {names[^1]}";

    private static string? PredictedCrossover(ComparisonModel pair)
    {
        BytePrediction baseline = SweepMetrics.Prediction(pair.Baseline[0]);
        BytePrediction candidate = SweepMetrics.Prediction(pair.Candidate[0]);
        int?[] from =
            [candidate.SendsLessPerPutFrom(baseline, b => b.Min), candidate.SendsLessPerPutFrom(baseline, b => b.Max)];
        return baseline.Redundancy != candidate.Redundancy && pair.Runs.All(r => r.Run.Manifest.SystemFacts.IsPredicted)
            && from.Min() is int low && from.Max() is int high
            ? $"predicted: {pair.CandidateLabel} sends less per put once values reach {Units.Size(low)} to "
                + $"{Units.Size(high)}, depending on batching."
            : null;
    }
}
