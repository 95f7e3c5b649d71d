using System.Globalization;
using System.Text.RegularExpressions;
using Testbed.Evaluation;

namespace Testbed.Benchmarks.Study;

/// <summary>
/// Writes the study's tables, each between the lines <c>&lt;!-- study NAME --&gt;</c> and <c>&lt;!-- end --&gt;</c>.
/// </summary>
internal sealed partial class StudyTables(IReadOnlyList<RatioRow> ratios)
{
    public const string NotMeasured = "not measured";

    /// <summary>The pages with tables, from the repository's root.</summary>
    public static IReadOnlyList<string> Pages { get; } = ["docs/STUDY.md"];

    /// <summary>Returns the page with the tables that the data give.</summary>
    public string Update(string page) => MarkedTable().Replace(page, found =>
    {
        var name = found.Groups["name"].Value;
        if (!StudyLines.ByTable.TryGetValue(name, out var lines))
        {
            throw new InvalidOperationException($"the study has no table '{name}'");
        }

        string[] rows =
            ["| | ECC | Raft | ratio (95 % interval) | pairs |", "|---|--:|--:|--:|--:|", .. lines.Select(RowOf)];
        return $"<!-- study {name} -->\n\n{string.Join('\n', rows)}\n\n<!-- end -->";
    });

    /// <summary>Gives the extremes of each store and of their ratio, and the fewest pairs of any case.</summary>
    private string RowOf(StudyLine line)
    {
        var cases = line.Find(ratios);
        if (cases.Count == 0)
        {
            return $"| {line.Label} | {Units.None} | {Units.None} | {NotMeasured} | 0 |";
        }

        var extremes = new[] { cases[0], cases[^1] }.Distinct().Select(each => FormatCase(each.Case, each.Row));
        return $"| {line.Label} | {Range(row => row.Candidate)} | {Range(row => row.Baseline)} | "
            + $"{string.Join("<br>", extremes)} | {cases.Min(each => each.Row.Pairs)} |";

        string Range(Func<RatioRow, double> value)
        {
            double[] ends = [cases.Min(each => value(each.Row)), cases.Max(each => value(each.Row))];
            return string.Join(" to ", ends.Select(end => FormatValue(line.Metric, end)).Distinct());
        }
    }

    private static string FormatCase(StudyCase each, RatioRow row)
    {
        var interval = row is { Low: { } low, High: { } high } ? $"{FormatRatio(low)} to {FormatRatio(high)}" : "none";
        var label = each.Label.Length > 0 ? each.Label + ": " : "";
        return $"{label}{FormatRatio(row.Ratio)} ({interval})";
    }

    private static string FormatRatio(double ratio) =>
        ratio.ToString(ratio < 0.1 ? "G2" : "0.00", CultureInfo.InvariantCulture);

    /// <summary>A metric's name holds its unit.</summary>
    private static string FormatValue(string metric, double value) => metric.Split('_') switch
    {
        var words when words.Contains("us") => Units.Micros(value),
        var words when words.Contains("bytes") => Units.Bytes(value),
        [.., "per", "s"] => Units.Rate(value),
        [.., "share"] => Units.WholePercent(value),
        _ => Units.Three(value),
    };

    /// <summary>Only rows may stand between the markers, so that a forgotten end costs no text.</summary>
    [GeneratedRegex(@"<!-- study (?<name>\S+) -->\n(?:\|.*\n|\n)*<!-- end -->")]
    private static partial Regex MarkedTable();
}
