using System.Diagnostics;
using Testbed.Benchmarks.Support;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Operations;
using Testbed.Tests.EndToEnd.Compose;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Clients;

/// <summary>Takes every bundled client through every kind of network, against real servers.</summary>
[Concurrent]
public sealed class NetworkTests : IDisposable
{
    /// <summary>The operations' timeout. No recovery may depend on it.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>Shorter than that timeout and than a login's, so a client that waits for either fails.</summary>
    private static readonly TimeSpan Recovery = ConnectionPolicy.LoginTimeout - TimeSpan.FromSeconds(3);

    private static readonly byte[] Key = "k"u8.ToArray();

    private readonly ScratchDirectory _files = new();
    private ExternalSystem _system = null!;
    private string _primary = "";

    /// <summary>A server that accepts no writes, or a closed port if the store has no such role.</summary>
    private string _other = "";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private bool HasPool => _system.File.Client.Kind.Settings.Contains(RoutingClient.PoolSetting);

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("postgres", 2, "{}")]
    [InlineData("mariadb", 2, """{ "nodes": { "max": 2 }, "start": { "roles": { "first": { "count": 2 } } } }""")]
    [InlineData("mongodb", 2, "{}")]
    [InlineData("redis", 2, "{}")]
    [InlineData("etcd", 1, "{}")]
    [InlineData("nats", 1, "{}")]
    [InlineData("http", 1, null)]
    public async Task A_client_recovers_from_every_kind_of_network_without_waiting_for_a_timeout(
        string store, int nodes, string? keys)
    {
        await using var cluster = await StartAsync(store, nodes, keys);

        await AcrossAsync(IsReadyAtADistanceAsync);
        await AcrossAsync(LogsInOnceForASingleWriteAsync);
        await AcrossAsync(OutlivesASlowLoginAsync);
        await AcrossAsync(PassesALoginThatHangsAsync);
        await AcrossAsync(LeavesConnectionsWhosePacketsVanishAsync);
        await AcrossAsync(FollowsAnAddressThatMovesAsync);
        await AcrossAsync(KeepsToThePrimaryOfAnAddressThatAlternatesAsync);
        if (HasPool)
        {
            await AcrossAsync(KeepsTheOthersWhenOneConnectionBreaksAsync);
        }
    }

    [Fact]
    public async Task Redis_serves_reads_while_it_holds_writes_back()
    {
        await using var cluster = await StartAsync("redis", 1, "{}");
        var options = new ExternalClientOptions { Nodes = [_primary], Seed = 1 };
        using var administrator = ClientKind.Resp.OpenQueries!(options);
        await using var client = Connect(_primary, TimeSpan.Zero);
        await ServesAsync(client);

        await administrator.QueryAsync("CLIENT PAUSE 100000 WRITE", Cancel);
        var put = client.PutAsync(Key, Key, Timeout);
        var get = await client.GetAsync(Key, Recovery);

        Assert.Equal(Outcome.Ok, get.Outcome);
        Assert.False(put.IsCompleted);
        await administrator.QueryAsync("CLIENT UNPAUSE", Cancel);
        Assert.Equal(Outcome.Ok, (await put).Outcome);
    }

    /// <summary>Keeps sending reads and writes until ten that were sent in a row have succeeded.</summary>
    private static async Task ServesAsync(IKvClient client, TimeSpan? timeout = null)
    {
        const int inRow = 10;

        // More would only build a backlog on a busy machine.
        const int maxWaiting = 40;
        List<Task<KvResult>> sent = [];
        await UntilAsync(() =>
        {
            var answered = sent.Select(each => each is { IsCompleted: true, Result.Outcome: Outcome.Ok } ? '+' : '-');
            if (sent.Count(each => !each.IsCompleted) < maxWaiting)
            {
                sent.Add(client.PutAsync(Key, Key, timeout ?? Timeout));
                sent.Add(client.GetAsync(Key, timeout ?? Timeout));
            }

            return string.Concat(answered).Contains(new string('+', inRow), StringComparison.Ordinal);
        }, () => string.Join(", ", sent.Select(each => each.IsCompleted ? each.Result.Reason : "no answer").Distinct()));
    }

    private static Task ReadUntilAsync(IKvClient client, Func<bool> hasDialled) => UntilAsync(() =>
    {
        _ = client.GetAsync(Key, Timeout);
        return hasDialled();
    }, () => "the client does not try new connections");

    private static async Task UntilAsync(Func<bool> isDone, Func<string> describe)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (var clock = Stopwatch.StartNew(); !isDone(); await pace.WaitForNextTickAsync(Cancel))
        {
            Assert.True(clock.Elapsed < Recovery, clock.Elapsed < Recovery ? null : describe());
        }
    }

    /// <summary>Returns MongoDB's primary, and keeps the other member from replacing it after a stall.</summary>
    private static async Task<int> PinPrimaryAsync(Cluster cluster)
    {
        int? primary = null;
        for (var clock = Stopwatch.StartNew(); primary is null; primary = await cluster.LeaderAsync(Cancel))
        {
            Assert.True(clock.Elapsed < Timeout, "no primary was elected");
        }

        var other = cluster.Addresses[1 - primary.Value];
        using var queries = ClientKind.MongoDb.OpenQueries!(new ExternalClientOptions { Nodes = [other], Seed = 1 });
        await queries.QueryAsync("{ replSetFreeze: 600 }", Cancel);
        return primary.Value;
    }

    private static Task OpenAsync(IKvClient client, int count) =>
        ((ExternalClient)client).OpenAsync(new Opening(count, "probe"), Cancel);

    private async Task IsReadyAtADistanceAsync(Relay relay)
    {
        relay.RoundTrip = TimeSpan.FromMilliseconds(60);
        await using var client = Connect(relay.Address, relay.RoundTrip);
        Assert.Equal(Outcome.Ok, (await client.PutAsync(Key, Key, Timeout)).Outcome);
        await OpenAsync(client, 8);

        // No operation could succeed now if it needed a login.
        relay.HangsLogins = true;
        var reads = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => client.GetAsync(Key, Recovery)));

        Assert.All(reads, read => Assert.Equal(Outcome.Ok, read.Outcome));
        Assert.True(!HasPool || client.Counters()[ConnectionUse.Counter] > 1);
    }

    private async Task LogsInOnceForASingleWriteAsync(Relay relay)
    {
        var options = new KvClientOptions
        {
            Strategy = _system.Name, Nodes = [relay.Address], Seed = 1, IsSingleUse = true,

            // A busy machine must not look like a silent server.
            RoundTrip = TimeSpan.FromSeconds(2),
        };
        await using (var client = _system.Client.Connect(options, SystemSettings.None))
        {
            Assert.Equal(Outcome.Ok, (await client.PutAsync(Key, Key, Timeout)).Outcome);
            Assert.Equal(relay.Accepted, client.Counters()[ClientCounterNames.Connections]);
        }

        // MongoDB's driver has another connection for its monitor.
        Assert.Equal(_system.Client.Kind!.Name == "mongodb" ? 2 : 1, relay.Accepted);
        await UntilAsync(() => relay.Open.Count == 0, () => "a connection stays open");
    }

    private async Task OutlivesASlowLoginAsync(Relay relay)
    {
        relay.LoginDelay = TimeSpan.FromMilliseconds(1200);
        await using var client = Connect(relay.Address, ConnectionPolicy.Nearby);
        if (_system.File.Client.Kind.HasDescribedRequests)
        {
            // Plain HTTP has no login. The delay meets the first request, which the harness sends in this step.
            await OpenAsync(client, 8);
        }

        await ServesAsync(client, timeout: TimeSpan.FromSeconds(1));
    }

    private async Task PassesALoginThatHangsAsync(Relay relay)
    {
        await using var client = await ServingAsync(relay);

        relay.HangsLogins = true;
        relay.Break(relay.Open);
        await ReadUntilAsync(client, () => relay.Hung >= 2);
        relay.HangsLogins = false;

        await ServesAsync(client);
    }

    private async Task LeavesConnectionsWhosePacketsVanishAsync(Relay relay)
    {
        await using var client = await ServingAsync(relay);

        relay.Vanish();

        await ServesAsync(client);
    }

    private async Task FollowsAnAddressThatMovesAsync(Relay relay)
    {
        await using var client = await ServingAsync(relay);
        relay.Targets = [_other];
        relay.Break(relay.Open);
        var before = relay.Accepted;
        await ReadUntilAsync(client, () => relay.Accepted > before + 2);

        relay.Targets = [_primary];

        await ServesAsync(client);
    }

    private async Task KeepsToThePrimaryOfAnAddressThatAlternatesAsync(Relay relay)
    {
        await using var client = await ServingAsync(relay);

        relay.Targets = [_other, _primary];
        relay.Break(relay.Open);

        await ServesAsync(client);
    }

    private async Task KeepsTheOthersWhenOneConnectionBreaksAsync(Relay relay)
    {
        await using var client = await ServingAsync(relay);
        await Task.WhenAll(Enumerable.Range(0, 32).Select(_ => client.GetAsync(Key, Timeout)));
        await OpenAsync(client, 4);

        Assert.Equal(Outcome.Ok, (await client.GetAsync(Key, Timeout)).Outcome);
        relay.HangsLogins = true;
        relay.Break([relay.LastUsed]);

        await ServesAsync(client);
    }

    private async Task AcrossAsync(Func<Relay, Task> network)
    {
        using var relay = new Relay(_primary);
        var clock = Stopwatch.StartNew();
        await network(relay);
        TestContext.Current.TestOutputHelper?.WriteLine($"{network.Method.Name}: {clock.Elapsed}, {relay.Accepted} connections");
    }

    private async Task<IKvClient> ServingAsync(Relay relay)
    {
        var client = Connect(relay.Address, TimeSpan.Zero);
        await ServesAsync(client);
        await OpenAsync(client, 4);
        return client;
    }

    private IKvClient Connect(string address, TimeSpan roundTrip) => _system.Client.Connect(
        new KvClientOptions { Strategy = "store", Nodes = [address], Seed = 1, RoundTrip = roundTrip, MaxConnections = 9 },
        SystemSettings.None);

    private async Task<Cluster> StartAsync(string store, int nodes, string? keys)
    {
        StoreContractTests.Require(keys is null ? "etcd" : store);
        var file = Repository.Of("examples", "http", "etcd-gateway.json");
        if (keys is not null)
        {
            file = Path.Combine(_files.Path, "store.json");
            await File.WriteAllTextAsync(file, $$"""{ "like": "{{store}}", {{keys[1..]}}""", Cancel);
        }

        _system = ExternalSystems.Load(file);
        var options = new ClusterOptions
        {
            Strategy = "store", System = _system, Nodes = nodes, Seed = 1, Durability = _system.DurabilityLevels.Min(),
            LogDirectory = Path.Combine(_files.Path, "logs"), DataDirectory = Path.Combine(_files.Path, "data"),
        };
        var cluster = await Cluster.StartAsync(options, each => new ProcessHost(each), Cancel);
        var primary = store == "mongodb" ? await PinPrimaryAsync(cluster) : 0;
        _primary = cluster.Addresses[primary];
        _other = nodes > 1 ? cluster.Addresses[1 - primary] : StartedNode.FreeAddresses(1)[0];
        if (store == "mariadb")
        {
            using var queries = ClientKind.MySql.OpenQueries!(new ExternalClientOptions { Nodes = [_other], Seed = 1 });
            await queries.QueryAsync("SET GLOBAL read_only = 1", Cancel);
        }

        return cluster;
    }
}
