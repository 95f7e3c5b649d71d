using System.Globalization;

namespace Testbed.Harness;

/// <summary>
/// Looks, before anything else is loaded, whether this process and the nodes it starts may open enough files:
/// with too few the runtime itself fails, with whatever it was doing.
/// </summary>
internal static class FileHandles
{
    private const int Fewest = 256;
    private const string Limits = "/proc/self/limits";

    /// <summary>
    /// One line that says what is too low and what to do; null when all is well, or not known.
    /// </summary>
    public static string? Complaint() => File.Exists(Limits) ? Complaint(File.ReadLines(Limits)) : null;

    /// <summary>The same for the lines of <c>/proc/PID/limits</c>.</summary>
    internal static string? Complaint(IEnumerable<string> limits) =>
        int.TryParse(Allowed(limits), NumberStyles.None, CultureInfo.InvariantCulture, out var files)
            && files < Fewest
            ? string.Create(CultureInfo.InvariantCulture,
                $"only {files} files may be open at once, and harness and nodes need {Fewest} or more each; ")
                + "raise it: ulimit -n 1024"
            : null;

    /// <summary>How many files this process may open, or "unlimited"; null: not known.</summary>
    public static string? Allowed() => File.Exists(Limits) ? Allowed(File.ReadLines(Limits)) : null;

    private static string? Allowed(IEnumerable<string> limits)
    {
        const string name = "Max open files";
        var line = limits.FirstOrDefault(l => l.StartsWith(name, StringComparison.Ordinal)) ?? name;
        return line[name.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries).FirstOrDefault();
    }
}
