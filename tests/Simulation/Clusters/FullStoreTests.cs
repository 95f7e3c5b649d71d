using System.Collections.Concurrent;
using Testbed.Simulator;

namespace Testbed.Tests.Simulation.Clusters;

/// <summary>
/// Clusters whose stores take a value or two until everything heals: under all faults a write that is refused
/// leaves no trace, and afterwards nothing is missing.
/// </summary>
public sealed class FullStoreTests(ITestOutputHelper output)
{
    private const int Seeds = 40;
    private const int StoreBytes = 400;

    [Slow]
    [Theory]
    [InlineData((int)SimulatedStrategy.Raft)]
    [InlineData((int)SimulatedStrategy.Ecc)]
    public void Full_stores_refuse_writes_as_a_whole_and_harm_nothing_else(int strategy)
    {
        output.WriteLine($"{(SimulatedStrategy)strategy}: seeds 1 to {Seeds}, {StoreBytes} B for each store");
        var failures = new ConcurrentQueue<string>();
        var refused = 0L;
        Parallel.For(1, Seeds + 1, seed =>
        {
            var result = Testbed.Simulator.Simulation.Run(new SimulationOptions
            {
                Strategy = (SimulatedStrategy)strategy, Seed = (ulong)seed, StoreBytes = StoreBytes,
            });
            if (result.Violation is { } violation)
            {
                failures.Enqueue($"seed {seed}: {violation} ({result.Description})");
            }

            Interlocked.Add(ref refused, result.Coverage.GetValueOrDefault("full_stores"));
        });
        output.WriteLine($"{refused} writes refused");
        Assert.Empty(failures);
        Assert.True(refused > 10 * Seeds, $"only {refused} writes met the limit");
    }
}
