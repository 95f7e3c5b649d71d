using Testbed.Harness.Planning;
using Testbed.Results;

namespace Testbed.Harness.Series.Comparing;

/// <summary>Explains why an unfinished comparison is not resumed.</summary>
internal static class Resumption
{
    /// <summary>Returns a note on the latest comparison in a directory, or null if it has finished.</summary>
    /// <param name="first">The first run of the new comparison.</param>
    public static string? WhyNot(string root, RunRequest first) => new DiskGuard().Try(() =>
    {
        var latest = Directory.EnumerateDirectories(root, "compare-*").Max(StringComparer.Ordinal);
        if (latest is null)
        {
            return null;
        }

        // The read fails if the comparison has finished or is still running. The second line names its first run.
        if (File.ReadLines(Path.Combine(latest, CompareProgress.FileName)).ElementAtOrDefault(1) is not { } line)
        {
            return null;
        }

        var now = ResolvedSetup.Of(first);
        var then = RunDirectory.Open(Path.Combine(root, line.Split(' ')[^1])).ReadManifest().Setup ?? now;
        var names = RunSetup.Differences(then, now);
        return $"not resuming {latest}: " + (names.Count == 0 ? "its builds, seed, limits or later runs may differ"
            : $"it has {RunSetup.Describe(then, names)}, and this command has {RunSetup.Describe(now, names)}");
    });
}
