using System.Collections.Concurrent;
using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Series.Rounds;
using Testbed.Results;
using Testbed.Tests.Unit.Clusters;
using Testbed.Tests.Unit.Results;
using Testbed.Tests.Unit.Runs;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Series;

/// <summary>Two whole runs that take turns, on fake hosts in virtual time.</summary>
public sealed class SlicedRoundTests : IDisposable
{
    private const long Milli = 1_000_000;

    private readonly VirtualClock _time = new();
    private readonly ScratchDirectory _results = new();
    private readonly CancellationTokenSource _ctrlC = new();
    private readonly ConcurrentQueue<(int Side, DateTimeOffset From, DateTimeOffset Until)> _requests = new();
    private readonly FakeHost[] _hosts;

    /// <summary>How long a side takes for a request, given the number of requests of both sides so far.</summary>
    private Func<int, int, int> _millis = (_, _) => 1;

    public SlicedRoundTests() => _hosts = [new FakeHost(_time), new FakeHost(_time)];

    public void Dispose()
    {
        _ctrlC.Dispose();
        _results.Dispose();
    }

    [Theory]
    [InlineData(100.0)]
    [InlineData(null)]
    public void The_loads_take_many_turns_and_never_overlap(double? rate)
    {
        var runs = Round(run => run with { RatePerSecond = rate, Clients = 2 });

        Assert.All(runs, run => Assert.Equal(VerdictKind.Valid, run.Verdict));
        Assert.All(runs, run => Assert.InRange(run.Slices!.Count, 10, 30));

        // Only the final reads of both sides go on at once.
        var requests = _requests.SkipLast((int)runs.Sum(run => run.ReadBack!.AnsweredKeys)).ToList();
        var changes = requests.Zip(requests.Skip(1)).Where(two => two.First.Side != two.Second.Side).ToList();
        Assert.InRange(changes.Count, 20, 60);
        Assert.All(changes, two => Assert.True(two.First.Until <= two.Second.From));
    }

    [Fact]
    public void Waiting_is_in_no_rate_or_latency_but_nodes_are_charged_for_it()
    {
        foreach (var run in Round(run => run))
        {
            Assert.Equal(1_000 * Milli, run.MeasuredNs);
            Assert.Equal(100, Measured(run).Sum(row => row.GoodputPerSecond));
            Assert.InRange(Measured(run).Max(row => row.LatencyMaxUs!.Value), 1_000, 10_000);

            // A fake node always uses a tenth of a CPU.
            Assert.All(run.Nodes, node => Assert.Equal(0.2, node.CpuSeconds!.Value, 0.02));
        }
    }

    [Fact]
    public void An_operation_that_outlasts_its_slice_keeps_its_whole_latency_and_spares_the_other_side()
    {
        _millis = (side, requests) => side == 0 && requests is >= 60 and < 80 ? 300 : 1;

        var slowest = Round(run => run).ConvertAll(run => Measured(run).Max(row => row.LatencyMaxUs!.Value));

        Assert.InRange(slowest[0], 300_000, 310_000);
        Assert.InRange(slowest[1], 1_000, 10_000);
    }

    [Fact]
    public void An_outage_and_a_restart_take_as_long_as_they_do_in_a_run_alone()
    {
        Array.ForEach(_hosts, host => host.StartTime = TimeSpan.FromMilliseconds(300));
        var kill = new FaultRequest { Faults = ["kill:n0@200ms for 200ms"] };

        foreach (var run in Round(run => run with { Faults = kill }))
        {
            var downtime = run.Downtime!.Single(phase => phase.Phase == PhaseNames.Measured);
            Assert.InRange(downtime.EitherNs, 480 * Milli, 600 * Milli);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_side_that_does_not_start_holds_nobody_up(int broken)
    {
        _hosts[broken].StartTime = TimeSpan.FromHours(1);

        var runs = Round(run => run);

        Assert.Equal(VerdictKind.Void, runs[broken].Verdict);
        Assert.Equal(VerdictKind.Valid, runs[1 - broken].Verdict);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(15)]
    [InlineData(100)]
    public void Ctrl_C_ends_the_side_that_waits_too(int afterRequests)
    {
        _millis = (side, requests) =>
        {
            if (requests == afterRequests)
            {
                _ = _ctrlC.CancelAsync();
            }

            return 1;
        };

        Assert.All(Round(run => run), run => Assert.Equal(ExitCodes.Interrupted, run.ExitCode));
    }

    private static IEnumerable<OperationSummary> Measured(Summary run) =>
        run.Operations.Where(row => row.Phase == PhaseNames.Measured);

    private List<Summary> Round(Func<TestRun, TestRun> change)
    {
        List<RunRequest> sides = [change(OptionsOf(0)), change(OptionsOf(1))];
        var view = new PlainView(TextWriter.Null, TextWriter.Null);
        var runs = _time.Run(() => SlicedRound.MakeAsync(sides.Count, sides[0].Seed, _time, view, MakeAsync));
        return [.. runs.Select(run => run.Summary)];

        Task<FinishedRun> MakeAsync(int side, SliceClock clock, IRunView own) => RunExecutor.MakeAsync(
            sides[side].With(sides[side].Context with { Slices = clock }), own, _ => _hosts[side], _ctrlC.Token);
    }

    private TestRun OptionsOf(int side)
    {
        var store = new MemoryStore(_hosts[side], _time)
        {
            Millis = _ =>
            {
                var millis = _millis(side, _requests.Count);
                _requests.Enqueue((side, _time.GetUtcNow(), _time.GetUtcNow().AddMilliseconds(millis)));
                return millis;
            },
        };
        return new TestRun
        {
            Time = _time,
            Spec = RunSpec.Empty.With(Flags.ValueSize, 64).With(Flags.Arrival, "constant"),
            Described = store, Nodes = 3, Workload = "a", Records = 10, RatePerSecond = 100,
            WarmupNanos = 0, DurationNanos = 1_000 * Milli, QuietNanos = 0, Seed = 7, ResultsRoot = _results.FullPath,
            Report = false,
        };
    }
}
