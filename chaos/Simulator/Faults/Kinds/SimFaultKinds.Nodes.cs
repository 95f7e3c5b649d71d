using Testbed.Faults;

namespace Testbed.Simulator;

/// <content>Process and machine faults.</content>
internal static partial class SimFaultKinds
{
    private const long HuntMicros = 6_000_000;
    private const ulong AwakeAloneMicros = 150_000;

    /// <summary>Kills the process. Its writes remain in the page cache.</summary>
    public static SimFaultKind Kill { get; } = new()
    {
        MaxMicros = MaxDownMicros,
        Takes = One,
        Forgets = shape => shape.Volatile,
        Meets = acting => acting.Cluster.Shape.KillsWhoKnowsAlone
            && ((EccChecks)acting.Cluster.Checks).KnowsAlone() is { } alone
                ? alone : acting.NodeOf(acting.Fault.Target),
        Act = acting => acting.Met.Die(power: false),
        Undo = Boot,
    };

    /// <summary>Stops the process gracefully, flushing its log first.</summary>
    public static SimFaultKind Stop { get; } = new()
    {
        Takes = One,
        Forgets = shape => shape.Volatile,
        Act = acting => acting.Met.Stop(),
        Undo = Boot,
    };

    /// <summary>Cuts the machine's power. The disk may keep part of the unsynced data.</summary>
    public static SimFaultKind PowerLoss { get; } = new()
    {
        Suits = shape => shape.Fsync,
        Takes = One,
        Act = acting => acting.Met.Die(power: true),
        Undo = Boot,
    };

    /// <summary>Cuts the power to all machines at once.</summary>
    public static SimFaultKind PowerLossOfAll { get; } = new()
    {
        Suits = shape => shape.Fsync,
        Takes = (_, nodes) => nodes,
        Whom = Nobody,
        Act = acting => EndAll(acting, power: true),
        Undo = BootAll,
    };

    /// <summary>Kills all node processes at once.</summary>
    public static SimFaultKind KillOfAll { get; } = new()
    {
        Takes = (_, nodes) => nodes,
        Forgets = shape => shape.Volatile,
        Whom = Nobody,
        Act = acting => EndAll(acting, power: false),
        Undo = BootAll,
    };

    /// <summary>Suspends the process without closing its connections.</summary>
    public static SimFaultKind Pause { get; } = new()
    {
        Takes = One,
        Act = acting => PauseUntil(acting, acting.Cluster.Now + acting.Fault.ForMicros),
    };

    public static SimFaultKind ClockJump { get; } = new()
    {
        Act = acting => acting.Met.Clock.Jump((long)(acting.Fault.Detail % 20_000_000) - 10_000_000),
    };

    /// <summary>Makes a node's clock run faster or slower.</summary>
    public static SimFaultKind ClockDrift { get; } = new()
    {
        Act = acting => acting.Met.Clock.SetRate(
            acting.Cluster.Now, DriftPpm(acting.Fault.Detail, acting.Cluster.Shape.FaultyClockPpm)),
        Undo = acting => acting.Met.Clock.SetRate(acting.Cluster.Now, 0),
    };

    public static SimFaultKind SlowProcess { get; } = new()
    {
        Act = acting => acting.Met.SlowMicros = 1_000 + (long)(acting.Fault.Detail % 60_000),
        Undo = acting => acting.Met.SlowMicros = 0,
    };

    /// <summary>Kills each new leader soon after its election.</summary>
    public static SimFaultKind LeaderHunt { get; } = new()
    {
        Suits = shape => shape.Cores.HasLeader,

        // The fault must last long enough for several consecutive elections.
        MaxMicros = _ => HuntMicros,
        Takes = One,
        Meets = acting => acting.NodeOf(FaultTarget.Leader),
        Act = acting => acting.Actor.Elected(),
        Again = LeaderHunter.Kill,
        Blocks = (acting, from, to) => from == acting.Node && acting.AreNodes(from, to),
    };

    /// <summary>
    /// Freezes a machine and its links to the other nodes. The process resumes first. The links resume slightly later,
    /// and deliver the messages that were in flight when it froze.
    /// </summary>
    public static SimFaultKind Freeze { get; } = new()
    {
        Takes = One,
        KeepsStreams = true,
        Act = acting =>
        {
            acting.Block();
            var lead = (long)(acting.Fault.Detail % AwakeAloneMicros);
            PauseUntil(acting, acting.Cluster.Now + acting.Fault.ForMicros
                - Math.Min(lead, acting.Fault.ForMicros / 2));
        },
        Blocks = (acting, from, to) =>
            acting.AreNodes(from, to) && (from == acting.Node || to == acting.Node),
    };

    /// <summary>Replaces the machine with an empty one that has the same node ID.</summary>
    public static SimFaultKind Wipe { get; } = new()
    {
        Suits = shape => !shape.Cores.ChangesMembers || shape.Wipes,
        MaxMicros = MaxDownMicros,
        Takes = One,
        Forgets = _ => true,
        Act = acting => acting.Met.Wipe(),
        Undo = Boot,
    };

    private static int One(SimFault fault, int nodes) => 1;

    private static string Nobody(SimFault fault) => "";

    private static long MaxDownMicros(ClusterShape shape) =>
        shape.KillMicros > 0 ? shape.KillMicros : shape.FaultMicros;

    private static void Boot(ActingFault acting) => acting.Met.Boot();

    private static void EndAll(ActingFault acting, bool power)
    {
        foreach (var node in acting.Cluster.Nodes)
        {
            node.Die(power);
        }
    }

    private static void BootAll(ActingFault acting)
    {
        foreach (var node in acting.Cluster.Nodes)
        {
            node.PlanBoot(acting.Cluster.Now + acting.Random.Below(300_000));
        }
    }

    private static void PauseUntil(ActingFault acting, long micros)
    {
        if (acting.Met.Alive)
        {
            acting.Met.Pause(micros);
        }
    }

    private static long DriftPpm(ulong detail, long max) => (long)(detail % (ulong)(2 * max)) - max;
}
