using System.Globalization;
using System.Text.RegularExpressions;
using Testbed.Reports;

namespace Testbed.Benchmarks.Study;

/// <summary>
/// Ties a page to <c>ratios.csv</c>. A claim is a comment, <c>&lt;!-- KIND CELL METRIC [SIDES] --&gt;</c>, and a figure
/// right before it is that row's. KIND is a <see cref="Relation"/> that the row must show, with the ratio as its
/// figure. Or it is <c>candidate</c> or <c>baseline</c>, with that side's median as its figure.
/// </summary>
internal sealed partial class StudyClaims(IReadOnlyList<RatioRow> rows)
{
    /// <summary>The pages with claims, from the repository's root.</summary>
    public static IReadOnlyList<string> Pages { get; } = ["docs/STUDY.md", "README.md"];

    public static int Count(string page) => Claim().Count(page);

    public static string FormatRatio(double ratio) =>
        ratio.ToString(ratio < 0.1 ? "G2" : "0.00", CultureInfo.InvariantCulture);

    /// <summary>Returns the page with the figures of the data.</summary>
    public string Update(string page) => Claim().Replace(page, claim =>
    {
        if (!claim.Groups["figure"].Success || RowOf(claim) is not { } row)
        {
            return claim.Value;
        }

        var figure = claim.Groups["kind"].Value switch
        {
            "candidate" => FormatMedian(row.Metric, row.Candidate),
            "baseline" => FormatMedian(row.Metric, row.Baseline),
            _ => FormatRatio(row.Ratio),
        };
        return figure + claim.Groups["comment"].Value;
    });

    /// <summary>Says of each claim that the data do not support what they show instead.</summary>
    public IEnumerable<string> Unsupported(string page)
    {
        foreach (Match claim in Claim().Matches(page))
        {
            var comment = claim.Groups["comment"].Value;
            var isRelation = Enum.TryParse<Relation>(claim.Groups["kind"].Value, ignoreCase: true, out var claimed);
            if (RowOf(claim) is not { } row)
            {
                yield return $"{comment} has no row";
            }
            else if (isRelation && claimed != row.Relation)
            {
                yield return $"{comment} is {row.Relation}";
            }
        }
    }

    private RatioRow? RowOf(Match claim)
    {
        var sides = claim.Groups["sides"].Success ? claim.Groups["sides"].Value : RatioRow.MainSides;
        return rows.SingleOrDefault(row =>
            row.Cell == claim.Groups["cell"].Value && row.Metric == claim.Groups["metric"].Value && row.Sides == sides);
    }

    /// <summary>A metric's name holds its unit.</summary>
    private static string FormatMedian(string metric, double value) => metric.Split('_') switch
    {
        var words when words.Contains("us") => Units.Micros(value),
        var words when words.Contains("bytes") => Units.Bytes(value),
        [.., "per", "s"] => Units.Rate(value),
        _ => Units.Three(value),
    };

    [GeneratedRegex("""
        (?<figure>\b\d[\d,.]*(?:/s|\ [um]?s|\ [kMG]?B)?)?
        (?<comment><!--\ (?<kind>lower|higher|equal|undecided|candidate|baseline)
        \ (?<cell>\S+)\ (?<metric>\S+)(?:\ (?<sides>\S+/\S+))?\ -->)
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Claim();
}
