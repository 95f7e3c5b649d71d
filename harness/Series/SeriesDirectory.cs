using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Series;

/// <summary>Gives each series a directory of its own, even if several commands start in the same second.</summary>
internal static class SeriesDirectory
{
    /// <summary>Creates <c>COMMAND-UTC</c> under the root, advancing the timestamp until the name is unused.</summary>
    public static string Create(string root, string command, DateTimeOffset now, string suffix)
    {
        ResultsException.Guard(root, () => Directory.CreateDirectory(root));
        for (var time = now.UtcDateTime; ; time = time.AddSeconds(1))
        {
            var name = Invariant($"{command}-{time:yyyyMMdd'T'HHmmss'Z'}{suffix}");
            var path = Path.GetFullPath(Path.Combine(root, name));
            if (ResultsException.Guard(path, () => TryCreate(path)))
            {
                return path;
            }
        }
    }

    /// <summary>
    /// Creates a directory exclusively. Uses a lock file, because <c>CreateDirectory</c> succeeds even if the directory
    /// exists.
    /// </summary>
    private static bool TryCreate(string path)
    {
        var claim = path + ".claim";
        try
        {
            File.Open(claim, FileMode.CreateNew).Dispose();
        }
        catch (IOException) when (File.Exists(claim) || Path.Exists(path))
        {
            return false;
        }

        try
        {
            if (Path.Exists(path))
            {
                return false;
            }

            Directory.CreateDirectory(path);
            return true;
        }
        finally
        {
            File.Delete(claim);
        }
    }
}
