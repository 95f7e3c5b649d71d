using Testbed.Wire;

namespace Testbed.Ecc;

internal enum OperationKind : byte
{
    Get,
    Put,
    Delete,
    Scan,

    /// <summary>A get on behalf of a scan.</summary>
    ScanGet,

    /// <summary>A get that restores an element missing from this node.</summary>
    Fill,

    /// <summary>A repair that reads a value and re-encodes it at full width (k data elements).</summary>
    Widen,
}

internal enum OperationPhase : byte
{
    Idle,
    PreWrite,
    Finalize,
    Read,
    ReadFinalize,
    Scan,
    ScanGets,
}

/// <summary>One encoding of the value that is being written.</summary>
internal struct Generation
{
    internal EccVersion Version;

    /// <summary>The nodes to which this encoding was sent, excluding any that have disconnected since.</summary>
    internal uint Sent;

    /// <summary>The nodes that sent a valid ack with status Stored or Superseded.</summary>
    internal uint Acked;
}

/// <summary>
/// The state of one operation in progress. Slots are allocated once and reused. The fields are modified only by the
/// state machine that runs the operation.
/// </summary>
internal sealed class OperationSlot
{
    internal OperationSlot(int index, int nodes, int dataElements)
    {
        Index = index;
        Fins = new EccVersion[nodes];
        Owed = new byte[nodes];
        Elements = new EccElement[nodes];
        Gens = new Generation[dataElements + 8];
        DecodeIndices = new byte[nodes];
        DecodeElements = new ReadOnlyMemory<byte>[nodes];
    }

    internal int Index { get; }

    /// <summary>
    /// A sequence number combined with the slot index. It distinguishes replies to this operation from replies to
    /// earlier ones.
    /// </summary>
    internal ulong Id;

    /// <summary>The index in the list of active slots.</summary>
    internal int ActiveIndex = -1;

    internal IOperationOwner Owner = null!;

    internal OperationKind Kind;
    internal OperationPhase Phase;
    internal ReadOnlyMemory<byte> Key;
    internal ReadOnlyMemory<byte> Value;
    internal ulong KeyHash;
    internal ulong ValueChecksum;
    internal long DeadlineMicros;
    internal long SentAtMicros;
    internal long HedgeAtMicros;
    internal long ResendAtMicros;
    internal int Resends;

    /// <inheritdoc cref="ClientOperation.SparesBusyNodes"/>
    internal bool SparesBusyNodes;

    /// <inheritdoc cref="ClientOperation.BorrowsValue"/>
    internal bool BorrowsValue;

    /// <summary>For each node, the number of replies that are sure to come unless its connection breaks.</summary>
    internal readonly byte[] Owed;

    /// <summary>How often, in all its phases, the operation asked nodes for what it had already asked them.</summary>
    internal int Repeats;
    internal byte Rounds;
    internal bool Degraded;
    internal bool AnythingSent;

    /// <summary>The nodes that the current phase's request was sent to.</summary>
    internal uint Targets;

    internal uint Answered;

    /// <summary>The nodes that missed the hedge timeout and have not replied since.</summary>
    internal uint GaveUp;

    /// <summary>
    /// The nodes that have voted, that is, whose valid READY reply is recorded in <see cref="Fins"/>.
    /// </summary>
    internal uint Votes;

    /// <summary>The nodes that rejected the operation because too many nodes have lost their data.</summary>
    internal uint Refused;

    /// <summary>
    /// The nodes that had no capacity for the last element sent in this phase. Their replies do not count as acks.
    /// </summary>
    internal uint Full;

    /// <summary>
    /// True if a node rejected the element because its store is full, rather than because of a temporary limit.
    /// </summary>
    internal bool IsStoreFull;

    /// <summary>
    /// The nodes that have a valid reply recorded in <see cref="Fins"/>, including nodes that are not READY.
    /// </summary>
    internal uint Acks;

    /// <summary>The highest finalised version that each node reported to this operation.</summary>
    internal readonly EccVersion[] Fins;

    /// <summary>
    /// The node whose reply the last Finalize request cited as evidence for its version, or -1 if there is none.
    /// </summary>
    internal int EvidenceNode = -1;

    // State used by puts and deletes.
    internal ulong Hlc;
    internal readonly Generation[] Gens;
    internal int GenCount;

    /// <summary>
    /// The index of the first entry in <c>Gens</c> that uses the current tag. Earlier entries use abandoned tags.
    /// </summary>
    internal int FirstLiveGen;

    /// <summary>True once the put's tag has been checked against the versions reported by a quorum.</summary>
    internal bool VotesCounted;
    internal EccVersion Chosen;
    internal uint FinalizeAcks;

    /// <summary>The nodes that refused to finalise this write.</summary>
    internal uint Fenced;

    // State used by gets.
    internal EccVersion Target;

    /// <summary>
    /// True if the get queried the same nodes as the rest of its batch, rather than the nodes with data elements.
    /// </summary>
    internal bool SharesNodes;

    /// <summary>The nodes that reported the target as finalised in a reply that is still valid.</summary>
    internal uint Witnesses;
    internal readonly EccElement[] Elements;
    internal readonly byte[] DecodeIndices;
    internal readonly ReadOnlyMemory<byte>[] DecodeElements;
    internal int Restarts;
    internal int DecodeFailures;
    internal bool Pin;

    // State used by scans and by the gets that they issue.
    internal ScanState? Scan;
    internal int ScanLimit;
    internal OperationSlot? Parent;
    internal ulong ParentId;
    internal int ParentPosition;

    internal bool IsWrite => Kind is OperationKind.Put or OperationKind.Delete;

    internal bool IsPutPhase => Phase is OperationPhase.PreWrite or OperationPhase.Finalize;

    /// <summary>Returns the nodes that would only get more to do if a request were repeated.</summary>
    internal uint BusyNodes()
    {
        var busy = Full;
        for (var node = 0; node < Owed.Length; node++)
        {
            busy |= Owed[node] > 0 ? 1u << node : 0;
        }

        return busy;
    }

    internal void TakeOwedReply(int node) => Owed[node] = byte.CreateSaturating(Owed[node] - 1);

    /// <summary>Prepares the slot for a new operation and releases its references to received frames.</summary>
    internal void Reset()
    {
        Phase = OperationPhase.Idle;
        Key = default;
        Value = default;
        Rounds = 0;
        Degraded = false;
        AnythingSent = false;
        IsStoreFull = false;
        SparesBusyNodes = BorrowsValue = false;
        Resends = 0;
        Repeats = 0;
        Targets = Answered = GaveUp = Refused = Full = Votes = Acks = FinalizeAcks = Fenced = Witnesses = 0;
        Array.Clear(Fins);
        Array.Clear(Elements);
        Array.Clear(DecodeElements);
        GenCount = FirstLiveGen = 0;
        VotesCounted = false;
        Chosen = Target = EccVersion.None;
        Restarts = DecodeFailures = 0;
        EvidenceNode = -1;
        Pin = SharesNodes = false;
        Scan?.Clear();
    }

    /// <summary>
    /// Discards a node's replies after the crash vector rule invalidated them. Received elements are still correct and
    /// are kept.
    /// </summary>
    internal void Void(int node)
    {
        var bit = 1u << node;
        Votes &= ~bit;
        Acks &= ~bit;
        Answered &= ~bit;
        Full &= ~bit;
        FinalizeAcks &= ~bit;
        Witnesses &= ~bit;
        Fins[node] = EccVersion.None;
        VotesCounted = VotesCounted && Phase != OperationPhase.PreWrite;
        for (var i = 0; i < GenCount; i++)
        {
            Gens[i].Acked &= ~bit;
        }
    }
}
