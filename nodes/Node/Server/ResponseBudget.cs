using System.Collections.Concurrent;
using Testbed.Transport;

namespace Testbed.Node.Server;

/// <summary>A client stream or call that has buffered responses.</summary>
internal interface IAnswerReader
{
    long WaitingBytes { get; }

    /// <summary>The timestamp at which the pending write to the client began, or null if no write is pending.</summary>
    long? WaitsSince { get; }

    /// <summary>True once the stream or call has been aborted.</summary>
    bool IsCutOff { get; }

    /// <summary>Aborts the call to free its memory. Must be thread-safe and must not block.</summary>
    void CutOff();
}

/// <summary>
/// A node-wide memory budget for responses that clients have not read yet. When it is exhausted, stalled clients are
/// disconnected, longest stall first. If none is stalled, further large responses are replaced with a limit error.
/// Peers have separate buffers. All members are thread-safe.
/// </summary>
internal sealed class ResponseBudget(TimeProvider time) : IOutboxBudget
{
    /// <summary>The maximum size of the buffered responses, excluding transport buffers.</summary>
    public const long LimitBytes = 256L * 1024 * 1024;

    /// <summary>A client that reads nothing for this long is considered stalled.</summary>
    public static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<IAnswerReader, bool> _readers = new();
    private readonly Lock _cutting = new();
    private long _peak;

    public ByteGate Waiting { get; } = new(LimitBytes);

    public void Enter(IAnswerReader reader) => _readers[reader] = true;

    public void Leave(IAnswerReader reader) => _readers.TryRemove(reader, out _);

    public bool Has(int bytes)
    {
        var waiting = Waiting.Bytes + bytes;
        if (waiting > Volatile.Read(ref _peak))
        {
            Volatile.Write(ref _peak, waiting);
        }

        return waiting <= LimitBytes || CutOffSlowest(bytes);
    }

    /// <summary>
    /// Returns the peak buffered size since the last call. The value is approximate because updates can race.
    /// </summary>
    public long TakePeak() => Interlocked.Exchange(ref _peak, Waiting.Bytes);

    // Disconnects stalled clients until the response fits. This blocks the event loop and so delays the other nodes
    // too. To keep it fast, the readers are scanned in place, once per disconnected client.
    private bool CutOffSlowest(int bytes)
    {
        lock (_cutting)
        {
            while (true)
            {
                var now = time.GetTimestamp();
                var (leaving, slowest, longest) = (0L, default(IAnswerReader), StallTimeout);
                foreach (var (reader, _) in _readers)
                {
                    if (reader.IsCutOff)
                    {
                        leaving += reader.WaitingBytes;
                    }
                    else if (reader.WaitsSince is { } since
                        && time.GetElapsedTime(since, now) is var waits && waits >= longest)
                    {
                        (slowest, longest) = (reader, waits);
                    }
                }

                if (Waiting.Bytes - leaving + bytes <= LimitBytes)
                {
                    return true;
                }

                if (slowest is null)
                {
                    return false;
                }

                slowest.CutOff();
            }
        }
    }
}
