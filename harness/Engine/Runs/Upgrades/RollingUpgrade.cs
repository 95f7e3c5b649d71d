using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Systems;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Harness.Runs.Upgrades;

/// <summary>
/// Performs a rolling upgrade under load. Restarts one node at a time with the new build, and waits for it to catch up
/// before restarting the next.
/// </summary>
/// <param name="run">The plan, in which <c>UpgradeTo</c> must be set.</param>
/// <param name="watch">Tracks which nodes have caught up.</param>
internal sealed class RollingUpgrade(
    RunPlan run, IStartedCluster cluster, PhaseTracker tracker, CatchUpWatch watch, Func<long> nowNanos)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    private readonly string _program = run.Faults.UpgradeTo
        ?? throw new ArgumentException("there is no build to upgrade to", nameof(run));

    private int _upgraded;
    private long? _beganNanos;
    private long? _endedNanos;
    private long? _slowestNanos;
    private string _from = "";
    private string _to = "";
    private string? _failure;

    public UpgradeMetrics Metrics =>
        new(_from, _to, run.Store.Nodes, _upgraded, _endedNanos - _beganNanos, _slowestNanos);

    /// <summary>The reason why the upgrade did not finish, or null if it did.</summary>
    public string? Unfinished => _upgraded == run.Store.Nodes ? null
        : FormattableString.Invariant($"{_upgraded} of {run.Store.Nodes} nodes caught up on the new build: ")
            + (_failure ?? "the run ended too soon; use a longer --duration");

    /// <summary>
    /// Returns the restarts as a fault plan. The times are nominal, since each restart follows the previous one.
    /// </summary>
    public static FaultPlan PlanOf(RunPlan run) => new()
    {
        Seed = run.Seed,
        Faults =
        [
            .. Enumerable.Range(0, run.Store.Nodes).Select(node => new PlannedFault
            {
                Id = node + 1, Kind = FaultKinds.Restart, Target = FaultTarget.Node(node),
                AtNanos = run.Faults.UpgradeAtNanos ?? 0,
            }),
        ],
    };

    /// <summary>Runs the upgrade. No restart begins after the measurement ends.</summary>
    public async Task RunAsync(long originNanos, long untilNanos, CancellationToken cancel)
    {
        var plan = PlanOf(run);
        await UntilAsync(originNanos + plan.Faults[0].AtNanos, () => false, cancel);
        _from = await BuildAsync(run.System, cancel);
        _beganNanos = nowNanos();
        tracker.Upgrade(_beganNanos.Value, isOver: false);
        foreach (var restart in plan.Faults)
        {
            if (nowNanos() >= untilNanos
                || !await RestartAsync(restart, originNanos, cancel))
            {
                return;
            }

            var served = nowNanos();
            await UntilAsync(untilNanos, () => watch.CaughtUpNanos(restart.Id) is not null, cancel);
            if (watch.CaughtUpNanos(restart.Id) is not { } held)
            {
                return;
            }

            _upgraded++;
            _slowestNanos = Math.Max(_slowestNanos ?? 0, held - served);
        }

        _endedNanos = nowNanos();
        tracker.Upgrade(_endedNanos.Value, isOver: true);
        _to = await BuildAsync(run.System.WithProgram(_program), cancel);
    }

    /// <summary>
    /// Identifies a build by its commit for built-in stores, and otherwise by its version or program path.
    /// </summary>
    private async Task<string> BuildAsync(SystemDescription system, CancellationToken cancel) =>
        system.Launcher.Program is { } program ? await system.Launcher.VersionAsync(cancel) ?? program
            : await NodeBuild.SourceAsync(cluster, cancel);

    /// <summary>Restarts one node with the new build. Returns false on failure, which aborts the upgrade.</summary>
    private async Task<bool> RestartAsync(PlannedFault restart, long originNanos, CancellationToken cancel)
    {
        var node = restart.Target.Index;
        var wanted = nowNanos();
        var record = new FaultRecord
        {
            Fault = restart with { AtNanos = wanted - originNanos },
            Node = node,
            State = FaultState.Requested,
            RequestedNanos = wanted,
        };
        try
        {
            cluster.UseProgram(node, _program);
            var ended = await cluster.StopAsync(node, CancellationToken.None);
            var gone = nowNanos();
            record = record with
            {
                State = FaultState.Applied, AppliedNanos = wanted, ObservedNanos = gone,
                HealRequestedNanos = gone, Evidence = ended.ToString(),
            };
            tracker.Updated(record);
            var started = await cluster.StartAsync(node, cancel);
            tracker.Updated(record with
            {
                State = FaultState.Healed, HealedNanos = nowNanos(), HealEvidence = started + ", on the new build",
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
        while (nowNanos() < nanos && !isEnough())
        {
            await Task.Delay(Poll, run.Time, cancel);
        }
    }
}
