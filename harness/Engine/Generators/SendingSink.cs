using Testbed.Harness.Load;
using Testbed.Results;

namespace Testbed.Harness.Generators;

/// <summary>
/// Keeps what a generator's load reports until it is on its way to the harness. The load waits only where far
/// too much lies here; that shows as schedule lag.
/// </summary>
internal sealed class SendingSink(GeneratorStream stream) : IOperationSink
{
    private const int MaxBytes = 64 << 20;

    // Each sending wakes threads here and in the harness, which take a CPU from the load for a while.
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

    /// <summary>Sends what there is ten times a second, and the rest once told to end.</summary>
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
                    await stream.SendAsync(MessageKind.Events, _sending.Written, CancellationToken.None)
                        .ConfigureAwait(false);
                }
                catch (IOException)
                {
                    // Nobody is left to hear it; the generator is about to end for the same reason.
                    _isBroken = true;
                }
            }

            _sending.Clear();
            if (!isLast)
            {
                await Task.Delay(s_pause, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
