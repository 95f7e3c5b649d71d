using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Testbed.Faults;
using Testbed.Harness.Clusters.Disks;
using Testbed.Harness.Clusters.Processes;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Providers;

/// <summary>
/// Takes the power of a node whose syncs are watched. The node is stopped, its data directory is copied, and no sync
/// ends from then on. It runs on for a while and is killed, and the copy is put back. That is a state its disk could
/// be in, and nothing after it was synced: a correct store has lost nothing that it acknowledged.
/// </summary>
internal sealed class PowerFailure(Cluster cluster)
{
    private const int MaxCopies = 10;
    private const int Million = 1_000_000;
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    // By node: the copy that is made while it still runs.
    private readonly ConcurrentDictionary<int, Task> _ahead = new();

    public async Task<FaultEvidence> InjectAsync(
        PlannedFault fault, ClusterNode node, SyncWatch watch, CancellationToken cancel)
    {
        var (life, before, isKilled) = (watch.Life, watch.Counts, false);
        var tree = (node.State == NodeState.Up ? node.Running?.Tree : null)
            ?? throw new NodeControlException($"{node.Name} does not run");
        try
        {
            using var image = new DiskImage(life.Directory);

            var ahead = OnOwnThread(() => CopyAhead(tree, life, image));
            _ahead[node.Index] = ahead;
            var others = await ahead.ConfigureAwait(false);

            // Nodes that lose their power together begin together, however much each has to copy.
            await Task.WhenAll(_ahead.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Refuse(node, life, image);
            var (stop, durable) = await node.ActAsync(
                () => OnOwnThread(() => CopyStopped(tree, watch, image)), cancel).ConfigureAwait(false);
            await Task.Delay(DiskFaults.TimeOf(fault[FaultKinds.Losing]), cancel).ConfigureAwait(false);
            Refuse(node, life, image);
            RefuseShared(node, tree, life, others);
            var killed = await node.KillAsync(cancel).ConfigureAwait(false);
            isKilled = true;
            var random = new FaultRandom(cluster.Options.Seed + (ulong)fault.Id);
            var share = fault[FaultKinds.Tearing] / 100 * Million;
            var undone = await OnOwnThread(() => image.Restore(durable, () => random.Below(Million) < share))
                .ConfigureAwait(false);
            return new PowerLost(undone, watch.Counts.Since(before).Held, stop, durable.Count, killed);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            var what = $"the data of {node.Name} could not be {(isKilled ? "put back" : "copied")}: {e.Message}";
            if (isKilled)
            {
                cluster.ReportCrash(what);
            }

            throw new NodeControlException(what);
        }
        finally
        {
            watch.Rule = default;
        }
    }

    /// <summary>Workers of the pool generate the load, and must not wait for a disk.</summary>
    private static Task<T> OnOwnThread<T>(Func<T> work) => Task.Factory.StartNew(
        work, CancellationToken.None,
        TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously, TaskScheduler.Default);

    private static void Refuse(ClusterNode node, WatchedLife life, DiskImage image)
    {
        var why = life.Bypass is { } means
            ? $"uses {means}, by which data can become durable unseen; turn that off in the store's settings"
            : life.Outside is { } file ? $"syncs {file}, which a power-off would spare; keep its data in {{data}}"
            : image.Bytes == 0 ? "has written nothing to its data directory; keep its data in {data}"
            : null;
        if (why is not null)
        {
            throw new NodeControlException($"{node.Name} {why}");
        }
    }

    /// <summary>
    /// A sidecar runs on, and its syncs are not held. A file that it writes only for a moment, as Sentinel does its
    /// configuration, is no store's data.
    /// </summary>
    private static void RefuseShared(ClusterNode node, ProcessTree tree, WatchedLife life, List<OpenFile> earlier)
    {
        var still = OpenFile.WrittenByOthers(earlier.Select(file => file.Pid), tree, life);
        if (still.Find(file => earlier.Exists(then => then.Stat.Identity == file.Stat.Identity)).Path is { } path)
        {
            throw new NodeControlException($"another process than {node.Name}, such as a sidecar, writes its file "
                + $"{path} and would keep its power; start that program from the node's own command");
        }
    }

    /// <summary>Leaves little to the stop: the second pass catches up with what was written during the first.</summary>
    /// <returns>The files that other processes write.</returns>
    private static List<OpenFile> CopyAhead(ProcessTree tree, WatchedLife life, DiskImage image)
    {
        _ = image.Update(life.TakeSynced());
        var others = OpenFile.WrittenByOthers(ProcessTree.AllPids(), tree, life);
        _ = image.Update(life.TakeSynced());
        return others;
    }

    /// <summary>
    /// Syncs are held only once the node stands still: a write that it acknowledged while its sync was held would else
    /// be in the copy. A sync that is under way covers only what was written before, and may end.
    /// </summary>
    private static (TimeSpan Stop, List<FileStat> Durable) CopyStopped(
        ProcessTree tree, SyncWatch watch, DiskImage image)
    {
        var begun = Stopwatch.GetTimestamp();
        try
        {
            // A thread that waits within the kernel stops as soon as it comes back.
            var refusal = tree.Signal(UnixSignal.Stop);
            while (!tree.Known.SelectMany(process => OpenFile.Numbered(process.Pid, "task"))
                .All(thread => ProcessStat.Read(thread)?.State is null or 'T' or 't' or 'D' or 'Z' or 'X'))
            {
                if (refusal != 0 || Stopwatch.GetElapsedTime(begun) > StopTimeout)
                {
                    throw new IOException("it did not stop running after SIGSTOP");
                }

                Thread.Sleep(1);
            }

            watch.Rule = new SyncRule(Holds: true);
            for (var copies = 1; !image.Update(watch.Life.TakeSynced()); copies++)
            {
                if (copies == MaxCopies)
                {
                    throw new IOException("another process keeps making files in its directory");
                }
            }

            var durable = watch.Life.MayWriteThrough ? WrittenThrough(tree, watch.Life) : [];
            return (Stopwatch.GetElapsedTime(begun), durable);
        }
        finally
        {
            _ = tree.Signal(UnixSignal.Continue);
        }
    }

    /// <summary>The files that it has open with O_SYNC or O_DSYNC. While syncs are held, it opens no more.</summary>
    private static List<FileStat> WrittenThrough(ProcessTree tree, WatchedLife life) =>
    [
        .. tree.Known.SelectMany(process => OpenFile.Of(process.Pid, life))
            .Where(file => (file.Flags & Linux.DataSync) != 0)
            .Select(file => file.Stat).DistinctBy(stat => stat.Identity),
    ];
}

/// <param name="Undone">What its disk lost.</param>
/// <param name="HeldSyncs">Syncs that never ended.</param>
/// <param name="Stop">For how long the node stood still while its data were copied.</param>
/// <param name="DurableFiles">Files that were written with O_SYNC, and lost nothing.</param>
internal sealed record PowerLost(Rollback Undone, long HeldSyncs, TimeSpan Stop, int DurableFiles, FaultEvidence Killed)
    : FaultEvidence
{
    protected override FormattableString Words =>
        $"{Undone.LostBytes} B were never synced and are lost{More}; syncs held: {HeldSyncs}; stopped for {Stop.TotalMilliseconds:F0} ms to copy, {Killed}";

    private string More => Some(", of torn writes {0} B are left", Undone.TornBytes)
        + Some("; directory entries undone: {0}", Undone.Names)
        + Some("; files that keep everything by O_SYNC: {0}", DurableFiles);

    private static string Some(string clause, long count) =>
        count == 0 ? "" : string.Format(CultureInfo.InvariantCulture, clause, count);
}
