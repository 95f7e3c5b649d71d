namespace Testbed.Harness.Stores;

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

    /// <summary>True if a node reports the bytes that it stores, writes and sends.</summary>
    public virtual bool ReportsBytes => false;

    /// <summary>True if a node's status says whether it serves, and how far it has caught up.</summary>
    public virtual bool ReportsProgress => false;

    /// <summary>True if the nodes report their cluster's members, redundancy and durability.</summary>
    public virtual bool ReportsLayout => false;

    /// <summary>True if the program reports how it was built, and its wire and disk formats.</summary>
    public virtual bool ReportsBuild => false;

    /// <summary>True if a node shows its own copy of a key without a client.</summary>
    public virtual bool CanPeek => false;

    /// <summary>True if a node can delay or fail its own writes and syncs, and shift its own clock.</summary>
    public virtual bool InjectsFaults => false;

    /// <summary>True if a node that has lost its data rejoins without help.</summary>
    public virtual bool RejoinsEmpty => false;

    /// <summary>True if a node answers a probe at once, without a login or a question to its peers.</summary>
    public virtual bool AnswersAtOnce => false;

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
