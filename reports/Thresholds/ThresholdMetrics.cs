using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>
/// The catalog of threshold metrics, shared by the parser, the help text and the manual. Latency thresholds cover every
/// offered operation, and an unsuccessful operation counts as infinitely slow.
/// </summary>
public static class ThresholdMetrics
{
    private const string OfKind =
        "latency of reads or of writes, taken from the slowest operation type";

    private const string OfOne = "latency of one operation type";

    private const string Silence =
        "how long reads, writes, or either got no response; pauses below 100 ms do not count";

    private static readonly Subject[] Subjects =
    [
        new("reads", "read", OfKind, OperationNames.IsRead),
        new("writes", "write", OfKind, OperationNames.IsWrite, "write"),
        .. Enum.GetValues<OperationType>().Select(OperationNames.Of)
            .Select(name => new Subject(name, name, OfOne, other => other == name)),
    ];

    /// <summary>All metrics, in the order in which the manual lists them.</summary>
    public static IReadOnlyList<ThresholdMetric> All { get; } =
    [
        .. Subjects.SelectMany(subject => LatencyPoint.All.Select(point => new ThresholdMetric(
            $"{subject.Name}.{point.Name}", subject.Means, ThresholdUnit.Latency,
            (run, phase) => Latency(run, phase, subject, point))
        {
            Also = subject.Also is null ? [] : [$"{subject.Also}.{point.Name}"],
            Thing = subject.Thing, IsAbout = subject.IsAbout,
        })),
        new("goodput", "answered operations per second, excluding aborts", ThresholdUnit.Rate, Goodput),
        new("downtime", Silence, ThresholdUnit.Time,
            (run, phase) => Down(run, phase, null, _ => true, d => d.EitherNs)),
        new("reads.downtime", Silence, ThresholdUnit.Time,
            (run, phase) => Down(run, phase, "read", OperationNames.IsRead, d => d.ReadNs))
            { Also = ["read.downtime"], Thing = "read", IsAbout = OperationNames.IsRead },
        new("writes.downtime", Silence, ThresholdUnit.Time,
            (run, phase) => Down(run, phase, "write", OperationNames.IsWrite, d => d.WriteNs))
            { Also = ["write.downtime"], Thing = "write", IsAbout = OperationNames.IsWrite },
        new("failed", "share of operations that definitely had no effect", ThresholdUnit.Share,
            (run, phase) => Part(run, phase, "failed operations", o => o.Failed)),
        new("unknown", "share of operations whose outcome is unknown", ThresholdUnit.Share,
            (run, phase) => Part(run, phase, "unknown operations", o => o.Unknown)),
        new("aborted", "share of transactions rolled back because of a conflict", ThresholdUnit.Share,
            (run, phase) => Part(run, phase, "aborted transactions", o => o.Aborted))
        {
            Also = ["abort_rate"], Thing = "transaction",
            IsAbout = name => OperationNames.Find(name) == OperationType.Append,
        },
        new("hit_ratio", "share of the answered reads that found a value", ThresholdUnit.Share with { Example = "90%" },
            HitRatio) { Also = ["hit_rate"], Thing = "read", IsAbout = CacheMetrics.IsLookup },
        new("lost", "share of acknowledged writes that are lost, or after which reads saw only an older "
            + "value; a lower bound", ThresholdUnit.Share, (run, _) => Lost(run)) { HasPhases = false },
        Whole("keys_unavailable", "share of a sharded store's keys that failed, in the worst second",
            ThresholdUnit.Share, run => 1 - run.KeyAvailability?.LowestShare) with { Source = MetricSource.Shards },
        new("staleness.share", "share of reads that returned an already overwritten value",
            ThresholdUnit.Share, (run, phase) => Stale(run, phase, "the share of stale reads", row => row.StaleShare)),
        Age("p50", row => row.AgeP50Ns), Age("p99", row => row.AgeP99Ns), Age("max", row => row.AgeMaxNs),
        Whole("node_cpu_us_per_op", "CPU time of all nodes per operation", ThresholdUnit.Micros,
            run => run.Bytes.CpuMicrosPerOperation)
            with { Also = ["cpu_us_per_op"], Source = MetricSource.Host },
        Whole("sent_bytes_per_op", "bytes that clients and nodes sent per operation", ThresholdUnit.Bytes,
            run => run.Bytes.SentPerOperation) with { Source = MetricSource.Store },
        Whole("stored_per_byte", "bytes stored on all nodes per byte of value data", ThresholdUnit.Ratio,
            run => run.Bytes.StoredPerLogical) with { Source = MetricSource.Store },
        .. NodeMetric.All.Where(metric => metric.IsSummarised).Select(metric => Whole(
            metric.SummaryName,
            $"{metric.Header ?? metric.Compared}, {(metric.IsCounter ? "summed over all nodes" : "maximum over all nodes")}",
            metric.Unit switch
            {
                MetricUnit.Bytes => ThresholdUnit.Bytes,
                MetricUnit.CpuSeconds => ThresholdUnit.Seconds,
                _ => ThresholdUnit.Count,
            },
            run => metric.Over(run.Nodes)) with { Source = metric.Source }),
    ];

    /// <summary>The metric families, with names abbreviated like <c>(reads|writes).(p50|p99)</c>.</summary>
    public static IReadOnlyList<(string Names, ThresholdMetric First)> Alike { get; } =
        [.. All.GroupBy(metric => metric.Means).Select(alike => (Short([.. alike]), alike.First()))];

    /// <summary>
    /// Finds a metric by name, or returns null. Case and punctuation are ignored, so <c>Read-p999</c> matches
    /// <c>read.p99.9</c>.
    /// </summary>
    public static ThresholdMetric? Find(string name) =>
        All.FirstOrDefault(metric => Names(metric).Any(known => Plain(known) == Plain(name)));

    /// <summary>Builds the error message for an unknown metric name.</summary>
    /// <param name="hint">Returns a "did you mean" suggestion for a misspelled name, or an empty string.</param>
    public static string Unknown(string name, Func<string, IEnumerable<string>, string> hint)
    {
        string[] names = [.. All.SelectMany(Names)];
        var ofSubject = names.Select(known => known.Split('.', 2)).Where(parts => parts.Length == 2)
            .GroupBy(parts => parts[0], parts => parts[1], StringComparer.Ordinal)
            .Where(known => Plain(name).StartsWith(Plain(known.Key), StringComparison.Ordinal))
            .MaxBy(known => known.Key.Length);
        string meant = hint(name, names);
        return $"there is no metric '{name}'"
            + (ofSubject is not null ? $"; {ofSubject.Key} has {string.Join(", ", ofSubject)}"
                : meant.Length > 0 ? meant : "; see harness run --help for a list");
    }

    /// <summary>Normalizes a name to lowercase letters and digits.</summary>
    internal static string Plain(string name) =>
        string.Concat(name.Where(char.IsAsciiLetterOrDigit)).ToLowerInvariant();

    private static IEnumerable<string> Names(ThresholdMetric metric) => metric.Also.Prepend(metric.Name);

    private static string Short(IReadOnlyList<ThresholdMetric> alike)
    {
        string[][] parts = [.. alike.Select(metric => metric.Name.Split('.', 2))];
        return parts[0].Length == 1 ? string.Join(", ", alike.Select(metric => metric.Name))
            : $"{Choice(parts.Select(p => p[0]))}.{Choice(parts.Select(p => p[1]))}";

        static string Choice(IEnumerable<string> words) =>
            words.Distinct().ToList() is [var only] ? only : $"({string.Join('|', words.Distinct())})";
    }

    private static ThresholdMetric Whole(
        string name, string means, ThresholdUnit unit, Func<Summary, double?> value) =>
        new(name, means, unit, (run, _) => value(run) is double known
            ? new MetricValue(known, name) : MetricValue.Without("metric " + name))
        {
            HasPhases = false,
        };

    private static List<OperationSummary> Offered(Summary run, string phase, Func<string, bool> isAbout) =>
        [.. run.Operations.Where(o => o.Phase == phase && o.Offered > 0 && isAbout(o.Operation))];

    private static MetricValue Latency(Summary run, string phase, Subject subject, LatencyPoint point)
    {
        List<OperationSummary> offered = Offered(run, phase, subject.IsAbout);
        if (offered.Count == 0)
        {
            return MetricValue.Without(subject.Thing);
        }

        OperationSummary slowest = offered.MaxBy(point.Of)!;
        double micros = point.Of(slowest);
        return double.IsFinite(micros) ? new MetricValue(micros, $"{subject.Thing} {point.Name}")
            : new MetricValue(micros, $"their {point.Name}", SuccessRule.Failures(slowest));
    }

    private static ThresholdMetric Age(string point, Func<StalenessRow, long> nanos) => new(
        "staleness." + point, "age of stale reads: time since the returned value was overwritten; 0 if none were stale",
        ThresholdUnit.Latency, (run, phase) => Stale(run, phase, "staleness " + point, row => nanos(row) / 1e3));

    private static MetricValue Stale(Summary run, string phase, string words, Func<StalenessRow, double> value) =>
        run.Staleness.FirstOrDefault(row => row.Phase == phase && row.Node == StalenessRow.AllNodes) is { } all
            ? new MetricValue(value(all), words) : MetricValue.Without("answered read");

    private static MetricValue HitRatio(Summary run, string phase) =>
        CacheMetrics.Of(run.Operations, phase).HitRatio is double ratio
            ? new MetricValue(ratio, "the hit ratio") : MetricValue.Without("answered read");

    private static MetricValue Lost(Summary run) =>
        run.Check.AcknowledgedWrites > 0 && Findings.LostWritesOf(run) is long lost
            ? new MetricValue((double)(lost + (run.Check.SuspectWrites ?? 0)) / run.Check.AcknowledgedWrites, "lost")
            {
                AtLeast = run.Check.IsLossExact ? null
                    : string.Join("; ", LossText.Doubts(run).Prepend($"{Units.Count(lost)} gone")),
            }
            : MetricValue.Without("metric lost");

    private static MetricValue Goodput(Summary run, string phase) =>
        phase != PhaseNames.Measured && run.Phases.All(span => span.Name != phase)
            ? MetricValue.Without("operation")
            : new MetricValue(Offered(run, phase, _ => true).Sum(o => o.GoodputPerSecond), "goodput");

    private static MetricValue Down(
        Summary run, string phase, string? thing, Func<string, bool> isAbout,
        Func<DowntimeMetrics, long> nanos) =>
        Offered(run, phase, isAbout).Count == 0 ? MetricValue.Without(thing ?? "operation")
            : run.Downtime?.FirstOrDefault(d => d.Phase == phase) is { } down
                ? new MetricValue(nanos(down), thing is null ? "downtime" : $"downtime of {thing}s")
                : MetricValue.Without("downtime measurement (the run is from an earlier release)");

    private static MetricValue Part(
        Summary run, string phase, string what, Func<OperationSummary, long> count)
    {
        List<OperationSummary> offered = Offered(run, phase, _ => true);
        return offered.Count == 0 ? MetricValue.Without("operation")
            : new MetricValue((double)offered.Sum(count) / offered.Sum(o => o.Offered), "the share of " + what);
    }

    /// <summary>A group of operations that one latency threshold covers.</summary>
    private sealed record Subject(
        string Name, string Thing, string Means, Func<string, bool> IsAbout, string? Also = null);
}
