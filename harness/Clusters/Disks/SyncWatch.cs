using System.Collections.Concurrent;
using System.Diagnostics;
using Testbed.Faults;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>Specifies how a node's syncs are handled. By default they pass through unchanged.</summary>
/// <param name="Delay">The delay before each sync.</param>
/// <param name="Gap">The minimum interval between syncs.</param>
/// <param name="Failing">The number of upcoming syncs to fail.</param>
/// <param name="Holds">True to block every call that could make data durable.</param>
internal readonly record struct SyncRule(
    TimeSpan Delay = default, TimeSpan Gap = default, long Failing = 0, bool Holds = false);

/// <summary>A node's sync counters across all restarts. <c>Took</c> is the total duration of the timed syncs.</summary>
internal readonly record struct SyncCounts(long Delayed, long Failed, long Held, long Timed, TimeSpan Took)
{
    public TimeSpan? Mean => Timed == 0 ? null : Took / Timed;

    public SyncCounts Since(SyncCounts before) => new(
        Delayed - before.Delayed, Failed - before.Failed, Held - before.Held, Timed - before.Timed, Took - before.Took);
}

/// <summary>
/// Applies a <see cref="SyncRule"/> to one node's syncs, and measures them. Uses dedicated threads, because a sync must
/// not wait for the thread pool that generates the load. Thread-safe.
/// </summary>
/// <param name="tally">Records the syncs made while the node is serving.</param>
/// <param name="serves">Returns true while the node is serving, and false during startup.</param>
/// <param name="disk">Receives all of the node's file operations. Null if no power failure is planned.</param>
internal sealed class SyncWatch(int node, SyncTally tally, Func<bool> serves, NodeDisk? disk)
{
    // The kernel does not report when a passed-through call completes. To time a sync, the harness performs it itself,
    // which costs a thread switch. So when syncs come in quick succession, only every seventh is timed.
    private const int TimedOneIn = 7;
    private static readonly TimeSpan QuickSuccession = TimeSpan.FromMilliseconds(10);

    // How often to check for a change to the SyncRule while system calls are blocked.
    private const int LookMillis = 5;
    private const int HoldMillis = 1;
    private const int StandardError = 2;

    private readonly Lock _lock = new();
    private SyncRule _rule;
    private SyncCounts _counts;
    private long _passed;
    private long _lastPassed;
    private volatile bool _isTiming;

    public SyncRule Rule
    {
        set
        {
            lock (_lock)
            {
                _rule = value;
            }
        }
    }

    public SyncCounts Counts
    {
        get
        {
            lock (_lock)
            {
                return _counts;
            }
        }
    }

    public NodeDisk? Disk => disk;

    public FilterErrors Errors { get; } = new(serves, TimeProvider.System);

    /// <summary>The system calls that the node's filter must intercept.</summary>
    public IReadOnlyList<WatchedCall> Calls => this switch
    {
        { Disk: not null } => WatchedCall.SyncsAndChanges,
        { Raise: not null } => WatchedCall.SyncsAndNames,
        _ => WatchedCall.Syncs,
    };

    /// <summary>
    /// Called before each sync, rename and deletion, which blocks until the returned task completes. Null if no fault
    /// is triggered by such events.
    /// </summary>
    public Func<ClusterEvent, Task>? Raise { get; init; }

    /// <summary>The tracking state for the node's most recently started process.</summary>
    public WatchedLife Life { get; private set; } = new("", "");

    /// <summary>Starts a process under the seccomp filter. Throws <see cref="IOException"/> on failure.</summary>
    /// <param name="redirect">Handles the node's connect calls. They share this listener, because a process can have
    /// only one.</param>
    public Process? Start(ProcessStartInfo info, string directory, ConnectRedirect? redirect = null)
    {
        var life = new WatchedLife(directory, Linux.RealPath(directory)) { Redirect = redirect };
        var calls = redirect is null ? Calls : Calls.Append(WatchedCall.Connect);
        disk?.Mount(directory);
        return SyncFilter.Around(calls, listener => Listen(listener, life), () => Process.Start(info));
    }

    /// <summary>
    /// Starts a process that is not part of the node but may change its files, such as a sidecar or an action's
    /// command. Its file operations are tracked, but faults do not apply to it. Throws <see cref="IOException"/> on
    /// failure.
    /// </summary>
    public Process? StartBeside(ProcessStartInfo info)
    {
        if (disk is null || Life.Directory.Length == 0)
        {
            return Process.Start(info);
        }

        var beside = new SyncWatch(node, new SyncTally(), serves: () => false, disk);
        var life = Life.OfAnotherProcess();
        return SyncFilter.Around(Calls, listener => beside.Listen(listener, life), () => Process.Start(info));
    }

    /// <summary>
    /// Handles calls on a background thread until all filtered processes exit, then closes the listener.
    /// </summary>
    public void Listen(SyncListener listener, WatchedLife life)
    {
        Life = life;
        Errors.BeginLife();
        new Thread(() => Serve(listener, life)) { IsBackground = true, Name = "testbed syncs" }.Start();
    }

    private void Serve(SyncListener listener, WatchedLife life)
    {
        using var owned = listener;
        using var timed = new BlockingCollection<WaitingCall>();
        var timer = new Thread(() => Time(listener, timed)) { IsBackground = true, Name = "testbed sync timer" };
        timer.Start();
        var waiting = new Queue<WaitingSync>();
        List<HeldCall> held = [];
        var waitMillis = Timeout.Infinite;
        while (true)
        {
            var call = TakeReleased(listener, held);
            if (call is null)
            {
                if (!listener.TryTake(held.Count > 0 ? HoldMillis : waitMillis, out call))
                {
                    break;
                }

                if (call is not null && Errors.Observe(call, listener.Withdrawn))
                {
                    tally.Note(FilterErrors.Interrupted);
                }

                if (call is not null && HoldFor(listener, call, life) is { IsCompleted: false } hold)
                {
                    held.Add(new HeldCall(call, hold));
                    continue;
                }
            }

            var sync = call is null ? null : Receive(listener, call, life);
            lock (_lock)
            {
                if (sync is not null)
                {
                    waiting.Enqueue(sync);
                }

                waitMillis = Timeout.Infinite;
                while (waiting.TryPeek(out var first) && (waitMillis = MillisUntilDue(first.Call)) == 0)
                {
                    waitMillis = Timeout.Infinite;
                    Answer(listener, waiting.Dequeue(), hasWaited: first.Call != call, timed);
                }

                if (sync is not null && _rule.Holds)
                {
                    _counts = _counts with { Held = _counts.Held + 1 };
                    disk?.Hold(sync.Events);
                }
            }
        }

        timed.CompleteAdding();
        timer.Join();
    }

    /// <summary>
    /// Raises the fault trigger event for a system call, if there is one. The returned task completes when the call may
    /// proceed.
    /// </summary>
    private Task HoldFor(SyncListener listener, WaitingCall call, WatchedLife life)
    {
        var mayBeEvent = call.IsSync || call.Call.Kind is CallKind.Rename or CallKind.Removal;
        if (Raise is null || !mayBeEvent || Decode(listener, call, life) is not [var first, ..]
            || first.AsEvent() is not { } seen)
        {
            return Task.CompletedTask;
        }

        tally.Count(seen);
        return Raise(seen);
    }

    /// <summary>
    /// Removes and returns a held call that may now proceed. Returns null if there is none or its caller was killed.
    /// </summary>
    private static WaitingCall? TakeReleased(SyncListener listener, List<HeldCall> held)
    {
        if (held.Find(each => each.Hold.IsCompleted) is not { } released)
        {
            return null;
        }

        held.Remove(released);
        return listener.StillWaits(released.Call) ? released.Call : null;
    }

    /// <summary>
    /// Processes an intercepted system call. If the call makes data durable, returns it so that the current
    /// <c>SyncRule</c> can be applied. Otherwise responds to the call immediately and returns null.
    /// </summary>
    private WaitingSync? Receive(SyncListener listener, WaitingCall call, WatchedLife life)
    {
        if (call.Call.Kind == CallKind.Connect)
        {
            life.Redirect!.Answer(listener, call);
            return null;
        }

        if (call.Call.Kind == CallKind.Ring && disk is not null)
        {
            Errors.NoteRefusedRing();
            tally.Note(FilterErrors.RefusedRing);
            listener.Answer(call, Linux.NoSuchCall);
            return null;
        }

        if (call.Call.Kind is CallKind.Ring or CallKind.Bypass)
        {
            life.Bypass = call.Call.Name;
            tally.Uncounted = call.Call.Name;
            disk?.GiveUp($"uses {life.Bypass}, which can make data durable without a visible sync; turn that off in its settings");
        }

        disk?.EndWriteOf(call.Thread);
        var events = Decode(listener, call, life);
        var writesThrough = !call.IsSync && events is [{ Action: DiskAction.WriteThrough }];

        // Without a disk model, writes are not intercepted, so O_DSYNC shows only when a file is opened. The filter
        // cannot test the flags of openat2. Unreadable flags may include O_DSYNC.
        var opensThrough = disk is null && call.Call.Kind == CallKind.Open
            && (new CallDecoder(node, life, call).OpenFlags() & Linux.DataSync) != 0;
        if (writesThrough || opensThrough)
        {
            life.MayWriteThrough = true;
            tally.Uncounted = "O_SYNC";
        }

        if (!call.IsSync && !writesThrough)
        {
            disk?.Apply(events);
            listener.Pass(call);
            return null;
        }

        // Ignore harmless syncs outside the data directory: output streams, parent directories, and pid files during
        // startup.
        var isOutput = call.Has(Parameter.Descriptor) && call.Descriptor <= StandardError;
        if (events is [{ Path: null, File.Kind: FileKind.Regular, Action: not DiskAction.SyncAll } outside, ..]
            && !isOutput && serves())
        {
            life.Outside ??= outside.FullPath;
        }

        return new WaitingSync(call, events);
    }

    private IReadOnlyList<DiskEvent> Decode(SyncListener listener, WaitingCall call, WatchedLife life)
    {
        try
        {
            return new CallDecoder(node, life, call).Decode();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (listener.StillWaits(call))
            {
                disk?.GiveUp(e);
            }

            return [];
        }
    }

    private int MillisUntilDue(WaitingCall call)
    {
        var left = !call.IsSync ? 0 : Math.Max(
            (_rule.Delay - Stopwatch.GetElapsedTime(call.Since)).TotalMilliseconds,
            (_rule.Gap - Stopwatch.GetElapsedTime(_lastPassed)).TotalMilliseconds);
        return _rule.Holds ? LookMillis : (int)Math.Clamp(Math.Ceiling(left), 0, LookMillis);
    }

    private void Answer(SyncListener listener, WaitingSync sync, bool hasWaited, BlockingCollection<WaitingCall> timed)
    {
        var call = sync.Call;
        if (hasWaited && !listener.StillWaits(call))
        {
            return;
        }

        if (call.IsSync && _rule.Failing > 0)
        {
            _rule = _rule with { Failing = _rule.Failing - 1 };
            _counts = _counts with { Failed = _counts.Failed + 1 };
            listener.Answer(call, Linux.IOError);
            return;
        }

        disk?.Apply(sync.Events);
        if (!call.IsSync)
        {
            listener.Pass(call);
            return;
        }

        var isSampled = ++_passed % TimedOneIn == 0 || hasWaited
            || Stopwatch.GetElapsedTime(_lastPassed) > QuickSuccession;
        _lastPassed = Stopwatch.GetTimestamp();
        _counts = _counts with { Delayed = _counts.Delayed + (hasWaited ? 1 : 0) };
        if (serves())
        {
            tally.Count();
        }

        if (sync.CanBeTimed && isSampled && !_isTiming && serves())
        {
            _isTiming = true;
            timed.Add(call);
        }
        else
        {
            listener.Pass(call);
        }
    }

    private void Time(SyncListener listener, BlockingCollection<WaitingCall> timed)
    {
        foreach (var call in timed.GetConsumingEnumerable())
        {
            var error = SyncInPlaceOf(call);
            _isTiming = false;
            if (error is null)
            {
                listener.Pass(call);
                continue;
            }

            var took = Stopwatch.GetElapsedTime(call.Since);
            listener.Answer(call, error.Value);
            tally.Time(took);
            lock (_lock)
            {
                _counts = _counts with { Timed = _counts.Timed + 1, Took = _counts.Took + took };
            }
        }
    }

    /// <summary>
    /// Performs the sync on the caller's behalf. Returns the errno, 0 on success, or null if the file cannot be opened.
    /// </summary>
    private static int? SyncInPlaceOf(WaitingCall call)
    {
        try
        {
            using var file = Linux.Open(call.Link, followsLink: true);
            return file is null ? null : Linux.Sync(file, dataOnly: call.Call.Kind == CallKind.DataSync);
        }
        catch (IOException)
        {
            return null;
        }
    }

    private sealed record HeldCall(WaitingCall Call, Task Hold);

    private sealed record WaitingSync(WaitingCall Call, IReadOnlyList<DiskEvent> Events)
    {
        /// <summary>True if the harness can perform this sync on the caller's behalf.</summary>
        public bool CanBeTimed =>
            Call.Call.Kind is CallKind.FileSync or CallKind.DataSync && Events is [{ Path: not null }];
    }
}
