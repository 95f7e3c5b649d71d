using System.Globalization;
using Testbed.Checker;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Systems;
using Testbed.Operations;
using Testbed.Reports;

namespace Testbed.Harness.Runs.Specs;

/// <summary>
/// Declares every run option, in help order. To add an option, declare it here and expose it as a property of
/// <see cref="RunOptions"/>.
/// </summary>
internal static class Flags
{
    public const int MaxValueBytes = 16 << 20;

    /// <summary>
    /// The help section titles. Options in the Output section do not affect the run and are not stored.
    /// </summary>
    public const string OfCluster = "Cluster", OfContainers = "Containers", OfKubernetes = "Kubernetes",
        OfWorkload = "Workload", OfLoad = "Load", OfFaults = "Faults", OfUpgrade = "Upgrade",
        OfResults = "Results", OfThresholds = "Thresholds", OfOutput = "Output";

    private const int MaxNodes = 32;

    private static readonly List<Flag> s_all = [];

    public static readonly Flag<SystemDescription> Strategy = Add(OfCluster, new Flag<SystemDescription>(
        "--strategy", Forms.Store,
        $"Store to run: {string.Join(", ", KnownSystems.All.Select(s => $"{s.Name} ({s.Kind})"))}, another "
        + "that 'harness systems' shows, or a file that describes yours.")
    { Alias = "--system", Default = KnownSystems.Default });

    public static readonly Flag<NodeChoice?> Nodes = Maybe(OfCluster, "--nodes", Forms.Nodes(MaxNodes),
        "Number of nodes; with run --cluster attach, their addresses.", text: "5, or n of --code");

    public static readonly Flag<(int Nodes, int DataElements)> Code = Add(OfCluster, "--code", Forms.Code,
        "Erasure code of the ecc strategy: n nodes, k data elements.",
        text: "5,3; with --nodes N, k is a majority of N");

    public static readonly Flag<Durability> Level = Add(OfCluster, "--durability",
        Forms.Choice(Enum.GetValues<Durability>(), level => level.Word()),
        "When a write is acknowledged: in the node's memory, in the page cache (os), or on disk (fsync).",
        text: "memory, if the store supports it");

    public static readonly Flag<Promises> Promises = Add(OfCluster, new Flag<Promises>(
        "--promises", Forms.Promises,
        $"Guarantees to check, comma-separated: {string.Join(", ", PromiseText.Words)}. A broken promise "
        + "is INVALID; other wrong answers are FOUND.")
    { DefaultText = "what the store promises" });

    public static readonly IReadOnlyList<(SystemOption Option, Flag<string> Flag)> OfStores =
        [.. KnownSystems.Options.Select(option => (option, Add(OfCluster, option.Name,
            option.Words.Count > 0 ? Forms.Word([.. option.Words]) : Forms.Of("SIZE", text =>
                Forms.Size(option.Min, option.Max).Read(text, "").ToString(CultureInfo.InvariantCulture)),
            option.Help, option.Default!)))];

    public static readonly Flag<IReadOnlyDictionary<string, string>> Setting = Add(
        OfCluster, new Flag<IReadOnlyDictionary<string, string>>(
            "--setting", Forms.Pairs,
            "A setting from the store's description, such as snapshot-count=100; repeatable.")
        { AddsUp = true, Default = new Dictionary<string, string>() });

    public static readonly Flag<int> BasePort = Add(OfCluster, "--base-port", Forms.Number(1024, 65_000),
        "First of the consecutive ports for node processes.", text: "free ports");

    public static readonly Flag<string?> NodeProgram = Maybe(OfCluster, "--node-program", Forms.AbsolutePath("PATH"),
        "Program that the nodes run, such as another build.",
        text: "from the store's description; for the built-in stores TESTBED_NODE_PROGRAM, or the one "
            + "next to the harness");

    public static readonly Flag<bool> Tls = Add(OfCluster, "--tls", Forms.Switch,
        "Built-in stores: mTLS between nodes, clients and harness, with a generated certificate. "
        + "On by default on Kubernetes; --tls=false turns it off.");

    // The name TESTBED_CLUSTER is taken: it tells a node which cluster it belongs to.
    public static readonly Flag<ClusterKind> Cluster = Add(OfContainers, new Flag<ClusterKind>(
        "--cluster", Forms.Choice(
            [ClusterKind.Process, ClusterKind.Docker, ClusterKind.Kubernetes, ClusterKind.Attach],
            kind => kind.Name()),
        "Where the nodes run: child processes, containers, or Kubernetes Pods; attach uses a running cluster.")
    { Default = ClusterKind.Process, DefaultText = "process", Variable = "TESTBED_CLUSTER_KIND" });

    public static readonly Flag<double> NodeCpus = Add(OfContainers, "--node-cpus", Forms.Real,
        "CPUs each container may use, such as 0.5.", text: "no limit");

    public static readonly Flag<long> NodeMemory = Add(OfContainers, "--node-memory",
        Forms.Size(32 << 20, 1L << 40), "Memory each container may use, without swap.", text: "no limit");

    public static readonly Flag<long> NodeDisk = Add(OfContainers, "--node-disk",
        Forms.Size(16 << 20, 1L << 40), "Size of each container's data volume, which Docker keeps in memory.",
        text: "no limit; 1GiB on Kubernetes; 128MiB with a disk-full fault");

    public static readonly Flag<string> NodeAccess = Add(OfContainers, "--node-access",
        Forms.Word("auto", "direct", "published"),
        "How containers are reached: by their address, or by ports published on this machine.", "auto");

    public static readonly Flag<string?> NodeImage = Maybe(OfContainers, "--node-image", Forms.Text("IMAGE"),
        "Container image for the nodes.", text: "built from the node program");

    public static readonly Flag<string?> Certificates = Maybe(OfContainers, "--certificates",
        Forms.AbsolutePath("DIR"),
        "Built-in stores: directory with the certificate of the cluster at --nodes, if it uses TLS; "
        + "'cluster up --tls' prints it.");

    public static readonly Flag<string?> Context = Maybe(OfKubernetes, "--context", Forms.Text("NAME"),
        "The kubeconfig context to use.", text: "the current one");

    public static readonly Flag<string?> Namespace = Maybe(OfKubernetes, "--namespace", Forms.Text("NAME"),
        "Namespace for all resources.", text: "from the context");

    public static readonly Flag<string> HarnessImage = Add(OfKubernetes, "--harness-image", Forms.Text("IMAGE"),
        "Name in Kubernetes of the image built by 'harness image'. Built-in nodes, sidecars "
        + "and generators run from it.", new KubePlace().Image);

    public static readonly Flag<long> MachineWait = Add(OfKubernetes, "--machine-wait", Forms.Duration(),
        "How long a Pod may wait for a machine; raise it for autoscaling clusters.",
        new KubePlace().MachineWaitNanos);

    public static readonly Flag<string> Workload = Add(OfWorkload, new Flag<string>(
        "--workload", Forms.Text("a..f|cas|set|append|cache|FILE") with { Words = WorkloadChoice.Names },
        "YCSB workload a to f; cas: reads, writes, compare-and-sets and deletes on few keys; set: each key is "
        + "written once, so every lost write shows; append: transactions on lists; cache: a read that misses "
        + "writes its key; or a property file.")
    { Alias = "-P", Default = "b" });

    public static readonly Flag<IReadOnlyDictionary<string, string>> Properties = Add(
        OfWorkload, new Flag<IReadOnlyDictionary<string, string>>(
            "--property", Forms.Pairs, "Sets one property of the workload; repeatable.")
        { Alias = "-p", AddsUp = true, Default = new Dictionary<string, string>() });

    public static readonly Flag<long> Records = Add(OfWorkload, "--records", Forms.Count(1, 1_000_000_000),
        "Records to load.", 10_000, "10000; 10 for cas and append, 100 for set");

    public static readonly Flag<long> ValueSize = Add(OfWorkload, "--value-size", Forms.Size(1, MaxValueBytes),
        "Size of a record's value.", 1024, "1KiB; 128B for cas and set");

    public static readonly Flag<bool> CleanUp = Add(OfWorkload, "--clean-up", Forms.Switch,
        "Deletes the run's own records at the end, from a store that outlives it, such as with --cluster attach.");

    public static readonly Flag<double> Rate = Add(OfLoad, "--rate", Forms.Rate,
        "Operations offered per second; max: as fast as the clients can (closed loop).", 2000,
        "2000; max for append; 200 for workloads with scans, and through the Kubernetes API server");

    public static readonly Flag<string> Arrival = Add(OfLoad, "--arrival", Forms.Word("poisson", "constant"),
        "Distribution of arrival times.", "poisson");

    public static readonly Flag<int> Clients = Add(OfLoad, "--clients", Forms.Number(1, 65_536),
        "Concurrency: logical clients, each with at most one operation in flight. Also applies to loading.",
        64, "64; 10 for append");

    public static readonly Flag<int> Connections = Add(OfLoad, "--connections",
        Forms.Number(1, Load.Connections.Max),
        "Client instances per generator. They share the load, and each finds the leader independently.", 1);

    public static readonly Flag<bool> PinClients = Add(OfLoad, "--pin-clients", Forms.Switch,
        "Each logical client is a session that stays with one node, also through faults; sessions are spread over "
        + "all nodes.");

    public static readonly Flag<int> Generators = Add(OfLoad, "--generators",
        Forms.Number(1, RunOptions.MaxGenerators),
        "Processes, or Pods on Kubernetes, that share the load, each with records of its own.",
        text: "the harness itself");

    public static readonly Flag<long> Duration = Add(OfLoad, "--duration", Forms.Duration(),
        "Measured time; -p operationcount=N ends it earlier.", 30_000_000_000,
        "operationcount or maxexecutiontime of your property file, or 30s");

    public static readonly Flag<long> Warmup = Add(OfLoad, "--warmup", Forms.Duration(zeroAllowed: true),
        "Warm-up before the measured time.", 5_000_000_000);

    public static readonly Flag<long> Precondition = Add(OfLoad, "--precondition", Forms.Count(0, 1_000_000_000),
        "Workload operations that age the store before the warm-up. They are sent as fast as possible, "
        + "for at most --duration.");

    public static readonly Flag<long> Timeout = Add(OfLoad, "--timeout", Forms.Latency,
        "Timeout of an operation.", 1_000_000_000);

    // The default is half of a 100 ms report window, so a late operation lands in its own window or the next.
    public static readonly Flag<long> MaxLag = Add(OfLoad, "--max-lag", Forms.Latency,
        "The run is VOID if the generator falls further behind its schedule than this, at p99.", 50_000_000);

    public static readonly Flag<ulong> Seed = Add(OfLoad, "--seed", Forms.Seed,
        "Seed for all random choices.", text: "random, and printed");

    public static readonly Flag<string> Chaos = Add(OfFaults, "--chaos",
        Forms.Word(["none", .. ChaosLevel.All.Select(level => level.Name)]),
        "Random faults of all kinds that the cluster supports, as many at once as it tolerates (mild: one); "
        + "the same seed gives the same ones.", "none");

    public static readonly Flag<int> Kill = Add(OfFaults, "--kill", Forms.Number(0, MaxNodes),
        "Kills N nodes, at most one second apart, and restarts them.");

    public static readonly Flag<string> KillRole = Add(OfFaults, "--kill-role",
        Forms.Word("any", "leader", "follower"), "Which nodes to kill; any picks at random, using the seed.", "any");

    public static readonly Flag<long> KillAt = Add(OfFaults, "--kill-at", Forms.Duration(zeroAllowed: true),
        "Time of the first kill, from the start of the measurement.", text: "a third of the duration");

    public static readonly Flag<long> RestartAt = Add(OfFaults, "--restart-at", Forms.Duration(),
        "Time of the first restart.", text: "halfway from the first kill to the end");

    public static readonly Flag<bool> NoRestart = Add(OfFaults, "--no-restart", Forms.Switch,
        "Leaves killed nodes down until the measured time ends.");

    public static readonly Flag<int> Pause = Add(OfFaults, "--pause", Forms.Number(0, MaxNodes),
        "Pauses N nodes (SIGSTOP), at most one second apart, and resumes them.");

    public static readonly Flag<long> PauseAt = Add(OfFaults, "--pause-at", Forms.Duration(zeroAllowed: true),
        "Time of the first pause.", text: "a third of the duration");

    public static readonly Flag<long> ResumeAt = Add(OfFaults, "--resume-at", Forms.Duration(),
        "Time of the first resume.", text: "halfway from the first pause to the end");

    public static readonly Flag<IReadOnlyList<string>> Fault = Add(OfFaults, "--fault",
        Forms.Text("KIND:TARGET@AT [on EVENT] [for TIME] [every TIME] [in PHASE]").Many(),
        $"One fault, such as \"pause:leader@10s for 5s\"; KIND is {FaultKinds.AllNames} (some for the built-in "
        + "stores only) or an action of the description; TARGET is a node number, any, all, leader, follower, or same "
        + "for the node of the event; EVENT is " + EventKinds.Forms + "; repeatable.", []);

    public static readonly Flag<bool> AllowOutage = Add(OfFaults, "--allow-outage", Forms.Switch,
        "Permits more unavailable nodes than the cluster tolerates.");

    public static readonly Flag<string?> UpgradeTo = Maybe(OfUpgrade, "--upgrade-to",
        Forms.ExistingFile("PROGRAM"),
        "Rolling upgrade to another build of the node program under load; each node restarts once "
        + "the previous one has caught up. Begins after a sixth of --duration, which "
        + "then defaults to 60s.");

    public static readonly Flag<string?> UpgradeFrom = Maybe(OfUpgrade, "--upgrade-from",
        Forms.AbsolutePath("PROGRAM"), "The build to upgrade from; same as --node-program.");

    public static readonly Flag<string?> Results = Maybe(OfResults, "--results", Forms.AbsolutePath("DIR"),
        "Directory that holds the runs.", text: "results/runs in the repository or current directory");

    public static readonly Flag<IReadOnlyList<string>> Label = Add(OfResults, "--label",
        Forms.Text("TEXT").Many(),
        "Names the run for list, report, check, compare and rerun; repeatable.", []);

    public static readonly Flag<bool> FailFast = Add(OfResults, "--fail-fast", Forms.Switch,
        "Stops at the first violation of linearizability, heals the faults, and keeps the results.");

    public static readonly Flag<bool> NoReport = Add(OfResults, "--no-report", Forms.Switch,
        "Skips the HTML report and charts.");

    public static readonly Flag<IReadOnlyList<Threshold>> Threshold = Add(
        OfThresholds, new Flag<IReadOnlyList<Threshold>>(
        "--limit", Forms.Threshold.Many(),
        "A threshold: exit code 1 when it is missed. LIMIT is a metric, one of < <= > >=, a value, and optionally a "
        + "phase, such as \"read.p99 < 20ms\", \"write.p99 < 50ms in degraded\" or, relative to phase steady, "
        + "\"write.p99 < 3x in degraded\"; repeatable. Metrics: "
        + string.Join(", ", ThresholdMetrics.Alike.Select(alike => alike.Names)) + ".")
    { AddsUp = true, Default = [] });

    public static readonly Flag<IReadOnlyList<string>> ThresholdFiles = Add(
        OfThresholds, new Flag<IReadOnlyList<string>>(
            "--limits", Forms.AbsolutePath("FILE").Many(),
            "File of thresholds, one per line; # begins a comment.")
        { AddsUp = true, Default = [] });

    public static readonly Flag<long> MaxReadP99 = Add(OfThresholds, "--max-read-p99", Forms.Latency,
        "Short for --limit \"reads.p99 <= TIME\".");

    public static readonly Flag<long> MaxWriteP99 = Add(OfThresholds, "--max-write-p99", Forms.Latency,
        "Short for --limit \"writes.p99 <= TIME\".");

    public static readonly Flag<double> MinGoodput = Add(OfThresholds, "--min-goodput", Forms.MinRate,
        "Short for --limit \"goodput >= N\".");

    public static readonly Flag<bool> Quiet = Add(OfOutput, "--quiet", Forms.Switch,
        "Prints the verdict and the main metrics in one line, and the directory.");

    public static readonly Flag<bool> Verbose = Add(OfOutput, "--verbose", Forms.Switch,
        "Logs details to standard error: commands, ports, retries, waits.");

    public static readonly Flag<bool> DryRun = Add(OfOutput, "--dry-run", Forms.Switch,
        "Shows what would be done and what would be refused; starts and writes nothing.");

    public static readonly Flag<bool> Json = Add(OfOutput, "--json", Forms.Switch,
        "Prints the summary as JSON, and nothing else on standard output.");

    public static readonly Flag<bool> Markdown = Add(OfOutput, "--markdown", Forms.Switch,
        "Prints the summary as Markdown, for a pull request.");

    public static readonly Flag<string?> JUnit = Maybe(OfOutput, "--junit", Forms.AbsolutePath("FILE"),
        "Writes a JUnit XML report with the verdict and each threshold.");

    public static readonly Flag<string?> LyingNode = Add(
        OfResults, new Flag<string?>("--test-lying-node", Forms.Text("N|all")!, "") { IsHidden = true });

    public static readonly Flag<string?> Plant = Add(
        OfResults, new Flag<string?>("--plant", Forms.Text("NAME")!, "") { IsHidden = true });

    public static IReadOnlyList<Flag> All => s_all;

    /// <summary>The options that define the fault schedule.</summary>
    public static Flag[] Schedule => [.. In(OfFaults).Where(flag => flag != AllowOutage)];

    /// <summary>The options that select the output format of a run's summary.</summary>
    public static Flag[] OfSummary => [Json, Markdown, JUnit];

    public static Flag[] In(params string[] sections) => [.. s_all.Where(f => sections.Contains(f.Section))];

    public static Flag? Find(string name) => s_all.Find(flag => flag.Names.Contains(name));

    private static Flag<T> Add<T>(
        string section, string name, ValueForm<T> form, string help, T value = default!,
        string? text = null) =>
        Add(section, new Flag<T>(name, form, help) { Default = value, DefaultText = text });

    /// <summary>Adds an option whose default is null.</summary>
    private static Flag<T?> Maybe<T>(
        string section, string name, ValueForm<T> form, string help, string? text = null)
        where T : class => Add(section, new Flag<T?>(name, form!, help) { DefaultText = text });

    private static Flag<T> Add<T>(string section, Flag<T> flag)
    {
        s_all.Add(flag with { Section = section });
        return (Flag<T>)s_all[^1];
    }
}
