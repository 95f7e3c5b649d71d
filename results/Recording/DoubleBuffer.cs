using System.Runtime.InteropServices;

namespace Testbed.Results;

/// <summary>
/// Passes items from the load threads to one background consumer. The consumer takes all items with a single
/// compare-and-swap, so producers never wait for it, even if it is descheduled for a long time.
/// </summary>
internal sealed class DoubleBuffer<T>(int capacity)
{
    /// <summary>Serializes the producers. The consumer never takes this lock.</summary>
    private readonly Lock _adding = new();

    /// <summary>The list that receives new items. Null while a producer is adding to it.</summary>
    private List<T>? _filling = [];
    private List<T> _taken = [];
    private int _count;

    /// <summary>The number of items waiting for the consumer.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>Adds the items. Returns false and adds nothing if they would exceed the capacity.</summary>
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

    /// <summary>
    /// Returns the items added since the last call. The span is valid until the next call. Only the consumer may call
    /// this.
    /// </summary>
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
