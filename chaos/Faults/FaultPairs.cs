namespace Testbed.Faults;

/// <summary>Which faults one node can be under at a time.</summary>
public static class FaultPairs
{
    /// <summary>
    /// True where one acts on the node's links and the other on the node, which works on under either: so
    /// both show that they took effect, and that they are gone.
    /// </summary>
    public static bool GoTogether(FaultKind one, FaultKind other) =>
        one.NeedsLinkProxy != other.NeedsLinkProxy && LetsWork(one) && LetsWork(other);

    /// <summary>True where a fault at an event may hit a node that is still starting after an earlier one.</summary>
    public static bool InterruptsStart(FaultKind earlier, FaultKind next) =>
        earlier is { EndsNode: true, Empties: false, Harm: not DataHarm.Damages }
        && (next == FaultKinds.Kill || next == FaultKinds.PowerOff);

    private static bool LetsWork(FaultKind kind) =>
        kind.Fate is NodeFate.Answers or NodeFate.CutOff && !kind.IsMembership && !kind.RunsOut;
}
