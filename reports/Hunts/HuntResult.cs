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
}

/// <summary>What a hunt found, and what it tried.</summary>
public sealed record HuntResult
{
    public required string Store { get; init; }

    public required ulong Seed { get; init; }

    /// <summary>Until the first finding, if there is one.</summary>
    public required TimeSpan Took { get; init; }

    public required HuntChoices Choices { get; init; }

    /// <summary>What the store could not be given, and why.</summary>
    public required IReadOnlyList<(string Name, string Why)> Refused { get; init; }

    /// <summary>The runs that passed, and the one that first showed the finding.</summary>
    public required IReadOnlyList<HuntRow> Counted { get; init; }

    /// <summary>The runs that proved nothing.</summary>
    public required IReadOnlyList<KeptRun> Uncounted { get; init; }

    /// <summary>Failures that a busy machine can cause, and that no repeat showed.</summary>
    public required IReadOnlyList<KeptRun> Unconfirmed { get; init; }

    /// <summary>Panics and failed assertions in the logs of nodes that lived on.</summary>
    public required IReadOnlyList<KeptRun> Alarms { get; init; }

    public Learned Learned { get; init; } = new(null, null, null, 0, 0);

    public bool IsInterrupted { get; init; }

    public Finding? Finding { get; init; }

    public HuntOutcome Outcome => this switch
    {
        { Finding: not null } => HuntOutcome.Finding,
        { IsInterrupted: true } => HuntOutcome.Interrupted,
        { Counted: [] } => HuntOutcome.NoRunCounted,
        { Choices.Faults.Count: > 0 } when Counted.All(run => run.Faults.Count == 0) => HuntOutcome.NoFaultTested,
        _ => HuntOutcome.NoFinding,
    };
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

/// <summary>How often repeats of a run showed the same again.</summary>
/// <param name="FirstFaults">The faults of the run that showed it first.</param>
public sealed record Recurrence(int Shown, int Runs, int FirstFaults, TimeSpan FoundAfter)
{
    /// <summary>Leaving out any more faults was tried.</summary>
    public bool IsSmallest { get; init; }
}

/// <param name="Seconds">On the report's clock; null: before it began; infinite: after the run.</param>
public sealed record LogLine(string Node, double? Seconds, string Text);

/// <summary>A broken promise, a crash or a store that answers no more, as a maintainer is told of it.</summary>
/// <param name="Command">Shows it again from the finding's directory.</param>
public sealed record Finding(RunData Run, Recurrence Recurrence, string Command)
{
    /// <summary>Null where no operations show it, as for a crash.</summary>
    public Counterexample? Example { get; init; }

    /// <summary>What the command needs and the directory does not hold.</summary>
    public IReadOnlyList<string> Needs { get; init; } = [];

    public string? Install { get; init; }

    public IReadOnlyList<LogLine> Logs { get; init; } = [];
}
