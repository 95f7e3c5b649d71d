using Testbed.Clients.Connections;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs.Budgets;
using Testbed.Harness.Runs.Chaos;
using Testbed.Harness.Runs.Failovers;
using Testbed.Harness.Runs.Measurements;
using Testbed.Harness.Runs.Steps;
using Testbed.Harness.Runs.Upgrades;
using Testbed.Injectors;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Runs;

/// <summary>
/// Coordinates the background work of a run: faults, phases, node sampling, catch-up tracking and the fault budget.
/// Updates the view a few times per second.
/// </summary>
internal sealed class ClusterWatch : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly RunPlan _run;
    private readonly FaultPlan _plan;
    private readonly ICluster _cluster;
    private readonly ScheduleWaiter? _waiter;
    private readonly FailoverSeries? _failovers;
    private readonly RollingUpgrade? _upgrade;
    private readonly bool _watchesPeaks;
    private readonly RunRecording _recording;
    private readonly IRunView _view;
    private readonly BudgetWatch? _budget;
    private readonly OutageWatch _outages;
    private readonly TimeLimit _catchUpEnd;
    private readonly CancellationTokenSource _samplingEnd = new();
    private Task _sampling = Task.CompletedTask;

    public ClusterWatch(
        RunPlan run, ICluster cluster, RunRecording recording, OutageWatch outages, AppWatch? app, IRunView view)
    {
        var plan = _plan = run.Faults.UpgradeAtNanos is { } upgradeAt
            ? RollingUpgrade.PlanOf(run.Store.Nodes, upgradeAt, run.Seed) : run.Schedule;
        _run = run;
        _recording = recording;
        _view = view;
        _cluster = cluster;
        _outages = outages;
        _watchesPeaks = run.Thresholds.All.Any(SamplePace.IsOnPeak);
        var (clock, recorder) = (recording.Clock, recording.Recorder);
        _catchUpEnd = new TimeLimit(Timeout.InfiniteTimeSpan, clock.Time);
        CatchUp = new CatchUpWatch(cluster, clock)
        {
            TookAway = id => plan.Faults.FirstOrDefault(fault => fault.Id == id)?.Kind.TakesAway != false,
            AppliedNanos = id =>
                Tracker!.Records.FirstOrDefault(record => record.Fault.Id == id)?.AppliedNanos,
        };
        Tracker = new PhaseTracker(
            plan, view, recorder.SetPhase,
            recording.DirectoryPath,
            record => record.Away(run.Store.Nodes).ToList().ForEach(node => Healed(record.Fault.Id, node)),
            recorder.CountSuccesses)
        {
            AllCaughtUpNanos = CatchUp.AllCaughtUpNanos,
            PromptSuccesses = recorder.CountPromptSuccesses,
            NameOf = run.Store.NameOf,

            // A gate needs the phase "recovered" to judge a build that stays slow after a node's return.
            Goodput = run.Context.Round.IsMain ? new SteadyGoodput(run.Load.Shape, run.Load.WarmupNanos) : null,
        };
        _budget = run.System.BuiltIn is not { } builtIn ? null
            : new BudgetWatch(run.Store, builtIn, () => cluster.LastStatuses, () => Tracker.Records);
        Network = cluster.Network is not { } links ? null : new NetworkMeter(
            links, clock, recorder.CountSuccesses, run.SteadyNanos, run.System.Facts.IsSharded);
        Sampler = new NodeSampler(cluster, clock, rows =>
        {
            Network?.AddSample(Sampler!.Roles.Timeline);
            _budget?.Add(rows);
            outages.Add(rows);
            recording.Add(rows);
        });
        Cpu = new CpuWatch(cluster.MeterCpu(), clock);
        var guard = run.Faults.AllowOutage ? null : new ToleranceGuard(
            run.Store.MaxDown, run.Store.Level == Durability.Memory,
            id => CatchUp.CaughtUpNanos(id) is not null);
        if (run.Faults.Failovers > 0)
        {
            var witness = new FailoverWitness(
                run.Store, cluster, Sampler.Roles, isTriggered: run.Faults.Trigger is not null);
            var trigger = new TriggerCommand(run.Faults, run.System, run.Context, recording.DirectoryPath);
            _failovers = new FailoverSeries(
                run.Store, run.Faults, run.Load.DurationNanos, witness, trigger, app, recording, view);
        }
        else if (run.Faults.UpgradeTo is { } program)
        {
            _upgrade = new RollingUpgrade(run.Store, program, (IStartedCluster)cluster, Tracker, CatchUp, clock);
        }
        else if (run.WaitsForFailovers)
        {
            _waiter = new ScheduleWaiter(
                plan, run.Faults.FailoverWaitNanos, run.Store.MayFailOver, () => clock.NowNanos, clock.Time)
            {
                Successes = recorder.CountSuccesses, HasSuccessor = HasSuccessor,
                HasRecovered = fault => HasFailed(fault) || (HasRecovered(fault) && app?.IsSteady != false),
            };
        }

        var control = (INodeControl?)_upgrade ?? cluster;
        Faults = new PhaseFaults(plan, control, () => clock.NowNanos, Tracker, guard, Healed, clock.Time)
        {
            LeaderAsync = Sampler.Roles.PrimaryAsync,
            ClaimsToLead = Sampler.Roles.Claims,
        };
        Slices = clock is SliceClock sliced
            ? new SlicedRun(run.Load, run.Schedule, run.Context.Round, sliced, this) : null;
    }

    public CatchUpWatch CatchUp { get; }

    public PhaseTracker Tracker { get; }

    public NodeSampler Sampler { get; }

    public CpuWatch Cpu { get; }

    public PhaseFaults Faults { get; }

    /// <summary>Measures the network between sites. Null if the run has none of its own.</summary>
    public NetworkMeter? Network { get; }

    /// <summary>The most time that waits can add to the measurement.</summary>
    public long MaxHeldNanos => _failovers is null ? _waiter?.MaxNanos ?? 0
        : FailoverPlan.LimitNanos(_run.Faults, _run.Load) - _run.Load.DurationNanos;

    /// <summary>The causes for the verdict if the failovers or the upgrade did not finish.</summary>
    public IEnumerable<Cause> Shortfall => _upgrade?.WhyUnfinished is { } why
        ? [new Cause(CauseKind.UpgradeUnfinished, why)] : _failovers?.Shortfall() ?? [];

    private long HeldNanos => _waiter?.HeldNanos ?? 0;

    /// <summary>The time-slicing state, or null if the run does not alternate with other runs.</summary>
    public SlicedRun? Slices { get; }

    /// <summary>The start time of the measurement, or null until it is known.</summary>
    public long? MeasuredFromNanos { get; set; }

    public void Start(LoadSource load) => _sampling = Task.WhenAll(
        Sampler.RunAsync(SampleInterval, _samplingEnd.Token),
        _recording.Clock.RepeatAsync(Interval, () => TickAsync(load), _samplingEnd.Token));

    /// <summary>Creates the executor for the faults of the measurement.</summary>
    public FaultExecutor ExecutorFrom(long fromNanos)
    {
        // Waits postpone the end of a schedule with fixed times, but a sequence has all of its time from the start.
        var untilNanos = fromNanos + _run.Load.DurationNanos + (_plan.IsSequence ? MaxHeldNanos : 0);
        return Faults.Measured(fromNanos, untilNanos, _waiter);
    }

    /// <summary>Runs the faults of the measurement: the failovers, the upgrade, or else the schedule.</summary>
    public Task RunFaultsAsync(FaultExecutor executor, CancellationToken cancel) =>
        _failovers?.RunAsync(executor, cancel) ?? _upgrade?.RunAsync(executor, cancel) ?? executor.RunAsync(cancel);

    /// <summary>Waits until the recovering nodes have caught up. Catch-up tracking stops at the timeout.</summary>
    public Task WaitForCatchUpAsync(TimeSpan timeout, CancellationToken cancel)
    {
        _catchUpEnd.Restart(timeout);
        return CatchUp.WaitAsync().WaitAsync(cancel);
    }

    /// <summary>Stops monitoring and adds the observations to the findings.</summary>
    public async Task<RunFindings> StopAsync(RunFindings found)
    {
        await _catchUpEnd.CancelAsync();
        await CatchUp.WaitAsync();
        await _samplingEnd.CancelAsync();
        await _sampling;
        await _outages.AddProxyPausesAsync(_cluster);
        found = Network?.AddTo(found) ?? found;
        return found.WithFaults(Tracker.Records, CatchUp) with
        {
            MeasuredFromNanos = MeasuredFromNanos,
            FaultRows = MeasuredFromNanos is { } origin ? Tracker.Rows(origin) : null,
            Usage = [.. Enumerable.Range(0, _run.Store.Nodes).Select(Sampler.Of)],
            Roles = Sampler.Roles.Timeline,
            Budget = _budget?.Finish() ?? [],
            Upgrade = _upgrade?.Metrics,
            Failovers = _failovers?.Attempts ?? [],
        };
    }

    public void Dispose()
    {
        _catchUpEnd.Dispose();
        _samplingEnd.Dispose();
    }

    private TimeSpan SampleInterval()
    {
        // Frequent samples catch the brief spikes that a threshold on a peak limits, and the nodes behind an outage.
        if (_waiter is { IsHolding: true } || _plan.IsSequence || _watchesPeaks || _outages.IsSuspected)
        {
            return SamplePace.Frequent;
        }

        // A gate reads CPU time and memory from the second after a recovery, however late that comes.
        if (_run.Context.Round.Checks == CheckScope.FollowerKill && _waiter is null
            && Tracker.Phase == PhaseNames.Recovered)
        {
            return SamplePace.Frequent;
        }

        var measuredNanos = _recording.Clock.NowNanos - MeasuredFromNanos;
        var isStarting = Tracker.Records.Any(record =>
            record is { TookEffect: true, HealedNanos: null } && record.Fault.HealAtNanos <= measuredNanos);
        var caughtUpNanos = CatchUp.AllCaughtUpNanos();
        var isCatchingUp = caughtUpNanos is null || caughtUpNanos > Sampler.LastBeganNanos;
        var roles = Sampler.Roles.Timeline;
        var isElecting = _run.System.Facts.HasLeader && Tracker.Records.Any(record => record.TookEffect)
            && (roles.ClaimantsAt(long.MaxValue).Count == 0 || roles.RivalsAt(long.MaxValue).Count > 0);
        var interval = SamplePace.At(
            measuredNanos - HeldNanos, _run.Schedule, isStarting || isCatchingUp || isElecting);
        return _run.Context.Round.Load.IsSoak && interval > SamplePace.OfSoak ? SamplePace.OfSoak : interval;
    }

    /// <summary>
    /// Returns true if the fault's nodes have caught up, and a later sample shows no rival leaders. A deposed Redis
    /// primary, for example, is ready long before it becomes a replica.
    /// </summary>
    private bool HasRecovered(int fault) =>
        CatchUp.CaughtUpNanos(fault) is { } caughtUp
        && Sampler.Last.All(row => row.TNs > caughtUp + SamplePace.Frequent.TotalNanoseconds)
        && (_run.System.Facts.IsSharded || Sampler.Roles.Timeline.RivalsAt(_recording.Clock.NowNanos).Count == 0);

    private bool HasSuccessor()
    {
        var roles = Sampler.Roles.Timeline;
        var unreplaced =
            from record in Tracker.Records
            where record is { State: FaultState.Applied, Fault.Kind.TakesAway: true }
            let since = record.AppliedNanos!.Value
            from node in record.Away(_run.Store.Nodes).Select(LinkPlan.NodeName)
            where roles.WasPrimary(node, since) && roles.SuccessorOf(node, since) is null
            select node;
        return !unreplaced.Any();
    }

    private bool HasFailed(int fault) => Tracker.Records.Any(
        record => record.Fault.Id == fault && record.State is FaultState.NotApplied or FaultState.NotHealed);

    private void Healed(int fault, int node) => CatchUp.Begin(fault, node, _catchUpEnd.Token);

    private Task TickAsync(LoadSource load)
    {
        var now = _recording.Clock.NowNanos;
        Tracker.Tick(now);
        Cpu.Sample();
        var live = _recording.Recorder.Live;
        var origin = live.Phase == PhaseNames.Load ? null : MeasuredFromNanos;
        _view.Status(new LiveStatus
        {
            Seconds = (now - origin) / 1e9,
            TotalSeconds = _run.Load.UntilInterrupted ? double.PositiveInfinity
                : (_failovers?.ExpectedNanos ?? _run.Load.DurationNanos + HeldNanos) / 1e9,
            WarmupSeconds = _run.Load.WarmupNanos / 1e9,
            Phase = live.Phase,
            OkPerSecond = live.GoodputPerSecond,
            Ok = live.Ok,
            OfferedPerSecond = PhaseNames.IsShown(live.Phase)
                ? load.Own.Options.Shape.RateAt((now - origin + _run.Load.WarmupNanos) ?? 0) : null,
            ReadP99Micros = live.ReadP99Us,
            WriteP99Micros = live.WriteP99Us,
            Failures = live.Failures + live.Shed,
            InFlight = load.InFlight,
            Records = load.Own.Progress,
            NodeStates = [.. Sampler.Last.Select(r => r.State)],
            NodeNames = [.. Enumerable.Range(0, _run.Store.Nodes).Select(_run.Store.NameOf)],
            Budget = origin is null ? null : _budget?.Last,
            Faults = [.. Tracker.Records.Where(fault => fault.TookEffect).Select(Live)],
        });
        return _outages.TickAsync(live, load.InFlight, origin, _cluster);
    }

    private static LiveFault Live(FaultRecord fault)
    {
        var origin = fault.RequestedNanos - fault.Fault.AtNanos;
        var applied = fault.AppliedNanos ?? fault.RequestedNanos;
        return new LiveFault((applied - origin) / 1e9, (fault.HealedNanos - origin) / 1e9);
    }
}
