using CsvHelper;

namespace Testbed.Results;

/// <summary>
/// A row of a trend file: the key metrics of one run. Apache Otava can read the file directly, with <c>time</c> as the
/// time column, the other texts as attributes, and the numbers as metrics.
/// </summary>
/// <param name="Machine">The model and number of the CPUs. Rows before 0.12.0 lack it.</param>
[CsvRecord]
public sealed partial record TrendRow(
    [CsvColumn("time")] string Time,
    [CsvColumn("commit")] string Commit,
    [CsvColumn("run")] string Run,
    [CsvColumn("setup")] string Setup,
    [CsvColumn("node_cpu_us_per_op")] double? NodeCpuUsPerOp,
    [CsvColumn("goodput_per_s")] double? GoodputPerS,
    [CsvColumn("read_p50_us")] double? ReadP50Us,
    [CsvColumn("read_p99_us")] double? ReadP99Us,
    [CsvColumn("write_p50_us")] double? WriteP50Us,
    [CsvColumn("write_p99_us")] double? WriteP99Us,
    [CsvColumn("machine")] string? Machine = null)
{
    /// <summary>The columns that hold metrics, in order. Each has the name of a metric in the catalog.</summary>
    public static IReadOnlyList<(string Column, Func<TrendRow, double?> Of)> Metrics { get; } =
    [
        ("node_cpu_us_per_op", row => row.NodeCpuUsPerOp), ("goodput_per_s", row => row.GoodputPerS),
        ("read_p50_us", row => row.ReadP50Us), ("read_p99_us", row => row.ReadP99Us),
        ("write_p50_us", row => row.WriteP50Us), ("write_p99_us", row => row.WriteP99Us),
    ];

    /// <param name="valueOf">Returns the value of the metric in the column with the given name.</param>
    public static TrendRow Create(string time, string commit, string run, string setup, Func<string, double?> valueOf)
    {
        double?[] values = [.. Metrics.Select(metric => valueOf(metric.Column))];
        return new TrendRow(time, commit, run, setup, values[0], values[1], values[2], values[3], values[4], values[5]);
    }
}
