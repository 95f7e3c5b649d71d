using Testbed.Faults;

namespace Testbed.Simulator;

/// <content>Faults that only come from a fault plan and are never generated from a seed.</content>
internal static partial class SimFaultKinds
{
    private const double NanosPerMicro = 1_000;
    private const double PpmPerPercent = 10_000;

    /// <summary>
    /// Cuts the machine's power. At durability levels below <c>fsync</c> it only kills the process, because those
    /// levels do not guarantee that data survives a power loss.
    /// </summary>
    public static SimFaultKind PowerOff { get; } = new()
    {
        Takes = One,
        Forgets = shape => shape.Volatile,
        Act = acting => acting.Met.Die(power: acting.Cluster.Shape.Fsync),
        Undo = Boot,
    };

    /// <summary>Applies the planned offset and drift to a node's clocks until the fault is healed.</summary>
    public static SimFaultKind WrongClock { get; } = new()
    {
        Act = acting => SetClock(acting, isWrong: true),
        Undo = acting => SetClock(acting, isWrong: false),
    };

    private static void SetClock(ActingFault acting, bool isWrong)
    {
        var planned = acting.Fault.Planned!;
        var ahead = (long)(planned[FaultKinds.Ahead] / NanosPerMicro);
        var faster = (long)(planned[FaultKinds.Drift] * PpmPerPercent);
        acting.Met.Clock.Jump(isWrong ? ahead : -ahead);
        acting.Met.Clock.SetRate(acting.Cluster.Now, isWrong ? faster : 0);
    }
}
