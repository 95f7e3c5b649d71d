using Testbed.Harness.Load.Workloads;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Workloads;

public sealed class TransactionStreamTests
{
    [Theory]
    [InlineData(10, 4, 8)]
    [InlineData(1, 1, 1, "recordcount=1", "maxtransactionlength=1", "maxlistlength=1")]
    [InlineData(3, 9, 50, "recordcount=3", "maxtransactionlength=9", "maxlistlength=50", "requestdistribution=zipfian")]
    public void Unique_values_go_to_a_few_lists_that_are_replaced_when_full(
        int lists, int steps, int length, params string[] properties)
    {
        var drawn = Draw(seed: 5, properties);
        var appends = drawn.SelectMany(each => each.Steps!).Where(step => step.Appended is not null).ToList();
        var lengths = appends.CountBy(step => step.Key).Select(list => list.Value).ToList();

        Assert.Equal(Enumerable.Range(1, steps), drawn.Select(each => each.Steps!.Count).Distinct().Order());
        Assert.Distinct(appends.Select(step => step.Appended));
        Assert.Equal(length, lengths.Max());
        Assert.InRange(lengths.Count(count => count < length), 0, lists);
        Assert.Equal(lengths.Count, appends.DistinctBy(step => step.Name).Count());
        Assert.InRange(appends.Count / (double)drawn.Sum(each => each.Steps!.Count), 0.47, 0.53);
        Assert.All(drawn, each => Assert.Equal(
            each.Steps!.Any(step => step.Appended is not null) ? OperationType.Append : OperationType.Read, each.Type));
    }

    [Fact]
    public void A_seed_gives_one_stream()
    {
        static List<ListStep> Steps(ulong seed) => [.. Draw(seed).SelectMany(each => each.Steps!)];

        Assert.Equal(Steps(1), Steps(1));
        Assert.NotEqual(Steps(1), Steps(2));
    }

    [Theory]
    [InlineData("maxlistlength=3")]
    [InlineData("appendproportion=0.5")]
    public void Other_workloads_refuse_the_properties_of_lists(string property) =>
        Assert.Single(WorkloadSpec.Parse(WorkloadFile.Shipped("a")!, [property]).Errors);

    private static List<WorkloadOperation> Draw(ulong seed, params string[] properties)
    {
        var spec = WorkloadSpec.Parse(KnownWorkloads.Find("append")!.File, properties, null, KnownWorkloads.All).Spec!;
        var stream = KnownWorkloads.Of(spec).CreateStream(seed);
        return [.. Enumerable.Range(0, 5000).Select(_ => stream.Draw())];
    }
}
