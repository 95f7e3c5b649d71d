using Testbed.Ecc;
using Testbed.Raft;
using Testbed.Wire;

namespace Testbed.Simulator;

/// <summary>What of a node outlives its memory: a sign that it has voted, as a host keeps it.</summary>
internal sealed partial class SimNode
{
    // Longest time after which a node is back that died over its registration.
    private const long ReturnMicros = 5_000;

    // Longest way of a claim that outlives its process.
    private const long LongestClaimMicros = 1_000_000;

    private readonly SimRandom _nonces;
    private bool _isForgetful;
    private bool _claimedLate;
    private long _disks;
    private long _readyAt = long.MaxValue;

    /// <summary>
    /// Number of the memory that this node's process has: itself at level memory, else its disk.
    /// </summary>
    public long Memory => Cluster.Shape.Volatile ? Life : _disks;

    /// <summary>The first disk was lost: the node knows that it once had another one.</summary>
    public bool HasLostDisk => _disks > 0;

    public bool HasVoted { get; private set; }

    /// <summary>What the last process left for one that has lost its memory.</summary>
    public ReadOnlyMemory<byte> Note { get; private set; }

    /// <summary>
    /// The node's next process would know that no earlier one ever voted, if that was so.
    /// </summary>
    public bool NextMayFound => !HasLostDisk || !Note.IsEmpty;

    /// <summary>The node is up and says of itself that it lacks nothing.</summary>
    public bool SaysCaughtUp
    {
        get
        {
            var sink = new StandingSink();
            (IsPaused ? null : _core)?.Report(sink);
            return sink.IsCaughtUp;
        }
    }

    /// <summary>
    /// What the node had acknowledged is gone, and it has not recovered from the others yet.
    /// </summary>
    public bool HasForgotten => _isForgetful
        || (Cluster.Shape.Volatile
            && _core is not RaftNodeCore and not EccNodeCore { Readiness.IsReady: true });

    /// <summary>The machine is gone with its disk; one in its place gets its number.</summary>
    public void Wipe()
    {
        Die(power: false);
        Disk.Wipe();
        (_isForgetful, _readyAt) = (true, long.MaxValue);
        _disks++;

        // Nodes without memory that have no such sign are told by the others, unless all are new together.
        HasVoted &= Cluster.Shape.MayLose;

        // A log that is damaged is put aside, and the sign stays; a machine that is replaced has neither.
        Note = Cluster.Shape is { KeepsSigns: true, Volatile: false } ? Note : default;
        Cluster.Checks.Wiped(Index);
    }

    /// <summary>An operator asks this node, which must be awake.</summary>
    public void Operate(RaftAdminKind kind, int node)
    {
        if (_core is not RaftNodeCore core || IsPaused)
        {
            return;
        }

        var request = new RaftMessage { Kind = RaftMessageKind.Admin, Node = (ulong)node, Order = kind };
        var message = new byte[RaftMessage.HeadBytes];
        core.Tick(Time, this);
        AnnounceDurable(core);
        Receive(core, Endpoint.Client(int.MaxValue), message.AsMemory(0, request.Write(message)));
        EndBatch(core);
    }

    /// <summary>The store takes what it usually takes; what it had no room for may come now.</summary>
    public void MakeRoom() => (Raft?.Store ?? Store).LimitBytes = Cluster.StoreLimitBytes;

    /// <summary>The operator has given up what this node held.</summary>
    public bool IsGivenUp { get; private set; }

    // Not within the batch: the network is still busy with what this node was told.
    private void PlanDeathOverRegistration()
    {
        var shape = Cluster.Shape;
        if (shape.KillsClaimants && Ecc is { IsClaiming: true } && !_nonces.OneIn(10))
        {
            Cluster.Queue.Add(
                Cluster.Now + 1 + _nonces.Below(shape.LinkMicros), SimEventKind.Death, Index, c: Life);
        }
    }

    /// <summary>
    /// Dies if it is not registered yet: what it has just sent reaches some nodes only, and its next process
    /// knows nothing of that.
    /// </summary>
    public void DieOverRegistration(long life)
    {
        if (life == Life && !Cluster.Healed && Ecc is { IsClaiming: true })
        {
            Cluster.Note("killed_claimants", $"n{Index} is killed during registration");
            Cluster.Queue.Add(
                Cluster.Now + _nonces.Below(LongestClaimMicros), SimEventKind.LateClaim, Index);
            Die(power: false, resets: true);
            PlanBoot(Cluster.Now + 1 + _nonces.Below(ReturnMicros));
        }
    }

    /// <summary>
    /// If two processes in a row are killed this way, the second may have asked for a higher incarnation than
    /// the third does, because the node that told it of the first has died since. That is too rare for a
    /// seed, so its effect is staged: once in a run another node hears of the second process after the third
    /// has registered.
    /// </summary>
    public void ClaimLate()
    {
        if (!_claimedLate && Ecc is { Readiness.IsStarting: false } core)
        {
            _claimedLate = true;
            var other = (Index + 1 + (int)_nonces.Below(Cluster.Shape.Nodes - 1)) % Cluster.Shape.Nodes;
            Cluster.Note("late_claims", $"n{other} receives a late registration from a killed process of n{Index}");
            Cluster.Nodes[other].Deliver(new SimInput
            {
                Kind = SimInputKind.LateClaim, Connection = Index, Epoch = core.Readiness.Incarnation + 1,
            });
        }
    }

    private void HearLateClaim(INodeCore core, int node, uint incarnation)
    {
        var message = new byte[EccRegister.Bytes];
        var process = new EccProcess(incarnation, _nonces.Next(), incarnation);
        var length = new EccRegister(process, HasMemory: false).Write(message);
        Receive(core, PeerAt(node), message.AsMemory(0, length));
    }

    private void GiveUp(INodeCore core)
    {
        var message = new byte[EccReset.Bytes];
        var length = new EccReset(1, Ecc!.Readiness.Incarnation).Write(message);
        Receive(core, Endpoint.Client(int.MaxValue), message.AsMemory(0, length));
        IsGivenUp = true;
    }

    // The sign is there before anything of the batch leaves.
    private void NoteVotes()
    {
        if (Raft is { HasPart: true } raft && Cluster.Shape.KeepsSigns)
        {
            (HasVoted, Note) = (true, raft.PartNote);
        }
        else if (_core is EccNodeCore ecc)
        {
            HasVoted |= ecc.HasPart;

            // What was recovered counts once it is durable: before, a second death takes it away again.
            _readyAt = ecc.Readiness.IsReady ? Math.Min(_readyAt, _appended) : long.MaxValue;
            _isForgetful &= _durable < _readyAt;
        }
    }
}
