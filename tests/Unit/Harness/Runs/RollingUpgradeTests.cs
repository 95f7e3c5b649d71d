using System.Collections.Concurrent;
using Testbed.Faults;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Runs.Measurements;
using Testbed.Harness.Runs.Upgrades;
using Testbed.Harness.Stores;
using Testbed.Injectors;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Runs;

/// <summary>Nodes that are restarted with another build while the load goes on.</summary>
public sealed class RollingUpgradeTests : IDisposable
{
    private const long Minute = 60_000_000_000;
    private readonly ScratchDirectory _temporary = new();
    private readonly CancellationTokenSource _end = new();
    private readonly List<string> _phases = [];
    private readonly SkippingTime _time = new();
    private readonly RunClock _clock;

    public RollingUpgradeTests() => _clock = new RunClock(_time);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _end.Cancel();
        _end.Dispose();
        _temporary.Dispose();
    }

    [Fact]
    public async Task One_node_after_the_other_each_once_the_one_before_holds_its_share()
    {
        var nodes = new Nodes();
        var (upgrade, tracker) = await UpgradeAsync(nodes, Minute);

        Assert.Equal(
            [.. Enumerable.Range(0, 3).SelectMany(n => (string[])[$"n{n} ends", $"n{n} runs new", $"n{n} holds"])],
            nodes.Log);
        Assert.Null(upgrade.WhyUnfinished);
        Assert.Equal(("old", "new", 3, 3),
            (upgrade.Metrics.From, upgrade.Metrics.To, upgrade.Metrics.Nodes, upgrade.Metrics.Upgraded));
        Assert.True(upgrade.Metrics.TookNs >= upgrade.Metrics.SlowestNs);
        Assert.Equal([PhaseNames.Steady, PhaseNames.Upgrade, PhaseNames.Recovered], _phases);
        var rows = tracker.Rows(0);
        Assert.Equal(["restart n0", "restart n1", "restart n2"], rows.Select(row => $"{row.Kind} {row.Node}"));
        Assert.All(
            rows.Zip(rows.Skip(1)), pair => Assert.True(pair.First.HealedNs < pair.Second.RequestedNs));
    }

    [Fact]
    public async Task A_build_that_does_not_serve_touches_no_further_node()
    {
        var nodes = new Nodes { Broken = 1 };
        var (upgrade, tracker) = await UpgradeAsync(nodes, Minute);

        Assert.Equal(["n0 ends", "n0 runs new", "n0 holds", "n1 ends"], nodes.Log);
        Wording.Hold(upgrade.WhyUnfinished);
        Assert.Null(upgrade.Metrics.TookNs);
        Assert.Equal(
            [FaultState.Healed, FaultState.NotHealed], tracker.Records.Select(record => record.State));
    }

    [Fact]
    public async Task Nobody_goes_on_when_the_measured_time_is_over()
    {
        var nodes = new Nodes { StaysBehind = true, AtLastProbe = _time.SkipMinute };
        var (upgrade, _) = await UpgradeAsync(nodes, Minute);

        Assert.DoesNotContain("n1 ends", nodes.Log);
        Wording.Hold(upgrade.WhyUnfinished);
    }

    private async Task<(RollingUpgrade, PhaseTracker)> UpgradeAsync(Nodes nodes, long until)
    {
        var options = new TestRun { Nodes = 3, DataElements = 2 };
        var plan = RollingUpgrade.PlanOf(options.Nodes, atNanos: 1, options.Seed);
        var watch = new CatchUpWatch(nodes, _clock);
        var tracker = new PhaseTracker(
            plan, PlainView.Quiet(TextWriter.Null), (phase, _) => _phases.Add(phase),
            RunDirectory.Create(_temporary.FullPath, DateTimeOffset.UnixEpoch, "ecc", "b", PhaseNames.Upgrade),
            record => watch.Begin(record.Fault.Id, record.Node!.Value, _end.Token), () => 0);
        tracker.Begin(0, until);
        var upgrade = new RollingUpgrade(options, "new", nodes, tracker, watch, _clock);
        var executor = new FaultExecutor(plan, upgrade, () => _clock.NowNanos, tracker) { EndNanos = until };
        await upgrade.RunAsync(executor, Cancel);
        await executor.HealAllAsync(Cancel);
        return (upgrade, tracker);
    }

    /// <summary>Lets a test end the measured time at a chosen step, however busy the machine is.</summary>
    private sealed class SkippingTime : TimeProvider
    {
        private long _skipped;

        public void SkipMinute() => Interlocked.Add(ref _skipped, 60 * TimestampFrequency);

        public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _skipped);
    }

    /// <summary>Nodes that have caught up again the third time somebody asks.</summary>
    private sealed class Nodes : IStartedCluster
    {
        private const int Probes = 3;
        private readonly string[] _programs = ["old", "old", "old"];
        private readonly int[] _asked = [Probes, Probes, Probes];
        private readonly ConcurrentQueue<string> _log = new();

        public event Action<NodeFailure>? UnexpectedExit
        {
            add { }
            remove { }
        }

        public string[] Log => [.. _log];

        /// <summary>The node on which the other build does not start.</summary>
        public int? Broken { get; init; }

        /// <summary>No node gets its share again.</summary>
        public bool StaysBehind { get; init; }

        /// <summary>Runs when a restarted node would usually have caught up.</summary>
        public Action? AtLastProbe { get; init; }

        public int Count => _programs.Length;

        public IReadOnlyList<string> Addresses => ["a:1", "b:1", "c:1"];

        public void UseProgram(int node, string program) => _programs[node] = program;

        public Task<FaultEvidence> StopAsync(int node, CancellationToken cancel)
        {
            _log.Enqueue($"n{node} ends");
            return Task.FromResult<FaultEvidence>("exit code 0");
        }

        public Task<FaultEvidence> StartAsync(int node, CancellationToken cancel)
        {
            if (node == Broken)
            {
                return Task.FromException<FaultEvidence>(new NodeControlException($"n{node} did not start"));
            }

            _asked[node] = 0;
            _log.Enqueue($"n{node} runs {_programs[node]}");
            return Task.FromResult<FaultEvidence>("serves");
        }

        public Task<NodeStatus?> StatusAsync(int node, CancellationToken cancel)
        {
            var asked = Interlocked.Increment(ref _asked[node]);
            if (asked == Probes)
            {
                AtLastProbe?.Invoke();
            }

            if (asked == Probes && !StaysBehind)
            {
                _log.Enqueue($"n{node} holds");
            }

            return Task.FromResult<NodeStatus?>(new(new Dictionary<string, string>
            {
                ["source"] = _programs[node],
                ["caught_up"] = asked >= Probes && !StaysBehind ? "1" : "0",
            }));
        }

        public Task<NodeRow> SampleAsync(int node, CancellationToken cancel) => Never<NodeRow>();

        public Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel) =>
            Never<FaultEvidence>();

        public Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel) =>
            Never<FaultEvidence>();

        public Task<int?> LeaderAsync(CancellationToken cancel) => Never<int?>();

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;

        private static Task<T> Never<T>() => throw new NotSupportedException("no upgrade does this");
    }
}
