namespace Testbed.Harness.Cli;

internal enum StopRequest
{
    Orderly,

    /// <summary>A duplicate delivery of the first signal.</summary>
    Duplicate,
    AtOnce,
}

/// <summary>Decides whether a signal requests a graceful or an immediate stop. Thread-safe.</summary>
internal sealed class StopRequests(TimeProvider time)
{
    // One request can arrive twice: timeout(1) signals its child and then the process group, and launchers forward a
    // Ctrl-C that the whole group already received.
    private static readonly TimeSpan DuplicateWindow = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private long? _firstTimestamp;

    public StopRequest OnSignal()
    {
        lock (_lock)
        {
            if (_firstTimestamp is { } first)
            {
                return time.GetElapsedTime(first) < DuplicateWindow ? StopRequest.Duplicate : StopRequest.AtOnce;
            }

            _firstTimestamp = time.GetTimestamp();
            return StopRequest.Orderly;
        }
    }
}
