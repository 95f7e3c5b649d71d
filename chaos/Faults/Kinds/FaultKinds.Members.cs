namespace Testbed.Faults;

/// <content>Faults that change the membership or the leader.</content>
public static partial class FaultKinds
{
    public static FaultKind Transfer { get; } = new()
    {
        Name = "transfer",
        Does = "makes the node the primary, or the next node if it is the primary already (raft)",
        Means = "a request to the primary",
        Evidence = "the primary and term before and after the transfer",
        Undo = "nothing to undo",
        Word = "chosen for a transfer",
        Fate = NodeFate.Answers,
        EndsAtOnce = true,
        IsMembership = true,
    };

    /// <summary>Removes a member. Healing adds a new member in its place.</summary>
    public static FaultKind Remove { get; } = new()
    {
        Name = "remove",
        Does = "the node is removed from the cluster (raft)",
        Means = "a request to the primary",
        Evidence = "no active Raft configuration includes the node",
        Undo = "the node restarts without data, joins as a learner and becomes a voter once it has caught up",
        Word = "taken out of the cluster",
        Fate = NodeFate.Silent,
        Empties = true,
        IsMembership = true,
    };

    /// <summary>Kills a node and replaces it with an empty one.</summary>
    public static FaultKind Replace { get; } = new()
    {
        Name = "replace",
        Does = "the process is killed and all its data is deleted",
        Means = "SIGKILL, data directory removed",
        Evidence = "exit code 137, directory removed",
        Undo = "the node restarts as a new member, which replaces the old voter in Raft; external stores "
            + "use the `members` commands of the store description",
        Word = "killed and wiped",
        Fate = NodeFate.Ends,
        StopsAtOnce = true,
        EndsAtOnce = true,
        Empties = true,
    };

    private static FaultKind[] OnMembers => [Transfer, Remove, Replace];
}
