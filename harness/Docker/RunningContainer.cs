using System.Net;
using Docker.DotNet;
using Docker.DotNet.Models;
using Testbed.Harness.Clusters;
using Testbed.Harness.Docker.Resources;
using Testbed.Harness.Machine.Processes;
using Testbed.Injectors;

namespace Testbed.Harness.Docker;

/// <summary>
/// One run of a container, from start to exit. When its init process exits, all its processes are killed.
/// </summary>
internal sealed class RunningContainer : IRunningNode
{
    private const int MaxFreezes = 10;
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    private readonly IContainerOperations _api;
    private readonly IExecOperations _exec;
    private readonly string _id;
    private readonly string _stopSignal;
    private readonly INodeResources _resources;

    // This source is never disposed. It has no timer, so it holds no resources.
    private readonly CancellationTokenSource _ended = new();
    private volatile bool _isSignalled;

    private RunningContainer(Engine engine, ContainerInspectResponse started, long? oomKills)
    {
        (_api, _exec, _id) = (engine.Client.Containers, engine.Client.Exec, started.ID);
        _stopSignal = started.Config?.StopSignal is { Length: > 0 } own ? own : "SIGTERM";
        _resources = (engine.IsOnThisMachine && started.State?.Pid is > 0 and var pid
            ? ControlGroup.TryOpen((int)pid, _id) : null) ?? (INodeResources)new EngineStats(engine, _id, _ended.Token);
        Tree = _resources is ControlGroup group ? new ProcessTree(group.Pid, null) : null;
        Exit = WatchAsync(oomKills);
    }

    public string Id => _id;

    public string Where => "";

    public Task<NodeEnd> Exit { get; }

    public ProcessTree? Tree { get; }

    /// <summary>True once the container has exited, shortly before <see cref="Exit"/> completes.</summary>
    public bool HasEnded => _ended.IsCancellationRequested;

    /// <summary>
    /// A callback that runs when the container exits and returns an explanation if fault injection may have caused the
    /// exit. The result is stored in <see cref="NodeEnd.Interference"/>.
    /// </summary>
    public Func<string?> Interference { get; set; } = () => null;

    /// <summary>True if the disk bytes of the container's processes are readable, not only its cgroup's.</summary>
    public bool CountsBufferedWrites => _resources is ControlGroup { HasProcessCounters: true };

    public bool HasOldSamples => _resources is EngineStats;

    /// <summary>True if samples omit disk bytes, because the node's status has a better count.</summary>
    public bool ReportsOwnDiskBytes { get; set; }

    public string MetricSource => $"{_resources.Source}; disk bytes: "
        + (CountsBufferedWrites || ReportsOwnDiskBytes ? "the processes' own accounts" : "the group's, without buffered writes");

    /// <summary>Starts a container. Throws <see cref="EngineException"/> on failure.</summary>
    public static async Task<RunningContainer> StartAsync(Engine engine, string id)
    {
        var api = engine.Client.Containers;
        var oomKills = engine.SharesKernel ? OomKiller.Kills() : null;
        await Engine.CallAsync(c => api.StartContainerAsync(id, new(), c));
        var started = await Engine.CallAsync(c => api.InspectContainerAsync(id, c));
        return new RunningContainer(engine, started, oomKills);
    }

    /// <summary>Watches a container that is already running.</summary>
    public static RunningContainer Attach(Engine engine, ContainerInspectResponse running) =>
        new(engine, running, oomKills: null);

    public Task SignalAsync(bool orderly, CancellationToken cancel)
    {
        _isSignalled = true;
        return Engine.CallAsync(c => _api.KillContainerAsync(
            _id, new ContainerKillParameters { Signal = orderly ? _stopSignal : "SIGKILL" }, c));
    }

    /// <summary>
    /// Pauses the container, with retries. With cgroup v1 a freeze can miss a process that is busy in the kernel, and
    /// runc expects the caller to retry (opencontainers/runc#4388).
    /// </summary>
    public async Task<FaultEvidence> PauseAsync(CancellationToken cancel)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await Engine.CallAsync(c => _api.PauseContainerAsync(_id, c));
                return await InspectAsync() is { Paused: true } ? "container state paused (freezer)"
                    : throw new EngineException("the container is still running after the request to pause it");
            }
            catch (EngineException e) when (attempt < MaxFreezes && e.Status == HttpStatusCode.InternalServerError)
            {
                await Task.Delay(Poll, cancel);
            }
        }
    }

    public async Task<FaultEvidence> ResumeAsync(CancellationToken cancel)
    {
        await Engine.CallAsync(c => _api.UnpauseContainerAsync(_id, c));
        return "container state running";
    }

    public NodeUse Sample()
    {
        var use = HasEnded ? default : _resources.Read();
        return ReportsOwnDiskBytes ? use with { DiskReadBytes = null, DiskWriteBytes = null } : use;
    }

    /// <summary>Returns the number of periods in which the CPU quota ran out, or null if unknown.</summary>
    public long? ThrottledPeriods() => _resources.ThrottledPeriods();

    public async Task<string> LastLogLineAsync() => LogTail.LastLineOf(await LogTailAsync());

    public async Task<string> LogTailAsync()
    {
        try
        {
            var (output, errors) = await OutputAsync("300");
            return errors.Length > 0 ? errors : output;
        }
        catch (EngineException)
        {
            return "(not known)";
        }
    }

    /// <summary>
    /// Returns the last lines of the container's output, or everything for <c>all</c>. Throws
    /// <see cref="EngineException"/>.
    /// </summary>
    public Task<(string Output, string Errors)> OutputAsync(string lines) => Engine.CallAsync(async c =>
    {
        using var stream = await LogAsync(lines, c);
        return await stream.ReadOutputToEndAsync(c);
    });

    /// <summary>
    /// Reads files under /proc/PID. Returns an empty string if the container is gone. The image must contain
    /// <c>cat</c>.
    /// </summary>
    public async Task<string> ReadProcAsync(IReadOnlyList<string> files)
    {
        try
        {
            return _resources is ControlGroup here
                ? string.Concat(files.Select(file => ProcessStat.Text(here.Pid, file)))
                : await Engine.CallAsync(async c =>
                {
                    var command = new ContainerExecCreateParameters
                    {
                        Cmd = ["cat", .. files.Select(file => "/proc/self/" + file)], AttachStdout = true,
                    };
                    var made = await _exec.CreateContainerExecAsync(_id, command, c);
                    using var stream = await _exec.StartContainerExecAsync(made.ID, new(), c);
                    return (await stream.ReadOutputToEndAsync(c)).stdout;
                });
        }
        catch (EngineException)
        {
            return "";
        }
    }

    /// <summary>
    /// Reports a failure if this auxiliary container (a sidecar or the proxy) exits before it is removed.
    /// </summary>
    public async Task ReportExitAsync(string name, Cluster cluster, bool isProxy = false)
    {
        var exit = await Exit;
        if (!_isSignalled)
        {
            var how = exit.Cause ?? $"exited unexpectedly with {exit}";
            var what = $"{name} {how}; its log ends with: {await LastLogLineAsync()}";
            var loss = exit.Cause is null ? null : exit;
            cluster.Report(new NodeFailure(-1, what) { IsOfInjection = isProxy, Exit = loss });
        }
    }

    /// <summary>
    /// Appends the container's log to a file and removes the container. Returns false if removal fails.
    /// </summary>
    public async Task<bool> RemoveAsync(string logFile)
    {
        _isSignalled = true;
        try
        {
            await Engine.CallAsync(async c =>
            {
                using var stream = await LogAsync("all", c);
                await using var target = new FileStream(logFile, FileMode.Append, FileAccess.Write);
                await stream.CopyOutputToAsync(Stream.Null, target, target, c);
            });
        }
        catch (EngineException e)
        {
            await File.AppendAllTextAsync(logFile, $"(no log: {e.Message})\n")
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return await Removal.ContainerAsync(_api, _id);
    }

    private Task<MultiplexedStream> LogAsync(string lines, CancellationToken cancel) =>
        _api.GetContainerLogsAsync(
            _id, new ContainerLogsParameters { ShowStdout = true, ShowStderr = true, Tail = lines }, cancel);

    private async Task<State?> InspectAsync() =>
        (await Engine.CallAsync(c => _api.InspectContainerAsync(_id, c))).State;

    private async Task<NodeEnd> WatchAsync(long? oomKillsBefore)
    {
        var watch = new ExitWatch(
            () => Engine.CallAsync(c => _api.WaitContainerAsync(_id, c)), InspectAsync, TimeProvider.System);
        var exit = await watch.WaitAsync();
        await _ended.CancelAsync();
        if (exit is { Code: NodeEnd.Killed, OutOfMemory: false } && !_isSignalled)
        {
            // The engine misses an OOM kill if the cgroup is removed too early. The kernel's counter still has it.
            var isOutOfMemory = OomKiller.Kills() > oomKillsBefore || await watch.IsOomReportedAsync();
            exit = exit with { OutOfMemory = isOutOfMemory };
        }

        return exit.After(Interference());
    }
}
