namespace Testbed.Harness.Cli;

internal enum StopRequest
{
    Orderly,

    /// <summary>The first request has arrived once more.</summary>
    Duplicate,
    AtOnce,
}

/// <summary>Says what each signal asks of the harness. From any thread.</summary>
internal sealed class StopRequests(TimeProvider time)
{
    // timeout(1) signals its child and then the process group, and launchers pass on a Ctrl-C that all have got.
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
