namespace Testbed.Raft;

/// <summary>The roles of section 5.1, with the pre-vote of the thesis, section 9.6.</summary>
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
