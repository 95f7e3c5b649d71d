using Testbed.Evaluation;
using Testbed.Results;

namespace Testbed.Harness.Cli;

/// <summary>Resolves a command-line argument to a run.</summary>
internal static class RunChoice
{
    /// <summary>Help text that lists the ways to specify a run.</summary>
    public const string Forms = "a run's directory, name or label, or 'latest'";

    /// <summary>
    /// Returns the run's path. If no run matches, treats the text as a path and leaves error reporting to the caller.
    /// </summary>
    /// <param name="results">The command's <c>--results</c>, which is searched before the usual directory.</param>
    public static string Resolve(string text, CliContext context, string? results = null) =>
        Find(text, context, results) ?? Path.GetFullPath(text, context.DirectoryPath);

    /// <summary>
    /// Finds a run in the results directory by name, by label or as <c>latest</c>. Returns null if none matches, or if
    /// the text is an existing path.
    /// </summary>
    /// <param name="results">The command's <c>--results</c>, which is searched before the usual directory.</param>
    public static string? Find(string text, CliContext context, string? results = null)
    {
        var path = Path.GetFullPath(text.Length == 0 ? "." : text, context.DirectoryPath);
        if (File.Exists(path) || Directory.Exists(path))
        {
            return null;
        }

        var roots = Roots(context, results);
        if (text == RunDirectory.LatestName)
        {
            return roots.Select(RunDirectory.Latest).FirstOrDefault(run => run is not null)?.FullPath
                ?? throw new UsageException($"no runs found in {string.Join(" or ", roots)}; start one with: harness run");
        }

        return roots.Select(root => FindIn(root, text, context)).FirstOrDefault(run => run is not null);
    }

    /// <summary>Returns the directories in which names and labels are looked up, in order.</summary>
    public static string[] Roots(CliContext context, string? results) =>
        [.. new[] { results, null }.Select(given => ResultsRoot.Resolve(given, context)).Distinct()];

    private static string? FindIn(string root, string text, CliContext context)
    {
        var runs = RunDirectory.List(root);
        if (runs.FirstOrDefault(run => run.RunId == text) is { } named)
        {
            return named.FullPath;
        }

        var labelled = runs.Where(run => LabelsOf(run).Any(
            label => label == text || TableLayout.Printable(label) == text)).ToList();
        if (labelled.Count > 1)
        {
            context.Error.WriteLine($"{labelled.Count} runs are labelled {TableLayout.Printable(text)}; "
                + "using the newest: " + labelled[0].RunId);
        }

        return labelled.FirstOrDefault()?.FullPath;
    }

    private static IReadOnlyList<string> LabelsOf(RunDirectory run)
    {
        try
        {
            return run.ReadManifest().Labels;
        }
        catch (ResultsException)
        {
            return [];
        }
    }
}
