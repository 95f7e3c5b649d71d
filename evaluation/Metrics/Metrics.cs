using System.Globalization;
using Testbed.Judging;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>
/// The catalog of metrics, which thresholds, <c>--fail-on</c>, <c>--allow</c>, comparisons, sweeps and trends read.
/// </summary>
internal static class Metrics
{
    /// <summary>
    /// Node plus client CPU, because one design may do work in the client that another does in the nodes.
    /// </summary>
    public const string TotalCpu = "total_cpu_us_per_op";

    public const string NodeCpu = "cpu_us_per_op";
    public const string Goodput = "goodput_per_s";
    public const string HitRatio = "hit_ratio";
    public const string Memory = "nodes_rss_bytes";
    public const string Sent = "sent_bytes_per_op";
    public const string CrossSite = "cross_site_bytes_per_op";
    public const string NotOk = "not_ok_share";
    public const string StoredPayload = "stored_payload_per_logical";
    public const string StoredTotal = "stored_total_per_logical";

    /// <summary>The growth of the nodes' resident memory since they were empty.</summary>
    public const string DataMemory = "rss_over_empty_bytes";

    /// <summary>The target precision for CPU time, goodput and medians.</summary>
    public const double SteadyPrecision = 0.05;

    public const double TailPrecision = 0.2;

    /// <summary>Client CPU. It is always shown next to node CPU, but decides only a gate of two clients.</summary>
    public const string GeneratorCpu = "generator_cpu_us_per_op";

    /// <summary>The busiest node limits the throughput if each node has its own CPUs.</summary>
    public const string BusiestNodeCpu = "busiest_node_cpu_us_per_op";

    /// <summary>Node CPU is the least noisy metric, so this weight gives it about half of alpha.</summary>
    private const double NodeCpuAlphaWeight = 5;

    private const string Silence =
        "how long reads, writes, or either got no response, summed over the listed outages";

    /// <summary>
    /// The names of the primary metrics, from least to most noisy. The latencies are those of the workload's most
    /// frequent read and write.
    /// </summary>
    public static IReadOnlyList<string> Deciding { get; } =
        ["cpu", "node-cpu", "goodput", "read-p50", "read-p99", "write-p50", "write-p99", "hit-ratio"];

    /// <summary>
    /// All metrics. Gate checks come first, so looking up <c>failed</c> or <c>recovery</c> finds the check, not the
    /// threshold metric of the same name.
    /// </summary>
    public static IReadOnlyList<Metric> All { get; } =
    [
        .. GateChecks.All,
        Lower(TotalCpu, "CPU per operation", TotalCpuMicros, Units.Micros)
            with { Name = "cpu", Topic = "CPU time", IsOfProcesses = true, Follows = ["node-cpu"] },
        Compared(NodeCpu, "node CPU per operation", Units.Micros, Whole(
            "node_cpu_us_per_op", "CPU time of all nodes per operation", ThresholdUnit.Micros, MetricSource.Host,
            run => run.Bytes.CpuMicrosPerOperation))
            with { Name = "node-cpu", Topic = "CPU time", IsOfProcesses = true, AlphaWeight = NodeCpuAlphaWeight },
        Lower(BusiestNodeCpu, "busiest node's CPU per op", BusiestNodeCpuMicros, Units.Micros)
            with { IsOfProcesses = true },
        Lower(GeneratorCpu, "client CPU per operation", f =>
            f.Run.Summary.Instrument?.CpuMicrosPerOperation, Units.Micros)
            with { Name = MetricOptions.ClientCpu, Topic = "client CPU time", IsOfProcesses = true, Follows = ["cpu"] },
        Compared(Sent, "bytes sent per operation", Units.Bytes, Whole(
            Sent, "bytes that clients and nodes sent per operation", ThresholdUnit.Bytes,
            MetricSource.Store, run => run.Bytes.SentPerOperation)),
        Compared(CrossSite, "bytes between sites per op", Units.Bytes, Whole(
            CrossSite, "bytes that crossed sites per operation, before the first fault", ThresholdUnit.Bytes,
            MetricSource.Network, run => run.Network?.CrossSiteBytesPerOperation)),
        Limited(Whole(
            "stored_per_byte", "bytes stored on all nodes per byte of value data", ThresholdUnit.Ratio,
            MetricSource.Store, run => run.Bytes.StoredPerLogical)),
        Lower(StoredPayload, "stored / logical, payload", f =>
            f.Run.Summary.Bytes.PayloadPerLogical, Units.Times) with { IsCounted = true },
        Lower(StoredTotal, "stored per data byte", f =>
            f.Run.Summary.Bytes.TotalPerLogical, Units.Times) with { IsCounted = true },
        Lower(Memory, "memory of all nodes", NodesRssBytes, Units.Bytes) with { IsOfProcesses = true },
        Lower("stored_and_log_bytes", "stores and log in memory", PerByteMetrics.StoredAndLogBytes, Units.Bytes),
        Lower("heap_over_empty_bytes", "heap over empty nodes", PerByteMetrics.HeapOverEmptyBytes, Units.Bytes),
        Lower(DataMemory, "memory for the data", PerByteMetrics.RssOverEmptyBytes, Units.Bytes),
        .. PerByteMetrics.All,
        .. NodeMetric.All.Where(metric => metric.IsSummarised).Select(OfNodes),
        Compared(Goodput, "goodput", Units.Rate,
            new("goodput", "answered operations per second, excluding aborts", ThresholdUnit.Rate, PhaseValues.Goodput),
            appliesTo: f => f.Total.Count > 0) with { Name = "goodput", Direction = Direction.HigherIsBetter },
        Compared(HitRatio, "hit ratio", CacheText.Ratio,
            new(HitRatio, "share of the answered reads that found a value",
                ThresholdUnit.Share with { Example = "90%" }, PhaseValues.HitRatio)
                { Thing = "read", IsAbout = CacheMetrics.IsLookup },
            appliesTo: f => f.Run.Summary.Cache is not null) with { Direction = Direction.HigherIsBetter },
        .. LatencyPoint.All.Select(point => Limited(Slowest("read", OperationNames.IsRead, point))),
        .. LatencyPoint.All.Select(point =>
            Limited(Slowest("write", OperationNames.IsWrite, point) with { Also = [$"write.{point.Name}"] })),
        .. OperationWords.Sorted(Enum.GetValues<OperationType>().Select(OperationNames.Of)).SelectMany(Latencies),
        Lower("read_stall_us", "longest read stall", f => f.ReadStallNs / 1e3, Units.Micros)
            with { IsOfFaults = true, StallNanos = fault => fault.ReadStallNs },
        Lower("write_stall_us", "longest write stall", f => f.WriteStallNs / 1e3, Units.Micros)
            with { IsOfFaults = true, StallNanos = fault => fault.WriteStallNs },
        Limited(new("outage", "the longest outage, or the longest time for which writes were down at a failover",
            ThresholdUnit.Time, (run, _) => PhaseValues.WorstOutage(run)) { HasPhases = false, IsOfIncidents = true }),
        Limited(new("time_to_recover", "the longest time until goodput and latency were normal, from the end of a spike or "
            + "the start of a fault", ThresholdUnit.Time, (run, _) => PhaseValues.Recovery(run))
            { Also = ["recovery"], HasPhases = false, IsOfIncidents = true, Source = MetricSource.Incident }),
        Down(thing: null, _ => true, down => down.EitherNs),
        Down("read", OperationNames.IsRead, down => down.ReadNs),
        Down("write", OperationNames.IsWrite, down => down.WriteNs),
        Lower(NotOk, "operations not ok", PhaseValues.NotOkShare, Units.Percent),
        Limited(new("failed", "share of operations that definitely had no effect", ThresholdUnit.Share,
            (run, phase) => PhaseValues.Part(run, phase, "failed operations", o => o.Failed))),
        Limited(new("unknown", "share of operations whose outcome is unknown", ThresholdUnit.Share,
            (run, phase) => PhaseValues.Part(run, phase, "unknown operations", o => o.Unknown))),
        Compared("abort_rate", "transactions aborted", Units.Percent,
            new("aborted", "share of transactions rolled back because of a conflict", ThresholdUnit.Share,
                (run, phase) => PhaseValues.Part(run, phase, "aborted transactions", o => o.Aborted))
            {
                Thing = "transaction", IsAbout = name => OperationNames.Find(name) == OperationType.Append,
            },
            appliesTo: f => f.Run.Summary.AbortRate is not null),
        Limited(new("lost", "share of acknowledged writes that are lost, or after which reads saw only an older "
            + "value; a lower bound", ThresholdUnit.Share, (run, _) => PhaseValues.Lost(run))
            { HasPhases = false, IsOfIncidents = true }),
        Limited(AppLimits.Outage), Limited(AppLimits.Lost),
        Limited(Whole(
            "keys_unavailable", "share of a sharded store's keys that failed, in the worst second", ThresholdUnit.Share,
            MetricSource.Shards, run => 1 - run.KeyAvailability?.LowestShare) with { IsOfIncidents = true }),
        Limited(new("staleness.share", "share of reads that returned an already overwritten value", ThresholdUnit.Share,
            (run, phase) => PhaseValues.Stale(run, phase, "the share of stale reads", row => row.StaleShare))),
        Age("p50", row => row.AgeP50Ns), Age("p99", row => row.AgeP99Ns), Age("max", row => row.AgeMaxNs),
    ];

    /// <summary>Finds a metric by any of its normalized names, or returns null.</summary>
    public static Metric? Find(string name) => All.FirstOrDefault(metric => metric.Names.Contains(name));

    public static Metric Get(string key) => All.First(metric => metric.Key == key);

    /// <summary>
    /// Returns the metrics for which at least one run has a value: those of stages, primary metrics, then exact counts.
    /// </summary>
    /// <param name="rules">Adds the metrics that these rules name, if comparisons do not show them anyway.</param>
    public static IReadOnlyList<Metric> For(IReadOnlyList<RunAnalysis> runs, params IReadOnlyList<FailRule> rules)
    {
        string? read = Main(runs, OperationNames.IsRead);
        string? write = Main(runs, OperationNames.IsWrite);
        string[] keys =
        [
            TotalCpu, NodeCpu, Goodput, $"{read}_latency_p50_us", $"{read}_latency_p99_us",
            $"{write}_latency_p50_us", $"{write}_latency_p99_us", HitRatio,
        ];
        Metric?[] named = [.. rules.Select(rule => rule.Metric).Except(Deciding).Select(Find)];
        return
        [
            .. StageFigures.For(runs).Where(metric => runs.Any(run => metric.Value(run) is not null)),
            .. from metric in All
               where metric.Check is null && (metric.IsCompared || named.Contains(metric))
               where runs.Any(run => metric.Value(run) is not null)
               orderby PlaceOf(metric)
               select Ranked(metric),
        ];

        int PlaceOf(Metric metric)
        {
            int place = Array.IndexOf(keys, metric.Key is BusiestNodeCpu or GeneratorCpu ? NodeCpu : metric.Key);
            return place >= 0 ? place : keys.Length + (metric.IsCounted ? 0 : 1);
        }

        Metric Ranked(Metric metric) => !keys.Contains(metric.Key) ? metric : metric with
        {
            IsPrimary = true,
            Name = Deciding[PlaceOf(metric)],
            Alias = metric.Latency is null ? null : $"{Deciding[PlaceOf(metric)]}_us",
            Precision = metric.Latency?.Point == LatencyPoint.P99 ? TailPrecision : SteadyPrecision,
        };
    }

    /// <summary>Returns node plus client CPU per operation, or null if either is unknown.</summary>
    private static double? TotalCpuMicros(RunAnalysis run) =>
        run.Run.Summary.Bytes.CpuMicrosPerOperation + run.Run.Summary.Instrument?.CpuMicrosPerOperation;

    /// <summary>
    /// Returns the busiest node's part of the node CPU per operation, or null if any node's CPU time is unknown. A
    /// restarted node counts with all its processes.
    /// </summary>
    private static double? BusiestNodeCpuMicros(RunAnalysis run)
    {
        double?[] seconds = [.. run.Run.Summary.Nodes.Select(node => node.CpuSeconds)];
        if (seconds.Contains(null) || seconds.Sum() == 0)
        {
            return null;
        }

        return run.Run.Summary.Bytes.CpuMicrosPerOperation * seconds.Max() / seconds.Sum();
    }

    /// <summary>Returns the sum of each node's peak RSS, or null if any is unknown.</summary>
    private static double? NodesRssBytes(RunAnalysis run)
    {
        IReadOnlyList<NodeTotals> nodes = run.Run.Summary.Nodes;
        return nodes.Count > 0 && nodes.All(node => node.MaxRssBytes > 0) ? nodes.Sum(node => node.MaxRssBytes) : null;
    }

    /// <summary>
    /// Returns the most frequent operation type that matches the filter, or null if none does. The workload's
    /// proportions decide, because the counts of equally frequent types would give each run another answer.
    /// </summary>
    private static string? Main(IReadOnlyList<RunAnalysis> runs, Func<string, bool> wanted)
    {
        IEnumerable<string> ranked =
            from name in OperationWords.Sorted(Enum.GetValues<OperationType>().Select(OperationNames.Of))
            where wanted(name)
            let key = OperationWords.Key(name)
            let planned = runs.Sum(run => Proportion(run.Run.Manifest, key))
            where planned > 0 || runs.Any(run => run.Of(PhaseNames.Measured, name) is not null)
            orderby planned descending
            select key;
        return ranked.FirstOrDefault();

        static double Proportion(Manifest manifest, string key) => double.TryParse(
            manifest.WorkloadProperties.GetValueOrDefault(key + "proportion"), CultureInfo.InvariantCulture,
            out double share) ? share : 0;
    }

    private static IEnumerable<Metric> Latencies(string operation)
    {
        string key = OperationWords.Key(operation);
        string plural = OperationWords.Plural(operation);
        foreach (LatencyPoint point in LatencyPoint.All)
        {
            ThresholdMetric limit = Slowest(operation, other => other == operation, point)
                with { Name = $"{operation}.{point.Name}", Means = "latency of one operation type" };
            string suffix = point.Name.Replace(".", "", StringComparison.Ordinal);
            yield return Compared($"{key}_latency_{suffix}_us", $"{plural} {point.Name}", Units.Micros, limit) with
            {
                Latency = new OperationLatency(operation, point),
                Topic = point == LatencyPoint.P50 ? "median latency" : point.Name,
                IsCompared = point.PerMille is 500 or 900 or 990 or 999,
            };
        }

        yield return Lower(
            $"{key}_latency_p99_down_us", $"{plural} p99, nodes down",
            f => f.Run.Summary.WhileDown?.Operations.FirstOrDefault(o => o.Operation == operation) is { } down
                ? down.OfferedP99Us ?? double.PositiveInfinity : null, Units.Micros)
            with { IsOfFaults = true, Latency = new OperationLatency(operation, LatencyPoint.P99) };
    }

    private static Metric Lower(
        string key, string label, Func<RunAnalysis, double?> value, Func<double?, string> format) =>
        new(key, label, Direction.LowerIsBetter, value, format);

    /// <summary>Declares a metric that is used in both thresholds and comparisons.</summary>
    /// <param name="appliesTo">Selects the runs whose comparisons show the metric. Null selects all runs.</param>
    private static Metric Compared(
        string key, string label, Func<double?, string> format, ThresholdMetric limit,
        Func<RunAnalysis, bool>? appliesTo = null)
    {
        return Lower(key, label, Value, format) with { Limit = limit };

        double? Value(RunAnalysis run) =>
            appliesTo is null || appliesTo(run) ? limit.Of(run.Run.Summary, PhaseNames.Measured).Value : null;
    }

    /// <summary>Declares a threshold metric that comparisons show only if a <c>--fail-on</c> rule names it.</summary>
    private static Metric Limited(ThresholdMetric limit) =>
        Compared(limit.Name, limit.Name, value => value is double known ? limit.Unit.Show(known) : Units.None, limit)
            with { IsCompared = false };

    private static ThresholdMetric Whole(
        string name, string means, ThresholdUnit unit, MetricSource source, Func<Summary, double?> value) =>
        new(name, means, unit, (run, _) => value(run) is double known
            ? new MetricValue(known, name) : MetricValue.Without("metric " + name))
        {
            HasPhases = false, Source = source,
        };

    private static ThresholdMetric Slowest(string thing, Func<string, bool> isAbout, LatencyPoint point) => new(
        $"{thing}s.{point.Name}", "latency of reads or of writes, taken from the slowest operation type",
        ThresholdUnit.Latency, (run, phase) => PhaseValues.Latency(run, phase, thing, isAbout, point))
    {
        Thing = thing, IsAbout = isAbout,
    };

    private static Metric Down(string? thing, Func<string, bool> isAbout, Func<DowntimeMetrics, long> nanos) =>
        Limited(new(thing is null ? "downtime" : $"{thing}s.downtime", Silence, ThresholdUnit.Time,
            (run, phase) => PhaseValues.Down(run, phase, thing, isAbout, nanos))
        {
            Thing = thing, IsAbout = isAbout, IsOfIncidents = true,
        });

    private static Metric Age(string point, Func<StalenessRow, long> nanos) => Limited(new(
        "staleness." + point, "age of stale reads: time since the returned value was overwritten; 0 if none were stale",
        ThresholdUnit.Latency, (run, phase) => PhaseValues.Stale(run, phase, "staleness " + point, row => nanos(row) / 1e3)));

    private static Metric OfNodes(NodeMetric metric)
    {
        ThresholdUnit unit = metric.Unit switch
        {
            MetricUnit.Bytes => ThresholdUnit.Bytes,
            MetricUnit.CpuSeconds => ThresholdUnit.Seconds,
            _ => ThresholdUnit.Count,
        };
        string means = $"{metric.Header ?? metric.Compared}, {(metric.IsCounter ? "summed" : "maximum")} over all nodes";
        ThresholdMetric limit = Whole(metric.SummaryName, means, unit, metric.Source, run => metric.Over(run.Nodes));
        return Compared(limit.Name, metric.Compared ?? means, value => Units.Of(metric, value), limit) with
        {
            IsCompared = metric.Compared is not null, IsOfProcesses = metric.Source == MetricSource.Host,
        };
    }
}
