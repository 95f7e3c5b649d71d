using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>The sentences about a user's containers: which one got the fault, and what became of the others.</summary>
internal static class ContainerMessages
{
    /// <summary>A change this soon after a fault happened "at" it. An application may need a request to notice.</summary>
    private const long AtFaultNanos = 10_000_000_000;

    private const int MaxNeighbours = 3;

    /// <summary>Names the container of a run's only fault. A series of failovers has its own sentence.</summary>
    public static IEnumerable<RunMessage> Target(RunAnalysis analysis)
    {
        RunData run = analysis.Run;
        if (analysis.Series is null && run.Faults is [{ AppliedNs: not null } fault]
            && NodeNames.ContainerOf(run, fault.Node) is { } container && FaultKinds.Find(fault.Kind) is { } kind)
        {
            string role = NodeNames.RoleAt(run, fault) is { } known ? $" ({known})" : "";
            MessageRank rank = analysis.Downs.Count > 0 ? MessageRank.Outage : MessageRank.Stall;
            yield return new RunMessage(rank, $"{container.Service}{role} was {kind.Word}");
        }
    }

    public static IEnumerable<RunMessage> Effects(RunAnalysis analysis)
    {
        RunData run = analysis.Run;
        if (run.Manifest.Containers?.FirstOrDefault(each => each.IsOnlyAddress) is { } only
            && run.Faults.Any(fault => fault.Node == only.Node && analysis.OutagesOf(fault.Id).Count > 0))
        {
            yield return new RunMessage(analysis.Downs.Count > 0 ? MessageRank.Outage : MessageRank.Stall,
                $"The load had only the address of {only.Service}, so this is that address's downtime and not the cluster's");
        }

        List<string> fates = [.. Fates(run.Summary.Neighbours ?? [], run.Faults, each => each.Service)];
        foreach (string fate in fates.Take(MaxNeighbours))
        {
            yield return new RunMessage(MessageRank.Outage, fate);
        }

        if (fates.Count > MaxNeighbours)
        {
            yield return new RunMessage(MessageRank.Outage, $"{Units.Count(fates.Count - MaxNeighbours, "other container")} suffered too");
        }
    }

    /// <summary>Returns a line for each neighbour that changed, or one that says that none did.</summary>
    public static IEnumerable<string> Neighbours(RunData run)
    {
        if (run.Summary.Neighbours is not { } events)
        {
            return [];
        }

        return Fates(events, run.Faults, each => each.Container).DefaultIfEmpty("none exited, restarted or became unhealthy");
    }

    /// <summary>Describes each container that exited or became unhealthy, and its last state.</summary>
    public static IEnumerable<string> Fates(
        IReadOnlyList<NeighbourEvent> events, IReadOnlyList<FaultRow> faults, Func<NeighbourEvent, string> nameOf)
    {
        foreach (IGrouping<string, NeighbourEvent> own in events.GroupBy(each => each.Container))
        {
            List<NeighbourEvent> exits = [.. own.Where(each => each.Change == NeighbourChange.Exited)];
            NeighbourEvent? first = exits.FirstOrDefault()
                ?? own.FirstOrDefault(each => each.Change == NeighbourChange.Unhealthy);
            if (first is null)
            {
                continue;
            }

            string what = exits.Count == 0 ? "became unhealthy" : "exited";
            string code = first.ExitCode == 0 ? " with code 0" : "";
            string again = exits.Count > 1 ? $" ({Units.Count(exits.Count)} times in all)" : "";
            string end = own.Last().Change switch
            {
                NeighbourChange.Exited => "is still down",
                NeighbourChange.Unhealthy => exits.Count == 0 ? "still is" : "is running again, but unhealthy",
                _ => exits.Count == 0 ? "recovered" : "was restarted",
            };
            yield return $"{nameOf(first)} {what}{code} {When(first.AtNs, faults)}{again}, and {end}";
        }
    }

    private static string When(long nanos, IReadOnlyList<FaultRow> faults)
    {
        // A kill counts as applied only once its container has stopped, which an application may notice sooner.
        List<FaultRow> applied =
            [.. faults.Where(each => each.AppliedNs is not null).OrderBy(each => each.RequestedNs)];
        if (applied.FindLast(each => each.RequestedNs <= nanos) is not { } fault)
        {
            return applied.Count == 0 ? "during the run" : "before the first fault";
        }

        string name = applied.Count == 1 ? $"the {fault.Kind}" : $"fault {applied.IndexOf(fault) + 1} ({fault.Kind})";
        long delay = nanos - fault.AppliedNs!.Value;
        return delay <= AtFaultNanos ? "at " + name : $"{Units.Nanos(delay)} after {name}";
    }
}
