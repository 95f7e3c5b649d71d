using Testbed.Evaluation;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Series.Searching;

internal static class SearchedRun
{
    /// <summary>The approximate number of runs in a search.</summary>
    public const int TypicalCount = 20;

    /// <summary>
    /// Creates the options for the first run of a rate search. By default, the run is long enough to estimate the p99
    /// latency of each phase. Killed nodes are not restarted, so the cluster is healthy for a third of the run and
    /// degraded for most of the rest. Throws <see cref="UsageException"/> if the options are invalid.
    /// </summary>
    public static RunRequest Of(RunSpec spec, RunContext context)
    {
        StageRules.Refuse(spec, "find-rate");
        var defaults = RunSpec.Empty.With(Flags.Duration, 10_000_000_000).With(Flags.Warmup, 2_000_000_000);
        if (spec.Get(Flags.Kill) > 0)
        {
            defaults = defaults.With(Flags.NoRestart, true);
        }

        var options = RunResolver.Resolve(spec.Over(defaults.AsDefaults()), context);
        _ = FirstRate(options);
        UsageException.ThrowIf(options.Load.OperationCount is not null,
            "find-rate runs for a fixed time; remove the operation count with -p operationcount=0");
        UsageException.ThrowIf(
            options.Thresholds.IsEmpty, "find-rate needs a threshold, such as --limit \"read.p99 < 10ms\"");
        var goodput = options.Thresholds.All.FirstOrDefault(threshold => threshold.Metric.Unit == ThresholdUnit.Rate);
        return goodput is null ? options
            : throw new UsageException($"find-rate does not accept a goodput threshold; remove '{goodput.Text}'");
    }

    /// <summary>Returns the rate of the first run. Throws <see cref="UsageException"/> if there is none.</summary>
    public static double FirstRate(RunRequest options) => options.Load.Shape.FixedRate
        ?? throw new UsageException("find-rate needs a starting rate; set --rate to a number", Flags.Rate);

    /// <summary>
    /// Returns the thresholds applied to each run. A threshold without a phase must hold in both the steady and the
    /// degraded phase. The transition between them is checked only if a threshold names it.
    /// </summary>
    public static IReadOnlyList<Threshold> LimitsOf(RunRequest options, StoreFacts? found = null)
    {
        var load = options.Load;
        var phases = PlannedPhases.Of(options.CompileFaults(found), load.WarmupNanos, load.DurationNanos);

        // A fault in the warm-up leaves no steady phase.
        string[] judged = [.. phases.Select(phase => phase.Name).Intersect([PhaseNames.Steady, PhaseNames.Degraded])];
        return
        [
            .. options.Thresholds.All.SelectMany(threshold =>
                judged.Contains(PhaseNames.Degraded) && threshold.Metric.HasPhases && !threshold.NamesPhase
                    ? judged.Select(phase => In(threshold, phase)) : [threshold]),
        ];
    }

    /// <summary>
    /// Returns the options for one run of the search. Its arguments are enough to reproduce it on its own.
    /// </summary>
    /// <param name="rate">Operations offered per second.</param>
    /// <param name="number">The zero-based index of the run.</param>
    public static RunRequest At(RunRequest options, double rate, int number, string directory, StoreFacts? found = null)
    {
        var spec = options.Spec
            .Without(Flags.Results, Flags.ThresholdFiles, Flags.MaxReadP99, Flags.MaxWriteP99, Flags.MinGoodput)
            .With(Flags.Rate, LoadShape.Of(rate))
            .With(Flags.Threshold, LimitsOf(options, found));
        return options.With(spec).WithSeed(options.Seed + (ulong)number).KeptIn(directory).WithoutReport();
    }

    private static Threshold In(Threshold threshold, string phase) =>
        threshold with { Text = $"{threshold.Text} in {phase}", Phase = phase };
}
