using System.Diagnostics;
using StackExchange.Redis;
using Testbed.Harness;
using Xunit;

namespace StoreTests;

/// <summary>What an application with StackExchange.Redis sees when Sentinel replaces the primary.</summary>
public sealed class FailoverTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("kill")]
    [InlineData("pause")]
    public async Task The_application_soon_gets_answers_again(string fault)
    {
        var redis = StoreSpec.FromFile("sentinel.json", (_, ports) => new AppCache(ports["sentinel"]));
        var spec = new RunSpec(redis)
        {
            Nodes = 3,
            Workload = "cache",
            Records = 1000,
            Duration = TimeSpan.FromSeconds(16),
            Faults = [$"{fault}:primary@2s for 13s"],
            Thresholds = ["downtime < 10s"],
        };
        var result = await Runner.RunAsync(spec, cancel: TestContext.Current.CancellationToken);
        output.WriteLine(result.ToString());
        result.EnsurePromisesKept();
    }

    private sealed class AppCache(IEnumerable<string> sentinels) : IStoreClient, IDisposable
    {
        // With the default asyncTimeout, many requests get no answer while the old primary hangs.
        private readonly ConnectionMultiplexer _redis =
            Connect($"{string.Join(',', sentinels)},serviceName=main,asyncTimeout=500");

        public async Task<byte[]?> ReadAsync(string key, CancellationToken cancel) =>
            await _redis.GetDatabase().StringGetAsync(key);

        public Task WriteAsync(string key, byte[] value, CancellationToken cancel) =>
            _redis.GetDatabase().StringSetAsync(key, value);

        public Task DeleteAsync(string key, CancellationToken cancel) => _redis.GetDatabase().KeyDeleteAsync(key);

        public void Dispose() => _redis.Dispose();

        // The harness waits for the nodes but not for their sidecars, so the Sentinels may not be listening yet.
        private static ConnectionMultiplexer Connect(string configuration)
        {
            var waiting = Stopwatch.StartNew();
            while (true)
            {
                try
                {
                    return ConnectionMultiplexer.Connect(configuration);
                }
                catch (RedisConnectionException) when (waiting.Elapsed < TimeSpan.FromSeconds(10))
                {
                    // Try again.
                }
            }
        }
    }
}
