using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Reports;

public enum HuntOutcome
{
    NoFinding,
    Finding,
    Interrupted,
    NoRunCounted,

    /// <summary>The store can be given faults, but only runs without any counted.</summary>
    NoFaultTested,

    /// <summary>A run had not ended at the hunt's deadline, so what it showed is not known.</summary>
    RunCutOff,

    /// <summary>A failure needs a repeat to count, and the hunt's deadline left no time for one.</summary>
    NotRepeated,

    /// <summary>The only faults that counted were those that measure failover and restart times.</summary>
    OnlyMeasured,
}

/// <summary>What a hunt found, and what it tried.</summary>
public sealed record HuntResult
{
    public required string Store { get; init; }

    public required ulong Seed { get; init; }

    public required TimeSpan Took { get; init; }

    public required HuntChoices Choices { get; init; }

    /// <summary>What the store could not be given, and why.</summary>
    public required IReadOnlyList<(string Name, string Why)> Refused { get; init; }

    /// <summary>The runs that passed, and those that showed a finding. Repeats are not among them.</summary>
    public required IReadOnlyList<HuntRow> Counted { get; init; }

    /// <summary>The runs that proved nothing.</summary>
    public required IReadOnlyList<KeptRun> Uncounted { get; init; }

    /// <summary>Panics and failed assertions in the logs of nodes that lived on.</summary>
    public required IReadOnlyList<KeptRun> Alarms { get; init; }

    public Learned Learned { get; init; } = new(null, null, null, 0, 0);

    public bool IsInterrupted { get; init; }

    /// <inheritdoc cref="HuntOutcome.RunCutOff"/>
    public bool WasRunCutOff { get; init; }

    /// <summary>What ended the trial before the first run, as a clause; null: nothing did.</summary>
    public string? TrialFailure { get; init; }

    /// <summary>Before the trial, there were faults that the store could be given.</summary>
    public bool ExpectsFaults { get; init; }

    /// <summary>The search ended at its first new finding.</summary>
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
        { ExpectsFaults: true } when Counted.All(run => run.IsTimingRun || run.Faults.Count == 0) =>
            HuntOutcome.OnlyMeasured,
        _ => HuntOutcome.NoFinding,
    };

    private static bool IsNotRepeated(ListedFinding listed) =>
        listed.Finding.Recurrence.OfFirst is { Runs: 0, WereGivenUp: false };
}

/// <summary>All that a hunt could choose from for its store.</summary>
public sealed record HuntChoices(
    IReadOnlyList<string> Clusters, IReadOnlyList<string> Workloads, IReadOnlyList<string> Clients,
    IReadOnlyList<string> Faults)
{
    public IReadOnlyList<string> Actions { get; init; } = [];

    /// <summary>Such as <c>snapshot-count=100</c>.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];
}

/// <summary>What a hunt has learned of its store, and paced its faults by. Null: it could not be learned.</summary>
/// <param name="Goodput">Operations a second in a closed loop.</param>
/// <param name="LogLines">Kinds of lines that the nodes logged under load.</param>
/// <param name="FileEvents">Kinds of syncs, renames and removals.</param>
public sealed record Learned(double? Goodput, long? FailoverNanos, long? RestartNanos, int LogLines, int FileEvents);

/// <summary>A run that a reader may want to look at, and why.</summary>
/// <param name="DirectoryPath">Null: its files were removed.</param>
public sealed record KeptRun(string Text, string? DirectoryPath);

public enum FindingState
{
    New,

    /// <summary>The user has named it, so it does not fail the hunt.</summary>
    Known,

    /// <summary>A busy machine can cause it, and no repeat has confirmed it.</summary>
    Unconfirmed,
}

/// <param name="Runs">The runs of the search that showed it.</param>
public sealed record ListedFinding(Finding Finding, FindingState State, int Runs, string DirectoryPath);

/// <summary>How many of the repeats that proved something showed the same again.</summary>
/// <param name="WereGivenUp">Further repeats proved nothing.</param>
public sealed record Repeats(int Shown, int Runs, bool WereGivenUp);

/// <param name="Write">Null: the node holds no value.</param>
public sealed record LastWrite(string Node, HistoryOperation? Write);

/// <param name="OfFirst">The repeats of the run that showed the failure first.</param>
/// <param name="FirstFaults">The faults that were applied in that run.</param>
public sealed record Recurrence(Repeats OfFirst, int FirstFaults, TimeSpan FoundAfter)
{
    /// <summary>The repeats with the fewest faults; null: no fault could be left out.</summary>
    public Repeats? OfFewest { get; init; }

    /// <summary>Leaving out any more faults was tried.</summary>
    public bool IsSmallest { get; init; }
}

/// <param name="Seconds">On the report's clock; null: before it began; infinite: after the run.</param>
public sealed record LogLine(string Node, double? Seconds, string Text);

/// <summary>A broken promise, a crash or a store that answers no more, as a maintainer is told of it.</summary>
/// <param name="Command">Shows it again from the finding's directory.</param>
public sealed record Finding(string Name, Cause Cause, RunData Run, Recurrence Recurrence, string Command)
{
    /// <summary>The crash or failed start that it is about; null: it is about answers.</summary>
    public Reaction? Stop { get; init; }

    /// <summary>Empty unless replicas differ.</summary>
    public IReadOnlyList<LastWrite> LastWrites { get; init; } = [];

    /// <summary>Null where no operations show it, as for a crash.</summary>
    public Counterexample? Example { get; init; }

    /// <summary>What the command needs and the directory does not hold.</summary>
    public IReadOnlyList<string> Needs { get; init; } = [];

    public string? Install { get; init; }

    public IReadOnlyList<LogLine> Logs { get; init; } = [];
}
