using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Runs.Measurements;
using Testbed.Harness.Stores;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Harness.Runs.Upgrades;

/// <summary>
/// Restarts one node at a time, and waits for it to catch up. It is also the cluster as the executor of these restarts
/// sees it: a node that is restarted runs the new build.
/// </summary>
/// <param name="program">The new build.</param>
/// <param name="watch">Tracks which nodes have caught up.</param>
internal sealed class RollingUpgrade(
    StoreSetup store, string program, IStartedCluster cluster, PhaseTracker tracker, CatchUpWatch watch, RunClock clock)
    : INodeControl
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    private int _upgraded;
    private long? _tookNanos;
    private long? _slowestNanos;
    private string _from = "";
    private string _to = "";

    /// <summary>The reason why a restart failed. The new build is not tried again at the end of the run.</summary>
    private string? _failure;

    public int Count => cluster.Count;

    public UpgradeMetrics Metrics => new(_from, _to, store.Nodes, _upgraded, _tookNanos, _slowestNanos);

    /// <summary>The reason why the upgrade did not finish, or null if it did.</summary>
    public string? WhyUnfinished => _upgraded == store.Nodes ? null
        : FormattableString.Invariant($"{_upgraded} of {store.Nodes} nodes caught up on the new build: ")
            + (_failure ?? "the run ended too soon; use a longer --duration");

    /// <summary>Returns the restarts as a sequence of steps.</summary>
    public static FaultPlan PlanOf(int nodes, long atNanos, ulong seed)
    {
        var restarts = Enumerable.Range(0, nodes).Select(node => new PlannedFault
        {
            Id = node + 1, Kind = FaultKinds.Restart, Target = FaultTarget.Node(node), AtNanos = atNanos,
        });
        return new FaultPlan { Seed = seed, Faults = [.. restarts], IsSequence = true };
    }

    public async Task RunAsync(FaultExecutor executor, CancellationToken cancel)
    {
        await clock.DelayUntilAsync(executor.OriginNanos + executor.Planned[0].AtNanos, cancel);
        _from = await BuildAsync(store.System, cancel);
        var beganNanos = clock.NowNanos;
        tracker.Upgrade(beganNanos, isOver: false);
        foreach (var restart in executor.Planned)
        {
            if (clock.NowNanos >= executor.EndNanos || !await UpgradeAsync(executor, restart, cancel))
            {
                return;
            }
        }

        _tookNanos = clock.NowNanos - beganNanos;
        tracker.Upgrade(clock.NowNanos, isOver: true);
        _to = await BuildAsync(store.System.WithProgram(program), cancel);
    }

    public Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        cluster.UseProgram(node, program);
        return cluster.StopAsync(node, cancel);
    }

    public async Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        if (_failure is not null)
        {
            throw new NodeControlException(_failure);
        }

        var started = await cluster.StartAsync(node, cancel);
        return started.Then("on the new build");
    }

    public Task<int?> LeaderAsync(CancellationToken cancel) => cluster.LeaderAsync(cancel);

    /// <summary>Returns true if the node has caught up on the new build before the end of the measurement.</summary>
    private async Task<bool> UpgradeAsync(FaultExecutor executor, PlannedFault restart, CancellationToken cancel)
    {
        var record = await executor.InjectNowAsync(restart, restart.Target.Index, cancel);
        if (record.State == FaultState.Applied)
        {
            record = await executor.HealNowAsync(record, cancel);
        }

        if (record.HealedNanos is not { } servedNanos)
        {
            _failure = record.State == FaultState.NotHealed ? record.HealEvidence : record.Evidence;
            return false;
        }

        await clock.Time.PollAsync(Poll, TimeSpan.MaxValue, cancel)
            .UntilAsync(() => watch.CaughtUpNanos(restart.Id) is not null || clock.NowNanos >= executor.EndNanos);
        if (watch.CaughtUpNanos(restart.Id) is not { } caughtUpNanos)
        {
            return false;
        }

        _upgraded++;
        _slowestNanos = Math.Max(_slowestNanos ?? 0, caughtUpNanos - servedNanos);
        return true;
    }

    /// <summary>
    /// Identifies a build by its commit for built-in stores, and otherwise by its version or program path.
    /// </summary>
    private async Task<string> BuildAsync(SystemDescription system, CancellationToken cancel) =>
        system.Launcher.Program is { } path ? await system.Launcher.VersionAsync(cancel) ?? path
            : await NodeBuild.SourceAsync(cluster, cancel);
}
