using Testbed.Faults;
using Testbed.Harness.Attached;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Load;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Measurements;
using Testbed.Harness.Stores;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Runs;

/// <summary>
/// Nodes that came back empty, and what a run says of a cluster that declared its data LOST.
/// </summary>
public sealed class LossTests : IDisposable
{
    private readonly Nodes _nodes = new();
    private readonly AttachedCluster _cluster;
    private readonly CatchUpWatch _watch;
    private readonly ScratchDirectory _temporary = new();

    public LossTests()
    {
        _cluster = new AttachedCluster(["0", "1", "2", "3", "4"], TimeProvider.System, _nodes);
        _watch = new CatchUpWatch(_cluster, new RunClock(TimeProvider.System));
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _temporary.Dispose();

    [Fact]
    public async Task A_node_is_watched_until_it_has_everything_and_what_it_read_is_kept()
    {
        _nodes.Say(2, "recovering", slotsReady: 9);
        _watch.Begin(1, 2, Cancel);
        await _nodes.AskedAsync(2);
        _nodes.Say(2, "ready", slotsReady: 256, caughtUp: true, rebuilt: 100, read: 301, tookMillis: 420);
        await _watch.WaitAsync();
        Assert.NotNull(_watch.CaughtUpNanos(1));
        Assert.Equal(new RebuildStatus("ready", true, 256, 256, 100, 301, 420, 0), _watch.Rebuild(1));
        Assert.False(_watch.IsLost);
    }

    [Fact]
    public async Task A_node_that_kept_its_memory_has_nothing_to_rebuild()
    {
        _nodes.Say(0, "ready", slotsReady: 256, caughtUp: true, empty: false);
        _watch.Begin(1, 0, Cancel);
        await _watch.WaitAsync();
        Assert.NotNull(_watch.CaughtUpNanos(1));
        Assert.Null(_watch.Rebuild(1));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_node_catches_up_after_both_of_two_faults_if_it_answered_under_one(int answered)
    {
        var watch =
            new CatchUpWatch(_cluster, new RunClock(TimeProvider.System)) { TookAway = fault => fault != answered };
        _nodes.Say(2, "recovering", slotsReady: 9);
        watch.Begin(1, 2, Cancel);
        watch.Begin(2, 2, Cancel);
        await _nodes.AskedAsync(2);
        await _nodes.AskedAsync(2);
        _nodes.Say(2, "ready", slotsReady: 256, caughtUp: true);
        await watch.WaitAsync();
        Assert.NotNull(watch.CaughtUpNanos(1));
        Assert.NotNull(watch.CaughtUpNanos(2));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(long.MaxValue, false)]
    public async Task Only_a_fault_that_came_after_a_node_was_back_ends_its_catching_up(long second, bool caughtUp)
    {
        var watch = new CatchUpWatch(_cluster, new RunClock(TimeProvider.System))
        {
            AppliedNanos = fault => fault == 2 ? second : 0,
        };
        _nodes.Say(2, "recovering", slotsReady: 9);
        watch.Begin(1, 2, Cancel);
        watch.Begin(2, 2, Cancel);
        if (caughtUp)
        {
            _nodes.Say(2, "ready", slotsReady: 256, caughtUp: true);
        }

        await watch.WaitAsync().WaitAsync(TimeSpan.FromSeconds(30), Cancel);
        Assert.Equal(caughtUp, watch.CaughtUpNanos(1) is not null);
    }

    [Fact]
    public async Task A_fault_of_two_nodes_is_made_good_once_both_have_caught_up()
    {
        _nodes.Say(1, "ready", slotsReady: 256, caughtUp: true);
        _nodes.Say(2, "recovering", slotsReady: 9);
        _watch.Begin(1, 1, Cancel);
        _watch.Begin(1, 2, Cancel);
        await _nodes.AskedAsync(2);
        await _nodes.AskedAsync(2);
        Assert.Null(_watch.CaughtUpNanos(1));
        _nodes.Say(2, "ready", slotsReady: 256, caughtUp: true);
        await _watch.WaitAsync();
        Assert.NotNull(_watch.CaughtUpNanos(1));
    }

    [Fact]
    public async Task A_lost_node_is_waited_for_while_others_may_come_back_and_no_longer()
    {
        _nodes.Say(1, "lost");
        _watch.Begin(1, 1, Cancel);
        await _nodes.AskedAsync(1);
        await _nodes.AskedAsync(1);
        Assert.False(_watch.IsLost);
        await _watch.WaitAsync();
        Assert.True(_watch.IsLost);
        Assert.Null(_watch.CaughtUpNanos(1));
        Assert.False(await _watch.IsCaughtUpSoonAsync(1, Cancel));
    }

    [Fact]
    public async Task A_loss_that_was_allowed_is_a_finding_and_says_what_was_refused()
    {
        var summary = await LostAsync(allowOutage: true);
        Assert.Equal((VerdictKind.Valid, ExitCodes.Ok), (summary.Verdict, summary.ExitCode));
        Wording.Hold(summary.VerdictReason);
        Assert.Equal(new LossMetrics(3, 2, 990, 10), summary.DeclaredLost);
        Assert.Equal(new RebuildMetrics(1, "n0", "lost", 0, 256, null, 0, 0, null), summary.Rebuilds[0]);
    }

    [Fact]
    public async Task A_loss_that_was_not_allowed_leaves_the_run_undecided()
    {
        var summary = await LostAsync(allowOutage: false);
        Assert.Equal((VerdictKind.Unknown, ExitCodes.Undecided), (summary.Verdict, summary.ExitCode));
        Wording.Hold(summary.VerdictReason);
    }

    [Fact]
    public void Keys_without_an_answer_and_without_a_declaration_leave_it_undecided_even_where_an_outage_was_allowed()
    {
        var summary = Build(
            new TestRun { AllowOutage = true }, new RunFindings { FinalRead = Read(990, 10) });
        Assert.Equal((VerdictKind.Unknown, ExitCodes.Undecided), (summary.Verdict, summary.ExitCode));
        Wording.Hold(summary.VerdictReason);
        Assert.Null(summary.DeclaredLost);
    }

    [Fact]
    public void Machines_that_went_away_with_their_nodes_are_named_and_spoil_nothing_while_all_keys_answer()
    {
        string[] losses = ["n1 went down with its machine h2, and did not come back"];

        var outage = Build(new TestRun(), new RunFindings { FinalRead = Read(990, 10), Losses = losses });
        Wording.Hold(outage.VerdictReason);

        var borne = Build(
            new TestRun { AllowOutage = true },
            new RunFindings { FinalRead = Read(0, 1000), Losses = losses });
        Assert.Equal((VerdictKind.Valid, ExitCodes.Ok), (borne.Verdict, borne.ExitCode));
        Assert.Contains(losses[0], borne.Notes);
    }

    private async Task<Summary> LostAsync(bool allowOutage)
    {
        var options = new TestRun { AllowOutage = allowOutage };
        var plan =
            (options with { AllowOutage = true, Faults = new FaultRequest { Kill = 3 } }).Resolve().CompileFaults();
        var directory = RunDirectory.Create(_temporary.FullPath, DateTimeOffset.UnixEpoch, "ecc", "a", "kill3");
        var tracker = new PhaseTracker(plan, PlainView.Quiet(TextWriter.Null), (_, _) => { }, directory, _ => { },
            () => 0);
        for (var node = 0; node < 3; node++)
        {
            _nodes.Say(node, "lost");
            _watch.Begin(plan.Faults[node].Id, node, Cancel);
            tracker.Updated(new FaultRecord
            {
                Fault = plan.Faults[node], Node = node, State = FaultState.Healed, RequestedNanos = 0,
            });
        }

        await _watch.WaitAsync();
        NodeRow Row(int node) => NodeStatus.Row($"n{node}", "up", default, new(_nodes.StatusOf(node)));
        _nodes.Say(3, "ready", slotsReady: 256, empty: false);
        _nodes.Say(4, "ready", slotsReady: 256, empty: false);
        return Build(options, new RunFindings
        {
            FinalRead = Read(990, 10),
            FinalSample = [.. Enumerable.Range(0, 5).Select(Row)],
        }.WithFaults(tracker.Records, _watch));
    }

    private Summary Build(RunRequest options, RunFindings found)
    {
        var metrics = new RunMetrics
        {
            Phases = [], MeasuredNs = 1, Operations = [], ScheduleLagP99Ns = null, Attempted = 0, Offered = 0,
            Corrupt = 0,
            Reasons = [], Clamped = 0, Problem = null,
        };
        var directory = RunDirectory.Create(_temporary.FullPath, DateTimeOffset.UnixEpoch, "ecc", "a", "kill3");
        return options.Summarize(directory, found with { Check = HistoryCheck.Run([]), Metrics = metrics });
    }

    private static LoadReport Read(long unfinished, long ok) => new()
    {
        Offered = unfinished + ok, Attempted = unfinished + ok, Ok = ok, NotFound = 0, Unfinished = unfinished,
        StartNanos = 0, EndNanos = 1, Interrupted = false,
    };

    /// <summary>Nodes that say what they are told to.</summary>
    private sealed class Nodes : INodeProbe
    {
        private readonly Lock _lock = new();
        private readonly Dictionary<string, Dictionary<string, string>> _statuses = [];
        private readonly Dictionary<string, TaskCompletionSource> _asked = [];

        public void Say(int node, string standing, long slotsReady = 0, bool caughtUp = false,
            bool empty = true, long rebuilt = 0,
            long read = 0, long tookMillis = 0)
        {
            lock (_lock)
            {
                _statuses[$"{node}"] = new Dictionary<string, string>
                {
                    ["standing"] = standing, ["caught_up"] = caughtUp ? "1" : "0",
                    ["came_back_empty"] = empty ? "1" : "0",
                    ["slots"] = "256", ["slots_ready"] = $"{slotsReady}", ["rebuilt_bytes"] = $"{rebuilt}",
                    ["rebuild_read_bytes"] = $"{read}", ["rebuild_ms"] = $"{tookMillis}",
                    ["rebuild_left_ms"] = "0",
                };
            }
        }

        public Dictionary<string, string> StatusOf(int node)
        {
            lock (_lock)
            {
                return _statuses[$"{node}"];
            }
        }

        /// <summary>Ends when the node is asked the next time.</summary>
        public Task AskedAsync(int node)
        {
            lock (_lock)
            {
                _asked[$"{node}"] = new TaskCompletionSource(
                    TaskCreationOptions.RunContinuationsAsynchronously);
                return _asked[$"{node}"].Task;
            }
        }

        public Task<bool> IsServingAsync(string address, CancellationToken cancel) => Task.FromResult(true);

        public Task<NodeStatus?> StatusAsync(
            string address, CancellationToken cancel)
        {
            lock (_lock)
            {
                if (_asked.Remove(address, out var asked))
                {
                    asked.SetResult();
                }

                return Task.FromResult<NodeStatus?>(new(_statuses[address]));
            }
        }
    }
}
