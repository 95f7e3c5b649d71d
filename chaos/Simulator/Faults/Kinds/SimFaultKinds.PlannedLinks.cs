using Testbed.Faults;

namespace Testbed.Simulator;

/// <content>Link faults that only come from a fault plan and are never generated from a seed.</content>
internal static partial class SimFaultKinds
{
    private const double PicosPerSecond = 1e12;
    private const double OfPackets = 100;

    // Reordering is modelled as extra delay, because packets must be held back for others to overtake them.
    private const long OvertakenMicros = 10_000;

    public static SimFaultKind DelayedLinks { get; } = new()
    {
        Act = acting => DelayLinks(acting, 1),
        Undo = acting => DelayLinks(acting, -1),
    };

    /// <summary>Breaks all streams on the targeted links. Both ends detect it quickly.</summary>
    public static SimFaultKind ResetLinks { get; } = new()
    {
        Act = acting =>
        {
            foreach (var stream in acting.Cluster.Network.Streams)
            {
                if (acting.Covers(stream.Opener, stream.Target))
                {
                    acting.Cluster.Network.Break(stream, halfOpen: false);
                }
            }
        },
    };

    /// <summary>
    /// Models packet loss as retransmission delay. Duplicates are not modelled, because TCP hides them.
    /// </summary>
    public static SimFaultKind LostPackets { get; } = new()
    {
        Act = acting => Lose(acting, acting.Fault.Planned![FaultKinds.Loss], 1),
        Undo = acting => Lose(acting, 0, -1),
    };

    private static void Lose(ActingFault acting, double percent, int times)
    {
        var waits = acting.Fault.Planned![FaultKinds.Reorder] == 0 ? 0 : OvertakenMicros;
        foreach (var link in acting.Links())
        {
            link.LossOneIn = percent == 0 ? 0 : (int)Math.Max(1, Math.Round(OfPackets / percent));
            link.AddedMicros += times * waits;
        }
    }

    private static void DelayLinks(ActingFault acting, int times)
    {
        var planned = acting.Fault.Planned!;
        foreach (var link in acting.Links())
        {
            link.AddedMicros += times * (long)(planned[FaultKinds.Delay] / NanosPerMicro);
            link.JitterMicros += times * (long)(planned[FaultKinds.Jitter] / NanosPerMicro);
            link.Wire.ByteTime += times * ByteTime(planned[FaultKinds.Rate]);
        }

        if (planned[FaultKinds.NodeRate] is > 0 and var rate && planned.Kind.Links is { } reach)
        {
            acting.Cluster.Network.Egress[acting.Node].ByteTime += reach.From ? times * ByteTime(rate) : 0;
            acting.Cluster.Network.Ingress[acting.Node].ByteTime += reach.Towards ? times * ByteTime(rate) : 0;
        }
    }

    private static long ByteTime(double rate) => rate == 0 ? 0 : (long)(PicosPerSecond / rate);
}
