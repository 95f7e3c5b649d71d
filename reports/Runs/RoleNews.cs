using Testbed.Results;

namespace Testbed.Reports;

/// <summary>The headline's sentences about the state in which a run left a store, and about split brains.</summary>
internal static class RoleNews
{
    public static bool IsAlarming(Summary summary) =>
        summary.HasSplitBrain || summary.FinalState is { NeedsAttention: true };

    public static IEnumerable<News> Of(Findings findings)
    {
        RunData run = findings.Run;
        IEnumerable<string> alarms = run.Summary.FinalState is { } state ? LeftBehind(state, run) : [];
        if (run.Summary.SplitBrains?.Where(split => split.DidHarm).ToList() is [_, ..] splits)
        {
            alarms = alarms.Append(Describe(splits, run));
        }

        IEnumerable<News> late =
            from failover in run.Summary.Failovers?.Attempts ?? []
            where failover.LateSuccessor is not null
            let delay = Units.Nanos(failover.LateTakeoverNs - failover.StartNs)
            select new News(NewsRank.Outage, $"{FailoverNews.Names([failover.LateSuccessor!], run)} took over late, after {delay}");
        return alarms.Select(text => new News(NewsRank.Alarm, text)).Concat(late.Take(1)).Concat(Rivals(run));
    }

    private static IEnumerable<string> LeftBehind(FinalState state, RunData run)
    {
        if (state.Leadership == Leadership.TooManyPrimaries)
        {
            string count = state.Primaries.Count == 2 ? "two" : Units.Count(state.Primaries.Count);
            yield return $"The run leaves {count} primaries: {FailoverNews.Names(state.Primaries, run)}";
        }
        else if (state.Leadership == Leadership.NoPrimary)
        {
            yield return "The run leaves the store without a primary";
        }

        if (state.Down.Count > 0)
        {
            string noun = state.Down.Count == 1 ? "container" : "containers";
            yield return $"The run leaves the {noun} {FailoverNews.Names(state.Down, run)} down";
        }

        if (state.Silent.Count > 0)
        {
            yield return $"When the run ended, {FailoverNews.Names(state.Silent, run)} did not answer";
        }
    }

    private static string Describe(List<SplitBrain> splits, RunData run)
    {
        SplitBrain worst = splits.MaxBy(split => split.LengthNs)!;
        string lead = splits.Count == 1 ? "Split brain:" : $"Split brain, {Units.Count(splits.Count)} times: at worst,";
        bool goesOn = run.Summary.FinalState is { } state && worst == splits[^1]
            && worst.Nodes.All(state.Primaries.Contains);
        string length = (goesOn ? "at least " : "") + Units.Nanos(worst.LengthNs);
        string writes = worst switch
        {
            { Deposed: { } node, AcknowledgedNs: long nanos } =>
                $", and for {Units.Nanos(nanos)} {NodeNames.Short(run, node)} acknowledged writes that it later dropped",
            _ => ", and both accepted writes",
        };
        return $"{lead} {FailoverNews.Names(worst.Nodes, run)} were both primary for {length}{writes}";
    }

    /// <summary>Reports two primaries that did no harm to the run's own writes.</summary>
    private static IEnumerable<News> Rivals(RunData run)
    {
        if (!run.Summary.HasSplitBrain && run.Summary.SplitBrains?.MaxBy(split => split.LengthNs) is { } longest)
        {
            yield return new News(NewsRank.Aftermath, $"{FailoverNews.Names(longest.Nodes, run)} were both primary for "
                + $"{Units.Nanos(longest.LengthNs)}, which harmed none of the run's writes");
        }
    }
}
