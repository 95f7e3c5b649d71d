using System.Text.RegularExpressions;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Benchmarks.Study;

/// <summary>Turns the runs of <c>study.sh</c> into the data, pictures and figures of docs/STUDY.md.</summary>
internal static partial class StudyCommand
{
    public const string DataDirectory = "docs/study";

    /// <summary>The working directory must be the repository's root.</summary>
    public static void Run(TextWriter output, string runsDirectory)
    {
        var cells = Directory.GetDirectories(runsDirectory).Order(StringComparer.Ordinal)
            .Select(StudyCell.Load).ToList();
        var taken = Taken(cells);
        var ratios = cells.SelectMany(cell => cell.Ratios()).ToList();
        var memory = cells.SelectMany(cell => cell.MemoryOfContainers()).ToList();
        Directory.CreateDirectory(DataDirectory);
        Replace("ratios.csv", ratios);
        Replace("memory.csv", memory);
        Replace("runs.csv", cells.SelectMany(cell => cell.Runs()));
        ChartPainter.Write(new PngRenderer(), StudyCharts.All(ratios, memory), DataDirectory);

        var claims = new StudyClaims(ratios);
        foreach (var path in StudyClaims.Pages)
        {
            var page = TakenLine().Replace(File.ReadAllText(path), _ => taken);
            File.WriteAllText(path, claims.Update(page));
            foreach (var claim in claims.Unsupported(page))
            {
                output.WriteLine($"{path}: rewrite a sentence, since {claim}");
            }
        }

        output.WriteLine($"{taken} See: git diff README.md docs");
    }

    private static void Replace<T>(string name, IEnumerable<T> rows)
    {
        var path = Path.Combine(DataDirectory, name);
        File.Delete(path);
        CsvRows.Write(path, rows);
    }

    private static string Taken(List<StudyCell> cells)
    {
        var runs = cells.SelectMany(cell => cell.Sides).SelectMany(side => side).ToList();
        if (runs.DistinctBy(run => run.Manifest.NodeSource).Count() != 1)
        {
            throw new InvalidOperationException("the runs are not of one build; remove them and measure again");
        }

        var first = runs[0].Manifest;
        var commit = string.Concat(first.NodeSource.Take(8));
        var disturbed = cells.Where(cell => 2 * cell.Runs().Count(run => run.IsDisturbed) > cell.Runs().Count())
            .Select(cell => $"`{cell.Name}`").DefaultIfEmpty("no cell");
        return $"Taken on {first.StartedUtc[..10]} at commit {commit}: {runs.Count} runs on "
            + $"{first.Machine["cores"]} CPUs of {first.Machine["cpu"]}. "
            + $"Most runs were disturbed in {string.Join(", ", disturbed)}.";
    }

    [GeneratedRegex("^Taken on .*$", RegexOptions.Multiline)]
    private static partial Regex TakenLine();
}
