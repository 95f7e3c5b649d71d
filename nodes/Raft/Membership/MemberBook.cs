using Testbed.Wire;

namespace Testbed.Raft.Membership;

/// <summary>
/// Replicated metadata for each node: its highest incarnation, the process that received that incarnation, and the
/// address of an added node. It changes when a configuration entry is applied, and is part of every snapshot.
/// </summary>
internal sealed class MemberBook
{
    private readonly Page[] _pages = new Page[Limits.Nodes];

    /// <summary>Creates the metadata of a new cluster. The initial members have incarnation 1 and may rejoin.</summary>
    public MemberBook(int founders)
    {
        for (var node = 0; node < founders; node++)
        {
            _pages[node] = new Page { Highest = 1, MayJoin = true, Address = [] };
        }
    }

    /// <summary>
    /// Returns the highest incarnation ever assigned to the node. It never decreases, so no two processes share an
    /// incarnation.
    /// </summary>
    public uint Highest(NodeId node) => _pages[node.Index].Highest;

    /// <summary>
    /// Returns the nonce of the process that holds the node's highest incarnation, or 0 for an initial member.
    /// </summary>
    public ulong Nonce(NodeId node) => _pages[node.Index].Nonce;

    /// <summary>Returns true if the node is admitted automatically when it asks to join with empty state.</summary>
    public bool MayJoin(NodeId node) => _pages[node.Index].MayJoin;

    /// <summary>
    /// Returns the address of a node that was added after bootstrap. It is empty for initial members, whose addresses
    /// are configured on every node.
    /// </summary>
    public ReadOnlyMemory<byte> Address(NodeId node) => _pages[node.Index].Address;

    /// <summary>
    /// Returns true if this metadata is consistent with the given initial cluster size. Every initial member must have
    /// an entry, and no other node may have incarnation 1.
    /// </summary>
    public bool MayBeOf(int founders)
    {
        for (var node = 0; node < _pages.Length; node++)
        {
            if (node < founders ? IsBlank(node) : _pages[node].Highest == 1)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>A version number that is incremented on every change.</summary>
    public int Edition { get; private set; }

    /// <summary>Applies a committed membership entry.</summary>
    public void Apply(in MembershipEntry entry)
    {
        Edition++;
        foreach (var change in entry.Change.Changes.Span)
        {
            if (change.Kind is MemberChangeKind.Voter or MemberChangeKind.Learner)
            {
                ref var page = ref _pages[change.Member.Node.Index];
                page.Highest = uint.Max(page.Highest, change.Member.Incarnation);
            }
        }

        if (entry.Note is { } note)
        {
            ref var page = ref _pages[note.Node.Index];
            (page.Nonce, page.MayJoin) = (note.Nonce, note.MayJoin);
            page.Address = note.Address.IsEmpty ? page.Address ?? [] : note.Address.ToArray();
        }
    }

    public int Bytes => 1 + _pages.Sum(page => page.Address is null ? 0 : 1 + 4 + 8 + 1 + 2 + page.Address.Length);

    public void Write(ref WireWriter writer)
    {
        writer.U8((byte)_pages.Count(page => page.Address is not null));
        for (var node = 0; node < _pages.Length; node++)
        {
            if (!IsBlank(node))
            {
                writer.U8((byte)node);
                writer.U32(_pages[node].Highest);
                writer.U64(_pages[node].Nonce);
                writer.U8(_pages[node].MayJoin ? (byte)1 : (byte)0);
                writer.Short(_pages[node].Address);
            }
        }
    }

    /// <summary>Deserializes the output of <see cref="Write"/>. The caller must check the reader for errors.</summary>
    public static MemberBook Read(ref WireReader reader)
    {
        var book = new MemberBook(0);
        for (var left = reader.U8(); left > 0 && !reader.Failed; left--)
        {
            var node = reader.U8();
            var page = new Page
            {
                Highest = reader.U32(), Nonce = reader.U64(), MayJoin = reader.U8() == 1,
                Address = reader.Short(RaftMessage.AddressBytes).ToArray(),
            };
            if (node < book._pages.Length)
            {
                book._pages[node] = page;
            }
        }

        return book;
    }

    private bool IsBlank(int node) => _pages[node].Address is null;

    private struct Page
    {
        public uint Highest;
        public ulong Nonce;
        public bool MayJoin;
        public byte[] Address;
    }
}
