namespace Testbed.Ecc;

/// <summary>
/// A bounded queue of keys whose element this node must restore. Keys that do not fit are found later by a scan of the
/// store.
/// </summary>
internal sealed class MissingQueue
{
    private const int Limit = 65_536;
    private readonly Queue<(ReadOnlyMemory<byte> Key, long NotBefore)> _keys = new();

    internal int Count => _keys.Count;

    /// <summary>Enqueues a key. Returns false if the queue is full.</summary>
    internal bool Add(ReadOnlyMemory<byte> key, long notBefore)
    {
        if (_keys.Count >= Limit)
        {
            return false;
        }

        _keys.Enqueue((key, notBefore));
        return true;
    }

    /// <summary>Dequeues the first key if it is due.</summary>
    internal bool TryTake(long now, out ReadOnlyMemory<byte> key)
    {
        var isDue = _keys.TryPeek(out var first) && now >= first.NotBefore;
        key = isDue ? _keys.Dequeue().Key : default;
        return isDue;
    }

    internal void Clear() => _keys.Clear();
}
