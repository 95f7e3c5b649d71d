using Testbed.Faults;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Benchmarks.Study;

/// <summary>The metrics of the study: some of a comparison's, and a few of its own.</summary>
internal static class StudyMetrics
{
    public const string ReadP50 = "read_latency_p50_us";
    public const string ReadP99 = "read_latency_p99_us";
    public const string UpdateP50 = "update_latency_p50_us";
    public const string UpdateP99 = "update_latency_p99_us";
    public const string WriteStall = "write_stall_us";
    public const string Sent = "sent_bytes_per_op";
    public const string PeakMemory = "working_set_bytes";
    public const string CatchUp = "catch_up_us";
    public const string RecoveryReadP99 = "recovery_read_p99_us";
    public const string RecoveryUpdateP99 = "recovery_update_p99_us";

    private static readonly string[] OfComparisons =
    [
        Metrics.TotalCpu, Metrics.NodeCpu, Metrics.GeneratorCpu, Metrics.Goodput, ReadP50, ReadP99, UpdateP50,
        UpdateP99, "read_stall_us", WriteStall, Sent, Metrics.StoredTotal,
    ];

    public static IEnumerable<Metric> For(ComparisonModel comparison)
    {
        if (comparison.Baseline[0].Faults.Any(fault => fault.Kind == FaultKinds.SlowLink.Name))
        {
            return [Own(Metrics.Goodput, run => LimitedGoodput(run))];
        }

        return
        [
            .. comparison.Metrics.Where(metric => OfComparisons.Contains(metric.Key)),
            Own(PeakMemory, run => PeakWorkingSetBytes(run)),
            Own(CatchUp, CatchUpMicros),
            Own(RecoveryReadP99, run => run.Of(PhaseNames.Recovery, "read")?.OfferedP99Us),
            Own(RecoveryUpdateP99, run => run.Of(PhaseNames.Recovery, "update")?.OfferedP99Us),
        ];
    }

    /// <summary>The working set of all nodes, on the report's clock, until the measured time ends.</summary>
    public static IEnumerable<(double Seconds, long Bytes)> WorkingSet(Findings run)
    {
        var endSeconds = run.Run.Summary.MeasuredNs / 1e9;
        Dictionary<string, long> sample = [];
        foreach (var row in run.Run.Nodes.Where(row => run.Clock.Seconds(row.TNs) <= endSeconds))
        {
            if (row.WorkingSetBytes is not null || row.IsDown)
            {
                sample[row.Node] = row.WorkingSetBytes ?? 0;
            }

            if (sample.Count == run.Run.Manifest.Nodes)
            {
                yield return (run.Clock.Seconds(row.TNs), sample.Values.Sum());
                sample.Clear();
            }
        }
    }

    /// <summary>
    /// The limits of the links begin a moment after the measured time. Until then a closed loop runs many times as
    /// fast, which spoils every metric of the whole time. So only the windows count in which the queues have settled.
    /// </summary>
    private static double LimitedGoodput(Findings run)
    {
        const long settleNanos = 300_000_000;
        const long window = WindowSeries.WindowNs;
        var first = ((run.Run.Faults.Max(fault => fault.AppliedNs!.Value) + settleNanos) / window) + 1;
        var end = (run.Clock.Nanos(0) + run.Run.Summary.MeasuredNs) / window;
        var answered = run.Run.Windows
            .Where(row => row.Outcome == "ok" && row.TNs >= first * window && row.TNs < end * window)
            .Sum(row => row.Count);
        return answered * 1e9 / ((end - first) * window);
    }

    public static long? PeakWorkingSetBytes(Findings run) =>
        WorkingSet(run).Where(sample => sample.Seconds >= 0).Max(sample => (long?)sample.Bytes);

    /// <summary>From the first restart until the last node has caught up; null without a restart under load.</summary>
    private static double? CatchUpMicros(Findings run)
    {
        var faults = run.Run.Summary.Faults;
        if (!run.Phases.Contains(PhaseNames.Recovery) || faults.Any(fault => fault.CaughtUpNs is null))
        {
            return null;
        }

        return (faults.Max(fault => fault.CaughtUpNs) - faults.Min(fault => fault.HealedNs)) / 1e3;
    }

    private static Metric Own(string key, Func<Findings, double?> value) =>
        new(key, key, Direction.LowerIsBetter, value, number => Units.Three(number ?? double.NaN));
}
