using Testbed.Wire;

namespace Testbed.Raft.Membership;

/// <summary>
/// The bootstrap protocol, in which nodes without state agree to create a new cluster. Each process broadcasts a random
/// nonce. Once it has every node's nonce, it votes for that set of processes as the initial members. This bootstrap
/// vote (<c>Promise</c>) is cast at most once per nonce. The cluster is created when all nodes have voted for the same
/// set. A restarted process has a new nonce, so it cannot join a set that contains its old nonce, and therefore no node
/// votes twice in a Raft term after losing its state. To resolve conflicts, a process withholds its bootstrap vote
/// while it sees a conflicting one, and picks a new nonce if its own vote remains in conflict for too long.
/// </summary>
/// <param name="nonce">A seed that is unique to this process.</param>
/// <param name="right">Whether this process may bootstrap a cluster, based on what the host knows of earlier
/// processes.</param>
/// <param name="timeoutMicros">The time after which a conflicting bootstrap vote is abandoned.</param>
/// <param name="majorityFounds">Enables a deliberate bug in which a majority is enough to complete the
/// bootstrap.</param>
internal sealed class Founding(
    int self, int nodes, ulong nonce, FoundingRight right, long timeoutMicros, bool majorityFounds = false)
{
    private readonly ulong[] _nonces = new ulong[nodes];
    private readonly ulong[] _promises = new ulong[nodes];
    private readonly long[] _heardMicros = new long[nodes];

    /// <summary>
    /// Marks the nodes whose current process has reported that it is not eligible to bootstrap a cluster. Such a report
    /// also implies that the node's earlier processes have exited.
    /// </summary>
    private readonly bool[] _standsAside = new bool[nodes];

    /// <summary>The nonces from which <see cref="Promise"/> was computed.</summary>
    private ulong[] _promised = [];
    private FoundingRight _right = self < nodes ? right : FoundingRight.No;
    private int _draws;

    /// <summary>
    /// The time at which a conflict with our bootstrap vote was first seen, or 0 if there is no conflict.
    /// </summary>
    private long _contradictedMicros;

    /// <summary>The random value that identifies this process in Join messages. It is never 0.</summary>
    public ulong Nonce { get; private set; } = Draw(nonce, 0);

    /// <summary>
    /// This process's bootstrap vote: a hash of the initial members' nonces, or 0 if it has not voted. The value is
    /// kept after bootstrap to identify the initial members.
    /// </summary>
    public ulong Promise { get; private set; }

    /// <summary>True once all nodes have agreed on the same set of initial members.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>True if this process is eligible to bootstrap a cluster.</summary>
    public bool MayFound => _right == FoundingRight.Yes;

    /// <summary>The Join message that this process broadcasts.</summary>
    public RaftMessage Join =>
        new() { Kind = RaftMessageKind.Join, Nonce = Nonce, Promise = Promise, MayFound = MayFound };

    /// <summary>
    /// Handles another process's Join message. Returns true if the state changed and should be broadcast.
    /// </summary>
    public bool Hear(int from, in RaftMessage join, long nowMicros)
    {
        // A process that is no longer eligible to bootstrap must still detect conflicts with a vote it has already
        // cast.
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
            // This node may have belonged to an earlier cluster before losing its state. However, a majority of the
            // initial members never voted in such a cluster and never will, so it cannot have had a leader, and
            // bootstrapping is safe. Nodes that have cast a bootstrap vote are not counted: they may yet learn that
            // they are members of that cluster, and vote in it.
            _right = FoundingRight.Yes;
        }

        return Consider() || news;
    }

    /// <summary>
    /// Returns true if the given process is an initial member of the cluster that this process bootstrapped. The given
    /// process may not yet know that the bootstrap succeeded.
    /// </summary>
    public bool IsFounder(int node, ulong processNonce) =>
        IsComplete && node < _promised.Length && _promised[node] == processNonce;

    /// <summary>
    /// Handles a Welcome message from a member of an existing cluster. Returns true if this process is one of that
    /// cluster's initial members.
    /// </summary>
    public bool HearFounded(in RaftMessage welcome)
    {
        IsComplete |= Promise != 0 && welcome.Promise == Promise && welcome.Nonce == Nonce;
        return IsComplete;
    }

    /// <summary>
    /// Makes this process ineligible to bootstrap after another node reports that a cluster exists. A bootstrap vote
    /// that was already cast normally stays valid, because the reporting node may have joined later and may not know
    /// the initial members. If the reporting node is itself an initial member, the vote is dropped: that node
    /// bootstrapped without this process and will not take part in another bootstrap.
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
    /// Restarts the bootstrap after the new cluster failed before its first election. An initial member discards its
    /// bootstrap vote and nonce, as if it had restarted, and all nodes may vote again.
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
    /// Abandons a bootstrap vote that has been in conflict for too long. The conflict means that some process has
    /// restarted, so the vote cannot succeed, and dropping it is as safe as a restart. Every other node must first have
    /// sent a recent Join; otherwise one of them could still report that the bootstrap succeeded.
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
    /// Casts the bootstrap vote if possible, and checks whether the bootstrap is complete. A single-node cluster
    /// completes immediately. Returns true if the state changed.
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

    /// <summary>Counts the other nodes that are eligible to bootstrap and have not cast a bootstrap vote.</summary>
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

/// <summary>Specifies whether a process is eligible to bootstrap a new cluster.</summary>
internal enum FoundingRight : byte
{
    /// <summary>Not eligible: the node voted before it restarted, or it is not an initial member.</summary>
    No,

    /// <summary>
    /// It is unknown whether the node voted before it restarted. It becomes eligible if messages from other nodes prove
    /// that no leader was ever elected.
    /// </summary>
    Unknown,

    /// <summary>Eligible: the node has never voted in an election.</summary>
    Yes,
}
