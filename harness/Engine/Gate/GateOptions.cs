using Testbed.Faults;
using Testbed.Harness.Runs;

namespace Testbed.Harness.Gate;

/// <summary>What a gate was asked for.</summary>
public sealed record GateOptions
{
    /// <summary>Arguments as typed.</summary>
    public IReadOnlyList<string> Argv { get; init; } = [];

    /// <summary>Path of a node program, or <c>git:REF</c>.</summary>
    public required string Baseline { get; init; }

    /// <summary>The same; null: the work tree as it is.</summary>
    public string? Candidate { get; init; }

    /// <summary>Time for counters and runs, builds not included.</summary>
    public long BudgetNanos { get; init; } = 600_000_000_000;

    /// <summary>Change of the runs' figures that matters, as a share.</summary>
    public double Allowed { get; init; } = 0.1;

    /// <summary>Rises of counters that are allowed, by their name.</summary>
    public IReadOnlyDictionary<string, double> AllowedCosts { get; init; } = new Dictionary<string, double>();

    /// <summary>Compares builds of two kinds.</summary>
    public bool Force { get; init; }

    /// <summary>Each run; program, seed and folder are the gate's business.</summary>
    public required RunOptions Run { get; init; }

    /// <summary>A file to which the result is added as Markdown; null: none.</summary>
    public string? SummaryFile { get; init; }

    /// <summary>Test-only: further arguments of the candidate's nodes.</summary>
    public IReadOnlyList<string> TestCandidate { get; init; } = [];

    /// <summary>
    /// True where runs say something even of two builds that are the same: of limits, or of a candidate that
    /// a test harms.
    /// </summary>
    internal bool AsksForRuns => !Run.Thresholds.IsEmpty || TestCandidate.Count > 0;

    /// <summary>
    /// What a gate's runs take when nothing else is said: short, because their number tells more than their
    /// length; reads and writes alike; no more load than two processors carry with ease, for what waits for a
    /// processor says little of a build; and a kill that takes no leader, whose loss some runs would feel in
    /// their p99 and others not. A run whose generator was late by more than usual met a busy machine, and is
    /// made again. Nodes are left alone for a moment only: nothing is measured then.
    /// </summary>
    public static RunOptions UsualRun { get; } = new()
    {
        Workload = "a",
        RatePerSecond = 1000,
        Records = 1000,
        WarmupNanos = 1_000_000_000,
        DurationNanos = 6_000_000_000,
        Faults = new FaultRequest { Kill = 1, KillRole = "follower" },
        MaxLagNanos = 25_000_000,
        QuietNanos = 200_000_000,
    };

    /// <summary>The same in words.</summary>
    public const string UsualWords = "workload a, 1000 records, 1000 operations/s for 6s after 1s, one kill";
}
