using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Reports.Text;

/// <summary>Describes a run's faults and their effects in sentences.</summary>
internal static class FaultSentences
{
    private const int MaxKinds = 4;

    /// <summary>Sums up the applied faults, as in "2 of 5 nodes were killed".</summary>
    public static string Applied(FaultRow[] faults, RunAnalysis analysis) =>
        OfOneKind(faults, analysis) ?? Listed(faults, analysis.Run);

    /// <summary>Describes a fault or an action of a run. Its node has the name that the reader knows.</summary>
    public static string Sentence(FaultRow fault, RunAnalysis analysis)
    {
        RunData run = analysis.Run;
        if (IsAction(fault.Kind, run) && fault.AppliedNs is long asked)
        {
            // The only action of --failovers is the trigger, which runs in the user's shell and not on a node.
            string time = Units.Seconds(analysis.Clock.Seconds(asked));
            return analysis.Series is not null ? $"the trigger command was started at {time}"
                : $"{fault.Kind} was requested on {fault.Node} at {time}";
        }

        FaultMetrics? metrics = run.Summary.Faults.FirstOrDefault(each => each.Id == fault.Id);
        return Sentence(fault, metrics, analysis.Clock, run.Manifest.SystemFacts.HidesCatchUp);
    }

    /// <summary>Describes when a fault was applied, when it was healed, and when the node caught up.</summary>
    public static string Sentence(FaultRow row, FaultMetrics? metrics, ReportClock clock, bool hidesCatchUp = false)
    {
        string node = row.Node.Length == 0 ? "the cluster" : FaultText.UsualSpelling(row.Node);
        if (row.AppliedNs is not long applied)
        {
            string evidence = row.Evidence.Length == 0 ? "" : $": {row.Evidence}";
            return $"{row.Kind} of {node} planned "
                + $"at {Units.Seconds(clock.Seconds(row.RequestedNs))} was NOT applied{evidence}";
        }

        FaultKind? kind = FaultKinds.Find(row.Kind);
        bool areSeveral = FaultText.TryTarget(row.Node, out FaultTarget target)
            ? target.IsGroup : row.Node.Contains('|', StringComparison.Ordinal);
        string done = (areSeveral ? kind?.WordBetween : kind?.Word) ?? $"under {row.Kind}";
        string text = $"{node} {done} at {Units.Seconds(clock.Seconds(applied))}";
        if (metrics?.Deviation is { } deviation)
        {
            text += deviation.PlannedForNs is null ? "" : $" for {Units.Nanos(deviation.ActualForNs)}";
            text += $", but {Planned(deviation, clock)}" + (deviation.Because is { } why ? $" (because {why})" : "");
        }

        if (metrics?.DetectNs is long detect)
        {
            text += $" (noticed {Units.WithinWindow(detect)})";
        }

        if (row.HealedNs is not long healed)
        {
            return text + ", never healed";
        }

        text += $", back at {Units.Seconds(clock.Seconds(healed))}";
        return CatchUpNs(metrics) is not long catchUp ? text + ", no catch-up observed"
            : hidesCatchUp ? text + " and accepting connections"
            : text + $", caught up {Units.Nanos(catchUp)} later" + (metrics!.BySnapshot ? " from a snapshot" : "");
    }

    /// <summary>
    /// Formats the original schedule of a fault that deviated from it, such as "planned at 2.0 s for 4.00 s".
    /// </summary>
    public static string Planned(PlanDeviation deviation, ReportClock clock) =>
        $"planned at {Units.Seconds(clock.Seconds(deviation.PlannedAtNs))}"
        + (deviation.PlannedForNs is long length ? $" for {Units.Nanos(length)}" : "");

    /// <summary>
    /// Describes the rolling upgrade, how many more nodes could have failed, and the impact of faults on clients.
    /// </summary>
    public static IEnumerable<string> Around(RunAnalysis analysis)
    {
        if (analysis.Run.Summary.Upgrade is { } upgrade)
        {
            yield return Upgrade(upgrade);
        }

        if (analysis.Run.Summary.Budget is { } budget && !MissesFaults(budget, analysis))
        {
            bool areAlike = budget.UntilOutage == budget.UntilLoss;
            yield return Budget(budget.UntilOutage, areAlike ? "an outage or data loss" : "an outage", "was out of service");
            if (!areAlike)
            {
                yield return Budget(budget.UntilLoss, "data loss", "lacked its data");
            }
        }

        foreach (string cost in Costs(analysis))
        {
            yield return cost;
        }
    }

    /// <summary>Describes the impact of faults on clients: success counts, stalls and recovery time.</summary>
    /// <param name="isBrief">True to omit what the list of outages says already.</param>
    public static IEnumerable<string> Costs(RunAnalysis analysis, bool isBrief = false)
    {
        if (analysis.WhileDown is { Operations.Count: > 0 } down)
        {
            string nodes = down.Nodes == 1 ? "1 node was" : $"{down.Nodes} nodes were";
            string end = EndOf(down, analysis);
            yield return $"while {nodes} {Downtime.Word(analysis.DeepestFaults)} "
                + $"({Culprits(analysis)}the {Units.Seconds((down.UntilNs - down.FromNs) / 1e9)} until {end}): "
                + string.Join("; ", down.Operations.Select(each => WhileDown(each, analysis.Run.Summary, end)))
                + NoiseText.Doubt(analysis.IsDisturbed(
                    analysis.Clock.Seconds(down.FromNs), analysis.Clock.Seconds(down.UntilNs)));
        }

        if (analysis.Deepest is null)
        {
            yield break;
        }

        string stalls = string.Join(", ", StallText.ByKind(analysis));
        bool isListed = analysis.FaultOutages.Count > 0;
        if (stalls.Length > 0 && !(isBrief && isListed))
        {
            yield return "longest wait at a fault: " + stalls + StallText.Doubt(analysis)
                + (isListed ? "; the downtime counts reads and writes together" : "");
        }

        IEnumerable<RecoveryMetrics> recoveries =
            analysis.Run.Summary.Recoveries.Where(each => each.FaultId is not null);
        if (RecoveryMetrics.Worst(recoveries) is { } worst)
        {
            yield return Recovery(worst, analysis);
        }
    }

    /// <summary>Names the event that ends the interval. A node that restarts is still down after that event.</summary>
    private static string EndOf(WhileDownMetrics down, RunAnalysis analysis)
    {
        FaultSpan[] healed = [.. analysis.DeepestFaults
            .Where(fault => fault.Healed && analysis.Clock.Nanos(fault.Back) <= down.UntilNs)];
        if (healed.Length == 0)
        {
            return "the measurement ended";
        }

        return FaultKinds.Find(healed[0].Kind)?.EndsNode == true ? "a restart began" : "healing began";
    }

    private static string WhileDown(SpanMetrics metrics, Summary summary, string end)
    {
        long succeeded = metrics.Ok + metrics.OkLater;
        string text = $"{Units.Count(succeeded)} of {Units.Count(metrics.Offered)} "
            + OperationWords.Plural(metrics.Operation) + (summary.AbortRate is null ? " succeeded" : " were answered");
        if (metrics.OkLater > 0)
        {
            text += $", {Units.Count(metrics.OkLater)} of them only after {end}";
        }

        return metrics.OfferedP99Us is double p99 ? $"{text} (p99 {Units.Micros(p99)})" : text;
    }

    /// <summary>Names the faults that took the most nodes down, unless the run had only those kills.</summary>
    private static string Culprits(RunAnalysis analysis)
    {
        IReadOnlyList<FaultSpan> faults = analysis.DeepestFaults;
        bool isObvious = faults.Count(fault => fault.Kind == FaultKinds.Kill.Name) == analysis.Faults.Count;
        return isObvious ? "" : string.Concat(faults.Select(fault => $"{fault.Kind} {fault.Node}, ").Distinct());
    }

    /// <summary>Distinguishes a store that did not recover from a run that was too short to show a recovery.</summary>
    private static string Recovery(RecoveryMetrics worst, RunAnalysis analysis)
    {
        const string Unmeasured = "the return to full speed was not measured";
        string doubt = NoiseText.Doubt(analysis.AreFaultsDisturbed || worst.UndisturbedNs is not null);
        string missed = $"did not recover in the {Units.Nanos(worst.ObservedNs)} after the last node rejoined"
            + ShortfallText.Suffix(worst) + doubt;
        return worst.State switch
        {
            RecoveryState.Unnoticed => "goodput and latency stayed normal, so there was nothing to recover from",
            RecoveryState.Recovered => $"goodput and latency recovered {Units.WithinWindow(worst.TookNs)} of the fault{doubt}",
            RecoveryState.NoBaseline => $"{Unmeasured}: it needs a baseline of more than {Units.Nanos(RecoveryMetrics.MinBaselineNanos)} before the first fault",
            RecoveryState.TooShort when worst.ObservedNs >= RecoveryMetrics.MinObservedNanos =>
                $"{Unmeasured}: the load ended before service had been normal for {Units.Nanos(ServiceRules.RecoveryNanos)}",
            RecoveryState.TooShort => $"{Unmeasured}: the run must continue for {Units.Nanos(RecoveryMetrics.MinObservedNanos)} after the last node rejoins",
            RecoveryState.Disturbed => "whether latency recovered is unknown, because the machine was disturbed",
            RecoveryState.GoodputDown => $"goodput {missed}",
            RecoveryState.LatencyHigh => $"latency {missed}",
            _ => $"goodput or latency {missed}",
        };
    }

    public static string Keys(KeyAvailability keys) => keys.Seconds.Count == 0 ? "all keys were available throughout the run"
        : $"{Units.Percent(keys.MeanShare)} were available on average, {Units.Percent(keys.LowestShare)} in the worst "
            + $"second; some were unavailable for {Units.Count(keys.Seconds.Count, "second")}";

    /// <summary>Returns the time from healing until the node caught up, or null if that was not observed.</summary>
    public static long? CatchUpNs(FaultMetrics? metrics) =>
        metrics is { CaughtUpNs: long caughtUp, HealedNs: long healed } ? Math.Max(0, caughtUp - healed)
            : null;

    /// <summary>Describes the rebuild of a node that restarted empty: its duration and the bytes read.</summary>
    public static string Rebuild(RebuildMetrics rebuild, IReadOnlyList<FaultRow> faults)
    {
        long? began = faults.FirstOrDefault(fault => fault.Id == rebuild.FaultId)?.AppliedNs;
        bool endedAgain = faults.Any(fault => fault.Node == rebuild.Node && fault.AppliedNs > began
            && FaultKinds.Find(fault.Kind) is { EndsNode: true });
        string progress = $"with {rebuild.SlotsReady} of {rebuild.Slots} parts of its data rebuilt";
        string outcome = rebuild switch
        {
            { FullRedundancyNs: long took } => $"and had rebuilt its data {Units.Nanos(took)} after its start",
            { Standing: "lost" } => $"LOST at the end, {progress}",
            _ when endedAgain => $"and its next fault cut the rebuild short, {progress}",
            _ => $"{rebuild.Standing} at the end, {progress}",
        };
        string read = rebuild.ReadBytes == 0 ? ""
            : $": read {Units.Bytes(rebuild.ReadBytes)} to rebuild {Units.Bytes(rebuild.RebuiltBytes)}";
        string ratio = rebuild.ReadPerRebuilt is double perByte ? $" ({Units.Times(perByte)} as much)" : "";
        return $"{rebuild.Node} came back empty, {outcome}{read}{ratio}";
    }

    /// <summary>Returns true if nodes were down only between two samples of the budget.</summary>
    private static bool MissesFaults(BudgetMetrics budget, RunAnalysis analysis) =>
        budget.UntilOutage.BelowMostNs == 0 && analysis.WhileDown is { Nodes: > 0 };

    private static string Budget(BudgetSpan span, string harm, string state)
    {
        string nodes = span.Max <= 0 ? "no node" : Units.Count(span.Max, "node");
        string text = $"the cluster can lose {nodes} without {harm}";
        if (span.BelowMostNs == 0)
        {
            return text + "; the faults did not change that";
        }

        string time = (span.EndedBelow ? "at least " : "") + Units.Nanos(span.BelowMostNs);
        string worst = span.Min < 0 ? "too many" : Units.Count(span.Max - span.Min);
        return $"{text}; for {time}, at least one node {state} ({worst} at the worst moment)";
    }

    private static string Upgrade(UpgradeMetrics upgrade)
    {
        return $"{upgrade.Upgraded} of {upgrade.Nodes} nodes were upgraded one by one"
            + (upgrade.To.Length == 0 ? ""
                : (upgrade.From == "unknown" ? "" : $" from {BuildWords.ShortSource(upgrade.From)}")
                    + $" to {BuildWords.ShortSource(upgrade.To)}")
            + (upgrade.TookNs is long took ? $", in {Units.Nanos(took)}" : "")
            + (upgrade.SlowestNs is long longest
                ? $"; the slowest caught up {Units.Nanos(longest)} after it began serving" : "");
    }

    /// <summary>Returns null unless all faults are of one built-in kind.</summary>
    private static string? OfOneKind(FaultRow[] faults, RunAnalysis analysis)
    {
        if (faults.DistinctBy(fault => (fault.Kind, IsOfOneNode(fault))).Count() > 1
            || FaultKinds.Find(faults[0].Kind) is not { } kind)
        {
            return null;
        }

        if (!IsOfOneNode(faults[0]))
        {
            string times = faults.Length > 1 ? $", {Units.Count(faults.Length)} times" : "";
            return kind.WordBetween is { } between ? $"Groups of nodes {Predicate(between, isPlural: true)}{times}" : null;
        }

        // The run may not know all nodes of a store that it did not start.
        Manifest manifest = analysis.Run.Manifest;
        int nodes = faults.DistinctBy(fault => fault.Node).Count();
        string subject = manifest is { Attached: null, Nodes: > 1 }
            ? $"{Units.Count(nodes)} of {Units.Count(manifest.Nodes, "node")}" : Units.Count(nodes, "node");
        string text = $"{subject} {Predicate(kind.Word, nodes > 1)}";
        if (faults.Length > nodes)
        {
            text += $", {Units.Count(faults.Length)} times in all";
        }

        int atOnce = faults.Max(fault => faults.Count(other => IsActive(other, fault.AppliedNs!.Value)));
        if (atOnce < nodes)
        {
            text += atOnce <= 1 ? ", one at a time" : $", at most {Units.Count(atOnce)} at a time";
        }

        return text;
    }

    private static string Listed(FaultRow[] faults, RunData run)
    {
        string[] kinds = [.. faults.Select(fault => fault.Kind).Distinct()];
        string names = kinds.Length > MaxKinds ? $"of {Units.Count(kinds.Length)} kinds" : string.Join(", ", kinds);
        string verb = faults.Length == 1 ? "was" : "were";
        bool areActions = kinds.All(kind => IsAction(kind, run));
        return areActions ? $"{Units.Count(faults.Length, "action")} {verb} requested ({names})"
            : $"{Units.Count(faults.Length, "fault")} {verb} injected ({names})";
    }

    private static bool IsAction(string kind, RunData run) =>
        run.PlannedFaults.Any(fault => fault.Kind.IsAction && fault.Kind.Name == kind);

    private static bool IsOfOneNode(FaultRow fault) =>
        FaultText.TryTarget(fault.Node, out FaultTarget target) && target.Kind == TargetKind.Node;

    private static bool IsActive(FaultRow fault, long nanos) => fault.AppliedNs <= nanos && !(fault.HealedNs < nanos);

    /// <summary>Turns a kind's phrase into a predicate: "killed" into "was killed", "with slow links" into "had slow links".</summary>
    private static string Predicate(string phrase, bool isPlural)
    {
        if (phrase.Split(' ', 2) is ["with", var thing])
        {
            return "had " + (isPlural ? thing.Replace("its ", "their ", StringComparison.Ordinal) : thing);
        }

        return (isPlural ? "were " : "was ") + phrase;
    }
}
