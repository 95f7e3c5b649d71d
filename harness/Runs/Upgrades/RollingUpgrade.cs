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
/// The cluster as the schedule of a rolling upgrade sees it: a node that is restarted runs the new build. The schedule
/// restarts one node at a time, and waits for it to catch up.
/// </summary>
/// <param name="program">The new build.</param>
/// <param name="watch">Tracks which nodes have caught up.</param>
internal sealed class RollingUpgrade(
    StoreSetup store, string program, IStartedCluster cluster, PhaseTracker tracker, CatchUpWatch watch, RunClock clock)
    : IScheduleWatch, INodeControl
{
    private int _upgraded;
    private long _servedNanos;
    private long? _beganNanos;
    private long? _endedNanos;
    private long? _slowestNanos;
    private string _from = "";
    private string _to = "";

    /// <summary>The reason why the new build did not start. It is not tried again at the end of the run.</summary>
    private string? _startFailure;

    public int Count => cluster.Count;

    public TimeSpan Poll { get; } = TimeSpan.FromMilliseconds(20);

    public UpgradeMetrics Metrics =>
        new(_from, _to, store.Nodes, _upgraded, _endedNanos - _beganNanos, _slowestNanos);

    /// <summary>Returns the restarts as a sequence of steps.</summary>
    public static FaultPlan PlanOf(int nodes, long atNanos, ulong seed)
    {
        var complete = new StepWait(StepStage.AfterHealing, Milestone.CompleteCluster) { IsRequired = true };
        var restarts = Enumerable.Range(0, nodes).Select(node => new PlannedFault
        {
            Id = node + 1, Kind = FaultKinds.Restart, Target = FaultTarget.Node(node), AtNanos = atNanos,
            Waits = [complete with { CaughtUpFrom = [node + 1] }],
        });
        return new FaultPlan { Seed = seed, Faults = [.. restarts], SequenceFromNanos = atNanos };
    }

    /// <summary>Returns the reason why the upgrade did not finish, or null if it did.</summary>
    public string? WhyUnfinished(ScheduleStop? stop)
    {
        var why = stop switch
        {
            ScheduleStop.FaultFailed { Record: { State: FaultState.NotHealed } record } => record.HealEvidence,
            ScheduleStop.FaultFailed failed => failed.Record.Evidence,
            _ => "the run ended too soon; use a longer --duration",
        };
        return _upgraded == store.Nodes ? null
            : FormattableString.Invariant($"{_upgraded} of {store.Nodes} nodes caught up on the new build: {why}");
    }

    public async Task<int?> BeginStepAsync(PlannedFault fault, CancellationToken cancel)
    {
        if (_beganNanos is null)
        {
            _from = await BuildAsync(store.System, cancel);
            _beganNanos = clock.NowNanos;
            tracker.Upgrade(_beganNanos.Value, isOver: false);
        }

        return fault.Target.Index;
    }

    public Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        cluster.UseProgram(node, program);
        return cluster.StopAsync(node, cancel);
    }

    public async Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        if (_startFailure is not null)
        {
            throw new NodeControlException(_startFailure);
        }

        try
        {
            var started = await cluster.StartAsync(node, cancel);
            _servedNanos = clock.NowNanos;
            return started.Then("on the new build");
        }
        catch (NodeControlException e)
        {
            _startFailure = e.Message;
            throw;
        }
    }

    public Task<int?> LeaderAsync(CancellationToken cancel) => cluster.LeaderAsync(cancel);

    public Task<Obstacle?> CheckAsync(StepWait wait, CancellationToken cancel) =>
        Task.FromResult(CaughtUpNanos(wait) is null ? Obstacle.NotYet : null);

    public async Task ReachedAsync(StepWait wait, long sinceNanos, CancellationToken cancel)
    {
        _upgraded++;
        _slowestNanos = Math.Max(_slowestNanos ?? 0, CaughtUpNanos(wait)!.Value - _servedNanos);
        if (_upgraded == store.Nodes)
        {
            _endedNanos = clock.NowNanos;
            tracker.Upgrade(_endedNanos.Value, isOver: true);
            _to = await BuildAsync(store.System.WithProgram(program), cancel);
        }
    }

    private long? CaughtUpNanos(StepWait wait) => watch.CaughtUpNanos(wait.CaughtUpFrom[0]);

    /// <summary>
    /// Identifies a build by its commit for built-in stores, and otherwise by its version or program path.
    /// </summary>
    private async Task<string> BuildAsync(SystemDescription system, CancellationToken cancel) =>
        system.Launcher.Program is { } path ? await system.Launcher.VersionAsync(cancel) ?? path
            : await NodeBuild.SourceAsync(cluster, cancel);
}
