namespace Testbed.Checker;

/// <summary>
/// A pool of reusable slots for many short linked lists. It grows in fixed-size chunks, so slots never move and
/// capacity is never doubled. A list is identified by its head slot, and slot 0 means null.
/// </summary>
internal sealed class SlotPool<T>
    where T : struct
{
    private const int PieceLength = 1024;

    private readonly List<(T Value, int Next)[]> _pieces = [];
    private int _made;
    private int _free;

    public int Used { get; private set; }

    /// <summary>Returns a reference to a slot's value. The reference stays valid when the pool grows.</summary>
    public ref T At(int slot) => ref _pieces[slot / PieceLength][slot % PieceLength].Value;

    public ref int Next(int slot) => ref _pieces[slot / PieceLength][slot % PieceLength].Next;

    /// <summary>Prepends a value to a list and returns its slot.</summary>
    public int Add(ref int head, in T value)
    {
        var slot = _free != 0 ? _free : ++_made;
        if (slot >= _pieces.Count * PieceLength)
        {
            _pieces.Add(new (T, int)[PieceLength]);
        }

        (_free, Next(slot), At(slot)) = (Next(slot), head, value);
        Used++;
        return head = slot;
    }

    public void Remove(ref int head, int slot)
    {
        ref var link = ref head;
        while (link != slot)
        {
            link = ref Next(link);
        }

        (link, Next(slot), _free) = (Next(slot), _free, slot);
        Used--;
    }
}
