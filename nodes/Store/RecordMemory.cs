namespace Testbed.Store;

/// <summary>Stores records in slab memory. <see cref="RecordShape"/> defines their layout.</summary>
internal sealed class RecordMemory(int maxSegments)
{
    public const int MaxKeyBytes = ushort.MaxValue;

    /// <summary>The maximum payload size, chosen so that a record's size fits in an int.</summary>
    public const int MaxPayloadBytes = 1 << 30;

    private readonly SlabAllocator _allocator = new(maxSegments);

    /// <summary>The total size of the allocated memory, used or free.</summary>
    public long AllocatedBytes => _allocator.AllocatedBytes;

    /// <inheritdoc cref="SlabAllocator.OccupiedBytes"/>
    public long OccupiedBytes => _allocator.OccupiedBytes;

    /// <inheritdoc cref="SlabAllocator.UsedBytes"/>
    public long UsedBytes => _allocator.UsedBytes;

    /// <inheritdoc cref="SlabAllocator.IsScattered"/>
    public bool IsScattered => _allocator.IsScattered;

    /// <summary>Recomputes <see cref="AllocatedBytes"/> from scratch, for tests.</summary>
    public long Recount() => _allocator.Recount();

    public uint Add(ReadOnlySpan<byte> key, in RecordHeader header, ReadOnlySpan<byte> payload)
    {
        var shape = RecordShape.Of(key.Length, header, payload.Length);
        var fieldsPlace = shape.KeyPlace + key.Length;
        var payloadPlace = fieldsPlace + shape.FieldBytes;
        var reference = _allocator.Allocate(payloadPlace + payload.Length);
        var memory = _allocator.Memory(reference);
        shape.WriteShape(memory);
        shape.WriteKeyBytes(memory, key.Length);
        key.CopyTo(memory[shape.KeyPlace..]);
        shape.WriteFields(memory[fieldsPlace..], header, payload.Length);
        payload.CopyTo(memory[payloadPlace..]);
        return reference;
    }

    /// <summary>
    /// Replaces the header and payload in place. Returns false if the new record needs a different size class.
    /// </summary>
    public bool TryReplace(uint reference, in RecordHeader header, ReadOnlySpan<byte> payload,
        out int oldPayloadBytes)
    {
        var memory = _allocator.Memory(reference);
        var oldBytes = Bytes(memory, out var fieldsPlace, out oldPayloadBytes);
        var shape = RecordShape.Of(fieldsPlace - RecordShape.At(memory).KeyPlace, header, payload.Length);
        var payloadPlace = fieldsPlace + shape.FieldBytes;
        var bytes = payloadPlace + payload.Length;
        if (bytes != oldBytes && SizeClasses.Rounded(bytes) != SizeClasses.Rounded(oldBytes))
        {
            return false;
        }

        // Copy the payload first, because it may point into the old record.
        payload.CopyTo(memory[payloadPlace..]);
        shape.WriteFields(memory[fieldsPlace..], header, payload.Length);
        shape.WriteShape(memory);
        return true;
    }

    public void Remove(uint reference) =>
        _allocator.Free(reference, Bytes(_allocator.Memory(reference), out _, out _));

    /// <summary>Returns the next record to move for compaction, or 0 if there is none.</summary>
    public uint NextToMove() => _allocator.NextToMove();

    public uint CopyFrom(RecordMemory other, uint reference)
    {
        var bytes = Bytes(other._allocator.Memory(reference), out _, out _);
        var copy = _allocator.Allocate(bytes);
        other._allocator.Memory(reference)[..bytes].CopyTo(_allocator.Memory(copy));
        return copy;
    }

    /// <summary>
    /// Returns a sort key that orders records for defragmentation. The upper 32 bits identify the record's group of 64
    /// segments, and the lower 32 bits order the record within that group. Records allocated in 1 KiB units are sorted
    /// longest first so that equal sizes share segments. Otherwise some size combinations would waste a tenth of each
    /// segment.
    /// </summary>
    public ulong PackingOrder(uint reference)
    {
        var offsetInGroup = reference % SlabAllocator.StretchReferences;
        var orderInGroup = _allocator.IsInUnits(reference)
            ? (uint)(SpanMap.Units - SizeClasses.Units(Bytes(_allocator.Memory(reference), out _, out _)))
            : SpanMap.Units + offsetInGroup;
        return ((ulong)(reference - offsetInGroup) << 32) | orderInGroup;
    }

    /// <inheritdoc cref="SlabAllocator.Forget"/>
    public void Forget(uint from, uint upTo) => _allocator.Forget(from, upTo);

    /// <summary>
    /// Returns the memory from the start of the record to the end of its segment, without reading it.
    /// </summary>
    public ReadOnlySpan<byte> From(uint reference) => _allocator.Memory(reference);

    /// <summary>A sum of the prefetched data, which stops the compiler from optimising the reads away.</summary>
    public uint Fetched { get; private set; }

    /// <summary>
    /// Prefetches the start of each record into the CPU cache. No branch depends on the loaded data, so the cache
    /// misses overlap instead of stalling a scan one at a time.
    /// </summary>
    public void Fetch(ReadOnlySpan<uint> references)
    {
        const int lineBytes = 64;
        var sum = 0u;
        foreach (var reference in references)
        {
            var memory = From(reference);
            sum += memory[0];
            sum += memory[Math.Min(lineBytes, memory.Length) - 1];
        }

        Fetched = sum;
    }

    public ReadOnlySpan<byte> Key(uint reference)
    {
        ReadOnlySpan<byte> memory = _allocator.Memory(reference);
        var shape = RecordShape.At(memory);
        return memory.Slice(shape.KeyPlace, shape.KeyBytes(memory));
    }

    public ReadOnlySpan<byte> Read(uint reference, out RecordHeader header, out ReadOnlySpan<byte> payload)
    {
        ReadOnlySpan<byte> memory = _allocator.Memory(reference);
        var shape = RecordShape.At(memory);
        var key = memory.Slice(shape.KeyPlace, shape.KeyBytes(memory));
        var fields = memory[(shape.KeyPlace + key.Length)..];
        header = shape.ReadFields(fields);
        payload = fields.Slice(shape.FieldBytes, shape.PayloadBytes(fields));
        return key;
    }

    private static int Bytes(ReadOnlySpan<byte> memory, out int fieldsPlace, out int payloadBytes)
    {
        var shape = RecordShape.At(memory);
        fieldsPlace = shape.KeyPlace + shape.KeyBytes(memory);
        payloadBytes = shape.PayloadBytes(memory[fieldsPlace..]);
        return fieldsPlace + shape.FieldBytes + payloadBytes;
    }
}
