using System.Text.RegularExpressions;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Benchmarks.Study;

/// <summary>Turns the runs of <c>study.sh</c> into the data, chart and tables of docs/STUDY.md.</summary>
internal static partial class StudyCommand
{
    public const string DataDirectory = "docs/study";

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
        output.WriteLine("See: git diff docs. StudyTests names the sentences that the data do not support.");
    }

    private static void Import(string runsDirectory)
    {
        var cells = Directory.GetDirectories(runsDirectory).Order(StringComparer.Ordinal)
            .Select(StudyCell.Load).ToList();
        var taken = Taken(cells);
        var ratios = cells.SelectMany(cell => cell.Ratios()).ToList();
        Directory.CreateDirectory(DataDirectory);
        Replace("ratios.csv", ratios);
        Replace("runs.csv", cells.SelectMany(cell => cell.Runs()));

        // Only the runs know their course over time, their commit and their machine.
        if (cells.Find(cell => cell.Name == "kills-a")?.Timeline() is { } timeline)
        {
            // The chart's own title would judge the stall by other intervals than the tables do.
            var chart = timeline with { Name = "kills", Title = "Two kills; in Raft, both hit the leader" };
            ChartPainter.Write(new PngRenderer(), [chart], DataDirectory);
        }

        EditPages(page => TakenLine().Replace(page, _ => taken));
    }

    private static void EditPages(Func<string, string> edit)
    {
        foreach (var path in StudyTables.Pages)
        {
            var page = File.ReadAllText(path);
            File.WriteAllText(path, edit(page));
        }
    }

    private static void Replace<T>(string name, IEnumerable<T> rows)
    {
        var path = Path.Combine(DataDirectory, name);
        File.Delete(path);
        CsvRows.Write(path, rows);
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
        return $"Taken on {first.StartedUtc[..10]} at commit {commit}: {runs.Count} runs on "
            + $"{first.Machine["cores"]} CPUs of {first.Machine["cpu"]}.";
    }

    [GeneratedRegex("^Taken on .*$", RegexOptions.Multiline)]
    private static partial Regex TakenLine();
}
