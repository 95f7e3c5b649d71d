using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Evaluation;

public enum HuntOutcome
{
    NoFinding,
    Finding,
    Interrupted,
    NoRunCounted,

    /// <summary>The store supports fault injection, but no conclusive run included a fault.</summary>
    NoFaultTested,

    /// <summary>A run was still in progress at the hunt's deadline, so its result is unknown.</summary>
    RunCutOff,

    /// <summary>A failure had to be confirmed by a rerun, but the hunt reached its deadline first.</summary>
    NotRepeated,

    /// <summary>A test of the battery applies to the store, but had no conclusive run.</summary>
    BatteryUnfinished,
}

public enum BatteryState
{
    Unfinished,
    Passed,
    Failed,

    /// <summary>The cluster does not support the test's fault, or the store need not survive it.</summary>
    Skipped,
}

/// <summary>The result of one of the fixed tests with which a hunt begins.</summary>
/// <param name="Remark">The reason for skipping the test, a limitation of a passed test, or the reason why the fault of
/// an unfinished test could not be injected.</param>
public sealed record BatteryResult(string Name, BatteryState State, string? Remark);

/// <summary>The findings and coverage of a hunt.</summary>
public sealed record HuntResult
{
    public required string Store { get; init; }

    public required ulong Seed { get; init; }

    public required TimeSpan Took { get; init; }

    public required HuntChoices Choices { get; init; }

    /// <summary>The faults, workloads and settings that were skipped, each with the reason.</summary>
    public required IReadOnlyList<(string Name, string Why)> Refused { get; init; }

    /// <summary>
    /// The conclusive runs, which either passed or produced a finding. Reruns of a failure are excluded.
    /// </summary>
    public required IReadOnlyList<HuntRow> Counted { get; init; }

    /// <summary>The inconclusive runs.</summary>
    public required IReadOnlyList<KeptRun> Uncounted { get; init; }

    /// <summary>Panics and failed assertions in the logs of nodes that kept running.</summary>
    public required IReadOnlyList<KeptRun> Alarms { get; init; }

    public required IReadOnlyList<BatteryResult> Battery { get; init; }

    public Learned Learned { get; init; } = new(null, null, null, 0, 0);

    public bool IsInterrupted { get; init; }

    /// <inheritdoc cref="HuntOutcome.RunCutOff"/>
    public bool WasRunCutOff { get; init; }

    /// <summary>A clause that explains why the initial trial failed, or null if it did not fail.</summary>
    public string? TrialFailure { get; init; }

    /// <summary>
    /// True if at least one fault type was available before the initial trial run excluded unusable types.
    /// </summary>
    public bool ExpectsFaults { get; init; }

    /// <summary>True if the search stopped at its first new finding.</summary>
    public bool EndedAtFinding { get; init; }

    public IReadOnlyList<ListedFinding> Findings { get; init; } = [];

    public IReadOnlyList<string> KnownButNotSeen { get; init; } = [];

    public IReadOnlyList<ListedFinding> In(FindingState state) => [.. Findings.Where(each => each.State == state)];

    public HuntOutcome Outcome => this switch
    {
        _ when In(FindingState.New).Count > 0 => HuntOutcome.Finding,
        { IsInterrupted: true } => HuntOutcome.Interrupted,
        _ when In(FindingState.Unconfirmed).Any(IsNotRepeated) => HuntOutcome.NotRepeated,
        { WasRunCutOff: true } => HuntOutcome.RunCutOff,
        { Counted: [] } => HuntOutcome.NoRunCounted,
        { ExpectsFaults: true } when Counted.All(run => run.Faults.Count == 0) => HuntOutcome.NoFaultTested,
        _ when Battery.Any(test => test.State == BatteryState.Unfinished) => HuntOutcome.BatteryUnfinished,
        _ => HuntOutcome.NoFinding,
    };

    private static bool IsNotRepeated(ListedFinding listed) =>
        listed.Finding.Recurrence.OfFirst is { Runs: 0, WereGivenUp: false };
}

/// <summary>The names of the clusters, workloads, client modes and faults available to a hunt.</summary>
public sealed record HuntChoices(
    IReadOnlyList<string> Clusters, IReadOnlyList<string> Workloads, IReadOnlyList<string> Clients,
    IReadOnlyList<string> Faults)
{
    public IReadOnlyList<string> Actions { get; init; } = [];

    /// <summary>The available setting values, such as <c>snapshot-count=100</c>.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    public IReadOnlyList<HuntPair> Pairs { get; init; } = [];
}

/// <summary>Two faults, each named like <c>kill:leader</c>. The second overlaps the first or follows it.</summary>
public sealed record HuntPair(string First, string Second, bool Overlaps);

/// <summary>
/// The measurements of the store that a hunt uses to schedule faults. A value is null if it could not be measured.
/// </summary>
/// <param name="Goodput">The closed-loop goodput in operations per second.</param>
/// <param name="LogLines">The number of distinct log line patterns that the nodes produced under load.</param>
/// <param name="FileEvents">The number of distinct sync, rename and removal events.</param>
public sealed record Learned(double? Goodput, long? FailoverNanos, long? RestartNanos, int LogLines, int FileEvents);

/// <summary>A run that is listed in the report for manual inspection, with the reason.</summary>
/// <param name="DirectoryPath">The run's directory, or null if its files were removed.</param>
public sealed record KeptRun(string Text, string? DirectoryPath);

public enum FindingState
{
    New,

    /// <summary>The user listed the finding in <c>--known</c>, so it does not fail the hunt.</summary>
    Known,

    /// <summary>The failure may have been caused by other load on the machine, and no rerun has confirmed it.</summary>
    Unconfirmed,
}

/// <param name="Runs">The number of search runs that showed the finding.</param>
public sealed record ListedFinding(Finding Finding, FindingState State, int Runs, string DirectoryPath);

/// <summary>The number of conclusive reruns of a failed run, and how many of them reproduced the failure.</summary>
/// <param name="WereGivenUp">True if the hunt stopped rerunning because further reruns were inconclusive.</param>
public sealed record Repeats(int Shown, int Runs, bool WereGivenUp);

/// <param name="Write">The newest write that the node holds, or null if it holds none.</param>
public sealed record LastWrite(string Node, HistoryOperation? Write);

/// <param name="OfFirst">The results of rerunning the original failed run.</param>
/// <param name="FirstFaults">The number of faults applied in the original failed run.</param>
public sealed record Recurrence(Repeats OfFirst, int FirstFaults, TimeSpan FoundAfter)
{
    /// <summary>The results of rerunning the minimized fault plan, or null if no fault could be removed.</summary>
    public Repeats? OfFewest { get; init; }

    /// <summary>True if shrinking finished, so no further fault could be removed.</summary>
    public bool IsSmallest { get; init; }
}

/// <param name="Seconds">The time in seconds since measurement began. Null for a line logged before that, and infinity
/// for a line collected after the run.</param>
public sealed record LogLine(string Node, double? Seconds, string Text);

/// <summary>A violated guarantee, a crash or an unresponsive store, with the details needed for a bug report.</summary>
/// <param name="Command">The command that reproduces the finding when run in its directory.</param>
public sealed record Finding(string Name, Cause Cause, RunData Run, Recurrence Recurrence, string Command)
{
    /// <summary>The crash or failed start, or null if the finding is about the store's responses.</summary>
    public Reaction? Stop { get; init; }

    /// <summary>The newest write on each replica. Empty unless the replicas differ.</summary>
    public IReadOnlyList<LastWrite> LastWrites { get; init; } = [];

    /// <summary>The operations that demonstrate the failure. Null if there are none, as for a crash.</summary>
    public Counterexample? Example { get; init; }

    /// <summary>The files and environment variables that the command needs but the directory lacks.</summary>
    public IReadOnlyList<string> Needs { get; init; } = [];

    public string? Install { get; init; }

    public IReadOnlyList<LogLine> Logs { get; init; } = [];
}
