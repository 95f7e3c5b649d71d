using System.Text.Json.Serialization;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// The contents of <c>summary.json</c>: the results of a run. Numbers are in base units. Missing metrics are null.
/// </summary>
public sealed record Summary
{
    private readonly IReadOnlyList<RecoveryMetrics>? _recoveries;

    public string Schema { get; init; } = "testbed.summary/1";

    public required string RunId { get; init; }

    /// <summary>False when the run was interrupted.</summary>
    public required bool Complete { get; init; }

    public required VerdictKind Verdict { get; init; }

    /// <summary>One sentence that explains the verdict.</summary>
    public required string VerdictReason { get; init; }

    /// <summary>The part of the reason that says what the check of the history found. Null before 0.11.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? CheckReason { get; init; }

    /// <summary>The part of the reason that is about scans, if it has one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ScanReason { get; init; }

    public required int ExitCode { get; init; }

    /// <summary>The causes of the verdict, most severe first. Empty for an unqualified VALID.</summary>
    public IReadOnlyList<Cause> Causes { get => field ?? []; init; }

    /// <summary>
    /// The check result for each guarantee, planned fault and replica. Empty in runs from earlier releases.
    /// </summary>
    public IReadOnlyList<Judgement> Judgements { get => field ?? []; init; }

    /// <summary>The thresholds that the run had to meet, with their results.</summary>
    public IReadOnlyList<ThresholdFinding> Limits { get => field ?? []; init; }

    public required long MeasuredNs { get; init; }

    /// <summary>Boundaries of the phases, in order.</summary>
    public required IReadOnlyList<PhaseSpan> Phases { get; init; }

    /// <summary>Metrics per phase and operation. The phase "measured" combines all measured phases.</summary>
    public required IReadOnlyList<OperationSummary> Operations { get; init; }

    /// <summary>The figures of each stage of the load, and of the steps of its ramps. Null without stages.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<StageRow>? Stages { get; init; }

    /// <summary>The recovery from each spike of the load. Null if the load has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<SpikeMetrics>? Spikes { get; init; }

    /// <summary>The recovery from each spike and each fault of the measurement, in order.</summary>
    public IReadOnlyList<RecoveryMetrics> Recoveries { get => _recoveries ?? []; init => _recoveries = value; }

    /// <summary>False if the file had no list of recoveries, as opposed to an empty one.</summary>
    internal bool HasRecoveries => _recoveries is not null;

    /// <summary>
    /// The downtime in each phase and in the combined phase "measured". Null in runs from earlier releases.
    /// </summary>
    public IReadOnlyList<DowntimeMetrics>? Downtime { get; init; }

    /// <summary>The outages of the measurement, in order. Null in runs before 0.6.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Outage>? Outages { get; init; }

    /// <summary>The latency before, between and after the outages. Null if there was none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<CalmLatency>? OutsideOutages { get; init; }

    /// <summary>The p99 schedule lag in nanoseconds, or null for a closed-loop run.</summary>
    public long? ScheduleLagP99Ns { get; init; }

    /// <summary>The fraction of offered operations that were sent. Null for a closed loop.</summary>
    public double? AttemptedShare { get; init; }

    /// <summary>
    /// The fraction of transactions in the measurement phase that aborted. Null if the run has no transactions.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public double? AbortRate => Operations.Where(o => o.Phase == PhaseNames.Measured).ToList() is var measured
        && measured.Exists(o => OperationNames.Find(o.Operation) == OperationType.Append)
            ? (double)measured.Sum(o => o.Aborted) / Math.Max(1, measured.Sum(o => o.Offered)) : null;

    /// <summary>
    /// Cache hits and misses. Null unless the run uses a cache workload or is checked with cache semantics.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public CacheMetrics? Cache { get; init; }

    public required CheckMetrics Check { get; init; }

    /// <summary>
    /// The result for each guarantee, promised or not. Like <c>Staleness</c>, it is empty in runs from earlier
    /// releases.
    /// </summary>
    public IReadOnlyList<PromiseFinding> Promises { get => field ?? []; init; }

    public IReadOnlyList<StalenessRow> Staleness { get => field ?? []; init; }

    /// <summary>The result of the isolation check. Null if the run has no transactions.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IsolationFinding? Isolation { get; init; }

    /// <summary>The result of the final read of all written keys. Null if the run ended before that read.</summary>
    public ReadBackMetrics? ReadBack { get; init; }

    /// <summary>
    /// The result of the replica comparison. Null if the run ended before it, and in runs from earlier releases.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ReplicaComparison? Replicas { get; init; }

    public required ByteMetrics Bytes { get; init; }

    /// <summary>The harness's overhead. Null if nothing was measured, and in runs from earlier releases.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public InstrumentMetrics? Instrument { get; init; }

    /// <summary>The round trip to an attached store. Null if it was not measured.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? RoundTripNs { get; init; }

    /// <summary>The network between sites. Null if the run had none of its own.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public NetworkMetrics? Network { get; init; }

    /// <summary>The waits for the client's own connections. Null if there were none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PoolWaitMetrics? PoolWait { get; init; }

    /// <summary>Null if the run did not write over new connections.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SideWriteMetrics? FreshWrites { get; init; }

    /// <summary>The long periods in which the relay to Pods carried nothing. Null if there was none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<BlindPeriod>? Blind { get; init; }

    /// <summary>Null if the run kept no connection beside its load.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SideWriteMetrics? KeptWrites { get; init; }

    /// <summary>
    /// The reason why the CPU and memory figures may omit part of the store or its client. Null if they are complete.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? IncompleteResources { get; init; }

    /// <summary>CPU interference from outside the run, or null if it was not measured.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DisturbanceMetrics? Disturbance { get; init; }

    [JsonIgnore]
    public bool IsDisturbed => Disturbance is { Spans.Count: > 0 };

    /// <summary>Time-slicing statistics, or null if the run was not interleaved with other runs.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SliceMetrics? Slices { get; init; }

    /// <summary>The loading of the records. Null if the run loaded none, and in runs before 0.6.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LoadMetrics? Load { get; init; }

    /// <summary>Startup time and data size. Null if the run started no nodes, and in runs before 0.4.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Footprint? Footprint { get; init; }

    /// <summary>The memory usage of all nodes at the end of the run, or null if they were not queried.</summary>
    public MemoryMetrics? Memory { get; init; }

    /// <summary>The bytes sent in phases that ran a single operation type. Null if no such phase completed.</summary>
    public IReadOnlyList<TrafficMetrics>? Traffic { get; init; }

    public required IReadOnlyList<FaultMetrics> Faults { get; init; }

    /// <summary>
    /// The store's reactions to faults, most severe first. Null if no fault damaged data and no node crashed under a
    /// fault.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Reaction>? Reactions { get; init; }

    /// <summary>
    /// Client results while the largest number of nodes was down. Null if no node was down, and in older runs.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public WhileDownMetrics? WhileDown { get; init; }

    /// <summary>The longest of the <see cref="Outages"/> from the first fault on. Null without faults.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public KeyOutageMetrics? KeyOutage { get; init; }

    /// <summary>Availability by key. Null unless the store is sharded.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public KeyAvailability? KeyAvailability { get; init; }

    /// <summary>
    /// The number of acknowledged writes known to be lost, because reads contradict them or the cluster declared them
    /// LOST. This is a lower bound: a loss is undetectable if the write is overwritten before it is read.
    /// </summary>
    [JsonPropertyName("lost_writes_at_least")]
    public long LostWrites => Check.LostWrites + (DeclaredLost?.LostWrites ?? 0);

    /// <summary>How many more nodes could have failed. Null if unknown, as in runs from earlier releases.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public BudgetMetrics? Budget { get; init; }

    /// <summary>Sync statistics. Null unless syncs were monitored, which requires a disk or power fault.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SyncMetrics? Syncs { get; init; }

    /// <summary>Null if no primary was killed and no failover was asked for, and in runs before 0.8.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FailoverMetrics? Failovers { get; init; }

    /// <summary>The results of <c>--app</c>. Null without it, or if the application failed its trial.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public AppMetrics? App { get; init; }

    /// <summary>The periods with two primaries. Null if none was found, and in runs before 0.9.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<SplitBrain>? SplitBrains { get; init; }

    /// <summary>True if two primaries did harm.</summary>
    [JsonIgnore]
    public bool HasSplitBrain => SplitBrains?.Any(split => split.DidHarm) == true;

    /// <summary>Null unless the run injected faults into a user's store.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FinalState? FinalState { get; init; }

    /// <summary>The result of the rolling upgrade, or null if there was none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UpgradeMetrics? Upgrade { get; init; }

    /// <summary>The changes in the user's containers that are no nodes. Null if the run watched none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<NeighbourEvent>? Neighbours { get; init; }

    /// <summary>The rebuild progress of each ECC node that restarted without its data.</summary>
    public IReadOnlyList<RebuildMetrics> Rebuilds { get => field ?? []; init; }

    /// <summary>The data loss that the cluster had declared by the end of the run, or null if none.</summary>
    public LossMetrics? DeclaredLost { get; init; }

    /// <summary>Each node's resource usage, and whether it restarted and caught up.</summary>
    public required IReadOnlyList<NodeTotals> Nodes { get; init; }

    /// <summary>The client's own counters (rounds, hedges, retries).</summary>
    public required IReadOnlyDictionary<string, long> ClientCounters { get; init; }

    /// <summary>Warnings for the reader of the results.</summary>
    public required IReadOnlyList<string> Notes { get; init; }
}

/// <summary>The interval of one phase, relative to the start of the run. See <see cref="PhaseNames"/>.</summary>
public sealed record PhaseSpan(string Name, long StartNs, long EndNs);

/// <summary>
/// Counts and latencies of one operation type in one phase. The <c>Latency</c> fields cover only ok, not-found and
/// aborted operations. The <c>Offered</c> fields cover every offered operation and treat an unsuccessful one as
/// infinitely slow; they are null if the percentile is infinite. Read them through <see cref="LatencyPoint"/>.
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

    /// <summary>The attempts after the first ones, whether or not they were sent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Retries { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long AnsweredAfterRetry { get; init; }

    /// <summary>The requests that were sent, including retries and resends. It is 0 in runs up to 0.8.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Requests { get; init; }

    /// <summary>The requests that the client repeated by itself, as after a redirect or a failover.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Resends { get; init; }

    /// <summary>The first attempts and retries that ended in the client without being sent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Unsent { get; init; }

    /// <summary>The operations that failed only because the client shed them or had no free connection.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long HeldBack { get; init; }

    /// <summary>The first attempts and retries that were sent.</summary>
    [JsonIgnore]
    public long Attempts => Offered - Shed + Retries - Unsent;

    /// <summary>The mean latency. Null if no operation was answered, and in runs before 0.6.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public double? LatencyMeanUs { get; init; }

    /// <summary>The mean time from the actual start, which YCSB reports as <c>AverageLatency</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public double? ServiceMeanUs { get; init; }

    /// <summary>The number of scheduled operations, regardless of outcome.</summary>
    [JsonIgnore]
    public long Offered => Answered + Failed + Unknown + Corrupt + Shed;

    /// <summary>The number of operations that count toward goodput, whether or not they found a value.</summary>
    [JsonIgnore]
    public long Succeeded => Ok + NotFound;

    /// <summary>The number of operations that the latency percentiles cover.</summary>
    [JsonIgnore]
    public long Answered => Succeeded + Aborted;
}

/// <summary>The downtime in one phase for reads, for writes, and for either. See <see cref="DowntimeMeter"/>.</summary>
public sealed record DowntimeMetrics(string Phase, long ReadNs, long WriteNs, long EitherNs);

/// <summary>
/// The result of the final read, which reads every written key after the last fault is healed: how many keys got a
/// response and how many did not.
/// </summary>
public sealed record ReadBackMetrics(long AnsweredKeys, long UnansweredKeys)
{
    /// <summary>The start time of the final read. Null in runs from earlier releases.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? FromNs { get; init; }
}

/// <summary>
/// The checker's counts. <c>IndefiniteWrites</c> is the number of writes with an unknown outcome, and
/// <c>IndefiniteSeen</c> is the number of those writes that a read later observed.
/// </summary>
public sealed record CheckMetrics(
    string Result, long Operations, long Keys, long AcknowledgedWrites, long LostWrites, long StaleReads,
    long CorruptReads, long IndefiniteWrites, long IndefiniteSeen, double CheckSeconds,
    string? Counterexample)
{
    /// <summary>
    /// The number of acknowledged writes that were never observed and were followed by a read of an older value. These
    /// writes are not counted as lost.
    /// </summary>
    public long? SuspectWrites { get; init; }

    /// <summary>
    /// The number of acknowledged writes, excluding <c>SuspectWrites</c>, that no read observed, so their loss would go
    /// undetected. Release 0.1.0 recorded neither count.
    /// </summary>
    public long? UnreadWrites { get; init; }

    /// <summary>The number of keys written more than once. Null in runs from earlier releases.</summary>
    public long? RewrittenKeys { get; init; }

    /// <summary>The number of keys of a data set on which another writer's value could hide a lost write.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long ContestedKeys { get; init; }

    /// <summary>The counts for scans, which the other counts omit. Null if the history has no scans.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ScanMetrics? Scans { get; init; }

    /// <summary>The number of cache hits checked. Null unless the history was checked with cache semantics.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Hits { get; init; }

    [JsonIgnore]
    public bool AllowsMisses => Hits is not null;

    /// <summary>True if every key was written once and then read, so the count of lost writes is exact.</summary>
    [JsonIgnore]
    public bool IsLossExact => this is { RewrittenKeys: 0, UnreadWrites: 0, SuspectWrites: 0, ContestedKeys: 0 };
}

/// <summary>
/// Bytes stored on all nodes at the end of the run, and bytes transferred during the measurement phase.
/// <c>SentPerOperation</c> includes both clients and nodes: in ECC the client distributes the data, whereas in Raft the
/// leader does, so counting only nodes would favor ECC. A value is null if the nodes do not report it.
/// </summary>
public sealed record ByteMetrics(
    long LogicalBytes, long? StoredPayloadBytes, long? StoredTotalBytes, double? StoredPerLogical,
    double? TheoryStoredPerLogical, long? ClientSentBytes, long? NodeSentBytes, long? NodeReceivedBytes,
    double? SentPerOperation, double? CpuMicrosPerOperation)
{
    /// <summary>
    /// The highest <c>StoredPerLogical</c> since the measurement began. Null if the nodes held data before the run, and
    /// in runs from earlier releases.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public double? PeakStoredPerLogical { get; init; }

    /// <summary>Stored bytes of values or coded elements per logical byte.</summary>
    [JsonIgnore]
    public double? PayloadPerLogical => LogicalBytes > 0 ? (double?)StoredPayloadBytes / LogicalBytes : null;

    /// <summary>Stored bytes per logical byte, including keys and metadata.</summary>
    [JsonIgnore]
    public double? TotalPerLogical => LogicalBytes > 0 ? (double?)StoredTotalBytes / LogicalBytes : null;
}

/// <summary>
/// Memory usage summed over all nodes, after the final read and a garbage collection. The <c>Empty</c> fields are
/// measured before the first record is loaded. <c>LogAllocatedBytes</c> is the size of the in-memory log, including
/// unused capacity, or null if there is no such log. A value is also null if a node did not report it.
/// </summary>
public sealed record MemoryMetrics(
    long? StoreTotalBytes, long? LogAllocatedBytes, long? GcHeapBytes, long? EmptyGcHeapBytes, long? RssBytes,
    long? EmptyRssBytes);

/// <summary>
/// Socket traffic during a phase with a single operation type: "load" writes every record and "final-read" reads every
/// key. Both keep many requests in flight.
/// </summary>
public sealed record TrafficMetrics(
    string Phase, string Operation, long Operations, long ClientSentBytes, long NodeSentBytes)
{
    /// <summary>The bytes that crossed sites. Null if the run had no network of its own.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? CrossSiteBytes { get; init; }
}

/// <summary>
/// Availability metrics for one fault, in ns. <c>AppliedNs</c>, <c>HealedNs</c> and <c>CaughtUpNs</c> are relative to
/// the start of the run. <c>FirstSuccessNs</c> and <c>FullRecoveryNs</c> are relative to <c>AppliedNs</c>. The
/// <c>Unavailable</c> fields sum the outages attributed to the fault. A time is null if the event never happened.
/// <c>BySnapshot</c> is true if a restarted Raft node caught up from a peer's snapshot rather than from log entries
/// alone.
/// </summary>
public sealed record FaultMetrics(
    int Id, string Kind, string Node, long? AppliedNs, long? HealedNs, long? DetectNs,
    long? UnavailableReadNs, long? UnavailableWriteNs, long? FirstSuccessNs, long? FullRecoveryNs,
    long? CaughtUpNs, long OkWhileDown, bool BySnapshot = false)
{
    /// <summary>
    /// The failover time of reads: the length of the outage that began with the fault, or else the longest wait of a
    /// read that met the fault. Null if none did, and in runs before 0.4.0.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? ReadStallNs { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? WriteStallNs { get; init; }

    /// <summary>The stall at the fault: the longer of the read and the write stall, as far as they are known.</summary>
    [JsonIgnore]
    public long? StallNs => new[] { ReadStallNs, WriteStallNs }.Max();

    /// <summary>
    /// The fault's deviation from its schedule. Null if it ran as scheduled, and in runs before 0.5.0.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlanDeviation? Deviation { get; init; }
}

/// <summary>
/// The last reported progress of a node that restarted without its data. <c>Standing</c> is its state: starting,
/// recovering, ready or lost. <c>FullRedundancyNs</c> is the time from process start until the node voted in all slots,
/// or null if the run ended first. <c>RebuiltBytes</c> is the size of the rebuilt elements, and <c>ReadBytes</c> is the
/// amount received to rebuild them.
/// </summary>
public sealed record RebuildMetrics(
    int FaultId, string Node, string Standing, long SlotsReady, long Slots, long? FullRedundancyNs,
    long RebuiltBytes, long ReadBytes, double? ReadPerRebuilt);

/// <summary>
/// Describes a cluster that declared itself LOST because more nodes lost their data than it can tolerate. The final
/// read then tries each key once. Keys whose read is rejected are definitely lost, and the others are checked as usual.
/// If no key could be read, <c>LostWrites</c> counts all acknowledged writes; otherwise the number is unknown and is
/// recorded as 0.
/// </summary>
public sealed record LossMetrics(
    int EmptyNodes, int Tolerance, long RefusedKeys, long AnsweredKeys, long LostWrites = 0);

/// <summary>One node's totals for the measurement phase.</summary>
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

    /// <summary>
    /// Additional metrics without a dedicated property, keyed by <see cref="NodeMetric.SummaryName"/>.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, double>? More { get; init; }

    /// <summary>Returns this node's value for a metric, or null if it is unknown.</summary>
    public double? Of(NodeMetric metric) => Fields.TryGetValue(metric, out var field) ? field(this)
        : More is not null && More.TryGetValue(metric.SummaryName, out var value) ? value
        : null;

    /// <summary>True when the metric is kept in <see cref="More"/>.</summary>
    public static bool IsMore(NodeMetric metric) => metric.IsSummarised && !Fields.ContainsKey(metric);
}
