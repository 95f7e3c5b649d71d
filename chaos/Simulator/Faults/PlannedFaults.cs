using Testbed.Faults;

namespace Testbed.Simulator;

/// <summary>Maps the fault kinds of real clusters to simulated faults.</summary>
internal static class PlannedFaults
{
    // CPU limits are modelled as a slow process, and running out of memory as a kill.
    internal static readonly Dictionary<FaultKind, SimFaultKind> Stands = new()
    {
        [FaultKinds.Kill] = SimFaultKinds.Kill,
        [FaultKinds.Stop] = SimFaultKinds.Stop,
        [FaultKinds.Pause] = SimFaultKinds.Pause,
        [FaultKinds.Restart] = SimFaultKinds.Stop,
        [FaultKinds.Throttle] = SimFaultKinds.SlowProcess,
        [FaultKinds.Oom] = SimFaultKinds.Kill,
        [FaultKinds.DiskFull] = SimFaultKinds.DiskFull,
        [FaultKinds.SlowDisk] = SimFaultKinds.SlowDisk,
        [FaultKinds.DiskError] = SimFaultKinds.SyncError,
        [FaultKinds.PowerOff] = SimFaultKinds.PowerOff,
        [FaultKinds.Corrupt] = SimFaultKinds.Corruption,
        [FaultKinds.Clock] = SimFaultKinds.WrongClock,
        [FaultKinds.Starve] = SimFaultKinds.SlowProcess,
        [FaultKinds.Partition] = SimFaultKinds.Partition,
        [FaultKinds.PartitionIn] = SimFaultKinds.PartitionIn,
        [FaultKinds.PartitionOut] = SimFaultKinds.PartitionOut,
        [FaultKinds.Isolate] = SimFaultKinds.PartitionOfAll,
        [FaultKinds.Reset] = SimFaultKinds.ResetLinks,
        [FaultKinds.SlowLink] = SimFaultKinds.DelayedLinks,
        [FaultKinds.SlowLinkIn] = SimFaultKinds.DelayedLinks,
        [FaultKinds.SlowLinkOut] = SimFaultKinds.DelayedLinks,
        [FaultKinds.LossyLink] = SimFaultKinds.LostPackets,
        [FaultKinds.Transfer] = SimFaultKinds.LeaderTransfer,
        [FaultKinds.Remove] = SimFaultKinds.MemberRemove,
        [FaultKinds.Replace] = SimFaultKinds.Wipe,
    };

    /// <summary>
    /// Translates a plan into simulated faults. Faults without a heal time last until <c>endMicros</c>.
    /// </summary>
    public static List<SimFault> Translate(FaultPlan plan, long endMicros)
    {
        var random = SimRandom.For(plan.Seed, Concern.Faults, 0);
        var faults = new List<SimFault>();
        foreach (var planned in plan.Faults)
        {
            var at = planned.AtNanos / 1_000;
            faults.Add(new SimFault
            {
                Number = planned.Id,
                Kind = Stands[planned.Kind],
                Target = planned.Target,
                AtMicros = at,
                ForMicros = Math.Max(1, (Ends(planned) is { } heal ? heal / 1_000 : endMicros) - at),
                Planned = planned,
                Detail = random.Next(),
            });
        }

        return faults;
    }

    // A leadership transfer has no end time, because the operator retries until it succeeds.
    private static long? Ends(PlannedFault planned) => planned.Kind == FaultKinds.Transfer
        ? null : planned.HealAtNanos;
}
