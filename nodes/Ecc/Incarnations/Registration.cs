using System.Buffers.Binary;
using Testbed.Wire;

namespace Testbed.Ecc;

internal enum StandingChange
{
    None,

    /// <summary>
    /// A quorum of READY nodes has recorded the incarnation, and this node has merged their crash vectors.
    /// </summary>
    Registered,

    /// <summary>All nodes were new and formed a cluster, so there is nothing to recover.</summary>
    Founded,

    /// <summary>The node took a higher incarnation and kept its state.</summary>
    Renewed,
}

/// <summary>
/// Sends and handles registration requests. A node that starts without data must not acknowledge anything until q READY
/// nodes have recorded its new incarnation, so that every quorum learns that its old acks are invalid. Alternatively,
/// if all nodes are new, they bootstrap the cluster together.
/// </summary>
internal sealed class Registration(
    EccCode code, EccOptions options, NodePort port, CrashVector known, Readiness readiness,
    FenceTable fences, IncarnationLog log, Renewal renewal, PeerHealth health)
{
    private const long RetryMicros = 100_000;
    private const long PeriodMicros = 1_000_000;
    private const long AnswerLastsMicros = 1_000_000;
    private const long LostAfterMicros = 1_000_000;
    private readonly Answer[] _answers = new Answer[code.Nodes];
    private bool _isLost;
    private long _askedAt;

    /// <summary>
    /// True while the node is asking its peers to record its new incarnation. It starts asking only when enough peers
    /// are available for registration to succeed, because an unfinished registration by a killed process makes the
    /// node's next process look outdated (<see cref="Renewal"/>). Until then the node polls with incarnation 0, which
    /// cannot supersede any process.
    /// </summary>
    private bool _claims;

    /// <summary>True if a peer that bootstrapped the cluster has listed this process as an initial member.</summary>
    private bool _isFounder;
    private long _hopelessSince = long.MaxValue;

    private struct Answer
    {
        internal long AtMicros;
        internal bool Heard;

        /// <summary>The incarnation that the peer has recorded for this process, or null if there is none.</summary>
        internal uint? Remembered;
        internal uint Incarnation;
        internal ulong Nonce;
        internal EccStanding Standing;
        internal bool Fresh;
    }

    /// <summary>
    /// The nonces of the initial members, or empty if they are unknown. Replies list them, for the members that have
    /// yet to learn that the bootstrap succeeded.
    /// </summary>
    internal ReadOnlyMemory<byte> Founders { get; set; }

    /// <summary>True if peers may have recorded an incarnation whose registration is not yet complete.</summary>
    internal bool IsClaiming => _claims && readiness.IsStarting;

    /// <summary>
    /// True if more than f nodes have been without their data for some time, so that a quorum of READY nodes cannot
    /// form without operator intervention.
    /// </summary>
    internal bool IsLost => _isLost && readiness.IsStarting;

    private int Self => options.Self.Index;

    /// <summary>
    /// Starts registering with an incarnation of at least <c>min</c>. If <c>rejoins</c> is true, the node will not
    /// bootstrap a new cluster.
    /// </summary>
    internal void Begin(bool rejoins, uint min, ulong nonce)
    {
        log.Rejoins = rejoins;
        Founders = default;
        renewal.Clear();
        Array.Clear(_answers);
        (_askedAt, _hopelessSince) = (-PeriodMicros, long.MaxValue);
        _isLost = _claims = _isFounder = false;
        readiness.Begin(Math.Max(known[Self] + (known.ProcessOf(Self).Nonce != 0 ? 1u : 0), min), nonce);
        log.AppendIdentity();
    }

    internal void Tick(long now)
    {
        renewal.Now = now;
        if (now - _askedAt < (readiness.IsStarting || renewal.IsAsking ? RetryMicros : PeriodMicros))
        {
            return;
        }

        // Keep polling after registration. Otherwise this node might never learn that a peer has recorded a newer
        // incarnation for it.
        _askedAt = now;
        _claims &= MayClaim(now);
        AskAll();
        if (readiness.IsStarting)
        {
            JudgeLoss(now);
        }
    }

    /// <summary>Queries a newly connected peer, which may have recorded a different process for this node.</summary>
    internal void LinkUp(int node) => Ask(node);

    /// <summary>
    /// Discards a disconnected peer's reply. The peer's process may have died, and a dead process must not become an
    /// initial member of the cluster.
    /// </summary>
    internal void LinkDown(int node) => _answers[node] = default;

    private void AskAll()
    {
        for (var node = 0; node < code.Nodes; node++)
        {
            if (node != Self && (health.Up & (1u << node)) != 0)
            {
                Ask(node);
            }
        }
    }

    private void Ask(int node)
    {
        var tentative = _claims ? readiness.Incarnation : 0;
        var register = readiness.IsStarting
            ? new EccRegister(new EccProcess(tentative, readiness.Nonce, tentative), HasMemory: false)
            : renewal.Message;
        port.End(register.Write(port.Begin(node, EccRegister.Bytes)));
    }

    /// <summary>Handles a peer's registration request. The registration is recorded before the reply is sent.</summary>
    /// <param name="isStuck">True if this node's rebuild has stalled, in which case it reports itself as empty.</param>
    internal void OnRegister(Endpoint from, in EccRegister register, bool isStuck)
    {
        if (known.Register(from.Id, register))
        {
            log.AppendKnown(from.Id);
        }

        var standing = isStuck || renewal.IsRefused ? EccStanding.Starting : readiness.Standing;
        var reply = new EccRegisterReply(
            register.Process, readiness.Process, standing, readiness.IsStarting && !log.Rejoins,
            known.Known, known.Processes, Founders, fences.Wire);
        var span = port.Begin(from, reply.MaxBytes, !options.Volatile);
        port.End(reply.Write(span));

        // A peer asks as soon as it has connected to this node. Until then, it could not send its replies.
        if (readiness.IsStarting && register.HasMemory && !_answers[from.Id].Heard)
        {
            Ask(from.Id);
        }
    }

    internal StandingChange OnReply(int node, in EccRegisterReply reply, long now)
    {
        if (reply.Asked.Nonce != readiness.Nonce || reply.Nodes != code.Nodes
            || reply.KnownOf(Self) >= EccRegister.MaxIncarnations)
        {
            return StandingChange.None;
        }

        if (!readiness.IsStarting)
        {
            return Renew(node, reply);
        }

        LearnOthers(reply);
        TakeFences(reply);
        var remembered = reply.KnownOf(Self);
        var isOurs = reply.ProcessOf(Self).Is(remembered, readiness.Nonce);
        _answers[node] = new Answer
        {
            AtMicros = now,
            Heard = true,
            Remembered = isOurs ? remembered : null,
            Incarnation = reply.Own.Incarnation,
            Nonce = reply.Own.Nonce,
            Standing = reply.Standing,
            Fresh = reply.Fresh,
        };
        _isFounder |= !log.Rejoins && !reply.Founders.IsEmpty && reply.FounderOf(Self) == readiness.Nonce;
        var isRefusal = remembered == readiness.Incarnation && !isOurs
            && (!_claims || reply.Asked.Incarnation == remembered);
        if (remembered > readiness.Incarnation || isRefusal)
        {
            // The peer has recorded another process of this node, or an earlier attempt by this process.
            readiness.Retry(remembered + (isOurs ? 0u : 1u));
            if (_claims)
            {
                AskAll();
                return StandingChange.None;
            }
        }

        if (!_claims && readiness.Incarnation > 0 && MayClaim(now))
        {
            _claims = true;
            AskAll();
        }

        return Evaluate(reply);
    }

    /// <summary>
    /// Returns true if registration can succeed: q peers are READY, all peers are new, or this process is an initial
    /// member of the cluster.
    /// </summary>
    private bool MayClaim(long now)
    {
        var (ready, fresh) = (0, 0);
        for (var node = 0; node < code.Nodes; node++)
        {
            ref readonly var answer = ref _answers[node];
            if (answer.Heard && now - answer.AtMicros < AnswerLastsMicros
                && !known.IsVoid(node, answer.Incarnation))
            {
                ready += answer.Standing == EccStanding.Ready ? 1 : 0;
                fresh += answer.Fresh ? 1 : 0;
            }
        }

        return _isFounder || ready >= code.Quorum || fresh == code.Nodes - 1;
    }

    private StandingChange Renew(int node, in EccRegisterReply reply)
    {
        renewal.HeardOf(reply.KnownOf(Self));
        if (!renewal.IsAsking)
        {
            return StandingChange.None;
        }

        LearnOthers(reply);
        var step = renewal.Take(node, reply);
        if (step == RenewalStep.Ask)
        {
            AskAll();
        }

        if (step != RenewalStep.Renewed)
        {
            return StandingChange.None;
        }

        log.AppendIdentity();
        return StandingChange.Renewed;
    }

    private void LearnOthers(in EccRegisterReply reply)
    {
        for (var other = 0; other < code.Nodes; other++)
        {
            if (other != Self
                && (known.Adopt(other, reply.ProcessOf(other)) | known.Hear(other, reply.KnownOf(other)))
                && !readiness.IsStarting)
            {
                log.AppendKnown(other);
            }
        }
    }

    private StandingChange Evaluate(in EccRegisterReply last)
    {
        var (ready, fresh, accepted) = (0, 0, 0);
        for (var node = 0; node < code.Nodes; node++)
        {
            ref var answer = ref _answers[node];
            if (answer.Remembered != readiness.Incarnation || known.IsVoid(node, answer.Incarnation))
            {
                continue;
            }

            accepted++;
            ready += answer.Standing == EccStanding.Ready ? 1 : 0;
            fresh += answer.Fresh ? 1 : 0;
        }

        if (_isFounder && accepted >= Math.Min(code.Quorum, code.Nodes - 1) && !last.Founders.IsEmpty
            && last.FounderOf(Self) == readiness.Nonce)
        {
            // A peer saw that all nodes, including this process, were new at the same time. This node therefore cannot
            // have lost any data.
            return Found(last.Founders.Span);
        }

        if (ready >= code.Quorum)
        {
            readiness.Registered(readiness.Incarnation, readiness.Nonce);
            log.AppendIdentity();
            return StandingChange.Registered;
        }

        return !log.Rejoins && fresh == code.Nodes - 1 ? FoundFirst() : StandingChange.None;
    }

    // Copies the peer's fences. Every fully established fence appears in the replies of the q READY nodes that register
    // this process, so this node learns all such fences before it sends its first ack.
    private void TakeFences(in EccRegisterReply reply)
    {
        var list = (options.Mutants & EccMutants.FencesForgotten) != 0 ? default : reply.Fences.Span;
        for (; !list.IsEmpty; list = list[EccFences.EntryBytes..])
        {
            var (client, hlc) = EccFences.Read(list);
            fences.Raise(client, hlc);
        }
    }

    // Bootstraps the cluster. Each peer's identity is taken from its own reply, because other nodes may still report an
    // earlier process of that peer.
    private StandingChange FoundFirst()
    {
        var founders = new byte[8 * code.Nodes];
        for (var node = 0; node < code.Nodes; node++)
        {
            var nonce = node == Self ? readiness.Nonce : _answers[node].Nonce;
            BinaryPrimitives.WriteUInt64LittleEndian(founders.AsSpan(8 * node), nonce);
            if (node != Self)
            {
                known.Learn(
                    node, new EccProcess(_answers[node].Incarnation, nonce, _answers[node].Incarnation));
            }
        }

        return Found(founders);
    }

    private StandingChange Found(ReadOnlySpan<byte> founders)
    {
        readiness.Registered(readiness.Incarnation, readiness.Nonce);
        readiness.AllReady();
        Founders = founders.ToArray();
        log.AppendIdentity();
        return StandingChange.Founded;
    }

    private void JudgeLoss(long now)
    {
        var (empty, founding) = (1, !log.Rejoins);
        foreach (var answer in _answers)
        {
            if (answer.Heard && now - answer.AtMicros < AnswerLastsMicros)
            {
                // Recovering nodes do not count as empty. They may still recover from each other, and report STARTING
                // if they cannot.
                empty += answer.Standing == EccStanding.Starting ? 1 : 0;
                founding &= answer.Fresh;
            }
        }

        _hopelessSince = founding || empty <= code.Tolerated ? long.MaxValue : Math.Min(_hopelessSince, now);
        _isLost = _hopelessSince != long.MaxValue && now - _hopelessSince >= options.Distances.Fit(LostAfterMicros);
    }
}
