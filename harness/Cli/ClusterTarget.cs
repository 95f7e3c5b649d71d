using Testbed.Client;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Options;
using Testbed.Harness.Runs.Persistent;
using Testbed.Harness.Stores;
using Testbed.Results;

namespace Testbed.Harness.Cli;

/// <summary>
/// The options that select which cluster a command connects to: the cluster started by <c>cluster up</c>, or an
/// explicit list of node addresses. If only one address is given, that node coordinates the operation.
/// </summary>
internal static class ClusterTarget
{
    public static readonly Flag<string?> State = new("--state", Forms.AbsolutePath("FILE")!, "The file that records the state of the cluster started by 'cluster up'.")
    { DefaultText = "in the user's state directory" };

    public static readonly Flag<string[]?> Nodes = new(
        "--nodes", Forms.Of("host:port,...", Addresses)!,
        "Connects by address instead of using a state file. Pass the address of one node, which coordinates the operation (for raft, the primary), or "
        + "the addresses of all nodes in order, including removed ones.");

    public static readonly Flag<long> Timeout = new("--timeout", Forms.Duration(), "How long to wait for the operation to complete.")
    { Default = 5_000_000_000 };

    private static readonly Flag<string?> Strategy = new(
        "--strategy", Forms.Word(KnownSystems.Names)!, "The replication strategy of the cluster specified by --nodes.")
    { Alias = Flags.Strategy.Alias, DefaultText = "reported by the nodes" };

    private static readonly Flag<int> Elements = new(
        "--data-elements", Forms.Number(1, 32), "The number of data elements (k) of the ecc cluster specified by --nodes.")
    { DefaultText = "reported by the nodes" };

    public static IEnumerable<Flag> All => ((Flag[])[State, Nodes, Strategy, Elements, Flags.Certificates, Timeout])
        .Select(flag => flag with { Section = Flags.OfCluster });

    public static string StatePath(RunSpec spec) => spec.Get(State) ?? ClusterState.DefaultPath();

    public static string NoNodeRuns(ClusterState state) => state.HasKeptData
        ? $"no node is running; to resume with the data in {state.DirectoryPath}, run: harness cluster up"
        : "no node is running, and the data was not persisted; to start a new cluster, run: harness cluster up";

    public static async Task<IKvClient> ConnectAsync(RunSpec spec, CancellationToken cancel)
    {
        if (spec.Get(Nodes) is [var only])
        {
            return KvClients.ConnectTo(only, spec.Get(Flags.Certificates));
        }

        if (spec.Get(Nodes) is { } addresses)
        {
            var (options, settings) = await AskAsync(addresses, spec, cancel);
            return await ConnectAsync(KnownSystems.Of(options.Strategy), options, settings, null, cancel);
        }

        UsageException.ThrowIf(spec.Has(Strategy) || spec.Has(Elements),
            "--system and --data-elements need --nodes; otherwise they are read from the state file");
        var (path, state) = (StatePath(spec), PersistentHost.Read(StatePath(spec)));
        await using var cluster = !state.IsUp ? throw new AttachException(NoNodeRuns(state))
            : await Cluster.OpenAsync(state.ForCluster(), new PersistentHost(path, state, TimeProvider.System), cancel);
        return await ConnectAsync(cluster.Options.System, new KvClientOptions
        {
            Founders = state.Founders,
            Strategy = state.Strategy,
            Nodes = cluster.Addresses,
            DataElements = state.DataElements,
            Certificates = state.Certificates,
            Seed = Seed(),
        }, state.Settings, cluster.FurtherAddresses, cancel);
    }

    private static async Task<IKvClient> ConnectAsync(
        SystemDescription system, KvClientOptions options, SystemSettings settings,
        IReadOnlyDictionary<string, IReadOnlyList<string>>? further, CancellationToken cancel)
    {
        if (system.BuiltIn is { } builtIn
            && await builtIn.WireMismatchAsync(options.Nodes, options.Certificates, any: false, cancel) is { } mismatch)
        {
            throw new AttachException(mismatch);
        }

        return system.Client.Connect(options, settings, further);
    }

    /// <summary>
    /// Reads the cluster's configuration from the first node that responds. A client with the wrong configuration would
    /// be rejected by every node, and would keep retrying until it timed out.
    /// </summary>
    private static async Task<(KvClientOptions Options, SystemSettings Settings)> AskAsync(
        string[] addresses, RunSpec spec, CancellationToken cancel)
    {
        var certificates = spec.Get(Flags.Certificates);
        foreach (var (place, address) in addresses.Index())
        {
            using var probe = new NodeProbe(address, certificates);
            if (NodeStatus.Of(await probe.StatusAsync(cancel)) is not { } status)
            {
                continue;
            }

            var (k, founders) = ((int)(status.Number("data_elements") ?? 0), status.Number("founders"));
            Attachment.MatchCount(addresses, status.Strategy, founders);
            Attachment.Match("--system", spec.Get(Strategy), status.Strategy);

            // Nodes reject requests addressed to a different node index. If the user omits the address of a removed
            // node, the indexes of all later nodes are wrong.
            UsageException.ThrowIf(status.Name != $"n{place}",
                $"--nodes: {address} is {status.Name}, not n{place}; list all nodes in order, including removed ones");
            var system = KnownSystems.Of(status.Strategy);
            var isCoded = system.Facts.Redundancy == Redundancy.ErasureCoding;
            Attachment.Match("--data-elements", isCoded && spec.Find(Elements) is { } said ? $"{said}" : null, $"{k}");
            return (new KvClientOptions
            {
                Strategy = status.Strategy,
                Nodes = addresses,
                Founders = (int)(founders ?? 0),
                DataElements = k,
                Certificates = certificates,
                Seed = Seed(),
            }, system.SettingsIn(status));
        }

        throw new AttachException(
            await ClusterCertificate.RefusalAsync(addresses[0], certificates, cancel)
            ?? $"no testbed node answers at {string.Join(',', addresses)}; is the cluster up?");
    }

    private static string[] Addresses(string list)
    {
        var addresses = list.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        return addresses.DefaultIfEmpty(list).FirstOrDefault(address => !Forms.IsAddress(address)) is { } wrong
            ? throw Forms.Wrong(wrong, "is not a valid address; expected host:port") : addresses;
    }

    // Always use a fresh client id: two clients with the same id could generate the same version.
    private static ulong Seed() => (ulong)Random.Shared.NextInt64();
}
