using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// The bootstrap protocol, in which nodes without state agree to found a new cluster. Each process broadcasts a random
/// nonce. Once it has every node's nonce, it promises that set of founders; it makes only one promise per nonce. The
/// cluster is founded when all nodes have promised the same set. A restarted process has a new nonce, so it cannot
/// complete a set that contains its old one, and no node votes twice after losing its state. To resolve conflicts, a
/// process makes no promise while it sees a conflicting one, and picks a new nonce if its own promise stays
/// contradicted for too long.
/// </summary>
/// <param name="nonce">A seed that is unique to this process.</param>
/// <param name="right">Whether this process may found a cluster, as far as its host knows.</param>
/// <param name="timeoutMicros">The time after which a contradicted promise is abandoned.</param>
/// <param name="majorityFounds">A planted bug.</param>
internal sealed class Founding(
    int self, int nodes, ulong nonce, FoundingRight right, long timeoutMicros, bool majorityFounds = false)
{
    private readonly ulong[] _nonces = new ulong[nodes];
    private readonly ulong[] _promises = new ulong[nodes];
    private readonly long[] _heardMicros = new long[nodes];

    /// <summary>
    /// Marks the nodes whose current process has said that it may not found a cluster. Any earlier process of such a
    /// node has exited.
    /// </summary>
    private readonly bool[] _standsAside = new bool[nodes];

    /// <summary>The nonces from which <see cref="Promise"/> was computed.</summary>
    private ulong[] _promised = [];
    private FoundingRight _right = self < nodes ? right : FoundingRight.No;
    private int _draws;

    /// <summary>The time since which other nodes have contradicted the promise, or 0 if they do not.</summary>
    private long _contradictedMicros;

    /// <summary>Identifies this process while it asks to join. Never 0.</summary>
    public ulong Nonce { get; private set; } = Draw(nonce, 0);

    /// <summary>
    /// The digest of the set of founders that this process has promised, or 0 if it has made no promise. It is kept
    /// after founding to identify the founders.
    /// </summary>
    public ulong Promise { get; private set; }

    /// <summary>True once all nodes have promised the same set of founders.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>True if this process may promise to found a cluster.</summary>
    public bool MayFound => _right == FoundingRight.Yes;

    /// <summary>The Join message that this process broadcasts.</summary>
    public RaftMessage Join =>
        new() { Kind = RaftMessageKind.Join, Nonce = Nonce, Promise = Promise, MayFound = MayFound };

    /// <summary>
    /// Handles another process's Join message. Returns true if the state changed and should be broadcast.
    /// </summary>
    public bool Hear(int from, in RaftMessage join, long nowMicros)
    {
        // A process that has given up the right to found must still track whether its earlier promise can be kept.
        if (from >= nodes || (_right == FoundingRight.No && Promise == 0))
        {
            return false;
        }

        (_heardMicros[from], _standsAside[from]) = (nowMicros, !join.MayFound);
        if (!join.MayFound)
        {
            return false;
        }

        var news = _nonces[from] != join.Nonce || _promises[from] != join.Promise;
        (_nonces[from], _promises[from]) = (join.Nonce, join.Promise);
        if (_right == FoundingRight.Unknown && Unbound() > (nodes - 1) / 2)
        {
            // A majority of founders never voted, and never will, in any earlier cluster that we may have forgotten, so
            // that cluster had no leader. Nodes that have promised do not count: they may be founders without knowing
            // it, and vote later.
            _right = FoundingRight.Yes;
        }

        return Consider() || news;
    }

    /// <summary>
    /// Returns true if the given process founded the cluster together with this one, even if it does not know that yet.
    /// </summary>
    public bool IsFounder(int node, ulong processNonce) =>
        IsComplete && node < _promised.Length && _promised[node] == processNonce;

    /// <summary>
    /// Handles a Welcome message from a node of a founded cluster. Returns true if this process is one of the founders.
    /// </summary>
    public bool HearFounded(in RaftMessage welcome)
    {
        IsComplete |= Promise != 0 && welcome.Promise == Promise && welcome.Nonce == Nonce;
        return IsComplete;
    }

    /// <summary>
    /// Stops making promises, because other nodes have founded a cluster. An existing promise normally stays valid,
    /// since the sender may have joined later. If the sender is a founder, the promise is dropped: the sender's set is
    /// complete without this process, and the sender takes no part in a later set.
    /// </summary>
    public void Renounce(bool isFounders)
    {
        _right = FoundingRight.No;
        if (isFounders && Promise != 0 && !IsComplete)
        {
            DrawAnew();
        }
    }

    /// <summary>
    /// Restarts the bootstrap after the new cluster failed before its first election. A founder discards its promise
    /// and nonce, as in a restart, and all nodes may promise again.
    /// </summary>
    public void BeginAnew()
    {
        _right = right == FoundingRight.No || self >= nodes ? FoundingRight.No : FoundingRight.Yes;
        if (IsComplete)
        {
            IsComplete = false;
            DrawAnew();
        }
    }

    /// <summary>
    /// Abandons a promise that has been contradicted for too long. Such a promise cannot be kept, because some process
    /// has restarted, and dropping it is equivalent to a restart. Every other node must first have sent a recent Join;
    /// otherwise one of them could still report that it has received all promises.
    /// </summary>
    public void Tick(long nowMicros)
    {
        if (Promise == 0 || IsComplete || !IsContradicted)
        {
            _contradictedMicros = 0;
        }
        else if (_contradictedMicros == 0)
        {
            _contradictedMicros = nowMicros;
        }
        else if (nowMicros - _contradictedMicros > timeoutMicros
            && AllAsk(_contradictedMicros + (timeoutMicros / 2)))
        {
            DrawAnew();
            Consider();
        }
    }

    /// <summary>
    /// Makes a promise if possible and checks whether founding is complete, which is immediate in a single-node
    /// cluster. Returns true if the state changed.
    /// </summary>
    public bool Consider()
    {
        if (!MayFound)
        {
            return false;
        }

        _nonces[self] = Nonce;
        if (_nonces.AsSpan().Contains(0UL))
        {
            return false;
        }

        var before = (Promise, IsComplete);
        var digest = Digest();
        _promises[self] = Promise;
        if (Promise == 0 && !_standsAside.AsSpan().Contains(true)
            && !_promises.AsSpan().ContainsAnyExcept(0UL, digest))
        {
            (Promise, _promised, _promises[self]) = (digest, [.. _nonces], digest);
        }

        IsComplete |= Promise != 0 && _promises.AsSpan().Count(Promise)
            >= (majorityFounds ? (nodes / 2) + 1 : nodes);
        return before != (Promise, IsComplete);
    }

    private void DrawAnew() => (Nonce, Promise, _contradictedMicros) = (Draw(nonce, ++_draws), 0, 0);

    private bool AllAsk(long sinceMicros) => Others.All(node => _heardMicros[node] >= sinceMicros);

    private IEnumerable<int> Others => Enumerable.Range(0, nodes).Where(node => node != self);

    private bool IsContradicted => !_nonces.AsSpan().SequenceEqual(_promised)
        || _promises.AsSpan().ContainsAnyExcept(0UL, Promise) || _standsAside.AsSpan().Contains(true);

    /// <summary>Counts the other nodes that may found a cluster and have made no promise.</summary>
    private int Unbound() => Others.Count(node => _nonces[node] != 0 && !_standsAside[node] && _promises[node] == 0);

    private static ulong Draw(ulong nonce, int draws)
    {
        var random = new SplitMix64(nonce + ((ulong)draws << 32));
        return ulong.Max(1, random.Next());
    }

    /// <summary>Hashes the nonces in node order. Never returns 0.</summary>
    private ulong Digest() =>
        ulong.Max(1, _nonces.Aggregate(0UL, (digest, one) => new SplitMix64(digest ^ one).Next()));
}

/// <summary>Whether a process may found a cluster with others.</summary>
internal enum FoundingRight : byte
{
    /// <summary>An earlier process of the node has voted, or the node is no founder.</summary>
    No,

    /// <summary>
    /// It is unknown whether an earlier process voted. Messages from other nodes may prove that it does not matter.
    /// </summary>
    Unknown,

    /// <summary>No earlier process of the node has ever voted.</summary>
    Yes,
}
