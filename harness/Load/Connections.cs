using System.Text;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Harness.Machine.Timing;
using Testbed.Operations;

namespace Testbed.Harness.Load;

/// <summary>
/// Distributes operations round-robin over independent clients of a store. Each has its own connections and its own
/// view of the leader. Some anomalies need this: a stale read from a deposed leader requires one client that still uses
/// that node, and another that has already written to the new leader.
/// </summary>
internal sealed class Connections : IKvClient
{
    /// <summary>The maximum number of clients per process. Each built-in client has its own thread.</summary>
    public const int Max = 64;

    // The client index is added to the high bits of the seed, because the generator index is added to the low bits.
    private const int SeedShift = 32;

    /// <summary>The logins before a first read: for the role, for the pool, and as long again for the table.</summary>
    private const int FirstLogins = 3;

    private static readonly TimeSpan NearbyStartTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan NearbyProbeTimeout = TimeSpan.FromSeconds(1);

    private readonly IKvClient[] _clients;
    private readonly Lazy<IKvClient>[] _pinned;

    // The clients that send the workload. Clients used only for replica comparison are excluded, so their failure does
    // not invalidate the run.
    private readonly IKvClient[] _working;
    private readonly TimeProvider _time;
    private readonly bool _hasTransactions;
    private uint _submitted;
    private long? _openedBefore;
    private long? _newConnections;

    /// <param name="options">The first client's options. The others differ only in the seed, which identifies a
    /// client.</param>
    /// <param name="pins">True if operations belong to sessions, which each use the client pinned to their
    /// node.</param>
    public Connections(
        int count, KvClientOptions options, TimeProvider time, Func<KvClientOptions, IKvClient> connect,
        bool pins = false)
    {
        IKvClient Connect(int number, int? node) => connect(options with
        {
            Seed = unchecked(options.Seed + ((ulong)number << SeedShift)), PinnedNode = node,
        });

        Options = options;
        IsDistant = options.RoundTrip >= ConnectionPolicy.Nearby;
        _time = time;
        _hasTransactions = options.Isolation is not null;
        _clients = [.. Enumerable.Range(0, count).Select(number => Connect(number, null))];
        _pinned = [.. options.Nodes.Select((_, node) => new Lazy<IKvClient>(() => Connect(Max + node, node)))];
        _working = pins ? [.. _clients, .. _pinned.Select(client => client.Value)] : _clients;
    }

    public KvClientOptions Options { get; }

    /// <summary>The prefix of the run's keys. A store may hold other people's data outside it.</summary>
    public string KeyPrefix { get; init; } = "";

    /// <summary>True if the round trip, rather than CPU time, decides how long a login takes.</summary>
    public bool IsDistant { get; }

    /// <summary>The time within which a new client of a healthy store gets its first response.</summary>
    public TimeSpan StartTimeout => NearbyStartTimeout + (FirstLogins * LoginTravel);

    /// <summary>The key that probes read. It is never written.</summary>
    public string ProbeKey => KeyPrefix + "readiness";

    /// <summary>The reason why a client is unusable, such as a crashed program. Null if all clients work.</summary>
    public string? Fault => _working.Select(one => one.Fault).FirstOrDefault(why => why is not null);

    public IEnumerable<string> Warnings =>
        _working.OfType<ExternalClient>().SelectMany(one => one.Warnings).Distinct();

    public bool AcceptsBatches => Array.TrueForAll(_clients, one => one is IBatchClient { AcceptsBatches: true });

    private TimeSpan LoginTravel => ConnectionPolicy.LoginTravel(Options.RoundTrip);

    private IEnumerable<IKvClient> Created =>
        _clients.Concat(_pinned.Where(one => one.IsValueCreated).Select(one => one.Value));

    /// <summary>Adds up counters of the same name.</summary>
    public static IReadOnlyDictionary<string, long> Sum(IEnumerable<KeyValuePair<string, long>> counters) =>
        counters.GroupBy(counter => counter.Key, StringComparer.Ordinal)
            .ToDictionary(each => each.Key, each => each.Sum(counter => counter.Value));

    /// <summary>Returns the client that is pinned to a node, and creates it on first use.</summary>
    public IKvClient To(int node) => _pinned[node].Value;

    /// <summary>Waits until the pinned clients are ready. A client program can take seconds to start.</summary>
    public Task AwaitPinnedAsync() =>
        Task.WhenAll(_working.Skip(_clients.Length).Select(client => ProbeAsync(client, StartTimeout)));

    /// <summary>Opens the connections for loading this many records at once.</summary>
    public Task OpenForLoadingAsync(int concurrency, CancellationToken cancel) =>
        OpenAsync(_clients, new Opening(((concurrency - 1) / _clients.Length) + 1, ProbeKey), cancel);

    /// <summary>Opens the connections that the measurement needs, so that it contains no login.</summary>
    public Task OpenForMeasuringAsync(LoadOptions load, CancellationToken cancel) => OpenAsync(
        _working,
        new Opening(load.OpenConnections, ProbeKey)
        {
            ForReads = load.ConnectionsForReads, ReadsReplicas = load.ReadsReplicas,
        },
        cancel);

    public void CloseIdle()
    {
        foreach (var client in Created.OfType<ExternalClient>())
        {
            client.CloseIdle();
        }
    }

    /// <summary>
    /// Sends a read to check whether the store responds. A read that times out makes the client search for the primary
    /// again, so the timeout must cover that search too. Otherwise each probe would make the next one fail.
    /// </summary>
    public Task<KvResult> ProbeAsync() => ProbeAsync(this, NearbyProbeTimeout + LoginTravel);

    /// <summary>
    /// JIT-compiles the clients' error handling in advance, so that compilation does not add latency to the first
    /// fault.
    /// </summary>
    public void PrecompileFailurePaths() =>
        Precompiler.Compile(Precompiler.Reachable(_working.SelectMany(client => client.PrepareForFaults())));

    public void Submit(KvOperation operation) => ClientOf(operation).Submit(operation);

    /// <summary>Marks the start of the measurement, from which connections count as new.</summary>
    public void BeginCounting() => _openedBefore = CountOpened();

    /// <summary>Marks the end of the measurement.</summary>
    public void EndCounting() => _newConnections = CountOpened() - _openedBefore;

    public IReadOnlyDictionary<string, long> Counters()
    {
        var counters = _working.SelectMany(one => one.Counters());
        if (_newConnections is { } count)
        {
            // A login that was under way at the start is taken back if it never reaches the server.
            counters = counters.Append(new(ClientCounterNames.NewConnections, Math.Max(0, count)));
        }

        return Sum(counters);
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(Created.Select(one => one.DisposeAsync().AsTask()));

    // A store that is down or full must not stop the run here. The operations that follow report it.
    private async Task OpenAsync(IKvClient[] clients, Opening opening, CancellationToken cancel)
    {
        await Task.WhenAll(clients.OfType<ExternalClient>().Select(client => client.OpenAsync(opening, cancel)))
            .WaitAsync(ConnectionPolicy.LoginTimeout, _time, cancel)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancel.ThrowIfCancellationRequested();
    }

    private long? CountOpened() => Counters().TryGetValue(ClientCounterNames.Connections, out var count) ? count : null;

    private IKvClient ClientOf(KvOperation operation) => operation switch
    {
        LoadSlot { PinnedNode: { } node } => To(node),
        LoadSlot slot => _clients[slot.Connection],
        _ => _clients[Interlocked.Increment(ref _submitted) % _clients.Length],
    };

    // Probe with a transaction in transactional workloads, because the client may not support plain reads.
    private Task<KvResult> ProbeAsync(IKvClient client, TimeSpan timeout) => _hasTransactions
        ? client.TransactAsync([new ListStep(0, ProbeKey)], timeout)
        : client.GetAsync(Encoding.UTF8.GetBytes(ProbeKey), timeout);
}
