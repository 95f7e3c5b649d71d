namespace Testbed.Faults;

/// <content>Faults that block network traffic.</content>
public static partial class FaultKinds
{
    private const string PacketsStay =
        "Links are cut, slowed and reset by a TCP proxy: no packet is "
        + "lost, duplicated or reordered, and names and addresses stay reachable.";

    public static FaultKind Partition { get; } = Cut(
        "partition", new LinkReach(Towards: true, From: true),
        "blocks traffic between the node and its peers; clients can still reach the node",
        "the proxy buffered traffic in both directions and delivered none", "traffic resumes in both directions",
        "cut off from the other nodes", "cut off from each other");

    public static FaultKind PartitionIn { get; } = Cut(
        "partition-in", new LinkReach(Towards: true, From: false),
        "blocks traffic from the other nodes to the node; its outgoing traffic still arrives",
        "the proxy buffered incoming traffic and delivered none", "incoming traffic resumes",
        "unable to receive from peers");

    public static FaultKind PartitionOut { get; } = Cut(
        "partition-out", new LinkReach(Towards: false, From: true),
        "blocks traffic from the node to the other nodes; its incoming traffic still arrives",
        "the proxy buffered outgoing traffic and delivered none", "outgoing traffic resumes",
        "unable to send to peers");

    public static FaultKind Isolate { get; } = Cut(
        "isolate", new LinkReach(Towards: true, From: true, Clients: true),
        "blocks all traffic to and from the node, including client traffic",
        "same as `partition`, including client links", "traffic resumes in both directions",
        "fully isolated");

    public static FaultKind Reset { get; } = new()
    {
        Name = "reset",
        Does = "resets (RST) the node's connections, including those of clients; new connections succeed immediately",
        Means = "link proxy",
        Evidence = "connections that were reset",
        Undo = "traffic resumes over new connections",
        Word = "with its connections reset",
        WordBetween = "with the connections between them reset",
        Fate = NodeFate.Answers,
        EndsAtOnce = true,
        Links = new LinkReach(Towards: true, From: true, Clients: true),
        Untested = PacketsStay,
    };

    private static FaultKind[] OnLinks =>
    [
        Partition, PartitionIn, PartitionOut, Isolate, Reset, SlowLink, SlowLinkIn, SlowLinkOut, LossyLink,
    ];

    private static FaultKind Cut(
        string name, LinkReach links, string does, string evidence, string undo, string word,
        string? wordBetween = null) => new()
        {
            Name = name,
            Does = does,
            Means = "link proxy",
            Evidence = evidence,
            Undo = undo,
            Word = word,
            WordBetween = wordBetween,
            Fate = NodeFate.CutOff,
            Links = links,
            Untested = PacketsStay,
        };
}
