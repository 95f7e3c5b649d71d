using System.Globalization;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores;
using Testbed.Results;
using Testbed.Simulator;
using static Testbed.Harness.UsageException;

namespace Testbed.Harness.Series.Simulate;

/// <summary>The options of <c>harness simulate</c>.</summary>
internal sealed class SimulateOptions
{
    private const string Both = "both";
    private const int MaxJobs = 256;
    private const long LongestNanos = SimulationLimits.LongestPlanMicros * 1_000;

    // The plan duration for --fault. It is 10 s below the simulator's limit, to leave time for faults without an
    // explicit end.
    private const long WrittenNanos = LongestNanos - 10_000_000_000;

    private static readonly SystemDescription[] Simulated = [.. KnownSystems.All.Where(s => s.BuiltIn is not null)];

    private static readonly Flag<string> Strategy = new(
        "--strategy", Forms.Word([.. Simulated.Select(system => system.Name), Both]), "Store to simulate.")
    { Alias = Flags.Strategy.Alias, Default = Both };

    private static readonly Flag<(ulong First, ulong Last)> Range = new(
        "--seeds", Forms.Of("A..B", ReadRange, range => $"{range.First}..{range.Last}"), "Range of seeds to simulate, inclusive.")
    { Default = (1, 1000) };

    private static readonly Flag<int> JobCount =
        new("--jobs", Forms.Number(1, MaxJobs), "Simulations to run in parallel.") { DefaultText = "cores" };

    private static readonly Flag<string?> Run = new(
        "--plan", Forms.Text("RUN")!, "Replays the faults of an earlier run, given by directory, name, label or 'latest'.");

    private static readonly Flag<bool> Trace = new("--trace", Forms.Switch, "Prints one line per event; needs --seed.");

    private static readonly Flag<bool> NoShrink =
        new("--no-shrink", Forms.Switch, "Does not minimise a failing simulation.");

    private static readonly Flag<IReadOnlyList<int>?> Keep = new(
        "--keep-faults", Forms.Of("N,N", ReadKept, kept => kept.Count == 0 ? "none" : string.Join(',', kept))!,
        "Numbers of the generated faults to keep, or 'none'. All other faults are skipped.");

    private static readonly Flag<int> Clients =
        new("--clients", Forms.Number(0, 4), "Number of client processes.") { DefaultText = "chosen by the seed" };

    private static readonly Flag<int> Operations = new(
        "--operations", Forms.Number(0, 1_000_000), "Maximum operations per logical client while faults are injected.");

    private readonly RunSpec _spec;
    private readonly FaultPlan? _plan;

    /// <summary>
    /// Validates the options. Throws <see cref="UsageException"/>, or any error from reading the <c>--plan</c> run.
    /// </summary>
    /// <param name="spec">The values of the options in <see cref="All"/>.</param>
    /// <param name="findRun">Resolves the name of a run to its directory.</param>
    public SimulateOptions(RunSpec spec, Func<string, string> findRun)
    {
        _spec = spec;
        Systems = [.. Simulated.Where(system => spec.Get(Strategy) is Both || spec.Get(Strategy) == system.Name)];
        Seeds = spec.Find(Flags.Seed) is { } seed ? (seed, seed) : spec.Get(Range);
        ThrowIf(spec.Has(Flags.Seed) && spec.Has(Range), "--seed and --seeds are mutually exclusive");
        ThrowIf(spec.Get(Trace) && Seeds.First != Seeds.Last, "--trace needs one seed: add --seed N");
        foreach (var names in Systems.Select(system => Simulation.PlantNames(system.BuiltIn!.Simulated)))
        {
            ThrowIf(spec.Get(Flags.Plant) is { } plant && !names.Contains(plant),
                $"--plant: '{spec.Get(Flags.Plant)}' is not one of {string.Join(", ", names)}");
        }

        ThrowIf(((bool[])[spec.Has(Flags.Fault), Chaos is not null, spec.Has(Run)]).Count(said => said) > 1,
            "--fault, --chaos and --plan are mutually exclusive");
        _plan = spec.Get(Run) is { } run ? RecordedBy(findRun(run)) : spec.Has(Flags.Fault) ? Written() : null;
        ThrowIf(_plan is not null && !Simulation.Fits(_plan),
            $"the faults last longer than the simulation's limit of {DurationText.Format(LongestNanos)}");
    }

    public static IEnumerable<Flag> All =>
    [
        .. ((Flag[])
        [
            Strategy, Range, Flags.Seed with { Help = "Simulates a single seed.", DefaultText = null }, JobCount,
            Flags.Fault with
            {
                Typed = Flags.Fault.Typed with { Placeholder = "FAULT" },
                Help = "Injects this fault instead of random faults, for example \"kill:primary@2s for 1s\"; repeatable.",
            },
            Flags.Chaos with { Help = "Uses the random fault schedule of 'harness run --chaos' instead of the simulator's." },
            Run,
        ]).Select(flag => flag with { Section = "What to run" }),
        .. ((Flag[])[Trace, NoShrink, Keep, Clients, Operations, Flags.Plant])
            .Select(flag => flag with { Section = "Debugging" }),
    ];

    public IReadOnlyList<SystemDescription> Systems { get; }

    public (ulong First, ulong Last) Seeds { get; }

    public int Jobs => 1 + (int)Math.Min(
        Seeds.Last - Seeds.First, (ulong)(_spec.Find(JobCount) ?? Math.Min(MaxJobs, Environment.ProcessorCount)) - 1);

    public bool Shrinks => !_spec.Get(NoShrink);

    private ChaosLevel? Chaos => new FaultSettings(_spec).Chaos;

    /// <summary>
    /// Returns the options for one simulation. With <c>--chaos</c>, the faults match those of a real run with default
    /// options and the same seed.
    /// </summary>
    public SimulationOptions Of(SystemDescription system, ulong seed, TextWriter trace) => new()
    {
        Strategy = system.BuiltIn!.Simulated,
        Seed = seed,
        Plan = Chaos is { } level ? FaultRules.DrawForDefaults(level, system, seed) : _plan,
        KeepFaults = _spec.Get(Keep),
        Clients = _spec.Find(Clients),
        Operations = _spec.Find(Operations),
        Plant = _spec.Get(Flags.Plant),
        Trace = _spec.Get(Trace) ? trace.WriteLine : null,
    };

    /// <summary>Returns the command that reproduces this simulation exactly.</summary>
    public string Replay(SystemDescription system, SimulationOptions one) => "harness simulate " + string.Join(' ',
        _spec.Without(Range, JobCount, Trace, NoShrink).With(Strategy, system.Name).With(Flags.Seed, one.Seed)
            .With(Keep, one.KeepFaults).With(Clients, one.Clients).With(Operations, one.Operations)
            .Arguments.Select(ShellWord.Quote));

    private FaultPlan RecordedBy(string run)
    {
        var manifest = RunDirectory.Open(run).ReadManifest();
        var plan = FaultPlan.FromJson(manifest.FaultPlan ?? "");
        ThrowIf(plan.Faults.Any(fault => fault.Kind.IsDescribed),
            $"--plan: {manifest.RunId} used custom fault commands from its store description, which cannot be simulated");
        ThrowIf(plan.Faults.Any(fault => fault.NeedsRealNodes),
            $"--plan: {manifest.RunId} used event triggers, 'failover-wait' or the '|others' target, which cannot be simulated");
        var isLed = plan.Faults.Any(fault =>
            fault.Kind.IsMembership || fault.Target.Kind is TargetKind.Leader or TargetKind.Follower);
        var other = Systems.FirstOrDefault(system => isLed && !system.Facts.HasLeader);
        ThrowIf(other is not null,
            $"--plan: {manifest.RunId} had faults that need a primary, but {other?.Name} has none; use --system {manifest.Strategy}");
        ThrowIf(plan.Faults.Count == 0, $"--plan: {manifest.RunId} had no faults");
        return plan;
    }

    // The cluster size depends on the seed, so compile the plan for the smallest cluster: n0 to n2.
    private FaultPlan Written()
    {
        // When simulating both stores, validate the plan against the leaderless store, which supports fewer faults.
        var system = Systems.MinBy(description => description.Facts.HasLeader)!;
        return FaultPlanCompiler.Compile(
            new FaultRequest { Faults = _spec.Get(Flags.Fault) },
            new FaultLimits
            {
                Strategy = system.Name,
                HasLeader = system.Facts.HasLeader,
                WhyNot = kind => FaultSupport.WhyNot(kind, system, ClusterKind.Simulated),
                Nodes = 3,
                Tolerance = 1,
                DurationNanos = WrittenNanos,
                WarmupNanos = WrittenNanos,
                AllowOutage = true,
                IsSimulated = true,
                ClusterName = "a simulated cluster",
            },
            Seeds.First);
    }

    private static (ulong First, ulong Last) ReadRange(string text) => text.Split("..") is [var from, var to]
        && ulong.TryParse(from, NumberStyles.None, CultureInfo.InvariantCulture, out var first)
        && ulong.TryParse(to, NumberStyles.None, CultureInfo.InvariantCulture, out var last) && first <= last
            ? (first, last) : throw Forms.Wrong(text, "is not a range such as 1..10000");

    private static IReadOnlyList<int> ReadKept(string text) => text == "none" ? [] : [.. text.Split(',').Select(word =>
        int.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number : throw Forms.Wrong(text, "is not valid; expected a list such as 1,4,9, or 'none'"))];
}
