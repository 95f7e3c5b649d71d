using Testbed.Results;

namespace Testbed.Harness.Load.Generators;

/// <summary>
/// Buffers a generator's events and sends them to the harness in batches. The load blocks only if the buffer is full,
/// which shows up as schedule lag.
/// </summary>
internal sealed class SendingSink(GeneratorStream stream, TimeProvider time) : IOperationSink
{
    private const int MaxBytes = 64 << 20;

    // Send rarely: each send wakes threads here and in the harness, which compete with the load for CPU.
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private EventBatch _filling = new();
    private EventBatch _sending = new();
    private bool _isBroken;

    public bool IsFull => Volatile.Read(ref _filling).Length > MaxBytes;

    public void Take(ReadOnlySpan<HistoryEvent> events, ReadOnlySpan<CompletedOperation> operations)
    {
        lock (_gate)
        {
            foreach (ref readonly var e in events)
            {
                _filling.Add(e);
            }

            foreach (ref readonly var operation in operations)
            {
                _filling.Add(operation);
            }
        }
    }

    /// <summary>Flushes the buffer ten times per second, and a final time on cancellation.</summary>
    public async Task RunAsync(CancellationToken end)
    {
        for (var isLast = false; !isLast;)
        {
            isLast = end.IsCancellationRequested;
            lock (_gate)
            {
                (_filling, _sending) = (_sending, _filling);
            }

            if (_sending.Length > 0 && !_isBroken)
            {
                try
                {
                    await stream.SendAsync(MessageKind.Events, _sending.Written, CancellationToken.None);
                }
                catch (IOException)
                {
                    // The harness has disconnected, so the generator is about to exit.
                    _isBroken = true;
                }
            }

            _sending.Clear();
            if (!isLast)
            {
                await Task.Delay(s_pause, time, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
