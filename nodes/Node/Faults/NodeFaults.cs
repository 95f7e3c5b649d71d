using Grpc.Core;
using Testbed.Log;
using Testbed.Protos.V1;
using Testbed.Transport;
using Testbed.Wire;

namespace Testbed.Node.Faults;

/// <summary>
/// Injects faults into a node that was started with <c>--allow-faults</c>. <c>testbed.proto</c> documents each fault.
/// </summary>
internal sealed class NodeFaults(bool isSynced, ulong seed)
{
    private const uint LongestSyncMicros = 60_000_000;
    private const uint LongestDeathMillis = 60_000;
    private const int MaxPpm = 500_000;
    private const long FarthestMicros = 10L * 365 * 24 * 3600 * 1_000_000;

    private static readonly TimeSpan s_syncTimeout = TimeSpan.FromSeconds(10);

    private FaultyDisk? _disk;

    /// <summary>The clock that the core uses.</summary>
    public FaultyClock Clock { get; } = new(TimeProvider.System);

    /// <summary>Wraps the log directory for fault injection.</summary>
    public ILogDirectory Over(ILogDirectory disk) =>
        _disk = new FaultyDisk(disk, isSynced, new SplitMix64(seed), s_syncTimeout, TimeProvider.System);

    /// <summary>
    /// Injects the requested faults. Throws <see cref="RpcException"/> if they are out of range or do not apply to this
    /// node.
    /// </summary>
    public async Task<HarmReply> InjectAsync(HarmRequest request)
    {
        if (request.SyncMicros > LongestSyncMicros || request.PowerOffMillis > LongestDeathMillis
            || Math.Abs((long)request.ClockFasterPpm) > MaxPpm
            || request.WallAheadMicros is < -FarthestMicros or > FarthestMicros)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument,
                "fault out of range: the limits are one minute for sync and power-off delays, ten years for clock offset "
                + "and 50 % for clock drift"));
        }

        if (_disk is null && IsAboutDisk(request))
        {
            throw new RpcException(new Status(StatusCode.FailedPrecondition,
                "cannot inject a disk fault: the node is still recovering its log, or runs with '--durability memory'"));
        }

        Clock.Set(
            request.HasWallAheadMicros ? TimeSpan.FromMicroseconds(request.WallAheadMicros) : null,
            request.HasClockFasterPpm ? request.ClockFasterPpm : null);
        var reply = new HarmReply();
        if (_disk is { } disk)
        {
            disk.Obey(request);
            reply.HeldSyncs = disk.HeldSyncs;
            if (request.HasPowerOffMillis)
            {
                disk.BeginPowerFailure();
                await Task.Delay(TimeSpan.FromMilliseconds(request.PowerOffMillis));
                (reply.LostBytes, reply.TornBytes) = disk.LosePower();
            }
        }

        reply.WallMicros = LoopClock.WallMicros(Clock);
        reply.MonotonicMicros = LoopClock.MonotonicMicros(Clock);
        return reply;
    }

    private static bool IsAboutDisk(HarmRequest request) => request.HasSyncMicros || request.HasSyncsPerSecond
        || request.HasFailingWrites || request.HasFailingSyncs || request.HasPowerOffMillis;
}
