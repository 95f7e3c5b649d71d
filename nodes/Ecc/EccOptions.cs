using Testbed.Erasure;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>The settings shared by ECC nodes and clients.</summary>
public abstract record EccSettings
{
    /// <summary>The number of nodes, n. Must be at least 2.</summary>
    public required int Nodes { get; init; }

    /// <summary>The number of data elements, k, from 1 to n - 1.</summary>
    public required int DataElements { get; init; }

    /// <summary>
    /// The seed for client IDs and random choices. It must be unique to each client process and instance.
    /// </summary>
    public required ulong Seed { get; init; }

    /// <summary>
    /// Values up to this size are replicated in full (width 1), because erasure coding would save no space. Ignored if
    /// <c>FixedWidth</c> is set.
    /// </summary>
    public int TinyValueBytes { get; init; } = 64;

    /// <summary>
    /// If true, puts always use width k and wait for f + k nodes. This is the baseline behaviour of coded atomic
    /// storage.
    /// </summary>
    public bool FixedWidth { get; init; }

    /// <summary>
    /// The minimum delay before an operation hedges, resends or reduces its width. If 0, the hedge delay follows the
    /// measured response times.
    /// </summary>
    public long MinHedgeMicros { get; init; }

    /// <summary>The round trips to the nodes. Timeouts allow for them, and reads prefer near nodes.</summary>
    public NodeDistances Distances { get; init; } = NodeDistances.None;

    /// <summary>
    /// The codec kernel, or null for the best one that this CPU supports. All kernels produce the same output.
    /// </summary>
    public Kernel? Kernel { get; init; }

    /// <summary>The bugs to inject. For tests only.</summary>
    internal EccMutants Mutants { get; init; }
}

/// <summary>The options of an ECC node. The <see cref="EccNodeCore"/> constructor validates them.</summary>
public sealed record EccOptions : EccSettings
{
    public required NodeId Self { get; init; }

    /// <summary>
    /// The maximum number of concurrent operations for thin clients. Further requests get a Busy reply.
    /// </summary>
    public int GatewaySlots { get; init; } = 256;

    /// <summary>
    /// The upper bound on the timeout of a thin client's operation. The host does not wait longer than this for a unary
    /// call.
    /// </summary>
    public long GatewayTimeoutMicros { get; init; } = 60_000_000;

    /// <summary>The maximum total size of unfinalised pre-writes. Further pre-writes are rejected.</summary>
    public long PendingBytesLimit { get; init; } = 512L * 1024 * 1024;

    /// <summary>
    /// The age at which a pre-write is considered abandoned. It is dropped once all nodes agree that it has not been
    /// finalised and never will be. This should be at least <see cref="GatewayTimeoutMicros"/>, so that the write
    /// cannot still be in progress.
    /// </summary>
    public long OrphanAgeMicros { get; init; } = 60_000_000;

    /// <summary>The maximum number of missing elements that are restored concurrently.</summary>
    public int FillsInFlight { get; init; } = 16;

    /// <summary>
    /// The maximum number of values that are concurrently re-encoded at full width (widened). Zero disables widening.
    /// </summary>
    public int WidensInFlight { get; init; } = 4;

    public int WidensPerSecond { get; init; } = 1_000;

    /// <summary>The interval between digest exchanges with a random peer when no data is known to be missing.</summary>
    public long DigestIntervalMicros { get; init; } = 1_000_000;

    /// <summary>The maximum rate at which a rebuilding node reads from its peers.</summary>
    public long RebuildBytesPerSecond { get; init; } = Limits.CatchUpBytesPerSecond;

    /// <summary>The approximate number of keys that a rebuilding node lists per request.</summary>
    public int RebuildKeysPerPage { get; init; } = 256;

    /// <summary>
    /// The maximum size of the elements that a rebuilding node fetches per request. A larger element is fetched on its
    /// own.
    /// </summary>
    public int RebuildBytesPerPull { get; init; } = 64 * 1024;

    /// <summary>Each request takes a round trip, so distant peers send more at once.</summary>
    internal int RebuildBytesPerReply => Math.Min(Distances.Scale(RebuildBytesPerPull), 2 * RebuildBytesPerPull);

    /// <summary>The number of hash ranges that a node rebuilds concurrently within a site.</summary>
    public int RebuildPagesAtOnce { get; init; } = 4;

    /// <summary>
    /// An incremental checkpoint starts when the log exceeds both this size and twice the size of the live data.
    /// </summary>
    public long CheckpointBytes { get; init; } = 64L * 1024 * 1024;

    public int CheckpointBytesPerTick { get; init; } = 256 * 1024;

    /// <summary>
    /// True if the durability level is <c>memory</c>. The node's state is then lost when its process exits, so every
    /// restart begins with no data, even if the previous process acknowledged writes.
    /// </summary>
    public bool Volatile { get; init; }

    /// <summary>
    /// A random number that the host generates at each start, to distinguish the processes of a node.
    /// </summary>
    public ulong Nonce { get; init; }

    /// <summary>
    /// True if the node has lost state that an earlier process acknowledged. Either that process voted at durability
    /// level <c>memory</c> (<see cref="EccNodeCore.HasPart"/>), or a corrupt log was replaced with an empty one. Such a
    /// node recovers from its peers and never bootstraps a new cluster. The flag stays set across all later restarts.
    /// </summary>
    public bool Amnesia { get; init; }

    /// <summary>The <see cref="EccNodeCore.PartNote"/> that an earlier process saved, or empty.</summary>
    public ReadOnlyMemory<byte> FormerNote { get; init; }

    /// <summary>
    /// If true, the node answers every 50th read with a forged newer version of width 1, containing garbage with a
    /// valid checksum. Tests use this to verify that the checker detects incorrect reads.
    /// </summary>
    public bool TestLie { get; init; }

    /// <summary>
    /// Test only: on the first f nodes, every 20th read corrupts one byte of the requested element in memory.
    /// </summary>
    public bool TestRot { get; init; }

    /// <summary>The options for operations that this node coordinates itself.</summary>
    internal EngineOptions Engine =>
        new(this, GatewaySlots + RepairQueue.SlotsFor(this), Limits.ScanAnswerBytes, Self.Index);

    /// <summary>Throws <see cref="ArgumentOutOfRangeException"/> if an option is out of range.</summary>
    internal void Validate()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(GatewaySlots, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(FillsInFlight, 1);
        ArgumentOutOfRangeException.ThrowIfNegative(WidensInFlight);
        ArgumentOutOfRangeException.ThrowIfLessThan(WidensPerSecond, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(RebuildBytesPerSecond, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(RebuildKeysPerPage, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(RebuildPagesAtOnce, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(CheckpointBytesPerTick, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(Self.Index, Nodes);
    }

    /// <summary>
    /// Returns a copy of the options with the named bug injected, or with no bug if the name is null. For tests only;
    /// see docs/design/simulation.md.
    /// </summary>
    public EccOptions WithPlant(string? name) => this with { Mutants = EccPlants.Parse(name) };
}

/// <summary>The options of an ECC client. The <see cref="EccClientCore"/> constructor validates them.</summary>
public sealed record EccClientOptions : EccSettings
{
    /// <summary>The number of operation slots. Slots are numbered from 0.</summary>
    public int MaxInFlight { get; init; } = 4096;

    internal EngineOptions Engine => new(this, MaxInFlight, long.MaxValue);

    /// <summary>
    /// Returns a copy of the options with the named bug injected, or with no bug if the name is null. For tests only;
    /// see docs/design/simulation.md.
    /// </summary>
    public EccClientOptions WithPlant(string? name) => this with { Mutants = EccPlants.Parse(name) };
}
