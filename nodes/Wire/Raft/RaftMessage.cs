namespace Testbed.Wire;

/// <summary>The type of a Raft message, stored in its first byte.</summary>
public enum RaftMessageKind : byte
{
    /// <summary>Leader to follower: replicates log entries (AppendEntries; Raft paper, section 5.3).</summary>
    Append = MessageTypes.RaftFirst,

    /// <summary>Follower to leader: acknowledges entries as durable, or rejects them with a hint.</summary>
    AppendReply = 17,

    /// <summary>Leader to follower: a keep-alive with the commit index and the latest read round.</summary>
    Heartbeat = 18,

    /// <summary>Follower to leader: acknowledges a heartbeat and echoes its read round number.</summary>
    HeartbeatReply = 19,

    /// <summary>Candidate to all: asks for a vote (section 5.2).</summary>
    Vote = 20,

    VoteReply = 21,

    /// <summary>
    /// Asks whether a node would grant its vote, without changing its term or vote (thesis, section 9.6).
    /// </summary>
    PreVote = 22,

    PreVoteReply = 23,

    /// <summary>Client to node: asks for the current leader.</summary>
    LeaderQuery = 24,

    /// <summary>Node to client: reports the node's current term and the leader, if known.</summary>
    LeaderInfo = 25,

    /// <summary>Broadcast by a node that is not yet a member, to bootstrap or join a cluster.</summary>
    Join = 26,

    /// <summary>
    /// The reply to a Join. Either an initial member confirms that the receiver is also an initial member, or the
    /// leader tells the receiver its new incarnation.
    /// </summary>
    Welcome = 27,

    /// <summary>Leader to follower: start an election now (thesis, 3.10).</summary>
    TimeoutNow = 28,

    /// <summary>Leader to follower: one chunk of a snapshot (section 7).</summary>
    SnapshotChunk = 29,

    /// <summary>Follower to leader: the number of snapshot chunks received in order.</summary>
    SnapshotReply = 30,

    /// <summary>Operator to node: change the membership or transfer leadership.</summary>
    Admin = 31,

    /// <summary>
    /// Reports a node's incarnation and known voters, in reply to a <see cref="Join"/> without a nonce.
    /// </summary>
    Account = 32,
}

/// <summary>The kind of an operator's request to the leader.</summary>
public enum RaftAdminKind : byte
{
    /// <summary>Adds a node as a learner, or sets its address.</summary>
    AddLearner = 1,

    /// <summary>Lets a learner vote once it has caught up.</summary>
    Promote = 2,

    Remove = 3,

    /// <summary>Hands the leadership over to a node.</summary>
    Transfer = 4,
}

/// <summary>
/// A Raft message of any kind. Each field's comment lists the kinds that use it. Fields of different kinds share
/// storage to keep the struct small, because it is copied with every message. Unused storage is zero.
/// </summary>
public readonly record struct RaftMessage
{
    /// <summary>An upper bound on the size of any message, excluding its entries and payload.</summary>
    public const int HeadBytes = 80;

    public const int AddressBytes = 255;

    /// <summary>The maximum size of the serialized voter set in an Account message.</summary>
    public const int NoteBytes = 1024;

    public required RaftMessageKind Kind { get; init; }

    /// <summary>The sender's term. In a pre-vote request or grant, the proposed term.</summary>
    public ulong Term { get; init; }

    /// <summary>
    /// The sender's incarnation, or 0 if it has none. Used between members and in Account, so that a message from an
    /// earlier incarnation is not credited to the current one.
    /// </summary>
    public uint From { get; init; }

    /// <summary>
    /// The intended receiver's incarnation; other incarnations ignore the message. In a Welcome from the leader, the
    /// incarnation assigned to the receiver.
    /// </summary>
    public uint To { get; init; }

    /// <summary>
    /// Append: the index preceding the entries. AppendReply: the last durable matching index, or the rejected index.
    /// Heartbeat: the follower's match index. Vote requests: the candidate's last index. Snapshot messages: the last
    /// index included.
    /// </summary>
    public ulong Index { get; init; }

    /// <summary>
    /// The term of a log entry. In Append and snapshot messages, this is the entry at <see cref="Index"/>. In a
    /// rejecting AppendReply, it is the entry at <see cref="AgreesAtMost"/>. In a vote request, it is the candidate's
    /// last entry, and in a vote reply, the entry at <see cref="Commit"/>.
    /// </summary>
    public ulong LogTerm { get; init; }

    /// <summary>The leader's commit index. In a vote reply, the voter's commit index.</summary>
    public ulong Commit { get; init; }

    /// <summary>
    /// The index up to which every member has stored the log durably, so earlier entries can be dropped from memory.
    /// </summary>
    public ulong Trim { get; init; }

    /// <summary>The ReadIndex round number in a heartbeat or heartbeat reply.</summary>
    public ulong Round { get; init; }

    /// <summary>The node that an Admin request applies to.</summary>
    public ulong Node { get => Index; init => Index = value; }

    public RaftAdminKind Order { get => (RaftAdminKind)LogTerm; init => LogTerm = (ulong)value; }

    /// <summary>
    /// LeaderQuery and Admin: the request id. LeaderInfo and Account: the id of the request being answered.
    /// </summary>
    public ulong Question { get => Round; init => Round = value; }

    /// <summary>
    /// The nonce of the joining process in a Join or Welcome message. A Join with nonce 0 is a status query.
    /// </summary>
    public ulong Nonce { get => Round; init => Round = value; }

    /// <summary>
    /// The request id of a status query, which is sent as a Join and answered with an Account message.
    /// </summary>
    public ulong AccountQuestion { get => Shared; init => Shared = value; }

    /// <summary>
    /// In a Join, the hash of the initial members that the sender has agreed to, or 0 if it has not agreed yet. In a
    /// Welcome, the same hash if the receiver is an initial member, and 0 otherwise.
    /// </summary>
    public ulong Promise { get => Shared; init => Shared = value; }

    /// <summary>
    /// In a rejecting AppendReply, the highest index at which the follower's log may match the leader's.
    /// </summary>
    public ulong AgreesAtMost { get => Shared; init => Shared = value; }

    /// <summary>SnapshotChunk: the zero-based chunk number.</summary>
    public ulong Piece { get => Shared; init => Shared = value; }

    /// <summary>SnapshotReply: the number of chunks received in order.</summary>
    public ulong PiecesHeld { get => Shared; init => Shared = value; }

    /// <summary>AppendReply: true if the follower accepted the entries.</summary>
    public bool IsAccepted { get => Flagged; init => Flagged = value; }

    /// <summary>Vote: true if the election is part of a leadership transfer.</summary>
    public bool IsHandOver { get => Flagged; init => Flagged = value; }

    /// <summary>VoteReply and PreVoteReply: true if the vote is granted.</summary>
    public bool IsGranted { get => Flagged; init => Flagged = value; }

    /// <summary>LeaderInfo: true if the replying node is the leader.</summary>
    public bool Leads { get => Flagged; init => Flagged = value; }

    /// <summary>In a Join, true if the sender is eligible to bootstrap a cluster.</summary>
    public bool MayFound { get => Flagged; init => Flagged = value; }

    /// <summary>SnapshotChunk: true for the last chunk.</summary>
    public bool IsLast { get => Flagged; init => Flagged = value; }

    /// <summary>In a SnapshotReply, true if the snapshot is installed and durable.</summary>
    public bool IsInstalled { get => Flagged; init => Flagged = value; }

    /// <summary>LeaderInfo: the leader's index, or <see cref="KvReply.NoLeader"/>.</summary>
    public byte Leader { get; init; }

    /// <summary>
    /// The entries of an Append, encoded by <see cref="RaftEntryCodec"/>. They reference the message buffer.
    /// </summary>
    public ReadOnlyMemory<byte> Entries { get; init; }

    /// <summary>
    /// Variable-length data that references the message buffer. A SnapshotChunk carries the chunk, and an Admin request
    /// the node's address. LeaderInfo carries the leader's address (empty for an initial member), or an error message
    /// if the cluster is LOST. Account carries the sender's latest known voter set.
    /// </summary>
    public ReadOnlyMemory<byte> Payload { get; init; }

    /// <summary>Backing storage for the kind-specific numeric properties.</summary>
    private ulong Shared { get; init; }

    /// <summary>Backing storage for the kind-specific flags.</summary>
    private bool Flagged { get; init; }

    /// <summary>
    /// True for member-to-member messages, which carry both the sender's and the receiver's incarnation.
    /// </summary>
    public bool IsBetweenMembers => Kind is not (RaftMessageKind.LeaderQuery or RaftMessageKind.LeaderInfo
        or RaftMessageKind.Join or RaftMessageKind.Admin or RaftMessageKind.Account);

    /// <summary>Formats the message as one line for traces.</summary>
    public string ToLine() => $"{Kind} t{Term} i{Index} c{Commit} r{Round} "
        + $"{(Flagged ? "yes " : "")}{(Shared != 0 ? $"h{Shared} " : "")}"
        + $"{From}>{To} {Entries.Length + Payload.Length}B";

    /// <summary>Writes the message without entries; returns its length.</summary>
    public int Write(Span<byte> destination) => WriteHead(destination, 0);

    /// <summary>
    /// Writes everything except the entries and returns the bytes written. For an append, the caller must write
    /// <paramref name="entryBytes"/> bytes of entries next.
    /// </summary>
    public int WriteHead(Span<byte> destination, int entryBytes)
    {
        var writer = new WireWriter(destination);
        writer.U8((byte)Kind);
        writer.U64(BeginsWithRound ? Round : Term);
        if (IsBetweenMembers)
        {
            writer.U32(From);
            writer.U32(To);
        }

        switch (Kind)
        {
            case RaftMessageKind.Append:
                writer.U64(Index);
                writer.U64(LogTerm);
                writer.U64(Commit);
                writer.U64(Trim);
                writer.U32((uint)entryBytes);
                break;
            case RaftMessageKind.AppendReply:
                writer.U8(IsAccepted ? (byte)1 : (byte)0);
                writer.U64(Index);
                writer.U64(AgreesAtMost);
                writer.U64(LogTerm);
                break;
            case RaftMessageKind.Heartbeat:
                writer.U64(Index);
                writer.U64(Commit);
                writer.U64(Trim);
                writer.U64(Round);
                break;
            case RaftMessageKind.HeartbeatReply:
                writer.U64(Round);
                break;
            case RaftMessageKind.Vote or RaftMessageKind.PreVote:
                writer.U64(Index);
                writer.U64(LogTerm);
                writer.U8(IsHandOver ? (byte)1 : (byte)0);
                break;
            case RaftMessageKind.Join:
                writer.U64(Promise);
                writer.U8(MayFound ? (byte)1 : (byte)0);
                break;
            case RaftMessageKind.Welcome:
                writer.U64(Round);
                writer.U64(Promise);
                break;
            case RaftMessageKind.SnapshotChunk:
                writer.U64(Index);
                writer.U64(LogTerm);
                writer.U64(Piece);
                writer.U8(IsLast ? (byte)1 : (byte)0);
                writer.U32((uint)entryBytes);
                break;
            case RaftMessageKind.SnapshotReply:
                writer.U64(Index);
                writer.U64(PiecesHeld);
                writer.U8(IsInstalled ? (byte)1 : (byte)0);
                break;
            case RaftMessageKind.Admin:
                writer.U64(Index);
                writer.U64(LogTerm);
                writer.Short(Payload.Span);
                break;
            case RaftMessageKind.Account:
                writer.U32(From);
                writer.Short(Payload.Span);
                break;
            case RaftMessageKind.VoteReply or RaftMessageKind.PreVoteReply:
                writer.U8(IsGranted ? (byte)1 : (byte)0);
                writer.U64(Commit);
                writer.U64(LogTerm);
                break;
            case RaftMessageKind.LeaderInfo:
                writer.U64(Round);
                writer.U8(Leads ? (byte)1 : (byte)0);
                writer.U8(Leader);
                writer.Short(Payload.Span);
                break;
            default:
                break;
        }

        return writer.Position;
    }

    /// <summary>Parses a message, including its entries. Returns false if it is malformed or exceeds a limit.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> source, out RaftMessage message)
    {
        var reader = new WireReader(source);
        var kind = (RaftMessageKind)reader.U8();
        message = new RaftMessage { Kind = kind };
        var known = true;
        var first = reader.U64();
        var (from, to) = message.IsBetweenMembers ? (reader.U32(), reader.U32()) : (0, 0);
        message = kind switch
        {
            RaftMessageKind.Append => new()
            {
                Kind = kind, Index = reader.U64(), LogTerm = reader.U64(), Commit = reader.U64(),
                Trim = reader.U64(), Entries = reader.Long(Limits.MessageBytes),
            },
            RaftMessageKind.AppendReply => new()
            {
                Kind = kind, IsAccepted = Flag(ref reader, ref known), Index = reader.U64(),
                AgreesAtMost = reader.U64(), LogTerm = reader.U64(),
            },
            RaftMessageKind.Heartbeat => new()
            {
                Kind = kind, Index = reader.U64(), Commit = reader.U64(), Trim = reader.U64(),
                Round = reader.U64(),
            },
            RaftMessageKind.HeartbeatReply => new() { Kind = kind, Round = reader.U64() },
            RaftMessageKind.Vote or RaftMessageKind.PreVote => new()
            {
                Kind = kind, Index = reader.U64(), LogTerm = reader.U64(),
                IsHandOver = Flag(ref reader, ref known),
            },
            RaftMessageKind.VoteReply or RaftMessageKind.PreVoteReply => new()
            {
                Kind = kind, IsGranted = Flag(ref reader, ref known), Commit = reader.U64(),
                LogTerm = reader.U64(),
            },
            RaftMessageKind.LeaderInfo => new()
            {
                Kind = kind, Round = reader.U64(), Leads = Flag(ref reader, ref known), Leader = reader.U8(),
                Payload = reader.Short(AddressBytes),
            },
            RaftMessageKind.Join => new()
            {
                Kind = kind, Promise = reader.U64(), MayFound = Flag(ref reader, ref known),
            },
            RaftMessageKind.Welcome => new() { Kind = kind, Round = reader.U64(), Promise = reader.U64() },
            RaftMessageKind.SnapshotChunk => new()
            {
                Kind = kind, Index = reader.U64(), LogTerm = reader.U64(), Piece = reader.U64(),
                IsLast = Flag(ref reader, ref known), Payload = reader.Long(Limits.MessageBytes),
            },
            RaftMessageKind.SnapshotReply => new()
            {
                Kind = kind, Index = reader.U64(), PiecesHeld = reader.U64(),
                IsInstalled = Flag(ref reader, ref known),
            },
            RaftMessageKind.Admin => new()
            {
                Kind = kind, Index = reader.U64(), LogTerm = reader.U64(),
                Payload = reader.Short(AddressBytes),
            },
            RaftMessageKind.Account => new()
            {
                Kind = kind, From = reader.U32(), Payload = reader.Short(NoteBytes),
            },
            RaftMessageKind.LeaderQuery or RaftMessageKind.TimeoutNow => message,
            _ => Unknown(kind, ref known),
        };
        message = message.BeginsWithRound
            ? message with { Round = first }
            : message with { Term = first, From = from, To = to };
        return known && reader.Complete && message.IsSane;
    }

    private bool BeginsWithRound => Kind is RaftMessageKind.LeaderQuery or RaftMessageKind.Admin
        or RaftMessageKind.Join or RaftMessageKind.Account;

    /// <summary>
    /// True if the indexes and terms are in range, and an append's entries directly follow <c>Index</c>.
    /// </summary>
    private bool IsSane =>
        Kind is RaftMessageKind.LeaderQuery or RaftMessageKind.LeaderInfo or RaftMessageKind.Join
            or RaftMessageKind.Admin or RaftMessageKind.Account
        || (Kind == RaftMessageKind.Welcome && Term <= RaftEntryCodec.Largest)
        || (Term is > 0 and <= RaftEntryCodec.Largest && Index <= RaftEntryCodec.Largest && LogTerm <= Term
            && Commit <= RaftEntryCodec.Largest && Trim <= RaftEntryCodec.Largest
            && Round <= RaftEntryCodec.Largest && Shared <= RaftEntryCodec.Largest
            && (Kind != RaftMessageKind.Append || RaftEntryCodec.IsRun(Entries.Span, Index, LogTerm, Term)));

    private static bool Flag(ref WireReader reader, ref bool known)
    {
        var value = reader.U8();
        known &= value <= 1;
        return value == 1;
    }

    private static RaftMessage Unknown(RaftMessageKind kind, ref bool known)
    {
        known = false;
        return new RaftMessage { Kind = kind };
    }
}
