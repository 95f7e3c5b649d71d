using Testbed.Operations;

namespace Testbed.Faults;

/// <content>Faults in a node's disk, power supply, clocks and CPU.</content>
public static partial class FaultKinds
{
    private const double Milli = 1_000_000;
    private const double Second = 1_000 * Milli;

    // A count large enough to mean that every call fails.
    private const double EveryCall = 1_000_000;
    private const string NodeAdminClient = "a request to the node's admin service";
    private const string SyncFilter = "seccomp, or a built-in node's own fault injection";

    /// <summary>The delay of each sync, in nanoseconds.</summary>
    public static FaultArgument SyncDelay { get; } = Time("delay", "sync_ns", "20ms") with { Alone = 20 * Milli };

    /// <summary>The maximum number of syncs per second. Zero means unlimited.</summary>
    public static FaultArgument SyncRate { get; } = new()
    {
        Word = "rate",
        Placeholder = "SYNCS",
        Field = "syncs_per_second",
        Is = "a number of syncs per second from 1 to 100000, such as 50",
        Min = 1,
        Max = 100_000,
    };

    public static FaultArgument FailingWrites { get; } = Failing("writes");

    public static FaultArgument FailingSyncs { get; } = Failing("syncs");

    /// <summary>The period before the power loss during which no sync completes, in nanoseconds.</summary>
    public static FaultArgument Losing { get; } = Time("losing", "losing_ns", "200ms") with
    {
        Is = "a duration of at most 30s, such as 200ms", Default = 200 * Milli, Min = 0, Max = 30 * Second,
    };

    /// <summary>The percentage of unsynced sectors that reach the disk anyway.</summary>
    public static FaultArgument Tearing { get; } = Share("tearing") with
    {
        Is = "a percentage of sectors, such as 50%",
    };

    /// <summary>
    /// Treats a file name as durable only after its directory is synced, which is all that POSIX guarantees.
    /// </summary>
    public static FaultArgument Strict { get; } = new()
    {
        Word = "strict",
        Placeholder = "",
        Field = "strict",
        Is = "a flag that takes no value",
        Min = 0,
        Max = 1,
    };

    /// <summary>The wall clock offset, in nanoseconds. A negative value sets the clock back.</summary>
    public static FaultArgument Ahead { get; } = Time("by", "ahead_ns", "10s") with
    {
        Reads = Signed(FaultAmounts.Time),
        Is = "an offset of at most 720h, such as 10s, or -10s to set the clock back",
        Alone = 10 * Second,
        Min = -720 * 3600 * Second,
        Max = 720 * 3600 * Second,
    };

    /// <summary>The clock drift, in percent. A negative value slows the clocks down.</summary>
    public static FaultArgument Drift { get; } = new()
    {
        Word = "drift",
        Reads = Signed(ShareText.Percent),
        Writes = ShareText.PercentText,
        Doubt = ShareText.Doubt,
        Placeholder = "PERCENT",
        Field = "drift_percent",
        Is = "a number from -50 to 50, such as 5",
        Min = -50,
        Max = 50,
    };

    /// <summary>The fraction of a CPU that a starved node gets.</summary>
    public static FaultArgument ShareLeft { get; } = new()
    {
        Word = "to",
        Reads = ShareText.Share,
        Placeholder = "SHARE",
        Field = "share",
        Is = "a fraction of a CPU from 0.05 to 0.9, such as 0.2 or 20%",
        Default = 0.2,
        Min = 0.05,
        Max = 0.9,
    };

    public static FaultKind SlowDisk { get; } = new()
    {
        Name = "slow-disk",
        Does = "each sync takes `delay TIME` longer (20 ms by default), or syncs per second are limited "
            + "(`rate SYNCS`)",
        Means = SyncFilter,
        Evidence = "sync latency before and during the fault, compared with the requested delay",
        Undo = "the delay is removed; the number of delayed syncs is recorded",
        Word = "on a slow disk",
        Fate = NodeFate.Answers,
        Arguments = [SyncDelay, SyncRate],
        MinLevel = Durability.Fsync,
    };

    public static FaultKind DiskError { get; } = new()
    {
        Name = "disk-error",
        Does = "all syncs fail with EIO, or only the next N (`syncs N`); on built-in nodes, writes can fail "
            + "too (`writes N`)",
        Means = SyncFilter,
        Evidence = "the number of failed syncs, whether the node exited, and its last log line",
        Undo = "the node is killed if still running, then restarted; its startup time is recorded",
        Word = "on a failing disk",
        Fate = NodeFate.Ends,
        Arguments = [FailingWrites, FailingSyncs],
        Harm = DataHarm.Damages,
        MinLevel = Durability.Os,
    };

    /// <summary>Simulates a power failure, which kills the node and discards its unsynced data.</summary>
    public static FaultKind PowerOff { get; } = new()
    {
        Name = "power-off",
        Does = "the node's machine loses power: no sync completes for `losing TIME` (200 ms by default), then the "
            + "node is killed and loses all unsynced data, except `tearing PERCENT` of the sectors; with `strict`, "
            + "syncing a file does not persist its directory entry",
        Means = SyncFilter + "; SIGKILL",
        Evidence = "the unsynced files and bytes that were discarded, the number of blocked syncs, and exit code 137",
        Undo = "the node is restarted; its startup time is recorded",
        Word = "without power",
        Fate = NodeFate.Ends,
        StopsAtOnce = true,
        Arguments = [Losing, Tearing, Strict],
        MinLevel = Durability.Os,
        SurvivedAt = Durability.Fsync,
        Harm = DataHarm.DropsUnsynced,
        Untested = "A power-off tests one of the states that a disk may be left in. The other states, and a disk that "
            + "loses synced data, were not tested.",
    };

    public static FaultKind Clock { get; } = new()
    {
        Name = "clock",
        Does = "the node's wall clock jumps `by TIME` (10 s by default, `by -10s` goes back) and jumps back at "
            + "the end, or its clocks run faster or slower (`drift PERCENT`)",
        Means = NodeAdminClient,
        Evidence = "measured versus requested offset and drift",
        Undo = "clock restored, confirmed by measurement",
        Word = "with a wrong clock",
        Fate = NodeFate.Answers,
        Arguments = [Ahead, Drift],
        Untested = "Clock faults affected only the nodes' own logic, not the operating system's clock.",
    };

    /// <summary>Limits a node's CPU time. Works for any process, without a CPU quota.</summary>
    public static FaultKind Starve { get; } = new()
    {
        Name = "starve",
        Does = "the node gets only a fraction of a CPU (`to SHARE`, 0.2 by default): it is repeatedly suspended "
            + "and resumed",
        Means = "alternating SIGSTOP and SIGCONT (not on Windows); containers: CPU quota",
        Evidence = "the measured and requested fraction of time that the process ran; in containers, CPU throttling reported by the kernel",
        Undo = "SIGCONT, confirmed by the process state; in containers, the CPU quota is removed",
        Word = "starved",
        Fate = NodeFate.Answers,
        Arguments = [ShareLeft],
    };

    /// <summary>
    /// Returns true if a disk error requires failing writes, and cannot be injected by failing syncs alone.
    /// </summary>
    public static bool FailsWrites(PlannedFault fault) => fault[FailingWrites] > 0 && fault[FailingSyncs] < EveryCall;

    private static FaultKind[] Within => [SlowDisk, DiskError, PowerOff, Clock, Starve];

    private static FaultArgument Time(string word, string field, string example) => new()
    {
        Word = word,
        Reads = FaultAmounts.Time,
        Writes = FaultAmounts.TimeText,
        Placeholder = "TIME",
        Field = field,
        Is = $"a duration from 1ms to 10s, such as {example}",
        Min = Milli,
        Max = 10 * Second,
    };

    private static FaultArgument Failing(string calls) => new()
    {
        Word = calls,
        Placeholder = "N",
        Field = "failing_" + calls,
        Is = $"a number of {calls} from 1 to 1000000, such as 1",
        Alone = EveryCall,
        Min = 1,
        Max = EveryCall,
    };

    private static Func<string, double?> Signed(Func<string, double?> reads) =>
        text => text.StartsWith('-') ? -reads(text[1..]) : reads(text);
}
