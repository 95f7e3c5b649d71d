using System.Text.Json.Serialization;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// <c>summary.json</c>: what a run found. Numbers are in base units; absent metrics are null.
/// </summary>
public sealed record Summary
{
    public string Schema { get; init; } = "testbed.summary/1";

    public required string RunId { get; init; }

    /// <summary>False when the run was interrupted.</summary>
    public required bool Complete { get; init; }

    public required VerdictKind Verdict { get; init; }

    /// <summary>One sentence that says why.</summary>
    public required string VerdictReason { get; init; }

    public required int ExitCode { get; init; }

    /// <summary>What decided the verdict, the gravest cause first; empty for a plain VALID.</summary>
    public IReadOnlyList<Cause> Causes { get => field ?? EarlierCauses.Of(this); init; }

    /// <summary>How each promise, planned fault and replica ended; empty in runs of earlier releases.</summary>
    public IReadOnlyList<Judgement> Judgements { get => field ?? []; init; }

    /// <summary>What the run was to keep, and what became of it.</summary>
    public IReadOnlyList<ThresholdFinding> Limits { get => field ?? []; init; }

    public required long MeasuredNs { get; init; }

    /// <summary>Boundaries of the phases, in order.</summary>
    public required IReadOnlyList<PhaseSpan> Phases { get; init; }

    /// <summary>Metrics per phase and operation; phase "measured" covers all after warm-up.</summary>
    public required IReadOnlyList<OperationSummary> Operations { get; init; }

    /// <summary>
    /// Time without answers per phase and over phase "measured"; null in runs of earlier releases.
    /// </summary>
    public IReadOnlyList<DowntimeMetrics>? Downtime { get; init; }

    /// <summary>Schedule lag p99 in ns; null for closed loop.</summary>
    public long? ScheduleLagP99Ns { get; init; }

    /// <summary>Operations attempted over operations offered; null for closed loop.</summary>
    public double? AttemptedShare { get; init; }

    /// <summary>Transactions aborted over those offered in the measured time; null in runs without any.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public double? AbortRate => Operations.Where(o => o.Phase == PhaseNames.Measured).ToList() is var measured
        && measured.Exists(o => OperationNames.Find(o.Operation) == OperationType.Append)
            ? (double)measured.Sum(o => o.Aborted) / Math.Max(1, measured.Sum(o => o.Offered)) : null;

    /// <summary>Only of a run with the workload or the promise of a cache.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public CacheMetrics? Cache { get; init; }

    public required CheckMetrics Check { get; init; }

    /// <summary>What became of each promise, made or not; empty in runs of earlier releases, as is staleness.</summary>
    public IReadOnlyList<PromiseFinding> Promises { get => field ?? []; init; }

    public IReadOnlyList<StalenessRow> Staleness { get => field ?? []; init; }

    /// <summary>Only of a run with transactions.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IsolationFinding? Isolation { get; init; }

    /// <summary>
    /// How much of what was written could be read in the end; null when the run did not get so far.
    /// </summary>
    public ReadBackMetrics? ReadBack { get; init; }

    /// <summary>Null when the run did not get so far, and in runs of earlier releases.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ReplicaComparison? Replicas { get; init; }

    public required ByteMetrics Bytes { get; init; }

    /// <summary>Null where nothing was measured, and in runs of earlier releases.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public InstrumentMetrics? Instrument { get; init; }

    /// <summary>Why CPU time and memory may leave out a part of the store or its client; null: they do not.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? IncompleteResources { get; init; }

    /// <summary>Null: not measured.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DisturbanceMetrics? Disturbance { get; init; }

    [JsonIgnore]
    public bool IsDisturbed => Disturbance is { Spans.Count: > 0 };

    /// <summary>Null: the run did not take turns with others.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SliceMetrics? Slices { get; init; }

    /// <summary>Null where the run started no nodes, and before 0.4.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Footprint? Footprint { get; init; }

    /// <summary>Memory of all nodes at the end; null when they were not asked.</summary>
    public MemoryMetrics? Memory { get; init; }

    /// <summary>
    /// Bytes sent while nothing but one kind of operation went on; null when no such phase ended.
    /// </summary>
    public IReadOnlyList<TrafficMetrics>? Traffic { get; init; }

    public required IReadOnlyList<FaultMetrics> Faults { get; init; }

    /// <summary>The gravest first; null: no fault harmed data, and no node stopped by itself under one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Reaction>? Reactions { get; init; }

    /// <summary>What clients got while most nodes were away; null: none was, or the run is older.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public WhileDownMetrics? WhileDown { get; init; }

    /// <summary>From the first fault on; null: no fault, or no operation failed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public KeyOutageMetrics? KeyOutage { get; init; }

    /// <summary>Only of a sharded store.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public KeyAvailability? KeyAvailability { get; init; }

    /// <summary>
    /// Acknowledged writes that are certainly gone: those that answers contradict, and those declared LOST. A
    /// lower bound, for the loss of a write that was overwritten before it was read cannot be seen.
    /// </summary>
    [JsonPropertyName("lost_writes_at_least")]
    public long LostWrites => Check.LostWrites + (DeclaredLost?.LostWrites ?? 0);

    /// <summary>
    /// How many more nodes could have failed; null where nobody knows it, as in runs of earlier releases.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public BudgetMetrics? Budget { get; init; }

    /// <summary>Null where syncs were not watched: only faults of disk and power do that.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SyncMetrics? Syncs { get; init; }

    /// <summary>What became of an upgrade under load; null: there was none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UpgradeMetrics? Upgrade { get; init; }

    /// <summary>What became of each node that came back empty (ECC).</summary>
    public IReadOnlyList<RebuildMetrics> Rebuilds { get => field ?? []; init; }

    /// <summary>What the cluster had declared LOST when the run ended; null: nothing.</summary>
    public LossMetrics? DeclaredLost { get; init; }

    /// <summary>Per node: what it used and whether it came back and caught up.</summary>
    public required IReadOnlyList<NodeTotals> Nodes { get; init; }

    /// <summary>The client's own counters (rounds, hedges, retries).</summary>
    public required IReadOnlyDictionary<string, long> ClientCounters { get; init; }

    /// <summary>Things a reader must know (warnings).</summary>
    public required IReadOnlyList<string> Notes { get; init; }
}

/// <summary>
/// A phase, see <see cref="PhaseNames"/>. Times since the run's start.
/// </summary>
public sealed record PhaseSpan(string Name, long StartNs, long EndNs);

/// <summary>
/// Counts and latency of one operation in one phase. Latencies are of ok (and not found) operations only,
/// but for the offered ones at the end: those are of every operation offered, in which one that brought no
/// success takes for ever; null when that is the percentile. <see cref="LatencyPoint"/> reads them.
/// </summary>
public sealed record OperationSummary(
    string Phase, string Operation,
    long Ok, long NotFound, long Failed, long Unknown, long Corrupt, long Shed,
    double GoodputPerSecond, double? LatencyP50Us, double? LatencyP90Us, double? LatencyP99Us,
    double? LatencyP999Us, double? LatencyMaxUs, double? ServiceP50Us, double? ServiceP99Us, long Degraded,
    double? OfferedP99Us = null, double? OfferedP50Us = null, double? OfferedP90Us = null,
    double? OfferedP999Us = null, double? OfferedP95Us = null)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Aborted { get; init; }

    /// <summary>Every operation the schedule wanted, whatever became of it.</summary>
    [JsonIgnore]
    public long Offered => Answered + Failed + Unknown + Corrupt + Shed;

    /// <summary>With a value or without; these make the goodput.</summary>
    [JsonIgnore]
    public long Succeeded => Ok + NotFound;

    /// <summary>These have a latency.</summary>
    [JsonIgnore]
    public long Answered => Succeeded + Aborted;
}

/// <summary>
/// How long reads, writes, and either of them got no answer in a phase, see <see cref="DowntimeMeter"/>.
/// </summary>
public sealed record DowntimeMetrics(string Phase, long ReadNs, long WriteNs, long EitherNs);

/// <summary>
/// Keys that were ever written, by whether the read of all keys after the last fault was healed got an
/// answer.
/// </summary>
public sealed record ReadBackMetrics(long AnsweredKeys, long UnansweredKeys)
{
    /// <summary>When that read began; null in runs of earlier releases.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? FromNs { get; init; }
}

/// <summary>
/// The checker's counts. Indefinite* are unknown writes that a later read saw, or never saw.
/// </summary>
public sealed record CheckMetrics(
    string Result, long Operations, long Keys, long AcknowledgedWrites, long LostWrites, long StaleReads,
    long CorruptReads, long IndefiniteWrites, long IndefiniteSeen, double CheckSeconds,
    string? Counterexample)
{
    /// <summary>Not among the lost: nobody ever saw them, while an older value was read after them.</summary>
    public long? SuspectWrites { get; init; }

    /// <summary>Others that no read returned: their loss would not show. Runs of 0.1.0 have neither count.</summary>
    public long? UnreadWrites { get; init; }

    /// <summary>Keys that were written more than once; null in runs of earlier releases.</summary>
    public long? RewrittenKeys { get; init; }

    /// <summary>The reads that were judged under the promise of a cache; null: misses were judged too.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Hits { get; init; }

    [JsonIgnore]
    public bool AllowsMisses => Hits is not null;

    /// <summary>Every key was written once and read, so the lost writes are no mere lower bound.</summary>
    [JsonIgnore]
    public bool IsLossExact => this is { RewrittenKeys: 0, UnreadWrites: 0, SuspectWrites: 0 };
}

/// <summary>
/// Bytes at the end of the run, summed over nodes, and moved during the measured time. Sent per operation
/// counts clients and nodes: an ECC client spreads what a Raft leader spreads, so nodes alone would flatter
/// ECC. Null is what nodes do not tell.
/// </summary>
public sealed record ByteMetrics(
    long LogicalBytes, long? StoredPayloadBytes, long? StoredTotalBytes, double? StoredPerLogical,
    double? TheoryStoredPerLogical, long? ClientSentBytes, long? NodeSentBytes, long? NodeReceivedBytes,
    double? SentPerOperation, double? CpuMicrosPerOperation)
{
    /// <summary>Values, or their elements, per logical byte.</summary>
    [JsonIgnore]
    public double? PayloadPerLogical => LogicalBytes > 0 ? (double?)StoredPayloadBytes / LogicalBytes : null;

    /// <summary>The same with keys and metadata.</summary>
    [JsonIgnore]
    public double? TotalPerLogical => LogicalBytes > 0 ? (double?)StoredTotalBytes / LogicalBytes : null;
}

/// <summary>
/// Memory of all nodes after the final read, summed, garbage collected. Empty* is the same of the same nodes
/// before the first record. Log is what a node's core holds of its log in memory, free room included; null
/// where it holds none. Null where a node did not tell.
/// </summary>
public sealed record MemoryMetrics(
    long? StoreTotalBytes, long? LogAllocatedBytes, long? GcHeapBytes, long? EmptyGcHeapBytes, long? RssBytes,
    long? EmptyRssBytes);

/// <summary>
/// Bytes on sockets while one phase did nothing but one operation: "load" puts every record, "final-read"
/// gets every key, both with many in flight.
/// </summary>
public sealed record TrafficMetrics(
    string Phase, string Operation, long Operations, long ClientSentBytes, long NodeSentBytes);

/// <summary>
/// Availability numbers of one fault. Applied, healed and caught up are times in ns since the run's start,
/// the others lengths of time in ns: first success and full recovery from the moment it was applied,
/// unavailable as the sum of windows without success. Null when it never happened. By snapshot: a Raft node
/// whose process began anew caught up by another's snapshot, not by entries alone.
/// </summary>
public sealed record FaultMetrics(
    int Id, string Kind, string Node, long? AppliedNs, long? HealedNs, long? DetectNs,
    long? UnavailableReadNs, long? UnavailableWriteNs, long? FirstSuccessNs, long? FullRecoveryNs,
    long? CaughtUpNs, long OkWhileDown, bool BySnapshot = false)
{
    /// <summary>The longest wait of the reads that met the fault's start; null before 0.4.0, or if none did.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? ReadStallNs { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? WriteStallNs { get; init; }
}

/// <summary>
/// A node that came back empty after a fault, when it was last asked. Standing is starting, recovering, ready
/// or lost; full redundancy is the time from the process's begin until the node voted in all slots, null: not
/// within the run. Rebuilt are bytes of the node's own elements, read those it received for that.
/// </summary>
public sealed record RebuildMetrics(
    int FaultId, string Node, string Standing, long SlotsReady, long Slots, long? FullRedundancyNs,
    long RebuiltBytes, long ReadBytes, double? ReadPerRebuilt);

/// <summary>
/// A cluster that says it is LOST: more nodes are empty than it survives. Keys are those of the final read,
/// which tries each once then: refused ones are given up for certain, answered ones were checked like all
/// others. Lost writes are the acknowledged ones that went with the data: all of them where no key was
/// answered, else that is not known and 0.
/// </summary>
public sealed record LossMetrics(
    int EmptyNodes, int Tolerance, long RefusedKeys, long AnsweredKeys, long LostWrites = 0);

/// <summary>One node over the measured time.</summary>
public sealed record NodeTotals(
    string Node, double? CpuSeconds, long? MaxRssBytes, long? NetworkRxBytes, long? NetworkTxBytes,
    long? DiskWriteBytes, int Restarts, bool CaughtUp, string State)
{
    private static readonly Dictionary<NodeMetric, Func<NodeTotals, double?>> Fields = new()
    {
        [NodeMetric.Cpu] = n => n.CpuSeconds,
        [NodeMetric.Rss] = n => n.MaxRssBytes,
        [NodeMetric.Received] = n => n.NetworkRxBytes,
        [NodeMetric.Sent] = n => n.NetworkTxBytes,
        [NodeMetric.DiskWritten] = n => n.DiskWriteBytes,
    };

    [JsonIgnore]
    public bool IsDown => State == NodeRow.Down;

    /// <summary>Metrics that have no field of their own, by <see cref="NodeMetric.SummaryName"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, double>? More { get; init; }

    /// <summary>Any metric of nodes; null where it is not known.</summary>
    public double? Of(NodeMetric metric) => Fields.TryGetValue(metric, out var field) ? field(this)
        : More is not null && More.TryGetValue(metric.SummaryName, out var value) ? value
        : null;

    /// <summary>True when the metric is kept in <see cref="More"/>.</summary>
    public static bool IsMore(NodeMetric metric) => metric.IsSummarised && !Fields.ContainsKey(metric);
}
