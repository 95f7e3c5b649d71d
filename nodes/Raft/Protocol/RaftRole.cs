namespace Testbed.Raft;

/// <summary>
/// The Raft server roles (Raft paper, section 5.1), plus the pre-candidate role (Ongaro's thesis, 9.6).
/// </summary>
internal enum RaftRole : byte
{
    /// <summary>Responds to leaders and candidates.</summary>
    Follower,

    /// <summary>Checks whether it could win an election, without incrementing its term.</summary>
    PreCandidate,

    /// <summary>Asks for votes in a new term.</summary>
    Candidate,

    Leader,
}

/// <summary>A message queued for sending.</summary>
internal readonly record struct Outgoing(byte To, bool AfterDurable, Wire.RaftMessage Message);
