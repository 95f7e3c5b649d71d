namespace Testbed.Faults;

public enum TargetKind : byte
{
    /// <summary>The node with a given number, known when the plan is made.</summary>
    Node,

    /// <summary>The node that is the leader when the fault is applied.</summary>
    Leader,

    /// <summary>A randomly chosen node that is a follower when the fault is applied.</summary>
    Follower,

    /// <summary>
    /// Every node. For a real cluster, this target is expanded into one fault per node, and each fault is confirmed
    /// separately.
    /// </summary>
    All,

    /// <summary>A random node. Compiling the plan replaces this with a specific node.</summary>
    Any,

    /// <summary>The node on which the trigger event occurred.</summary>
    Same,

    /// <summary>The links between two groups of nodes.</summary>
    Sides,

    /// <summary>The links between two randomly chosen halves of the cluster.</summary>
    Halves,

    /// <summary>The links between two halves of the cluster, with one node that still reaches both.</summary>
    Bridge,

    /// <summary>All links except those between neighbours in a ring, so that nodes see different majorities.</summary>
    Ring,
}

/// <summary>
/// The target of a fault: a fixed node, a role that is resolved when the fault is applied, or the links between groups
/// of nodes.
/// </summary>
/// <param name="Index">The node's number for <see cref="TargetKind.Node"/>; 0 otherwise.</param>
public readonly partial record struct FaultTarget(TargetKind Kind, int Index)
{
    public static FaultTarget Leader => new(TargetKind.Leader, 0);

    public static FaultTarget Follower => new(TargetKind.Follower, 0);

    public static FaultTarget All => new(TargetKind.All, 0);

    public static FaultTarget Any => new(TargetKind.Any, 0);

    /// <summary>The node on which the trigger event occurred.</summary>
    public static FaultTarget Same => new(TargetKind.Same, 0);

    public static FaultTarget Node(int index) => new(TargetKind.Node, index);

    /// <summary>
    /// The target as users read it: <c>n2</c>, <c>primary</c>, <c>all</c>, <c>n0,n1|n2,n3,n4</c> or <c>ring</c>.
    /// </summary>
    public string Word => Kind switch
    {
        TargetKind.Leader => "primary" + Against,
        TargetKind.Follower => "replica" + Against,
        _ => ToString(),
    };

    private string Against => IsAgainstOthers ? AgainstOthers : "";

    /// <summary>Formats the target for result files, which call the roles leader and follower.</summary>
    public override string ToString() => Kind switch
    {
        TargetKind.Node => FormattableString.Invariant($"n{Index}"),
        TargetKind.Sides => OtherSide == 0 ? Names(Side) : $"{Names(Side)}|{Names(OtherSide)}",
        _ => Kind.ToString().ToLowerInvariant() + Against,
    };
}
