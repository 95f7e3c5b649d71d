namespace Testbed.Results;

/// <summary>
/// Writes and reads files of a run. One that fails must not end the run: the first reason is kept, and the
/// rest of what was measured too.
/// </summary>
public sealed class DiskGuard
{
    /// <summary>Why files of the run are not whole; null when they are.</summary>
    public string? Problem { get; private set; }

    /// <summary>The result; the default where the file failed.</summary>
    public T? Try<T>(Func<T> file)
    {
        try
        {
            return file();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ResultsException)
        {
            Note(e);
            return default;
        }
    }

    /// <summary>The same without a result.</summary>
    public void Try(Action file) => Try(() =>
    {
        file();
        return true;
    });

    /// <summary>A file failed elsewhere.</summary>
    public void Note(Exception failure) => Problem ??= ResultsException.Reason(failure);
}
