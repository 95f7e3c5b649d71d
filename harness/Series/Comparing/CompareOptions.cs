using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Series.Rounds;
using Testbed.Harness.Stores;
using Testbed.Judging;
using Testbed.Operations;
using static Testbed.Harness.UsageException;

namespace Testbed.Harness.Series.Comparing;

/// <summary>The options of a comparison, either of finished runs or of new runs.</summary>
internal sealed record CompareOptions
{
    /// <summary>The baseline's run directories. Like <see cref="Candidate"/>, empty when comparing new runs.</summary>
    public IReadOnlyList<string> Baseline { get; init; } = [];

    public IReadOnlyList<string> Candidate { get; init; } = [];

    /// <summary>Finished runs to chart as latency over goodput, instead of a baseline and a candidate.</summary>
    public IReadOnlyList<RunGroup> Charted { get; init; } = [];

    /// <summary>
    /// The first run of each side in each cell of <see cref="Plan"/>, baseline first. Empty when comparing finished
    /// runs.
    /// </summary>
    public IReadOnlyList<IReadOnlyList<RunRequest>> Cells { get; init; } = [];

    /// <summary>The compared configurations and the varied options. Null when comparing finished runs.</summary>
    public ComparisonPlan? Plan { get; private init; }

    /// <summary>
    /// Returns the run options for a sweep cell, a configuration and a seed. The seed also determines the random
    /// faults.
    /// </summary>
    public Func<int, int, ulong, RunRequest> RunOf { get; private init; } = null!;

    /// <summary>The options shared by all runs, such as thresholds and the results directory.</summary>
    public required RunRequest Run { get; init; }

    /// <summary>The names of the systems to run. Empty when comparing finished runs.</summary>
    public IReadOnlyList<string> Strategies =>
        [.. Cells.Take(1).SelectMany(c => c.Select(run => run.System.Name))];

    public IReadOnlyList<FailRule> FailOn => Run.Spec.Get(CompareFlags.FailOn);

    public int Repeat => Run.Spec.Get(CompareFlags.Repeat);

    public long BudgetNanos => Run.Spec.Find(CompareFlags.Budget)
        ?? (Cells.Count > 1 ? Cells.Count * WorkloadList.BudgetNanos : CompareFlags.Budget.Default);

    /// <summary>
    /// The plan of each cell for running rounds until its result is conclusive. Empty if the number of runs is fixed.
    /// </summary>
    public IReadOnlyList<RoundPlan> Rounds => IsInRounds ? [.. Cells.Select(RoundsOf)] : [];

    public bool Force => Run.Spec.Get(CompareFlags.Force);

    /// <summary>
    /// True if the comparison can be resumed. False if it refers to a container image by name, because
    /// the image may have changed in the meantime, or if a new search for the peak would give other rates.
    /// </summary>
    public bool CanGoOn => !Cells.SelectMany(cell => cell).Any(run =>
        run.Place.Kind == ClusterKind.Kubernetes || run.Load.Share is not null
        || (run.Place.Kind == ClusterKind.Docker && (run.Place.NodeImage ?? run.System.Launcher.Image) is not null));

    private bool IsInRounds { get; init; }

    private long SoakNanos
    {
        get
        {
            var usual = FailOn.Count > 0 ? SoakPlan.DefaultNanos : RoundPlan.WholeNanos;
            return Run.Spec.Find(CompareFlags.Soak)
                ?? (Run.Spec.IsExplicit(Flags.Duration) ? Run.Load.DurationNanos : usual);
        }
    }

    /// <summary>Returns true if the spec asks for new runs.</summary>
    public static bool MakesRuns(RunSpec spec, string directory) =>
        new Flag[] { CompareFlags.Systems, CompareFlags.Sides, CompareFlags.Programs, CompareFlags.Vary }.Any(spec.Has)
        || spec.Has(CompareFlags.ImageTags) || (spec.IsMeant(Flags.Workload) && WorkloadList.IsIn(spec, directory));

    /// <summary>Creates the options for comparing finished runs.</summary>
    public static CompareOptions Of(
        IReadOnlyList<string> baseline, IReadOnlyList<string> candidate, RunSpec spec, RunContext context)
    {
        var ofRuns = Flags.All.Except(Flags.In(Flags.OfResults, Flags.OfThresholds, Flags.OfOutput))
            .Concat([CompareFlags.Repeat, CompareFlags.Budget, CompareFlags.Soak, Flags.Plant, Flags.LyingNode]);
        return ofRuns.FirstOrDefault(spec.IsMeant) is { } flag
            ? throw new UsageException(
                $"{flag.Name} needs --systems; it does not apply to finished runs", flag)
            : new CompareOptions
            {
                Baseline = baseline,
                Candidate = candidate,
                Run = new RunRequest(ThresholdFile.Load(spec.Without(Flags.ValueSize), context.DirectoryPath), context),
            };
    }

    /// <summary>Creates the options for comparing new runs. Validates all runs before the first one starts.</summary>
    public static CompareOptions Of(RunSpec spec, RunContext context)
    {
        var programs = spec.Get(CompareFlags.Programs);
        var sides = SidesOf(spec);
        var isList = WorkloadList.IsIn(spec, context.DirectoryPath);
        var isInRounds = sides.Count > 1 && !spec.Has(CompareFlags.Repeat) && VariationsOf(spec).Count == 0;
        spec = isList ? WorkloadList.Expand(spec, context.DirectoryPath, isInRounds) : spec;
        context = context with { IgnoresFileLength = isList || isInRounds };
        var variations = VariationsOf(spec);
        Check(spec, sides, variations, isInRounds);
        spec = spec.Get(CompareFlags.Sizes) is [var size] ? spec.With(Flags.ValueSize, size, null)
            : spec.Without(Flags.ValueSize);

        // The first variation changes fastest.
        var cells = variations.Aggregate<Variation, Variant[][]>([[]], (before, variation) =>
            [.. from value in variation.Values from cell in before select (Variant[])[.. cell, value]]);
        SystemDescription SystemOf(Variant[] cell, Variant side) => StoreOf(spec, cell, side, context);
        List<SystemDescription> systems = [.. from cell in cells from side in sides select SystemOf(cell, side)];
        ThrowIf(spec.Has(Flags.NodeProgram) && systems.All(system => system.BuiltIn is null)
            && systems.DistinctBy(system => system.Launcher.Program).Count() > 1,
            "--node-program names one program, and these stores have different ones; name both with "
            + "--node-programs", Flags.NodeProgram);

        var plan = new ComparisonPlan(LabelsOf(sides, systems), [.. variations.Select(variation => variation.Axis)]);
        RunRequest RunOf(int cell, int side, ulong? seed)
        {
            Variant[] variants = [sides[side], .. cells[cell]];
            var own = variants.Aggregate(spec, (lower, variant) => variant.Over(lower));
            bool IsExplicit(Flag flag) => variants.Any(variant => variant.Spec.Has(flag));
            ThrowIf(new Flag[] { Flags.Code, Flags.Nodes }.Any(flag => IsExplicit(flag) && !own.Has(flag)),
                $"{plan.NameOf(cell, side)}: the erasure code does not match the number of nodes", CompareFlags.Vary);
            own = variations.Any(each => each.IsOfSizes) ? own.Over(Sweep.DefaultsOf(own.Get(Flags.ValueSize))) : own;
            own = SideOf(own, systems, SystemOf(cells[cell], sides[side]), flag => sides[side].Spec.Has(flag)
                || (IsExplicit(flag) && systems.All(system => Overrides.Lacked(system).Contains(flag))));
            own = programs.Count > 0 ? own.With(Flags.NodeProgram, programs[side]) : own;
            CheckVaried(own, variations);
            try
            {
                var run = RunResolver.Resolve(
                    own.Has(Flags.Seed) && seed is not null ? own.With(Flags.Seed, seed) : own,
                    context with { Seed = seed ?? context.Seed });
                return isList ? run.WithoutReport() : run;
            }
            catch (UsageException e) when (spec.Has(CompareFlags.Vary) || spec.Has(CompareFlags.Sides))
            {
                throw new UsageException(Origin.Locate([plan.NameOf(cell, side)], e.Message), [.. e.About]);
            }
        }

        List<IReadOnlyList<RunRequest>> runs =
            [.. cells.Select((_, cell) => sides.Select((_, side) => RunOf(cell, side, null)).ToList())];
        SweepRules.RequireDistinct(plan, runs);
        var builds = runs.SelectMany(cell => cell).Where(run => run.System.BuiltIn is not null)
            .Select(run => run.Place.NodeProgram).Distinct().ToList();
        foreach (var build in builds.Skip(1).Where(_ => !spec.Get(CompareFlags.Force)))
        {
            NodeBuild.RequireSameKind(builds[0], build);
        }

        return new CompareOptions
        {
            Cells = runs, Run = runs[0][0], Plan = plan, RunOf = (cell, side, seed) => RunOf(cell, side, seed),
            IsInRounds = isInRounds,
        };
    }

    /// <summary>Returns these options with a change that applies to every run.</summary>
    public CompareOptions WithEachRun(Func<RunRequest, RunRequest> change) =>
        this with { RunOf = (cell, side, seed) => change(RunOf(cell, side, seed)) };

    /// <summary>
    /// Lists everything that affects the results: options, file contents, environment, machine and binaries.
    /// </summary>
    public string Identity() => string.Join('\n', Cells.SelectMany(cell => cell.SelectMany(IdentityOf).Append("")));

    /// <summary>Returns the plan of a cell's rounds, given the first run of each side.</summary>
    public RoundPlan RoundsOf(IReadOnlyList<RunRequest> cell) => new(cell, Plan!.Sides, Plan.Kinds)
    {
        HasFailRules = FailOn.Count > 0,
        IsInRealTime = cell.Any(run => run.Load.MayOverload) && !Run.Spec.Has(CompareFlags.Soak),
        Soak = SoakNanos == 0 ? null
            : new SoakPlan(SoakNanos) { Recovers = FailOn.Any(rule => rule.Metric == GateChecks.Recovery) },
        WarmupNanos = RoundPlan.WarmupOf(cell),
    };

    private static IEnumerable<string> IdentityOf(RunRequest run) =>
    [
        .. ResolvedSetup.WithSubject(run), run.System.File?.Text ?? "", Environment.MachineName,
        .. run.Thresholds.All.Select(limit => limit.Text), DurationText.Format(run.Load.MaxLagNanos),
        .. run.Variables.Shown.Select(pair => $"{pair.Key}={pair.Value}"),
        .. StoreIdentity.FilesOf(run.System, run.Place.NodeProgram, run.Faults.UpgradeTo),
    ];

    /// <summary>Returns the store that the user named, or else the one that a URL or YCSB's login implies.</summary>
    private static SystemDescription StoreOf(RunSpec spec, Variant[] cell, Variant side, RunContext context)
    {
        var given = spec.Has(CompareFlags.Systems) || spec.Has(CompareFlags.Sides) ? [.. cell, side] : cell;
        var own = cell.Prepend(side).Aggregate(spec, (lower, variant) => variant.Over(lower));
        var naming = Array.Find(given, each => each.Spec.Has(Flags.Strategy))?.Spec
            ?? ConnectionResolver.Resolve(own, context.DirectoryPath);
        return naming.Get(Flags.Strategy);
    }

    private static bool IsAttached(RunSpec spec) =>
        spec.Get(Flags.Cluster) == ClusterKind.Attach || spec.Get(Flags.Nodes)?.Url is not null;

    /// <summary>Rejects variations that may not change what their labels say.</summary>
    private static void CheckVaried(RunSpec run, List<Variation> variations)
    {
        foreach (var variation in variations)
        {
            var name = variation.TypedName;
            ThrowIf(variation.Option.Flag == Flags.Level && IsAttached(run),
                "the harness cannot change the durability of a running store; vary a client setting, or let it start the nodes",
                CompareFlags.Vary);
            var isOfNodes = run.Get(Flags.Strategy).Launcher.NamedSettings.ContainsKey(name);
            ThrowIf(variation.Option.Flag == Flags.ClientSetting && isOfNodes,
                $"{name} may be a setting of the client or of the nodes; write client.{name}=A,B or setting={name}=A,{name}=B",
                CompareFlags.Vary);
        }
    }

    private static List<Variant> SidesOf(RunSpec spec)
    {
        var systems = spec.Has(CompareFlags.Sides) && !spec.Has(CompareFlags.Systems) ? []
            : spec.Get(CompareFlags.Systems);
        List<Variant> sides =
            [.. systems.Select(system => Variant.Of(Flags.Strategy, system)), .. spec.Get(CompareFlags.Sides)];
        if (spec.Get(CompareFlags.ImageTags) is { Count: > 0 } tags)
        {
            ThrowIf(sides.Count != 1 || tags.Count < 2,
                "--image-tags needs one store and two tags, as in: --systems postgres --image-tags 16,17", CompareFlags.ImageTags);
            ThrowIf(spec.IsMeant(Flags.ImageTag), "--image-tags names both images; omit --image-tag", Flags.ImageTag);
            return [.. tags.Select(sides[0].WithImageTag)];
        }

        return spec.Has(CompareFlags.Programs) && sides is [var one] ? [one, one] : sides;
    }

    private static List<Variation> VariationsOf(RunSpec spec) => spec.Get(CompareFlags.Sizes) is { Count: > 1 } sizes
        ? [
            new Variation(new VariedOption(Flags.ValueSize), [.. sizes.Select(b => Variant.Of(Flags.ValueSize, b))]),
            .. spec.Get(CompareFlags.Vary),
        ]
        : [.. spec.Get(CompareFlags.Vary)];

    private static void Check(RunSpec spec, List<Variant> sides, List<Variation> variations, bool isInRounds)
    {
        var hasPrograms = spec.Has(CompareFlags.Programs);
        ThrowIf(sides.Count < 2 && variations.Count == 0, spec.Has(CompareFlags.Sides)
            ? "only one --side was given; add another, or --vary"
            : $"--systems: '{sides[0].Spec.Get(Flags.Strategy).Name}' is not two systems such as raft,ecc; see: "
                + "harness systems", CompareFlags.Systems, CompareFlags.Sides);
        var hasFaults = Flags.Schedule.Any(
            flag => spec.IsExplicit(flag) || sides.Exists(side => side.Spec.IsExplicit(flag)));
        var wouldMissFaults = spec.Get(CompareFlags.FailOn)
            .Any(rule => rule.Metric is GateChecks.Stall or GateChecks.Failed);
        ThrowIf(hasFaults && wouldMissFaults,
            "--fail-on: stall and failed are judged without faults; with faults, use write_stall_us or not_ok_share",
            CompareFlags.FailOn);
        foreach (var ofRounds in new[] { CompareFlags.Budget, CompareFlags.Soak })
        {
            ThrowIf(spec.IsMeant(ofRounds) && !isInRounds,
                $"--repeat and sweeps make a fixed number of runs; leave out {ofRounds.Name}", ofRounds);
        }

        ThrowIf(variations.Count > 2,
            "at most two options can vary, a list of --value-size included", CompareFlags.Vary);
        ThrowIf(variations.Count > 0 && spec.Has(CompareFlags.FailOn), spec.Has(CompareFlags.Vary)
            ? "--fail-on cannot be combined with --vary" : "--fail-on needs a single --value-size",
            CompareFlags.FailOn, CompareFlags.Sizes);
        ThrowIf(sides.Count > 2 && (spec.Has(CompareFlags.FailOn) || hasPrograms),
            "--fail-on and --node-programs need exactly two sides", CompareFlags.FailOn, CompareFlags.Programs);
        ThrowIf(hasPrograms && spec.Has(Flags.NodeProgram),
            "--node-programs names both builds; leave out --node-program", Flags.NodeProgram);

        // Reject an option that is set twice: one value would silently win, and the labels would be wrong.
        var hasSides = spec.Has(CompareFlags.Systems) || spec.Has(CompareFlags.Sides);
        IEnumerable<VariedOption> OptionsOf(IEnumerable<Variant> all) =>
            all.SelectMany(variant => variant.Settings).Select(setting => setting.Option).Distinct();
        var twice = variations.SelectMany(variation => OptionsOf(variation.Values))
            .Concat(hasSides ? OptionsOf(sides) : []).Concat(hasPrograms ? [new VariedOption(Flags.NodeProgram)] : [])
            .CountBy(option => option).Where(option => option.Value > 1).Select(option => option.Key)
            .Concat(spec.Get(CompareFlags.Vary).Select(variation => variation.Option)
                .Where(option => !option.Flag.AddsUp && spec.OriginOf(option.Flag)?.Kind == OriginKind.Given))
            .FirstOrDefault();
        ThrowIf(twice is not null, $"{twice?.Name} is set in two places; keep one of them", CompareFlags.Vary);
    }

    /// <summary>Returns the shortest labels that distinguish the compared configurations.</summary>
    private static string[] LabelsOf(List<Variant> sides, List<SystemDescription> systems)
    {
        string[] Labels(Func<SystemDescription, string> name) =>
            [.. sides.Zip(systems, (side, system) => side.Label(name(system)))];
        var titles = Labels(system => system.Facts.Title);
        return Array.Find([titles, Labels(system => system.Name)], labels => labels.Distinct().Count() == sides.Count)
            ?? (sides.Count == 2 ? ["baseline", "candidate"] : [.. titles.Select((title, i) => $"{title} {i + 1}")]);
    }

    /// <summary>
    /// Builds the spec of one side from the options that apply to it. An unspecified durability level or node count
    /// gets a value that all sides support, so that the metrics are comparable.
    /// </summary>
    /// <param name="stays">Returns true for an option that can only be meant for this side. If unsupported, it is
    /// rejected instead of dropped.</param>
    private static RunSpec SideOf(
        RunSpec spec, IReadOnlyList<SystemDescription> all, SystemDescription system, Func<Flag, bool> stays)
    {
        var started = all.Where(each => each.MaxNodes > 0).DefaultIfEmpty(system);
        var nodes = spec.Find(Flags.Code)?.Nodes ?? spec.Get(Flags.Sites)?.Nodes ?? Math.Max(
            started.Min(each => each.DefaultNodes), started.Max(each => each.MinNodes));
        if (!IsAttached(spec) && !spec.Has(Flags.Nodes) && system.MaxNodes > 0 && nodes != system.DefaultNodes)
        {
            spec = spec.With(Flags.Nodes, new NodeChoice(nodes, []));
        }

        if (!IsAttached(spec) && !spec.Has(Flags.Level))
        {
            var levels = Array.FindAll(
                Enum.GetValues<Durability>(),
                level => all.All(each => each.DurabilityLevels.Contains(level)));
            ThrowIf(levels.Length == 0, "the stores have no durability level in common: "
                + string.Join("; ", all.Select(each => $"{each.Name} supports {RunRules.LevelsOf(each)}").Distinct()));
            spec = levels[0] == system.DefaultDurability ? spec : spec.With(Flags.Level, levels[0]);
        }

        // If all stores are external, drop nothing, so that an option that none of them supports is rejected.
        if (all.Any(each => each.Options.Count > 0))
        {
            Flag[] lacked = [.. Overrides.Lacked(system), .. system.BuiltIn is null ? (Flag[])[Flags.NodeProgram] : []];
            spec = spec.Without([.. lacked.Where(flag => !stays(flag))]);
        }

        if (!IsAttached(spec) && system.MaxNodes == 0 && all.Any(each => each.MaxNodes > 0))
        {
            spec = spec.Without(Flags.Nodes, Flags.BasePort);
        }

        return spec.With(Flags.Strategy, system);
    }
}
