namespace Testbed.Harness.Clusters.Disks;

/// <summary>
/// Knows of the errors that a node gets only because of the filter, so that an exit after one of them is not taken
/// for the store's crash. It lasts through all lives of the node. From any thread.
/// </summary>
/// <param name="serves">False while the node starts.</param>
internal sealed class FilterErrors(Func<bool> serves, TimeProvider time)
{
    public const string Interrupted =
        "a signal interrupted a system call that was waiting for the harness, so it may have failed with EINTR; "
        + "install the store's signal handlers with SA_RESTART";

    public const string RefusedRing = "the harness blocked io_uring for the store, because power-off cannot track io_uring writes";

    /// <summary>A node that lives this long after an error has coped with it.</summary>
    public static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(3);

    // Runtimes catch these without SA_RESTART, but they come from a terminal or from the thread's own doing:
    // SIGINT to SIGFPE, SIGSEGV, SIGPIPE, SIGXFSZ and SIGSYS.
    private static readonly int[] NeverDuringCalls = [2, 3, 4, 5, 6, 7, 8, 11, 13, 25, 31];

    private readonly Lock _lock = new();

    // A bit for each signal whose latest handler lacks SA_RESTART. After any other, the kernel repeats the call.
    private ulong _interrupting;
    private long _withdrawn;
    private long? _interruptedAt;
    private (long At, bool WasStarting)? _refusal;

    // Some libraries ask for io_uring at each start and do without, which must not excuse a crash in recovery.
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

    /// <summary>To be told of each call. True: an earlier call may just have failed with <c>EINTR</c>.</summary>
    /// <param name="withdrawn">See <see cref="SyncListener.Withdrawn"/>.</param>
    public bool Observe(WaitingCall call, long withdrawn)
    {
        lock (_lock)
        {
            if (_refusal is { } refusal && serves())
            {
                _doesWithoutRing |= refusal.WasStarting || !IsRecent(refusal.At);
            }

            // Handlers end with an exec, as those of the shell that starts a node do.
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

    /// <summary>Why the filter may be the cause if the node has just ended; null: it is not.</summary>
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

    /// <summary>The kernel's <c>struct sigaction</c> begins with the handler and the flags.</summary>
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
