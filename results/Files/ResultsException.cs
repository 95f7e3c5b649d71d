namespace Testbed.Results;

/// <summary>
/// Thrown when results cannot be written or read. The message is a single line that tells the user what to do.
/// </summary>
public sealed class ResultsException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>
    /// True if the cause is an I/O error, such as a full disk or a deleted directory, rather than a user error.
    /// </summary>
    public bool IsDisk { get; private init; }

    /// <summary>Creates the exception for a file that cannot be written.</summary>
    public static ResultsException Writing(string path, Exception why) =>
        new($"Cannot write {path}: {Reason(why)}", why) { IsDisk = why is IOException };

    /// <summary>Returns the cause of an error without the path, which the system's message would repeat.</summary>
    public static string Reason(Exception why) =>
        why is FileNotFoundException or DirectoryNotFoundException ? "the directory no longer exists"
            : why.Message.Split(" : '")[0].ReplaceLineEndings(" ");

    /// <summary>
    /// Runs a write operation, and converts I/O and permission errors into a one-line message that names the path.
    /// </summary>
    public static T Guard<T>(string path, Func<T> write)
    {
        try
        {
            return write();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Writing(path, e);
        }
    }

    public static void Guard(string path, Action write) => Guard(path, () =>
    {
        write();
        return true;
    });
}
