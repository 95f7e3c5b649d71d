namespace Testbed.Simulator;

/// <content>Faults in client processes.</content>
internal static partial class SimFaultKinds
{
    // In half of the client kills the whole machine fails, so connections are not closed.
    private const ulong WithMachine = 1UL << 40;

    /// <summary>Kills a client process and starts a new one.</summary>
    public static SimFaultKind ClientKill { get; } = new()
    {
        Whom = Nobody,
        Act = acting =>
        {
            if (ClientOf(acting) is { } client)
            {
                client.Die(acting.Cluster.Shape.Cores.ClientsCoordinate
                    && (acting.Fault.Detail & WithMachine) != 0);
                client.Boot();
            }
        },
    };

    /// <summary>Suspends a client process.</summary>
    public static SimFaultKind ClientPause { get; } = new()
    {
        Whom = Nobody,
        Act = acting =>
        {
            if (ClientOf(acting) is { Alive: true } client)
            {
                client.Pause(acting.Cluster.Now + acting.Fault.ForMicros);
            }
        },
    };

    /// <summary>Stalls a client process's outgoing traffic to some nodes. Incoming traffic is not affected.</summary>
    public static SimFaultKind ClientStall { get; } = new()
    {
        Suits = shape => shape.Volatile || shape.Cores.ClientsCoordinate,
        Whom = Nobody,
        KeepsStreams = true,
        Act = Block,
        Blocks = (acting, from, to) =>
        {
            // Half of these faults stall the traffic to all nodes.
            var (shape, detail) = (acting.Cluster.Shape, acting.Fault.Detail);
            var client = shape.Nodes + (int)(detail % (uint)Math.Max(1, shape.Clients));
            return from == client && to < shape.Nodes
                && ((detail >> 41) & 1) + ((detail >> (8 + to)) & 1) != 0;
        },
    };

    /// <summary>
    /// Occasionally suspends a client process just as a response arrives, or crashes its machine just after it has
    /// handled one.
    /// </summary>
    public static SimFaultKind ClientDoze { get; } = new()
    {
        Suits = shape => shape.Cores.ClientsCoordinate,
        Whom = Nobody,
        Act = acting => Doze(acting, acting.Cluster.Shape.FaultMicros),
        Undo = acting => Doze(acting, 0),
    };

    private static SimClient? ClientOf(ActingFault acting) =>
        acting.Cluster.Clients is { Length: > 0 } clients
            ? clients[(int)(acting.Fault.Detail % (uint)clients.Length)]
            : null;

    private static void Doze(ActingFault acting, long micros)
    {
        if (ClientOf(acting) is { } client)
        {
            client.DozeMicros = micros;
        }
    }
}
