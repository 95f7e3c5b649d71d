using System.Diagnostics;

namespace Testbed.Results;

/// <summary>Lets processes take turns at a file that each of them reads and then replaces.</summary>
public static class FileLock
{
    // The codes of a lock that somebody else holds, on Linux, macOS and Windows.
    private static readonly int[] Held = [11, 35, unchecked((int)0x80070020)];

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// Waits for the lock on <c>path.lock</c>, which the system releases even if its holder is killed. Throws
    /// <see cref="ResultsException"/> on failure.
    /// </summary>
    public static IDisposable Take(string path) => ResultsException.Guard(path, () =>
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        var begun = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                // With these options, .NET checks that the file it has locked was not deleted meanwhile.
                return new FileStream(
                    path + ".lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, 0,
                    FileOptions.DeleteOnClose);
            }
            catch (IOException e) when (Held.Contains(e.HResult) && Stopwatch.GetElapsedTime(begun) < Patience)
            {
                Thread.Sleep(Poll);
            }
        }
    });
}
