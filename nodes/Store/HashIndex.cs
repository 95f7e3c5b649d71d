namespace Testbed.Store;

/// <summary>
/// A hash table of record references. Each 8-byte slot holds a 31-bit hash, a mark bit and a 32-bit reference. It uses
/// linear probing and keeps the slots sorted by hash, so searches end early and resizing is one pass that reads no
/// keys. An empty slot is 0, which is never a valid reference.
/// </summary>
/// <remarks>A snapshot visits each reference that existed at its start exactly once. A reference still has to be
/// visited if its mark bit differs from the snapshot's mark. New references get the snapshot's mark. All marks are
/// equal when a snapshot ends, so starting the next one (<c>BeginRound</c>) only flips the meaning of the
/// bit.</remarks>
internal sealed class HashIndex
{
    /// <summary>The number of bits in a hash.</summary>
    public const int HashBits = 31;

    private const int FewestSlots = 64;
    private const int HashShift = 64 - HashBits;
    private const ulong Mark = 1UL << 32;

    // Overflow slots after the last home slot, so that probing never wraps around. The table grows if they fill up.
    private const int ExtraSlots = 64;

    // The number of slots probed linearly. With random insertion order, searches rarely go further.
    private const int NearSlots = 32;

    private ulong[] _slots = new ulong[FewestSlots + ExtraSlots];
    private int _homes = FewestSlots;

    // The mark (0 or Mark) of references that the current snapshot does not need to visit.
    private ulong _settled;

    public int Count { get; private set; }

    public long AllocatedBytes => _slots.Length * (long)sizeof(ulong);

    /// <summary>
    /// Returns the first slot with this hash at or after <paramref name="place"/>, or -1 if there is none. Start at
    /// <see cref="Home"/>, and after a hash collision continue from the next slot.
    /// </summary>
    public int Find(uint hash, int place)
    {
        var slots = _slots;
        for (var near = Math.Min(place + NearSlots, slots.Length); place < near; place++)
        {
            var slot = slots[place];
            var found = (uint)(slot >> HashShift);
            if (found >= hash)
            {
                // An empty slot looks like hash 0, so exclude it explicitly.
                return found == hash && slot != 0 ? place : -1;
            }

            if (slot == 0)
            {
                return -1;
            }
        }

        place = SkipRun(((ulong)hash << HashShift) - 1, place);
        return place < slots.Length && slots[place] != 0 && HashAt(place) == hash ? place : -1;
    }

    /// <summary>Returns the slot at which probing for this hash starts.</summary>
    public int Home(uint hash) => (int)(((ulong)hash * (uint)_homes) >> HashBits);

    public uint this[int place]
    {
        get => (uint)_slots[place];
        set => _slots[place] = (_slots[place] & 0xFFFFFFFF_00000000) | value;
    }

    /// <summary>Starts a snapshot by marking all entries as unvisited. The previous snapshot must have ended.</summary>
    public void BeginRound() => _settled ^= Mark;

    /// <summary>Returns true if the snapshot has yet to visit this slot.</summary>
    public bool Waits(int place) => ((_slots[place] ^ _settled) & Mark) != 0;

    /// <summary>Marks a slot as visited by the current snapshot. The slot must be unvisited.</summary>
    public void Settle(int place) => _slots[place] ^= Mark;

    /// <summary>
    /// Returns the first unvisited slot at or after <paramref name="place"/>, or -1 if there is none. Start at the
    /// <see cref="Home"/> of the lowest unvisited hash.
    /// </summary>
    public int NextWaiting(int place)
    {
        for (; place < _slots.Length; place++)
        {
            if (_slots[place] != 0 && Waits(place))
            {
                return place;
            }
        }

        return -1;
    }

    /// <summary>Returns the first occupied slot at or after <paramref name="place"/>, or -1 if there is none.</summary>
    public int NextUsed(int place) => _slots.AsSpan(place).IndexOfAnyExcept(0UL) is >= 0 and var at ? place + at : -1;

    public uint HashAt(int place) => (uint)(_slots[place] >> HashShift);

    /// <summary>Marks all slots from the given one onwards as visited.</summary>
    public void SettleFrom(int place)
    {
        while ((place = NextWaiting(place)) >= 0)
        {
            Settle(place);
        }
    }

    /// <summary>
    /// Ensures capacity for <c>count</c> references. Call it before inserting in hash order, because the entries would
    /// otherwise cluster in a small part of the table and form long probe runs.
    /// </summary>
    public void Reserve(int count)
    {
        if (count >= _homes - (_homes >> 3))
        {
            Resize(count + (count >> 2));
        }
    }

    public void Add(uint hash, uint reference)
    {
        if (Count >= _homes - (_homes >> 3))
        {
            Resize(_homes + (_homes >> 2));
        }

        while (!TryInsert(((ulong)hash << HashShift) | _settled | reference))
        {
            Resize(_homes + (_homes >> 2));
        }

        Count++;
    }

    public void RemoveAt(int place)
    {
        // Shift the following entries back, stopping at the first one that is in its home slot.
        var end = place + 1;
        while (end < _slots.Length && _slots[end] != 0 && Home(HashAt(end)) < end)
        {
            end++;
        }

        _slots.AsSpan(place + 1, end - place - 1).CopyTo(_slots.AsSpan(place));
        _slots[end - 1] = 0;
        Count--;
        if (_homes > FewestSlots && Count < _homes >> 2)
        {
            Resize(Math.Max(FewestSlots, _homes >> 1));
        }
    }

    private bool TryInsert(ulong slot)
    {
        var place = Home((uint)(slot >> HashShift));
        var near = Math.Min(place + NearSlots, _slots.Length);
        while (place < near && _slots[place] != 0 && _slots[place] <= slot)
        {
            place++;
        }

        place = place == near ? SkipRun(slot, place) : place;
        var end = place;
        while (end < _slots.Length && _slots[end] != 0)
        {
            end++;
        }

        if (end == _slots.Length)
        {
            return false;
        }

        _slots.AsSpan(place, end - place).CopyTo(_slots.AsSpan(place + 1));
        _slots[place] = slot;
        return true;
    }

    /// <summary>
    /// Returns the first slot from <c>place</c> onwards that is empty or greater than <paramref name="max"/>. There
    /// must be no such slot between the home slot and <c>place</c>. Keys inserted in hash order, as from a snapshot,
    /// form one long run that would make linear probing quadratic, so this uses exponential and binary search. That is
    /// valid because any entry past the home slot with at most this hash was displaced there, so the run has no gaps.
    /// </summary>
    private int SkipRun(ulong max, int place)
    {
        var low = place;
        for (var step = 1L; place < _slots.Length && IsPassed(place); step *= 2)
        {
            low = place + 1;
            place = (int)Math.Min(place + step, _slots.Length);
        }

        while (low < place)
        {
            var middle = low + ((place - low) / 2);
            (low, place) = IsPassed(middle) ? (middle + 1, place) : (low, middle);
        }

        return low;

        bool IsPassed(int at) => _slots[at] != 0 && _slots[at] <= max;
    }

    private void Resize(int homes)
    {
        var old = _slots;
        while (!TryMove(old, homes))
        {
            homes += homes >> 3;
        }
    }

    private bool TryMove(ulong[] old, int homes)
    {
        var slots = new ulong[homes + ExtraSlots];
        var next = 0;
        foreach (var slot in old)
        {
            if (slot == 0)
            {
                continue;
            }

            var place = Math.Max(next, (int)(((slot >> HashShift) * (ulong)homes) >> HashBits));
            if (place == slots.Length)
            {
                return false;
            }

            slots[place] = slot;
            next = place + 1;
        }

        (_slots, _homes) = (slots, homes);
        return true;
    }
}
