using System.Runtime.CompilerServices;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// The in-memory part of the log. Encoded entries are stored in pooled chunks, so a run of entries is copied to disk or
/// to a peer in one block, and the steady state does not allocate. Entries are appended at the end, dropped from the
/// front once no longer needed, and truncated from the end when they conflict with a new leader's.
/// </summary>
internal sealed class EntryLog(int chunkBytes = 256 * 1024)
{
    private const int FreeChunks = 64;

    private readonly RingQueue<Slot> _slots = new(1024);
    private readonly Stack<Chunk> _free = new();
    private Chunk _current = new(chunkBytes);
    private long _chunkBytes = chunkBytes;

    /// <summary>The cumulative byte offset of the end of the entry at <see cref="BaseIndex"/>.</summary>
    private long _baseEnd;

    /// <summary>
    /// The index of the last dropped entry, or 0 if none was dropped. It never decreases after recovery.
    /// </summary>
    public ulong BaseIndex { get; private set; }

    /// <summary>The term of the entry at <see cref="BaseIndex"/>.</summary>
    public ulong BaseTerm { get; private set; }

    /// <summary>The index of the last entry, or <see cref="BaseIndex"/> if the log is empty.</summary>
    public ulong LastIndex => BaseIndex + (ulong)_slots.Count;

    public ulong LastTerm => _slots.Count == 0 ? BaseTerm : _slots[_slots.Count - 1].Term;

    /// <summary>The total size of the entries in memory, in bytes.</summary>
    public long Bytes => End(LastIndex) - _baseEnd;

    /// <summary>The memory allocated for entries and their metadata in bytes, including free chunks.</summary>
    public long AllocatedBytes => _chunkBytes + (_slots.Capacity * (long)Unsafe.SizeOf<Slot>());

    public ulong Term(ulong index) => index == BaseIndex ? BaseTerm : At(index).Term;

    /// <summary>Returns the total size of the entries in the range (after, upTo].</summary>
    public long BytesBetween(ulong after, ulong upTo) => End(upTo) - End(after);

    public ReadOnlySpan<byte> Entry(ulong index)
    {
        ref var slot = ref At(index);
        return slot.Chunk.Buffer.AsSpan(slot.Offset, slot.Bytes);
    }

    /// <summary>Appends an entry and returns the buffer into which the caller must encode it.</summary>
    public Span<byte> Add(ulong term, int bytes)
    {
        if (bytes > _current.Buffer.Length - _current.Used)
        {
            NextChunk(bytes);
        }

        var end = End(LastIndex) + bytes;
        ref var slot = ref _slots.Add();
        slot = new Slot { Term = term, Chunk = _current, Offset = _current.Used, Bytes = bytes, End = end };
        _current.Used += bytes;
        _current.Entries++;
        return _current.Buffer.AsSpan(slot.Offset, bytes);
    }

    /// <summary>Appends a copy of an encoded entry.</summary>
    public void AddCopy(ulong term, ReadOnlySpan<byte> entry) => entry.CopyTo(Add(term, entry.Length));

    /// <summary>
    /// Finds the longest range starting at <paramref name="first"/> that fits in <paramref name="maxBytes"/>, and
    /// returns its last index and size. The range always includes the first entry, which must be in memory.
    /// </summary>
    public ulong Fit(ulong first, int maxBytes, out int bytes)
    {
        var start = End(first - 1);
        var (low, high) = (first, LastIndex);
        while (low < high)
        {
            var middle = high - (high - low) / 2;
            (low, high) = End(middle) - start <= maxBytes ? (middle, high) : (low, middle - 1);
        }

        bytes = (int)(End(low) - start);
        return low;
    }

    /// <summary>
    /// Returns the longest contiguous block of entries that starts at <c>first</c> and ends no later than <c>upTo</c>.
    /// </summary>
    public ReadOnlySpan<byte> Run(ulong first, ulong upTo, out ulong last)
    {
        ref var slot = ref At(first);
        var bytes = slot.Bytes;
        for (last = first; last < upTo; last++)
        {
            ref var next = ref At(last + 1);
            if (next.Chunk != slot.Chunk || next.Offset != slot.Offset + bytes)
            {
                break;
            }

            bytes += next.Bytes;
        }

        return slot.Chunk.Buffer.AsSpan(slot.Offset, bytes);
    }

    public void CopyTo(Span<byte> destination, ulong first, ulong upTo)
    {
        while (first <= upTo)
        {
            var run = Run(first, upTo, out var last);
            run.CopyTo(destination);
            destination = destination[run.Length..];
            first = last + 1;
        }
    }

    public void TruncateFrom(ulong index)
    {
        Invariant.Holds(index > BaseIndex, "R4 leader completeness");
        while (LastIndex >= index)
        {
            var slot = _slots[_slots.Count - 1];
            _slots.RemoveBack();
            slot.Chunk.Entries--;
            if (slot.Chunk != _current)
            {
                Recycle(_current);
                _current = slot.Chunk;
            }

            _current.Used = slot.Offset;
        }
    }

    public void DropTo(ulong index)
    {
        while (BaseIndex < index && _slots.Count > 0)
        {
            var slot = _slots[0];
            (BaseIndex, BaseTerm, _baseEnd) = (BaseIndex + 1, slot.Term, slot.End);
            _slots.RemoveFront();
            if (--slot.Chunk.Entries == 0 && slot.Chunk != _current)
            {
                Recycle(slot.Chunk);
            }
        }
    }

    /// <summary>Sets the term at the base index once it is known.</summary>
    public void Reanchor(ulong term) => BaseTerm = term;

    /// <summary>
    /// Discards all entries while recovering a log whose prefix was released. The base index may decrease, and its term
    /// is unknown.
    /// </summary>
    public void Restart(ulong index)
    {
        DropTo(LastIndex);
        (BaseIndex, BaseTerm) = (index, 0);
    }

    /// <summary>Discards all entries. The next entry follows the given index and term.</summary>
    public void Reset(ulong index, ulong term)
    {
        Invariant.Holds(index >= BaseIndex, "R5 state machine safety");
        DropTo(LastIndex);
        (BaseIndex, BaseTerm) = (index, term);
    }

    /// <summary>
    /// Returns the highest index up to <c>index</c> whose term is at most <c>term</c>. The search stops at
    /// <c>floor</c>.
    /// </summary>
    public ulong HighestWithin(ulong index, ulong term, ulong floor)
    {
        while (index > floor && Term(index) > term)
        {
            index--;
        }

        return index;
    }

    private long End(ulong index) => index == BaseIndex ? _baseEnd : At(index).End;

    private ref Slot At(ulong index)
    {
        Invariant.Holds(index > BaseIndex && index <= LastIndex, "R2 leader append only");
        return ref _slots[(int)(index - BaseIndex - 1)];
    }

    private void NextChunk(int bytes)
    {
        var full = _current;
        var reused = bytes <= chunkBytes && _free.Count > 0;
        _current = reused ? _free.Pop() : new Chunk(int.Max(bytes, chunkBytes));
        _chunkBytes += reused ? 0 : _current.Buffer.Length;
        if (full.Entries == 0)
        {
            Recycle(full);
        }
    }

    private void Recycle(Chunk chunk)
    {
        if (chunk.Buffer.Length == chunkBytes && _free.Count < FreeChunks)
        {
            chunk.Used = 0;
            _free.Push(chunk);
        }
        else
        {
            _chunkBytes -= chunk.Buffer.Length;
        }
    }

    private sealed class Chunk(int bytes)
    {
        public byte[] Buffer { get; } = GC.AllocateUninitializedArray<byte>(bytes);

        /// <summary>The number of bytes used at the start of the buffer.</summary>
        public int Used { get; set; }

        /// <summary>
        /// The number of live entries in this chunk. At 0 the chunk is recycled, unless it is the current one.
        /// </summary>
        public int Entries { get; set; }
    }

    private struct Slot
    {
        public ulong Term;
        public Chunk Chunk;
        public int Offset;
        public int Bytes;

        /// <summary>
        /// The cumulative byte offset of the end of this entry, so that the size of any range takes one subtraction.
        /// </summary>
        public long End;
    }
}
