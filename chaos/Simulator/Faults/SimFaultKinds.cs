namespace Testbed.Simulator;

/// <summary>The simulated fault kinds. They are declared in the <c>Kinds</c> folder, one file per family.</summary>
internal static partial class SimFaultKinds
{
    /// <summary>
    /// The kinds that a seed can enable. Other kinds come from plans or are generated separately. Add new kinds at the
    /// end, because the order determines which faults an existing seed selects.
    /// </summary>
    public static SimFaultKind[] Drawn =>
    [
        Kill, Stop, PowerLoss, PowerLossOfAll, KillOfAll, Pause, Partition, PartitionOfAll, PartitionIn,
        PartitionOut, Ring, Bridge, Flapping, Stall, Reset, HalfOpen, SlowLinks, LossyLinks, SlowDisk,
        SyncError, DiskFull, Corruption, ClockJump, ClockDrift, SlowProcess, LeaderHunt, ClientKill,
        ClientPause, ResetOut, Freeze, Wipe, ClientStall, MemberAdd, MemberRemove, LeaderTransfer, ClientDoze,
    ];

    /// <summary>Returns the <see cref="ClusterShape.FaultKinds"/> bit mask for the given kinds.</summary>
    public static ulong Bits(params SimFaultKind[] kinds) =>
        kinds.Aggregate(0UL, (bits, kind) => bits | (1UL << Array.IndexOf(Drawn, kind)));
}
