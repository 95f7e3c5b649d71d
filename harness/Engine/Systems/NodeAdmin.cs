namespace Testbed.Harness.Systems;

/// <summary>
/// The administration of a built-in store: the operations that it has, and the meaning of its nodes' status. The
/// defaults apply to external stores, whose nodes report only whether they are ready.
/// </summary>
internal class NodeAdmin
{
    /// <summary>True if the store supports adding and removing nodes and transferring leadership.</summary>
    public virtual bool ChangesMembers => false;

    /// <summary>
    /// True if the nodes can be reset to an empty state after unrecoverable data loss (the LOST state).
    /// </summary>
    public virtual bool CanReset => false;

    /// <summary>
    /// Returns true if a node with this status is a voter that has all the state it ever acknowledged.
    /// </summary>
    public virtual bool Votes(IReadOnlyDictionary<string, string> status) => true;

    /// <summary>
    /// Returns true if a node with this status is fully serving, so that another node may be taken down.
    /// </summary>
    public virtual bool Serves(IReadOnlyDictionary<string, string> status) =>
        status.GetValueOrDefault("ready") == "1";

    /// <summary>Returns true if the given leader status lists the node as a voter.</summary>
    public virtual bool Counts(IReadOnlyDictionary<string, string> leading, int node) => true;

    /// <summary>Returns the member count in a node's status, or 0 if it is not reported.</summary>
    public virtual int MembersIn(IReadOnlyDictionary<string, string> status) => 0;
}
