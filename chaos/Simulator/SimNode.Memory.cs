using Testbed.Ecc;
using Testbed.Raft;
using Testbed.Wire;

namespace Testbed.Simulator;

/// <summary>
/// Simulates a node losing its state, and the persistent marker that records that the node has taken part in a cluster.
/// </summary>
internal sealed partial class SimNode
{
    // The maximum restart delay of a node killed during registration.
    private const long ReturnMicros = 5_000;

    // The maximum delay of a registration message from a killed process.
    private const long LongestClaimMicros = 1_000_000;

    private readonly SimRandom _nonces;

    // A new node has no data either, until it has learned that it is an initial member.
    private bool _isForgetful = true;
    private bool _claimedLate;
    private long _disks;
    private long _readyAt = long.MaxValue;

    /// <summary>
    /// An ID that changes whenever the node loses its state. It is the number of disk replacements or, at durability
    /// level <c>memory</c>, the process generation.
    /// </summary>
    public long Memory => Cluster.Shape.Volatile ? Life : _disks;

    /// <summary>
    /// True if the node is told at startup that it has lost its disk, as by a damaged log or <c>--join</c>. Any other
    /// emptied node starts exactly as it did the first time.
    /// </summary>
    public bool KnowsOfLostDisk => _disks > 0 && Cluster.Shape.TellsOfLostDisks;

    public bool HasVoted { get; private set; }

    /// <summary>The membership metadata that the node last saved, for use if it restarts without its data.</summary>
    public ReadOnlyMemory<byte> Note { get; private set; }

    /// <summary>
    /// True if, after a restart, the node could still determine whether it has ever voted. It needs this to bootstrap a
    /// cluster safely.
    /// </summary>
    public bool NextMayFound => !KnowsOfLostDisk || !Note.IsEmpty;

    /// <summary>True if the node is running and reports that it has caught up.</summary>
    public bool SaysCaughtUp
    {
        get
        {
            var sink = new CaughtUpSink();
            (IsPaused ? null : _core)?.Report(sink);
            return sink.IsCaughtUp;
        }
    }

    /// <summary>True if the node has lost acknowledged data and has not yet rebuilt it from its peers.</summary>
    public bool HasForgotten => _isForgetful
        || (Cluster.Shape.Volatile
            && _core is not RaftNodeCore and not EccNodeCore { Readiness.IsReady: true });

    /// <summary>Replaces the machine and its disk with an empty one that has the same node ID.</summary>
    public void Wipe()
    {
        Die(power: false);
        Disk.Wipe();
        (_isForgetful, _readyAt) = (true, long.MaxValue);
        _disks++;

        // Without the marker, a wiped node relies on its peers to tell it that it was a member. Keep the marker if this
        // simulation may wipe all those peers too.
        HasVoted &= Cluster.Shape.MayLose;

        // The membership metadata survives if only a damaged log is discarded, but not if the whole machine is
        // replaced.
        Note = Cluster.Shape is { KeepsSigns: true, Volatile: false } ? Note : default;
        Cluster.Checks.Wiped(Index);
    }

    /// <summary>Sends an operator's request to this node. Does nothing if the node is down or paused.</summary>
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

    /// <summary>Restores the store's normal size limit, so that writes it had to reject can succeed.</summary>
    public void MakeRoom() => (Raft?.Store ?? Store).LimitBytes = Cluster.StoreLimitBytes;

    /// <summary>True if the operator has reset this node.</summary>
    public bool IsGivenUp { get; private set; }

    // Kill the node in a separate event, because the network is still delivering the current batch's input.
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
    /// Kills the node if it is still registering. Its last messages reach only some peers, and its next process does
    /// not know about them.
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
    /// Delivers a delayed registration from a killed process of this node to one peer. The registration has a higher
    /// incarnation number than the node's current process. This can happen if the node is killed twice while
    /// registering and the only peer that knew of the first attempt then fails. Random faults produce that sequence too
    /// rarely, so it is injected directly, once per run.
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

    // Updates the marker that shows the node has voted, before any of the batch's messages are sent.
    private void NoteVotes()
    {
        if (Raft is { HasPart: true } raft && (Cluster.Shape.KeepsSigns || !Cluster.Shape.Volatile))
        {
            (HasVoted, Note) = (true, raft.PartNote);
        }
        else if (_core is EccNodeCore ecc)
        {
            HasVoted |= ecc.HasPart;
            Note = ecc.PartNote.IsEmpty ? Note : ecc.PartNote;

            // Rebuilt data counts only once it is durable, because until then another crash would lose it.
            _readyAt = ecc.Readiness.IsReady ? Math.Min(_readyAt, _appended) : long.MaxValue;
            _isForgetful &= _durable < _readyAt;
        }
    }
}
