using System.Globalization;
using Testbed.Checker;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.Redaction;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Options;

/// <summary>
/// Declares every run option, in help order. To add an option, declare it here and expose it as a property of
/// the part that it belongs to, such as <c>LoadSettings</c>.
/// </summary>
internal static class Flags
{
    public const int MaxGenerators = 100;

    public const double DefaultRate = 2000;

    public const int MaxValueBytes = 16 << 20;

    /// <summary>
    /// The help section titles. Options in the Output section do not affect the run and are not stored.
    /// </summary>
    public const string OfCluster = "Cluster", OfContainers = "Containers", OfKubernetes = "Kubernetes",
        OfWorkload = "Workload", OfLoad = "Load", OfNetwork = "Network", OfFaults = "Faults", OfUpgrade = "Upgrade",
        OfResults = "Results", OfThresholds = "Thresholds", OfOutput = "Output";

    private const int MaxNodes = NodeChoice.Max;

    private static readonly List<Flag> s_all = [];

    public static readonly Flag<SystemDescription> Strategy = Add(OfCluster, new Flag<SystemDescription>(
        "--strategy", Forms.Store,
        $"Store to run: {string.Join(", ", KnownSystems.All.Select(s => $"{s.Name} ({s.Kind})"))}, any other "
        + "store listed by 'harness systems', or the path of a store description file.")
    { Alias = "--system", Default = KnownSystems.Default });

    public static readonly Flag<NodeChoice?> Nodes = Maybe(OfCluster, "--nodes", NodeChoice.Form,
        "Number of nodes to start; the URL of a running store, such as postgres://user@host/db; or the node addresses "
        + "for --cluster attach.", text: "5, or n from --code");

    public static readonly Flag<(int Nodes, int DataElements)> Code = Add(OfCluster, "--code", Forms.Code,
        "Erasure code of the store ecc: n nodes, k data elements.",
        text: "5,3; with --nodes N, k is a majority of N");

    public static readonly Flag<Durability> Level = Add(OfCluster, "--durability",
        Forms.Choice(Enum.GetValues<Durability>(), level => level.Word()),
        "Where a write must be stored before it is acknowledged: memory, the page cache (os), or disk (fsync).",
        text: "memory, if the store supports it");

    public static readonly Flag<Promises> Promises = Add(OfCluster, new Flag<Promises>(
        "--promises", Forms.Promises,
        $"Guarantees to check, comma-separated: {string.Join(", ", PromiseText.Words)}. A violation "
        + "makes the verdict INVALID; other anomalies make it FOUND.")
    { DefaultText = "the store's declared guarantees" });

    public static readonly IReadOnlyList<(SystemOption Option, Flag<string> Flag)> OfStores =
        [.. KnownSystems.Options.Select(option => (option, Add(OfCluster, option.Name,
            option.Words.Count > 0 ? Forms.Word([.. option.Words]) : Forms.Of("SIZE", text =>
                Forms.Size(option.Min, option.Max).Read(text, "").ToString(CultureInfo.InvariantCulture)),
            option.Help, option.Default!)))];

    public static readonly Flag<IReadOnlyDictionary<string, string>> Setting = Add(
        OfCluster, new Flag<IReadOnlyDictionary<string, string>>(
            "--setting", Forms.Pairs,
            "Overrides a setting defined in the store description, such as snapshot-count=100; repeatable.")
        { AddsUp = true, Default = new Dictionary<string, string>() });

    public static readonly Flag<IReadOnlyDictionary<string, string>> ClientSetting = Add(
        OfCluster, new Flag<IReadOnlyDictionary<string, string>>(
            "--client-setting", Forms.Pairs,
            "Sets a setting of an external store's client, such as write_concern=1 or password={env:NAME}; repeatable.")
        { AddsUp = true, Default = new Dictionary<string, string>() });

    public static readonly Flag<int> BasePort = Add(OfCluster, "--base-port", Forms.Number(1024, 65_000),
        "First port of the range that node processes listen on.", text: "free ports");

    public static readonly Flag<string?> NodeProgram = Maybe(OfCluster, "--node-program", Forms.AbsolutePath("PATH"),
        "Executable to run on each node, for example a different build of the store.",
        text: "from the store description; built-in stores use TESTBED_NODE_PROGRAM or the "
            + "bundled program");

    public static readonly Flag<bool> Tls = Add(OfCluster, "--tls", Forms.Switch,
        "Enables mTLS between nodes, clients and the harness, with a generated certificate (built-in stores only). "
        + "On by default on Kubernetes and with a remote Docker engine; --tls=false turns it off.");

    // The name TESTBED_CLUSTER is taken: it tells a node which cluster it belongs to.
    public static readonly Flag<ClusterKind> Cluster = Add(OfCluster, new Flag<ClusterKind>(
        "--cluster", Forms.Choice(
            [ClusterKind.Process, ClusterKind.Docker, ClusterKind.Kubernetes, ClusterKind.Attach],
            kind => kind.Name()),
        "Where the nodes run: child processes, containers, or Kubernetes Pods; attach uses a running cluster.")
    { Default = ClusterKind.Process, DefaultText = "process", Variable = "TESTBED_CLUSTER_KIND" });

    public static readonly Flag<string?> Compose = Maybe(OfContainers, "--compose", Forms.Text("PROJECT"),
        "Running Compose project whose database is tested. Without --nodes, the database and its login are found in it. "
        + "The containers of its nodes get the faults, and are measured.");

    public static readonly Flag<string?> Containers = Maybe(OfContainers, "--containers", Forms.ContainerNames,
        "Running containers of the store in --nodes, each as NAME or NAME:PORT. With --compose, also names of services; "
        + "with --service, names of Pods.");

    public static readonly Flag<double> NodeCpus = Add(OfContainers, "--node-cpus", Forms.Real,
        "CPUs each container may use, such as 0.5.", text: "no limit");

    public static readonly Flag<long> NodeMemory = Add(OfContainers, "--node-memory",
        Forms.Size(32 << 20, 1L << 40), "Memory each container may use, without swap.", text: "no limit");

    public static readonly Flag<long> NodeDisk = Add(OfContainers, "--node-disk",
        Forms.Size(16 << 20, 1L << 40), "Size of each container's data volume, which Docker keeps in memory.",
        text: "no limit; 1GiB on Kubernetes; 128MiB with a disk-full fault");

    public static readonly Flag<string> NodeAccess = Add(OfContainers, "--node-access",
        Forms.Word("auto", "direct", "published"),
        "How to connect to containers: directly by IP address, or through ports published on this machine.", "auto");

    public static readonly Flag<string?> NodeImage = Maybe(OfContainers, "--node-image", Forms.Text("IMAGE"),
        "Container image for the nodes.", text: "built from the node program");

    public static readonly Flag<string?> ImageTag = Maybe(OfContainers, "--image-tag", ImageChoice.Form,
        "Pulls and runs this version of the store's image, such as 16 or postgres:16. Implies --cluster docker.");

    public static readonly Flag<string?> Certificates = Maybe(OfContainers, "--certificates",
        Forms.AbsolutePath("DIR"),
        "Certificate directory for connecting to a running cluster over TLS (built-in stores only). "
        + "'cluster up --tls' prints the path.");

    public static readonly Flag<string?> Service = Maybe(OfKubernetes, "--service",
        Forms.Of("NAME", text => Uri.CheckHostName(text) == UriHostNameType.Dns && !text.Contains('.') ? text
            : throw Forms.Wrong(text, "is not the name of a Service; give it without its port, and its namespace in --namespace")),
        "Service through which your application writes to its database. The database and its login are found behind it, "
        + "the load goes through it, and the Pods of its nodes get the faults.");

    public static readonly Flag<string> RelayImage = Add(OfKubernetes, "--relay-image", Forms.Text("IMAGE"),
        "Image of BusyBox for the Pod that relays the load of --service, and for partitions.", "busybox:1.37.0");

    public static readonly Flag<string?> Context = Maybe(OfKubernetes, "--context", Forms.Text("NAME"),
        "The kubeconfig context to use.", text: "the current one");

    public static readonly Flag<string?> Namespace = Maybe(OfKubernetes, "--namespace", Forms.Text("NAME"),
        "Namespace for all resources.", text: "from the context");

    public static readonly Flag<string> HarnessImage = Add(OfKubernetes, "--harness-image", Forms.Text("IMAGE"),
        "The image that Kubernetes uses for built-in nodes, sidecars and load generators. "
        + "Build it with 'harness image'.", new KubePlace().Image);

    public static readonly Flag<string?> NodeSelector = Maybe(OfKubernetes, "--node-selector",
        Forms.Of("LABELS", text => KubePlace.ParseSelector(text) is not null ? text : throw Forms.Wrong(
            text, "is not valid; expected distinct labels, such as kubernetes.io/arch=amd64,pool=bench")),
        "Runs all Pods on machines with these labels, such as kubernetes.io/arch=amd64,pool=bench.");

    public static readonly Flag<long> MachineWait = Add(OfKubernetes, "--machine-wait", Forms.Duration(),
        "How long to wait for a Pod to be scheduled; increase it for autoscaling clusters.",
        new KubePlace().MachineWaitNanos);

    public static readonly Flag<string> Workload = Add(OfWorkload, new Flag<string>(
        "--workload", Forms.Text("a..f|cas|set|append|cache|FILE") with { Words = WorkloadChoice.Names },
        "Workload to run: YCSB a to f, cas (reads, writes, compare-and-sets and deletes on a few keys), set "
        + "(writes each key once to detect every lost write), append (list-append transactions), cache (writes a "
        + "key after each miss), or a property file.")
    { Alias = "-P", Default = "b" });

    public static readonly Flag<IReadOnlyDictionary<string, string>> Properties = Add(
        OfWorkload, new Flag<IReadOnlyDictionary<string, string>>(
            "--property", Forms.Pairs, "Sets one property of the workload; repeatable.")
        { Alias = "-p", AddsUp = true, Default = new Dictionary<string, string>() });

    public static readonly Flag<IReadOnlyList<string>> PropertyFiles = Add(OfWorkload, "--property-file",
        Forms.AbsolutePath("FILE").Many(),
        "File with more properties, such as a database login; repeatable. A second -P means the same.", []);

    public static readonly Flag<long> Records = Add(OfWorkload, "--records", Forms.Count(1, 1_000_000_000),
        "Records to load.", 10_000, "10000; at most 1000 if a running store's free space is unknown; "
            + "10 for cas and append, 100 for set");

    public static readonly Flag<long> ValueSize = Add(OfWorkload, "--value-size", Forms.Size(1, MaxValueBytes),
        "Size of a record's value.", 1024, "1KiB; 128B for cas and set");

    public static readonly Flag<string?> DataSet = Maybe(OfWorkload, "--data-set",
        Forms.Of("NAME", text => text.Length is > 0 and <= 64 && text.All(c => char.IsAsciiLetterOrDigit(c) || "._-".Contains(c))
            ? text : throw Forms.Wrong(text, "is not a valid name; use up to 64 letters, digits, '.', '_' and '-'")),
        "Uses the records that 'harness load' put into a running store, instead of loading new ones.");

    public static readonly Flag<bool> CleanUp = Add(OfWorkload, "--clean-up", Forms.Switch,
        "Deletes the run's keys from a store that keeps running, which is the default. --clean-up false keeps them.",
        value: true);

    public static readonly Flag<bool> AllowEvictions = Add(OfWorkload, "--allow-evictions", Forms.Switch,
        "Lets an attached store evict keys, including those of other applications. The workload cache needs it there.");

    public static readonly Flag<LoadShape> Rate = Add(OfLoad, "--rate", Forms.Rate,
        "Target operations per second, a share of the peak throughput such as 50%, or 'max' to send as fast as "
        + "possible (closed loop). Stages vary it: "
        + "1000..20000 is a ramp, and \"1000 for 20s then 8000 for 10s then 1000 for 30s\" is a spike.",
        LoadShape.Of(DefaultRate),
        "2000; max for append; 200 with scans or when connecting through the Kubernetes API server");

    public static readonly Flag<string> Arrival = Add(OfLoad, "--arrival", Forms.Word("poisson", "constant"),
        "Distribution of arrival times.", "poisson");

    public static readonly Flag<int> Clients = Add(OfLoad, "--clients", Forms.Number(1, 65_536),
        "Number of concurrent clients, each with at most one operation in flight. Also applies to loading.",
        64, "64; 10 for append");

    public static readonly Flag<int> Connections = Add(OfLoad, "--connections",
        Forms.Number(1, Load.Connections.Max),
        "Client instances per generator. They share the load, and each finds the primary independently.", 1);

    public static readonly Flag<bool> PinClients = Add(OfLoad, "--pin-clients", Forms.Switch,
        "Pins each client session to one node, even during faults. Sessions are distributed across "
        + "all nodes.");

    public static readonly Flag<int> Generators = Add(OfLoad, "--generators",
        Forms.Number(1, MaxGenerators),
        "Number of load generator processes (Pods on Kubernetes). Each uses a separate subset of the records.",
        text: "the harness itself");

    public static readonly Flag<long> Duration = Add(OfLoad, "--duration", Forms.Duration(),
        "Length of the measurement phase; -p operationcount=N can end it earlier.", 30_000_000_000,
        "operationcount or maxexecutiontime of your property file, or 30s");

    public static readonly Flag<bool> UntilInterrupted = Add(OfLoad, "--until-interrupted", Forms.Switch,
        "Measures a running store until Ctrl-C, then checks and reports as usual; --duration defaults to 24h.");

    public static readonly Flag<string?> App = Maybe(OfLoad, Passwords.RequestOption, new ValueForm<string>(
            "REQUEST|FILE", ReadApp, text => [text]),
        "Measures your application too, with up to 20 requests a second: a URL, a method and a URL such as "
        + "\"POST http://app:8080/orders\", or a .http file.");

    public static readonly Flag<IReadOnlyList<string>> AppRequests = Add(OfLoad, "--app-request",
        Forms.Text("").List("NAME,..."),
        "Chooses from the .http file, by name, title or number: a login if any, the write, and its read if any.", []);

    public static readonly Flag<string?> AppExpect = Maybe(OfLoad, "--app-expect", Forms.Text("TEXT"),
        "Text that the application's successes contain.", "an answer like those before the fault");

    public static readonly Flag<int> AppRate = Add(OfLoad, "--app-rate", Forms.Number(2, 200),
        "Requests per second to the application.", 20, "20, or half of what it serves");

    public static readonly Flag<string?> AppTrust = Maybe(OfLoad, "--app-trust", new ValueForm<string>(
            "FILE|any", (text, directory) => text == "any" ? text : Forms.ExistingFile("").Read(text, directory),
            text => [text]),
        "Trusts the application's certificate, or its authority, in this PEM file; any skips the check.");

    public static readonly Flag<long> Warmup = Add(OfLoad, "--warmup", Forms.Duration(zeroAllowed: true),
        "Length of the warm-up before the measurement phase.", 5_000_000_000);

    public static readonly Flag<long> Precondition = Add(OfLoad, "--precondition", Forms.Count(0, 1_000_000_000),
        "Number of operations to run before the warm-up to age the store. They are sent as fast as possible, "
        + "for at most --duration.");

    public static readonly Flag<long> Timeout = Add(OfLoad, "--timeout", Forms.Latency,
        "Timeout for each operation.", 1_000_000_000);

    public static readonly Flag<int> Retries = Add(OfLoad, "--retries", Forms.Number(0, 100),
        "Sends an operation again, up to N times, if it fails or times out. Its latency includes all attempts.");

    public static readonly Flag<long> Backoff = Add(OfLoad, "--backoff", Forms.Latency,
        "Pause before each retry.", text: "none");

    // The default is half of a 100 ms report window, so a late operation lands in its own window or the next.
    public static readonly Flag<long> MaxLag = Add(OfLoad, "--max-lag", Forms.Latency,
        "Maximum p99 schedule lag of the load generator. The run is VOID if the lag is higher.", 50_000_000);

    public static readonly Flag<ulong> Seed = Add(OfLoad, "--seed", Forms.Seed,
        "Seed for all random choices.", text: "random, and printed");

    public static readonly Flag<SiteMap?> Sites = Maybe(OfNetwork, "--sites", Forms.Of("NODES|NODES|...", SiteMap.Parse),
        "Places the nodes at sites, such as \"n0,n1,clients|n2,n3|n4\". They are called site1, site2 and so on, and "
        + "faults can target them. Clients are at site1 unless they are named.", text: "each node and the clients are apart");

    public static readonly Flag<SiteDistances?> RoundTrip = Maybe(OfNetwork, "--round-trip",
        Forms.Of("TIME", SiteDistances.Parse),
        "Round trip between sites, such as 60ms. Single pairs can differ, as in 80ms,site1-site2=20ms.");

    public static readonly Flag<double> Bandwidth = Add(OfNetwork, "--bandwidth",
        Forms.Of("RATE", Faults.Bandwidth.Parse, Faults.Bandwidth.Format),
        "Limit of all traffic from one site to another, such as 200Mbit or 25MB per second.", text: "no limit");

    public static readonly Flag<string> Chaos = Add(OfFaults, "--chaos",
        Forms.Word(["none", .. ChaosLevel.All.Select(level => level.Name)]),
        "Injects random faults of every supported type, up to the cluster's fault tolerance ('mild': one at a time). "
        + "The seed determines the schedule.", "none");

    public static readonly Flag<int> Kill = Add(OfFaults, "--kill", Forms.Number(0, MaxNodes),
        "Kills N nodes, at most one second apart, and restarts them.");

    public static readonly Flag<string> KillRole = Add(OfFaults, "--kill-role",
        Forms.Word("any", "primary", "replica").Also("leader", "follower"),
        "Role of the nodes to kill; 'any' picks nodes at random, using the seed.", "any");

    public static readonly Flag<long> KillAt = Add(OfFaults, "--kill-at", Forms.Duration(zeroAllowed: true),
        "Time of the first kill, from the start of the measurement.", text: "a third of the duration");

    public static readonly Flag<long> RestartAt = Add(OfFaults, "--restart-at", Forms.Duration(),
        "Time of the first restart.", text: "halfway from the first kill to the end");

    public static readonly Flag<bool> NoRestart = Add(OfFaults, "--no-restart", Forms.Switch,
        "Leaves killed nodes down until the measurement phase ends.");

    public static readonly Flag<int> Pause = Add(OfFaults, "--pause", Forms.Number(0, MaxNodes),
        "Pauses N nodes (SIGSTOP), at most one second apart, and resumes them.");

    public static readonly Flag<long> PauseAt = Add(OfFaults, "--pause-at", Forms.Duration(zeroAllowed: true),
        "Time of the first pause.", text: "a third of the duration");

    public static readonly Flag<long> ResumeAt = Add(OfFaults, "--resume-at", Forms.Duration(),
        "Time of the first resume.", text: "halfway from the first pause to the end");

    public static readonly Flag<IReadOnlyList<string>> Fault = Add(OfFaults, "--fault",
        Forms.Text("KIND:TARGET@AT [on EVENT] [for TIME] [every TIME] [in PHASE]").Many(),
        $"Injects a fault, such as \"pause:primary@10s for 5s\". KIND is {FaultKinds.AllNames} (some for the built-in "
        + "stores only), delete with --service, or an action from the store description. TARGET is a node number, any, all, primary, replica, a site, or same "
        + "(the node that triggered the event). EVENT is " + EventKinds.Forms + "; repeatable.", []);

    public static readonly Flag<int> Failovers = Add(OfFaults, "--failovers", Forms.Number(0, 1_000),
        "Takes the primary away N times. Each time, waits for a successor, brings the old primary back, and waits until it "
        + "has rejoined. The defaults become --workload set and --rate 200 (MongoDB and --service: 50), and --duration "
        + "only limits the run.");

    public static readonly Flag<string> FailoverBy = Add(OfFaults, "--failover-by",
        Forms.Word("kill", "partition", "pause", "delete"),
        "Fault that causes each failover. A partition cuts the primary off from its peers and managers, but not from "
        + "the clients. Only Pods can be deleted.", "kill", "kill; delete with --service");

    public static readonly Flag<string?> Trigger = Maybe(OfFaults, Passwords.CommandOption,
        Forms.Of("COMMAND", text => text.Trim().Length > 0 ? text : throw Forms.Wrong(text, "is not a command")),
        "Shell command that causes each failover in place of a fault, such as \"patronictl switchover --force\". "
        + "Implies --failovers 1.");

    public static readonly Flag<long> FailoverWait = Add(OfFaults, "--failover-wait", Forms.Duration(zeroAllowed: true),
        "Keeps a primary down until it has a successor, and delays later faults until the cluster has recovered. Each "
        + "wait lasts at most this long, and extends the run.",
        text: "with --failovers or after a deletion, 2m for a running store, and otherwise 30s");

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
        "Directory where run results are stored.", text: "results/runs in the repository or current directory");

    public static readonly Flag<IReadOnlyList<string>> Label = Add(OfResults, "--label",
        Forms.Of("TEXT", text => Passwords.Hide(text)).Many(),
        "Label that identifies the run in the list, report, check, compare and rerun commands; repeatable.", []);

    public static readonly Flag<bool> FailFast = Add(OfResults, "--fail-fast", Forms.Switch,
        "Stops at the first violation of linearizability, heals the faults, and keeps the results.");

    public static readonly Flag<bool> NoReport = Add(OfResults, "--no-report", Forms.Switch,
        "Skips the HTML report and charts.");

    public static readonly Flag<IReadOnlyList<Threshold>> Threshold = Add(
        OfThresholds, new Flag<IReadOnlyList<Threshold>>(
        "--limit", Forms.Threshold.Many(),
        "Exits with code 1 if this threshold is not met. LIMIT is a metric, one of < <= > >=, a value, and optionally a "
        + "phase, such as \"read.p99 < 20ms\", \"write.p99 < 50ms in degraded\" or, relative to the steady phase, "
        + "\"write.p99 < 3x in degraded\"; repeatable. Metrics: "
        + string.Join(", ", ThresholdMetrics.Alike.Select(alike => alike.Names))
        + ". write.p99 is short for writes.p99.")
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
        "Prints only a one-line summary and the results directory.");

    public static readonly Flag<bool> Verbose = Add(OfOutput, "--verbose", Forms.Switch,
        "Logs details to standard error: commands, ports, retries, waits.");

    public static readonly Flag<bool> DryRun = Add(OfOutput, "--dry-run", Forms.Switch,
        "Validates the options and prints the plan without starting nodes or writing files.");

    public static readonly Flag<bool> Yes = Add(OfOutput, "--yes", Forms.Switch,
        "Goes ahead where the harness would ask first. Without a terminal, such a command needs it.");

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
    public static Flag[] Schedule => [.. In(OfFaults).Where(flag => flag != AllowOutage && flag != FailoverWait)];

    /// <summary>The options that name running containers of the user's.</summary>
    public static Flag[] OfUserContainers => [Compose, Containers, Service];

    /// <summary>The options that only spell another one differently. The help leaves them to the reference.</summary>
    public static Flag[] Shorthands => [Pause, PauseAt, ResumeAt, UpgradeFrom, MaxReadP99, MaxWriteP99, MinGoodput];

    /// <summary>The options that select the output format of a run's summary.</summary>
    public static Flag[] OfSummary => [Json, Markdown, JUnit];

    /// <summary>The options that no series of runs has.</summary>
    public static Flag[] OfSingleRun =>
        [UntilInterrupted, App, .. OfApp, Failovers, FailoverBy, Trigger, .. In(OfUpgrade), .. OfSummary];

    public static Flag[] In(params string[] sections) => [.. s_all.Where(f => sections.Contains(f.Section))];

    public static Flag? Find(string name) => s_all.Find(flag => flag.Names.Contains(name));

    /// <summary>The options that mean nothing without <c>--app</c>.</summary>
    public static Flag[] OfApp => [AppRequests, AppExpect, AppRate, AppTrust];

    private static string ReadApp(string text, string directory)
    {
        if (Passwords.IsRequest(text))
        {
            return text.Trim();
        }

        // The text is not quoted, since it may be a URL with a token.
        var path = Forms.AbsolutePath("").Read(text, directory);
        return Path.Exists(path) ? path
            : throw new FormatException("there is no such file; a URL must begin with http:// or https://");
    }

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
