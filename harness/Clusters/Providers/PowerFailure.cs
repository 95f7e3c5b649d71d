using Testbed.Faults;
using Testbed.Harness.Clusters.Disks;
using Testbed.Harness.Machine.Processes;
using Testbed.Injectors;
using static System.FormattableString;

namespace Testbed.Harness.Clusters.Providers;

/// <summary>
/// Simulates a power failure on a node whose disk is tracked. It blocks all syncs, lets the node run briefly, kills it,
/// and rolls back its unsynced changes. See docs/design/power-failures.md.
/// </summary>
internal sealed class PowerFailure(Cluster cluster)
{
    private const int Million = 1_000_000;

    public async Task<FaultEvidence> InjectAsync(
        PlannedFault fault, ClusterNode node, SyncWatch watch, CancellationToken cancel)
    {
        var tree = (node.State is NodeState.Up or NodeState.Starting ? node.Running?.Tree : null)
            ?? throw new NodeControlException($"{node.Name} is not running");
        var before = watch.Counts;
        watch.Rule = new SyncRule(Holds: true);
        try
        {
            var losing = Task.Delay(DiskFaults.TimeOf(fault[FaultKinds.Losing]), cluster.Options.Time, cancel);
            var others = await OnOwnThread(() => Inspect(tree, watch));
            await losing;
            if (DoubtOf(watch, tree, others) is { } doubt)
            {
                throw NotJudged(node, doubt);
            }

            var killed = await node.KillAtOnceAsync(cancel);
            if (await OnOwnThread(() => Undo(fault, node, watch.Disk!)) is { } undone)
            {
                cluster.Syncs!.NoteLosses(node.Name, undone);
                return new PowerLost(undone, watch.Counts.Since(before).Held, cluster.Syncs.MeasuredFrom, killed);
            }
        }
        finally
        {
            watch.Rule = default;
        }

        // Disk tracking failed after the check above. The node was killed but its data was not rolled back, so the
        // fault must not count as applied.
        var failure = NotJudged(node, watch.Disk!.Doubt ?? "had its files changed by another fault");
        _ = await node.EnsureRunningAsync(cancel);
        throw failure;
    }

    /// <summary>
    /// Runs disk I/O on a dedicated thread, to avoid blocking the pool threads that generate the load.
    /// </summary>
    private static Task<T> OnOwnThread<T>(Func<T> work) => Task.Factory.StartNew(
        work, CancellationToken.None,
        TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously, TaskScheduler.Default);

    /// <returns>The node's files that other processes have open for writing.</returns>
    private static List<OpenFile> Inspect(ProcessTree tree, SyncWatch watch)
    {
        watch.Disk!.Inspect();
        return OpenFile.WrittenByOthers(ProcessTree.AllPids(), tree, watch.Life);
    }

    private static string? DoubtOf(SyncWatch watch, ProcessTree tree, List<OpenFile> others)
    {
        if (watch.Disk!.Doubt is { } doubt)
        {
            return doubt;
        }

        if (watch.Life.Outside is { } outside)
        {
            return $"syncs {outside}, which a power-off would not affect; keep its data in {{data}}";
        }

        // Report only files that are still open for writing on a second check. The disk model can handle brief writes
        // by a sidecar, such as Redis Sentinel rewriting its configuration.
        var still = OpenFile.WrittenByOthers(others.Select(file => file.Pid), tree, watch.Life);
        if (still.Find(file => others.Exists(then => then.Stat.Identity == file.Stat.Identity)).Path is { } shared)
        {
            return $"shares the file {shared} with another writer, such as a sidecar, which would survive the power-off; "
                + "start that program from the node's own command";
        }

        return watch.Disk.HasHeldData ? null : "has written nothing to its data directory; keep its data in {data}";
    }

    private NodeControlException NotJudged(ClusterNode node, string doubt)
    {
        var why = $"{node.Name} {doubt}";
        cluster.Syncs!.NoteDoubt(why);
        return new NodeControlException(why);
    }

    private Rollback? Undo(PlannedFault fault, ClusterNode node, NodeDisk disk)
    {
        var random = new FaultRandom(cluster.Options.Seed + (ulong)fault.Id);
        var share = fault[FaultKinds.Tearing] / 100 * Million;
        try
        {
            return disk.PowerOff(fault[FaultKinds.Strict] > 0, () => random.Below(Million) < share);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InsufficientMemoryException)
        {
            var failure = NotJudged(node, $"has data that could not be rolled back: {e.Message}");
            cluster.ReportFlaw(failure.Message);
            throw failure;
        }
    }
}

/// <param name="Undone">The changes that were rolled back.</param>
/// <param name="HeldSyncs">The number of syncs that were blocked and never completed.</param>
/// <param name="Origin">See <see cref="SyncTally.MeasuredFrom"/>.</param>
internal sealed record PowerLost(Rollback Undone, long HeldSyncs, long? Origin, FaultEvidence Killed) : FaultEvidence
{
    protected override FormattableString Words =>
        $"{Undone.LostBytes} B were never synced and are lost{Torn}{Files}; syncs held: {HeldSyncs}; {Killed}";

    private string Torn => Undone.TornBytes == 0 ? "" : Invariant($", {Undone.TornBytes} B of torn writes remain");

    private string Files => Undone.Files.Count == 0 ? "" : $" ({FileLoss.Describe(Undone.Files, Origin)})";
}
