using CsvHelper;

namespace Testbed.Results;

/// <summary>
/// A row of <c>find-rate.csv</c>: one operation type in one phase of a run at one rate. Latencies cover all offered
/// operations. A latency is empty if so many got no response that the percentile is infinite.
/// </summary>
[CsvRecord]
public sealed partial record RateRow(
    [CsvColumn("rate_per_s")] double RatePerS,
    [CsvColumn("result")] string Result,
    [CsvColumn("phase")] string Phase,
    [CsvColumn("operation")] string Operation,
    [CsvColumn("goodput_per_s")] double GoodputPerS,
    [CsvColumn("latency_p50_us")] double? LatencyP50Us,
    [CsvColumn("latency_p99_us")] double? LatencyP99Us,
    [CsvColumn("run")] string Run);
