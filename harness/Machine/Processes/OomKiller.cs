using System.Globalization;

namespace Testbed.Harness.Machine.Processes;

internal static class OomKiller
{
    private const string Counter = "oom_kill ";

    /// <summary>Returns the number of OOM kills on this machine, or null if the kernel does not report it.</summary>
    public static long? Kills()
    {
        try
        {
            var line = File.ReadLines("/proc/vmstat").FirstOrDefault(each => each.StartsWith(Counter, StringComparison.Ordinal));
            return line is null ? null : long.Parse(line.AsSpan(Counter.Length), CultureInfo.InvariantCulture);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
