using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>The bytes that clients and nodes write to their sockets for one operation.</summary>
internal readonly record struct SentBounds(Bounds ByClients, Bounds ByNodes)
{
    public Bounds Total => ByClients + ByNodes;
}

/// <summary>
/// Predicts the bytes that a healthy cluster stores and sends, from its geometry and the sizes of messages and records.
/// Results that depend on load are bounds. The lower bound assumes unlimited batching of messages into frames, entries
/// into appends, and reads into rounds. The upper bound assumes one frame per message. Hellos, idle heartbeats,
/// digests, HTTP/2 flow control and monitoring responses are excluded.
/// </summary>
internal sealed record BytePrediction
{
    /// <summary>The length of a YCSB key: "user" plus a hash that usually has 19 digits.</summary>
    public const int DefaultKeyBytes = 23;

    /// <summary>ECC replicates values up to this size, because coding them saves no space.</summary>
    public const int TinyValueBytes = 64;

    /// <summary>The redundancy scheme: erasure coding for ECC, or leader-based replication for Raft.</summary>
    public required Redundancy Redundancy { get; init; }

    public required int Nodes { get; init; }

    /// <summary>The number of data elements (k) in the erasure code. Not used for Raft.</summary>
    public required int DataElements { get; init; }

    public int KeyBytes { get; init; } = DefaultKeyBytes;

    /// <summary>True if Raft leaders serve reads under a lease, without a heartbeat round.</summary>
    public bool LeaseReads { get; init; }

    /// <summary>True if ECC always uses k data elements, even for tiny values.</summary>
    public bool IsFixedWidth { get; init; }

    /// <summary>
    /// The number of followers that a leader contacts to confirm a read. With the leader, they form a majority.
    /// </summary>
    public int AskedFollowers => Nodes / 2;

    /// <summary>The size of an ECC quorum.</summary>
    private int Quorum => Nodes - Math.Min(Nodes - DataElements, (Nodes - 1) / 2);

    public static BytePrediction Of(Manifest manifest) => new()
    {
        Redundancy = manifest.SystemFacts.Redundancy,
        Nodes = manifest.Nodes,
        DataElements = manifest.DataElements,
        KeyBytes = DefaultKeyBytes + (manifest.Options.GetValueOrDefault("key_prefix")?.Length ?? 0),
        LeaseReads = manifest.Options.GetValueOrDefault("reads") == "lease",
        IsFixedWidth = manifest.Options.GetValueOrDefault("width") == "fixed",
    };

    /// <summary>Returns the run's value size, or null if sizes vary, in which case nothing is predicted.</summary>
    public static int? ValueBytes(Manifest manifest) => PerByteMetrics.ValueBytes(manifest);

    /// <summary>
    /// Returns the payload bytes stored across all n nodes for one value: n copies, or n coded elements with their
    /// checksum prefixes.
    /// </summary>
    public double StoredPayload(int valueBytes) => Redundancy == Redundancy.ErasureCoding
        ? Nodes * (double)(WireBytes.ElementPrefix + ElementBytes(valueBytes))
        : Nodes * (double)valueBytes;

    /// <summary>
    /// Returns the total bytes stored on all nodes for one value. The Raft log adds nothing in the long run, because an
    /// entry is dropped from memory once every member has it.
    /// </summary>
    public double StoredTotal(int valueBytes) => Nodes * (Redundancy == Redundancy.ErasureCoding
        ? RecordBytes.Element(KeyBytes, ElementBytes(valueBytes), valueBytes)
        : RecordBytes.Replica(KeyBytes, valueBytes));

    public SentBounds Put(int valueBytes) =>
        Redundancy == Redundancy.ErasureCoding ? EccPut(valueBytes) : RaftPut(valueBytes);

    public SentBounds Get(int valueBytes) =>
        Redundancy == Redundancy.ErasureCoding ? EccGet(valueBytes) : RaftGet(valueBytes);

    /// <summary>
    /// Returns the smallest value size at which this strategy sends fewer bytes per put than the other, comparing the
    /// bound selected by <c>end</c>. Returns null if there is no such size up to 1 MiB.
    /// </summary>
    public int? SendsLessPerPutFrom(BytePrediction other, Func<Bounds, double> end)
    {
        const int largest = 1 << 20;
        bool IsLess(int v) => end(Put(v).Total) < end(other.Put(v).Total);
        if (!IsLess(largest))
        {
            return null;
        }

        (int low, int high) = (TinyValueBytes, largest);
        while (low + 1 < high)
        {
            int middle = (low + high) / 2;
            (low, high) = IsLess(middle) ? (low, middle) : (middle, high);
        }

        return high;
    }

    private int Width(int valueBytes) => valueBytes <= TinyValueBytes && !IsFixedWidth ? 1 : DataElements;

    private int ElementBytes(int valueBytes) => (valueBytes + Width(valueBytes) - 1) / Width(valueBytes);

    /// <summary>
    /// Predicts an ECC put, which takes two rounds to all nodes: a pre-write that carries a coded element, and a
    /// finalise request that does not.
    /// </summary>
    private SentBounds EccPut(int valueBytes) => new(
        Flow(Nodes, WireBytes.PreWrite(KeyBytes, ElementBytes(valueBytes)))
            + Flow(Nodes, WireBytes.Finalize(KeyBytes)),
        Flow(Nodes, WireBytes.PreWriteAck) + Flow(Nodes, WireBytes.EccReply));

    /// <summary>
    /// Predicts an ECC get: one round to a quorum, in which one node per data element returns an element.
    /// </summary>
    private SentBounds EccGet(int valueBytes)
    {
        int width = Width(valueBytes);
        return new SentBounds(
            Flow(Quorum, WireBytes.Read(KeyBytes)),
            Flow(width, WireBytes.ReadReply(ElementBytes(valueBytes)))
                + Flow(Quorum - width, WireBytes.EccReply));
    }

    /// <summary>
    /// Predicts a Raft put: client to leader, then leader to each follower. Several entries may share an append and its
    /// reply.
    /// </summary>
    private SentBounds RaftPut(int valueBytes)
    {
        int entry = WireBytes.Entry(KeyBytes, valueBytes);
        int followers = Nodes - 1;
        Bounds appends = new(
            followers * (double)entry,
            followers * (double)(WireBytes.Alone(WireBytes.AppendHead + entry)
                + WireBytes.Alone(WireBytes.AppendReply)));
        return new SentBounds(
            Flow(1, WireBytes.Request(KeyBytes, valueBytes, isWrite: true)),
            appends + Flow(1, WireBytes.Reply(0)));
    }

    /// <summary>
    /// Predicts a Raft get: client to leader and back, plus a heartbeat round that several reads may share.
    /// </summary>
    private SentBounds RaftGet(int valueBytes)
    {
        double round = LeaseReads ? 0 : AskedFollowers
            * (double)(WireBytes.Alone(WireBytes.Heartbeat) + WireBytes.Alone(WireBytes.HeartbeatReply));
        return new SentBounds(
            Flow(1, WireBytes.Request(KeyBytes, 0, isWrite: false)),
            Flow(1, WireBytes.Reply(valueBytes)) + new Bounds(0, round));
    }

    /// <summary>Returns the bytes for equal-sized messages, ranging from fully batched to one frame each.</summary>
    private static Bounds Flow(int count, int messageBytes) => new(
        count * (double)(WireBytes.LengthPrefix + messageBytes),
        count * (double)WireBytes.Alone(messageBytes));
}
