using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Series.Rounds;
using Testbed.Harness.Stores.External;
using Testbed.Workloads;

namespace Testbed.Harness.Series.Gate;

internal sealed record GateOptions
{
    /// <summary>The idle time before the final read. It is short because nothing is measured then.</summary>
    private const long QuietNanos = 200_000_000;

    public static readonly string[] Sides = ["baseline", "candidate"];

    /// <summary>Path of a node program, an image, or <c>git:REF</c>.</summary>
    public required string Baseline { get; init; }

    /// <summary>Path of a node program, an image, <c>git:REF</c>, or null for the current work tree.</summary>
    public string? Candidate { get; init; }

    /// <inheritdoc cref="RoundPlan.IsInRealTime"/>
    public bool IsInRealTime { get; init; }

    /// <summary>The time budget for comparing cost counters and executing runs. It excludes build time.</summary>
    public long BudgetNanos { get; init; }

    /// <summary>The tolerated change in the runs' metrics, as a fraction.</summary>
    public double Allowed => AllowedCosts.GetValueOrDefault(GateFlags.Runs, 0.1);

    public IReadOnlyDictionary<string, double> AllowedCosts { get; init; } = new Dictionary<string, double>();

    /// <summary>The plan for soak rounds, or null if they are disabled.</summary>
    public SoakPlan? Soak { get; init; }

    /// <summary>Whether to allow builds that were compiled differently, or that share a changed file.</summary>
    public bool Force { get; init; }

    /// <summary>The template for each run. The gate sets the program, seed and directory.</summary>
    public required RunRequest Run { get; init; }

    public bool ComparesImages => Run.Spec.Has(Flags.ImageTag);

    /// <summary>An optional file to which the result is appended as Markdown.</summary>
    public string? SummaryFile { get; init; }

    /// <summary>Extra arguments for the candidate's nodes. Used only by tests.</summary>
    public IReadOnlyList<string> TestCandidate { get; init; } = [];

    /// <summary>
    /// True if runs are needed even for identical builds: to check thresholds, or because a test degrades the
    /// candidate.
    /// </summary>
    public bool AsksForRuns => !Run.Thresholds.IsEmpty || TestCandidate.Count > 0;

    /// <summary>
    /// The defaults for a gate's runs. Runs are short, because more runs are more informative than longer ones. The
    /// workload has equal reads and writes, at a rate that two CPUs handle easily, since CPU contention says little
    /// about a build. The kill targets a follower, because losing the leader would affect the p99 of only some runs. A
    /// run with unusually high generator lag indicates a busy machine and is retried.
    /// </summary>
    public static RunSpec Defaults { get; } = RunSpec.Empty
        .With(Flags.Workload, "a")
        .With(Flags.Rate, LoadShape.Of(1000))
        .With(Flags.Records, 1000)
        .With(Flags.Warmup, 1_000_000_000)
        .With(Flags.Duration, 6_000_000_000)
        .With(Flags.Kill, 1)
        .With(Flags.KillRole, "replica")
        .With(Flags.MaxLag, 25_000_000);

    /// <summary>
    /// Validates a spec with <see cref="GateFlags"/> and creates the options. Throws <see cref="UsageException"/>.
    /// </summary>
    public static GateOptions Of(RunSpec spec, RunContext context)
    {
        StageRules.Refuse(spec, "gate");
        var system = spec.Get(Flags.Strategy);
        var baseline = spec.Get(GateFlags.Baseline)
            ?? throw new UsageException("gate needs --baseline, such as git:origin/main");
        if (system.File is { } store)
        {
            UsageException.ThrowIf(store.Nodes.Max == 0,
                $"gate compares two node programs, but the description of {store.Name} has no start command", Flags.Strategy);
            spec = WithSides(spec, store, baseline, context);
            var counter = spec.Get(GateFlags.Allow).Select(rise => rise.Name)
                .FirstOrDefault(CostComparison.Names.Contains);
            UsageException.ThrowIf(counter is not null,
                $"--allow {counter}: only the built-in stores have counters; use runs=N%", GateFlags.Allow);
            UsageException.ThrowIf(spec.Has(GateFlags.Slow) || spec.Has(GateFlags.Chatter),
                "--test-slow and --test-chatter are for the built-in stores");
        }

        var defaults = Defaults;
        if (RunResolver.ResolveCluster(spec, context).Store.Tolerance == 0)
        {
            defaults = defaults.Without(Flags.Schedule);
        }
        else if (!system.Facts.HasLeader)
        {
            defaults = defaults.Without(Flags.KillRole);
        }

        var allowed = spec.Get(GateFlags.Allow).GroupBy(rise => rise.Name)
            .ToDictionary(rises => rises.Key, rises => rises.Last().Percent / 100);
        var soak = new SoakPlan(spec.Find(GateFlags.Soak) ?? Math.Max(SoakPlan.DefaultNanos, spec.Get(Flags.Duration)))
        {
            Ages = true,
            Recovers = spec.Find(Flags.Kill) != 0 && double.IsFinite(allowed.GetValueOrDefault(GateChecks.Recovery)),
        };
        return new GateOptions
        {
            Baseline = baseline,
            Candidate = spec.Get(GateFlags.Candidate),
            BudgetNanos = spec.Get(GateFlags.Budget),
            AllowedCosts = allowed,
            Soak = soak.Nanos > 0 ? soak : null,
            Force = spec.Get(GateFlags.Force),
            Run = RunResolver.Resolve(
                spec.Over(defaults.AsDefaults()), context with { QuietNanos = QuietNanos, IgnoresFileLength = true }),
            TestCandidate =
            [
                .. spec.Get(GateFlags.Slow) is > 0 and var percent ? [$"--test-slow={percent}"] : (string[])[],
                .. spec.Get(GateFlags.Chatter) ? ["--test-chatter"] : (string[])[],
            ],
        };
    }

    /// <summary>Returns the template for the runs of the side with this program or image.</summary>
    public RunRequest RunOf(GateBuild side) =>
        Run.With(Run.Spec.With(ComparesImages ? Flags.ImageTag : Flags.NodeProgram, side.Program));

    public RoundPlan RoundsOf(RunRequest baseline, RunRequest candidate)
    {
        List<RoundKind> kinds = [.. RoundKinds.OfGate.Where(kind => kind.Option is null || IsOn(kind.Option))];
        return new([baseline, candidate], ["the baseline", "the candidate"], kinds)
        {
            Soak = Soak, Connections = ManyConnections(), IsInRealTime = IsInRealTime,
        };
    }

    /// <summary>Returns the rounds of two builds. Each run takes the lag limit that applies when it starts.</summary>
    public RoundSeries RoundsOf(
        IReadOnlyList<GateBuild> builds, LagLimit lag, RunSeries series, Action<IReadOnlyList<FinishedRun>> beforeRetry)
    {
        var plan = RoundsOf(RunIn(0, 0), RunIn(1, 0));
        return new RoundSeries(plan, RunIn, series) { MaxAttempts = LagLimit.Attempts, BeforeRetry = beforeRetry };

        RunRequest RunIn(int side, int round)
        {
            var spec = RunOf(builds[side]).Spec.With(Flags.MaxLag, lag.Nanos, Run.Spec.OriginOf(Flags.MaxLag));
            var context = Run.Context with { TestArguments = side == 0 ? [] : TestCandidate };
            return new RunRequest(spec, context)
                .WithSeed(Run.Seed + (ulong)round)
                .KeptIn(Path.Combine(series.DirectoryPath, Sides[side]));
        }
    }

    public static string NoBuild(SystemFile store) =>
        $"the description of {store.Name} does not say how it is built; add "
        + "\"build\": { \"command\": [\"make\"], \"program\": \"bin/mystore\" }";

    private bool IsOn(string name) => double.IsFinite(AllowedCosts.GetValueOrDefault(name));

    private int ManyConnections()
    {
        // All requests reach an embedded store through one pipe.
        if (Run.System.Client.IsEmbedded)
        {
            return 1;
        }

        // An external client program needs a separate process for each connection.
        return Run.System.Client.RunsProgram ? 4 : 16;
    }

    /// <summary>Validates the sides of an external store, and sets the option in which their runs differ.</summary>
    private static RunSpec WithSides(RunSpec spec, SystemFile store, string baseline, RunContext context)
    {
        var candidate = spec.Get(GateFlags.Candidate);
        UsageException.ThrowIf(IsImage(baseline, context) != IsImage(candidate, context),
            "an image can be compared only with another image; give both --baseline and --candidate as NAME:TAG");
        if (IsImage(baseline, context))
        {
            return spec.With(Flags.ImageTag, baseline);
        }

        CheckSide(store, baseline, GateFlags.Baseline, context);
        CheckSide(store, candidate, GateFlags.Candidate, context);

        // The program in the store description need not exist, because each run uses the baseline or candidate build.
        return spec.Derive(Flags.NodeProgram, "{baseline or candidate}");
    }

    private static bool IsImage(string? side, RunContext context) => !Builds.IsToBeBuilt(side)
        && ImageChoice.IsTaggedName(side!) && !Path.Exists(Path.Combine(context.DirectoryPath, side!));

    private static void CheckSide(SystemFile store, string? side, Flag flag, RunContext context)
    {
        UsageException.ThrowIf(Builds.IsToBeBuilt(side) && store.Build is null,
            $"{NoBuild(store)}, or give {flag.Name} the path of a program", flag);
        _ = Builds.IsToBeBuilt(side) ? null : StoreBuilds.ProgramAt(store, side!, context.DirectoryPath);
    }
}

/// <summary>The options that only <c>gate</c> has.</summary>
internal static class GateFlags
{
    public const string Runs = "runs";

    private const string Off = "off";

    public static readonly Flag<string?> Baseline = new(
        "--baseline", Forms.Text("PATH|git:REF|IMAGE:TAG")!,
        "Node program or Docker image to compare against, or a commit to build, for which an external store needs \"build\" in its description. "
        + "A branch means the commit at which the candidate left it; git:main~0 is its tip.");

    public static readonly Flag<string?> Candidate =
        new("--candidate", Baseline.Typed, "Node program or image to test.") { DefaultText = "built from the work tree" };

    public static readonly Flag<bool> Force =
        new("--force", Forms.Switch, "Compares builds even if they were compiled differently, or share a file that a commit or a build changes.");

    public static readonly Flag<long> Budget = new(
        "--budget", Forms.Duration(),
        "Time limit, which the soak round and the primary's kill may overrun. Most regressions show within four minutes, and those that need soak rounds later; a noisy store needs the full budget to pass.")
    { Default = 600_000_000_000 };

    public static readonly Flag<long> Soak = new(
        "--soak", SoakPlan.Form,
        "Length of a round of continuous load, which checks resources, stalls and the time to catch up; 0s skips it.")
    { DefaultText = "30s, or --duration if that is longer" };

    public static readonly Flag<IReadOnlyList<(string Name, double Percent)>> Allow = new(
        "--allow", Forms.Of("NAME=N%", Rise, Text).Many(),
        "Tolerated change, such as runs=10% for the metrics of the short rounds (the default), memory=50% "
        + $"or messages=5%. The metrics and checks (NAME={Off} disables one) are {MetricOptions.ListOf(MetricOptions.OfGate)}. "
        + $"Counters of the built-in stores are {string.Join(", ", CostComparison.Names)}. Repeatable.")
    { AddsUp = true, Default = [] };

    public static readonly Flag<int> Slow = new("--test-slow", Forms.Number(0, 10_000), "") { IsHidden = true };

    public static readonly Flag<bool> Chatter = new("--test-chatter", Forms.Switch, "") { IsHidden = true };

    public static Flag[] All => [Baseline, Candidate, Force, Budget, Soak, Allow, Slow, Chatter];

    private static string Text((string Name, double Percent) rise) =>
        $"{rise.Name}={(double.IsFinite(rise.Percent) ? ShareText.PercentText(rise.Percent) : Off)}";

    private static (string Name, double Percent) Rise(string text)
    {
        var parts = text.Split('=', 2, StringSplitOptions.TrimEntries);
        var name = MetricOptions.MainName(parts[0]);
        var share = parts[^1];
        string[] names = [Runs, .. CostComparison.Names, .. MetricOptions.OfGate];
        if (!names.Contains(name))
        {
            throw Forms.Wrong(name, $"is not one of {MetricOptions.ListOf(names)}");
        }

        if (MetricOptions.OfGate.Contains(name) && share.Equals(Off, StringComparison.OrdinalIgnoreCase))
        {
            return (name, double.PositiveInfinity);
        }

        if (MetricOptions.IsEvent(name))
        {
            throw Forms.Wrong(text, $"is not possible, because this check has no margin; use {name}={Off}");
        }

        return ShareText.Percent(share) is { } percent and <= 10_000 ? (name, percent)
            : throw Forms.Wrong(text, $"is not a percentage such as {name}=10%{ShareText.Doubt(share)}");
    }
}
