using System.Diagnostics;
using Testbed.Client;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores;
using Testbed.Operations;

namespace Testbed.Benchmarks.Support;

/// <summary>
/// Node processes with a client, loaded with records, in a temporary directory that goes with them.
/// </summary>
internal sealed class BenchmarkCluster : IAsyncDisposable
{
    private const int LoadInFlight = 64;
    private const int SampleAttempts = 20;
    private static readonly TimeSpan LoadTimeout = TimeSpan.FromSeconds(10);

    private readonly string _directory;
    private readonly ICluster _cluster;

    private BenchmarkCluster(string directory, ICluster cluster, IKvClient client, IKvClient direct)
    {
        _directory = directory;
        _cluster = cluster;
        Client = client;
        Direct = direct;
    }

    /// <summary>
    /// The node program, from the same variable as for runs; null for the one next to the harness.
    /// </summary>
    public static string? NamedProgram =>
        Environment.GetEnvironmentVariable(RunEnvironment.NodeProgramVariable) is { Length: > 0 } named
            ? named : null;

    public IKvClient Client { get; }

    /// <summary>A client past the link proxy; the same as <see cref="Client"/> without one.</summary>
    public IKvClient Direct { get; }

    /// <summary>CPU time of the link proxy so far.</summary>
    public TimeSpan LinkProxyCpu()
    {
        using var process = Process.GetProcessById(((ProcessHost)((Cluster)_cluster).Host).Proxy!.Pid);
        return process.TotalProcessorTime;
    }

    /// <summary>Starts the nodes and writes <paramref name="records"/> values.</summary>
    public static async Task<BenchmarkCluster> StartAsync(string strategy, int nodes, int records,
        byte[] value, CancellationToken cancel, string kind = "process", string access = "auto",
        bool linkProxy = false, string durability = "memory", FaultKind? fault = null)
    {
        var directory = Path.Combine(durability == "fsync" ? DiskDirectory.Find() : Path.GetTempPath(),
            "testbed-benchmark-" + Guid.NewGuid().ToString("N"));
        Directory.CreateDirectory(directory);
        var options = new ClusterOptions
        {
            Strategy = strategy,
            Nodes = nodes,
            Durability = DurabilityWords.Parse(durability)!.Value,
            LogDirectory = Path.Combine(directory, "logs"),
            DataDirectory = Path.Combine(directory, "data"),
            Seed = 1,
            Faults = linkProxy ? [FaultKinds.Partition] : fault is null ? [] : [fault],
            NodeAccess = access,
            Platform = Harness.Cli.Platforms.Of(Enum.Parse<ClusterKind>(kind, ignoreCase: true)),
            NodeProgram = KnownSystems.Find(strategy) is { BuiltIn: not null } ? NamedProgram : null,
            Owner = "benchmark",
        };
        ICluster cluster;
        try
        {
            cluster = await ClusterFactory.StartAsync(Enum.Parse<ClusterKind>(kind, ignoreCase: true), options, cancel);
        }
        catch
        {
            Directory.Delete(directory, recursive: true);
            throw;
        }

        var client = Connect(cluster.Addresses);
        var started = new BenchmarkCluster(
            directory, cluster, client,
            linkProxy ? Connect([.. ((Cluster)cluster).Site.Nodes.Select(node => node.Address)]) : client);
        try
        {
            await started.LoadAsync(records, value);
            return started;
        }
        catch
        {
            await started.DisposeAsync();
            throw;
        }

        IKvClient Connect(IReadOnlyList<string> addresses) => options.System.Client.Connect(
            new KvClientOptions
            {
                Strategy = strategy,
                Nodes = addresses,
                DataElements = options.DataElements,
                Seed = 1,
            },
            options.Settings);
    }

    /// <summary>The nodes, to be killed, started and asked.</summary>
    public ICluster Nodes => _cluster;

    /// <summary>host:port of each node.</summary>
    public IReadOnlyList<string> Addresses => _cluster.Addresses;

    /// <summary>The node that leads; throws when none does in time.</summary>
    public Task<int> LeaderAsync(CancellationToken cancel) => Polling.AskAsync(
        async () => NodeStatus.Leader(
            await Task.WhenAll(
                Enumerable.Range(0, Addresses.Count).Select(node => _cluster.StatusAsync(node, cancel)))),
        "no node leads", cancel);

    /// <summary>
    /// Bytes that all nodes have sent so far. A busy one may miss a sample: it is asked again, a few times.
    /// </summary>
    public async Task<long> NodeSentBytesAsync(CancellationToken cancel)
    {
        for (var attempt = 0; attempt < SampleAttempts; attempt++)
        {
            var samples = await _cluster.SampleAsync(cancel);
            if (samples.All(sample => sample.NetworkTxBytes is not null))
            {
                return samples.Sum(sample => sample.NetworkTxBytes ?? 0);
            }
        }

        throw new TimeoutException("a node does not tell what it has sent");
    }

    /// <summary>CPU seconds of all nodes so far; null where they cannot be had.</summary>
    public async Task<double?> NodeCpuSecondsAsync(CancellationToken cancel)
    {
        var samples = await _cluster.SampleAsync(cancel);
        return samples.All(sample => sample.CpuSeconds is not null)
            ? samples.Sum(sample => sample.CpuSeconds) : null;
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await Direct.DisposeAsync();
        await _cluster.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    private async Task LoadAsync(int records, byte[] value)
    {
        var loads = Enumerable.Range(0, LoadInFlight).Select(async first =>
        {
            for (var i = first; i < records; i += LoadInFlight)
            {
                var result = await Client.PutAsync(BenchmarkData.Key(i), value, LoadTimeout);
                if (result.Outcome != Outcome.Ok)
                {
                    throw new InvalidOperationException(
                        $"loading a record ended {result.Outcome}: {result.Reason}");
                }
            }
        });
        await Task.WhenAll(loads);
    }
}
