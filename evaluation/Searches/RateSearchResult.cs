using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>The outcome of a run at one offered rate.</summary>
public enum RateResult
{
    Met = 0,
    Missed = 1,

    /// <summary>The load generator could not sustain the offered rate.</summary>
    Overloaded = 2,
}

/// <summary>One run in a rate search.</summary>
/// <param name="Rate">Operations offered per second.</param>
public sealed record RateRun(double Rate, RateResult Result, Summary Summary);

/// <summary>The results of a search for the highest rate that meets the thresholds.</summary>
public sealed record RateSearchResult
{
    /// <summary>The manifest of the first run. The other runs differ only in rate and seed.</summary>
    public required Manifest Manifest { get; init; }

    /// <summary>The thresholds as the user wrote them.</summary>
    public required IReadOnlyList<string> Asked { get; init; }

    /// <summary>The parsed thresholds applied to every run.</summary>
    public required IReadOnlyList<Threshold> Limits { get; init; }

    /// <summary>All usable runs, in execution order.</summary>
    public required IReadOnlyList<RateRun> Runs { get; init; }

    /// <summary>The highest rate that met all thresholds, or null if none did.</summary>
    public double? Met { get; init; }

    /// <summary>The lowest rate that missed a threshold, or null if none did.</summary>
    public double? Missed { get; init; }

    /// <summary>The reason why the search stopped early, or null if it completed.</summary>
    public string? Ended { get; init; }

    /// <summary>The command that repeats the search.</summary>
    public required string Again { get; init; }

    internal IReadOnlyList<string> Phases => [.. Limits.Select(threshold => threshold.Phase).Distinct()];
}
