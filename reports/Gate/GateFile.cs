using System.Text.Json.Serialization;
using Testbed.Judging;
using Testbed.Reports.Comparisons;

namespace Testbed.Reports.Gate;

internal sealed record GateFile
{
    public string Schema { get; init; } = "testbed.gate/1";

    /// <summary>One of passed, regression, undecided, invalid, void or missed.</summary>
    public required string Verdict { get; init; }

    /// <summary>The verdict as a sentence.</summary>
    public required string Sentence { get; init; }

    /// <inheritdoc cref="GateResult.Remarks"/>
    public required IReadOnlyList<string> Remarks { get; init; }

    public required GateCoverage Coverage { get; init; }

    public required string Store { get; init; }
    public required GateBuild Baseline { get; init; }

    public required GateBuild Candidate { get; init; }

    /// <summary>The per-operation cost counters that differ between the baseline and the candidate.</summary>
    public required IReadOnlyList<CostChange> Counters { get; init; }

    /// <summary>The reason why counters were not compared, or null if they were.</summary>
    public string? NotCounted { get; init; }

    public required int Pairs { get; init; }

    /// <summary>The number of void runs, which were repeated.</summary>
    public required int VoidRuns { get; init; }

    /// <summary>The number of runs that were used despite interference from other load.</summary>
    public required int DisturbedRuns { get; init; }

    /// <summary>The primary metrics, which determine the verdict.</summary>
    public required IReadOnlyList<GateMetric> Figures { get; init; }

    /// <summary>The enabled checks.</summary>
    public required IReadOnlyList<GateCheck> Checks { get; init; }

    /// <summary>The <c>run</c> command that reproduces a regression.</summary>
    public string? Command { get; init; }

    /// <summary>The thresholds that the runs had to meet.</summary>
    public required IReadOnlyList<GateThreshold> Limits { get; init; }

    /// <summary>The allowed relative change, as a fraction.</summary>
    public required double Allowed { get; init; }

    public required double Seconds { get; init; }

    public required double BudgetSeconds { get; init; }

    public static GateFile Of(GateResult gate) => new()
    {
        Verdict = gate.Verdict.ToString().ToLowerInvariant(), Sentence = GateHeadline.WithCause(gate),
        Remarks = [.. gate.Remarks], Coverage = GateCoverage.From(gate),
        Store = gate.Store, Baseline = gate.Baseline, Candidate = gate.Candidate, Counters = gate.Costs,
        NotCounted = gate.NotCounted, Pairs = gate.Series.Pairs, VoidRuns = gate.VoidRuns,
        DisturbedRuns = gate.Series.Runs.Count(run => run.IsDisturbed),
        Figures = [.. gate.Deciding.Select(o => GateMetric.Of(gate.Series.Model!.MetricOf(o), o))],
        Checks = [.. gate.Series.Checks.Select(GateCheck.Of)], Command = GateDocument.Command(gate),
        Limits = gate.Series.Limits, Allowed = gate.Allowed, Seconds = Math.Round(gate.Seconds, 1),
        BudgetSeconds = gate.BudgetSeconds,
    };
}

/// <summary>
/// A metric in <c>gate.json</c>: its medians in base units, the mean ratio with its 95 % interval, the minimum
/// detectable relative change, and the verdict.
/// </summary>
internal sealed record GateMetric(
    string Name, string Key, double? Baseline, double? Candidate, double? Ratio, double? RatioLow,
    double? RatioHigh, double? Detectable, string Verdict)
{
    public static GateMetric Of(Metric metric, MetricOutcome outcome) => new(
        metric.Name, metric.Key, Units.Finite(outcome.BaselineMedian), Units.Finite(outcome.CandidateMedian),
        outcome.Ratio, outcome.RatioInterval?.Low, outcome.RatioInterval?.High, outcome.Detectable,
        ComparisonText.Word(outcome.Verdict));
}

/// <summary>A check of <c>gate.json</c>, with medians over its pairs.</summary>
internal sealed record GateCheck(
    string Name, double? Baseline, double? Candidate, double? Limit, double Margin, int Pairs, int PairsBeyond,
    string Verdict)
{
    public static GateCheck Of(CheckOutcome outcome) => new(
        outcome.Metric.Name, outcome.Baseline, Units.Finite(outcome.Candidate), outcome.Limit,
        outcome.Samples.Rule?.Margin ?? 0, outcome.Values.Count, outcome.Samples.Beyond, outcome.Word);
}

[JsonSourceGenerationOptions(
    WriteIndented = true, NewLine = "\n", PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(GateFile))]
internal sealed partial class GateJson : JsonSerializerContext;
