namespace Testbed.Log;

/// <summary>
/// Thrown when durable log data is corrupt or missing. The log is not opened, because truncating it would silently lose
/// acknowledged operations and votes. The node must not rejoin until it is restored or reset.
/// </summary>
public sealed class LogCorruptException(string message) : Exception(message)
{
    public LogCorruptException(string file, long offset, string reason)
        : this($"log file {file} is corrupt at byte {offset}: {reason}") => File = file;

    /// <summary>The name of the corrupt file, or null if the damage is not specific to one file.</summary>
    public string? File { get; }
}
