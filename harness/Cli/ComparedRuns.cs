using Testbed.Evaluation;
using Testbed.Results;

namespace Testbed.Harness.Cli;

/// <summary>Resolves the arguments of <c>compare</c> to the directories of finished runs.</summary>
/// <param name="results">The value of <c>--results</c>, if any.</param>
internal sealed class ComparedRuns(CliContext context, string? results)
{
    /// <summary>True if an argument was the directory of a sweep or a rate search.</summary>
    public bool HasSeries { get; private set; }

    /// <summary>The error for the first name that matched nothing, or null if all were found.</summary>
    public string? NotFound { get; private set; }

    public RunGroup Read(string argument) => new(
        Path.GetFileName(Path.TrimEndingDirectorySeparator(argument)),
        [.. argument.Split(',', StringSplitOptions.RemoveEmptyEntries).SelectMany(Expand)]);

    /// <summary>Returns true if a name is a directory with runs directly in it.</summary>
    public bool IsResultsRoot(string name) => RunDirectory.List(Path.GetFullPath(name, context.DirectoryPath)).Any();

    /// <summary>Returns the runs that a name stands for, or the name itself if it stands for no others.</summary>
    private IEnumerable<string> Expand(string name)
    {
        if (RunChoice.Find(name, context, results) is { } found)
        {
            return [found];
        }

        var path = Path.GetFullPath(name, context.DirectoryPath);
        if (!Path.Exists(path))
        {
            NotFound ??= $"'{TableLayout.Printable(name)}' is not a run directory, and no run in "
                + $"{string.Join(" or ", RunChoice.Roots(context, results))} has this name or label";
        }

        if (PartialFile.Existing(Path.Combine(path, "manifest.json")) is not null)
        {
            return [name];
        }

        if (File.Exists(Path.Combine(path, "sweep.csv")))
        {
            // A sweep keeps its runs beside its own directory.
            HasSeries = true;
            return CsvRows.Read<SweepCsvRow>(Path.Combine(path, "sweep.csv")).Select(row => row.Run).Distinct()
                .Select(run => Path.GetFullPath(Path.Combine(path, "..", Path.GetFileName(run))));
        }

        if (File.Exists(Path.Combine(path, "find-rate.csv")))
        {
            HasSeries = true;
            path = Path.Combine(path, "runs");
        }

        return RunDirectory.List(path).Reverse().Select(run => run.FullPath).DefaultIfEmpty(name);
    }
}
