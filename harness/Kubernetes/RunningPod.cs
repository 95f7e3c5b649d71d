using Testbed.Harness.Clusters;
using Testbed.Harness.Kubernetes.Pods;
using Testbed.Harness.Machine.Timing;
using Testbed.Injectors;

namespace Testbed.Harness.Kubernetes;

/// <summary>
/// A node that is running in a Pod. Signals are sent through the sidecar's shell to all processes in the node's
/// container.
/// </summary>
internal sealed class RunningPod(NamedPod pod, PodShell shell, PodAccess access, Func<Task<bool>> answers)
    : IRunningNode, IAsyncDisposable
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan StateTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long to wait before determining why a node exited. If the machine is failing, the node's container may stop
    /// before the sidecar does, which would look like a crash.
    /// </summary>
    private static readonly TimeSpan Doubt = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource<NodeEnd> _exit = new(
        TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _lock = new();
    private Task _judging = Task.CompletedTask;

    // The exit cause to report, based on the last signal sent to the node. Null if no signal was sent.
    private volatile string? _signalled;

    public string Where { get; } = $"Pod {pod.ShortId} on {pod.Machine}";

    public string? Trouble => access.TroubleOf(pod.Name);

    public Task<NodeEnd> Exit => _exit.Task;

    /// <summary>
    /// Opens the shell in advance, so that opening it does not delay a fault. Throws
    /// <see cref="NodeControlException"/>.
    /// </summary>
    public async Task OpenAsync(CancellationToken cancel)
    {
        // A container is reported as running shortly before its program starts.
        if (await UntilAsync(states => states.Length > 0, null, cancel) is "")
        {
            throw new NodeControlException("the sidecar could not find any of the node's processes; its log ends with: "
                + await LastLogLineAsync());
        }

        Consider();
    }

    /// <summary>Checks whether the node has stopped. Call this on every watch event for the Pod. Thread-safe.</summary>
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
        // Reconnect the shell first if necessary, because a signal that may have been delivered is not retried.
        _ = await shell.StatesAsync();
        if (!await shell.SignalAsync(orderly ? "TERM" : "KILL") && _signalled is null)
        {
            throw new NodeControlException($"the node has no running processes in {Where}");
        }

        _signalled = orderly ? "processes gone" : "processes gone after SIGKILL";
    }

    /// <summary>
    /// Waits for the node to exit. After a signal, polls the shell, which sees the exit a second or two before
    /// Kubernetes does.
    /// </summary>
    public async Task<NodeEnd> WaitForExitAsync(CancellationToken cancel)
    {
        for (; !Exit.IsCompleted; await Task.Delay(Poll, cancel))
        {
            var end = _signalled is null ? pod.Exit
                : await shell.StatesAsync() is ""
                    ? new(null) { Cause = _signalled } : null;
            if (end is not null)
            {
                _exit.TrySetResult(end);
                break;
            }
        }

        return await Exit;
    }

    public async Task<FaultEvidence> PauseAsync(CancellationToken cancel) =>
        $"{await HoldAsync(isHeld: true, cancel)} (stopped)";

    public async Task<FaultEvidence> ResumeAsync(CancellationToken cancel) => await HoldAsync(isHeld: false, cancel);

    public Task<string> LastLogLineAsync() => pod.LastLogLineAsync();

    /// <summary>Closes the shell. Call this only if the node is down or the cluster is shutting down.</summary>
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
        var states = await UntilAsync(IsReached, isHeld ? "STOP" : "CONT", cancel);
        var seen = "process state " + (states is "" ? "gone" : string.Join(", ", states.AsEnumerable()));
        return IsReached(states) ? seen
            : throw new NodeControlException(
                $"unexpected {seen} in {Where} after the node was {(isHeld ? "paused" : "resumed")}");

        bool IsReached(string now) => now.Length > 0 && now.All(state => (state == 'T') == isHeld);
    }

    /// <summary>
    /// Polls the process states until the condition holds or the timeout expires, and returns them. Resends the signal
    /// on each poll to reach newly forked children.
    /// </summary>
    private Task<string> UntilAsync(
        Func<string, bool> isReached, string? signal, CancellationToken cancel) =>
        TimeProvider.System.PollAsync(Poll, StateTimeout, cancel)
            .UntilAsync(() => shell.StatesAsync(signal), isReached);

    /// <summary>Waits for the Pod's status to settle, then reports the node's exit and its cause.</summary>
    private async Task JudgeAsync()
    {
        await Task.WhenAny(Exit, Task.Delay(Doubt));
        if (!Exit.IsCompleted && pod.Fate is { } fate
            && !(fate.MayLive && await answers()))
        {
            _exit.TrySetResult(
                (pod.Exit ?? new NodeEnd(null)) with { Cause = fate.Text, IsLost = fate.IsOfMachine });
        }
    }
}
