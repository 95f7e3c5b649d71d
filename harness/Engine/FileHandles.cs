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

    /// <summary>How many files this process may open, or "unlimited"; null: not known.</summary>
    public static string? Allowed => File.Exists(Limits) ? In(File.ReadLines(Limits)) : null;

    /// <summary>One line that says what is too low and what to do; null when all is well, or not known.</summary>
    public static string? Complaint(string? allowed) =>
        int.TryParse(allowed, NumberStyles.None, CultureInfo.InvariantCulture, out var files) && files < Fewest
            ? $"the limit on open files is {allowed}, but the harness and each node need at least {Fewest}; "
                + "raise it: ulimit -n 1024"
            : null;

    internal static string? In(IEnumerable<string> limits) => limits
        .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is ["Max", "open", "files", var soft, ..]
            ? soft : null).FirstOrDefault(soft => soft is not null);
}
