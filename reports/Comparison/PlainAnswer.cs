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
            true => $"Killing the primary{instead} stalls",
            false => $"Killing a replica{instead} stalls",
            null => "The faults stall",
        };
        return $"{cause} clients for {Values(model, first)}{Doubt(first)}" + string.Concat(
            stalls.Skip(1).Select(o =>
                $"; a replica, {Units.Micros(o.BaselineValue)} and {Units.Micros(o.CandidateValue)}{Doubt(o)}"));
    }

    /// <summary>
    /// Returns a sentence, with the period before it, about the largest undecided difference that points against the
    /// given verdict. Returns an empty string if there is none.
    /// </summary>
    public static string LargestOpen(ComparisonModel model, MetricVerdict verdict)
    {
        if (verdict is not (MetricVerdict.Better or MetricVerdict.Worse))
        {
            return "";
        }

        bool isAgainstCandidate = verdict == MetricVerdict.Better;
        MetricOutcome? largest = Considered(model).Concat(model.Stalls)
            .Where(o => o is { Verdict: MetricVerdict.Inconclusive, Ratio: not null })
            .Where(o => o.LooksWorse == isAgainstCandidate && Size(o) > Math.Log(1 + o.Margin))
            .MaxBy(Size);
        string favoured = isAgainstCandidate ? model.BaselineLabel : model.CandidateLabel;
        return largest is null ? ""
            : $". The largest undecided difference in favour of {favoured} is in {NameWithRatio(model, largest)}";

        static double Size(MetricOutcome outcome) => Math.Abs(Math.Log(outcome.Ratio!.Value));
    }

    /// <summary>Returns the outcomes that the summary may name, apart from the stalls.</summary>
    private static MetricOutcome[] Considered(ComparisonModel model)
    {
        bool hasStages = StageComparison.HasStages(model);
        IEnumerable<MetricOutcome> others = model.FirstSight
            .Where(o => o.Metric is { Round: RoundKind.Main, Key: not Metrics.StoredPayload })
            .Where(o => o.Metric.Key != Metrics.NodeCpu || IsNodeCpuDiluted(model))
            .Where(o => !hasStages || !model.MetricOf(o).FollowsRate);
        return [.. KeyMetrics.Of(model).Union(others).Except(model.Stalls)];
    }

    private static string Changes(ComparisonModel model)
    {
        MetricOutcome[] outcomes = Considered(model);
        if (Decided(model, outcomes) is { } decided)
        {
            return decided;
        }

        string[] open = [.. outcomes.Where(o => o.PairsNeeded is not null).Select(o => NameWithRatio(model, o))];
        if (open.Length > 0)
        {
            return $"The comparison of {model.CandidateLabel} with {model.BaselineLabel} is inconclusive in {List(open)}";
        }

        bool areEqual = outcomes.Length > 0 && outcomes.All(o => o.Verdict == MetricVerdict.Equivalent);
        return areEqual ? $"{model.CandidateLabel} is equivalent to {model.BaselineLabel} in cost and latency"
            : $"No difference in cost or latency between {model.CandidateLabel} and {model.BaselineLabel} was shown, "
                + "but the runs do not rule one out";
    }

    /// <summary>Says in what the candidate is better or worse. Returns null if no change is decided.</summary>
    private static string? Decided(ComparisonModel model, MetricOutcome[] outcomes)
    {
        List<(MetricVerdict Verdict, string Names)> groups =
        [
            .. from verdict in new[] { MetricVerdict.Better, MetricVerdict.Worse, MetricVerdict.Equivalent }
               let own = outcomes.Where(o => o.Verdict == verdict && (IsChanged(o) || o.Metric.Key == Metrics.TotalCpu))
               where own.Any()
               select (verdict, List([.. own.Select(o => NameWithRatio(model, o))])),
        ];
        if (groups is not [{ Verdict: not MetricVerdict.Equivalent } first, ..])
        {
            return null;
        }

        string claim = $"{model.CandidateLabel} is {CompareText.Word(first.Verdict)} than {model.BaselineLabel}";
        string rest = string.Concat(groups.Skip(1).Select(group => $"; {CompareText.Word(group.Verdict)} in {group.Names}"));
        string open = LargestOpen(model, first.Verdict);

        // While an undecided metric points the other way, the first words must not sound like an overall result.
        return open.Length == 0 ? $"{claim} in {first.Names}{rest}" : $"In {first.Names}, {claim}{rest}{open}";
    }

    /// <summary>
    /// Returns true if the total CPU time hides a change in the nodes, unless work only moved to or from the client.
    /// </summary>
    private static bool IsNodeCpuDiluted(ComparisonModel model) =>
        model.Find(Metrics.NodeCpu) is { } nodes && model.Find(Metrics.GeneratorCpu) is { } client
        && nodes.Verdict != model.Find(Metrics.TotalCpu)?.Verdict
        && (client.Verdict == MetricVerdict.Equivalent || client.LooksWorse == nodes.LooksWorse);

    private static string NameWithRatio(ComparisonModel model, MetricOutcome outcome)
    {
        string name = outcome.Metric.Key switch
        {
            Metrics.StoredTotal => "stored bytes",
            Metrics.Memory => "memory",
            _ => CompareText.NameOf(outcome),
        };
        if (outcome.HasNoAnswer)
        {
            return $"{name} ({model.MetricOf(outcome).Format(double.PositiveInfinity)})";
        }

        return outcome.Ratio is null ? name : $"{name} ({Units.Times(outcome.Ratio)})";
    }

    private static bool IsChanged(MetricOutcome outcome) =>
        outcome.Verdict is MetricVerdict.Better or MetricVerdict.Worse;

    private static string Doubt(MetricOutcome outcome) =>
        outcome.Verdict == MetricVerdict.Inconclusive ? " (inconclusive)" : "";
}
