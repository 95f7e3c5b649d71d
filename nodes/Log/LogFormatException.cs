namespace Testbed.Log;

/// <summary>
/// Thrown when the log was written in another release's format. This does not indicate corruption, and the log is left
/// unchanged.
/// </summary>
public sealed class LogFormatException(string file, uint format, uint known)
    : Exception($"log file {file} has format {format}, this program reads format {known}")
{
    public long Format { get; } = format;
}
