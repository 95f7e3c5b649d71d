using Testbed.Client;
using Testbed.Harness.Load;
using Testbed.Harness.Load.Generators;
using Testbed.Harness.Load.Workloads;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Load;

/// <summary>Several clients of a store behind the interface of one.</summary>
public sealed class ConnectionsTests
{
    private static readonly KvClientOptions s_options = new() { Strategy = "any", Nodes = [], Seed = 7 };

    [Fact]
    public async Task Operations_go_to_the_clients_in_turn_and_their_counters_add_up()
    {
        List<MemoryClient> clients = [];
        await using var connections = new Connections(3, s_options, TimeProvider.System, _ =>
        {
            clients.Add(new MemoryClient());
            return clients[^1];
        });

        for (var i = 0; i < 12; i++)
        {
            await connections.GetAsync("key"u8.ToArray());
        }

        Assert.Equal([4, 4, 4], clients.Select(client => client.Submitted.Count));
        Assert.Equal(12, connections.Counters()["submitted"]);
    }

    [Fact]
    public async Task A_probe_reads_a_key_with_the_runs_prefix()
    {
        var client = new MemoryClient();
        await using var connections = new Connections(1, s_options, TimeProvider.System, _ => client) { KeyPrefix = "ours:" };

        await connections.ProbeAsync();

        Assert.StartsWith("ours:", Assert.Single(client.Submitted).Key, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a")]
    [InlineData("f")]
    public async Task A_process_stays_with_one_client_and_a_light_load_still_reaches_all_clients(string workload)
    {
        const long Milli = 1_000_000;
        List<(int Process, ulong Client)> requests = [];
        await using var connections = new Connections(3, s_options, TimeProvider.System, client => new MemoryClient
        {
            Script = operation =>
            {
                requests.Add((((LoadSlot)operation).Process, client.Seed));
                return requests.Count % 7 == 0 ? Outcome.Unknown : null;
            },
        });
        var spec = WorkloadSpec.Parse(WorkloadFile.Shipped(workload)!, ["recordcount=10"]).Spec!;
        var options = new LoadOptions { Connections = 3, Shape = LoadShape.Of(1000), Seed = 7 };
        var clock = new ManualClock();
        var generator = new LoadGenerator(connections, KnownWorkloads.Of(spec), options, new CountingSink(), clock);

        generator.Engine.Start(generator.CreateOpenPhase(300 * Milli));
        while (!generator.Engine.IsQuiet())
        {
            clock.Nanos += Milli;
            generator.Engine.Pump();
        }

        var processes = requests.ToLookup(request => request.Process, request => request.Client);
        Assert.All(processes, clients => Assert.Single(clients.Distinct()));
        Assert.Contains(processes, clients => clients.Count() > 3);
        Assert.Equal(3, requests.CountBy(request => request.Client).Count(client => client.Value > 80));
    }

    [Fact]
    public async Task No_two_clients_of_a_run_have_the_same_identity_whichever_generator_has_them()
    {
        var job = new GeneratorJob
        {
            SystemName = "any", Settings = new Dictionary<string, string>(), Client = s_options,
            Further = new Dictionary<string, IReadOnlyList<string>>(), Load = new LoadOptions { Seed = 7 },
            Workload = WorkloadSpec.Parse(WorkloadFile.Shipped("a")!, []).Spec!,
        };
        List<ulong> seeds = [];
        foreach (var first in Enumerable.Range(0, 100).Select(part => job.PartOf(part, 100).Client)
            .Prepend(s_options))
        {
            await using var connections = new Connections(Connections.Max, first, TimeProvider.System, one =>
            {
                seeds.Add(one.Seed);
                return new MemoryClient();
            });
        }

        Assert.Equal(s_options.Seed, seeds[0]);
        Assert.Equal(101 * Connections.Max, seeds.Distinct().Count());
    }
}
