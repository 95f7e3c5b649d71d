using Testbed.Operations;

namespace Testbed.Workloads;

/// <summary>
/// Generates transactions of reads and appends on a few lists, as in Elle (Kingsbury and Alvaro, VLDB 2021). Steps are
/// drawn like single operations, so the proportions and request distribution apply. Appended values are unique, and a
/// full list is replaced by a new one to keep reads short.
/// </summary>
public sealed class TransactionStream(WorkloadSpec spec, ulong seed) : IOperationStream
{
    private readonly OperationStream _steps = new(spec, seed);
    private readonly SeededRandom _lengths = SeededRandom.For(seed, 6);
    private readonly KeyFormat _keys = spec.CreateKeyFormat();
    private readonly Dictionary<long, (ListStep Read, int Appends)> _lists = [];
    private long _nextKey = spec.RecordCount;
    private long _values;
    private long _sequence;

    /// <summary>Draws a transaction. Its type is Append if it contains an append, and Read otherwise.</summary>
    public WorkloadOperation Draw()
    {
        var steps = new ListStep[1 + _lengths.Below(spec.MaxTransactionSteps)];
        var valuesBefore = _values;
        for (var i = 0; i < steps.Length; i++)
        {
            steps[i] = DrawStep();
        }

        var type = _values > valuesBefore ? OperationType.Append : OperationType.Read;
        return new WorkloadOperation(_sequence++, type, steps[0].Key, 0, 0, -1) { Steps = steps };
    }

    private ListStep DrawStep()
    {
        var drawn = _steps.Next();
        var isAppend = drawn.Type == OperationType.Append;
        var (read, appends) = _lists.TryGetValue(drawn.Key, out var list) ? list : NewList(drawn.Key);
        if (isAppend && appends == spec.MaxAppendsPerList)
        {
            (read, appends) = NewList(_nextKey++);
        }

        _lists[drawn.Key] = (read, isAppend ? appends + 1 : appends);
        return isAppend ? read with { Appended = ++_values } : read;
    }

    private (ListStep, int) NewList(long key) => (new ListStep(key, _keys.Text(key)), 0);
}
