using Testbed.Harness;
using Xunit;

// Runs in parallel would compete for the CPUs, and delay each other's faults.
[assembly: CollectionBehavior(CollectionBehavior.CollectionPerAssembly)]

namespace StoreTests;

public sealed class StoreTests(ITestOutputHelper output)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    // mystore.json stands for your description. As it is, it needs etcd on the PATH.
    [Fact]
    public async Task My_store_survives_the_loss_of_its_leader()
    {
        var result = await Runner.RunAsync(
            new RunSpec(StoreSpec.FromFile("mystore.json")) { Nodes = 3, Faults = ["kill:primary@2s for 1s"] },
            cancel: Cancel);
        result.EnsureValid();
    }

    [Fact]
    public async Task The_built_in_Raft_serves_again_after_a_partition()
    {
        var spec = new RunSpec(StoreSpec.Named("raft"))
        {
            Nodes = 3,
            Duration = TimeSpan.FromSeconds(4),
            Faults = ["isolate:primary@1s for 1s"],
            Thresholds = ["goodput > 10"],
        };
        var result = await Runner.RunAsync(spec, output.WriteLine, Cancel);
        result.EnsureValid();
        Assert.True(Assert.Single(result.Thresholds).IsMet);
    }

    [Fact]
    public async Task A_cache_that_is_invalidated_is_linearizable() =>
        (await RunCacheAsync(invalidates: true)).EnsureValid();

    [Fact]
    public async Task A_cache_that_is_not_fails_with_the_counterexample()
    {
        var result = await RunCacheAsync(invalidates: false);
        var failure = Assert.Throws<RunFailedException>(result.EnsureValid);
        output.WriteLine(failure.Message);
        Assert.Equal(TestVerdict.Invalid, result.Verdict);
        Assert.StartsWith("Key ", result.Counterexample);
        Assert.Contains(result.Counterexample!, failure.Message);
    }

    private static Task<RunResult> RunCacheAsync(bool invalidates) => Runner.RunAsync(
        new RunSpec(StoreSpec.FromClient("cache", () => new CachingClient(invalidates)))
        {
            Records = 20, Duration = TimeSpan.FromSeconds(1), Warmup = TimeSpan.Zero,
        },
        cancel: Cancel);
}
