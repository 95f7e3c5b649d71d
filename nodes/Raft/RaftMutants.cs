namespace Testbed.Raft;

/// <summary>
/// Deliberate bugs that tests enable to prove that the checks detect them. The table in docs/design/simulation.md lists
/// the check that detects each bug. None is enabled in normal operation.
/// </summary>
[Flags]
internal enum RaftMutants
{
    /// <summary>No bug is enabled.</summary>
    None = 0,

    /// <summary>A leader serves reads without confirming its leadership.</summary>
    StaleLeaderRead = 1,

    /// <summary>A leader applies and acknowledges an entry as soon as it has written the entry locally.</summary>
    AckBeforeQuorum = 2,

    /// <summary>Followers acknowledge, and the leader counts itself, before entries are durable.</summary>
    AckBeforeDurable = 4,

    /// <summary>The vote is not written to the log.</summary>
    VoteNotPersisted = 8,

    /// <summary>A leader commits entries of earlier terms by counting replicas (figure 8 of the paper).</summary>
    CommitEarlierTerm = 16,

    /// <summary>A voter grants its vote without checking that the candidate's log is up to date.</summary>
    VoteForAnyLog = 32,

    /// <summary>A restarted node ignores its persisted vote and votes again in the same term.</summary>
    VoteTwiceAfterRestart = 64,

    /// <summary>A new leader serves reads before it has committed an entry of its term.</summary>
    ReadBeforeTermCommit = 128,

    /// <summary>A follower does not compare the term of the entry before the appended ones.</summary>
    AppendWithoutMatching = 256,

    /// <summary>An append truncates the follower's later entries even though they do not conflict.</summary>
    AppendCutsLog = 512,

    /// <summary>A candidate counts votes that were given to it in an earlier term.</summary>
    VoteOfEarlierTerm = 1024,

    /// <summary>Nodes ignore the session table, so a retried write is applied twice.</summary>
    RetryAppliedTwice = 2048,

    /// <summary>Log recovery does not verify the checksum of a record group.</summary>
    TornTailAccepted = 4096,

    /// <summary>Clients read from any node, which answers from its own store.</summary>
    FollowerRead = 8192,

    /// <summary>Members ignore incarnations, so replies from one incarnation of a node count for another.</summary>
    StaleIncarnation = 1 << 20,

    /// <summary>A node that restarts without its state resumes its old identity and votes again.</summary>
    RejoinAsFounder = 1 << 21,

    /// <summary>A second membership change is proposed before the first is applied.</summary>
    ConfigurationTwice = 1 << 22,

    /// <summary>A joint configuration commits entries with a majority of the new voters alone.</summary>
    JointIgnored = 1 << 23,

    /// <summary>A snapshot omits the records that are overwritten while it is being taken.</summary>
    SnapshotLosesOverwritten = 1 << 24,

    /// <summary>A leader treats any heartbeat reply as an acknowledgement of its latest read round.</summary>
    StaleReadRound = 16384,

    /// <summary>A node that installs a snapshot skips the first entry after it.</summary>
    SnapshotSkip = 1 << 25,

    /// <summary>The records that a checkpoint replaces are released before the checkpoint is complete.</summary>
    ReleaseBeforeCheckpoint = 1 << 26,

    /// <summary>
    /// Bootstrap completes when a majority of nodes agree on the initial members, instead of all nodes.
    /// </summary>
    FoundByMajority = 1 << 27,

    /// <summary>Voters that do not respond are treated as having lost their state.</summary>
    SilenceIsLoss = 1 << 28,

    /// <summary>Snapshots omit the client sessions.</summary>
    SessionLostInSnapshot = 32768,

    /// <summary>Clock drift exceeds the bound that read leases assume.</summary>
    LeaseUnderDrift = 1 << 16,

    /// <summary>Log recovery does not detect that the start or end of the log is missing.</summary>
    ShortLogAccepted = 1 << 17,
}

public static class RaftPlants
{
    public static IReadOnlyList<string> Names { get; } = [.. Enum.GetNames<RaftMutants>().Skip(1)];

    /// <summary>
    /// Parses the name of a deliberate bug. Null means no bug. Throws <see cref="ArgumentException"/> for an unknown
    /// name.
    /// </summary>
    internal static RaftMutants Parse(string? name) => name is null ? RaftMutants.None
        : Names.Contains(name) ? Enum.Parse<RaftMutants>(name)
        : throw new ArgumentException($"unknown planted bug '{name}' for raft; use one of: {string.Join(", ", Names)}");
}
