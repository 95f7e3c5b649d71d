using CsCheck;
using Testbed.Harness.Load;
using Testbed.Tests.Unit.Load;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Generators;

public sealed class SharedLoadTests
{
    private const long Second = 1_000_000_000;

    [Fact]
    public void Generators_together_offer_what_one_would_at_the_same_times() =>
        Gen.Select(Gen.ULong, Gen.Int[2, 6], Gen.OneOf<long?>(null, 137)).Sample((seed, parts, count) =>
        {
            var whole = Begun(new LoadOptions { Shape = LoadShape.Of(500), Seed = seed, OperationCount = count });
            var shares = Enumerable.Range(0, parts).SelectMany(part => Begun(new LoadOptions
            {
                Shape = LoadShape.Of(500), Seed = seed, OperationCount = count, Part = part, Parts = parts,
            }));

            Assert.NotEmpty(whole);
            Assert.Equal(whole, shares.Order());
        }, iter: 20);

    /// <summary>When operations were wanted, and of what type.</summary>
    private static List<(long Nanos, string Type)> Begun(LoadOptions options)
    {
        var bench = new Bench("a", options);
        bench.Begin(bench.Generator.CreateOpenPhase(
            Second, new OperationBudget(options.OperationCount), startNanos: Second / 10));
        bench.Pass(2 * Second);
        Assert.True(bench.Engine.IsQuiet());
        return [.. bench.Sink.Operations.Select(o => (o.IntendedNanos, o.Type.ToString())).Order()];
    }
}
