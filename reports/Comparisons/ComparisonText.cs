using Testbed.Judging;
using Testbed.Reports.Charts;
using Testbed.Results;

namespace Testbed.Reports.Comparisons;

/// <summary>The words and colours that all parts of a comparison's report share.</summary>
internal static class ComparisonText
{
    public const Tone BaselineTone = Tone.Orange;
    public const Tone CandidateTone = Tone.Blue;

    /// <summary>Returns a title such as "ECC (5,1) and ECC (5,3) against Raft, by workload".</summary>
    public static string Title(ComparisonModel model)
    {
        ComparisonPlan plan = model.Plan;
        string sides = plan.Sides.Count > 1 ? $"{Units.List(plan.Sides.Skip(1))} against {plan.Sides[0]}"
            : Units.List(model.Runs.Select(run => RunWords.Store(run.Run.Manifest)).Distinct());
        return sides + (plan.Axes.Count == 0 ? "" : $", by {Units.List(plan.Axes.Select(axis => axis.Option))}");
    }

    /// <summary>Returns a cell's short name. Workload files of the same name get their place in the list.</summary>
    public static string CellName(ComparisonPlan plan, int cell)
    {
        if (!plan.VariesOnlyWorkload)
        {
            return string.Join(", ", plan.Axes.Select((axis, i) => $"{axis.Option} {plan.ValueOf(cell, i)}"));
        }

        string[] names = [.. plan.Axes[0].Values.Select(value => Path.GetFileName(value))];
        return names.Count(names[cell].Equals) == 1 ? names[cell] : $"{names[cell]} ({cell + 1})";
    }

    /// <summary>Counts the runs by verdict, as in "3 VALID, 1 VOID".</summary>
    public static string Verdicts(IEnumerable<RunAnalysis> runs) =>
        string.Join(", ", runs.CountBy(run => run.Status.Word).Select(word => $"{word.Value} {word.Key}"));

    public static string PairCount(PairedRuns pair) => Units.Count(pair.Pairs, "pair") + " of runs"
        + (pair.HasKillRounds ? $", and {pair.KillRounds} more with kills" : "");

    /// <summary>Says how to get more pairs. In rounds, <c>--repeat</c> would replace them with whole runs.</summary>
    public static string HowToGet(PairedRuns pair, int? count) =>
        pair.Rules.HasBudget ? "a longer --budget" : $"compare --repeat {count}";

    /// <summary>Returns the banner for incomparable or unreliable runs, or null if there are none.</summary>
    public static (string Word, Look? Look)? Spoiled(IEnumerable<PairedRuns> pairs, IEnumerable<RunAnalysis> runs)
    {
        Look[] looks = [.. runs.Select(r => r.Status.Look)];
        return pairs.Any(pair => pair.Comparability.Refusals.Count > 0) ? ("FORCED", Look.Bad)
            : looks.Contains(Look.Bad) ? ("A RUN IS INVALID", Look.Bad)
            : looks.Any(l => l != Look.Good) ? ("NOT ALL RUNS ARE GOOD", Look.Open)
            : null;
    }

    /// <summary>Formats the interval of a ratio, without an end that is too far away to mean anything.</summary>
    public static string Range(Interval? interval) => interval switch
    {
        null => "",
        { Low: < 0.1, High: > 10 } => "too wide",
        { Low: < 0.01, High: double high } => $"up to {Units.Times(high)}",
        { Low: double low, High: > 100 } => $"at least {Units.Times(low)}",
        Interval both => $"{Units.Times(both.Low)} to {Units.Times(both.High)}",
    };

    public static string Word(MetricVerdict verdict) => verdict.ToString().ToLowerInvariant();

    public static Tone VerdictTone(MetricOutcome outcome) => outcome.Verdict switch
    {
        MetricVerdict.Better => Tone.Green,
        MetricVerdict.Worse => Tone.Vermilion,
        MetricVerdict.Equivalent => Tone.Blue,
        _ when outcome.Pairs < PairedComparison.MinPairs => Tone.Ink,
        _ => Tone.Muted,
    };
}
