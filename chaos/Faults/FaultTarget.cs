namespace Testbed.Faults;

public enum TargetKind : byte
{
    /// <summary>The node with a given number, known when the plan is made.</summary>
    Node,

    /// <summary>Whoever leads when the fault is applied.</summary>
    Leader,

    /// <summary>A node that does not lead when the fault is applied, chosen by the plan's seed.</summary>
    Follower,

    /// <summary>
    /// Every node. The plan of a real cluster has a fault for each of them instead, with its own evidence.
    /// </summary>
    All,

    /// <summary>A node that is still to be drawn; a plan names the one it drew.</summary>
    Any,

    /// <summary>The node of the event that the fault waits for.</summary>
    Same,

    /// <summary>No single node: the links between nodes on one side and nodes on the other.</summary>
    Sides,

    /// <summary>The links between two halves of the cluster, chosen by the plan's seed.</summary>
    Halves,

    /// <summary>The same, but one node still reaches both halves.</summary>
    Bridge,

    /// <summary>All links but those of neighbours in a ring: majorities that differ.</summary>
    Ring,
}

/// <summary>
/// The node a fault is for: fixed, or a role that is looked up when the fault is applied; or several nodes,
/// between which links are at fault.
/// </summary>
/// <param name="Index">The node's number for <see cref="TargetKind.Node"/>; 0 otherwise.</param>
public readonly partial record struct FaultTarget(TargetKind Kind, int Index)
{
    public static FaultTarget Leader => new(TargetKind.Leader, 0);

    /// <summary>A node that does not lead.</summary>
    public static FaultTarget Follower => new(TargetKind.Follower, 0);

    public static FaultTarget All => new(TargetKind.All, 0);

    public static FaultTarget Any => new(TargetKind.Any, 0);

    /// <summary>The node of the event that the fault waits for.</summary>
    public static FaultTarget Same => new(TargetKind.Same, 0);

    public static FaultTarget Node(int index) => new(TargetKind.Node, index);

    /// <summary>
    /// The text form: <c>n2</c>, <c>leader</c>, <c>all</c>, <c>n0,n1|n2,n3,n4</c>, <c>ring</c>.
    /// </summary>
    public override string ToString() => Kind switch
    {
        TargetKind.Node => FormattableString.Invariant($"n{Index}"),
        TargetKind.Sides => OtherSide == 0 ? Names(Side) : $"{Names(Side)}|{Names(OtherSide)}",
        _ => Kind.ToString().ToLowerInvariant() + (IsAgainstOthers ? AgainstOthers : ""),
    };
}
