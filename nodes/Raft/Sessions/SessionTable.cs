using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>The result of looking up a write in the session table before applying it.</summary>
internal enum SessionVerdict : byte
{
    /// <summary>The write is new. Apply it, then store its result with <see cref="SessionTable.Keep"/>.</summary>
    New,

    /// <summary>The write was already applied, and its result is cached.</summary>
    Applied,

    /// <summary>The client has received the reply or stopped waiting. Do not apply the write.</summary>
    Answered,

    /// <summary>The session is unknown. Do not apply the write, because it may be a duplicate.</summary>
    Expired,
}

/// <summary>
/// Caches the results of writes that clients may retry (Ongaro's thesis, 6.3). The table is replicated state: only log
/// entries change it, so it is identical on all nodes that have applied the same entries.
/// </summary>
/// <remarks>A session's id is the client's nonce plus the index of the entry that opened it. Each such entry creates a
/// new id, so delayed messages cannot revive an evicted session. The table holds at most <see cref="Capacity"/>
/// sessions and evicts the least recently used one, by log index. Each session holds at most
/// <see cref="Limits.SessionWindow"/> one-byte results.</remarks>
internal sealed class SessionTable
{
    /// <summary>The maximum capacity of a table.</summary>
    public const int MaxSessions = 65_536;

    private const int HeadBytes = 8;
    private const int SessionHeadBytes = 28;
    private const int SmallestRing = 16;

    /// <summary>The sessions in creation order, so that iteration is deterministic across nodes.</summary>
    private readonly List<Session> _sessions = [];
    private readonly Dictionary<ulong, Session> _byId = [];

    public SessionTable(int capacity) => Capacity = capacity;

    /// <summary>The maximum number of sessions. It must be the same on every node.</summary>
    public int Capacity { get; }

    public int Count => _sessions.Count;

    public long Results { get; private set; }

    /// <summary>The number of sessions evicted since this process started.</summary>
    public long Evictions { get; private set; }

    public int SnapshotBytes => BytesOf(Written);

    /// <summary>Enables the deliberate bug <see cref="RaftMutants.SessionLostInSnapshot"/>. For tests only.</summary>
    internal bool LosesSessions { get; set; }

    private List<Session> Written => LosesSessions ? [] : _sessions;

    /// <summary>Opens a session for the entry at the given index and returns its id.</summary>
    public ulong Open(ulong nonce, ulong index)
    {
        var id = ulong.Max(1, unchecked(nonce + index));
        if (_byId.Remove(id, out var former))
        {
            // On a collision of 64-bit ids, the earlier client loses its session.
            Remove(former);
        }

        while (_sessions.Count >= Capacity)
        {
            var oldest = _sessions.MinBy(session => session.LastUse)!;
            _byId.Remove(oldest.Id);
            Remove(oldest);
            Evictions++;
        }

        Add(new Session { Id = id, LastUse = index, First = 1 });
        return id;
    }

    /// <summary>
    /// Looks up the write in the entry at the given index, and discards the results that its client has already
    /// received. For <see cref="SessionVerdict.Applied"/>, <c>status</c> is the cached result.
    /// </summary>
    public SessionVerdict Look(in SessionStamp stamp, ulong index, out KvStatus status)
    {
        status = KvStatus.SessionExpired;
        if (!_byId.TryGetValue(stamp.Session, out var session))
        {
            return SessionVerdict.Expired;
        }

        session.LastUse = index;
        Results -= session.ForgetBelow(stamp.FirstUnanswered);
        if (stamp.Sequence < session.First)
        {
            status = KvStatus.Unknown;
            return SessionVerdict.Answered;
        }

        var kept = session.Result(stamp.Sequence);
        status = (KvStatus)(kept - 1);
        return kept == 0 ? SessionVerdict.New : SessionVerdict.Applied;
    }

    /// <summary>Caches the result of a <see cref="SessionVerdict.New"/> write after it has been applied.</summary>
    public void Keep(in SessionStamp stamp, KvStatus status)
    {
        Invariant.Holds(IsResult((byte)(status + 1)), "R14 a stamped write is applied once");
        _byId[stamp.Session].Keep(stamp.Sequence, (byte)(status + 1));
        Results++;
    }

    /// <summary>Returns a hash of the table's contents.</summary>
    public ulong Digest()
    {
        var bytes = new byte[BytesOf(_sessions)];
        WriteAll(bytes, _sessions);
        var hash = 14_695_981_039_346_656_037UL;
        foreach (var one in bytes)
        {
            hash = unchecked((hash ^ one) * 1_099_511_628_211UL);
        }

        return hash;
    }

    /// <summary>
    /// Serializes the table into exactly <see cref="SnapshotBytes"/> bytes: capacity (4) and session count (4), then
    /// for each session its id (8), last use (8), first unanswered sequence number (8), result count (4) and results. A
    /// result is the status plus 1, or 0 if missing. Equal tables produce equal bytes.
    /// </summary>
    public void Write(Span<byte> destination) => WriteAll(destination, Written);

    private void WriteAll(Span<byte> destination, List<Session> sessions)
    {
        var writer = new WireWriter(destination);
        writer.U32((uint)Capacity);
        writer.U32((uint)sessions.Count);
        foreach (var session in sessions)
        {
            writer.U64(session.Id);
            writer.U64(session.LastUse);
            writer.U64(session.First);
            writer.U32((uint)session.Span);
            for (var i = 0UL; i < (ulong)session.Span; i++)
            {
                writer.U8(session.Result(session.First + i));
            }
        }
    }

    /// <summary>Deserializes the output of <see cref="Write"/>. Returns false if the data is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> source, out SessionTable table)
    {
        var reader = new WireReader(source);
        var (capacity, count) = (reader.U32(), reader.U32());
        var sane = capacity is >= 1 and <= MaxSessions && count <= capacity;
        table = new SessionTable(sane ? (int)capacity : 1);
        for (; sane && count > 0; count--)
        {
            var session = new Session { Id = reader.U64(), LastUse = reader.U64(), First = reader.U64() };
            sane = table.TryTake(session, reader.Long(Limits.SessionWindow).Span);
        }

        return sane && reader.Complete;
    }

    private static int BytesOf(List<Session> sessions) =>
        HeadBytes + sessions.Sum(session => SessionHeadBytes + session.Span);

    private static bool IsResult(byte kept) =>
        kept is (byte)KvStatus.Ok + 1 or (byte)KvStatus.PreconditionFailed + 1;

    private bool TryTake(Session session, ReadOnlySpan<byte> results)
    {
        if (session.Id == 0 || session.First is 0 or > RaftEntryCodec.Largest || _byId.ContainsKey(session.Id)
            || (!results.IsEmpty && results[^1] == 0))
        {
            return false;
        }

        for (var i = 0; i < results.Length; i++)
        {
            if (results[i] == 0)
            {
                continue;
            }

            if (!IsResult(results[i]))
            {
                return false;
            }

            session.Keep(session.First + (ulong)i, results[i]);
            Results++;
        }

        Add(session);
        return true;
    }

    private void Add(Session session)
    {
        _sessions.Add(session);
        _byId.Add(session.Id, session);
    }

    private void Remove(Session session)
    {
        _sessions.Remove(session);
        Results -= session.Held;
    }

    /// <summary>
    /// One client's cached write results, in a growable ring buffer that starts at its first unanswered write.
    /// </summary>
    private sealed class Session
    {
        private byte[] _ring = new byte[SmallestRing];

        public required ulong Id { get; init; }

        /// <summary>The index of the last entry that used this session.</summary>
        public required ulong LastUse { get; set; }

        /// <summary>
        /// The lowest sequence number for which the client may still need a result. It never decreases.
        /// </summary>
        public required ulong First { get; set; }

        /// <summary>The length of the range from the first unanswered write to the last write with a result.</summary>
        public int Span { get; private set; }

        public int Held { get; private set; }

        public byte Result(ulong sequence) => sequence - First < (ulong)Span ? At(sequence) : (byte)0;

        public void Keep(ulong sequence, byte result)
        {
            var needed = (int)(sequence - First) + 1;
            if (needed > _ring.Length)
            {
                Grow(needed);
            }

            At(sequence) = result;
            Span = int.Max(Span, needed);
            Held++;
        }

        /// <summary>Discards the results below the given sequence number and returns how many were discarded.</summary>
        public int ForgetBelow(ulong first)
        {
            var before = Held;
            while (First < first && Span > 0)
            {
                ref var kept = ref At(First);
                Held -= kept != 0 ? 1 : 0;
                kept = 0;
                First++;
                Span--;
            }

            First = ulong.Max(First, first);
            return before - Held;
        }

        private ref byte At(ulong sequence) => ref _ring[(int)(sequence & (ulong)(_ring.Length - 1))];

        private void Grow(int needed)
        {
            var larger = new byte[(int)System.Numerics.BitOperations.RoundUpToPowerOf2((uint)needed)];
            for (var i = 0; i < Span; i++)
            {
                var sequence = First + (ulong)i;
                larger[(int)(sequence & (ulong)(larger.Length - 1))] = At(sequence);
            }

            _ring = larger;
        }
    }
}
