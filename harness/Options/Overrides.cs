using Testbed.Results;

namespace Testbed.Harness.Options;

/// <summary>
/// Drops values that conflict with a higher-priority source. Without this, the user could not override a config file or
/// an earlier run except by editing it.
/// </summary>
internal static class Overrides
{
    /// <summary>
    /// Returns the lower-priority spec without the values that conflict with the higher-priority one.
    /// </summary>
    public static RunSpec Below(RunSpec upper, RunSpec lower)
    {
        Drop(upper.Find(Flags.Kill) == 0, Flags.KillRole, Flags.KillAt, Flags.RestartAt, Flags.NoRestart);
        Drop(upper.Find(Flags.Pause) == 0, Flags.PauseAt, Flags.ResumeAt);
        Drop(upper.Find(Flags.Failovers) == 0, Flags.Trigger, Flags.FailoverBy);
        Drop(upper.Has(Flags.Trigger), Flags.FailoverBy);
        Drop(upper.Get(Flags.Failovers) > 0 || upper.Has(Flags.Trigger),
            [.. Flags.Schedule.Except([Flags.Failovers, Flags.FailoverBy, Flags.Trigger])]);
        Drop(upper.Has(Flags.RestartAt), Flags.NoRestart);
        Drop(upper.Get(Flags.NoRestart), Flags.RestartAt);
        Drop(upper.Get(Flags.Chaos) != Flags.Chaos.Default, Flags.Schedule);
        Drop(!upper.Get(Flags.Rate).IsPaced, Flags.Arrival);
        Drop(!upper.Get(Flags.Rate).IsOpenEnded, Flags.Duration);
        Drop(upper.Find(Flags.Retries) == 0, Flags.Backoff);
        Drop(upper.Get(Flags.Json), Flags.Markdown);
        Drop(upper.Get(Flags.Markdown), Flags.Json);
        Drop(upper.Has(Flags.UpgradeFrom), Flags.NodeProgram);
        Drop(upper.Has(Flags.NodeProgram), Flags.UpgradeFrom);
        Drop(Differ(upper, lower), Flags.Code);
        Drop(Differ(lower, upper) && lower.Get(Flags.Nodes) is { Addresses: [] }, Flags.Nodes);
        foreach (var (flag, property) in WorkloadChoice.Shorthands)
        {
            Drop(upper.Get(Flags.Properties).ContainsKey(property), flag);
            if (upper.Has(flag) && lower.Get(Flags.Properties) is var all && all.ContainsKey(property))
            {
                lower = all.Count == 1 ? lower.Without(Flags.Properties) : lower.With(
                    Flags.Properties, all.Where(pair => pair.Key != property).ToDictionary(),
                    lower.OriginOf(Flags.Properties));
            }
        }

        return upper.Has(Flags.Strategy) ? lower.Without(Lacked(upper.Get(Flags.Strategy))) : lower;

        void Drop(bool condition, params Flag[] flags) => lower = condition ? lower.Without(flags) : lower;
    }

    /// <summary>Returns the store-specific options that the given store does not support.</summary>
    public static Flag[] Lacked(Stores.SystemDescription system) =>
    [
        .. system.Facts.Redundancy == Redundancy.ErasureCoding ? [] : (Flag[])[Flags.Code],
        .. Flags.OfStores.Where(own => !system.Options.Contains(own.Option)).Select(own => own.Flag),
    ];

    private static bool Differ(RunSpec withNodes, RunSpec withCode) =>
        withNodes.Get(Flags.Nodes) is { } nodes && withCode.Find(Flags.Code) is { } code
        && nodes.Count != code.Nodes;
}
