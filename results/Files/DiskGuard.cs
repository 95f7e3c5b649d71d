namespace Testbed.Results;

/// <summary>
/// Runs file operations and records the first error instead of throwing, so that an I/O failure neither aborts the run
/// nor loses its other measurements.
/// </summary>
public sealed class DiskGuard
{
    /// <summary>The first I/O error, or null if there was none.</summary>
    public string? Problem { get; private set; }

    /// <summary>Runs a file operation and returns its result, or the default value if it fails.</summary>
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

    /// <summary>Runs a file operation and records the error if it fails.</summary>
    public void Try(Action file) => Try(() =>
    {
        file();
        return true;
    });

    /// <summary>Records an I/O error that was caught elsewhere.</summary>
    public void Note(Exception failure) => Problem ??= ResultsException.Reason(failure);
}
