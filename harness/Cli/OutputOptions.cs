using Testbed.Harness.Runs.Specs;

namespace Testbed.Harness.Cli;

/// <summary>How the summary of a run is printed, and where a test report of it goes.</summary>
internal static class OutputOptions
{
    /// <summary>Throws <see cref="UsageException"/> where that could not be done in the end.</summary>
    public static void Check(RunSpec spec)
    {
        UsageException.ThrowIf(spec.Get(Flags.Json) && spec.Get(Flags.Markdown),
            "--json and --markdown cannot be combined: both write to standard output", Flags.Json, Flags.Markdown);
        if (spec.Get(Flags.JUnit) is { } path)
        {
            UsageException.ThrowIf(Directory.Exists(path),
                $"--junit: {path} is a directory; name a file, such as junit.xml", Flags.JUnit);
            ResultsRoot.RequireReachable(Path.GetDirectoryName(path)!, "the directory of --junit");
        }
    }
}
