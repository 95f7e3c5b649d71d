using System.Globalization;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Benchmarks.Study;

/// <summary>The metrics of the study: some of a comparison's, and a few of its own.</summary>
internal static class StudyMetrics
{
    public const string ReadP50 = "read_latency_p50_us";
    public const string ReadP90 = "read_latency_p90_us";
    public const string ReadP99 = "read_latency_p99_us";
    public const string UpdateP50 = "update_latency_p50_us";
    public const string UpdateP99 = "update_latency_p99_us";
    public const string WriteStall = "write_stall_us";
    public const string Sent = "sent_bytes_per_op";
    public const string StallAtKill = "stall_at_kill_us";
    public const string CatchUp = "catch_up_us";
    public const string PeakStored = "peak_stored_per_logical";
    public const string QuotaShare = "busiest_node_quota_share";
    public const string MachineShare = "machine_busy_share";
    public const string ClientCpus = "client_cpus";

    private static readonly string[] OfComparisons =
    [
        Metrics.TotalCpu, Metrics.NodeCpu, Metrics.BusiestNodeCpu, Metrics.GeneratorCpu, Metrics.Goodput, ReadP50,
        ReadP99, UpdateP50, UpdateP99, "read_stall_us", WriteStall, Sent, Metrics.StoredTotal, Metrics.Memory,
        Metrics.CrossSite,
    ];

    public static IEnumerable<Metric> For(PairedRuns comparison)
    {
        var peakStored = Own(PeakStored, run => run.Run.Summary.Bytes.PeakStoredPerLogical);
        if (comparison.Baseline[0].Faults.Any(fault => fault.Kind == FaultKinds.SlowLink.Name))
        {
            if (comparison.Baseline[0].Run.Manifest.OfferedRate is null)
            {
                return [Own(Metrics.Goodput, run => LimitedGoodput(run))];
            }

            return
            [
                DelayedLatency(ReadP50, "read", LatencyPoint.P50),
                DelayedLatency(ReadP90, "read", LatencyPoint.P90),
                DelayedLatency(UpdateP50, "update", LatencyPoint.P50),
                peakStored,
            ];
        }

        return
        [
            .. comparison.Metrics.Where(metric => OfComparisons.Contains(metric.Key)),
            Own(StallAtKill, run => LongestMicros(run, kill => kill.ReadStallNs, kill => kill.WriteStallNs)),
            Own(CatchUp, run => LongestMicros(run, kill => kill.CaughtUpNs - kill.HealedNs)),
            Own(RoundMetrics.CatchUpCrossSite,
                run => run.Run.Summary.Network?.CatchUps.Max(each => (double?)each.CrossSiteBytes)),
            peakStored,
            Own(QuotaShare, ShareOfQuota),
            Own(MachineShare, ShareOfMachine),
            Own(ClientCpus, run => run.Run.Summary.Instrument?.CpuMicrosPerOperation * run.Goodput / 1e6),
        ];
    }

    /// <summary>Returns the share of its CPU quota that the busiest node used, or null without a quota.</summary>
    private static double? ShareOfQuota(RunAnalysis run)
    {
        var option = run.Run.Manifest.Options.GetValueOrDefault("node_cpus");
        if (!double.TryParse(option, CultureInfo.InvariantCulture, out var quota))
        {
            return null;
        }

        var seconds = run.Run.Summary.MeasuredNs / 1e9;
        return run.Run.Summary.Nodes.Max(node => node.CpuSeconds) / (quota * seconds);
    }

    /// <summary>Returns the share of the machine's CPU time that was not idle during the measurement.</summary>
    private static double? ShareOfMachine(RunAnalysis run)
    {
        var start = run.Clock.Nanos(0);
        var end = start + run.Run.Summary.MeasuredNs;
        var rows = run.Run.Cpu.Where(row => row.TNs - row.WindowNs >= start && row.TNs <= end).ToList();
        if (rows.Count == 0)
        {
            return null;
        }

        return 1 - (rows.Sum(row => row.IdleCpus * row.WindowNs) / rows.Sum(row => row.Cpus * row.WindowNs));
    }

    /// <summary>Measures a latency once the links are delayed and the store has had time to adapt.</summary>
    private static Metric DelayedLatency(string key, string operation, LatencyPoint point) =>
        Own(key, run => point.Of(run.Of(PhaseNames.Degraded, operation)!));

    /// <summary>
    /// The limits of the links begin a moment after the measured time. Until then a closed loop runs many times as
    /// fast, which spoils every metric of the whole time. So only the windows count in which the queues have settled.
    /// </summary>
    private static double LimitedGoodput(RunAnalysis run)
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

    /// <summary>The longest of these times over all kills of a run; null without a kill.</summary>
    private static double? LongestMicros(RunAnalysis run, params Func<FaultMetrics, long?>[] times)
    {
        var kills = run.Run.Summary.Faults.Where(fault => fault.Kind == FaultKinds.Kill.Name);
        return kills.SelectMany(kill => times.Select(time => time(kill))).Max() / 1e3;
    }

    private static Metric Own(string key, Func<RunAnalysis, double?> value) =>
        new(key, key, Direction.LowerIsBetter, value, number => Units.Three(number ?? double.NaN));
}
