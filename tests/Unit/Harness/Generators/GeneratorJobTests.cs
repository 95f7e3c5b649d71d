using System.Text.Json;
using CsCheck;
using Testbed.Harness.Load;
using Testbed.Harness.Load.Generators;
using Testbed.Tests.Unit.Load;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Generators;

/// <summary>What generators are told, and what each gets of it.</summary>
public sealed class GeneratorJobTests
{
    private const string Lengths = "BlockSize\t100\n0\t5\n1\t5\n2\t0\n";

    [Theory]
    [InlineData("valuesize=64")]
    [InlineData(@"fieldlengthdistribution=histogram fieldlengthhistogram=C:\new\hist.txt")]
    public void A_generator_draws_from_the_workload_of_the_run(string properties)
    {
        var spec = WorkloadSpec.Parse(
            WorkloadFile.Shipped("a")!, ["recordcount=500", .. properties.Split(' ')], _ => Lengths).Spec!;

        var told = JsonSerializer.Deserialize(
            JsonSerializer.Serialize(
                GeneratorGroupTests.Job(spec, new LoadOptions { Seed = 7 }), GeneratorJson.Default.GeneratorJob),
            GeneratorJson.Default.GeneratorJob)!.Workload;

        Assert.Equal(spec.Properties, told.Properties);
        Assert.Equal(Drawn(spec), Drawn(told));
    }

    [Fact]
    public void Clients_and_operations_of_a_closed_loop_are_shared_without_a_rest() =>
        Gen.Select(Gen.Int[1, 9], Gen.Int[9, 100], Gen.Long[1, 50]).Sample((parts, clients, count) =>
        {
            var spec = WorkloadSpec.Parse(WorkloadFile.Shipped("a")!, []).Spec!;
            var job = GeneratorGroupTests.Job(
                spec, new LoadOptions { Seed = 7, Clients = clients, OperationCount = count });

            var shares = Enumerable.Range(0, parts).Select(part => job.PartOf(part, parts).Load).ToList();

            Assert.Equal(clients, shares.Sum(share => share.Clients));
            Assert.Equal(count, shares.Sum(share => share.OperationCount!.Value));
        }, iter: 50);

    [Fact]
    public void A_generator_without_a_share_of_the_operations_ends_at_once()
    {
        var bench = new Bench("a", new LoadOptions { Seed = 7, Clients = 1 });

        bench.Begin(bench.Generator.CreateClosedPhase(1_000_000_000, new OperationBudget(0)));

        Assert.True(bench.Engine.IsQuiet());
        Assert.Empty(bench.Sink.Operations);
    }

    private static List<WorkloadOperation> Drawn(WorkloadSpec spec)
    {
        var stream = new OperationStream(spec, 7);
        return [.. Enumerable.Range(0, 200).Select(_ => stream.Next())];
    }
}
