using Testbed.Ecc;
using Testbed.Raft;
using Testbed.Wire;

namespace Testbed.Simulator;

/// <summary>
/// Models a node's loss of state, and the marker that its host keeps to show that the node has voted.
/// </summary>
internal sealed partial class SimNode
{
    // The maximum restart delay of a node killed during registration.
    private const long ReturnMicros = 5_000;

    // The maximum delay of a registration message from a killed process.
    private const long LongestClaimMicros = 1_000_000;

    private readonly SimRandom _nonces;
    private bool _isForgetful;
    private bool _claimedLate;
    private long _disks;
    private long _readyAt = long.MaxValue;

    /// <summary>
    /// An ID that changes whenever the node loses its state: the process generation at durability level memory,
    /// otherwise the disk number.
    /// </summary>
    public long Memory => Cluster.Shape.Volatile ? Life : _disks;

    /// <summary>True if the node's disk has been replaced. The node is told that it had an earlier disk.</summary>
    public bool HasLostDisk => _disks > 0;

    public bool HasVoted { get; private set; }

    /// <summary>The note that the previous process saved for a successor that starts without state.</summary>
    public ReadOnlyMemory<byte> Note { get; private set; }

    /// <summary>True if the node's next process could determine whether an earlier process ever voted.</summary>
    public bool NextMayFound => !HasLostDisk || !Note.IsEmpty;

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

        // An empty node without the marker learns of its past from its peers, unless they are all empty too.
        HasVoted &= Cluster.Shape.MayLose;

        // Setting a damaged log aside keeps the note, whereas replacing the machine loses it.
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
    /// Injects a late registration from a killed process. If two consecutive processes are killed while registering,
    /// the second may have claimed a higher incarnation than the third, because the peer that told it about the first
    /// has since died. Random seeds hit this too rarely, so it is staged once per run: a peer receives the second
    /// process's claim after the third has registered.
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
        if (Raft is { HasPart: true } raft && Cluster.Shape.KeepsSigns)
        {
            (HasVoted, Note) = (true, raft.PartNote);
        }
        else if (_core is EccNodeCore ecc)
        {
            HasVoted |= ecc.HasPart;

            // Rebuilt data counts only once it is durable, because until then another crash would lose it.
            _readyAt = ecc.Readiness.IsReady ? Math.Min(_readyAt, _appended) : long.MaxValue;
            _isForgetful &= _durable < _readyAt;
        }
    }
}
