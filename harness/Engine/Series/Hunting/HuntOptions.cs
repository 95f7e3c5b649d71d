using Testbed.Faults;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Planning;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Systems.External;
using Testbed.Harness.Workloads;
using Testbed.Operations;

namespace Testbed.Harness.Series.Hunting;

/// <summary>What a hunt was asked for, and the runs that this allows. What the user says holds for every run.</summary>
internal sealed class HuntOptions
{
    private const double Rate = 200;
    private const long WarmupNanos = 3_000_000_000;
    private const int SmallCluster = 3;
    private const int Connections = 8;

    public static readonly Flag<long> Budget = new(
        "--budget", Forms.Duration(), "Time after which no new run begins; a finding is still repeated and shrunk.")
    { Default = 600_000_000_000 };

    public static readonly Flag<int> Tries = new(
        "--tries", Forms.Number(1, 100), "How often a finding is repeated, to say how often it shows.")
    { Default = 5 };

    public static readonly Flag<IReadOnlyList<FaultKind>> Only = new(
        "--only", Kinds, "The only kinds of faults to try, such as pause,partition.")
    { Default = FaultKinds.All, DefaultText = "all that the store promises to survive" };

    public static readonly Flag<IReadOnlyList<FaultKind>> Skip = new(
        "--skip", Kinds, "Kinds of faults to leave out, such as those of a known finding.")
    { Default = [] };

    private readonly RunSpec _spec;
    private readonly RunContext _context;
    private readonly List<(string Name, string Why)> _refused = [];
    private readonly List<OperationType> _lacked = [];

    /// <summary>Throws <see cref="UsageException"/> where the store can have no run at all.</summary>
    public HuntOptions(RunSpec spec, RunContext context)
    {
        (_spec, _context) = (spec.Over(Defaults), context);

        // The promises that the user names may fit only some workloads.
        var any = WorkloadChoice.Names.Select(name => _spec.Over(RunSpec.Empty.With(Flags.Workload, name)))
            .FirstOrDefault(each => Abilities.WhyNot(() => RunResolver.Resolve(each, context)) is null, _spec);
        Run = RunResolver.Resolve(any, context);
        UsageException.ThrowIf(Run.Kind == ClusterKind.Attach,
            "a hunt starts a new cluster for each run; leave --cluster attach out", Flags.Cluster);
        if (!Run.System.CanCompareAndSet)
        {
            LeaveOut(OperationType.CompareAndSet, $"{Run.Strategy} has none");
        }

        var clusters = Clusters(any);
        Scope = new HuntScope(clusters, Workloads(clusters[0]));
        foreach (var kind in FaultKinds.All.Where(kind =>
            clusters.TrueForAll(each => each.WhyNot(kind, onAll: false) is not null)))
        {
            var why = clusters[0].WhyNot(kind, onAll: false)!;
            _refused.Add((clusters[0].CanHitAll(kind) ? $"{kind} of one node" : kind.Name, why));
            UsageException.ThrowIf(_spec.Has(Only) && _spec.Get(Only).Contains(kind) && _refused[^1].Name == kind.Name,
                $"--only {kind}: {why}", Only);
        }
    }

    /// <summary>Latency is not judged, so the load may come late.</summary>
    public static RunSpec Defaults { get; } = RunSpec.Empty.With(Flags.Warmup, 0L, null)
        .With(Flags.MaxLag, 10_000_000_000, null).With(Flags.Rate, Rate, null).AsDefaults();

    /// <summary>A run without any choice of the hunt.</summary>
    public RunOptions Run { get; }

    public HuntScope Scope { get; }

    /// <summary>What the store cannot be given, and why.</summary>
    public IReadOnlyList<(string Name, string Why)> Refused => _refused;

    private static ValueForm<IReadOnlyList<FaultKind>> Kinds =>
        Forms.Choice(FaultKinds.All, kind => kind.Name).List("KIND,...");

    /// <summary>False where the operation is left out already, or no workload can do without it.</summary>
    public bool CanLeaveOut(OperationType type) =>
        type is OperationType.CompareAndSet or OperationType.Delete && !_lacked.Contains(type);

    /// <summary>Leaves a kind of operation out of all further runs.</summary>
    public void LeaveOut(OperationType type, string why)
    {
        _lacked.Add(type);
        _refused.Add((OperationNames.Of(type), why));
    }

    /// <summary>Throws <see cref="UsageException"/> as <c>harness run</c> would.</summary>
    /// <param name="attempt">From 0. A run that proved nothing is made again at half the rate, after a longer warm-up.</param>
    public RunOptions RunOf(Trial trial, int attempt = 0)
    {
        var known = KnownWorkloads.Find(trial.Workload);
        var lacked = _lacked.Where(type => known?.Types.Contains(type) == true)
            .ToDictionary(type => $"{type}proportion".ToLowerInvariant(), _ => "0");
        var isShipped = WorkloadChoice.Names.Contains(trial.Workload);
        var chosen = SpecOf(trial.Cluster.Limits.Nodes, trial.Cluster.Level).With(Flags.Workload, trial.Workload)
            .With(Flags.Properties, lacked.Count > 0 ? lacked : null)
            .With(Flags.Records, isShipped ? trial.Records ?? (known is null ? 100 : null) : null)
            .With(Flags.ValueSize, isShipped && known is null ? 128L : null)
            .With(Flags.PinClients, trial.Mode == ClientMode.Pinned ? true : null)
            .With(Flags.Connections, trial.Mode == ClientMode.Independent ? Connections : null)
            .With(Flags.Duration, trial.DurationNanos, null)
            .With(Flags.Fault, trial.Faults.Count > 0 ? trial.Faults : null)
            .With(Flags.AllowOutage, trial.AllowsOutage ? true : null);

        // As a default, the rate gives way to that of a workload with scans or transactions.
        var defaults = Defaults.With(Flags.Rate, Rate * trial.RateMultiplier / (1 << attempt), null)
            .With(Flags.Warmup, attempt * WarmupNanos, null).AsDefaults();
        return RunResolver.Resolve(
            _spec.Where(value => _spec.IsSaid(value.Flag)).Over(chosen).Over(defaults)
                .With(Flags.Seed, trial.Seed, null),
            _context);
    }

    private RunSpec SpecOf(int nodes, Durability level) => RunSpec.Empty
        .With(Flags.Nodes, nodes > 0 ? new NodeChoice(nodes, []) : null).With(Flags.Level, nodes > 0 ? level : null);

    /// <summary>First the strongest level, which can have most faults, and three nodes: each vote counts.</summary>
    private List<HuntCluster> Clusters(RunSpec any)
    {
        var system = Run.System;
        var small = Run.With(Run.Spec.With(Flags.Nodes, new NodeChoice(SmallCluster, [])));
        var isSmallFine = !_spec.Has(Flags.Nodes) && !_spec.Has(Flags.Code) && Run.Nodes > SmallCluster
            && system.MinNodes <= SmallCluster && small.Tolerance > 0;
        return
        [
            .. from level in _spec.Find(Flags.Level) is { } said
                   ? [said] : system.DurabilityLevels.OrderDescending().ToArray()
               from nodes in isSmallFine ? [SmallCluster, Run.Nodes] : new[] { Run.Nodes }
               let run = RunResolver.Resolve(any.Over(SpecOf(nodes, level)), _context)
               let whyNot = Abilities.Faults(run).ToDictionary()
               select new HuntCluster(level, run.FaultLimits with
               {
                   WhyNot = kind => !_spec.Get(Only).Contains(kind) ? "not among --only"
                       : _spec.Get(Skip).Contains(kind) ? "left out by --skip"
                       : whyNot[kind] ?? (kind.Empties
                           && system is ExternalSystem { File.Members: { Add: null, Join: null } }
                           ? $"the description of {system.Name} has no members that take an empty node back" : null),
               }, system.CanRejoin),
        ];
    }

    private List<HuntWorkload> Workloads(HuntCluster cluster)
    {
        ClientMode[] modes = _spec.Get(Flags.PinClients) ? [ClientMode.Pinned]
            : _spec.Has(Flags.Connections) ? [Run.Connections > 1 ? ClientMode.Independent : ClientMode.Shared]
            : _spec.Has(Flags.PinClients) ? [ClientMode.Shared, ClientMode.Independent] : Enum.GetValues<ClientMode>();
        var tried = (
            from name in _spec.Has(Flags.Workload) ? [Run.Workload] : WorkloadChoice.Names
            from mode in modes
            orderby KnownWorkloads.Find(name) is null
            select (Name: name, Mode: mode,
                Why: Abilities.WhyNot(() => RunOf(new Trial(cluster, name, null, mode, [], Run.DurationNanos, 0)))))
            .ToList();
        _refused.AddRange(tried.GroupBy(each => "workload " + each.Name, each => each.Why)
            .Concat(tried.GroupBy(each => $"{each.Mode} clients".ToLowerInvariant(), each => each.Why))
            .Where(whys => !whys.Contains(null)).Select(whys => (whys.Key, whys.First()!)));
        return tried.TrueForAll(each => each.Why is not null) ? throw new UsageException(tried[0].Why!) :
        [
            .. tried.Where(each => each.Why is null).GroupBy(each => each.Name, each => each.Mode)
                .Select(fit => new HuntWorkload(fit.Key, KnownWorkloads.Find(fit.Key) is not null, [.. fit])),
        ];
    }
}
