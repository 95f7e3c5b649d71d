using Testbed.Client;
using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Tests.EndToEnd.Ecc;

/// <summary>
/// The rest of the failure table at (5,3) on real processes: memory that is lost, clients that die, elements
/// that decay.
/// </summary>
public sealed class LossTests(ITestOutputHelper output)
{
    private const int Restarted = 2;
    private const int Asked = 12;

    /// <summary>As in the other rows, but for one byte: three elements without padding.</summary>
    private const int ValueBytes = 999;

    [Fact]
    public async Task The_store_acks_of_a_node_that_restarts_empty_count_at_once_and_its_votes_slot_by_slot()
    {
        await using var cluster = await EccCluster.StartAsync("memory");
        await using var client = await cluster.ConnectAsync(EccCluster.NoHedge);
        await using var reader = await cluster.ConnectAsync(minHedge: TimeSpan.Zero);
        string[] names = [.. Enumerable.Range(0, 2_000).Select(i => $"key {i:D4}")];
        var puts = await Task.WhenAll(names.Select(name => client.PutAsync(
            Measured.Key(name), Measured.Value(name, ValueBytes), EccCluster.WaitTimeout)));
        Assert.All(puts, put => Assert.Equal(Outcome.Ok, put.Outcome));
        await cluster.WholeAsync();
        var lostBytes = (await cluster.NumbersAsync(Restarted))["store_payload_bytes"];

        await cluster.KillAsync(Restarted);
        await EccCluster.SeesAsync(client, 4);
        await cluster.StartNodeAsync(Restarted, "--rebuild-rate", "200000");
        await EccCluster.SeesAsync(client, 5);

        // Registered, and with most still to be rebuilt, it is one of the five that a put at width 3 needs.
        // Once the client has seen that it rebuilds, puts take width 2 and do without its acknowledgement.
        await EccCluster.UntilAsync(async () => (await cluster.NumbersAsync(Restarted))["slots_ready"] > 0
            ? null : "it does not recover");
        var written = await Measured.PutsAsync(
            client, [.. Enumerable.Range(0, 20).Select(i => $"new {i:D2}")], ValueBytes);
        var meanwhile = await cluster.NumbersAsync(Restarted);
        output.WriteLine(
            written.Row($"restarts empty, {meanwhile["slots_ready"]} of 256 slots ready", "put"));
        Assert.InRange(meanwhile["slots_ready"], 1, 255);
        Assert.All(written.Results, put => Assert.Equal(2, put.Rounds));
        Assert.False(written.Results[0].Degraded);
        Assert.InRange(written["puts_of_width_2"], 1, 19);
        Assert.Equal(20, written["puts_of_width_3"] + written["puts_of_width_2"]);

        // Its answers say for each key whether they are votes; asked for, a slot is next.
        await using var stream = await NodeStream.OpenAsync(cluster, Restarted);
        var (before, between) = (await VotesAsync(stream, names[..Asked]), 0);
        Assert.InRange(before, 0, Asked - 1);
        await EccCluster.UntilAsync(async () =>
        {
            var votes = await VotesAsync(stream, names[..Asked]);
            between = votes is > 0 and < Asked ? votes : between;
            return votes == Asked ? null : $"{votes} votes about {Asked} keys";
        });
        Assert.InRange(between, 1, Asked - 1);
        var later = await cluster.NumbersAsync(Restarted);
        Assert.InRange(later["slots_ready"], meanwhile["slots_ready"] + 1, 255);
        output.WriteLine(
            $"votes about {Asked} keys: {before}, ..., {between}, all; {later["slots_ready"]} slots ready");
        var read = await Measured.GetsAsync(reader, names[..200], ValueBytes);
        output.WriteLine(read.Row("restarts empty", "get"));

        // Once more, without a limit that holds it up: everything comes back.
        await cluster.KillAsync(Restarted);
        await cluster.StartNodeAsync(Restarted);
        await cluster.WholeAsync();
        var whole = await cluster.NumbersAsync(Restarted);
        Assert.Equal(
            lostBytes + (20 * (EccElement.PrefixBytes + (ValueBytes / 3))), whole["store_payload_bytes"]);
        output.WriteLine(
            $"rebuilt {whole["rebuilt_bytes"]} bytes in {whole["rebuild_ms"]} ms, "
                + $"read {whole["rebuild_read_bytes"]}");
    }

    [Fact]
    public async Task Wherever_a_client_dies_it_leaves_no_lock_and_at_most_one_element_per_node()
    {
        await using var cluster = await EccCluster.StartAsync("memory");
        await using var client = await cluster.ConnectAsync(EccCluster.NoHedge);
        string[] names = [.. Enumerable.Range(0, 2 * EccCluster.Nodes).Select(i => $"died {i + 1:D2}")];
        await Measured.PutsAsync(client, names, ValueBytes);
        for (var i = 0; i < names.Length; i++)
        {
            await DyingClient.PutAsync(
                cluster, (ulong)i, names[i], Measured.Value("died", ValueBytes), messages: i + 1);
        }

        for (var node = 0; node < EccCluster.Nodes; node++)
        {
            // One for each that died between this node's pre-write and its finalise; another node may have
            // told it what was finalised elsewhere.
            var orphans = (await cluster.NumbersAsync(node))["held_prewrites"];
            Assert.InRange(orphans, EccCluster.Nodes - node, EccCluster.Nodes);
        }

        // Before the first finalise the old value stays; from the third on, the new one is there for good.
        var old = await Measured.GetsAsync(client, names[..EccCluster.Nodes], ValueBytes);
        output.WriteLine(old.Row("client died after 1 to 5 of its 10 messages", "get"));
        Assert.All(old.Results, get => Assert.Equal(1, get.Rounds));
        var later = await Measured.ReadAsync(client, names[EccCluster.Nodes..], ValueBytes);
        output.WriteLine(later.Row("client died after 6 to 10", "get"));
        for (var i = 0; i < later.Results.Count; i++)
        {
            var value = later.Results[i].Value.Span;
            Assert.InRange(later.Results[i].Rounds, 1, 2);
            Assert.True(value.SequenceEqual(Measured.Value("died", ValueBytes))
                || (i < 2 && value.SequenceEqual(Measured.Value(names[EccCluster.Nodes + i], ValueBytes))),
                $"{i}");
        }

        var puts = await Measured.PutsAsync(client, names, ValueBytes);
        output.WriteLine(puts.Row("client died", "put of the next client"));
        Assert.All(puts.Results, put => Assert.Equal((2, false), (put.Rounds, put.Degraded)));
        await Measured.GetsAsync(client, names, ValueBytes);
        await cluster.WholeAsync();
    }

    [Fact]
    public async Task What_dead_clients_left_behind_goes_by_itself_and_nothing_else_does()
    {
        await using var cluster = await EccCluster.StartAsync("os", "--orphan-age", "4");
        await using var client = await cluster.ConnectAsync(EccCluster.NoHedge);
        string[] names = [.. Enumerable.Range(0, 2 * EccCluster.Nodes).Select(i => $"died {i + 1:D2}")];
        await Measured.PutsAsync(client, names, ValueBytes);
        for (var i = 0; i < names.Length; i++)
        {
            await DyingClient.PutAsync(
                cluster, (ulong)i, names[i], Measured.Value("died", ValueBytes), messages: i + 1);
        }

        // No put comes that would replace them; what one node has finalised is not left behind, but spreads.
        await cluster.WholeAsync();
        for (var i = 0; i < names.Length; i++)
        {
            var get = await client.GetAsync(Measured.Key(names[i]), EccCluster.WaitTimeout);
            var expected = Measured.Value(i < EccCluster.Nodes ? names[i] : "died", ValueBytes);
            Assert.True(get.Value.Span.SequenceEqual(expected), names[i]);
        }

        Assert.InRange(
            await cluster.SumAsync("orphans_dropped"), EccCluster.Nodes, EccCluster.Nodes * EccCluster.Nodes);
    }

    [Fact]
    public async Task An_element_that_decays_counts_as_a_missing_one_is_counted_and_is_repaired()
    {
        await using var cluster = await EccCluster.StartAsync("memory", "--test-rot");
        await using var client = await cluster.ConnectAsync(EccCluster.NoHedge);
        string[] names = [.. Enumerable.Range(0, 60).Select(i => $"key {i:D2}")];
        await Measured.PutsAsync(client, names, ValueBytes);
        await cluster.WholeAsync();
        await StoredAsync();

        // GetsAsync compares every value with what was written.
        var gets = new List<Measured>();
        for (var i = 0; i < 5 * names.Length; i++)
        {
            gets.Add(await Measured.GetsAsync(client, [names[i % names.Length]], ValueBytes));
        }

        Assert.All(gets, get => Assert.InRange(get.Results[0].Rounds, 1, 2));
        var met = gets.FindAll(get => get.Results[0].Rounds == 2);
        output.WriteLine($"{met.Count} of {gets.Count} gets took a second round");
        Assert.NotEmpty(met);
        output.WriteLine(met[0].Row("corrupt element", "get that meets it"));

        var (corrupt, fills) = (0L, 0L);
        await EccCluster.UntilAsync(async () =>
        {
            (corrupt, fills) = (await cluster.SumAsync("corrupt_elements"), await cluster.SumAsync("fills"));
            var missing = await cluster.SumAsync("missing_elements");
            return missing == 0 && fills == corrupt
                ? null : $"{missing} missing, {fills} of {corrupt} restored";
        });
        output.WriteLine($"{corrupt} elements found corrupt, {fills} restored");
        Assert.InRange(corrupt, 10, 1_000);
        await StoredAsync();

        // Elements of the present version alone, at width 3 on 5 nodes: what came before them leaves in the
        // background.
        Task StoredAsync() => cluster.SumIsAsync(
            "store_payload_bytes", names.Length * 5 * (EccElement.PrefixBytes + (ValueBytes / 3)));
    }

    /// <summary>Asks the node for each key and counts the answers that are votes.</summary>
    private static async Task<int> VotesAsync(NodeStream stream, IEnumerable<string> names)
    {
        var votes = 0;
        foreach (var name in names)
        {
            var key = Measured.Key(name);
            var message = new byte[EccFetch.MaxBytes(key.Length)];
            var bytes = EccFetch.Write(
                message, operationId: 1, key, EccVersion.None, nodeMask: 0, pin: false);
            Assert.True(EccFetchReply.TryRead(await stream.AskAsync(message[..bytes]), out var reply));
            votes += reply.Head.Ready ? 1 : 0;
        }

        return votes;
    }
}
