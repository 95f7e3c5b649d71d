using System.Numerics;
using System.Runtime.InteropServices;
using Testbed.Erasure;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// One page of a rebuild. Merges the listings of a hash range from q READY nodes to determine which versions this node
/// must store, which elements to fetch, and which finalised versions to adopt.
/// </summary>
internal sealed class RebuildPage(EccCode code, EccOptions options, Replica replica, CrashVector known)
{
    private const double MaxGrowth = 64;
    private const int MaxKeptScratchBytes = 64 * 1024;
    private readonly EccSlotScanReply?[] _answers = new EccSlotScanReply?[code.Nodes];
    private readonly List<Seen> _seen = [];

    // For each entry of _seen, the blob that each node listed with it.
    private readonly List<ReadOnlyMemory<byte>> _blobs = [];

    // Scratch lists for merging: each entry's key hash, its index in _seen, and the entries with the current hash.
    private readonly List<ulong> _hashes = [];
    private readonly List<int> _order = [];
    private readonly List<Seen> _sameHash = [];
    private readonly List<Want> _wants = [];
    private readonly List<(ReadOnlyMemory<byte> Key, ulong Hash, EccVersion Fin)> _fins = [];
    private readonly byte[][] _wanted = [.. Enumerable.Range(0, code.Nodes).Select(_ => new byte[1024])];
    private readonly int[] _wantedBytes = new int[code.Nodes];
    private readonly ReadOnlyMemory<byte>[] _elements = new ReadOnlyMemory<byte>[code.Nodes];
    private readonly byte[] _indices = new byte[code.Nodes];
    private readonly ReadOnlyMemory<byte>[] _decode = new ReadOnlyMemory<byte>[code.Nodes];

    // Holds a decoded value and this node's element of it.
    private byte[] _scratch = [];
    private uint _prompt;
    private double _keys;
    private double _groups;
    private int _chunkFirst;
    private int _chunkEnd;

    /// <summary>An entry of the listings, and the nodes that listed it.</summary>
    /// <param name="FirstBlob">The position of its blobs in <see cref="_blobs"/>.</param>
    private record struct Seen(EccSlotEntry Entry, ulong Hash, uint Nodes, int FirstBlob)
    {
        internal readonly ReadOnlyMemory<byte> Key => Entry.Key;

        internal readonly EccVersion Version => Entry.Version;

        internal readonly bool Is(in EccSlotEntry other) =>
            Version == other.Version && Entry.IsFin == other.IsFin && Entry.Holds == other.Holds
            && Entry.ValueBytes == other.ValueBytes && Key.Span.SequenceEqual(other.Key.Span);
    }

    private readonly record struct Want(
        ReadOnlyMemory<byte> Key, ulong Hash, EccVersion Version, int ValueBytes, uint Sources, bool IsFin);

    /// <summary>The exclusive upper bound of the hash groups that this page covers.</summary>
    internal uint Covered { get; private set; }

    internal long RebuiltBytes { get; private set; }

    internal long RebuiltKeys { get; private set; }

    /// <summary>True if there are more elements to fetch.</summary>
    internal bool HasMore => _chunkEnd < _wants.Count;

    internal bool HasAnswer(int node) => _answers[node] is not null;

    internal uint IncarnationOf(int node) => _answers[node]!.Value.Head.Incarnation;

    internal void Clear()
    {
        Array.Clear(_answers);
        _seen.Clear();
        _blobs.Clear();
        _hashes.Clear();
        _order.Clear();
        _wants.Clear();
        _fins.Clear();
        _chunkFirst = _chunkEnd = 0;
    }

    internal void Take(int node, in EccSlotScanReply reply) => _answers[node] = reply;

    /// <summary>
    /// Merges the valid replies over the range that all of them cover, starting at group <c>first</c>. The nodes in
    /// <c>prompt</c> are preferred as sources of elements.
    /// </summary>
    internal void Merge(uint first, uint prompt)
    {
        _prompt = prompt;
        Covered = uint.MaxValue;
        for (var node = 0; node < _answers.Length; node++)
        {
            if (_answers[node] is { } answer)
            {
                if (known.IsVoid(node, answer.Head.Incarnation))
                {
                    _answers[node] = null;
                    continue;
                }

                Covered = Math.Min(Covered, answer.Next);
            }
        }

        for (var node = 0; node < _answers.Length; node++)
        {
            AddListing(node, _answers[node]?.Entries ?? default, first);
        }

        _groups += Covered - first;
        MergeByHash();

        // Keys arrive in hash order, so presize the store with an estimate from the keys seen so far. A small sample
        // can be misleading, so cap the estimate at a multiple of the current size.
        var expected = _keys / _groups * EccSlotScan.Slots * EccSlotScan.GroupsPerSlot;
        replica.Store.Reserve((int)Math.Min(expected, MaxGrowth * (replica.Store.Count + _fins.Count)));
    }

    // Nodes mostly list the same entries in the same order, so an entry that equals the next one of the earlier
    // listings only adds its node there. Any other entry is added on its own, and MergeByHash brings it to its key.
    private void AddListing(int node, ReadOnlyMemory<byte> rest, uint first)
    {
        var (next, earlier) = (0, _seen.Count);
        while (EccSlotEntry.TryRead(ref rest, out var entry))
        {
            var seen = CollectionsMarshal.AsSpan(_seen)[..earlier];
            if (next < earlier && seen[next].Is(entry))
            {
                _blobs[seen[next].FirstBlob + node] = entry.Blob;
                seen[next++].Nodes |= 1u << node;
                continue;
            }

            var hash = EccCode.HashOf(entry.Key.Span);
            while (next < earlier && seen[next].Hash <= hash)
            {
                next++;
            }

            if (EccSlotScan.GroupOf(hash) is var group && group >= first && group < Covered
                && entry.Version.Width <= code.DataElements)
            {
                _hashes.Add(hash);
                _order.Add(_seen.Count);
                _seen.Add(new Seen(entry, hash, 1u << node, _blobs.Count));
                for (var each = 0; each < code.Nodes; each++)
                {
                    _blobs.Add(each == node ? entry.Blob : default);
                }
            }
        }
    }

    // Sorts only the hashes, because sorting whole entries by key would take a tenth of a rebuild's CPU time.
    private void MergeByHash()
    {
        CollectionsMarshal.AsSpan(_hashes).Sort(CollectionsMarshal.AsSpan(_order));
        for (var i = 0; i < _order.Count; i++)
        {
            _sameHash.Add(_seen[_order[i]]);
            if (i + 1 == _order.Count || _hashes[i + 1] != _hashes[i])
            {
                MergeKeys(CollectionsMarshal.AsSpan(_sameHash));
                _sameHash.Clear();
            }
        }
    }

    private void MergeKeys(Span<Seen> entries)
    {
        entries.Sort(ByKeyAndVersion);
        while (!entries.IsEmpty)
        {
            var count = 1;
            while (count < entries.Length && entries[count].Key.Span.SequenceEqual(entries[0].Key.Span))
            {
                count++;
            }

            MergeKey(entries[..count]);
            _keys++;
            entries = entries[count..];
        }
    }

    private static int ByKeyAndVersion(Seen a, Seen b)
    {
        var byKey = a.Key.Span.SequenceCompareTo(b.Key.Span);
        return byKey != 0 ? byKey : a.Version.CompareTo(b.Version);
    }

    /// <summary>
    /// Selects the versions of one key to rebuild: every decodable version at or above the highest finalised one. Their
    /// writers may have relied on an ack that this node sent before it lost its data. Lower versions are superseded,
    /// and an undecodable version cannot have reached its write quorum with such an ack.
    /// </summary>
    private void MergeKey(ReadOnlySpan<Seen> entries)
    {
        var key = entries[0].Key;
        var hash = entries[0].Hash;
        var own = replica.FinOf(key.Span);
        var fin = own;
        foreach (ref readonly var seen in entries)
        {
            if (seen.Entry.IsFin && seen.Version > fin)
            {
                fin = seen.Version;
            }
        }

        for (var i = 0; i < entries.Length;)
        {
            var first = i;
            var version = entries[i].Version;
            var holders = 0u;
            var valueBytes = 0;
            for (; i < entries.Length && entries[i].Version == version; i++)
            {
                if (entries[i].Entry.Holds)
                {
                    holders |= entries[i].Nodes;
                    valueBytes = entries[i].Entry.ValueBytes;
                }
            }

            var isWanted = version == fin
                || (version > fin && (options.Mutants & EccMutants.RecoveryCopiesFinalisedOnly) == 0);
            if (isWanted && BitOperations.PopCount(holders) >= Math.Max(1, version.Width)
                && !replica.HasElement(key.Span, hash, version))
            {
                Add(new Want(key, hash, version, valueBytes, holders, version == fin), entries[first..i]);
            }
        }

        if (fin > own)
        {
            _fins.Add((key, hash, fin));
        }
    }

    /// <param name="want">Its sources are all nodes that hold the version.</param>
    /// <param name="entries">The listings' entries for that version.</param>
    private void Add(in Want want, ReadOnlySpan<Seen> entries)
    {
        if (want.Version.Width == 0)
        {
            var tombstone = new EccElement(want.Version, 0, 0, default);
            replica.PreWrite(want.Key.Span, want.Hash, EccVersion.None, tombstone, isOwed: true);
        }
        else if (!StoreListed(want, entries))
        {
            _wants.Add(want with { Sources = Sources(want.Sources, want.Version.Width, want.Hash) });
        }
    }

    /// <summary>Returns false if the listings brought too few elements, or a corrupt one.</summary>
    private bool StoreListed(in Want want, ReadOnlySpan<Seen> entries)
    {
        var found = 0;
        var last = default(EccElement);
        for (var index = 0; index < code.Nodes && found < want.Version.Width; index++)
        {
            var node = code.NodeOf(index, want.Hash);
            foreach (ref readonly var seen in entries)
            {
                var blob = _blobs[seen.FirstBlob + node];
                if (!blob.IsEmpty && seen.Entry.ValueBytes == want.ValueBytes)
                {
                    last = new EccElement(want.Version, want.ValueBytes, 0, blob);
                    _indices[found] = (byte)index;
                    _decode[found++] = last.Bytes;
                    break;
                }
            }
        }

        return found == want.Version.Width && Store(want, last);
    }

    // Chooses just enough nodes to decode the value, preferring near nodes and then data elements.
    private uint Sources(uint holders, int width, ulong hash)
    {
        var chosen = 0u;
        ReadOnlySpan<uint> ranks = [holders & _prompt, holders];
        foreach (var rank in ranks)
        {
            foreach (var near in options.Distances.NearestFirst)
            {
                for (var index = 0; index < code.Nodes && BitOperations.PopCount(chosen) < width; index++)
                {
                    chosen |= rank & near & (1u << code.NodeOf(index, hash));
                }
            }
        }

        return chosen;
    }

    /// <summary>Prepares the next size-limited fetch and returns the nodes to send it to.</summary>
    internal uint NextChunk()
    {
        Array.Clear(_wantedBytes);
        _chunkFirst = _chunkEnd;
        var (nodes, bytes) = (0u, 0L);
        while (_chunkEnd < _wants.Count)
        {
            var want = _wants[_chunkEnd];
            bytes += EccPullEntry.Bytes(EccElement.BlobBytes(want.Version.Width, want.ValueBytes));
            if (_chunkEnd > _chunkFirst && bytes > options.RebuildBytesPerReply)
            {
                break;
            }

            nodes |= want.Sources;
            for (var rest = want.Sources; rest != 0; rest &= rest - 1)
            {
                AddWanted(BitOperations.TrailingZeroCount(rest), want);
            }

            _chunkEnd++;
        }

        return nodes;
    }

    private void AddWanted(int node, in Want want)
    {
        var needed = _wantedBytes[node] + EccFinList.Bytes(want.Key.Length);
        if (needed > _wanted[node].Length)
        {
            Array.Resize(ref _wanted[node], 2 * needed);
        }

        _wantedBytes[node] += EccFinList.Write(
            _wanted[node].AsSpan(_wantedBytes[node]), want.Key.Span, want.Version);
    }

    internal ReadOnlyMemory<byte> WantedOf(int node) => _wanted[node].AsMemory(0, _wantedBytes[node]);

    internal void TakeElements(int node, ReadOnlyMemory<byte> entries) => _elements[node] = entries;

    /// <summary>
    /// Reconstructs this node's elements from the fetched ones. Returns false if an element is corrupt or missing and
    /// the page must be retried. If <c>giveUp</c> is true, such gaps are left to background repair instead.
    /// </summary>
    internal bool ApplyChunk(bool giveUp)
    {
        for (var i = _chunkFirst; i < _chunkEnd; i++)
        {
            if (!Apply(_wants[i]) && !giveUp)
            {
                return false;
            }
        }

        Array.Clear(_elements);
        return true;
    }

    private bool Apply(in Want want)
    {
        var (width, found, over, whole) = (want.Version.Width, 0, false, true);
        var last = default(EccElement);
        for (var index = 0; index < code.Nodes; index++)
        {
            var node = code.NodeOf(index, want.Hash);
            if ((want.Sources & (1u << node)) == 0)
            {
                continue;
            }

            if (!EccPullEntry.TryRead(ref _elements[node], out var entry))
            {
                whole = false;
                continue;
            }

            // The element's checksum is not verified, because a corrupt element fails the value's checksum.
            var element = entry.Element;
            if (element.Version == want.Version && (found == 0 || element.ValueBytes == last.ValueBytes))
            {
                last = element;
                _indices[found] = (byte)index;
                _decode[found++] = element.Bytes;
            }
            else if (!element.Exists && entry.Fin != want.Version)
            {
                // The version was retracted or superseded in the meantime, so it is no longer needed.
                over = true;
                if (entry.Fin > want.Version && entry.Fin.Width <= code.DataElements)
                {
                    replica.Finalize(want.Key.Span, want.Hash, entry.Fin);
                }
            }
        }

        return over || (whole && found >= width && Store(want, last));
    }

    private bool Store(in Want want, in EccElement any)
    {
        var width = want.Version.Width;
        var blobBytes = EccElement.BlobBytes(width, any.ValueBytes);
        if (_scratch.Length < any.ValueBytes + blobBytes)
        {
            _scratch = new byte[any.ValueBytes + blobBytes];
        }

        var value = _scratch.AsSpan(0, any.ValueBytes);
        if (!code.TryDecode(_indices.AsSpan(0, width), _decode.AsSpan(0, width), value, any.ValueChecksum))
        {
            return false;
        }

        var blob = _scratch.AsMemory(value.Length, blobBytes);
        code.Encode(value, any.ValueChecksum, width, code.ElementIndex(options.Self.Index, want.Hash), blob.Span);
        var element = new EccElement(want.Version, value.Length, Checksum.Of(blob.Span), blob);
        var status = replica.PreWrite(want.Key.Span, want.Hash, EccVersion.None, element, isOwed: true);
        if (want.IsFin)
        {
            // Finalise immediately. Otherwise large values would be held as pre-writes until the end of the page.
            replica.Finalize(want.Key.Span, want.Hash, want.Version);
        }

        if (status == EccStoreStatus.Stored)
        {
            RebuiltBytes += blob.Length;
            RebuiltKeys++;
        }

        return status is EccStoreStatus.Stored or EccStoreStatus.Superseded;
    }

    /// <summary>Adopts the page's finalised versions, after their elements have been stored.</summary>
    internal void FinaliseAll()
    {
        foreach (var (key, hash, fin) in _fins)
        {
            replica.Finalize(key.Span, hash, fin);
        }

        _fins.Clear();
        if (_scratch.Length > MaxKeptScratchBytes)
        {
            _scratch = [];
        }
    }
}
