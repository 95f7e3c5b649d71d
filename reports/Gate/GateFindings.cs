using System.Text.Json.Serialization;
using Testbed.Results;

namespace Testbed.Reports;

public enum GateVerdict
{
    /// <summary>Nothing says that the candidate is worse.</summary>
    Passed = 0,

    Regression = 1,

    /// <summary>The candidate looks worse, or the runs were too noisy, and the time is over.</summary>
    Undecided = 2,

    /// <summary>Wrong answers: no metric counts.</summary>
    Invalid = 3,

    /// <summary>The runs prove nothing.</summary>
    Void = 4,

    /// <summary>The candidate misses a threshold, whether or not it is worse than the baseline.</summary>
    Missed = 5,
}

/// <summary>One of the two builds.</summary>
/// <param name="Program">Path of the node program; empty: none was built, for there is nothing to compare.</param>
/// <param name="Kind">How it was compiled, in the word that manifests have for it; empty: none was.</param>
public sealed record GateBuild(string Name, string Program, string Kind)
{
    /// <summary>What the program that ran says it is: its version, or its commit. Null: nothing.</summary>
    public string? Version { get; init; }

    /// <summary>The program is removed when the gate ends.</summary>
    [JsonIgnore]
    public bool IsTemporary { get; init; }
}

public sealed record GateThreshold(string Limit, int Missed, int Runs)
{
    /// <summary>Most do: a single run may have met a busy moment.</summary>
    public bool IsMissed => 2 * Missed > Runs;
}

public sealed record GateFindings
{
    public required GateVerdict Verdict { get; init; }

    /// <summary>Why, where neither counters nor runs say it; null otherwise.</summary>
    public string? Reason { get; init; }

    public string Store { get; init; } = "";

    /// <summary>Size and durability of its clusters, in words.</summary>
    public string Setting { get; init; } = "";

    /// <summary>What the candidate is held against.</summary>
    public required GateBuild Baseline { get; init; }

    public required GateBuild Candidate { get; init; }

    /// <summary>Counters that differ.</summary>
    public IReadOnlyList<CostChange> Costs { get; init; } = [];

    /// <summary>What the candidate counted; null where nothing was compared.</summary>
    public CostSheet? Counted { get; init; }

    /// <summary>Why counters were not compared; null: they were.</summary>
    public string? NotCounted { get; init; }

    public required GateSeries Series { get; init; }

    /// <summary>Change that matters, as a share.</summary>
    public required double Allowed { get; init; }

    /// <summary>Runs that proved nothing and were made again.</summary>
    public int VoidRuns { get; init; }

    public required double Seconds { get; init; }

    /// <summary>How long it might have taken.</summary>
    public required double BudgetSeconds { get; init; }

    /// <summary>The same with the version that a run of one side has recorded.</summary>
    public GateFindings Ran(bool isBaseline, Manifest run)
    {
        string? version = RunWords.Version(run) ?? run.KnownNodeSource;
        return version is null ? this
            : isBaseline ? this with { Baseline = Baseline with { Version = version } }
            : this with { Candidate = Candidate with { Version = version } };
    }

    internal IReadOnlyList<MetricOutcome> Deciding => Series.Deciding;
}
