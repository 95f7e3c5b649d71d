namespace Testbed.Store;

/// <summary>The metadata stored with each record. The store never interprets it.</summary>
/// <param name="Version">The log index in Raft, or the totally ordered version in ECC.</param>
/// <param name="Checksum">The XXH3 hash of the payload.</param>
/// <param name="ValueBytes">The size of the whole value. In ECC, the payload is only one element of it.</param>
/// <param name="Flags">Strategy-specific flags, such as the width or a tombstone marker.</param>
public readonly record struct RecordHeader(UInt128 Version, ulong Checksum, int ValueBytes, byte Flags);

/// <summary>The store's exact memory usage, from its own accounting rather than the garbage collector's.</summary>
/// <param name="MetadataBytes">Headers, index slots, slab rounding and free slab space.</param>
public readonly record struct StoreBytes(long Keys, long PayloadBytes, long KeyBytes, long MetadataBytes)
{
    public long TotalBytes => PayloadBytes + KeyBytes + MetadataBytes;
}
