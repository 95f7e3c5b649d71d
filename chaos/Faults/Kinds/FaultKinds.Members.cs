namespace Testbed.Faults;

/// <content>Members that come, go and change places.</content>
public static partial class FaultKinds
{
    /// <summary>Another leader; from a node that leads, the next one.</summary>
    public static FaultKind Transfer { get; } = new()
    {
        Name = "transfer",
        Does = "the node is handed the leadership; where it leads already, the next node is (raft)",
        Means = "a request to the leader",
        Evidence = "leader and term before and after",
        Undo = "nothing to undo",
        Word = "asked to lead",
        Fate = NodeFate.Answers,
        EndsAtOnce = true,
        IsMembership = true,
    };

    /// <summary>A member less, until a new one comes in its place.</summary>
    public static FaultKind Remove { get; } = new()
    {
        Name = "remove",
        Does = "the node is taken out of the cluster (raft)",
        Means = "a request to the leader",
        Evidence = "no configuration in force names it",
        Undo = "its process starts empty, joins as a learner and votes once it has caught up",
        Word = "taken out of the cluster",
        Fate = NodeFate.Silent,
        Empties = true,
        IsMembership = true,
    };

    /// <summary>SIGKILL, and an empty machine in its place.</summary>
    public static FaultKind Replace { get; } = new()
    {
        Name = "replace",
        Does = "the process is gone at once, and all its data",
        Means = "SIGKILL, data directory removed",
        Evidence = "exit code 137, directory removed",
        Undo = "a start as a new member; raft: the new incarnation votes in place of the old one; external stores: "
            + "as members in their description says",
        Word = "killed with its data",
        Fate = NodeFate.Ends,
        StopsAtOnce = true,
        EndsAtOnce = true,
        Empties = true,
    };

    private static FaultKind[] OnMembers => [Transfer, Remove, Replace];
}
