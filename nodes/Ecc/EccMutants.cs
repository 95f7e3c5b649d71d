namespace Testbed.Ecc;

/// <summary>
/// Bugs that tests plant to prove that they would be detected. The table in docs/guides/simulation.md lists the check
/// that detects each one. None is enabled in normal operation.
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

    /// <summary>A put trusts its clock and ignores the votes.</summary>
    BlindClockTags = 4,

    /// <summary>Nodes expose unfinalised versions to readers, which then finalise them.</summary>
    ReadersFinaliseUnfinalised = 8,

    /// <summary>Re-encoding at a narrower width replaces the element of the previous width.</summary>
    WidthStepReplaces = 16,

    /// <summary>A pre-write drops the finalised element at once.</summary>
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

    /// <summary>A widening writes under a new tag, as if the value were new.</summary>
    RepairTakesNewTag = 2048,

    /// <summary>After a retag, acks for the old tag count towards the new tag.</summary>
    RetagCountsOldAcks = 4096,

    /// <summary>Log recovery does not verify the checksum of a record group.</summary>
    TornTailAccepted = 8192,

    /// <summary>A get trusts the first node that answers.</summary>
    ReadTrustsFirstAnswer = 16384,

    /// <summary>A put ends once its elements are stored, and never finalises.</summary>
    PutSkipsFinalise = 32768,

    /// <summary>Clients and recovering nodes count acks from incarnations that are known to be superseded.</summary>
    CrashVectorIgnored = 1 << 16,

    /// <summary>A node that restarted empty votes at once.</summary>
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
    /// Orphans are dropped once q nodes, rather than all nodes, have fenced the writer without finalising.
    /// </summary>
    OrphansDroppedAtQuorum = 1 << 23,

    /// <summary>A node finalises for a writer that is fenced.</summary>
    FencedWriterFinalises = 1 << 24,

    /// <summary>A node that registers does not learn the fences.</summary>
    FencesForgotten = 1 << 25,

    /// <summary>Log recovery does not detect that the start or end of the log is missing.</summary>
    ShortLogAccepted = 1 << 26,
}

public static class EccPlants
{
    public static IReadOnlyList<string> Names { get; } = [.. Enum.GetNames<EccMutants>().Skip(1)];

    /// <summary>
    /// Parses the name of a planted bug. Null means no bug. Throws <see cref="ArgumentException"/> for an unknown name.
    /// </summary>
    internal static EccMutants Parse(string? name) => name is null ? EccMutants.None
        : Names.Contains(name) ? Enum.Parse<EccMutants>(name)
        : throw new ArgumentException($"'{name}' is not a planted bug of ecc; choose from {string.Join(", ", Names)}");
}
