using Testbed.Results;

namespace Testbed.Reports;

/// <param name="Took">Until the first finding, if there is one.</param>
/// <param name="Refused">What the store could not be given, and why.</param>
public sealed record HuntResult(
    string Store, ulong Seed, TimeSpan Took, IReadOnlyList<HuntRow> Runs,
    IReadOnlyList<(string Name, string Why)> Refused)
{
    public bool IsInterrupted { get; init; }

    public Finding? Finding { get; init; }
}

/// <summary>What is remembered of one run of a hunt, which may make thousands.</summary>
/// <param name="Faults">The kinds that took effect.</param>
/// <param name="Said">Its verdict with the reason.</param>
public sealed record HuntRow(
    string Cluster, string Workload, string Clients, IReadOnlyList<string> Faults, long Operations, VerdictKind Verdict,
    string Said)
{
    /// <summary>It passed, or is the finding.</summary>
    public bool Counts { get; init; }

    /// <summary>The directory of one that does not count; null: it was removed.</summary>
    public string? KeptAt { get; init; }
}

/// <summary>How often repeats of a run showed the same again.</summary>
/// <param name="FirstFaults">The faults of the run that showed it first.</param>
public sealed record Recurrence(int Shown, int Runs, int FirstFaults, TimeSpan FoundAfter)
{
    /// <summary>Leaving out any more faults was tried.</summary>
    public bool IsSmallest { get; init; }
}

/// <param name="Seconds">On the report's clock; null: before it began; infinite: after the run.</param>
public sealed record LogLine(string Node, double? Seconds, string Text);

/// <summary>A broken promise or a crash, as a maintainer is told of it.</summary>
/// <param name="Command">Shows it again from the finding's directory.</param>
public sealed record Finding(RunData Run, Recurrence Often, string Command)
{
    /// <summary>Null where no operations show it, as for a crash.</summary>
    public Counterexample? Example { get; init; }

    /// <summary>What the command needs and the directory does not hold.</summary>
    public IReadOnlyList<string> Needs { get; init; } = [];

    public string? Install { get; init; }

    public IReadOnlyList<LogLine> Logs { get; init; } = [];
}
