using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Cli;

/// <summary>Finds the run that a word on the command line means.</summary>
internal static class RunChoice
{
    /// <summary>How a description says what is accepted.</summary>
    public const string Forms = "a run's directory, name or --label, or latest";

    /// <summary>
    /// The path of what was meant; a word that means no run comes back as a path, for the caller to say what
    /// is wrong with it.
    /// </summary>
    public static string Resolve(string text, CliContext context) =>
        Find(text, context) ?? Path.GetFullPath(text, context.DirectoryPath);

    /// <summary>
    /// The run of this name or label in the directory of results, or the newest one there (<c>latest</c>). Null:
    /// there is none, or the text names a file or directory that exists.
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
                ?? throw new UsageException($"there is no run in {root}; start one with: harness run");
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
