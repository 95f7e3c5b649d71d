using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Two runs that were made to be compared.</summary>
internal sealed record RunPair(Findings Baseline, Findings Candidate)
{
    /// <summary>Null: no side has a leader that is known, nothing was killed, or the sides differ in this.</summary>
    public bool? KillsLeader { get; } =
        new[] { KilledLeader(Baseline.Run), KilledLeader(Candidate.Run) }.OfType<bool>().Distinct().ToList()
            is [var same] ? same : null;

    public bool IsSliced => Baseline.Run.Summary.Slices is not null && Candidate.Run.Summary.Slices is not null;

    private static bool? KilledLeader(RunData run)
    {
        FaultRow[] kills = [.. run.Faults.Where(row => row.Kind == FaultKinds.Kill.Name && row.AppliedNs is not null)];
        NodeRow[] leaders = [.. run.Nodes.Where(row => row.Role == "leader")];
        if (kills.Length == 0 || leaders.Length == 0)
        {
            return null;
        }

        return kills.Any(kill => leaders.LastOrDefault(row => row.TNs <= kill.AppliedNs)?.Node == kill.Node);
    }
}

/// <summary>The metrics that only some pairs of a comparison have: those with kills, and those at saturation.</summary>
internal static class RoundMetrics
{
    /// <summary>Adds them to the metrics of the main rounds.</summary>
    public static IReadOnlyList<Metric> Extend(IReadOnlyList<Metric> main, ILookup<RoundKind, RunPair> pairs)
    {
        List<Metric> all = [.. main, .. AtSaturation(pairs[RoundKind.Saturation]), .. WithKills(pairs[RoundKind.Kill])];
        return [.. all.SelectMany(metric => ByVictim(metric, pairs[metric.Round]))];
    }

    /// <summary>
    /// Programs read a key without a prefix as that of runs with the kills that they asked for. So in a file it stays
    /// with the rounds that have kills, and the main rounds get a prefix.
    /// </summary>
    public static IEnumerable<Metric> WithAndWithoutKills(Metric metric)
    {
        if (metric.Round != RoundKind.Main)
        {
            return [metric];
        }

        return [metric with { Round = RoundKind.Kill }, Variant(metric, "healthy", "healthy")];
    }

    private static Findings[] RunsOf(IEnumerable<RunPair> pairs) =>
        [.. pairs.SelectMany(pair => new[] { pair.Baseline, pair.Candidate })];

    private static IEnumerable<Metric> AtSaturation(IEnumerable<RunPair> pairs) =>
        from metric in Metrics.For(RunsOf(pairs))
        where metric.Key is Metrics.NodeCpu or Metrics.Goodput
        let brief = metric.Key == Metrics.NodeCpu ? metric with { Label = "node CPU" } : metric
        select Variant(brief, "saturated", "saturated") with
        {
            Round = RoundKind.Saturation, Stake = metric.Stake / 2,
        };

    private static IEnumerable<Metric> WithKills(IEnumerable<RunPair> pairs)
    {
        Findings[] runs = RunsOf(pairs);
        IReadOnlyList<Metric> all = Metrics.For(runs);
        IEnumerable<Metric> metrics =
        [
            .. all.Where(metric => metric.Key is Metrics.Goodput or Metrics.NotOk)
                .Select(metric => Variant(metric, "kills", "with kills")),
            .. all.Where(metric => metric is { IsPrimary: true, Latency: not null }).Select(Degraded),

            // A latency while nodes are down mixes the moment of the kill with the degraded state.
            .. all.Where(metric => metric.IsOfFaults)
                .Select(metric => metric with { IsMixture = metric.Latency is not null }),
        ];

        // There are few such rounds, so no precision is asked of them.
        return metrics.Select(metric => metric with { Round = RoundKind.Kill, Precision = null, Stake = 0.5 });
    }

    private static Metric Degraded(Metric metric)
    {
        (string operation, LatencyPoint point) = metric.Latency!;
        return Variant(metric, PhaseNames.Degraded, PhaseNames.Degraded) with
        {
            Value = run => run.Of(PhaseNames.Degraded, operation) is { } metrics ? point.Of(metrics) : null,
            Latency = metric.Latency with { Phase = PhaseNames.Degraded },
            IsPrimary = point == LatencyPoint.P50,
        };
    }

    /// <summary>An election takes a thousand times as long as an operation: a mean over both says nothing.</summary>
    private static IEnumerable<Metric> ByVictim(Metric metric, IEnumerable<RunPair> pairs)
    {
        bool?[] victims = [.. pairs.Select(pair => pair.KillsLeader).Distinct()];
        bool isSplit = victims.Length > 1 || (metric.Round == RoundKind.Kill && victims is [not null]);
        if (!metric.IsOfFaults || metric.IsMixture || !isSplit)
        {
            return [metric];
        }

        Metric split = AtKills(metric, pairs);
        return
        [
            metric with { IsMixture = true },
            Variant(split, "leader", "leader killed") with { KillsLeader = true },
            Variant(split, "follower", "leader spared") with { KillsLeader = false },
        ];
    }

    /// <summary>The longest stall of a run may be that of a restart, or of the machine, and not of a kill.</summary>
    private static Metric AtKills(Metric metric, IEnumerable<RunPair> pairs)
    {
        if (metric is not { Round: RoundKind.Kill, StallNanos: { } stall }
            || !RunsOf(pairs).Any(run => MeanStallMicros(run.Run, stall) > 0))
        {
            return metric;
        }

        return metric with
        {
            Label = metric.Label.Replace("longest ", "", StringComparison.Ordinal),
            Value = run => MeanStallMicros(run.Run, stall),
        };
    }

    /// <summary>
    /// The geometric mean over a run's waves of kills. The kills of a wave come before any of its nodes is back, and
    /// the longest of their stalls counts. A wave that met a rebuild measures something else, and is left out.
    /// </summary>
    private static double? MeanStallMicros(RunData run, Func<FaultMetrics, long?> stall)
    {
        IReadOnlyList<PlannedFault> plan = run.PlannedFaults;
        IEnumerable<FaultMetrics[]> waves =
            from planned in plan
            join made in run.Summary.Faults on planned.Id equals made.Id
            group made by plan.Count(each => each.HealAtNanos <= planned.AtNanos) into wave
            select wave.ToArray();
        List<double> logarithms = [];
        FaultMetrics[] before = [];
        foreach (FaultMetrics[] wave in waves)
        {
            bool hadRecovered = before.All(kill => kill.CaughtUpNs <= wave.Min(each => each.AppliedNs));
            if (hadRecovered && wave.All(kill => stall(kill) > 0))
            {
                logarithms.Add(Math.Log(wave.Max(stall)!.Value / 1e3));
            }

            before = wave;
        }

        return logarithms.Count > 0 ? Math.Exp(logarithms.Average()) : null;
    }

    private static Metric Variant(Metric metric, string prefix, string label) => metric with
    {
        Key = $"{prefix}_{metric.Key}", Name = $"{prefix}-{metric.Name}", Label = $"{metric.Label}, {label}",
    };
}
