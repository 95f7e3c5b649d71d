using System.Globalization;
using Testbed.Faults;
using Testbed.Harness.Machine.Timing;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Packets;

/// <summary>
/// Drops, duplicates and reorders packets with the kernel's netem. TCP turns these faults into delays, so they test how
/// a store copes with irregular latency.
/// </summary>
/// <param name="queue">Returns the packet queue, or null if the cluster was started without one.</param>
internal sealed class PacketFaults(Func<IPacketQueue?> queue, TimeProvider time)
{
    // Netem can only reorder packets if it also delays them.
    private const string Waiting = "delay 10ms";

    // Netem does not count duplicated packets, so assume that duplication has taken effect once the expected number of
    // duplicates reaches this value.
    private const double EnoughTwice = 10;
    private const double Hundred = 100;
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    public FaultProvider Provider => new(FaultKinds.LossyLink, InjectAsync, HealAsync)
    {
        Prepare = launch => launch with { PacketQueue = true },
    };

    /// <summary>Returns the fault's netem options in <c>tc</c> syntax.</summary>
    public static string NetemOf(PlannedFault fault)
    {
        return string.Join(' ', ((string[])
        [
            fault[FaultKinds.Reorder] == 0 ? "" : Waiting, Share("reorder", FaultKinds.Reorder),
            Share("loss", FaultKinds.Loss), Share("duplicate", FaultKinds.Duplicate),
        ]).Where(words => words.Length > 0));

        string Share(string name, FaultArgument share) => fault[share] == 0
            ? "" : string.Create(CultureInfo.InvariantCulture, $"{name} {fault[share]:0.####}%");
    }

    private IPacketQueue Queue => queue()
        ?? throw new NodeControlException("the cluster was started without support for packet faults");

    private async Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        var netem = NetemOf(fault);
        var timeout = fault.EvidenceTimeout(WaitTimeout);
        try
        {
            await Queue.BeginAsync(node, netem, cancel);
            var counts = await time.PollAsync(Poll, timeout, cancel)
                .UntilAsync(() => Queue.CountAsync(node, cancel), counted => Shows(fault, counted));
            return Shows(fault, counts) ? new PacketsHit(counts, netem, IsOver: false)
                : throw new NodeControlException(string.Create(CultureInfo.InvariantCulture,
                    $"netem {netem} did not take effect within {timeout.TotalSeconds} s: {counts}"));
        }
        catch
        {
            // Clean up here, because the executor does not heal a fault whose injection failed. Removing a qdisc that
            // was never installed may fail, and that must not hide the original error.
            await Queue.EndAsync(node, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    private async Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        var counts = await Queue.CountAsync(node, cancel);
        await Queue.EndAsync(node, cancel);
        return new PacketsHit(counts, NetemOf(fault), IsOver: true);
    }

    private static bool Shows(PlannedFault fault, PacketCounts counts) =>
        (fault[FaultKinds.Loss] == 0 || counts.Dropped > 0)
        && (fault[FaultKinds.Reorder] == 0 || counts.Reordered > 0)
        && (fault[FaultKinds.Duplicate] == 0
            || counts.Passed * fault[FaultKinds.Duplicate] / Hundred >= EnoughTwice);
}

internal sealed record PacketsHit(PacketCounts Counts, string Netem, bool IsOver) : FaultEvidence
{
    protected override FormattableString Words => $"{(IsOver ? "netem removed; " : "")}{Counts}; requested: {Netem}";
}
