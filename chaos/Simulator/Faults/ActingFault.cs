using Testbed.Faults;

namespace Testbed.Simulator;

/// <summary>A fault and what it has done so far, with the hands that kinds of faults share.</summary>
internal sealed class ActingFault(FaultActor actor, SimCluster cluster, SimFault fault, int place)
{
    // Half of all partitions reject what they stop: streams break at once, instead of falling silent.
    private const ulong Rejects = 1UL << 40;

    // Faults of packets are about all that a node sends and receives.
    private static readonly LinkReach WholeNode = new(Towards: true, From: true, Clients: true);

    private readonly List<(int From, int To)> _blocked = [];

    // What a plan left open is drawn here, where the number of nodes is known.
    private readonly FaultTarget _target = !fault.Target.IsGroup ? fault.Target
        : fault.Target.Drawn(cluster.Shape.Nodes, new FaultRandom(fault.Detail));

    public FaultActor Actor => actor;

    public SimCluster Cluster => cluster;

    public SimFault Fault => fault;

    public SimRandom Random { get; } = SimRandom.For(cluster.Shape.Seed, Concern.Fault, fault.Number);

    public int Node { get; set; }

    public SimNode Met => cluster.Nodes[Node];

    /// <summary>Bit by bit, which processes are on one side of a partition.</summary>
    public ulong Side { get; private set; }

    public bool Begun { get; set; }

    public bool Active { get; set; }

    /// <summary>What it wanted once is done; what that is the kind knows.</summary>
    public bool Done { get; set; }

    /// <summary>The operator who restarts all nodes.</summary>
    public RollingRestart? Restarts { get; set; }

    public bool Left { get; set; }

    /// <summary>Once it has left it is to become a member again.</summary>
    public bool Returns { get; set; }

    /// <summary>It stops what some process sends.</summary>
    public bool IsBlocking => _blocked.Count > 0;

    private int Nodes => cluster.Shape.Nodes;

    private int Processes => cluster.Shape.Nodes + cluster.Shape.Clients;

    /// <summary>Has its kind called again after a while.</summary>
    public void CallAgain(long afterMicros) =>
        cluster.Queue.Add(cluster.Now + afterMicros, SimEventKind.Hunt, place);

    public int NodeOf(FaultTarget target) => target.Kind == TargetKind.Node
        ? target.Index % Nodes
        : AnyFrom((int)Random.Below(Nodes), node =>
            cluster.Nodes[node].Alive
                && cluster.Nodes[node].Leads == (target.Kind == TargetKind.Leader));

    /// <summary>The first node from one on that suits, or that one.</summary>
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

    /// <summary>True for two nodes, false where one of them is a client.</summary>
    public bool AreNodes(int from, int to) => from < Nodes && to < Nodes;

    /// <summary>True for processes on different sides.</summary>
    public bool AreApart(int from, int to) => _target.IsGroup
        ? _target.AreApart(from, to, Nodes) : ((Side >> from) & 1) != ((Side >> to) & 1);

    /// <summary>True when a planned fault of links is about what one process sends another.</summary>
    public bool Covers(int from, int to) =>
        (fault.Planned?.Kind.Links ?? WholeNode).Covers(_target, Node, from, to, Nodes);

    public IEnumerable<SimLink> Links() => from source in Enumerable.Range(0, Processes)
                                           from sink in Enumerable.Range(0, Processes)
                                           where Covers(source, sink)
                                           select cluster.Network.Link(source, sink);

    /// <summary>
    /// Slows all links of the node, and has them lose one frame in so many; 1 and 0 mend them.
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

    // A plan for real clusters cuts off one node. A drawn role is on the smaller side, with as many of the
    // other nodes as leave it the smaller one; a drawn node's number stands for any sides.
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
