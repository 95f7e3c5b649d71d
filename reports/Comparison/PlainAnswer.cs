using Testbed.Judging;

namespace Testbed.Reports;

/// <summary>Summarizes a comparison in two or three sentences, once it has enough pairs for a verdict.</summary>
internal static class PlainAnswer
{
    /// <summary>Returns the summary without a final period, so that the caller can append clauses.</summary>
    public static string Of(ComparisonModel model) =>
        string.Join(". ", new[] { Cpu(model), Changes(model), Stalls(model) }.OfType<string>());

    /// <summary>Joins items as in <c>a, b and c</c>.</summary>
    public static string List(IReadOnlyList<string> items) =>
        items.Count < 2 ? string.Concat(items) : $"{string.Join(", ", items.SkipLast(1))} and {items[^1]}";

    private static string? Cpu(ComparisonModel model)
    {
        if ((model.Find(Metrics.TotalCpu) ?? model.Find(Metrics.NodeCpu)) is not { Ratio: double ratio } cpu)
        {
            return null;
        }

        // Round the ratio in the same way as the table, so that the text and the table agree.
        string change = Units.Percent(Math.Abs(Math.Round(ratio, 2, MidpointRounding.AwayFromZero) - 1));
        string amount = cpu.Verdict switch
        {
            MetricVerdict.Worse => $"{change} more {cpu.Metric.Label} than",
            MetricVerdict.Better => $"{change} less {cpu.Metric.Label} than",
            MetricVerdict.Equivalent => $"the same {cpu.Metric.Label} as",
            _ => $"{Units.Times(cpu.RatioInterval?.Low)} to {Units.Times(cpu.RatioInterval?.High)} the "
                + $"{cpu.Metric.Label} of",
        };
        string sentence = $"{model.CandidateLabel} takes {amount} {model.BaselineLabel}";
        if (model.Find(Metrics.NodeCpu) is { } nodes && model.Find(Metrics.GeneratorCpu) is { } client)
        {
            sentence += $" (nodes {Units.Times(nodes.Ratio)}, client {Units.Times(client.Ratio)})";
        }

        return sentence;
    }

    private static string Changes(ComparisonModel model)
    {
        MetricOutcome[] outcomes =
        [
            .. model.FirstSight
                .Where(o => o.Metric.Key is not (Metrics.TotalCpu or Metrics.NodeCpu or Metrics.StoredPayload))
                .Where(o => model.MetricOf(o).Round == RoundKind.Main),
        ];
        List<string> clauses = [];
        Add("better in", o => o.Verdict == MetricVerdict.Better);
        Add("worse in", o => o.Verdict == MetricVerdict.Worse);
        Add("possibly different in", o => o.PairsNeeded is not null);
        return clauses.Count == 0 ? "No difference was detected in goodput, p50 or p99"
            : $"{(Cpu(model) is null ? model.CandidateLabel : "It")} is {string.Join("; ", clauses)}";

        void Add(string how, Func<MetricOutcome, bool> wanted)
        {
            string[] names = [.. outcomes.Where(wanted).Select(NameWithRatio)];
            if (names.Length > 0)
            {
                clauses.Add($"{how} {List(names)}");
            }
        }
    }

    private static string NameWithRatio(MetricOutcome outcome)
    {
        string name = outcome.Metric.IsCounted ? "stored bytes" : CompareText.NameOf(outcome);
        return $"{name} ({(outcome.HasNoAnswer ? Units.NoAnswer : Units.Times(outcome.Ratio))})";
    }

    private static string Doubt(MetricOutcome outcome) =>
        outcome.Verdict == MetricVerdict.Inconclusive ? " (inconclusive)" : "";

    /// <summary>Describes the write stalls caused by kills, or the read stalls if the workload has no writes.</summary>
    private static string? Stalls(ComparisonModel model)
    {
        foreach (string kind in (string[])["write", "read"])
        {
            if (model.Find($"leader_{kind}_stall_us") is not { } leader)
            {
                continue;
            }

            string sentence = $"Kills that hit the leader stall {kind}s for {Units.Micros(leader.BaselineMedian)} with "
                + $"{model.BaselineLabel}, against {Units.Micros(leader.CandidateMedian)} with {model.CandidateLabel}";
            sentence += Doubt(leader);
            if (model.Find($"follower_{kind}_stall_us") is { } other)
            {
                sentence += $"; other kills for {Units.Micros(other.BaselineMedian)} against "
                    + Units.Micros(other.CandidateMedian) + Doubt(other);
            }

            return sentence;
        }

        return null;
    }
}
