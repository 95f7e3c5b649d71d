using System.Text.Json.Serialization;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>The baseline or candidate build.</summary>
/// <param name="Program">The path of the node program. Empty if nothing was built because there is nothing to
/// compare.</param>
/// <param name="Kind">The compilation mode, as named in manifests. Empty if nothing was compiled.</param>
public sealed record GateBuild(string Name, string Program, string Kind)
{
    /// <summary>The version or commit that the program reported, or null if it reported neither.</summary>
    public string? Version { get; init; }

    /// <summary>
    /// The commit that was built, with the suffix <c>.changed</c> if the work tree differs from it. Null if the user
    /// gave a program or an image.
    /// </summary>
    public string? Commit { get; init; }

    /// <summary>The SHA-256 of the program or the ID of the image. Null if nothing was built.</summary>
    public string? Digest { get; init; }

    /// <summary>Says how the baseline's commit relates to the candidate's, or is null if it is an ancestor.</summary>
    [JsonIgnore]
    public string? Remark { get; init; }

    /// <summary>True if the program is deleted when the gate finishes.</summary>
    [JsonIgnore]
    public bool IsTemporary { get; init; }
}

public sealed record GateResult
{
    public required GateVerdict Verdict { get; init; }

    /// <summary>The reason for the verdict, or null if the counters or runs already explain it.</summary>
    public string? Reason { get; init; }

    /// <summary>The detail behind <see cref="Reason"/>, which may quote logs and so is shown below the headline.</summary>
    public string? Cause { get; init; }

    public GateDoubt? Doubt { get; init; }

    /// <summary>The parts of the store that the gate could not measure in this setup, each with the reason.</summary>
    public IReadOnlyList<string> Unmeasured { get; init; } = [];

    public string Store { get; init; } = "";

    /// <summary>A description of the cluster size and durability level.</summary>
    public string Setting { get; init; } = "";

    public required GateBuild Baseline { get; init; }

    public required GateBuild Candidate { get; init; }

    /// <summary>The cost counters that differ between the baseline and the candidate.</summary>
    public IReadOnlyList<CostChange> Costs { get; init; } = [];

    /// <summary>The candidate's cost counters, or null if counters were not compared.</summary>
    public CostSheet? Counted { get; init; }

    /// <summary>The reason why counters were not compared, or null if they were.</summary>
    public string? NotCounted { get; init; }

    public required GateSeries Series { get; init; }

    /// <summary>The allowed relative change, as a fraction.</summary>
    public required double Allowed { get; init; }

    /// <summary>The number of void runs, which were repeated.</summary>
    public int VoidRuns { get; init; }

    public required double Seconds { get; init; }

    /// <summary>The time that the gate was allowed to take.</summary>
    public required double BudgetSeconds { get; init; }

    /// <summary>Returns a copy with the baseline's or candidate's version taken from a run's manifest.</summary>
    public GateResult Ran(bool isBaseline, Manifest run)
    {
        string? version = RunWords.Version(run) ?? run.KnownNodeSource;
        return version is null ? this
            : isBaseline ? this with { Baseline = Baseline with { Version = version } }
            : this with { Candidate = Candidate with { Version = version } };
    }

    /// <summary>Sentences on the two builds, without which the verdict could be misread.</summary>
    internal IEnumerable<string> Remarks
    {
        get
        {
            if (Baseline.Remark is { } ancestry)
            {
                yield return ancestry;
            }

            if (Baseline.Digest is null || Baseline.Digest != Candidate.Digest)
            {
                yield break;
            }

            // The digest covers only the file that is started.
            if (Series.HasOwnClients)
            {
                yield return "Both sides have the same node program, so only their clients and the files that it loads can differ.";
                yield break;
            }

            bool areSourcesKnown = Baseline.Commit is not null && Candidate.Commit is not null;
            yield return areSourcesKnown && Baseline.Commit != Candidate.Commit
                ? "Different sources gave the same program. Unless it loads the changed code from its own checkout, "
                    + "both sides ran one build."
                : "The baseline and the candidate are the same program, apart from any other files that it loads.";
        }
    }

    internal IReadOnlyList<MetricOutcome> Deciding => Series.Deciding;
}
