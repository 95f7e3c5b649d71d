using System.Numerics;

namespace Testbed.Raft;

/// <summary>
/// A double-ended queue backed by a circular array that doubles when full. Callers must limit the number of items.
/// </summary>
internal sealed class RingQueue<T>(int capacity = 16)
{
    private T[] _items = new T[int.Max(4, (int)BitOperations.RoundUpToPowerOf2((uint)capacity))];
    private int _head;

    public int Count { get; private set; }

    /// <summary>The number of items that fit without growing the array.</summary>
    public int Capacity => _items.Length;

    public ref T this[int distance] => ref _items[(_head + distance) & (_items.Length - 1)];

    /// <summary>Adds an element at the back and returns a reference for the caller to fill in.</summary>
    public ref T Add()
    {
        if (Count == _items.Length)
        {
            Grow();
        }

        Count++;
        return ref this[Count - 1];
    }

    /// <summary>Removes items from the front and clears their references.</summary>
    public void RemoveFront(int count = 1)
    {
        for (; count > 0; count--)
        {
            _items[_head] = default!;
            _head = (_head + 1) & (_items.Length - 1);
            Count--;
        }
    }

    /// <summary>Removes the last item and clears its references.</summary>
    public void RemoveBack()
    {
        this[Count - 1] = default!;
        Count--;
    }

    private void Grow()
    {
        var larger = new T[_items.Length * 2];
        for (var i = 0; i < Count; i++)
        {
            larger[i] = this[i];
        }

        _items = larger;
        _head = 0;
    }
}
