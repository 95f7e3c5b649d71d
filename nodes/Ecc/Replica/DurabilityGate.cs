using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// Tracks which keys have changes that are not yet durable. A node must not report a version that it could lose in a
/// crash, so replies about these keys wait for the log. Other replies are sent immediately. Keys share 4,096 counters;
/// a collision only costs waiting.
/// </summary>
internal sealed class DurabilityGate
{
    private const int Counters = 4096;
    private readonly int[] _unsettled = new int[Counters];
    private readonly Queue<(long Sequence, int Counter)> _queue = new();

    /// <summary>True if the changes to all keys are durable.</summary>
    internal bool AllSettled => _queue.Count == 0;

    internal LogSequence Durable { get; private set; }

    internal void Appended(ulong hash, LogSequence sequence)
    {
        if (sequence.Value <= Durable.Value)
        {
            return;
        }

        var counter = (int)(hash & (Counters - 1));
        _unsettled[counter]++;
        _queue.Enqueue((sequence.Value, counter));
    }

    internal void Done(LogSequence upTo)
    {
        Durable = upTo.Value > Durable.Value ? upTo : Durable;
        while (_queue.TryPeek(out var first) && first.Sequence <= Durable.Value)
        {
            _unsettled[_queue.Dequeue().Counter]--;
        }
    }

    internal bool IsSettled(ulong hash) => _unsettled[hash & (Counters - 1)] == 0;
}
