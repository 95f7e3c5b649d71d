namespace Testbed.Harness.Clusters.Disks;

/// <summary>
/// Tracks errors that the seccomp filter itself causes in a node, so that a resulting exit is not blamed on the store.
/// The same instance is used across restarts of the node. Thread-safe.
/// </summary>
/// <param name="serves">Returns true while the node is serving, and false during startup.</param>
internal sealed class FilterErrors(Func<bool> serves, TimeProvider time)
{
    public const string Interrupted =
        "a signal interrupted a system call that was waiting for the harness, so it may have failed with EINTR; "
        + "install the store's signal handlers with SA_RESTART";

    public const string RefusedRing = "the harness blocked io_uring for the store, because power-off cannot track io_uring writes";

    /// <summary>A node that survives an error for this long is assumed to have handled it.</summary>
    public static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(3);

    // Runtimes handle these signals without SA_RESTART, but they are ignored here because only a terminal or the thread
    // itself raises them: SIGINT to SIGFPE, SIGSEGV, SIGPIPE, SIGXFSZ and SIGSYS.
    private static readonly int[] NeverDuringCalls = [2, 3, 4, 5, 6, 7, 8, 11, 13, 25, 31];

    private readonly Lock _lock = new();

    // The mask of signals whose handler lacks SA_RESTART. After any other signal, the kernel restarts the call.
    private ulong _interrupting;
    private long _withdrawn;
    private long? _interruptedAt;
    private (long At, bool WasStarting)? _refusal;

    // True once the node has shown that it works without io_uring. Some libraries probe for io_uring at every start and
    // then fall back, so a later crash during recovery must not be blamed on the blocked probe.
    private bool _doesWithoutRing;

    public void BeginLife()
    {
        lock (_lock)
        {
            _interrupting = 0;
            _withdrawn = 0;
            _interruptedAt = null;
            _refusal = null;
        }
    }

    public void NoteRefusedRing()
    {
        lock (_lock)
        {
            _refusal ??= (time.GetTimestamp(), !serves());
        }
    }

    /// <summary>
    /// Records an intercepted system call, and must be called for every one. Returns true if a signal may have just
    /// caused an earlier call to fail with <c>EINTR</c>.
    /// </summary>
    /// <param name="withdrawn">See <see cref="SyncListener.Withdrawn"/>.</param>
    public bool Observe(WaitingCall call, long withdrawn)
    {
        lock (_lock)
        {
            if (_refusal is { } refusal && serves())
            {
                _doesWithoutRing |= refusal.WasStarting || !IsRecent(refusal.At);
            }

            // Check which signal handlers are installed now, because exec (for example by a wrapper shell) resets them.
            var mayHaveFailed = withdrawn > _withdrawn
                && (new Caller(call.Thread).CaughtSignals() & _interrupting) != 0;
            _withdrawn = withdrawn;
            if (mayHaveFailed)
            {
                _interruptedAt = time.GetTimestamp();
            }

            if (call.Call.Kind == CallKind.SignalAction)
            {
                NoteHandler(call);
            }

            return mayHaveFailed;
        }
    }

    /// <summary>
    /// Explains how the filter may have caused the node's recent exit, or returns null if it did not.
    /// </summary>
    public string? ExplainExit()
    {
        lock (_lock)
        {
            if (_interruptedAt is { } interrupted && IsRecent(interrupted))
            {
                return Interrupted;
            }

            var wasRefused = _refusal is { } refusal && (refusal.WasStarting || IsRecent(refusal.At));
            return wasRefused && !_doesWithoutRing ? RefusedRing : null;
        }
    }

    private bool IsRecent(long timestamp) => time.GetElapsedTime(timestamp) < Aftermath;

    /// <summary>
    /// Records whether a new signal handler has SA_RESTART. The kernel's <c>struct sigaction</c> begins with the
    /// handler and the flags.
    /// </summary>
    private void NoteHandler(WaitingCall call)
    {
        const long Ignore = 1, Restart = 0x10000000;
        var caller = new Caller(call.Thread);
        var signal = (int)call[Parameter.Signal];
        var action = call[Parameter.Address];
        if (action == 0 || NeverDuringCalls.Contains(signal) || caller.NumberAt(action) is not > Ignore)
        {
            return;
        }

        var bit = 1UL << (signal - 1);
        var restarts = (caller.NumberAt(action + sizeof(long)) & Restart) != 0;
        _interrupting = restarts ? _interrupting & ~bit : _interrupting | bit;
    }
}
