using Testbed.Faults;
using Testbed.Harness.Clusters.Disks;
using Testbed.Harness.Machine.Timing;
using Testbed.Injectors;
using Testbed.Operations;

namespace Testbed.Harness.Clusters.Providers;

/// <summary>
/// Injects disk and power faults by intercepting a node's syncs. If the host cannot intercept syncs, or if writes must
/// fail, a built-in node injects the fault in-process instead.
/// </summary>
internal sealed class DiskFaults(Cluster cluster)
{
    private const int Measured = 5;
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan SyncTimeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Reaction = TimeSpan.FromSeconds(1);

    private readonly InProcessFaults _within = new(cluster);
    private readonly PowerFailure _power = new(cluster);

    private TimeProvider Time => cluster.Options.Time;

    public IEnumerable<FaultProvider> Providers =>
    [
        .. _within.Providers.Select(within =>
            !cluster.Options.Faults.Contains(within.Kind) || !cluster.Host.WatchesSyncs ? within
            : within.Kind == FaultKinds.SlowDisk ? new(within.Kind, SlowDownAsync, SpeedUpAsync) { Prepare = Watch }
            : within.Kind == FaultKinds.PowerOff ? new(within.Kind, TakePowerAsync, within.Heal) { Prepare = Watch }
            : within.Kind == FaultKinds.DiskError ? DiskError(within)
            : within),
    ];

    public static TimeSpan TimeOf(double nanos) => TimeSpan.FromMicroseconds(nanos / 1e3);

    /// <summary>Adds a <see cref="SyncWatch"/> for every node to the launch settings.</summary>
    public Launch Watch(Launch launch)
    {
        var tally = new SyncTally();
        var losesPower = cluster.Options.Faults.Contains(FaultKinds.PowerOff);
        var environment = launch.Environment.ToDictionary();
        if (losesPower)
        {
            // Disable W^X. Otherwise .NET maps shared memory for each method that it compiles, and each mmap call
            // blocks until the harness responds.
            environment["DOTNET_EnableWriteXorExecute"] = "0";
        }

        return launch.Syncs is not null ? launch : launch with
        {
            DataHere = true,
            Environment = environment,
            Syncs = tally,
            Watches = [.. Enumerable.Range(0, cluster.Count).Select(NewWatch)],
        };

        SyncWatch NewWatch(int node) =>
            new(node, tally, () => cluster[node].State == NodeState.Up, losesPower ? new NodeDisk() : null)
            {
                Raise = cluster.Options.Events.Any(EventKinds.IsOnFile) ? Raise : null,
            };
    }

    /// <summary>
    /// Raises an event unless the node's launch is still in progress. Such a node cannot receive a fault yet, so it
    /// must not be blocked.
    /// </summary>
    private Task Raise(ClusterEvent seen) =>
        cluster[seen.Node].State == NodeState.Down ? Task.CompletedTask : cluster.Events.Raise(seen);

    private SyncWatch WatchOf(int node) => cluster.Launch.Watches[node];

    private Task<FaultEvidence> TakePowerAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        _power.InjectAsync(fault, cluster[node], WatchOf(node), cancel);

    private async Task<FaultEvidence> SlowDownAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        var (watch, delay, rate) = (WatchOf(node), TimeOf(fault[FaultKinds.SyncDelay]), fault[FaultKinds.SyncRate]);
        var before = watch.Counts;
        watch.Rule = new SyncRule(delay, Gap: rate > 0 ? TimeSpan.FromSeconds(1 / rate) : default);
        var asked = Time.GetTimestamp();
        var timeout = fault.EvidenceTimeout(SyncTimeout + delay, minimum: 2 * delay);
        await FirstAsync(node, "slow", () => watch.Counts.Delayed > before.Delayed, timeout, cancel);

        // Measure from the first delayed sync, so that a sync already in progress is not counted as slow.
        var (first, begun) = (watch.Counts, Time.GetTimestamp());
        var elapsed = Time.GetElapsedTime(asked);
        var sampling = fault.EvidenceTimeout(elapsed + Reaction + delay) - elapsed;
        _ = await WithinAsync(sampling, () => watch.Counts.Since(first).Delayed >= Measured, cancel);
        var since = watch.Counts.Since(first);
        return new SyncsSlowed(
            since.Mean, since.Delayed / Time.GetElapsedTime(begun).TotalSeconds, before.Mean, fault.Asked);
    }

    private Task<FaultEvidence> SpeedUpAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        WatchOf(node).Rule = default;
        return Task.FromResult<FaultEvidence>(FormattableString.Invariant(
            $"disk speed restored; {WatchOf(node).Counts.Delayed} syncs were delayed so far"));
    }

    private FaultProvider DiskError(FaultProvider within)
    {
        var injectsItself = cluster.Options.System.BuiltIn is not null;
        return new(within.Kind, InjectAsync, HealAsync)
        {
            Prepare = launch => Watch(injectsItself ? within.Prepare(launch) : launch),
        };

        Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel) =>
            injectsItself && (FaultKinds.FailsWrites(fault) || cluster.Options.Durability != Durability.Fsync)
                ? within.Inject(fault, node, cancel) : FailSyncsAsync(fault, cluster[node], cancel);

        // Kill the node if it is still running, because the injected errors could make it exit after the fault has
        // ended. PostgreSQL, for example, takes several seconds to exit.
        async Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel)
        {
            if (cluster[node] is { ExitExpected: true, State: NodeState.Up } survivor)
            {
                await ((Task)survivor.KillAsync(cancel)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            WatchOf(node).Rule = default;
            return await within.Heal(fault, node, cancel);
        }
    }

    /// <summary>
    /// Makes the node's syncs fail. The store may exit or keep running, and neither counts as a crash.
    /// </summary>
    private async Task<FaultEvidence> FailSyncsAsync(PlannedFault fault, ClusterNode node, CancellationToken cancel)
    {
        var life = node.Running ?? throw new NodeControlException($"{node.Name} is not running");
        var watch = WatchOf(node.Index);
        var before = watch.Counts;
        (node.ExitExpected, watch.Rule) = (true, new SyncRule(Failing: (long)fault[FaultKinds.FailingSyncs]));
        var asked = Time.GetTimestamp();
        var timeout = fault.EvidenceTimeout(SyncTimeout);
        await FirstAsync(node.Index, "failing", () => watch.Counts.Failed > before.Failed, timeout, cancel);
        var expectedCode = cluster.Options.System.BuiltIn?.DiskFailedCode;
        var mustEnd = expectedCode is not null;
        var elapsed = Time.GetElapsedTime(asked);
        var reaction = fault.EvidenceTimeout(elapsed + Reaction) - elapsed;
        var hasEnded = await WithinAsync(mustEnd ? SyncTimeout : reaction, () => node.LastExit is not null, cancel);
        if (hasEnded && mustEnd && node.LastExit?.Code != expectedCode)
        {
            cluster.ReportCrash(
                $"{node.Name} exited unexpectedly during the disk fault, for an unrelated reason: {node.LastExit}", node.Index);
        }

        return new SyncsFailed(
            watch.Counts.Since(before).Failed, node.LastExit,
            cluster.Options.System.Redact(await life.LastLogLineAsync()));
    }

    /// <summary>
    /// Waits until the fault has affected at least one sync. On timeout, removes the fault and throws.
    /// </summary>
    private async Task FirstAsync(int node, string what, Func<bool> hasMet, TimeSpan timeout, CancellationToken cancel)
    {
        if (await WithinAsync(timeout, hasMet, cancel))
        {
            return;
        }

        var watch = WatchOf(node);
        (watch.Rule, cluster[node].ExitExpected) = (default, false);
        var unseen = watch.Life.Bypass ?? (watch.Life.MayWriteThrough ? "O_SYNC" : null);
        throw new NodeControlException(FormattableString.Invariant(
            $"n{node} issued too few syncs within {timeout.TotalSeconds:0.##} s to be affected by the {what} disk")
            + (unseen is null ? "" : $"; the fault does not affect writes that use {unseen}"));
    }

    private Task<bool> WithinAsync(TimeSpan timeout, Func<bool> isReached, CancellationToken cancel) =>
        Time.PollAsync(Poll, timeout, cancel).UntilAsync(isReached);
}

/// <summary>Evidence that syncs were delayed. The durations are means, or null if no sync could be timed.</summary>
internal sealed record SyncsSlowed(TimeSpan? Takes, double PerSecond, TimeSpan? Before, string Asked) : FaultEvidence
{
    protected override FormattableString Words =>
        $"{PerSecond:F0} syncs per second are delayed{Millis("; each takes", Takes)}{Millis("; before:", Before)}; requested: {Asked}";

    private static string Millis(string words, TimeSpan? time) =>
        time is null ? "" : FormattableString.Invariant($"{words} {time.Value.TotalMilliseconds:F1} ms");
}

/// <summary>Evidence that syncs failed. <c>Exit</c> is null if the node is still running.</summary>
internal sealed record SyncsFailed(long Count, NodeEnd? Exit, string LastLogLine) : FaultEvidence
{
    protected override FormattableString Words =>
        $"{Exit?.ToString() ?? "still running"}; syncs failed with EIO: {Count}; its log ends with: {LastLogLine}";
}
