using System.Text.RegularExpressions;
using Testbed.Reports.Charts;
using Testbed.Reports.Png;
using Testbed.Results;

namespace Testbed.Benchmarks.Study;

/// <summary>Turns the runs of <c>study.sh</c> into the data, chart and tables of docs/STUDY.md.</summary>
internal static class StudyCommand
{
    public const string DataDirectory = "docs/study";

    private static readonly (string Cell, string Name, string Title)[] Charts =
    [
        ("kills-a", "kills", "Two kills; in Raft, both hit the leader"),
        ("sites-a-regions-loss2", "sites", "One of three regions is cut off; in Raft, it had the leader"),
    ];

    /// <summary>The working directory must be the repository's root.</summary>
    /// <param name="directory">The runs, or <see cref="DataDirectory"/> to keep the data as they are.</param>
    public static void Run(TextWriter output, string directory)
    {
        if (Path.GetRelativePath(DataDirectory, directory) != ".")
        {
            Import(directory);
        }

        var ratios = CsvRows.Read<RatioRow>(Path.Combine(DataDirectory, "ratios.csv"));
        EditPages(new StudyTables(ratios).Update);
        ChartPainter.Write(new PngRenderer(), [StudyChart.Of(ratios)], DataDirectory);
        output.WriteLine("See: git diff docs. StudyTests names the sentences that the data do not support.");
    }

    private static void Import(string runsDirectory)
    {
        var cells = Directory.GetDirectories(runsDirectory).Order(StringComparer.Ordinal)
            .Select(StudyCell.Load).ToList();
        var taken = cells.GroupBy(cell => cell.HasSites).ToDictionary(part => part.Key, part => Taken([.. part]));
        var ratios = cells.SelectMany(cell => cell.Ratios()).ToList();
        bool IsMeasured(string cell) => cells.Exists(each => each.Name == cell);
        Replace<RatioRow>("ratios.csv", row => IsMeasured(row.Cell), ratios);
        Replace<StudyRunRow>("runs.csv", row => IsMeasured(row.Cell), cells.SelectMany(cell => cell.Runs()));

        // Only the runs know their course over time, their commit and their machine.
        foreach (var (cell, name, title) in Charts)
        {
            if (cells.Find(each => each.Name == cell)?.Timeline() is { } timeline)
            {
                // The chart's own title would judge the stall by other intervals than the tables do.
                ChartPainter.Write(new PngRenderer(), [timeline with { Name = name, Title = title }], DataDirectory);
            }
        }

        foreach (var (hasSites, text) in taken)
        {
            var start = hasSites ? "Across sites: " : "On one site: ";
            EditPages(page => Regex.Replace(page, $"^{start}.*$", _ => start + text, RegexOptions.Multiline));
        }
    }

    private static void EditPages(Func<string, string> edit)
    {
        foreach (var path in StudyTables.Pages)
        {
            var page = File.ReadAllText(path);
            File.WriteAllText(path, edit(page));
        }
    }

    private static void Replace<T>(string name, Func<T, bool> isOld, IEnumerable<T> rows)
    {
        var path = Path.Combine(DataDirectory, name);
        List<T> all = [.. CsvRows.Read<T>(path).Where(row => !isOld(row)), .. rows];
        File.Delete(path);
        CsvRows.Write(path, all);
    }

    private static string Taken(List<StudyCell> cells)
    {
        var runs = cells.SelectMany(cell => cell.AllRuns).ToList();
        if (runs.DistinctBy(run => (run.Manifest.Commit, run.Manifest.NodeSource)).Count() != 1)
        {
            throw new InvalidOperationException("the runs are not of one build; remove them and measure again");
        }

        var first = runs[0].Manifest;
        var commit = string.Concat(first.Commit.Take(8));
        return $"taken on {first.StartedUtc[..10]} at commit {commit}: {runs.Count} runs on "
            + $"{first.Machine["cores"]} CPUs of {first.Machine["cpu"]}.";
    }
}
