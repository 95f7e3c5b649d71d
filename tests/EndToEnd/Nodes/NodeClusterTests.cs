using System.Diagnostics;
using System.Text;
using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Tests.EndToEnd.Nodes;

/// <summary>Three nodes as processes, driven through <see cref="IKvClient"/>.</summary>
[Concurrent]
public sealed class NodeClusterTests : IDisposable
{
    private const int Keys = 100;

    private readonly ScratchDirectory _directory = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("raft")]
    [InlineData("ecc")]
    public async Task A_cluster_serves_through_the_loss_and_return_of_each_node_in_turn(string strategy)
    {
        var addresses = StartedNode.FreeAddresses(3);
        var nodes = await Task.WhenAll(Enumerable.Range(0, 3).Select(id =>
            StartedNode.StartAsync(strategy, addresses, id, _directory.Of(id))));
        try
        {
            await using var client = NodeTests.Connect(strategy, addresses);
            await PutAllAsync(client, "first");

            // Two nodes are enough for a put, so the third may still be joining the new cluster.
            await CaughtUpAsync(strategy, addresses);
            for (var lost = 0; lost < 3; lost++)
            {
                await nodes[lost].KillAsync();
                await ExpectAllAsync(client, lost == 0 ? "first" : $"without{lost - 1}");
                await PutAllAsync(client, $"without{lost}");
                await nodes[lost].DisposeAsync();
                nodes[lost] = await StartedNode.StartAsync(strategy, addresses, lost, _directory.Of(lost));

                // The next one may only be lost when this one holds what it missed: three nodes bear one
                // failure.
                await CaughtUpAsync(strategy, addresses);
            }

            await ExpectAllAsync(client, "without2");
        }
        finally
        {
            foreach (var node in nodes)
            {
                await node.DisposeAsync();
            }
        }
    }

    [Theory]
    [InlineData("raft")]
    [InlineData("ecc")]
    public async Task Values_from_none_to_large_survive_the_way_there_and_back(string strategy)
    {
        var addresses = StartedNode.FreeAddresses(3);
        var nodes = await Task.WhenAll(Enumerable.Range(0, 3).Select(id =>
            StartedNode.StartAsync(strategy, addresses, id, _directory.Of(id))));
        try
        {
            await using var client = NodeTests.Connect(strategy, addresses);
            foreach (var bytes in new[] { 0, 1, 1000, 70_000, 3_000_000 })
            {
                var value = new byte[bytes];
                new Random(bytes).NextBytes(value);
                var key = Encoding.ASCII.GetBytes($"size{bytes}");
                var put = await client.PutAsync(key, value, NodeTests.Long);
                Assert.Equal((Outcome.Ok, null), (put.Outcome, put.Reason));
                var get = await client.GetAsync(key, NodeTests.Long);
                Assert.Equal(Outcome.Ok, get.Outcome);
                Assert.True(value.AsSpan().SequenceEqual(get.Value.Span));
            }

            Assert.Equal(Outcome.NotFound,
                (await client.GetAsync("absent"u8.ToArray(), NodeTests.Long)).Outcome);
            Assert.Equal(Outcome.Ok, (await client.DeleteAsync("size1"u8.ToArray(), NodeTests.Long)).Outcome);
            Assert.Equal("size0 size1000", await ScanAsync(client, 2));

            // More than one answer of a Raft leader holds. Asked alone, the others of its cluster only name
            // it.
            const string All = "size0 size1000 size3000000 size70000";
            Assert.Equal(All, await ScanAsync(client, 10));
            var shown = new List<string?>();
            foreach (var address in addresses)
            {
                await using var thin = KvClients.ConnectTo(address);
                shown.Add(await ScanAsync(thin, 10));
            }

            Assert.Equal(strategy == "raft" ? [null, null, All] : [All, All, All], shown.Order());
        }
        finally
        {
            foreach (var node in nodes)
            {
                await node.DisposeAsync();
            }
        }
    }

    private static async Task<string?> ScanAsync(IKvClient client, int limit)
    {
        var scan = await client.ScanAsync("size"u8.ToArray(), limit, NodeTests.Long);
        return scan.Outcome == Outcome.Ok
            ? string.Join(' ', scan.Entries!.Select(entry => Encoding.ASCII.GetString(entry.Key.Span)))
            : null;
    }

    [Theory]
    [InlineData("raft")]
    [InlineData("ecc")]
    public async Task A_node_whose_log_was_damaged_comes_back_under_load_as_a_new_one(string strategy)
    {
        var addresses = StartedNode.FreeAddresses(3);
        var nodes = await Task.WhenAll(Enumerable.Range(0, 3).Select(id =>
            StartedNode.StartAsync(strategy, addresses, id, _directory.Of(id))));
        try
        {
            await using var client = NodeTests.Connect(strategy, addresses);
            for (var round = 0; round < 5; round++)
            {
                await PutAllAsync(client, $"early{round}-");

                // Two nodes are enough for a put: the third might get all rounds as one group, or none.
                await CaughtUpAsync(strategy, addresses);
            }

            await nodes[2].KillAsync();
            await nodes[2].DisposeAsync();
            await DamageLogAsync(_directory.Of(2));
            using var enough = new CancellationTokenSource();
            var load = PutUntilAsync(client, enough.Token);
            nodes[2] = await StartedNode.StartAsync(strategy, addresses, 2, _directory.Of(2));
            Assert.True(Directory.Exists(Path.Combine(_directory.Of(2), "damaged-1")), nodes[2].Errors);
            await UntilAsync(addresses, status => strategy == "ecc" || status.All(
                node => node["voters"].Split(' ').Order().SequenceEqual(["n0.1", "n1.1", "n2.2"])));
            await enough.CancelAsync();
            var last = await load;
            await CaughtUpAsync(strategy, addresses);

            // It bears its part again: without it these two would not be enough.
            await nodes[0].KillAsync();
            await ExpectAllAsync(client, last);
        }
        finally
        {
            foreach (var node in nodes)
            {
                await node.DisposeAsync();
            }
        }
    }

    [Theory]
    [InlineData("raft", "fsync")]
    [InlineData("ecc", "os")]
    public async Task A_node_that_starts_as_usual_on_an_emptied_disk_does_not_outvote_an_acknowledged_write(
        string strategy, string level)
    {
        var addresses = StartedNode.FreeAddresses(3);
        var nodes = await Task.WhenAll(Enumerable.Range(0, 3).Select(StartAsync));
        try
        {
            await using var client = NodeTests.Connect(strategy, addresses);
            await PutAllAsync(client, "old");
            await CaughtUpAsync(strategy, addresses);
            await KillAsync(2);
            await PutAllAsync(client, "new");
            await KillAsync(0);
            await KillAsync(1);
            Directory.Delete(_directory.Of(1), recursive: true);

            // These two are a majority, but neither has the new values.
            nodes[1] = await StartAsync(1);
            nodes[2] = await StartAsync(2);
            Assert.Equal(Outcome.Failed, (await client.GetAsync(Key(0), TimeSpan.FromSeconds(3))).Outcome);

            nodes[0] = await StartAsync(0);
            await ExpectAllAsync(client, "new");
            await UntilAsync(addresses, status => status.All(node => node["caught_up"] == "1"));
            await nodes[0].KillAsync();
            await ExpectAllAsync(client, "new");
        }
        finally
        {
            foreach (var node in nodes)
            {
                await node.DisposeAsync();
            }
        }

        Task<StartedNode> StartAsync(int id) =>
            StartedNode.StartAsync(strategy, addresses, id, _directory.Of(id), "--durability", level);

        async Task KillAsync(int id)
        {
            await nodes[id].KillAsync();
            await nodes[id].DisposeAsync();
        }
    }

    [Theory]
    [InlineData("raft", "os")]
    [InlineData("ecc", "fsync")]
    public async Task A_cluster_whose_logs_have_all_lost_half_says_that_it_is_lost_and_serves_nothing(
        string strategy, string level)
    {
        var addresses = StartedNode.FreeAddresses(3);
        var nodes = await StartAllAsync();
        try
        {
            await using var client = NodeTests.Connect(strategy, addresses);
            await PutAllAsync(client, "old");
            await PutAllAsync(client, "new");
            await CaughtUpAsync(strategy, addresses);
            for (var id = 0; id < 3; id++)
            {
                Assert.Equal(0, await nodes[id].TerminateAsync());
                await nodes[id].DisposeAsync();
                var segment = Path.Combine(_directory.Of(id), "0000000001.wal");
                var bytes = await File.ReadAllBytesAsync(segment, Cancel);
                var half = bytes.AsSpan().LastIndexOfAnyExcept((byte)0) / 2;
                await File.WriteAllBytesAsync(segment, bytes[..half], Cancel);
            }

            nodes = await StartAllAsync();
            await UntilAsync(addresses, status => status.All(node => node["lost"] == "1"));
            Assert.Equal(Outcome.Failed, (await client.GetAsync(Key(0), NodeTests.Long)).Outcome);
        }
        finally
        {
            foreach (var node in nodes)
            {
                await node.DisposeAsync();
            }
        }

        Task<StartedNode[]> StartAllAsync() => Task.WhenAll(Enumerable.Range(0, 3).Select(id =>
            StartedNode.StartAsync(strategy, addresses, id, _directory.Of(id), "--durability", level)));
    }

    /// <summary>
    /// Turns a bit in the first record of a log, behind the headers of its segment and group: only later
    /// groups prove that it was whole once, and the last ones might pass for a torn tail.
    /// </summary>
    private static async Task DamageLogAsync(string directory)
    {
        var segment = Directory.EnumerateFiles(directory).Where(file => Path.GetFileName(file) != "lock")
            .Order().First();
        var bytes = await File.ReadAllBytesAsync(segment, Cancel);
        bytes[64 + 40] ^= 1;
        await File.WriteAllBytesAsync(segment, bytes, Cancel);
    }

    /// <summary>Writes every key again and again; returns what they hold in the end.</summary>
    private static async Task<string> PutUntilAsync(IKvClient client, CancellationToken enough)
    {
        for (var round = 0; ; round++)
        {
            await PutAllAsync(client, $"round{round}-");
            if (enough.IsCancellationRequested)
            {
                return $"round{round}-";
            }
        }
    }

    private static async Task PutAllAsync(IKvClient client, string value)
    {
        var puts = await Task.WhenAll(Enumerable.Range(0, Keys).Select(i =>
            client.PutAsync(Key(i), Encoding.ASCII.GetBytes(value + i), NodeTests.Long)));
        Assert.All(puts, put => Assert.Equal((Outcome.Ok, null), (put.Outcome, put.Reason)));
    }

    private static async Task ExpectAllAsync(IKvClient client, string value)
    {
        var gets = await Task.WhenAll(Enumerable.Range(0, Keys).Select(i =>
            client.GetAsync(Key(i), NodeTests.Long)));
        for (var i = 0; i < Keys; i++)
        {
            Assert.Equal((Outcome.Ok, value + i),
                (gets[i].Outcome, Encoding.ASCII.GetString(gets[i].Value.Span)));
        }
    }

    private static Task CaughtUpAsync(string strategy, string[] addresses) =>
        UntilAsync(addresses, status => IsCaughtUp(strategy, status));

    private static async Task UntilAsync(
        string[] addresses, Func<IReadOnlyDictionary<string, string>[], bool> holds)
    {
        using var pause = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        var clock = Stopwatch.StartNew();
        while (true)
        {
            var status = await Task.WhenAll(addresses.Select(async address =>
            {
                using var probe = new NodeProbe(address);
                return await probe.StatusAsync(Cancel);
            }));
            if (status.All(node => node is not null) && holds(status!))
            {
                return;
            }

            Assert.True(clock.Elapsed < TimeSpan.FromSeconds(60), string.Join('\n', status.Select(node =>
                node is null ? "down" : string.Join(' ', node.Select(pair => $"{pair.Key}={pair.Value}")))));
            await pause.WaitForNextTickAsync(Cancel);
        }
    }

    private static bool IsCaughtUp(string strategy, IReadOnlyDictionary<string, string>[] status) =>
        strategy == "raft"
            ? status.Select(node => node["applied_index"]).Distinct().Count() == 1
            : status.All(node => node["caught_up"] == "1" && node["missing_elements"] == "0");

    private static byte[] Key(int i) => Encoding.ASCII.GetBytes($"key{i}");
}
