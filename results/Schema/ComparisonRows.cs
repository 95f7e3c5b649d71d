using CsvHelper;

namespace Testbed.Results;

/// <summary>
/// A row of <c>compare.csv</c>. A value is empty if the run lacks the metric, or if the operation at that percentile
/// got no response.
/// </summary>
[CsvRecord]
public sealed partial record ComparisonRow(
    [CsvColumn("metric")] string Metric,
    [CsvColumn("pair")] int Pair,
    [CsvColumn("baseline_run")] string BaselineRun,
    [CsvColumn("candidate_run")] string CandidateRun,
    [CsvColumn("baseline")] double? Baseline,
    [CsvColumn("candidate")] double? Candidate);

/// <summary>A row of a gate's <c>rounds.csv</c>: one deciding metric or check in one attempt at a round.</summary>
/// <param name="Seconds">The time that the attempt took.</param>
/// <param name="Floor">The absolute difference below which a check ignores a change. Empty for other metrics.</param>
[CsvRecord]
public sealed partial record GateRoundRow(
    [CsvColumn("attempt")] int Attempt,
    [CsvColumn("kind")] string Kind,
    [CsvColumn("discarded")] bool IsDiscarded,
    [CsvColumn("seconds")] double Seconds,
    [CsvColumn("metric")] string Metric,
    [CsvColumn("baseline")] double? Baseline,
    [CsvColumn("candidate")] double? Candidate,
    [CsvColumn("floor")] double? Floor);

/// <summary>A row of <c>sweep-figure.csv</c>: one point of the figure, with its 95 % interval.</summary>
/// <param name="Option">The option that varies besides the kills, if any.</param>
[CsvRecord]
public sealed partial record FigureRow(
    [CsvColumn("metric")] string Metric,
    [CsvColumn("option")] string? Option,
    [CsvColumn("value")] string? Value,
    [CsvColumn("label")] string Label,
    [CsvColumn("nodes_down")] string NodesDown,
    [CsvColumn("runs")] int Runs,
    [CsvColumn("mean")] double? Mean,
    [CsvColumn("low")] double? Low,
    [CsvColumn("high")] double? High);

/// <summary>A row of <c>latency-goodput.csv</c>: the latency of one operation at one point of a curve.</summary>
/// <param name="GoodputPerS">The goodput of all operations together.</param>
/// <param name="NodesDown">Empty if the point is a whole run, which may have had any faults.</param>
[CsvRecord]
public sealed partial record LoadPointRow(
    [CsvColumn("label")] string Label,
    [CsvColumn("workload")] string Workload,
    [CsvColumn("operation")] string Operation,
    [CsvColumn("clients")] int? Clients,
    [CsvColumn("rate_per_s")] double? RatePerS,
    [CsvColumn("runs")] int Runs,
    [CsvColumn("goodput_per_s")] double? GoodputPerS,
    [CsvColumn("latency_mean_us")] double? LatencyMeanUs,
    [CsvColumn("latency_p50_us")] double? LatencyP50Us,
    [CsvColumn("latency_p99_us")] double? LatencyP99Us,
    [CsvColumn("client_limited")] bool IsClientLimited,
    [CsvColumn("nodes_down")] int? NodesDown = null,
    [CsvColumn("kept_up")] bool KeptUp = true,
    [CsvColumn("table_rate_per_s")] double? TableRatePerS = null);

/// <summary>A row of a figure's own CSV file: one point of one line, with the range of its band.</summary>
[CsvRecord]
public sealed partial record ChartPointRow(
    [CsvColumn("panel")] string Panel,
    [CsvColumn("series")] string Series,
    [CsvColumn("x_name")] string XName,
    [CsvColumn("x")] double? X,
    [CsvColumn("y_name")] string YName,
    [CsvColumn("y")] double? Y,
    [CsvColumn("y_min")] double? YMin,
    [CsvColumn("y_max")] double? YMax);

/// <summary>A row of <c>table.csv</c>: one side's value in one row of a report's tables.</summary>
/// <param name="Case">The values of the varied options, unless only the workload varies.</param>
/// <param name="Ratio">The value relative to the baseline's. Empty for the baseline itself.</param>
[CsvRecord]
public sealed partial record TableCsvRow(
    [CsvColumn("metric")] string Metric,
    [CsvColumn("description")] string Description,
    [CsvColumn("workload")] string Workload,
    [CsvColumn("case")] string Case,
    [CsvColumn("label")] string Label,
    [CsvColumn("estimate")] double? Estimate,
    [CsvColumn("estimate_low_95")] double? EstimateLow,
    [CsvColumn("estimate_high_95")] double? EstimateHigh,
    [CsvColumn("ratio")] double? Ratio,
    [CsvColumn("ratio_low_95")] double? RatioLow,
    [CsvColumn("ratio_high_95")] double? RatioHigh,
    [CsvColumn("pairs")] int? Pairs,
    [CsvColumn("change")] string? Change);

/// <summary>
/// A row of <c>sweep.csv</c>: one metric of one run, with the statistics over all runs of the same cell and side.
/// </summary>
[CsvRecord]
public sealed partial record SweepCsvRow(
    [CsvColumn("metric")] string Metric,
    [CsvColumn("value_bytes")] int? ValueBytes,
    [CsvColumn("side")] string Side,
    [CsvColumn("strategy")] string Strategy,
    [CsvColumn("run")] string Run,
    [CsvColumn("measured")] double? Measured,
    [CsvColumn("predicted_least")] double? PredictedMin,
    [CsvColumn("predicted_most")] double? PredictedMax,
    [CsvColumn("deviation")] double? Deviation,
    [CsvColumn("label")] string Label,
    [CsvColumn("option_1")] string? FirstOption,
    [CsvColumn("value_1")] string? FirstValue,
    [CsvColumn("option_2")] string? SecondOption,
    [CsvColumn("value_2")] string? SecondValue,
    [CsvColumn("repeat")] int Repeat,
    [CsvColumn("verdict")] string Verdict,
    [CsvColumn("disturbed")] bool IsDisturbed,
    [CsvColumn("median")] double? Median,
    [CsvColumn("ratio")] double? Ratio,
    [CsvColumn("ratio_low")] double? RatioLow,
    [CsvColumn("ratio_high")] double? RatioHigh,
    [CsvColumn("change")] string? Change,
    [CsvColumn("client_limited")] bool IsClientLimited);

/// <summary>A row of <c>sweep-notes.csv</c>: a sentence about the rounds of one workload.</summary>
[CsvRecord]
public sealed partial record SweepNoteRow(
    [CsvColumn("value_1")] string Value,
    [CsvColumn("caution")] bool IsCaution,
    [CsvColumn("text")] string Text);
