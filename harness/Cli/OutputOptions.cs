using Testbed.Harness.Options;

namespace Testbed.Harness.Cli;

/// <summary>Validates the options for a run's summary format and JUnit report.</summary>
internal static class OutputOptions
{
    /// <summary>
    /// Throws <see cref="UsageException"/> before the run starts if the requested output cannot be written.
    /// </summary>
    public static void Check(RunSpec spec)
    {
        UsageException.ThrowIf(spec.Get(Flags.Json) && spec.Get(Flags.Markdown),
            "--json and --markdown cannot be combined: both write to standard output", Flags.Json, Flags.Markdown);
        if (spec.Get(Flags.JUnit) is { } path)
        {
            UsageException.ThrowIf(Directory.Exists(path),
                $"--junit: {path} is a directory; specify a file, such as junit.xml", Flags.JUnit);
            ResultsRoot.RequireReachable(Path.GetDirectoryName(path)!, "the directory of --junit");
        }
    }
}
