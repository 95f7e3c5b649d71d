using Testbed.Faults;

namespace Testbed.Simulator;

/// <summary>The runtime state of a simulated fault, with helper methods shared by the fault kinds.</summary>
internal sealed class ActingFault(FaultActor actor, SimCluster cluster, SimFault fault, int place)
{
    // If this bit of the fault's random Detail is set, the partition resets connections immediately instead of letting
    // them hang.
    private const ulong Rejects = 1UL << 40;

    // Packet faults affect all of a node's incoming and outgoing traffic.
    private static readonly LinkReach WholeNode = new(Towards: true, From: true, Clients: true);

    private readonly List<(int From, int To)> _blocked = [];

    // Group targets are resolved here, where the number of nodes is known.
    private readonly FaultTarget _target = !fault.Target.IsGroup ? fault.Target
        : fault.Target.Drawn(cluster.Shape.Nodes, new FaultRandom(fault.Detail));

    public FaultActor Actor => actor;

    public SimCluster Cluster => cluster;

    public SimFault Fault => fault;

    public SimRandom Random { get; } = SimRandom.For(cluster.Shape.Seed, Concern.Fault, fault.Number);

    public int Node { get; set; }

    public SimNode Met => cluster.Nodes[Node];

    /// <summary>A bit mask of the processes on one side of a partition.</summary>
    public ulong Side { get; private set; }

    public bool Begun { get; set; }

    public bool Active { get; set; }

    /// <summary>
    /// True once the fault has performed an action that must happen only once, such as damaging a disk. The action
    /// depends on the fault kind.
    /// </summary>
    public bool Done { get; set; }

    /// <summary>The state of the rolling restart, if this fault is one.</summary>
    public RollingRestart? Restarts { get; set; }

    public bool Left { get; set; }

    /// <summary>True if the node should rejoin the cluster after it has been removed.</summary>
    public bool Returns { get; set; }

    /// <summary>True if the fault currently blocks any link.</summary>
    public bool IsBlocking => _blocked.Count > 0;

    private int Nodes => cluster.Shape.Nodes;

    private int Processes => cluster.Shape.Nodes + cluster.Shape.Clients;

    /// <summary>Schedules the fault kind's <c>Again</c> callback after a delay.</summary>
    public void CallAgain(long afterMicros) =>
        cluster.Queue.Add(cluster.Now + afterMicros, SimEventKind.Hunt, place);

    public int NodeOf(FaultTarget target) => target.Kind == TargetKind.Node
        ? target.Index % Nodes
        : AnyFrom((int)Random.Below(Nodes), node =>
            cluster.Nodes[node].Alive
                && cluster.Nodes[node].Leads == (target.Kind == TargetKind.Leader));

    /// <summary>
    /// Returns the first matching node, searching cyclically from <c>first</c>, or <c>first</c> if none matches.
    /// </summary>
    public int AnyFrom(int first, Func<int, bool> suits)
    {
        for (var i = 0; i < Nodes; i++)
        {
            if (suits((first + i) % Nodes))
            {
                return (first + i) % Nodes;
            }
        }

        return first;
    }

    /// <summary>Returns true if both processes are nodes rather than clients.</summary>
    public bool AreNodes(int from, int to) => from < Nodes && to < Nodes;

    /// <summary>Returns true if the processes are on different sides of the partition.</summary>
    public bool AreApart(int from, int to) => _target.IsGroup
        ? _target.AreApart(from, to, Nodes) : ((Side >> from) & 1) != ((Side >> to) & 1);

    /// <summary>Returns true if a planned link fault affects traffic from one process to the other.</summary>
    public bool Covers(int from, int to) =>
        (fault.Planned?.Kind.Links ?? WholeNode).Covers(_target, Node, from, to, Nodes);

    public IEnumerable<SimLink> Links() => from source in Enumerable.Range(0, Processes)
                                           from sink in Enumerable.Range(0, Processes)
                                           where Covers(source, sink)
                                           select cluster.Network.Link(source, sink);

    /// <summary>
    /// Sets the latency multiplier and loss rate of all the node's links. Pass 1 and 0 to restore them.
    /// </summary>
    public void SetLinks(int slowness, int lossOneIn)
    {
        for (var other = 0; other < Processes; other++)
        {
            foreach (var link in (ReadOnlySpan<SimLink>)
                [cluster.Network.Link(Node, other), cluster.Network.Link(other, Node)])
            {
                (link.Slowness, link.LossOneIn) = (slowness, lossOneIn);
            }
        }
    }

    public void Block()
    {
        Side = SideOfAll();
        for (var from = 0; from < Processes; from++)
        {
            for (var to = 0; to < Processes; to++)
            {
                if (from != to && fault.Kind.Blocks(this, from, to))
                {
                    _blocked.Add((from, to));
                    cluster.Network.Block(from, to, block: true);
                    if ((fault.Detail & Rejects) != 0 && !fault.Kind.KeepsStreams && !fault.IsPlanned)
                    {
                        cluster.Network.BreakBetween(from, to);
                    }
                }
            }
        }
    }

    public void Unblock()
    {
        foreach (var (from, to) in _blocked)
        {
            cluster.Network.Block(from, to, block: false);
        }

        _blocked.Clear();
    }

    // Returns a bit mask of the processes on one side of the partition. A fault from a user's plan isolates one node. A
    // random fault that targets a role puts that node in a minority with some random others. Any other random fault
    // splits the processes arbitrarily.
    private ulong SideOfAll()
    {
        if (fault.IsPlanned)
        {
            return 1UL << Node;
        }

        var detail = fault.Detail;
        if (fault.Target.Kind == TargetKind.Node)
        {
            return detail;
        }

        var side = (detail & ~((1UL << Nodes) - 1)) | (1UL << Node);
        for (var (node, more) = (0, (Nodes - 1) / 2); node < Nodes && more > 1; node++)
        {
            if (node != Node && ((detail >> node) & 1) != 0)
            {
                side |= 1UL << node;
                more--;
            }
        }

        return side;
    }
}
