using System.CommandLine;
using Testbed.Faults;
using Testbed.Harness.Cli.Chaos;
using Testbed.Harness.Cli.Kube;
using Testbed.Harness.Cli.Sources;
using Testbed.Harness.Gate;
using Testbed.Harness.Load;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Comparing;
using Testbed.Harness.Runs.Planning;
using Testbed.Harness.Runs.Searching;
using Testbed.Harness.Systems;
using Testbed.Simulator;
using Testbed.Workloads;

namespace Testbed.Harness.Cli;

/// <summary>
/// The options of one run, shared by <c>run</c>, <c>compare</c> and <c>cluster up</c>, and how they become
/// <see cref="RunOptions"/>.
/// </summary>
internal sealed class RunOptionSet
{
    private const int MaxNodes = 32;
    private const int MaxValueBytes = 16 * 1024 * 1024;

    private readonly Option<string> _strategy = SystemChoice.Create();

    private readonly Option<NodeChoice?> _nodes = Values.Nodes(
        "--nodes",
        "Number of nodes [default: 5, or n of --code]; for run --cluster attach the addresses of all.",
        MaxNodes);

    private readonly Option<(int, int)?> _code = Values.Code(
        "--code", "Code of the ecc strategy: n nodes, k data elements. [default: 5,3, or with --nodes N as "
            + "many data elements as a majority]");

    private readonly Option<string?> _durability = Values.Text(
        "--durability", "memory|os|fsync",
        "When a write counts: in the node's memory, in the operating system's hands, or on "
            + "the disk. [default: memory]");

    private readonly SystemOptionSet _own = new();

    private readonly Option<int?> _basePort = Values.Number(
        "--base-port", "First port of the nodes, the rest follow. [default: free ports]", 1024, 65_000);

    private readonly Option<string> _cluster = Values.Word(
        "--cluster", "process",
        "What the nodes run in: child processes, containers, or Pods of a Kubernetes; attach (run only): a cluster "
            + "that is up.",
        "process", "docker", "kubernetes", "attach");

    private readonly Option<double?> _nodeCpus = Values.Real(
        "--node-cpus", "N", "CPUs each container may use, such as 0.5. [default: no limit]");

    private readonly Option<long?> _nodeMemory = Values.Size(
        "--node-memory", "Memory each container may use, without swap. [default: no limit]",
        32 << 20, 1L << 40);

    private readonly Option<long?> _nodeDisk = Values.Size(
        "--node-disk",
        "Size of each container's data volume, kept in memory. [default: no limit; 128MiB "
            + "when a disk is to be filled]", 16 << 20, 1L << 40);

    private readonly Option<string> _nodeAccess = Values.Word(
        "--node-access", "auto",
        "How containers are reached: by their address, or by ports published on this machine.",
        "auto", "direct", "published");

    private readonly Option<string?> _nodeImage = Values.Text(
        "--node-image", "IMAGE", "Image of the nodes. [default: built from the node program]");

    private readonly KubeOptions _kube = new();

    private readonly Option<string?> _nodeProgram = Values.Text(
        "--node-program", "PATH",
        "Node program to run, such as an ahead-of-time build. [default: TESTBED_NODE_PROGRAM, or the one "
            + "beside the harness]");

    private readonly Option<string> _workload = new("--workload")
    {
        Description = "YCSB workload a to f, or a property file.",
        HelpName = "a..f|FILE",
        DefaultValueFactory = _ => "b",
        CompletionSources = { "a", "b", "c", "d", "e", "f" },
    };

    private readonly Option<string[]> _properties = Values.Pairs(
        "--property", "-p", "Sets one property of the workload; may come many times.");

    private readonly Option<long?> _records =
        Values.Count("--records", "Records loaded. [default: 10000]", 1, 1_000_000_000);
    private readonly Option<long?> _valueSize = Values.Size(
        "--value-size", "Size of a record's value. [default: 1KiB]", 1, MaxValueBytes);

    private readonly Option<IReadOnlyList<long>?> _valueSizes = Values.Sizes(
        "--value-size",
        "Size of a record's value [default: 1KiB]. Several make a sweep: a pair of runs for each, drawn "
        + "beside what the design predicts; with " + Sweep.Defaults + " unless something else is said.", 1,
        MaxValueBytes, Sweep.MostSizes);

    private readonly Option<double?> _rate = Values.Rate(
        "--rate", "Operations offered per second; max: as fast as the clients can (closed loop)."
        + " [default: 2000; 200 for workloads with scans, and through the API server of a Kubernetes]");

    private readonly Option<string> _arrival = Values.Word(
        "--arrival", "poisson", "How offered operations are spread.", "poisson", "constant");

    private readonly Option<int?> _clients =
        Values.Number("--clients", "Logical clients. [default: 64]", 1, 65_536);
    private readonly Option<int?> _connections = Values.Number(
        "--connections",
        "Clients of the store that share the load and know nothing of each other, such as who leads; so "
            + "many in each generator. [default: 1]", 1, Connections.Most);
    private readonly Option<int?> _generators = Values.Number(
        "--generators",
        "Processes, or Pods on Kubernetes, that share the load, each with records of its own. [default: the harness "
            + "itself]", 1, RunOptions.MostGenerators);

    private readonly Option<long?> _duration = Values.Duration(
        "--duration",
        "Measured time; -p operationcount=N ends it earlier. [default: as long as operationcount or "
        + "maxexecutiontime of your property file say, or 30s]");

    private readonly Option<long?> _warmup = Values.Duration(
        "--warmup", "Time before it that is not measured. [default: 5s]", zeroAllowed: true);

    private readonly Option<long?> _timeout =
        Values.Latency("--timeout", "When an operation is given up. [default: 1s]");
    private readonly Option<ulong?> _seed =
        Values.Seed("Seed of everything drawn. [default: drawn, and printed]");

    private readonly Option<int?> _kill = Values.Number(
        "--kill", "Kills N nodes, at most one second apart, and restarts them.", 0, MaxNodes);

    private readonly Option<string> _killRole = Values.Word(
        "--kill-role", "any", "Who is killed; any is drawn by the seed.", "any", "leader", "follower");

    private readonly Option<long?> _killAt = Values.Duration(
        "--kill-at", "First kill, from the start of the measured time. [default: one third of it]",
        zeroAllowed: true);

    private readonly Option<long?> _restartAt =
        Values.Duration("--restart-at", "First restart. [default: half way from the first kill to the end]");

    private readonly Option<bool> _noRestart = Values.Flag(
        "--no-restart", "Leaves killed nodes down until the measured time ends.");

    private readonly Option<int?> _pause = Values.Number(
        "--pause", "Pauses N nodes (SIGSTOP), at most one second apart, and resumes them.", 0, MaxNodes);

    private readonly Option<long?> _pauseAt = Values.Duration(
        "--pause-at", "First pause. [default: one third]", zeroAllowed: true);

    private readonly Option<long?> _resumeAt =
        Values.Duration("--resume-at", "First resume. [default: half way from the first pause to the end]");

    private readonly Option<string[]> _faults = Values.Many(
        "--fault", "KIND:TARGET@AT [for TIME] [every TIME] [in PHASE]",
        $"One fault, such as \"pause:leader@10s for 5s\"; KIND is {FaultKinds.AllNames}, "
        + "TARGET a node number, any, all, leader or follower; may come many times.");

    private readonly Option<bool> _allowOutage = Values.Flag(
        "--allow-outage", "Permits more nodes away at once than the cluster tolerates.");
    private readonly ChaosOption _chaos = new();

    private readonly Option<string?> _results = Values.Text(
        "--results", "DIR", "Folder that holds the runs. [default: results/runs of the repository, or here]");

    private readonly Option<string[]> _label = Values.Many(
        "--label", "TEXT", "Shown by list; report, check, compare and rerun find the run by it; may come many times.");
    private readonly Option<bool> _noReport =
        Values.Flag("--no-report", "Leaves out the page and the pictures.");
    private readonly Option<long?> _maxLag = Values.Latency(
        "--max-lag",
        "Schedule lag p99 above which the load came late and the run is void. [default: 50ms]");
    private readonly Option<bool> _failFast = Values.Flag(
        "--fail-fast", "Stops at the first violation of linearizability, heals, and keeps what there is.");

    private readonly Option<bool> _quiet = Values.Flag(
        "--quiet", "Prints the verdict and the main figures in one line, and the folder.");
    private readonly TlsOptions _tls = new();
    private readonly UpgradeOptions _upgrade = new();
    private readonly LimitOptions _limits = new();
    private readonly OutputOptions _output = new();

    /// <summary>How the command is given and shown.</summary>
    public SourceOption Source { get; } = new();

    private readonly Option<string?> _lying = new("--test-lying-node") { Hidden = true, HelpName = "N|all" };
    private readonly Option<string?> _plant = new("--plant") { Hidden = true, HelpName = "NAME" };

    /// <summary>Adds all options to a verb.</summary>
    public void AddTo(Verb verb, bool withStrategy)
    {
        AddCluster(verb, withStrategy);
        verb.With("Containers", [_cluster, _nodeCpus, _nodeMemory, _nodeDisk, _nodeAccess, _nodeImage,
            .. withStrategy ? [_tls.Certificates] : Array.Empty<Option>()]);
        verb.With("Kubernetes", _kube.All);
        verb.With("Workload", _workload, _properties, _records, withStrategy ? _valueSize : _valueSizes);
        verb.With("Load", _rate, _arrival, _clients, _connections, _generators, _duration, _warmup, _timeout,
            _maxLag, _seed);
        if (withStrategy)
        {
            verb.With("Chaos", _chaos.Option);
        }

        verb.With("Faults", _kill, _killRole, _killAt, _restartAt, _noRestart, _pause, _pauseAt, _resumeAt,
            _faults, _allowOutage);
        if (withStrategy)
        {
            verb.With("Upgrade", _upgrade.All);
        }

        verb.With("Results", [_results, _label, _failFast, _noReport, _quiet,
            .. withStrategy ? _output.All : []]);
        verb.With("Limits", _limits.All);
        Source.AddTo(verb);
        verb.Add(_lying);
        verb.Add(_plant);
    }

    /// <summary>Adds what the runs of a gate may be told, which have defaults of their own.</summary>
    public void AddRunsOfGate(Verb verb)
    {
        var usual = GateOptions.UsualRun;
        _workload.DefaultValueFactory = _ => usual.Workload;
        _records.Description = $"Records loaded. [default: {usual.Records}]";
        _rate.Description = $"Operations offered per second. [default: {usual.RatePerSecond}]";
        _duration.Description = $"Measured time of a run. [default: {DurationText.Format(usual.DurationNanos)}]";
        _warmup.Description =
            $"Time before it that is not measured. [default: {DurationText.Format(usual.WarmupNanos)}]";
        _maxLag.Description = "Schedule lag p99 above which a run is void and made again. [default: "
            + $"{DurationText.Format(usual.MaxLagNanos)}]";
        _kill.Description = $"Nodes killed and restarted in each run. [default: {usual.Faults.Kill}]";
        verb.With(
            "Runs", _strategy, _nodes, _code, _durability, _workload, _properties, _records, _valueSize, _rate,
            _duration, _warmup, _maxLag, _kill, _seed);
        verb.With("Results", _results, _quiet);
        verb.With("Limits", _limits.All);
        Source.AddTo(verb);
    }

    /// <summary>The options of a gate's runs, checked like those of others.</summary>
    public RunOptions ReadRunOfGate(ParseResult parse, CliContext context)
    {
        var usual = GateOptions.UsualRun;
        if (!ReadCluster(parse, context).System.Facts.HasLeader)
        {
            usual = usual with { Faults = usual.Faults with { KillRole = FaultRequest.None.KillRole } };
        }

        return Read(parse, context, null, (int?)parse.GetValue(_valueSize), usual);
    }

    /// <summary>The options of the runs of a search for a rate, which have defaults of their own.</summary>
    public RunOptions ReadSearched(ParseResult parse, CliContext context)
    {
        Refuse(_output.AnyGiven(parse), "--json, --markdown and --junit are about one run; find-rate makes many");
        return SearchedRun.Checked(
            Read(parse, context, null, (int?)parse.GetValue(_valueSize), SearchedRun.Usual));
    }

    /// <summary>Adds only the options of the cluster.</summary>
    public void AddCluster(Verb verb, bool withStrategy) => verb.With("Cluster", withStrategy
        ? [_strategy, .. OfCluster] : [.. OfCluster]);

    private IEnumerable<Option> OfCluster =>
        [_nodes, _code, .. _own.OfClients, _durability, .. _own.OfNodes, _basePort, _nodeProgram, _tls.Tls];

    /// <summary>Adds the seed alone.</summary>
    public void AddSeed(Verb verb) => verb.With("Load", _seed);

    /// <summary>
    /// The cluster's part of the options, checked. Throws <see cref="UsageException"/> with one line.
    /// </summary>
    /// <param name="parse">What was typed.</param>
    /// <param name="context">Where.</param>
    /// <param name="strategy">The one of this side of a comparison; null: the one that was typed.</param>
    /// <param name="usual">The one that holds where none was typed; null: the usual one.</param>
    public RunOptions ReadCluster(
        ParseResult parse, CliContext context, string? strategy = null, string? usual = null)
    {
        var code = parse.GetValue(_code);
        var system = SystemChoice.Read(parse, _strategy, strategy, usual, context.Folder);
        var chosen = system.Name;
        var named = parse.GetValue(_nodes);
        var attach = parse.GetResult(_cluster) is not null && parse.GetValue(_cluster) == "attach";
        Refuse(!attach && named?.Addresses.Count > 0,
            "--nodes takes addresses only with --cluster attach; without, it takes the "
                + "number of nodes to start");
        Refuse(attach && named is not { Addresses.Count: > 0 },
            "--cluster attach needs the addresses of all nodes: --nodes host:port,host:port,...");
        var nodes = named?.Count ?? code?.Item1 ?? Math.Min(5, system.MostNodes);
        var elements = code?.Item2 ?? Math.Max(1, nodes - ((nodes - 1) / 2));
        Refuse(code is not null && code.Value.Item1 != nodes, FormattableString.Invariant(
            $"--nodes {nodes} and --code {code?.Item1},{code?.Item2} contradict each other"));
        Refuse(code is not null && !system.Facts.IsCoded && Given(parse, _strategy),
            $"--code is for --strategy ecc; {chosen} keeps a full copy on each of --nodes");
        Refuse(!attach && nodes > system.MostNodes, FormattableString.Invariant(
            $"--nodes {nodes}: {chosen} has at most {system.MostNodes} to start"));
        var durability = parse.GetValue(_durability)?.ToLowerInvariant() ?? system.UsualLevel;
        Refuse(durability is not ("memory" or "os" or "fsync"),
            $"--durability: '{durability}' is not memory, os or fsync");
        Refuse(!attach && !system.Levels.Contains(durability),
            $"--durability {durability}: {chosen} knows {string.Join(" and ", system.Levels)}");

        // A comparison gives each side what is its own.
        var settings = _own.Read(parse, attach ? null : strategy is null ? [system] : KnownSystems.All);
        var seed = parse.GetValue(_seed);
        return new RunOptions
        {
            Argv = context.Argv,
            Strategy = chosen,
            Described = strategy is null
                ? SystemChoice.WithProgram(system, parse.GetValue(_nodeProgram), context.Folder) : system,
            Nodes = nodes,
            DataElements = elements,
            Settings = settings,
            AttachTo = named?.Addresses ?? [],
            Typed = new TypedCluster
            {
                Strategy = Given(parse, _strategy) ? chosen : null,
                Nodes = named?.Count ?? code?.Item1,
                DataElements = code?.Item2,
                Durability = Given(parse, _durability) ? durability : null,
            },
            Durability = durability,
            Tls = _tls.IsOn(parse),
            BasePort = parse.GetValue(_basePort) ?? 0,
            NodeProgram = (parse.GetValue(_nodeProgram) ?? context.NodeProgram) is { } program && !attach
                && (system.IsOwn || strategy is not null) ? Path.GetFullPath(program, context.Folder) : null,
            Seed = seed ?? context.DrawSeed(),
            SeedGiven = seed is not null,
        };
    }

    /// <summary>
    /// All options of each size of values asked for, at least one, checked; throws like the other readers.
    /// </summary>
    public IReadOnlyList<RunOptions> ReadCells(ParseResult parse, CliContext context, string strategy)
    {
        var sizes = parse.GetValue(_valueSizes) ?? [];
        if (sizes.Count < 2)
        {
            int? only = sizes.Count == 0 ? null : (int)sizes[0];
            return [Read(parse, context, strategy, only, new RunOptions())];
        }

        List<RunOptions> cells =
            [.. sizes.Select(size => (int)size).Select(bytes =>
                Read(parse, context, strategy, bytes, Sweep.DefaultsOf(bytes)))];
        return [.. cells.Select(cell => cell with { Seed = cells[0].Seed })];
    }

    /// <summary>
    /// All options, checked. Throws <see cref="UsageException"/> or <see cref="FaultPlanException"/> with one
    /// line.
    /// </summary>
    /// <param name="parse">What was typed.</param>
    /// <param name="context">Where.</param>
    /// <param name="strategy">The one of this side of a comparison; null: the one that was typed.</param>
    /// <param name="isMade">False for finished runs: they, not options, say what can be limited.</param>
    public RunOptions Read(
        ParseResult parse, CliContext context, string? strategy = null, bool isMade = true) =>
        Read(parse, context, strategy, (int?)parse.GetValue(_valueSize), new RunOptions(), isMade);

    private RunOptions Read(
        ParseResult parse, CliContext context, string? strategy, int? valueBytes, RunOptions defaults,
        bool isMade = true)
    {
        var rate = parse.GetValue(_rate) ?? defaults.RatePerSecond;
        var options = ReadCluster(parse, context, strategy) with
        {
            Cluster = parse.GetValue(_cluster) ?? defaults.Cluster,
            Platform = Platforms.Of(parse.GetValue(_cluster) ?? defaults.Cluster),
            NodeCpus = parse.GetValue(_nodeCpus),
            NodeMemoryBytes = parse.GetValue(_nodeMemory),
            NodeDiskBytes = parse.GetValue(_nodeDisk),
            NodeAccess = parse.GetValue(_nodeAccess) ?? defaults.NodeAccess,
            NodeImage = parse.GetValue(_nodeImage),
            Workload = Given(parse, _workload) ? parse.GetValue(_workload)! : defaults.Workload,
            Properties = Values.ReadPairs(parse.GetValue(_properties)),
            Records = parse.GetValue(_records),
            ValueBytes = valueBytes,
            RatePerSecond = rate is { } r && double.IsInfinity(r) ? null : rate,
            Arrival = parse.GetValue(_arrival) ?? "poisson",
            Clients = parse.GetValue(_clients) ?? defaults.Clients,
            Connections = parse.GetValue(_connections) ?? defaults.Connections,
            Generators = parse.GetValue(_generators) ?? defaults.Generators,
            DurationNanos = parse.GetValue(_duration) ?? defaults.DurationNanos,
            WarmupNanos = parse.GetValue(_warmup) ?? defaults.WarmupNanos,
            QuietNanos = defaults.QuietNanos,
            TimeoutNanos = parse.GetValue(_timeout) ?? defaults.TimeoutNanos,
            Faults = ReadFaults(parse, defaults.Faults),
            AllowOutage = parse.GetValue(_allowOutage),
            ResultsRoot = ResultsRoot.Resolve(parse.GetValue(_results), context),
            Labels = parse.GetValue(_label) ?? [],
            Report = !parse.GetValue(_noReport),
            MaxLagNanos = parse.GetValue(_maxLag) ?? defaults.MaxLagNanos,
            FailFast = parse.GetValue(_failFast),
            Plant = parse.GetValue(_plant),
            Quiet = parse.GetValue(_quiet),
            Verbose = Source.IsVerbose(parse),
            Arguments = OptionSources.Whole(parse, context, "run"),
            Places = context.Places,
            Thresholds = _limits.Read(parse, context),
        };
        options = _output.Read(parse, context, options);
        var attach = options.Cluster == "attach";
        Refuse(attach && strategy is not null, "compare starts fresh clusters; --cluster attach is for run");
        Refuse(attach && (Given(parse, _basePort) || Given(parse, _nodeProgram) || Given(parse, _lying)
                || Given(parse, _plant)),
            "--base-port and --node-program are for nodes to be started; leave them "
                + "out with --cluster attach");
        CheckPlant(options);
        options = _tls.Read(parse, context, options);
        options = _upgrade.Read(parse, context, options);
        options = options with { LyingNodes = Lying(parse.GetValue(_lying), options.Nodes) };
        options = _kube.Read(parse, context, options);
        Refuse(!options.IsContained
            && (options.NodeCpus ?? options.NodeMemoryBytes ?? options.NodeDiskBytes) is not null,
            "--node-cpus, --node-memory and --node-disk limit containers; add --cluster docker");
        Refuse(!options.IsContained && (options.NodeImage is not null || options.NodeAccess != "auto"),
            "--node-image and --node-access are about containers; add --cluster docker");
        Refuse(options.NodeCpus is < 0.01 or > 1024, "--node-cpus must be between 0.01 and 1024");
        Refuse(rate is { } max && double.IsInfinity(max) && parse.GetResult(_arrival) is { Implicit: false },
            "--arrival needs a rate; with --rate max there is no schedule");
        var (workload, _) = WorkloadChoice.Resolve(options, context.Folder);
        if (options.Records is null && IsDefaultSized(options))
        {
            options = options with { Records = defaults.Records };
        }

        if (parse.GetValue(_rate) is null && workload.ScanProportion > 0)
        {
            options = options with { RatePerSecond = RunOptions.DefaultScanRate };
        }
        else if (parse.GetValue(_rate) is null && options.GoesThroughApiServer
            && rate > RunOptions.DefaultApiServerRate)
        {
            options = options with { RatePerSecond = RunOptions.DefaultApiServerRate };
        }

        SystemLimits.Check(options, workload);
        options = RunLength.Resolve(options, workload, Given(parse, _duration));
        options = _chaos.Draw(parse, options, run => SystemLimits.Check(run, workload));
        var plan = options.CompilePlan();
        if (isMade)
        {
            LimitOptions.Require(options.Thresholds, RunScope.Of(workload, plan, options));
        }

        return options.NodeDiskBytes is null && plan.Faults.Any(f => f.Kind == FaultKinds.DiskFull)
            ? options with { NodeDiskBytes = RunOptions.DefaultDiskToFillBytes }
            : options;
    }

    /// <summary>Nothing but our defaults says how many records there are.</summary>
    private static bool IsDefaultSized(RunOptions options) =>
        WorkloadFile.Shipped(options.Workload) is not null && !options.Properties.ContainsKey("recordcount");

    /// <summary>
    /// True when no option was given that only runs to be made can follow; what variables say
    /// is for whoever needs it. The first release took --label, --fail-fast and --no-report beside finished
    /// runs, too, where they change nothing: scripts have them.
    /// </summary>
    public bool NoneGiven(ParseResult parse, CliContext context) => ((Option[])
    [
        .. OfCluster, _cluster,
        _nodeCpus, _nodeMemory,
        _nodeDisk, _nodeAccess, _nodeImage, .. _kube.All,
        _workload, _properties, _records, _valueSize, _valueSizes,
        _rate, _arrival,
        _clients, _connections, _generators, _duration,
        _warmup, _timeout, _maxLag, _seed, _kill, _killRole, _killAt, _restartAt, _noRestart, _pause,
        _pauseAt, _resumeAt, _faults, _chaos.Option,
        _allowOutage, _lying, _plant,
    ]).All(o => parse.GetResult(o) is null or { Implicit: true } || context.Places.IsVariable(o.Name));

    private FaultRequest ReadFaults(ParseResult parse, FaultRequest defaults) => new()
    {
        Kill = parse.GetValue(_kill) ?? defaults.Kill,
        KillRole = parse.GetValue(_killRole)
            ?? (parse.GetValue(_kill) == 0 ? FaultRequest.None : defaults).KillRole,
        KillAtNanos = parse.GetValue(_killAt),
        RestartAtNanos = parse.GetValue(_restartAt),
        NoRestart = parse.GetValue(_noRestart)
            || (defaults.NoRestart && parse.GetValue(_kill) > 0 && parse.GetValue(_restartAt) is null),
        Pause = parse.GetValue(_pause) ?? 0,
        PauseAtNanos = parse.GetValue(_pauseAt),
        ResumeAtNanos = parse.GetValue(_resumeAt),
        Faults = parse.GetValue(_faults) ?? [],
    };

    private static void CheckPlant(RunOptions options)
    {
        var names = options.System.Simulated is { } simulated ? Simulation.PlantNames(simulated) : [];
        Refuse(options.Plant is { } plant && !names.Contains(plant),
            $"--plant: '{options.Plant}' is not one of {string.Join(", ", names)}");
    }

    private static IReadOnlyList<int> Lying(string? text, int nodes)
    {
        if (text is null)
        {
            return [];
        }

        if (text == "all")
        {
            return [.. Enumerable.Range(0, nodes)];
        }

        return FaultText.TryTarget(text, out var target) && target.Kind == TargetKind.Node
            && target.Index < nodes
            ? [target.Index]
            : throw new UsageException($"--test-lying-node: '{text}' is not a node number or all");
    }

    private static bool Given(ParseResult parse, Option option) =>
        parse.GetResult(option) is { Implicit: false };

    private static void Refuse(bool condition, string why)
    {
        if (condition)
        {
            throw new UsageException(why);
        }
    }
}
