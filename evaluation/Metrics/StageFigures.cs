using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>The metrics of a load with stages: its capacity and recovery, and each stage's goodput and p99.</summary>
internal static class StageFigures
{
    public const string Capacity = "capacity_per_s";
    public const string Recovery = "recovery_us";

    /// <summary>Returns the metrics of these runs' stages, including those that no run has a value for.</summary>
    public static IEnumerable<Metric> For(IReadOnlyList<RunAnalysis> runs)
    {
        int stages = runs.Max(run => run.Run.Manifest.Load.Stages?.Count) ?? 0;
        if (stages == 0)
        {
            yield break;
        }

        yield return new Metric(Capacity, "capacity", Direction.HigherIsBetter, CapacityOf, Units.Rate)
        {
            IsPrimary = true, IsOfStages = true,
        };
        yield return new Metric(Recovery, "time to recover", Direction.LowerIsBetter, RecoveryMicros, RecoveryText)
        {
            IsPrimary = true, IsOfStages = true,
        };
        foreach (int stage in Enumerable.Range(1, stages))
        {
            string number = Units.Count(stage);
            yield return new Metric($"stage{number}_goodput_per_s", $"stage {number} goodput", Direction.HigherIsBetter,
                run => RowOf(run, stage)?.GoodputPerSecond, Units.Rate) { IsOfStages = true, Stage = stage };
            yield return new Metric($"stage{number}_latency_p99_us", $"stage {number} p99", Direction.LowerIsBetter,
                run => RowOf(run, stage) is { } row ? row.OfferedP99Us ?? double.PositiveInfinity : null, Units.Micros)
            {
                IsOfStages = true, Stage = stage,
            };
        }
    }

    /// <summary>Returns null if the run did not find the store's limit. A spike jumps over it.</summary>
    public static double? CapacityOf(RunAnalysis run) =>
        run.Question == RunQuestion.Recovery ? null : new StageSteps(run.Run.Summary).Capacity;

    /// <summary>Gives the capacity, or the bound on it that the run found.</summary>
    public static string CapacityText(RunAnalysis run)
    {
        if (CapacityOf(run) is double capacity)
        {
            return Units.Rate(capacity);
        }

        StageSteps steps = new(run.Run.Summary);
        return steps switch
        {
            { FirstBehind: null, Peak: { } peak } => "at least " + Units.Rate(peak.PlannedPerSecond),
            { LastKeptUp: { } kept } => "at least " + Units.Rate(kept.PlannedPerSecond),
            { FirstBehind: { LimitedBy: StageLimits.Store } behind } => "below " + Units.Rate(behind.PlannedPerSecond),
            _ => "not known",
        };
    }

    /// <summary>Returns the worst recovery: infinity if the store did not recover, and null if it is unknown.</summary>
    /// <remarks>A mere bound counts as unknown, since it cannot be compared.</remarks>
    public static double? RecoveryMicros(RunAnalysis run) =>
        run.Run.Summary.Spikes is [_, ..] && PhaseValues.Recovery(run.Run.Summary) is { Range: null } exact
            ? exact.Value / 1e3 : null;

    /// <summary>Gives the worst recovery, or the bound on it that the run found.</summary>
    public static string RecoveryOrBound(RunAnalysis run) => PhaseValues.Recovery(run.Run.Summary).Range switch
    {
        null => RecoveryText(RecoveryMicros(run)),
        { Most: double.PositiveInfinity, Least: 0 } => RecoveryText(null),
        { Most: double.PositiveInfinity, Least: var least } => "at least " + Units.Nanos((long)least),
        { Most: var most } => "at most " + Units.Nanos((long)most),
    };

    public static string RecoveryText(double? micros) => micros switch
    {
        null => "not known",
        0 => "not needed",
        double.PositiveInfinity => "not recovered",
        _ => Units.WithinWindow((long)(micros.Value * 1e3)),
    };

    /// <summary>Returns null if no operation was due in the stage.</summary>
    private static StageRow? RowOf(RunAnalysis run, int stage) =>
        run.Run.Summary.Stages?.FirstOrDefault(row => row is { Step: 0, Offered: > 0 } && row.Stage == stage);
}
