using System.Globalization;
using Testbed.Faults;
using Testbed.Harness.Runs.Comparing;
using Testbed.Harness.Runs.Planning;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Runs.Searching;

/// <summary>A run at one rate of a search.</summary>
internal static class SearchedRun
{
    /// <summary>So many runs a search takes, more or less.</summary>
    public const int UsualCount = 20;

    /// <summary>
    /// What a run takes when nothing else is said: long enough for a p99 of each phase, and killed nodes stay
    /// away, so that a third of the time is healthy and most of the rest is not.
    /// </summary>
    public static RunOptions Usual { get; } = new()
    {
        DurationNanos = 10_000_000_000,
        WarmupNanos = 2_000_000_000,
        Faults = new FaultRequest { NoRestart = true },
    };

    // What each run has for itself, or what the search says otherwise.
    private static readonly string[] OfSearch =
    [
        "--limit", "--limits", "--max-read-p99", "--max-write-p99", "--min-goodput", "--rate", "--seed",
        "--duration", "--warmup", "--results",
    ];

    /// <summary>
    /// The options, when one can search with them. Throws <see cref="UsageException"/> with one line.
    /// </summary>
    public static RunOptions Checked(RunOptions options) =>
        WhyNot(options) is { } why ? throw new UsageException(why) : options;

    /// <summary>
    /// The limits as each run is held against them. One that names no phase has to be kept while all is well
    /// and while nodes are down; the moments of a fault between them count where a limit names them.
    /// </summary>
    public static IReadOnlyList<Limit> LimitsOf(RunOptions options)
    {
        var isDegraded = PlannedPhases.Of(options.CompilePlan(), 0, options.DurationNanos)
            .Any(phase => phase.Name == PhaseNames.Degraded);
        return
        [
            .. options.Thresholds.All.SelectMany(limit =>
                isDegraded && limit.Figure.HasPhases && !NamesPhase(limit)
                    ? [In(limit, PhaseNames.Steady), In(limit, PhaseNames.Degraded)] : (Limit[])[limit]),
        ];
    }

    /// <summary>The options of a run; its arguments make it alone.</summary>
    /// <param name="options">The search.</param>
    /// <param name="rate">Operations offered per second.</param>
    /// <param name="number">How many runs were before it.</param>
    /// <param name="folder">Where the search keeps its runs.</param>
    public static RunOptions At(RunOptions options, double rate, int number, string folder)
    {
        var limits = LimitsOf(options);
        string[] words =
        [
            .. ComparedRun.Without(options.Arguments, OfSearch),
            "--rate", rate.ToString(CultureInfo.InvariantCulture),
            "--duration", Millis(options.DurationNanos), "--warmup", Millis(options.WarmupNanos),
            .. options.Faults.NoRestart && !options.Arguments.Contains("--no-restart")
                ? ["--no-restart"] : Array.Empty<string>(),
            .. limits.SelectMany(limit => (string[])["--limit", limit.Text]),
        ];
        return options with
        {
            Argv = words,
            Arguments = words,
            RatePerSecond = rate,
            Seed = options.Seed + (ulong)number,
            Thresholds = new Thresholds { Limits = limits },
            ResultsRoot = folder,
            Report = false,
        };
    }

    private static string? WhyNot(RunOptions options) =>
        options.UpgradeTo is not null ? "--upgrade-to is for run"
        : options.RatePerSecond is null ? "find-rate offers operations by a schedule; --rate says where to begin"
        : options.OperationCount is not null
            ? "find-rate measures for a time; -p operationcount=0 leaves out the number of operations"
        : options.Thresholds.IsEmpty ? "find-rate needs a limit, such as --limit \"read.p99 < 10ms\""
        : options.Thresholds.All.FirstOrDefault(limit => limit.Figure.Unit == LimitUnit.Rate) is { } goodput
            ? $"find-rate looks for the goodput itself; leave out {goodput.Text}"
        : null;

    private static bool NamesPhase(Limit limit) =>
        limit.Text.Contains(" in ", StringComparison.OrdinalIgnoreCase);

    private static Limit In(Limit limit, string phase) =>
        limit with { Text = $"{limit.Text} in {phase}", Phase = phase };

    private static string Millis(long nanos) =>
        string.Create(CultureInfo.InvariantCulture, $"{nanos / 1_000_000}ms");
}
