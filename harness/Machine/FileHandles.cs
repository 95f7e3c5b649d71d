using System.Globalization;
using System.Net.Sockets;

namespace Testbed.Harness.Machine;

/// <summary>
/// Checks the open-file limit of the harness and its nodes before anything else is loaded. If the limit is too low, the
/// runtime itself fails at arbitrary points.
/// </summary>
internal static class FileHandles
{
    private const int Fewest = 256;

    /// <summary>EMFILE, which has this number on Linux and macOS.</summary>
    private const int TooManyOpenFiles = 24;

    private const string Limits = "/proc/self/limits";

    /// <summary>The open-file limit of this process (a number or "unlimited"), or null if unknown.</summary>
    public static string? Allowed => File.Exists(Limits) ? In(File.ReadLines(Limits)) : null;

    /// <summary>The open-file limit of this process, or null if there is none or it is unknown.</summary>
    public static long? Limit => long.TryParse(Allowed, CultureInfo.InvariantCulture, out var files) ? files : null;

    /// <summary>Returns true if an operation failed because this process has reached its limit.</summary>
    public static bool AreExhausted(Exception failure) => failure is IOException { HResult: TooManyOpenFiles }
        or SocketException { SocketErrorCode: SocketError.TooManyOpenSockets };

    /// <summary>Returns an error message if the limit is too low, or null if it is sufficient or unknown.</summary>
    public static string? Complaint(string? allowed) =>
        int.TryParse(allowed, NumberStyles.None, CultureInfo.InvariantCulture, out var files) && files < Fewest
            ? $"the limit on open files is {allowed}, but the harness and each node need at least {Fewest}; "
                + "raise it: ulimit -n 1024"
            : null;

    internal static string? In(IEnumerable<string> limits) => limits
        .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is ["Max", "open", "files", var soft, ..]
            ? soft : null).FirstOrDefault(soft => soft is not null);
}
