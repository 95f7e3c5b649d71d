using Testbed.Results;

namespace Testbed.Reports;

/// <summary>The headline's sentences about the state in which a run left a store, and about split brains.</summary>
internal static class RoleNews
{
    public static bool IsAlarming(Summary summary) =>
        summary.SplitBrains is [_, ..] || summary.FinalState is { NeedsAttention: true };

    public static IEnumerable<News> Of(Findings findings)
    {
        RunData run = findings.Run;
        IEnumerable<string> alarms = run.Summary.FinalState is { } state ? LeftBehind(state, run) : [];
        if (run.Summary.SplitBrains is [_, ..] splits)
        {
            alarms = alarms.Append(Describe(splits, run));
        }

        IEnumerable<News> late =
            from failover in run.Summary.Failovers?.Attempts ?? []
            where failover.LateSuccessor is not null
            let delay = Units.Nanos(failover.LateTakeoverNs - failover.StartNs)
            select new News(NewsRank.Outage, $"{FailoverNews.Names([failover.LateSuccessor!], run)} took over late, after {delay}");
        return alarms.Select(text => new News(NewsRank.Alarm, text)).Concat(late.Take(1)).Concat(KeptConnection(run));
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

    private static SplitBrain Worst(IReadOnlyList<SplitBrain> splits) =>
        splits.MaxBy(split => (split.BothAcceptedWrites || split.AcknowledgedNs is not null, split.LengthNs))!;

    private static string Describe(IReadOnlyList<SplitBrain> splits, RunData run)
    {
        SplitBrain worst = Worst(splits);
        string lead = splits.Count == 1 ? "Split brain:" : $"Split brain, {Units.Count(splits.Count)} times: at worst,";
        bool goesOn = run.Summary.FinalState is { } state && worst == splits[^1]
            && worst.Nodes.All(state.Primaries.Contains);
        string length = (goesOn ? "at least " : "") + Units.Nanos(worst.LengthNs);
        string writes = worst switch
        {
            { Deposed: { } node, AcknowledgedNs: long nanos } =>
                $", and for {Units.Nanos(nanos)} {NodeNames.Short(run, node)} acknowledged writes that it later dropped",
            { BothAcceptedWrites: true } => ", and both accepted writes",
            _ => "",
        };
        return $"{lead} {FailoverNews.Names(worst.Nodes, run)} were both primary for {length}{writes}";
    }

    /// <summary>The run's client may leave a deposed primary much sooner than an application's driver does.</summary>
    private static IEnumerable<News> KeptConnection(RunData run)
    {
        if (run.Summary.SplitBrains is [_, ..] splits && Worst(splits) is { Deposed: { } node } worst
            && worst.ExposedNs - (worst.AcknowledgedNs ?? 0) >= SplitBrains.MinLengthNanos)
        {
            yield return new News(NewsRank.Aftermath, $"A client that stays connected to {NodeNames.Short(run, node)} "
                + $"would lose {Units.Nanos(worst.ExposedNs)} of writes");
        }
    }
}
