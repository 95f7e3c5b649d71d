using Testbed.Store;

namespace Testbed.Simulator;

/// <summary>
/// A pool of key-value stores reused across simulations. Creating a store allocates 1 MiB, which takes longer than all
/// the operations that a small simulation performs on it. The pool is not thread-safe and does not affect results.
/// </summary>
public sealed class SimulationMemory
{
    private const int MaxStores = 64;

    private readonly Stack<KvStore> _stores = new();

    /// <summary>Returns an empty store.</summary>
    internal KvStore TakeStore() => _stores.TryPop(out var store) ? store : new KvStore();

    /// <summary>Deletes the given keys from a store and, if it is then empty, returns it to the pool.</summary>
    internal void GiveBack(KvStore store, IReadOnlyList<ReadOnlyMemory<byte>> keys)
    {
        store.CancelSnapshot();
        foreach (var key in keys)
        {
            store.Delete(key.Span);
        }

        if (store.Count == 0 && _stores.Count < MaxStores)
        {
            _stores.Push(store);
        }
    }
}
