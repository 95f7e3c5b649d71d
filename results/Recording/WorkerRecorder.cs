namespace Testbed.Results;

/// <summary>
/// Takes the completed operations of one worker. The collector of <see cref="RunRecorder"/> swaps its list for an
/// empty one, so the worker never waits while operations are summed up.
/// </summary>
public sealed class WorkerRecorder
{
    /// <summary>Operations that may wait for the collector; then the worker waits.</summary>
    private const int MaxWaiting = 2 << 20;

    private readonly Lock _gate = new();
    private List<CompletedOperation> _waiting = [];
    private List<CompletedOperation> _taken = [];

    public void Record(params ReadOnlySpan<CompletedOperation> operations)
    {
        while (Volatile.Read(ref _waiting).Count >= MaxWaiting)
        {
            Thread.Sleep(1);
        }

        lock (_gate)
        {
            _waiting.AddRange(operations);
        }
    }

    /// <summary>Collector only: everything recorded since the last call, good until the next.</summary>
    internal List<CompletedOperation> Drain()
    {
        _taken.Clear();
        lock (_gate)
        {
            (_waiting, _taken) = (_taken, _waiting);
        }

        return _taken;
    }
}
