using System.Globalization;
using System.Text.RegularExpressions;
using Testbed.Reports;
using static Testbed.Benchmarks.Study.StudyMetrics;

namespace Testbed.Benchmarks.Study;

/// <summary>
/// Writes the study's tables, each between the lines <c>&lt;!-- study NAME --&gt;</c> and <c>&lt;!-- end --&gt;</c>.
/// </summary>
internal sealed partial class StudyTables(IReadOnlyList<RatioRow> ratios, IReadOnlyList<StudyRunRow> runs)
{
    private static readonly Dictionary<string, StudyLine[]> LinesByTable = new()
    {
        ["headline"] =
        [
            new("50,000 records: memory", "memory-a", PeakMemory),
            new("500 records: memory", "base-a", PeakMemory),
            new("500 records: update p50", "base-a", UpdateP50),
            new("500 records: CPU", "base-a", Metrics.TotalCpu),
            new("500 records, saturated: CPU", "rate-a-max", Metrics.TotalCpu),
            new("500 records, saturated: throughput", "rate-a-max", Metrics.Goodput),
        ],
        ["memory"] =
        [
            new("stored bytes per byte of data", "memory-a", Metrics.StoredTotal),
            new("memory, workload b", "memory-b", PeakMemory),
            new("memory, three nodes each", "memory-a", PeakMemory, "ecc-3/raft-3"),
        ],
        ["cost"] =
        [
            new("CPU of the nodes", "base-a", Metrics.NodeCpu),
            new("CPU of the client", "base-a", Metrics.GeneratorCpu),
            new("read p50", "base-a", ReadP50),
            new("update p99", "base-a", UpdateP99),
        ],
        ["rates"] =
        [
            new("12,000/s: update p50", "rate-a-12000", UpdateP50),
            new("12,000/s: CPU", "rate-a-12000", Metrics.TotalCpu),
            new("saturated: CPU of the nodes", "rate-a-max", Metrics.NodeCpu),
            new("saturated: throughput, workload b", "rate-b-max", Metrics.Goodput),
        ],
        ["rivals"] =
        [
            new("lease reads: read p50", "lease-a", ReadP50, "ecc/raft-lease"),
            new("three copies, 50,000 records: memory", "memory-a", PeakMemory, "ecc/raft-3"),
            new("three copies: update p50", "three-a", UpdateP50, "ecc/raft-3"),
        ],
        ["sizes"] =
        [
            new("16 KiB: bytes sent per operation", "size-a-16KiB", Sent),
            new("16 KiB: update p50", "size-a-16KiB", UpdateP50),
            new("64 KiB: CPU", "size-a-64KiB", Metrics.TotalCpu),
        ],
        ["bandwidth"] =
        [
            new("1 KiB", "cards-a-1KiB", Metrics.Goodput),
            new("16 KiB", "cards-a-16KiB", Metrics.Goodput),
            new("16 KiB, code (5,1)", "cards-a-16KiB", Metrics.Goodput, "ecc-copies/raft"),
            new("16 KiB, workload b", "cards-b-16KiB", Metrics.Goodput),
        ],
        ["failures"] =
        [
            new("pause", "pause-a", WriteStall),
            new("pause, workload b", "pause-b", WriteStall),
            new("one kill", "kill-a-1", WriteStall),
            new("two kills", "kill-a-2", WriteStall),
        ],
        ["rebuild"] =
        [
            new("50,000 records: time to catch up", "rebuild-a-50MB", CatchUp),
            new("a million: time to catch up", "rebuild-a-1GB", CatchUp),
            new("a million: update p99 meanwhile", "rebuild-a-1GB", RecoveryUpdateP99),
        ],
        ["options"] =
        [
            new("`fsync`: update p50", "fsync-a", UpdateP50),
            new("gRPC: update p50", "grpc-a", UpdateP50, "ecc-grpc/raft-grpc"),
        ],
        ["transport"] =
        [
            new("Raft: CPU", "transport-a", Metrics.TotalCpu, "raft-grpc/raft"),
        ],
    };

    /// <summary>The pages with tables, from the repository's root.</summary>
    public static IReadOnlyList<string> Pages { get; } = ["docs/STUDY.md", "README.md"];

    public static string FormatRatio(double ratio) =>
        ratio.ToString(ratio < 0.1 ? "G2" : "0.00", CultureInfo.InvariantCulture);

    /// <summary>Returns the page with the tables that the data give.</summary>
    public string Update(string page) => MarkedTable().Replace(page, found => FormatTable(found.Groups["name"].Value));

    private string FormatTable(string name)
    {
        if (!LinesByTable.TryGetValue(name, out var lines))
        {
            throw new InvalidOperationException($"the study has no table '{name}'");
        }

        var sides = name == "transport" ? "gRPC | raw frames" : "ECC | Raft";
        var header = $"| | {sides} | ratio | 95 % interval | pairs | disturbed runs |\n|---|--:|--:|--:|--:|--:|--:|";
        var body = string.Join('\n', lines.Select(FormatLine));
        return $"<!-- study {name} -->\n\n{header}\n{body}\n\n<!-- end -->";
    }

    private string FormatLine(StudyLine line)
    {
        var row = line.Find(ratios) ?? throw new InvalidOperationException($"ratios.csv has no row for {line}");
        var sides = row.Sides.Split('/');
        var disturbed = runs.Count(run => run.IsDisturbed && run.Cell == row.Cell && sides.Contains(run.Side));
        var candidate = FormatMedian(row.Metric, row.Candidate);
        var baseline = FormatMedian(row.Metric, row.Baseline);
        var ratio = FormatRatio(row.Ratio);
        var interval = row is { Low: { } low, High: { } high } ? $"{FormatRatio(low)} to {FormatRatio(high)}" : "none";
        return $"| {line.Label} | {candidate} | {baseline} | {ratio} | {interval} | {row.Pairs} | {disturbed} |";
    }

    /// <summary>A metric's name holds its unit.</summary>
    private static string FormatMedian(string metric, double value) => metric.Split('_') switch
    {
        var words when words.Contains("us") => Units.Micros(value),
        var words when words.Contains("bytes") => Units.Bytes(value),
        [.., "per", "s"] => Units.Rate(value),
        _ => Units.Three(value),
    };

    /// <summary>Only rows may stand between the markers, so that a forgotten end costs no text.</summary>
    [GeneratedRegex(@"<!-- study (?<name>\S+) -->\n(?:\|.*\n|\n)*<!-- end -->")]
    private static partial Regex MarkedTable();
}
