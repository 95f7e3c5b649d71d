namespace Testbed.Raft.Membership;

/// <summary>The mode in which the leader replicates to a member.</summary>
internal enum ReplicationState : byte
{
    /// <summary>
    /// The member's last matching index is unknown. The leader sends one append at a time until one is accepted.
    /// </summary>
    Probe,

    /// <summary>The member's log matches. Appends are pipelined up to the window size.</summary>
    Replicate,

    /// <summary>The member needs compacted entries. Appends are paused while a snapshot is sent.</summary>
    Snapshot,
}

/// <summary>The leader's view of one member's log. Only the leader updates it.</summary>
internal struct ReplicaProgress(int windowMessages, long windowBytes)
{
    /// <summary>The unacknowledged append messages. The window is used only in the Replicate state.</summary>
    public InflightWindow Window = new(windowMessages, windowBytes);

    /// <summary>
    /// The highest index up to which the member's durable log matches the leader's. Within a term it decreases only if
    /// the member has lost entries.
    /// </summary>
    public ulong Match { get; private set; }

    /// <summary>
    /// The index of the next entry to send. It is greater than <see cref="Match"/> once any entry has matched.
    /// </summary>
    public ulong Next { get; private set; }

    public ReplicationState State { get; private set; }

    /// <summary>
    /// The index of the snapshot being sent. It is 0 outside the Snapshot state, or if the transfer failed.
    /// </summary>
    public ulong PendingSnapshot { get; private set; }

    /// <summary>
    /// True if a probe is in flight. The leader then waits for the reply to the probe or to the next heartbeat.
    /// </summary>
    public bool ProbeSent { get; set; }

    /// <summary>True while no append may be sent.</summary>
    public readonly bool Paused => State switch
    {
        ReplicationState.Probe => ProbeSent,
        ReplicationState.Replicate => Window.Full,
        _ => true,
    };

    /// <summary>Resets the progress and starts probing at the given index.</summary>
    public void Begin(ulong next)
    {
        Reset(ReplicationState.Probe);
        (Match, Next) = (0, next);
    }

    /// <summary>
    /// Starts probing after the delivered snapshot, if there is one, and otherwise after the match index.
    /// </summary>
    public void BecomeProbe()
    {
        var arrived = State == ReplicationState.Snapshot ? PendingSnapshot : 0;
        Reset(ReplicationState.Probe);
        Next = ulong.Max(Match, arrived) + 1;
    }

    public void BecomeReplicate()
    {
        Reset(ReplicationState.Replicate);
        Next = Match + 1;
    }

    public void BecomeSnapshot(ulong index)
    {
        Reset(ReplicationState.Snapshot);
        PendingSnapshot = index;
    }

    /// <summary>Records that the snapshot was not delivered, so the next probe starts after the match index.</summary>
    public void SnapshotFailed() => PendingSnapshot = 0;

    /// <summary>Records that the entries up to <paramref name="last"/> have been sent.</summary>
    public void SentUpTo(ulong last) => Next = last + 1;

    /// <summary>
    /// Records an acknowledgement up to <paramref name="index"/>. Returns false if the match index did not advance.
    /// </summary>
    public bool Acknowledge(ulong index)
    {
        var news = index > Match;
        if (news)
        {
            (Match, ProbeSent) = (index, false);
        }

        Next = ulong.Max(Next, index + 1);
        return news;
    }

    /// <summary>Resets the match index because the member has lost entries that it had acknowledged.</summary>
    public void HasLost() => Match = 0;

    /// <summary>Moves the next probe back to the given index, but not below the entry after the match index.</summary>
    public void StepBack(ulong next)
    {
        Next = ulong.Max(next, Match + 1);
        ProbeSent = false;
    }

    private void Reset(ReplicationState state)
    {
        (State, ProbeSent, PendingSnapshot) = (state, false, 0);
        Window.Clear();
    }
}
