namespace Testbed.Faults;

/// <content>Faults that block network traffic.</content>
public static partial class FaultKinds
{
    private const string PacketsStay =
        "Links are cut, slowed and reset by a TCP proxy: no packet is "
        + "lost, duplicated or reordered, and names and addresses stay reachable.";

    public static FaultKind Partition { get; } = Cut(
        "partition", new LinkReach(Towards: true, From: true),
        "no bytes pass between the node and the other nodes; clients still reach it",
        "bytes held back in both directions, none delivered", "bytes flow both ways",
        "cut off from the other nodes", "cut off from each other");

    public static FaultKind PartitionIn { get; } = Cut(
        "partition-in", new LinkReach(Towards: true, From: false),
        "blocks traffic from the other nodes to the node; its outgoing traffic still arrives",
        "incoming bytes held back, none delivered", "bytes flow to the node",
        "unable to receive from peers");

    public static FaultKind PartitionOut { get; } = Cut(
        "partition-out", new LinkReach(Towards: false, From: true),
        "blocks traffic from the node to the other nodes; its incoming traffic still arrives",
        "outgoing bytes held back, none delivered", "bytes flow from the node",
        "unable to send to peers");

    public static FaultKind Isolate { get; } = Cut(
        "isolate", new LinkReach(Towards: true, From: true, Clients: true),
        "blocks all traffic to and from the node, including client traffic",
        "as `partition`, client links included", "bytes flow both ways",
        "fully isolated");

    public static FaultKind Reset { get; } = new()
    {
        Name = "reset",
        Does = "resets (RST) the node's connections, including those of clients; new connections succeed immediately",
        Means = "link proxy",
        Evidence = "connections that were reset",
        Undo = "bytes flow over new connections",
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
