using Testbed.Reports;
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
    public static string Resolve(string text, CliContext context) =>
        Find(text, context) ?? Path.GetFullPath(text, context.DirectoryPath);

    /// <summary>
    /// Finds a run in the results directory by name, by label or as <c>latest</c>. Returns null if none matches, or if
    /// the text is an existing path.
    /// </summary>
    public static string? Find(string text, CliContext context)
    {
        var path = Path.GetFullPath(text.Length == 0 ? "." : text, context.DirectoryPath);
        if (File.Exists(path) || Directory.Exists(path))
        {
            return null;
        }

        var root = ResultsRoot.Resolve(null, context);
        if (text == RunDirectory.LatestName)
        {
            return RunDirectory.Latest(root)?.FullPath
                ?? throw new UsageException($"no runs found in {root}; start one with: harness run");
        }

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
