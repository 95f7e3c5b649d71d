using System.Collections;
using Testbed.Checker;

namespace Testbed.Results;

/// <summary>
/// Stores the operations of a history in memory up to a limit, then spills them to disk, partitioned by key hash. On
/// disk, order is preserved only within each key.
/// </summary>
internal sealed class OperationStore(HistoryLimits limits) : IEnumerable<HistoryOperation>, IDisposable
{
    public const int MaxCountedKeys = 10_000;

    private readonly HashSet<long> _keys = [];
    private HistoryPart?[] _parts = [];
    private ScratchFile? _file;

    /// <summary>The in-memory operations, or null after they have been spilled to disk.</summary>
    public OperationList? InMemory { get; private set; } = new();

    /// <summary>The on-disk partitions. Empty while the operations are in memory.</summary>
    public IEnumerable<HistoryPart> Parts => _parts.OfType<HistoryPart>();

    public long Count { get; private set; }

    /// <summary>The number of distinct keys in <see cref="Parts"/>, capped at <see cref="MaxCountedKeys"/>.</summary>
    public int KeyCount => _keys.Count;

    public void Add(in HistoryOperation operation)
    {
        Count++;
        if (InMemory is null)
        {
            AddToPart(operation);
            return;
        }

        InMemory.Add(operation);
        if (Count > limits.OperationsInMemory)
        {
            _file = new ScratchFile(limits.ScratchDirectory);
            _parts = new HistoryPart?[limits.Parts];
            foreach (var earlier in InMemory)
            {
                AddToPart(earlier);
            }

            InMemory = null;
        }
    }

    /// <summary>Returns the operations on a key, which must be present in <see cref="Parts"/>.</summary>
    public IEnumerable<HistoryOperation> Of(long key) => _parts[PartOf(key)]!.Where(operation => operation.Key == key);

    public IEnumerator<HistoryOperation> GetEnumerator() =>
        (InMemory ?? Parts.SelectMany(part => part)).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public void Dispose() => _file?.Dispose();

    private void AddToPart(in HistoryOperation operation)
    {
        if (_keys.Count < MaxCountedKeys)
        {
            _keys.Add(operation.Key);
        }

        var part = _parts[PartOf(operation.Key)] ??= new HistoryPart(_file!);
        part.Add(operation);
    }

    /// <summary>Maps a key to a partition by Fibonacci hashing, which spreads consecutive keys evenly.</summary>
    private int PartOf(long key) => (int)Math.BigMul((ulong)key * 0x9E3779B97F4A7C15, (ulong)_parts.Length, out _);
}
