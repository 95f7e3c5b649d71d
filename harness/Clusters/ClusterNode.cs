using Testbed.Faults;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Stores;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters;

internal enum NodeState
{
    Down,

    /// <summary>The node has been launched but is not ready yet.</summary>
    Starting,
    Up,
    Paused,
}

/// <summary>
/// Manages the life cycle of one node, independently of the host. Actions are serialized and throw
/// <see cref="NodeControlException"/> on failure. Properties may be read from any thread.
/// </summary>
internal sealed class ClusterNode(Cluster cluster, int index)
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LonelyStartTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FirstPoll = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan SlowPoll = TimeSpan.FromMilliseconds(100);

    // Limit the liveness checks on a paused node, because each one leaves a connection in its listen backlog.
    private const int MaxChecksWhilePaused = 3;

    private readonly SemaphoreSlim _gate = new(1);
    private readonly Lock _lock = new();
    private volatile IRunningNode? _life;
    private volatile IRunningNode? _killedWhileStarting;
    private volatile NodeState _state;
    private volatile bool _exitExpected;
    private volatile bool _isSignalled;
    private Task _watching = Task.CompletedTask;
    private bool _joins;

    // Incremented at the start and end of each action, so it is odd while an action is running.
    private volatile int _steps;
    private int _checksWhilePaused;
    private bool _isReportedAlive;

    public int Index => index;

    public string Name { get; } = LinkPlan.NodeName(index);

    public NodeState State => _state;

    /// <summary>The node's running process or container, or null while the node is down.</summary>
    public IRunningNode? Running => _state == NodeState.Down ? null : _life;

    /// <summary>True if the node has a process that has not been told to exit.</summary>
    public bool StaysRunning => _state != NodeState.Down && !_isSignalled;

    /// <summary>The node's most recent exit status, or null while the node is running.</summary>
    public NodeEnd? LastExit { get; private set; }

    /// <summary>True if the node crashed or failed to start, and has not become ready since.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>The launch configuration used for the node's most recent start.</summary>
    public NodeRecipe Recipe { get; private set; } = new();

    /// <summary>True if a fault, such as a disk error, may legitimately make the node exit.</summary>
    public bool ExitExpected { get => _exitExpected; set => _exitExpected = value; }

    /// <summary>The executable to run the next time the node starts, or null for the cluster's default.</summary>
    public string? Program { get; set; }

    /// <summary>
    /// Describes the most recent failure of the machine hosting the node, and whether the node was restarted.
    /// </summary>
    public string? Loss { get; private set; }

    /// <summary>Completes when the harness has finished trying to restart the node after its machine failed.</summary>
    public Task Returning { get; private set; } = Task.CompletedTask;

    private TimeProvider Time => cluster.Options.Time;

    /// <summary>Runs an action with exclusive access to the node.</summary>
    public async Task<T> ActAsync<T>(Func<Task<T>> act, CancellationToken cancel)
    {
        await _gate.WaitAsync(cancel);
        _steps++;
        try
        {
            return await act();
        }
        finally
        {
            _steps++;
            _gate.Release();
        }
    }

    public Task<FaultEvidence> KillAsync(CancellationToken cancel) =>
        ActAsync(() => KillNowAsync(cancel), cancel);

    /// <summary>
    /// Kills the node immediately, even if it is still starting. Waiting for startup could deadlock, because the node
    /// may be blocked on the event that triggered this kill.
    /// </summary>
    public Task<FaultEvidence> KillAtOnceAsync(CancellationToken cancel)
    {
        if (_state != NodeState.Starting)
        {
            return KillAsync(cancel);
        }

        _killedWhileStarting = _life;
        return KillNowAsync(cancel);
    }

    /// <summary>Sends SIGTERM, followed by SIGKILL if the node does not exit in time.</summary>
    public Task<FaultEvidence> StopAsync(CancellationToken cancel) =>
        ActAsync(() => StopNowAsync(cancel), cancel);

    /// <summary>
    /// Runs an action that makes the node exit, and waits for the exit without treating it as a failure.
    /// </summary>
    public Task<NodeEnd> EndByAsync(Func<Task> cause, CancellationToken cancel) =>
        ActAsync(() => EndAsync(Living("terminated"), cause, bySignal: false, cancel), cancel);

    public Task<FaultEvidence> PauseAsync(CancellationToken cancel) => ActAsync(
        async () =>
        {
            var life = Living("paused");
            Require(_state != NodeState.Paused, "is already paused");
            var seen = await life.PauseAsync(cancel);
            _checksWhilePaused = 0;
            _ = TryBecome(NodeState.Paused);
            return seen;
        },
        cancel);

    public Task<FaultEvidence> ResumeAsync(CancellationToken cancel) =>
        ActAsync(() => ResumeNowAsync(cancel), cancel);

    /// <summary>Restarts the node with its previous address and data, and waits until it is ready.</summary>
    public Task<FaultEvidence> StartAsync(CancellationToken cancel) => ActAsync(
        () =>
        {
            Require(!IsRunning, "is already running");
            return RestartAsync(cancel);
        },
        cancel);

    /// <summary>Starts the node unless it is already running, so that an interrupted heal can be retried.</summary>
    public Task<FaultEvidence> EnsureRunningAsync(CancellationToken cancel) => ActAsync(
        () => IsRunning ? Task.FromResult<FaultEvidence>("already running") : RestartAsync(cancel), cancel);

    /// <summary>Kills the node and deletes its data. From then on it starts as a new member.</summary>
    public Task<FaultEvidence> WipeAsync(CancellationToken cancel) => ActAsync(
        async () =>
        {
            _joins = true;
            var killed = _state == NodeState.Down ? "already down" : await KillNowAsync(cancel);
            await cluster.Host.WipeAsync(index, cancel);
            return killed.Then("data removed");
        },
        cancel);

    /// <summary>Adopts the node's process and state from an earlier harness invocation.</summary>
    public void Adopt(NodeSite site)
    {
        _joins = site.Joins;
        if (site.Running is { } life)
        {
            (_life, _state) = (life, site.IsPaused ? NodeState.Paused : NodeState.Up);
            _watching = WatchAsync(life);
        }
    }

    /// <summary>
    /// Launches the node without waiting for it. Throws <see cref="ClusterStartException"/> on failure.
    /// </summary>
    public async Task LaunchAsync(CancellationToken cancel)
    {
        var options = cluster.Options with { System = cluster.Options.System.WithProgram(Program) };
        var isInitial = _life is null && !_joins && !cluster.Site.IsFormed;
        var launch = NodeLaunch.Of(
            options, index, cluster.Site.Nodes[index], cluster.Launch, _joins, isInitial,
            cluster.Bootstrap.IsFounder(index));
        Recipe = launch.Recipe;
        cluster.Probe.Forget(cluster.Site.Nodes[index].Address);
        var life = await cluster.Host.LaunchAsync(launch with { Program = Program }, cancel);
        lock (_lock)
        {
            _life = life;
            _state = NodeState.Starting;
            _exitExpected = false;
            _isSignalled = false;
            LastExit = null;
        }

        _joins |= !cluster.Site.KeepsData;
        _watching = WatchAsync(life);
        _ = cluster.Events.Raise(new ClusterEvent(EventKind.NodeStart, index));
    }

    /// <summary>
    /// Waits until the launched node is ready. Throws <see cref="ClusterStartException"/> on failure.
    /// </summary>
    public async Task ReadyAsync(CancellationToken cancel)
    {
        var (life, address, system) = (_life!, cluster.Site.Nodes[index].Address, cluster.Options.System);
        var begun = Time.GetTimestamp();
        var timeout = system.StatusTimeoutOrAtLeast(ProbeTimeout);
        while (!await Time.WithinAsync(timeout, token => cluster.Probe.IsServingAsync(address, token), cancel))
        {
            var (waited, failure) = (Time.GetElapsedTime(begun), cluster.Probe.FailureAt(address));
            if (LastExit is { } exit)
            {
                throw await FailedAsync(StartStage.Launch, $"did not start: {exit}");
            }

            if (failure is { IsFinal: true })
            {
                throw new ClusterStartException($"invalid readiness probe: {failure.Why}")
                {
                    Stage = StartStage.Ready, Node = index,
                };
            }

            // The node may be waiting for a quorum that can no longer form.
            if (waited > LonelyStartTimeout && !HasFailed && cluster.HasTooFewLeft)
            {
                throw new ClusterStartException($"{Name} is running, but too few other nodes are left for it to become ready");
            }

            if (waited > system.Launcher.StartTimeout)
            {
                throw await FailedAsync(
                    StartStage.Ready,
                    $"is running but was not ready within {(int)system.Launcher.StartTimeout.TotalSeconds} s"
                        + (failure is null ? "" : ": " + failure.Why),
                    life.Trouble);
            }

            // Back off, because frequent polling would slow the node's startup on a busy machine.
            await Task.Delay(waited.TotalSeconds < 1 ? FirstPoll : SlowPoll, Time, cancel);
        }

        await (cluster.Site.Links?.RefreshPortsAsync(cancel) ?? Task.CompletedTask);
        if (!TryBecome(NodeState.Up))
        {
            throw await FailedAsync(StartStage.Launch, $"exited right after it started: {LastExit}");
        }

        HasFailed = false;
        cluster.Bootstrap.OnReady(index);

        async Task<ClusterStartException> FailedAsync(StartStage stage, string what, string? trouble = null) => new(
            $"{Name} {what}; its log ends with: {system.Redact(await life.LastLogLineAsync())}"
                + (trouble is null ? "" : "; " + trouble))
        {
            Stage = stage, Node = index,
        };
    }

    /// <summary>
    /// Reports a node that still responds although it should be down or paused. In that case the host does not control
    /// the real server, and the fault did not have its intended effect.
    /// </summary>
    public async Task CheckSilenceAsync(CancellationToken cancel)
    {
        var steps = _steps;
        var state = _state;
        if (steps % 2 == 0 && !_isReportedAlive
            && (state == NodeState.Down
                || (state == NodeState.Paused && _checksWhilePaused++ < MaxChecksWhilePaused))
            && await cluster.Host.StillAnswersAsync(index, cancel) && steps == _steps)
        {
            _isReportedAlive = true;
            cluster.ReportFlaw(
                $"{Name} is {(state == NodeState.Down ? "down" : "paused")}, but its port still answers: faults "
                + "do not reach a server that runs under a service manager, in a container or on another machine. "
                + "Start the server directly, or exec it from your script",
                index);
        }
    }

    private bool IsRunning => _state is NodeState.Up or NodeState.Paused;

    private async Task<FaultEvidence> KillNowAsync(CancellationToken cancel)
    {
        var life = Living("killed");
        var exit = await EndAsync(life, () => life.SignalAsync(orderly: false, cancel), bySignal: true, cancel);
        return new NodeKilled(exit, life.Where);
    }

    private async Task<FaultEvidence> StopNowAsync(CancellationToken cancel)
    {
        var life = Living("stopped");
        if (_state == NodeState.Paused)
        {
            _ = await ResumeNowAsync(cancel);
        }

        var begun = Time.GetTimestamp();
        NodeEnd? orderly = null;
        _ = await EndAsync(life, SignalAsync, bySignal: true, cancel);
        return new NodeStopped(
            orderly, orderly is null ? StopTimeout : Time.GetElapsedTime(begun), life.Where, life.StopRequest);

        async Task SignalAsync()
        {
            await life.SignalAsync(orderly: true, cancel);
            orderly = await ExitWithinAsync(life, StopTimeout, cancel);
            if (orderly is null)
            {
                await life.SignalAsync(orderly: false, cancel);
            }
        }
    }

    private async Task<FaultEvidence> ResumeNowAsync(CancellationToken cancel)
    {
        var life = Living("resumed");
        Require(_state == NodeState.Paused, "is not paused");
        var seen = await life.ResumeAsync(cancel);
        _ = TryBecome(NodeState.Up);
        return seen;
    }

    private async Task<FaultEvidence> RestartAsync(CancellationToken cancel)
    {
        var begun = Time.GetTimestamp();
        try
        {
            // If an earlier start was cancelled after the launch, just resume waiting for it.
            if (_state != NodeState.Starting)
            {
                await cluster.Bootstrap.WaitForTurnAsync(index, cancel);
                await LaunchAsync(cancel);
            }

            await ReadyAsync(cancel);
        }
        catch (ClusterStartException) when (_life == _killedWhileStarting && LastExit is { IsOwn: false })
        {
            return "restarted, but the next fault hit before it was ready";
        }
        catch (ClusterStartException e)
        {
            if (LastExit is not null)
            {
                // The exit must be reported before the run continues.
                await _watching;
            }
            else if (e.Stage == StartStage.Ready && _life!.Trouble is null)
            {
                await ReportAsync(e.Message, _life, exit: null, NodeActivity.Starting);
            }

            throw new NodeControlException(e.Message);
        }

        return new NodeStarted(Time.GetElapsedTime(begun), _life!.Where);
    }

    private async Task<NodeEnd> EndAsync(IRunningNode life, Func<Task> cause, bool bySignal, CancellationToken cancel)
    {
        var watching = _watching;
        _isSignalled = bySignal;
        _exitExpected |= !bySignal;
        try
        {
            await cause();
            var exit = await ExitWithinAsync(life, ExitTimeout, cancel)
                ?? throw new NodeControlException(
                    FormattableString.Invariant($"{Name} was still running after {ExitTimeout.TotalSeconds} s"));
            await watching;
            return exit;
        }
        catch (NodeControlException)
        {
            _isSignalled = false;
            _exitExpected = false;
            throw;
        }
    }

    private Task<NodeEnd?> ExitWithinAsync(IRunningNode life, TimeSpan timeout, CancellationToken cancel) =>
        Time.WithinAsync<NodeEnd?>(
            timeout, async token => await life.WaitForExitAsync(token), cancel);

    /// <summary>
    /// Waits for the node to exit, and reports the exit if it was unexpected. All exits are handled here.
    /// </summary>
    private async Task WatchAsync(IRunningNode life)
    {
        var exit = await life.Exit;
        exit = exit with { IsPortTaken = cluster.Options.System.BuiltIn?.IsPortTaken(exit.Code) == true };
        var activity = MarkDown(exit);
        var isError = exit is { IsOwn: true, Code: not 0 } or { CrashSignal: not null };
        var isAsAsked = activity is NodeActivity.Stopping or NodeActivity.Deprived && !isError;
        if (isAsAsked || cluster.Closing.IsCancellationRequested)
        {
            return;
        }

        var what = $"{Name} {exit.Cause ?? $"exited unexpectedly with {exit}"}";
        if (!exit.IsLost)
        {
            var lastLine = await life.LastLogLineAsync();
            await ReportAsync($"{what}; its log ends with: {lastLine}", life, exit, activity);
        }
        else if (activity == NodeActivity.Serving)
        {
            Returning = ReturnAsync(what, cluster.Closing);
        }
    }

    private async Task ReportAsync(string what, IRunningNode life, NodeEnd? exit, NodeActivity activity)
    {
        // A node that was meant to go down does not count as failed, because healing the fault restarts it.
        HasFailed |= activity is NodeActivity.Serving or NodeActivity.Starting;
        var log = cluster.Options.System.Redact(await life.LogTailAsync());
        var lastLines = LogTail.LastLinesOf(log);
        var isPanic = exit is { MayBePanic: true } && LogTail.ShowsCrash(lastLines);
        var isCrash = isPanic || exit?.CrashSignal is not null;

        // A node may shut itself down in response to a disk or memory fault. Report that only if it crashed.
        if (isCrash || activity != NodeActivity.Deprived)
        {
            cluster.Report(new NodeFailure(index, what)
            {
                Exit = exit, During = activity, IsCrash = isCrash, LastLines = lastLines,
            });
        }
    }

    private async Task ReturnAsync(string what, CancellationToken closing)
    {
        Loss = what + ", and did not come back";
        while (true)
        {
            try
            {
                Loss = $"{what}; then: {await EnsureRunningAsync(closing)}";
                return;
            }
            catch (NodeControlException e)
            {
                // The usual cause is that no replacement machine is available yet.
                Loss = $"{what}, and did not come back: {e.Message}";
                await Task.Delay(RetryPause, Time, closing);
            }
        }
    }

    /// <summary>Marks the node as down, and returns its activity at the time of the exit.</summary>
    private NodeActivity MarkDown(NodeEnd exit)
    {
        lock (_lock)
        {
            var activity = _state switch
            {
                _ when _exitExpected => NodeActivity.Deprived,

                // A crash during startup counts as a failed start, even if a kill was sent just afterwards.
                NodeState.Starting when !_isSignalled || exit.CrashSignal is not null => NodeActivity.Starting,
                _ when _isSignalled => NodeActivity.Stopping,
                _ => NodeActivity.Serving,
            };
            LastExit = exit;
            _state = NodeState.Down;
            return activity;
        }
    }

    /// <summary>Changes the state. Returns false if the node has exited in the meantime.</summary>
    private bool TryBecome(NodeState state)
    {
        lock (_lock)
        {
            _state = _state == NodeState.Down ? _state : state;
            return _state == state;
        }
    }

    private IRunningNode Living(string what) =>
        Running ?? throw new NodeControlException($"{Name} is already down and cannot be {what}");

    private void Require(bool condition, string otherwise)
    {
        if (!condition)
        {
            throw new NodeControlException($"{Name} {otherwise}");
        }
    }
}

internal sealed record NodeKilled(NodeEnd Exit, string Where) : FaultEvidence
{
    protected override FormattableString Words => $"{Exit}{AfterComma(Where)}";
}

/// <summary>Evidence that a node was stopped. <c>Exit</c> is null if the node had to be killed.</summary>
internal sealed record NodeStopped(NodeEnd? Exit, TimeSpan Took, string Where, string Request) : FaultEvidence
{
    protected override FormattableString Words => Exit is null
        ? $"did not exit within {Took.TotalSeconds} s of {Request}, then killed{AfterComma(Where)}"
        : (FormattableString)$"{Exit} {Took.TotalMilliseconds:F0} ms after {Request}{AfterComma(Where)}";
}

internal sealed record NodeStarted(TimeSpan Took, string Where) : FaultEvidence
{
    protected override FormattableString Words => $"serving after {Took.TotalMilliseconds:F0} ms{AfterComma(Where)}";
}
