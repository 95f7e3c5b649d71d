namespace Testbed.Ecc;

/// <summary>
/// Protocol bugs that tests inject to verify that the checkers detect them. The table in docs/design/simulation.md
/// lists the check that detects each bug. None is enabled in normal operation.
/// </summary>
[Flags]
internal enum EccMutants
{
    None = 0,

    /// <summary>
    /// A get returns the highest finalised version it saw without waiting for q nodes to have it.
    /// </summary>
    ReadBeforeQuorumFinalised = 1,

    /// <summary>A put finalises after q pre-write acks, regardless of the width.</summary>
    CompleteAtQuorumAtAnyWidth = 2,

    /// <summary>
    /// A put takes its timestamp from the local clock and ignores newer versions reported by the nodes.
    /// </summary>
    BlindClockTags = 4,

    /// <summary>Nodes expose unfinalised versions to readers, which then finalise them.</summary>
    ReadersFinaliseUnfinalised = 8,

    /// <summary>Re-encoding at a narrower width replaces the element of the previous width.</summary>
    WidthStepReplaces = 16,

    /// <summary>A node discards a key's finalised element as soon as a newer pre-write arrives.</summary>
    PreWriteDropsOld = 32,

    /// <summary>Acks are sent before the log record is durable.</summary>
    AckBeforeDurable = 64,

    /// <summary>A put finalises with one pre-write ack fewer than its width requires.</summary>
    CompleteOneAckShort = 128,

    /// <summary>A put completes as soon as one node has finalised it.</summary>
    PutBeforeQuorumFinalised = 256,

    /// <summary>
    /// A get decodes elements of any version of the right width, and does not compare checksums.
    /// </summary>
    MixedElementDecode = 512,

    /// <summary>A node discards tombstones immediately, so a deleted value can reappear.</summary>
    DeleteResurrects = 1024,

    /// <summary>Re-encoding a value at full width assigns it a new tag, as if it were a new write.</summary>
    RepairTakesNewTag = 2048,

    /// <summary>After a put retries with a higher tag, acks for the old tag still count towards the new tag.</summary>
    RetagCountsOldAcks = 4096,

    /// <summary>Log recovery does not verify the checksum of a record group.</summary>
    TornTailAccepted = 8192,

    /// <summary>A get trusts the first node that answers.</summary>
    ReadTrustsFirstAnswer = 16384,

    /// <summary>A put ends once its elements are stored, and never finalises.</summary>
    PutSkipsFinalise = 32768,

    /// <summary>Clients and recovering nodes count acks from incarnations that are known to be superseded.</summary>
    CrashVectorIgnored = 1 << 16,

    /// <summary>A node that restarted without its data takes part in quorums immediately.</summary>
    EmptyNodeVotes = 1 << 17,

    /// <summary>A recovering node copies finalised versions only.</summary>
    RecoveryCopiesFinalisedOnly = 1 << 18,

    /// <summary>Recovering nodes copy data from a node that is not ready to vote.</summary>
    RecoveryFromNotReady = 1 << 19,

    /// <summary>
    /// After a peer registers with or scans a node, the node omits the peer's new incarnation from its acks.
    /// </summary>
    ScanForgetsIncarnation = 1 << 20,

    /// <summary>A node acknowledges before its incarnation is registered.</summary>
    AcksWhileStarting = 1 << 21,

    /// <summary>A recovering node votes before it has recovered.</summary>
    RecoveringNodeVotes = 1 << 22,

    /// <summary>
    /// Orphaned pre-writes are dropped once q nodes, rather than all nodes, have fenced the writer and confirmed that
    /// the write is not finalised.
    /// </summary>
    OrphansDroppedAtQuorum = 1 << 23,

    /// <summary>A node accepts a finalise request from a fenced writer.</summary>
    FencedWriterFinalises = 1 << 24,

    /// <summary>A rejoining node does not copy the list of fenced writers from its peers.</summary>
    FencesForgotten = 1 << 25,

    /// <summary>Log recovery does not detect that the start or end of the log is missing.</summary>
    ShortLogAccepted = 1 << 26,
}

public static class EccPlants
{
    public static IReadOnlyList<string> Names { get; } = [.. Enum.GetNames<EccMutants>().Skip(1)];

    /// <summary>
    /// Parses the name of a bug to inject. Returns <c>None</c> if the name is null. Throws
    /// <see cref="ArgumentException"/> for an unknown name.
    /// </summary>
    internal static EccMutants Parse(string? name) => name is null ? EccMutants.None
        : Names.Contains(name) ? Enum.Parse<EccMutants>(name)
        : throw new ArgumentException($"unknown planted bug '{name}' for ecc; expected one of {string.Join(", ", Names)}");
}
