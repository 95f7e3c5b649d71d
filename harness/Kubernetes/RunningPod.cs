using System.Diagnostics;
using Testbed.Harness.Clusters.Kubernetes.Pods;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Kubernetes;

/// <summary>
/// A node in its Pod. Signals reach all processes of its container, through the sidecar's shell.
/// </summary>
internal sealed class RunningPod(NamedPod pod, PodShell shell, PodAccess access, Func<Task<bool>> answers)
    : IRunningNode, IAsyncDisposable
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan StateTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A machine that goes down may take one container a moment before the other.</summary>
    private static readonly TimeSpan Doubt = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource<NodeEnd> _exit = new(
        TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _lock = new();
    private Task _judging = Task.CompletedTask;

    // How the exit is worded that our last signal causes; null: none was sent.
    private volatile string? _signalled;

    public string Where { get; } = $"Pod {pod.ShortId} on {pod.Machine}";

    public string? Trouble => access.TroubleOf(pod.Name);

    public Task<NodeEnd> Exit => _exit.Task;

    /// <summary>
    /// Opens the shell, so that no fault waits for that. Throws <see cref="NodeControlException"/>.
    /// </summary>
    public async Task OpenAsync(CancellationToken cancel)
    {
        // A container is said to run a little before its program does.
        if (await UntilAsync(states => states.Length > 0, null, cancel).ConfigureAwait(false) is "")
        {
            throw new NodeControlException("the sidecar finds none of the node's processes; its log ends with: "
                + await LastLogLineAsync().ConfigureAwait(false));
        }

        Consider();
    }

    /// <summary>To be called at each piece of news of the Pod, from any thread.</summary>
    public void Consider()
    {
        lock (_lock)
        {
            if (!Exit.IsCompleted && _judging.IsCompleted && pod.Fate is not null)
            {
                _judging = JudgeAsync();
            }
        }
    }

    public async Task SignalAsync(bool orderly, CancellationToken cancel)
    {
        // Finds out whether the shell is there: a signal that may have arrived is not sent again.
        _ = await shell.StatesAsync().ConfigureAwait(false);
        if (!await shell.SignalAsync(orderly ? "TERM" : "KILL").ConfigureAwait(false) && _signalled is null)
        {
            throw new NodeControlException($"no process of the node is left in {Where}");
        }

        _signalled = orderly ? "processes gone" : "processes gone after SIGKILL";
    }

    /// <summary>The cluster learns of an exit a second or two later than the shell.</summary>
    public async Task<NodeEnd> WaitForExitAsync(CancellationToken cancel)
    {
        for (; !Exit.IsCompleted; await Task.Delay(Poll, cancel).ConfigureAwait(false))
        {
            var end = _signalled is null ? pod.Exit
                : await shell.StatesAsync().ConfigureAwait(false) is ""
                    ? new(null) { Cause = _signalled } : null;
            if (end is not null)
            {
                _exit.TrySetResult(end);
                break;
            }
        }

        return await Exit.ConfigureAwait(false);
    }

    public async Task<FaultEvidence> PauseAsync(CancellationToken cancel) =>
        $"{await HoldAsync(isHeld: true, cancel).ConfigureAwait(false)} (stopped)";

    public async Task<FaultEvidence> ResumeAsync(CancellationToken cancel) =>
        await HoldAsync(isHeld: false, cancel).ConfigureAwait(false);

    public Task<string> LastLogLineAsync() => pod.LastLogLineAsync();

    /// <summary>Only for a node that is down, or whose cluster ends.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _exit.TrySetResult(new NodeEnd(null));
        }

        await _judging.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        shell.Dispose();
    }

    private async Task<string> HoldAsync(bool isHeld, CancellationToken cancel)
    {
        var states = await UntilAsync(IsReached, isHeld ? "STOP" : "CONT", cancel).ConfigureAwait(false);
        var seen = "process state " + (states is "" ? "gone" : string.Join(", ", states.AsEnumerable()));
        return IsReached(states) ? seen
            : throw new NodeControlException(
                $"{seen} in {Where} after it was {(isHeld ? "paused" : "resumed")}");

        bool IsReached(string now) => now.Length > 0 && now.All(state => (state == 'T') == isHeld);
    }

    /// <summary>
    /// The states of its processes once they are as wanted, or at the timeout. The signal is repeated until
    /// then, for a child that was forked meanwhile.
    /// </summary>
    private async Task<string> UntilAsync(
        Func<string, bool> isReached, string? signal, CancellationToken cancel)
    {
        for (var begun = Stopwatch.GetTimestamp(); ; await Task.Delay(Poll, cancel).ConfigureAwait(false))
        {
            var states = await shell.StatesAsync(signal).ConfigureAwait(false);
            if (isReached(states) || Stopwatch.GetElapsedTime(begun) > StateTimeout)
            {
                return states;
            }
        }
    }

    /// <summary>Says what took the node, once that is sure.</summary>
    private async Task JudgeAsync()
    {
        await Task.WhenAny(Exit, Task.Delay(Doubt)).ConfigureAwait(false);
        if (!Exit.IsCompleted && pod.Fate is { } fate
            && !(fate.MayLive && await answers().ConfigureAwait(false)))
        {
            _exit.TrySetResult(
                (pod.Exit ?? new NodeEnd(null)) with { Cause = fate.Text, IsLost = fate.IsOfMachine });
        }
    }
}
