using System.Collections.Concurrent;
using System.Globalization;
using Testbed.Harness;
using Testbed.Harness.Options;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Runs;

/// <summary>Runs that are asked for from code.</summary>
public sealed class RunSpecTests
{
    private static readonly RunSpec Raft = new(StoreSpec.Named("Raft"));

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public void Properties_are_options_and_null_takes_one_back()
    {
        var spec = Raft with
        {
            Nodes = 3, Durability = DurabilityLevel.Fsync, Duration = TimeSpan.FromMilliseconds(1500),
            Rate = double.PositiveInfinity, Faults = ["kill:n1@1s"], Thresholds = ["read.p99 < 20ms"], Seed = 7,
        };
        Assert.Equal(
            "--system raft --nodes 3 --durability fsync --duration 1500ms --rate max --fault kill:n1@1s "
            + "--limit 'read.p99 < 20ms' --fail-fast",
            (spec with { Seed = null }).WithOption("--fail-fast").ToString());
        Assert.Equal(("raft", 3, DurabilityLevel.Fsync, 1.5, 7ul, null),
            (spec.Store.Name, spec.Nodes, spec.Durability, spec.Duration?.TotalSeconds, spec.Seed,
                Raft.Nodes));
    }

    [Fact]
    public async Task What_the_command_line_refuses_is_refused_in_code()
    {
        Assert.Throws<UsageException>(() => Raft with { Nodes = 0 });
        Assert.Throws<UsageException>(() => Raft with { Duration = TimeSpan.FromSeconds(-1) });
        Assert.Throws<UsageException>(() => Raft with { Rate = double.NaN });
        Assert.Throws<UsageException>(() => Raft with { Thresholds = ["fast"] });
        Assert.Throws<UsageException>(() => Raft.WithOption("--kil", "1"));
        Assert.Throws<UsageException>(() => StoreSpec.FromFile("none.json"));
        RunSpec[] refused =
        [
            Raft with { Nodes = 3, Faults = ["kill:n7@1s"] }, Raft.WithOption("--width", "fixed"),
            Raft.WithOption("--cluster", "docker"), Raft.WithOption("--generators", "2"),
            Raft.WithOption("--json"),
        ];
        foreach (var spec in refused)
        {
            await Assert.ThrowsAsync<UsageException>(() => Runner.RunAsync(spec, cancel: Cancel));
        }

        await Assert.ThrowsAsync<RunFailedException>(() => Runner.RunAsync(
            new RunSpec(StoreSpec.Named("etcd")).WithOption("--node-program", "none"), cancel: Cancel));
    }

    [Fact, Slow]
    public async Task The_library_runs_stages()
    {
        var directory = Directory.CreateTempSubdirectory("testbed-stages-");
        var spec = new RunSpec(StoreSpec.FromClient("forgetful", () => new Forgetful()))
        {
            Records = 5, Warmup = TimeSpan.Zero, ResultsDirectory = directory.FullName,
        };

        var result = await Runner.RunAsync(
            spec.WithOption("--rate", "50 for 1s then 200 for 1s").WithOption("--retries", "1"), cancel: Cancel);
        var rows = File.ReadLines(Path.Combine(result.Directory, "stages.csv")).Skip(1).ToList();
        directory.Delete(recursive: true);

        Assert.Equal(["50", "200"], rows.Select(row => row.Split(',')[4]));
    }

    [Fact]
    public void A_stored_value_is_read_as_it_was()
    {
        const int seed = 4711;
        var random = new Random(seed);
        for (var i = 0; i < 300; i++)
        {
            var (nanos, rate) = (random.NextInt64(1, 2L << random.Next(50)), random.Next(100, 1 << 30) / 1e3);
            var bytes = random.NextInt64(1, Flags.MaxValueBytes);
            Assert.Equal((seed, nanos, LoadShape.Of(rate), bytes),
                (seed, Again(Flags.Duration, nanos), Again(Flags.Rate, LoadShape.Of(rate)),
                    Again(Flags.ValueSize, bytes)));
        }

        Assert.Equal((LoadShape.Of(1.234), 0.125, 0.5), (Again(Flags.Rate, LoadShape.Of(1.234)),
            Again(Flags.MinGoodput, 0.125), Again(Flags.NodeCpus, 0.5)));

        static T Again<T>(Flag<T> flag, T value) => (T)flag.Read(flag.Typed.Write(value).Single(), "");
    }

    [Fact]
    [Slow]
    public async Task A_store_that_drops_writes_fails_with_the_counterexample_in_any_culture()
    {
        var directory = Directory.CreateTempSubdirectory("testbed-unit-");
        var culture = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        culture.NumberFormat.NumberDecimalSeparator = ",";
        CultureInfo.CurrentCulture = culture;
        var result = await Runner.RunAsync(
            new RunSpec(StoreSpec.FromClient("forgetful", () => new Forgetful()))
            {
                Records = 5, Rate = 200.5, Duration = TimeSpan.FromSeconds(1), Warmup = TimeSpan.Zero,
                ResultsDirectory = directory.FullName,
            },
            cancel: Cancel);
        directory.Delete(recursive: true);

        Assert.Same(culture, CultureInfo.CurrentCulture);
        Assert.Equal(TestVerdict.Invalid, result.Verdict);
        Assert.Contains(
            result.Operations, each => each is { Phase: "measured", Operation: "read", Succeeded: > 0 });
        var failure = Assert.Throws<RunFailedException>(result.EnsureValid);
        Assert.StartsWith("Key ", result.Counterexample, StringComparison.Ordinal);
        Assert.Contains(result.Counterexample!, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Slow]
    public void A_run_ends_although_the_only_thread_of_its_callers_context_waits_for_it()
    {
        var directory = Directory.CreateTempSubdirectory("testbed-unit-");
        var (own, blocked) = (SynchronizationContext.Current, new BlockedContext());
        var spec = new RunSpec(StoreSpec.FromClient("forgetful", () => new Forgetful()))
        {
            Records = 5, Duration = TimeSpan.FromSeconds(1), Warmup = TimeSpan.Zero,
            ResultsDirectory = directory.FullName,
        };

        SynchronizationContext.SetSynchronizationContext(blocked);
        try
        {
            var run = Runner.RunAsync(spec, cancel: Cancel);
#pragma warning disable xUnit1031 // Blocking is the subject of this test.
            Task.WaitAny([run, blocked.Posted.Task], 120_000, Cancel);
            Assert.False(blocked.Posted.Task.IsCompleted, "the run needs the blocked thread");
            Assert.True(run.IsCompleted, "the run hangs");
            Assert.Equal(TestVerdict.Invalid, run.Result.Verdict);
#pragma warning restore xUnit1031
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(own);
            directory.Delete(recursive: true);
        }
    }

    /// <summary>A context whose only thread is blocked, so the work that is posted to it never runs.</summary>
    private sealed class BlockedContext : SynchronizationContext
    {
        public TaskCompletionSource Posted { get; } = new();

        public override void Post(SendOrPostCallback d, object? state) => Posted.TrySetResult();
    }

    private sealed class Forgetful : IStoreClient
    {
        private readonly ConcurrentDictionary<string, byte[]> _data = new();

        public Task<byte[]?> ReadAsync(string key, CancellationToken cancel) =>
            Task.FromResult(_data.GetValueOrDefault(key));

        public Task WriteAsync(string key, byte[] value, CancellationToken cancel) =>
            Task.FromResult(_data.TryAdd(key, value));
    }
}
