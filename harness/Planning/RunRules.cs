using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Machine;
using Testbed.Harness.Options;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Simulator;
using Testbed.Workloads;
using static Testbed.Harness.UsageException;

namespace Testbed.Harness.Planning;

/// <summary>
/// Rejects conflicting options, and options that the store or this machine does not support, before anything starts. No
/// option is silently ignored. Each check throws a one-line <see cref="UsageException"/>.
/// </summary>
internal static class RunRules
{
    public static void CheckCluster(RunRequest run)
    {
        var (spec, system, name) = (run.Spec, run.System, run.System.Name);
        var isAttached = run.Place.Kind == ClusterKind.Attach;
        ThrowIf(!isAttached && spec.Get(Flags.Nodes) is { Url: not null },
            "this command starts its own nodes, so --nodes takes their number and not a URL", Flags.Nodes);
        ThrowIf(!isAttached && run.Store.AttachTo.Count > 0,
            "--nodes takes addresses only with --cluster attach; otherwise it takes the number of nodes to start",
            Flags.Nodes, Flags.Cluster);
        ThrowIf(isAttached && run.Store.AttachTo.Count == 0,
            "--cluster attach needs the addresses of all nodes: --nodes host:port,host:port,...",
            Flags.Nodes, Flags.Cluster);
        if (!isAttached || system.BuiltIn is not null)
        {
            Refuse(spec, "needs a running external store; give its URL in --nodes", Flags.OfUserContainers);
        }

        if (system.FaultCommands.Count > 0)
        {
            Refuse(spec, "cannot be combined with \"faults\" in the store description; use only one of them",
                Flags.OfUserContainers);
        }

        if (spec.Find(Flags.Code) is var (n, k))
        {
            ThrowIf(n != run.Store.Nodes,
                $"--nodes {run.Store.Nodes} and --code {n},{k} contradict each other", Flags.Nodes, Flags.Code);
            ThrowIf(system.Facts.Redundancy != Redundancy.ErasureCoding && spec.IsExplicit(Flags.Strategy),
                "--code is for --system ecc; " + (system.BuiltIn is not null
                    ? $"{name} keeps a full copy on every node" : $"{name} has no such option"), Flags.Code);
        }

        if (!isAttached && system is { BuiltIn: not null, Facts.Redundancy: Redundancy.ErasureCoding })
        {
            var nodes = run.Store.Nodes;
            ThrowIf(nodes == 1, $"{name} needs at least two nodes; for a single node, use --system raft",
                Flags.Nodes, Flags.Code);
            ThrowIf(run.Store.DataElements == nodes,
                $"{name} needs fewer data elements than nodes; use --code {nodes},{nodes - 1}",
                Flags.Nodes, Flags.Code);
        }

        foreach (var (option, flag) in Flags.OfStores.Where(own => spec.Has(own.Flag)))
        {
            ThrowIf(system.Options.Count == 0,
                $"{flag.Name} applies only to {OwnersOf(option)}; {name} has no such option", flag);
            ThrowIf(isAttached && option.OnAttach == AttachRule.Refused,
                $"{flag.Name} applies only to nodes that the harness starts; omit it with --cluster attach", flag);
            ThrowIf(!isAttached && !system.Options.Contains(option) && spec.Get(flag) != option.Default,
                option.Refusal, flag);
        }

        var clientSettings = system.Client.Kind?.Settings ?? [];
        var misplaced = run.Place.NamedSettings.Keys.Except(system.Launcher.NamedSettings.Keys)
            .FirstOrDefault(clientSettings.Contains);
        ThrowIf(misplaced is not null, $"--setting {misplaced}: this is a setting of the client; use --client-setting", Flags.Setting);
        if (isAttached)
        {
            Refuse(spec, "applies only to nodes that the harness starts; omit it with --cluster attach",
                Flags.BasePort, Flags.NodeProgram, Flags.Setting, Flags.LyingNode, Flags.Plant);
            return;
        }

        if (run.Place.NamedSettings.Keys.Except(system.Launcher.NamedSettings.Keys).FirstOrDefault() is { } setting)
        {
            var known = system.Launcher.NamedSettings.Count == 0 ? "none; add it to \"settings\" in the store description"
                : string.Join(", ", system.Launcher.NamedSettings.Keys);
            throw new UsageException($"--setting {TableLayout.Printable(setting)}: unknown setting; {name} defines {known}", Flags.Setting);
        }

        if (system.MaxNodes == 0)
        {
            Refuse(spec, $"applies only to nodes that the harness starts, but the store description of {name} has no \"start\"; omit the option",
                Flags.Nodes, Flags.BasePort, Flags.NodeProgram);
        }

        ThrowIf(run.Store.Nodes > system.MaxNodes,
            $"--nodes {run.Store.Nodes}: {name} supports at most {system.MaxNodes}", Flags.Nodes);
        ThrowIf(run.Store.Nodes < system.MinNodes, $"--nodes {run.Store.Nodes}: {name} needs at least {system.MinNodes}", Flags.Nodes);
        ThrowIf(spec.Find(Flags.Level) is { } level && !system.DurabilityLevels.Contains(level),
            $"--durability {run.Store.Level.Word()}: {name} supports only {LevelsOf(system)}", Flags.Level);
    }

    /// <summary>Validates the options for where the nodes run and how they are reached.</summary>
    public static void CheckPlace(RunRequest run)
    {
        var (spec, system, name, kind) = (run.Spec, run.System, run.System.Name, run.Place.Kind);
        ThrowIf(system.Client.IsEmbedded && kind != ClusterKind.Process,
            $"{name} is an embedded store, which runs as a local process; omit --cluster", Flags.Cluster);
        if (system.Client.IsEmbedded)
        {
            run.Context.Os.Require(OsFeature.EmbeddedStores);
        }

        ThrowIf(run.Place.Tls && system.BuiltIn is null,
            $"--tls applies only to the built-in stores; configure TLS for {name} in its store description", Flags.Tls);
        ThrowIf(run.Place.Certificates is not null && system.BuiltIn is null,
            $"--certificates applies only to the built-in stores; configure TLS for {name} in its store description",
            Flags.Certificates);
        ThrowIf(run.Place.Certificates is not null && kind != ClusterKind.Attach,
            "--certificates requires --cluster attach; use --tls to generate new certificates",
            Flags.Certificates);
        ThrowIf(run.Place.Tls && kind == ClusterKind.Attach,
            "--tls cannot be combined with --cluster attach; if the cluster uses TLS, use --certificates DIR",
            Flags.Tls);
        if (run.Place.HasService)
        {
            var access = run.Place.NodeAccess == Flags.NodeAccess.Default ? spec.Without(Flags.NodeAccess) : spec;
            Refuse(access, "cannot be combined with --service, whose load goes through a relay Pod; omit it",
                Flags.HarnessImage, Flags.NodeAccess, Flags.Generators);
        }
        else
        {
            Refuse(spec, "applies only to a database in Kubernetes; add --service NAME", Flags.RelayImage);
            Refuse(spec, "applies only to Kubernetes; add --cluster kubernetes, or --service NAME", KubernetesFlagsWithoutEffect(spec));
        }

        if (kind is not (ClusterKind.Docker or ClusterKind.Kubernetes))
        {
            var allowsAccess = run.Place.NodeAccess == Flags.NodeAccess.Default || run.Place.Containers is not null;
            Refuse(allowsAccess ? spec.Without(Flags.NodeAccess) : spec,
                "applies only to containers; add --cluster docker",
                Flags.NodeCpus, Flags.NodeMemory, Flags.NodeDisk, Flags.NodeImage, Flags.NodeAccess);
            ThrowIf(kind == ClusterKind.Process && system is { MaxNodes: 0, Client.Kind: not { NeedsNodes: false } },
                $"the store description of {name} has no start command: add \"start\", or connect to running nodes "
                + "with --cluster attach --nodes host:port,...");
            return;
        }

        var image = run.Place.Image;
        ThrowIf(run.Place.NodeCpus is < 0.01 or > 1024, "--node-cpus must be between 0.01 and 1024", Flags.NodeCpus);
        ThrowIf(system.MaxNodes == 0,
            $"the store description of {name} has no \"start\", so it cannot run in a container; omit --cluster", Flags.Cluster);
        ThrowIf(!system.Launcher.RunsInContainers && OfficialImages.Has(system),
            $"{name} is not supported on Kubernetes; use --cluster docker", Flags.Cluster);
        ThrowIf(!system.Launcher.RunsInContainers,
            $"the configuration of {name} accepts only loopback clients, so it cannot run in a container; omit --cluster",
            Flags.Cluster);
        ThrowIf(kind == ClusterKind.Kubernetes && !system.Launcher.IsOneProgram,
            $"{name} needs several programs per node, which is not supported on Kubernetes; use --cluster docker", Flags.Cluster);

        // An external store's password does not suffice, because its peer ports and its link proxy take none.
        var withTls = spec.IsExplicit(Flags.Tls) && system.BuiltIn is not null ? "omit --tls=false, " : "";
        ThrowIf(run.Place.PublishesBeyondLoopback && !run.Place.Tls,
            $"a remote Docker engine would publish {name} on all its interfaces; {withTls}run the harness on the engine's machine, "
            + "or add --node-access direct if it can reach the containers' own addresses", Flags.Cluster);
        if (system.BuiltIn is null)
        {
            ThrowIf(spec.IsMeant(Flags.BasePort),
                "--base-port applies only to local processes; omit it when using containers", Flags.BasePort);
            ThrowIf(image is not null && spec.Has(Flags.NodeProgram),
                $"--node-program cannot be used because {name} runs from the image {image}; choose another image with --node-image",
                Flags.NodeProgram);
        }

        if (kind == ClusterKind.Kubernetes)
        {
            ThrowIf(system.BuiltIn is null && image is null,
                $"--cluster kubernetes needs an image of {name} that the cluster can pull: add --node-image",
                Flags.Cluster);
            ThrowIf(spec.Has(Flags.NodeProgram),
                "--node-program is not supported on Kubernetes; build an image instead with: harness image "
                + "--node-program PATH", Flags.NodeProgram);
            ThrowIf(run.Load.Generators > 0 && system.Source.Path is not null,
                $"load generator Pods cannot access {system.Source.Path} or the files that it references; "
                + "omit --generators", Flags.Generators);
        }
    }

    public static Flag[] KubernetesFlagsWithoutEffect(RunSpec spec) => spec.Get(Flags.Cluster) switch
    {
        ClusterKind.Kubernetes => [Flags.RelayImage],
        ClusterKind.Attach when spec.Has(Flags.Service) => [Flags.HarnessImage],
        _ => Flags.In(Flags.OfKubernetes),
    };

    public static void CheckUpgrade(RunRequest run)
    {
        var (spec, from) = (run.Spec, run.Spec.Get(Flags.UpgradeFrom));
        ThrowIf(run.Faults.UpgradeTo is not null && run.System.MaxNodes == 0,
            $"--upgrade-to restarts nodes, but the store description of {run.System.Name} has no \"start\"", Flags.UpgradeTo);
        ThrowIf(from is not null && !File.Exists(from),
            $"--upgrade-from: file not found: {from}", Flags.UpgradeFrom);
        var whyNoRestart = run.Faults.UpgradeTo is null ? null
            : OsSupport.WhyNot(FaultKinds.Restart, run.Store, run.Place);
        ThrowIf(whyNoRestart is not null, $"--upgrade-to: {whyNoRestart}", Flags.UpgradeTo);
        ThrowIf(from is not null && run.Faults.UpgradeTo is null,
            "--upgrade-from needs --upgrade-to; to choose the program without an upgrade, use --node-program",
            Flags.UpgradeFrom);
        if (run.Faults.UpgradeTo is null)
        {
            return;
        }

        ThrowIf(run.Place.Kind != ClusterKind.Process,
            "--upgrade-to works only on nodes that run as local processes; omit --cluster",
            Flags.UpgradeTo, Flags.Cluster);
        ThrowIf(!run.Faults.Request.IsEmpty, "--upgrade-to already restarts every node; remove the other faults",
            [Flags.UpgradeTo, .. Flags.Schedule]);
        ThrowIf(run.Store.Tolerance == 0 && !run.Faults.AllowOutage,
            $"--upgrade-to stops one node at a time, but {run.Store.Name} needs all its nodes; "
            + "add --allow-outage to run it anyway", Flags.UpgradeTo);
        ThrowIf(from is not null && spec.Said.Get(Flags.NodeProgram) is { } program && program != from,
            "--upgrade-from and --node-program name different programs; use only one of them",
            Flags.UpgradeFrom, Flags.NodeProgram);
    }

    public static void CheckLoad(RunRequest run, WorkloadSpec workload)
    {
        CheckTransactions(run, workload);
        ThrowIf(run.Load.UntilInterrupted && (!run.Store.MayHoldOthersKeys || run.Load.Generators > 0),
            "--until-interrupted requires --cluster attach and no --generators, because Ctrl-C also ends the "
            + "processes that a run starts", Flags.UntilInterrupted);
        ThrowIf(run.Load.UntilInterrupted && !run.Spec.IsExplicit(Flags.Duration) && Flags.Schedule.Any(run.Spec.Has),
            "--until-interrupted with faults requires a --duration to schedule them in", Flags.UntilInterrupted);
        ThrowIf(!run.Load.Shape.IsPaced && run.Spec.Has(Flags.Arrival),
            "--arrival requires a fixed rate and cannot be combined with --rate max", Flags.Arrival, Flags.Rate);
        ThrowIf(run.Load.Retries == 0 && run.Spec.IsMeant(Flags.Backoff),
            "--backoff is the pause before a retry; add --retries", Flags.Backoff, Flags.Retries);
        ThrowIf(run.Load.Generators > 0 && run.Load.FailFast,
            "--fail-fast cannot be combined with --generators, because separate generators "
            + "report operations out of order", Flags.FailFast, Flags.Generators);
        ThrowIf(run is { Load.Generators: > 0, Load.Precondition: > 0 },
            "--precondition cannot be combined with --generators; use a longer --warmup instead",
            Flags.Precondition, Flags.Generators);
        ThrowIf(run.Load.Generators > workload.RecordCount,
            $"--generators {run.Load.Generators}: must not exceed the number of records ({workload.RecordCount})",
            Flags.Generators);
        ThrowIf(!run.Load.Shape.IsPaced && run.Load.Generators > run.Load.Clients,
            $"--generators {run.Load.Generators}: must not exceed the number of clients ({run.Load.Clients})", Flags.Generators);
        ThrowIf(workload.ScanProportion > 0 && !run.System.Client.CanScan,
            $"{workload.Name} has scans, which the client of {run.System.Name} does not support; use another --workload",
            Flags.Workload);
        ThrowIf(workload.Weights[(int)OperationType.CompareAndSet] > 0 && !run.System.Client.CanCompareAndSet,
            $"{run.System.Name} has no compare-and-set; to run {workload.Name} without it, add -p compareandsetproportion=0",
            Flags.Workload);
        ThrowIf(workload.Weights[(int)OperationType.CompareAndSet] > 0 && run.System.File is null
            && 2L * workload.MaxValueBytes > Flags.MaxValueBytes,
            "both values of a compare-and-set together must be at most 16 MiB; use --value-size 8MiB or less",
            Flags.ValueSize, Flags.Workload);
        ThrowIf(run.Load.PinsClients && run.Store.Nodes == 0,
            $"--pin-clients requires nodes, but {run.System.Name} defines only a client; omit the option", Flags.PinClients);
        ThrowIf(run.Load.PinsClients && run.Load.Connections > 1,
            "--pin-clients already creates one client per node; omit --connections",
            Flags.PinClients, Flags.Connections);
    }

    public static void CheckPlant(RunRequest run)
    {
        if (run.System.BuiltIn is not { Simulated: var simulated })
        {
            Refuse(run.Spec, $"applies only to the built-in stores, not to {run.System.Name}", Flags.Plant, Flags.LyingNode);
        }
        else if (run.Place.Plant is { } plant && Simulation.PlantNames(simulated) is var names)
        {
            ThrowIf(!names.Contains(plant), $"--plant: '{plant}' is not one of {string.Join(", ", names)}");
        }
    }

    public static void CheckLyingNode(RunRequest run)
    {
        var text = run.Spec.Get(Flags.LyingNode);
        var namesNodes = run.Place.LyingNodes.Count > 0 && run.Place.LyingNodes.All(node => node < run.Store.Nodes);
        ThrowIf(text is not null && !namesNodes, $"--test-lying-node must be a node number or 'all'; got '{text}'");
    }

    /// <summary>
    /// Rejects thresholds on metrics that the run cannot produce. The three shorthand options, such as
    /// <c>--min-goodput</c>, are accepted for any run.
    /// </summary>
    public static void CheckThresholds(RunRequest run, FaultPlan plan)
    {
        var scope = RunScope.Of(run.Data.Workload, plan, run.Faults.UpgradeAtNanos, run.Load, run.Store, run.Place);
        var errors = string.Join('\n',
            from limit in run.Thresholds.All
            let why = limit.WhyNotIn(scope)
            where why is not null
            select $"--limit \"{limit.Text}\": {why}");
        ThrowIf(errors.Length > 0, errors, Flags.Threshold, Flags.ThresholdFiles);
    }

    public static string LevelsOf(SystemDescription system) =>
        string.Join(" and ", system.DurabilityLevels.Select(level => level.Word()));

    private static void CheckTransactions(RunRequest run, WorkloadSpec workload)
    {
        var said = run.Spec.Get(Flags.Promises);
        var unfit = said is null ? null : PromiseText.WhyUnfit(said, workload.HasTransactions, "--workload append");
        ThrowIf(workload.HasTransactions && !run.System.Client.CanTransact,
            $"{workload.Name} has transactions, which the client of {run.System.Name} does not support; use another --workload",
            Flags.Workload);
        ThrowIf(unfit is not null, "--promises: " + unfit, Flags.Promises, Flags.Workload);
        if (!workload.HasTransactions)
        {
            return;
        }

        ThrowIf(run.Store.Promises.Isolation is null,
            $"{workload.Name} has transactions, but {run.System.Name} declares no isolation level; specify one, such as "
            + "--promises serializable", Flags.Workload, Flags.Promises);
        ThrowIf(run.Load.Generators > 0,
            "--generators partitions the keys, but a transaction spans several keys; omit --generators",
            Flags.Generators, Flags.Workload);
        ThrowIf(run.Load.FailFast, "--fail-fast does not support transactions, which are checked only at the end of a run",
            Flags.FailFast, Flags.Workload);
    }

    private static string OwnersOf(SystemOption option) => string.Join(
        " and ", KnownSystems.All.Where(system => system.Options.Contains(option)).Select(s => s.Name));

    /// <summary>Throws a usage error for the first of the given options that is set.</summary>
    private static void Refuse(RunSpec spec, string why, params Flag[] flags)
    {
        if (Array.Find(flags, spec.Has) is { } flag)
        {
            throw new UsageException($"{flag.Name} {why}", flag);
        }
    }
}
