using Testbed.Judging;

namespace Testbed.Reports;

/// <summary>Summarizes a comparison in one or two sentences, once it has enough pairs for a verdict.</summary>
internal static class PlainAnswer
{
    /// <summary>Returns the summary without a final period, so that the caller can append clauses.</summary>
    public static string Of(ComparisonModel model)
    {
        // The headline has already stated the first stall if it opens with the failover.
        bool isStated = FailoverSummary.Of(model) is not null;
        MetricOutcome[] quoted =
            [.. model.Stalls.Where((o, i) => i == 0 ? !isStated : IsChanged(o))];
        return Changes(model) + (Stalls(model, quoted) is { } stalls ? ". " + stalls : "");
    }

    /// <summary>Joins items as in <c>a, b and c</c>.</summary>
    public static string List(IReadOnlyList<string> items) =>
        items.Count < 2 ? string.Concat(items) : $"{string.Join(", ", items.SkipLast(1))} and {items[^1]}";

    /// <summary>Quotes a row of the table, as in "34 ms with Raft and 11 ms with ECC".</summary>
    public static string Values(ComparisonModel model, MetricOutcome outcome) =>
        $"{model.MetricOf(outcome).Format(outcome.BaselineValue)} with {model.BaselineLabel} and "
        + $"{model.MetricOf(outcome).Format(outcome.CandidateValue)} with {model.CandidateLabel}";

    /// <summary>Describes the given stalls in one sentence. Returns null if there are none.</summary>
    public static string? Stalls(ComparisonModel model, IReadOnlyList<MetricOutcome> stalls)
    {
        if (stalls is not [var first, ..])
        {
            return null;
        }

        string instead = model.Sides.Where(side => !side.Run.Run.Manifest.SystemFacts.HasLeader)
            .Select(side => $" (any node of {side.Side})").FirstOrDefault("");
        string cause = model.MetricOf(first).KillsLeader switch
        {
            true => $"Killing the leader{instead} stalls",
            false => $"Killing a follower{instead} stalls",
            null => "The faults stall",
        };
        return $"{cause} clients for {Values(model, first)}{Doubt(first)}" + string.Concat(
            stalls.Skip(1).Select(o =>
                $"; a follower, {Units.Micros(o.BaselineValue)} and {Units.Micros(o.CandidateValue)}{Doubt(o)}"));
    }

    private static string Changes(ComparisonModel model)
    {
        IEnumerable<MetricOutcome> others = model.FirstSight
            .Where(o => o.Metric is { Round: RoundKind.Main, Key: not Metrics.StoredPayload })
            .Where(o => o.Metric.Key != Metrics.NodeCpu || IsNodeCpuDiluted(model));
        MetricOutcome[] outcomes = [.. KeyMetrics.Of(model).Union(others).Except(model.Stalls)];
        List<string> clauses = [];
        Add("better", o => o.Verdict == MetricVerdict.Better);
        Add("worse", o => o.Verdict == MetricVerdict.Worse);
        if (clauses.Count > 0)
        {
            Add("equivalent", o => o is { Verdict: MetricVerdict.Equivalent, Metric.Key: Metrics.TotalCpu });
            return $"{model.CandidateLabel} is {string.Join("; ", clauses)}";
        }

        string[] open = [.. outcomes.Where(o => o.PairsNeeded is not null).Select(NameWithRatio)];
        if (open.Length > 0)
        {
            return $"The comparison of {model.CandidateLabel} with {model.BaselineLabel} is inconclusive in {List(open)}";
        }

        bool areEqual = outcomes.Length > 0 && outcomes.All(o => o.Verdict == MetricVerdict.Equivalent);
        return areEqual ? $"{model.CandidateLabel} is equivalent to {model.BaselineLabel} in cost and latency"
            : $"No difference in cost or latency between {model.CandidateLabel} and {model.BaselineLabel} was shown, "
                + "but the runs do not rule one out";

        void Add(string how, Func<MetricOutcome, bool> wanted)
        {
            string[] names = [.. outcomes.Where(wanted).Select(NameWithRatio)];
            if (names.Length > 0)
            {
                clauses.Add($"{how}{(clauses.Count == 0 ? " than " + model.BaselineLabel : "")} in {List(names)}");
            }
        }
    }

    /// <summary>
    /// Returns true if the total CPU time hides a change in the nodes, unless work only moved to or from the client.
    /// </summary>
    private static bool IsNodeCpuDiluted(ComparisonModel model) =>
        model.Find(Metrics.NodeCpu) is { } nodes && model.Find(Metrics.GeneratorCpu) is { } client
        && nodes.Verdict != model.Find(Metrics.TotalCpu)?.Verdict
        && (client.Verdict == MetricVerdict.Equivalent || client.LooksWorse == nodes.LooksWorse);

    private static string NameWithRatio(MetricOutcome outcome)
    {
        string name = outcome.Metric.Key switch
        {
            Metrics.StoredTotal => "stored bytes",
            Metrics.Memory => "memory",
            _ => CompareText.NameOf(outcome),
        };
        if (outcome.HasNoAnswer)
        {
            return $"{name} ({Units.NoAnswer})";
        }

        return outcome.Ratio is null ? name : $"{name} ({Units.Times(outcome.Ratio)})";
    }

    private static bool IsChanged(MetricOutcome outcome) =>
        outcome.Verdict is MetricVerdict.Better or MetricVerdict.Worse;

    private static string Doubt(MetricOutcome outcome) =>
        outcome.Verdict == MetricVerdict.Inconclusive ? " (inconclusive)" : "";
}
