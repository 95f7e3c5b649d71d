using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// The table of fenced writers. A fence is a client ID and a timestamp. The node refuses to finalise that client's
/// versions up to the timestamp, unless another node has already finalised them. Fences never expire, and there is one
/// for each client that left an orphaned pre-write. Once the table is full, orphaned pre-writes of clients that are not
/// in it can no longer be removed.
/// </summary>
/// <param name="log">The write-ahead log, or null if the durability level is <c>memory</c>.</param>
internal sealed class FenceTable(IReplicaLog? log)
{
    private readonly SortedDictionary<uint, ulong> _fences = [];
    private byte[] _wire = [];

    internal int Count => _fences.Count;

    /// <summary>All fences, serialized as <see cref="EccFences"/>.</summary>
    internal ReadOnlyMemory<byte> Wire
    {
        get
        {
            if (_wire.Length == 0 && _fences.Count > 0)
            {
                _wire = new byte[_fences.Count * EccFences.EntryBytes];
                var offset = 0;
                foreach (var (client, hlc) in _fences)
                {
                    EccFences.Write(_wire.AsSpan(offset), client, hlc);
                    offset += EccFences.EntryBytes;
                }
            }

            return _wire;
        }
    }

    /// <summary>Returns true if a fence prevents the writer from finalising this version.</summary>
    internal bool Stops(EccVersion version) => version.Rid == 0 && Holds(version.Client, version.Hlc);

    /// <summary>Returns true if the client is fenced up to this timestamp.</summary>
    internal bool Holds(uint client, ulong hlc) =>
        _fences.TryGetValue(client, out var fenced) && hlc <= fenced;

    internal bool HasRoomFor(uint client) => _fences.Count < EccFences.Max || _fences.ContainsKey(client);

    /// <summary>
    /// Adds or raises a client's fence and logs it. Returns false if the fence already exists or the table is full.
    /// </summary>
    internal bool Raise(uint client, ulong hlc)
    {
        if (!Set(client, hlc))
        {
            return false;
        }

        if (log is not null)
        {
            Span<byte> record = stackalloc byte[EccFences.EntryBytes];
            EccFences.Write(record, client, hlc);
            log.Append(ReplicaRecords.Fence, record, default);
        }

        return true;
    }

    private bool Set(uint client, ulong hlc)
    {
        if (Holds(client, hlc) || !HasRoomFor(client))
        {
            return false;
        }

        _fences[client] = hlc;
        _wire = [];
        return true;
    }

    /// <summary>Applies a fence record during log replay.</summary>
    internal void Recover(ReadOnlySpan<byte> record)
    {
        var (client, hlc) = EccFences.Read(record);
        Set(client, hlc);
    }

    /// <summary>Logs all fences again for a checkpoint.</summary>
    internal void AppendAll()
    {
        for (var list = Wire.Span; !list.IsEmpty; list = list[EccFences.EntryBytes..])
        {
            log?.Append(ReplicaRecords.Fence, list[..EccFences.EntryBytes], default);
        }
    }

    /// <summary>Removes all fences when the cluster is reset.</summary>
    internal void Clear()
    {
        _fences.Clear();
        _wire = [];
    }
}
