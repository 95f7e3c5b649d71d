using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>The headline's sentences about the state in which a run left a store, and about split brains.</summary>
internal static class RoleMessages
{
    public static bool IsAlarming(Summary summary) =>
        summary.HasSplitBrain || summary.FinalState is { NeedsAttention: true };

    /// <summary>Returns true if the fault's node is one that the run leaves down, which is news of its own.</summary>
    public static bool LeavesDown(RunData run, int? faultId) =>
        run.Faults.Any(fault => fault.Id == faultId && run.Summary.FinalState?.Down.Contains(fault.Node) == true);

    public static IEnumerable<RunMessage> Of(RunAnalysis analysis)
    {
        RunData run = analysis.Run;
        IEnumerable<RunMessage> late =
            from failover in analysis.Failovers
            where failover.IsLate
            let delay = Units.Nanos(failover.TakeoverNs - failover.StartNs)
            select new RunMessage(MessageRank.Outage, $"{FailoverMessages.Names([failover.Successor!], run)} took over late, after {delay}");
        IEnumerable<RunMessage> left = run.Summary.FinalState is { } state ? LeftBehind(state, run) : [];
        return [.. left, .. SplitBrains(run), .. late.Take(1), .. Rivals(run)];
    }

    private static IEnumerable<RunMessage> LeftBehind(FinalState state, RunData run)
    {
        if (state.Leadership == Leadership.TooManyPrimaries)
        {
            string count = state.Primaries.Count == 2 ? "two" : Units.Count(state.Primaries.Count);
            yield return new RunMessage(MessageRank.Alarm, $"The run leaves {count} primaries: {FailoverMessages.Names(state.Primaries, run)}")
            {
                Next = "make all but one of them replicas before you use the store",
            };
        }
        else if (state.Leadership == Leadership.NoPrimary)
        {
            yield return new RunMessage(MessageRank.Alarm, "The run leaves the store without a primary")
            {
                Next = "promote a node, or find out why the store does not",
            };
        }

        foreach (string node in state.Detached)
        {
            string name = NodeNames.Short(run, node);
            yield return new RunMessage(MessageRank.Alarm, $"The old primary {name} is read-only, and does not follow the new one")
            {
                Next = $"make {name} a replica of the new primary",
            };
        }

        if (state.Down.Count > 0)
        {
            string noun = state.Down.Count == 1 ? "container" : "containers";
            string? evidence = run.Faults.LastOrDefault(fault => LeavesDown(run, fault.Id))?.HealEvidence;
            yield return new RunMessage(MessageRank.Alarm, $"The run leaves the {noun} {FailoverMessages.Names(state.Down, run)} down")
            {
                Next = "find out why, and start it again" + (string.IsNullOrEmpty(evidence) ? "" : $" ({evidence})"),
            };
        }

        if (state.Silent.Count > 0)
        {
            yield return new RunMessage(MessageRank.Alarm, $"When the run ended, {FailoverMessages.Names(state.Silent, run)} did not answer");
        }
    }

    private static IEnumerable<RunMessage> SplitBrains(RunData run)
    {
        List<SplitBrain> splits = [.. (run.Summary.SplitBrains ?? []).Where(split => split.DidHarm)];
        if (splits.MaxBy(split => split.LengthNs) is not { } worst)
        {
            yield break;
        }

        string lead = splits.Count == 1 ? "Split brain:" : $"Split brain, {Units.Count(splits.Count)} times:";
        bool goesOn = run.Summary.FinalState is { } state && worst == splits[^1]
            && worst.Nodes.All(state.Primaries.Contains);
        string bound = splits.Count == 1 ? "" : "up to ";
        string length = (goesOn ? "at least " : bound) + Units.Nanos(worst.LengthNs);
        string who = splits.Count == 1 ? $"{FailoverMessages.Names(worst.Nodes, run)} were both" : "two nodes were";

        // A primary that refused the kept connection's writes may have that guard already.
        bool didRefuse = run.Summary.KeptWrites?.Outages?.Any(outage => outage.Failed > 0) == true;
        yield return new RunMessage(MessageRank.Alarm, $"{lead} {who} primary for {length}")
        {
            Next = $"make a primary refuse writes {(didRefuse ? "sooner " : "")}once it has lost its replicas",
        };

        yield return new RunMessage(MessageRank.Aftermath, worst is { Deposed: { } node, AcknowledgedNs: long nanos }
            ? $"The old primary {NodeNames.Short(run, node)} dropped {Units.Nanos(nanos)} of acknowledged writes"
            : "Both primaries accepted writes");
    }

    /// <summary>Reports two primaries of which no harm is known. The old one may have refused all writes.</summary>
    private static IEnumerable<RunMessage> Rivals(RunData run)
    {
        if (!run.Summary.HasSplitBrain && run.Summary.SplitBrains?.MaxBy(split => split.LengthNs) is { } longest)
        {
            yield return new RunMessage(MessageRank.Aftermath, $"{FailoverMessages.Names(longest.Nodes, run)} both claimed to be the "
                + $"primary for {Units.Nanos(longest.LengthNs)}");
        }
    }
}
