using System.Runtime.InteropServices;

namespace Testbed.Results;

/// <summary>
/// Passes items from the load to one background thread. That thread takes all of them with a single compare-and-swap,
/// so the load never waits for it, however long it goes without a CPU.
/// </summary>
internal sealed class DoubleBuffer<T>(int capacity)
{
    /// <summary>Only producers take it.</summary>
    private readonly Lock _adding = new();

    /// <summary>Null while a producer adds to it.</summary>
    private List<T>? _filling = [];
    private List<T> _taken = [];
    private int _count;

    /// <summary>The items that wait.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>False, and nothing is added, if more than the capacity would wait.</summary>
    public bool TryAdd(ReadOnlySpan<T> items)
    {
        lock (_adding)
        {
            if (Count + items.Length > capacity)
            {
                return false;
            }

            var filling = Interlocked.Exchange(ref _filling, null)!;
            try
            {
                filling.AddRange(items);
                Interlocked.Add(ref _count, items.Length);
                return true;
            }
            finally
            {
                Volatile.Write(ref _filling, filling);
            }
        }
    }

    /// <summary>The consumer only: everything added since the last call, good until the next.</summary>
    public ReadOnlySpan<T> Take()
    {
        _taken.Clear();
        var wait = default(SpinWait);
        while (true)
        {
            var full = Volatile.Read(ref _filling);
            if (full is not null && Interlocked.CompareExchange(ref _filling, _taken, full) == full)
            {
                _taken = full;
                Interlocked.Add(ref _count, -full.Count);
                return CollectionsMarshal.AsSpan(full);
            }

            wait.SpinOnce();
        }
    }
}
