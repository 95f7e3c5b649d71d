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
/// Performs a rolling upgrade under load. Restarts one node at a time with the new build, and waits for it to catch up
/// before restarting the next.
/// </summary>
/// <param name="program">The new build.</param>
/// <param name="plan">The restarts, from <see cref="PlanOf"/>.</param>
/// <param name="watch">Tracks which nodes have caught up.</param>
internal sealed class RollingUpgrade(
    StoreSetup store, string program, FaultPlan plan, IStartedCluster cluster, PhaseTracker tracker, CatchUpWatch watch,
    RunClock clock)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    private int _upgraded;
    private long? _beganNanos;
    private long? _endedNanos;
    private long? _slowestNanos;
    private string _from = "";
    private string _to = "";
    private string? _failure;

    public UpgradeMetrics Metrics =>
        new(_from, _to, store.Nodes, _upgraded, _endedNanos - _beganNanos, _slowestNanos);

    /// <summary>The reason why the upgrade did not finish, or null if it did.</summary>
    public string? Unfinished => _upgraded == store.Nodes ? null
        : FormattableString.Invariant($"{_upgraded} of {store.Nodes} nodes caught up on the new build: ")
            + (_failure ?? "the run ended too soon; use a longer --duration");

    /// <summary>
    /// Returns the restarts as a fault plan. The times are nominal, since each restart follows the previous one.
    /// </summary>
    public static FaultPlan PlanOf(int nodes, long atNanos, ulong seed) => new()
    {
        Seed = seed,
        Faults =
        [
            .. Enumerable.Range(0, nodes).Select(node => new PlannedFault
            {
                Id = node + 1, Kind = FaultKinds.Restart, Target = FaultTarget.Node(node),
                AtNanos = atNanos,
            }),
        ],
    };

    /// <summary>Runs the upgrade. No restart begins after the measurement ends.</summary>
    public async Task RunAsync(long originNanos, long untilNanos, CancellationToken cancel)
    {
        await UntilAsync(originNanos + plan.Faults[0].AtNanos, () => false, cancel);
        _from = await BuildAsync(store.System, cancel);
        _beganNanos = clock.NowNanos;
        tracker.Upgrade(_beganNanos.Value, isOver: false);
        foreach (var restart in plan.Faults)
        {
            if (clock.NowNanos >= untilNanos
                || !await RestartAsync(restart, originNanos, cancel))
            {
                return;
            }

            var served = clock.NowNanos;
            await UntilAsync(untilNanos, () => watch.CaughtUpNanos(restart.Id) is not null, cancel);
            if (watch.CaughtUpNanos(restart.Id) is not { } held)
            {
                return;
            }

            _upgraded++;
            _slowestNanos = Math.Max(_slowestNanos ?? 0, held - served);
        }

        _endedNanos = clock.NowNanos;
        tracker.Upgrade(_endedNanos.Value, isOver: true);
        _to = await BuildAsync(store.System.WithProgram(program), cancel);
    }

    /// <summary>
    /// Identifies a build by its commit for built-in stores, and otherwise by its version or program path.
    /// </summary>
    private async Task<string> BuildAsync(SystemDescription system, CancellationToken cancel) =>
        system.Launcher.Program is { } path ? await system.Launcher.VersionAsync(cancel) ?? path
            : await NodeBuild.SourceAsync(cluster, cancel);

    /// <summary>Restarts one node with the new build. Returns false on failure, which aborts the upgrade.</summary>
    private async Task<bool> RestartAsync(PlannedFault restart, long originNanos, CancellationToken cancel)
    {
        var node = restart.Target.Index;
        var wanted = clock.NowNanos;
        var record = new FaultRecord
        {
            Fault = restart with { AtNanos = wanted - originNanos },
            Node = node,
            State = FaultState.Requested,
            RequestedNanos = wanted,
        };
        try
        {
            cluster.UseProgram(node, program);
            var ended = await cluster.StopAsync(node, CancellationToken.None);
            var gone = clock.NowNanos;
            record = record with
            {
                State = FaultState.Applied, AppliedNanos = wanted, ObservedNanos = gone,
                HealRequestedNanos = gone, Evidence = ended.ToString(),
            };
            tracker.Updated(record);
            var started = await cluster.StartAsync(node, cancel);
            tracker.Updated(record with
            {
                State = FaultState.Healed, HealedNanos = clock.NowNanos, HealEvidence = started + ", on the new build",
            });
            return true;
        }
        catch (NodeControlException e)
        {
            _failure = e.Message;
            tracker.Updated(record.State == FaultState.Applied
                ? record with { State = FaultState.NotHealed, HealEvidence = e.Message }
                : record with { State = FaultState.NotApplied, Evidence = e.Message });
            return false;
        }
    }

    private async Task UntilAsync(long nanos, Func<bool> isEnough, CancellationToken cancel)
    {
        while (clock.NowNanos < nanos && !isEnough())
        {
            await Task.Delay(Poll, clock.Time, cancel);
        }
    }
}
