using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Harness.Load;

/// <summary>
/// Clients of a store that know nothing of each other, and take operations in turn. Each has streams of its
/// own, and its own belief who leads. Some wrong answers show only so: a deposed leader's stale read needs
/// one client that still asks it, and another that has already written elsewhere.
/// </summary>
internal sealed class Connections : IKvClient
{
    /// <summary>The maximum in one process; each built-in one has a thread.</summary>
    public const int Max = 64;

    // Generators count up the low bits of the seed.
    private const int SeedShift = 32;

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(15);

    private readonly IKvClient[] _clients;
    private readonly Lazy<IKvClient>[] _pinned;

    // Those that carry the load. One that only compares replicas may fail without spoiling a run.
    private readonly IKvClient[] _working;
    private readonly bool _hasTransactions;
    private uint _submitted;

    /// <param name="options">Those of the first. The others differ in the seed, which is the identity.</param>
    /// <param name="pins">Operations of sessions come, each for the client of its node.</param>
    public Connections(int count, KvClientOptions options, Func<KvClientOptions, IKvClient> connect, bool pins = false)
    {
        IKvClient Connect(int number, int? node) => connect(options with
        {
            Seed = unchecked(options.Seed + ((ulong)number << SeedShift)), PinnedNode = node,
        });

        _hasTransactions = options.Isolation is not null;
        _clients = [.. Enumerable.Range(0, count).Select(number => Connect(number, null))];
        _pinned = [.. options.Nodes.Select((_, node) => new Lazy<IKvClient>(() => Connect(Max + node, node)))];
        _working = pins ? [.. _clients, .. _pinned.Select(client => client.Value)] : _clients;
    }

    /// <summary>Why one of them is of no use any more, such as a program that died; null: all work.</summary>
    public string? Fault => _working.Select(one => one.Fault).FirstOrDefault(why => why is not null);

    /// <summary>Adds up counters of the same name.</summary>
    public static IReadOnlyDictionary<string, long> Sum(IEnumerable<KeyValuePair<string, long>> counters) =>
        counters.GroupBy(counter => counter.Key, StringComparer.Ordinal)
            .ToDictionary(each => each.Key, each => each.Sum(counter => counter.Value));

    /// <summary>The client that is pinned to a node; made when it is first needed.</summary>
    public IKvClient To(int node) => _pinned[node].Value;

    /// <summary>Waits until the clients of sessions have started, as a program may take seconds to.</summary>
    public Task AwaitPinnedAsync() =>
        Task.WhenAll(_working.Skip(_clients.Length).Select(client => ProbeAsync(client, StartTimeout)));

    /// <summary>A read that shows whether the store answers.</summary>
    public Task<KvResult> ProbeAsync() => ProbeAsync(this, null);

    /// <summary>Compiles the clients' failure handling, so that the first fault costs the same as the rest.</summary>
    public void PrecompileFailurePaths() =>
        Precompiler.Compile(Precompiler.Reachable(_working.SelectMany(client => client.PrepareForFaults())));

    public void Submit(KvOperation operation) => ClientOf(operation).Submit(operation);

    public IReadOnlyDictionary<string, long> Counters() => Sum(_working.SelectMany(one => one.Counters()));

    public async ValueTask DisposeAsync() => await Task.WhenAll(
        _clients.Concat(_pinned.Where(one => one.IsValueCreated).Select(one => one.Value))
            .Select(one => one.DisposeAsync().AsTask())).ConfigureAwait(false);

    private IKvClient ClientOf(KvOperation operation) => operation switch
    {
        LoadSlot { PinnedNode: { } node } => To(node),
        LoadSlot slot => _clients[slot.Connection],
        _ => _clients[Interlocked.Increment(ref _submitted) % _clients.Length],
    };

    // A client program may know transactions and nothing else.
    private Task<KvResult> ProbeAsync(IKvClient client, TimeSpan? timeout) => _hasTransactions
        ? client.TransactAsync([new ListStep(0, "readiness")], timeout)
        : client.GetAsync("readiness"u8.ToArray(), timeout);
}
