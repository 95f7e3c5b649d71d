using Testbed.Faults;
using Testbed.Harness.Load.Workloads;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Series.Doctor;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Series.Hunting;

/// <summary>
/// The options of <c>harness hunt</c>, and the search space derived from them. Options set by the user apply to every
/// run.
/// </summary>
internal sealed class HuntOptions
{
    private const double Rate = 200;
    private const long WarmupNanos = 3_000_000_000;
    private const long QuietNanos = 200_000_000;
    private const int SmallCluster = 3;
    private const int Connections = 8;

    public static readonly Flag<long> Budget = new(
        "--budget", Forms.Duration(), "Time limit for the search. No new runs start after it expires.")
    { Default = 600_000_000_000 };

    public static readonly Flag<long> ShrinkTime = new(
        "--shrink-time", Forms.Duration(),
        "Extra time after --budget to finish the last run, reproduce a failure and minimize its faults. With --keep-going, "
        + "this is also the time limit per failure.")
    { Default = 180_000_000_000 };

    public static readonly Flag<bool> KeepGoing = new(
        "--keep-going", Forms.Switch, "Continues after a failure is found, and reports how often each distinct failure occurred.");

    public static readonly Flag<IReadOnlyList<FindingName>> Known = new(
        "--known", Forms.Of("NAME", FindingName.Parse, name => name.ToString()).Many(),
        "Name of a known finding, such as 'lost-writes/power-off'. It is reported, but does not stop or fail the hunt.")
    { Default = [] };

    public static readonly Flag<int> Tries = new(
        "--tries", Forms.Number(1, 100), "Number of times to repeat a failing run, to measure how often the failure reproduces.")
    { Default = 5 };

    public static readonly Flag<int> Jobs = new(
        "--jobs", Forms.Number(1, 64), "Number of parallel runs, each with its own cluster. Allow about two CPUs per job.")
    { Default = 1 };

    public static readonly Flag<IReadOnlyList<FaultKind>> Only = new(
        "--only", Kinds, "Injects only these fault kinds, such as 'pause,partition'.")
    { Default = FaultKinds.All, DefaultText = "all faults that the store should survive" };

    public static readonly Flag<IReadOnlyList<FaultKind>> Skip = new(
        "--skip", Kinds, "Fault kinds to exclude.")
    { Default = [] };

    private readonly RunSpec _spec;
    private readonly RunContext _context;
    private readonly StoreLimits _limits;
    private readonly List<(string Name, string Why)> _refused = [];
    private readonly List<OperationType> _lacked = [];
    private readonly HashSet<KeyValuePair<string, string>> _badSettings = [];

    /// <summary>
    /// Resolves the options. Throws <see cref="UsageException"/> if no run is possible for this store.
    /// </summary>
    public HuntOptions(RunSpec spec, RunContext context, StoreLimits? limits = null)
    {
        StageRules.Refuse(spec, "hunt");
        _limits = limits ?? new StoreLimits();
        _spec = spec.Over(Defaults);
        _context = context with { QuietNanos = QuietNanos };

        // Find a workload that is valid with the user's options, because some consistency guarantees can be checked
        // only with certain workloads.
        var any = WorkloadChoice.Names.Select(name => _spec.Over(RunSpec.Empty.With(Flags.Workload, name)))
            .FirstOrDefault(each => Abilities.WhyNot(() => RunResolver.Resolve(each, context)) is null, _spec);
        Run = RunResolver.Resolve(any, context);
        UsageException.ThrowIf(Run.Place.Kind == ClusterKind.Attach,
            "a hunt starts a new cluster for each run; omit --cluster attach", Flags.Cluster);
        UsageException.ThrowIf(_spec.Get(Jobs) > 1 && Run.Place.BasePort > 0,
            "--base-port cannot be used with --jobs: parallel clusters would use the same ports", Flags.BasePort, Jobs);
        NoteLimits();
        var clusters = Clusters(any);
        TrialRun = RunResolver.Resolve(any.Over(SpecOf(clusters[0].Limits.Nodes, clusters[0].Level)), context);
        var actions = Run.System.Actions.Select(FaultKinds.Action);
        Scope = new HuntScope(clusters, Workloads(clusters[0]))
        {
            Settings = Run.System.Launcher.NamedSettings.Where(each => !Run.Place.NamedSettings.ContainsKey(each.Key))
                .ToDictionary(each => each.Key, each => each.Value.Values),
            Actions = [.. actions.Where(kind => FaultSupport.WhyNot(kind, Run.Store, Run.Place) is null)],
            Events = [.. Enum.GetValues<EventKind>().Where(kind => FaultSupport.WhyNot(kind, Run.Place) is null)],
            Jobs = _spec.Get(Jobs),
            OvertimeNanos = _spec.Get(ShrinkTime),
        };
        foreach (var kind in FaultKinds.All.Where(kind => clusters.TrueForAll(each => each.WhyNot(kind) is not null)))
        {
            var why = clusters[0].WhyNot(kind)!;
            var isAskedFor = _spec.Has(Only) && _spec.Get(Only).Contains(kind);
            UsageException.ThrowIf(isAskedFor && limits is null, $"--only {kind}: {why}", Only);
            _refused.Add((kind.Name, why));
        }
    }

    /// <summary>
    /// The default options for a hunt's runs. The load generator may fall far behind its schedule, because a hunt does
    /// not evaluate latency.
    /// </summary>
    public static RunSpec Defaults { get; } = RunSpec.Empty.With(Flags.Warmup, 0L, null)
        .With(Flags.MaxLag, 10_000_000_000, null).AsDefaults();

    /// <summary>The base options of a run, before the hunt varies anything.</summary>
    public RunRequest Run { get; }

    /// <summary>
    /// The options for the preflight check, which uses the base options and the first cluster configuration.
    /// </summary>
    public RunRequest TrialRun { get; }

    public HuntScope Scope { get; }

    /// <summary>The faults, workloads and settings that the hunt skips, each with the reason.</summary>
    public IReadOnlyList<(string Name, string Why)> Refused => _refused;

    private static ValueForm<IReadOnlyList<FaultKind>> Kinds =>
        Forms.Choice(FaultKinds.All, kind => kind.Name).List("KIND,...");

    public static TimeSpan TimeOf(RunSpec spec, Flag<long> flag) =>
        TimeSpan.FromTicks(spec.Get(flag) / TimeSpan.NanosecondsPerTick);

    /// <summary>Returns the maximum total duration of a hunt.</summary>
    public static TimeSpan DeadlineOf(RunSpec spec) => TimeOf(spec, Budget) + TimeOf(spec, ShrinkTime);

    /// <summary>
    /// Returns a copy of these options without the operations and faults that failed the preflight check.
    /// </summary>
    public HuntOptions Within(StoreLimits limits) => new(_spec, _context, limits);

    /// <summary>Excludes the given value of a store setting from all further runs.</summary>
    public void LeaveOut(KeyValuePair<string, string> setting, string why)
    {
        if (_badSettings.Add(setting))
        {
            NoteRefusal(HuntScope.NameOf(setting), why);
        }
    }

    public void NoteRefusal(string name, string why) => _refused.Add((name, why));

    /// <summary>
    /// Builds the options of one run. Throws <see cref="UsageException"/> as <c>harness run</c> would.
    /// </summary>
    /// <param name="attempt">The zero-based attempt. An inconclusive run is retried at half the rate, with a longer
    /// warm-up.</param>
    public RunRequest RunOf(Trial trial, int attempt = 0)
    {
        var workload = trial.Load.Workload;
        var known = KnownWorkloads.Find(workload);
        var lacked = _lacked.Intersect(trial.Load.Types).ToList();

        // If the user set any workload properties, skip the hunt's own mix, which could conflict with them.
        var properties = _spec.Has(Flags.Properties)
            ? lacked.ToDictionary(HuntLoad.PropertyOf, _ => "0")
            : trial.Load.PropertiesWithout(lacked);
        var settings = trial.Settings.Except(_badSettings).ToDictionary();
        var isShipped = WorkloadChoice.Names.Contains(workload);
        var chosen = SpecOf(trial.Cluster.Limits.Nodes, trial.Cluster.Level).With(Flags.Workload, workload)
            .With(Flags.Properties, properties.Count > 0 ? properties : null)
            .With(Flags.Setting, settings.Count > 0 ? settings : null)
            .With(Flags.Records, isShipped ? trial.Load.Records ?? (known is null ? 100 : null) : null)
            .With(Flags.ValueSize, isShipped && known is null ? 128L : null)
            .With(Flags.PinClients, trial.Mode == ClientMode.Pinned ? true : null)
            .With(Flags.Connections, trial.Mode == ClientMode.Independent ? Connections : null)
            .With(Flags.Clients, _limits.WhyOneWriter is null ? null : 1)
            .With(Flags.Duration, trial.DurationNanos, null)
            .With(Flags.Fault, trial.Faults.Count > 0 ? trial.Faults : null)
            .With(Flags.FailoverWait, trial.FailoverWaitNanos)
            .With(Flags.AllowOutage, trial.AllowsOutage ? true : null);

        // Set the rate only as a default, so that a workload with scans or transactions can override it.
        var rate = trial.Shape.FixedRate ?? (attempt == 0 ? double.PositiveInfinity : 2 * Rate);
        var defaults = Defaults.With(Flags.Rate, LoadShape.Of(rate / (1 << attempt)))
            .With(Flags.Warmup, attempt * WarmupNanos, null).AsDefaults();
        return RunResolver.Resolve(
            _spec.Where(value => _spec.IsExplicit(value.Flag)).Over(chosen).Over(defaults)
                .With(Flags.Seed, trial.Seed, null),
            _context);
    }

    private void NoteLimits()
    {
        LeaveOutIfLacked(OperationType.CompareAndSet, Run.System.Client.CanCompareAndSet);
        LeaveOutIfLacked(OperationType.Delete, Run.System.Client.CanDelete);
        if (_limits.WhyOneWriter is { } oneWriter && !_spec.IsExplicit(Flags.Clients))
        {
            NoteRefusal("more than one client", oneWriter);
        }

        if (_limits.WhyNoLeader is { } noLeader)
        {
            NoteRefusal("faults that target the primary", noLeader);
        }

        // An unsupported compare-and-set or delete does not rule out a workload, because updates can be used instead.
        void LeaveOutIfLacked(OperationType type, bool isDescribed)
        {
            if ((isDescribed ? _limits.Operations.GetValueOrDefault(type) : $"not supported by {Run.System.Name}") is { } why)
            {
                _lacked.Add(type);
                NoteRefusal(OperationNames.Of(type), why);
            }
        }
    }

    private RunSpec SpecOf(int nodes, Durability level) => RunSpec.Empty
        .With(Flags.Nodes, nodes > 0 ? new NodeChoice(nodes, []) : null).With(Flags.Level, nodes > 0 ? level : null);

    /// <summary>
    /// Lists the clusters to test. The strongest durability level allows the most faults, so it comes first and is
    /// tested at every size.
    /// </summary>
    private List<HuntCluster> Clusters(RunSpec any)
    {
        var system = Run.System;
        var levels = _spec.Find(Flags.Level) is { } said ? [said] : system.DurabilityLevels.OrderDescending().ToList();
        var sizes = Sizes();
        return
        [
            .. from level in levels
               from nodes in level == levels[0] ? sizes : sizes[..1]
               let run = RunResolver.Resolve(any.Over(SpecOf(nodes, level)), _context)
               let whyNot = Abilities.Faults(run).ToDictionary()
               let limits = FaultRules.LimitsOf(run, run.KnownStore!) with
               {
                   WhyNot = kind => WhyNot(kind, whyNot),
                   HasLeader = system.Facts.HasLeader && _limits.WhyNoLeader is null,
               }
               select new HuntCluster(level, limits, system.BuiltIn is not null)
               {
                   NeedsOperator = system.Launcher.NeedsBootstrap && nodes > 1,
                   MaxFailoverNanos = system.MaxFailoverNanos,
               },
        ];
    }

    /// <param name="ofRun">For each fault kind, the reason why a run on this cluster would reject it.</param>
    private string? WhyNot(FaultKind kind, Dictionary<FaultKind, string?> ofRun)
    {
        if (kind.IsAction)
        {
            return null;
        }

        if (!_spec.Get(Only).Contains(kind))
        {
            return "not listed in --only";
        }

        if (_spec.Get(Skip).Contains(kind))
        {
            return "excluded by --skip";
        }

        var cannotTakeBack = kind.Empties && !Run.System.CanReadmit;
        return ofRun[kind] ?? _limits.Faults.GetValueOrDefault(kind)
            ?? (cannotTakeBack ? $"the store description of {Run.System.Name} needs 'members.add' or 'members.join' so that a wiped node can rejoin" : null);
    }

    private List<int> Sizes()
    {
        if (_spec.Has(Flags.Nodes) || _spec.Has(Flags.Code) || Run.Store.Nodes == 0)
        {
            return [Run.Store.Nodes];
        }

        // Most bugs show with three nodes, where every vote matters. Erasure coding needs at least three.
        var system = Run.System;
        var min = system.Facts.Redundancy == Redundancy.ErasureCoding ? SmallCluster : system.MinNodes;
        int[] sizes = [SmallCluster, Run.Store.Nodes, 1, 5, 2];
        return
        [
            .. sizes.Distinct().Where(nodes => nodes >= min && nodes <= system.MaxNodes)
                .OrderByDescending(nodes => nodes == Run.Store.Nodes || (nodes == SmallCluster && Tolerates(nodes))),
        ];

        bool Tolerates(int nodes) =>
            Run.With(Run.Spec.With(Flags.Nodes, new NodeChoice(nodes, []))).Store.Tolerance > 0;
    }

    private void RequireOperations(RunRequest run)
    {
        foreach (var (type, why) in _limits.Operations.ExceptBy(_lacked, each => each.Key))
        {
            var workload = run.Data.Workload;
            UsageException.ThrowIf(workload.Weights[(int)type] > 0, $"{OperationNames.Of(type)} failed in the trial: {why}");
        }
    }

    private List<HuntWorkload> Workloads(HuntCluster cluster)
    {
        ClientMode[] modes = _spec.Get(Flags.PinClients) ? [ClientMode.Pinned]
            : _spec.Has(Flags.Connections) ? [Run.Load.Connections > 1 ? ClientMode.Independent : ClientMode.Shared]
            : _spec.Has(Flags.PinClients) ? [ClientMode.Shared, ClientMode.Independent] : Enum.GetValues<ClientMode>();
        var tried = (
            from name in _spec.Has(Flags.Workload) ? [Run.Data.WorkloadName] : WorkloadChoice.Names.Where(IsUseful)
            from mode in modes
            orderby KnownWorkloads.Find(name) is null
            let trial = new Trial(cluster, new HuntLoad(name), mode, 0) { DurationNanos = Run.Load.DurationNanos }
            select (Name: name, Mode: mode, Why: Abilities.WhyNot(() => RequireOperations(RunOf(trial)))))
            .ToList();
        _refused.AddRange(tried.GroupBy(each => "workload " + each.Name, each => each.Why)
            .Concat(tried.GroupBy(each => $"{each.Mode} clients".ToLowerInvariant(), each => each.Why))
            .Where(whys => !whys.Contains(null)).Select(whys => (whys.Key, whys.First()!)));
        return tried.TrueForAll(each => each.Why is not null) ? throw new UsageException(tried[0].Why!) :
        [
            .. tried.Where(each => each.Why is null).GroupBy(each => each.Name, each => each.Mode)
                .Select(fit => new HuntWorkload(fit.Key, [.. fit])),
        ];

        // Skip the cache workload for a store that never evicts, because it would have almost no misses.
        bool IsUseful(string name) =>
            Run.Store.Promises.AllowsMisses || KnownWorkloads.Find(name) is not { FillsMisses: true };
    }
}
