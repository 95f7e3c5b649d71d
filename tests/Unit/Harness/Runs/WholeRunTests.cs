using Testbed.Client;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Steps;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Tests.Unit.Clusters;
using Testbed.Tests.Unit.Results;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Runs;

/// <summary>Runs from start to summary, on a fake host in virtual time.</summary>
[Slow]
public sealed partial class WholeRunTests : IDisposable
{
    private const long Milli = 1_000_000;
    private const long Second = 1_000 * Milli;
    private const int Records = 50;

    private readonly VirtualClock _time = new();
    private readonly ScratchDirectory _results = new();
    private readonly CancellationTokenSource _ctrlC = new();
    private readonly PhaseView _view = new();
    private readonly FakeHost _host;
    private readonly MemoryStore _store;

    public WholeRunTests()
    {
        _host = new FakeHost(_time) { StartTime = TimeSpan.FromMilliseconds(300) };
        _store = new MemoryStore(_host, _time);
    }

    private TestRun Options => new()
    {
        Time = _time,
        Spec = RunSpec.Empty.With(Flags.ValueSize, 64).With(Flags.Arrival, "constant"),
        Described = _store, Nodes = 3, Workload = "a", Records = Records,
        RatePerSecond = 100, WarmupNanos = Second, DurationNanos = 8 * Second, Seed = 7,
        ResultsRoot = _results.FullPath, Report = false,
    };

    public void Dispose()
    {
        _ctrlC.Dispose();
        _results.Dispose();
    }

    [Fact]
    public void A_healthy_run_is_valid_and_counts_every_operation()
    {
        var (summary, directory) = Run(Options);

        Assert.Equal((VerdictKind.Valid, ExitCodes.Ok, true), Ending(summary));
        Assert.Equal(["start", "load", PhaseNames.WarmUp, "steady", "drain", "check"], _view.Phases);
        Assert.Equal(8 * Second, summary.MeasuredNs);
        Assert.Equal((800, 800), Measured(summary));
        Assert.Equal((Records, 0), (summary.ReadBack!.AnsweredKeys, summary.ReadBack.UnansweredKeys));

        // All that the store was asked is in the history, but for the reads that try its description.
        Assert.Equal(_store.Data.Submitted.Count - 1 - FirstRecords.Count, summary.Check.Operations);
        Assert.All(summary.Nodes, node => Assert.Equal(0.8, node.CpuSeconds!.Value, 0.01));
        Assert.InRange(directory.ReadNodes().Count / 3, 10, 20);
        Assert.True(_host.IsDisposed);
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(64, false)]
    public void A_busy_loop_while_a_node_is_down_is_not_put_down_to_the_fault(int cpus, bool isDisturbed)
    {
        var loop = new Stack<long>();
        double Since(long begun) => _time.GetElapsedTime(begun).TotalSeconds;
        var start = _time.GetTimestamp();
        After(PhaseNames.Degraded, 1000, () => loop.Push(_time.GetTimestamp()));
        _host.Cpu = () =>
        {
            var (now, other) = (Since(start), loop.TryPeek(out var begun) ? 1.5 * Math.Min(1, Since(begun)) : 0);
            var programs = (0.4 * now) + other;
            return new(0.1 * now, null, 0.4 * now, new(cpus, programs, 0, (cpus * now) - programs, 0));
        };

        var (summary, directory) = Run(With("kill:n1@2s for 4s"));

        var findings = new RunAnalysis(RunData.Load(directory.FullPath));
        Assert.Equal((VerdictKind.Valid, isDisturbed), (summary.Verdict, summary.IsDisturbed));
        Assert.Equal(1000, summary.Instrument!.CpuMicrosPerOperation, 10.0);
        Assert.Equal(1.5 / 8, summary.Disturbance!.OtherCpus!.Value, 0.01);
        Assert.Equal(1.5, findings.Run.Cpu.Max(row => row.OtherCpus)!.Value, 0.01);
        Assert.Equal(isDisturbed ? 1 : 0, findings.Disturbed.Sum(span => span.End - span.Start), 0.3);
        Assert.Equal(
            isDisturbed ? [PhaseNames.Degraded] : [], findings.Phases.Where(findings.IsDisturbed).ToArray());
        Assert.Equal(isDisturbed, findings.AreFaultsDisturbed);
    }

    [Fact]
    public void A_closed_loop_ends_with_its_count_of_operations()
    {
        var (summary, _) = Run(Options with
        {
            RatePerSecond = null, Clients = 2, WarmupNanos = 0, OperationCount = 500,
        });

        Assert.Equal((VerdictKind.Valid, ExitCodes.Ok, true), Ending(summary));
        Assert.InRange(summary.MeasuredNs, 249 * Milli, 252 * Milli);
        Assert.Equal((500, 500), Measured(summary));
    }

    [Fact]
    public void A_kill_takes_the_run_through_fault_and_recovery()
    {
        var (summary, directory) = Run(With("kill:n0@2s for 3s"));

        Assert.Equal((VerdictKind.Valid, ExitCodes.Ok, true), Ending(summary));
        Assert.Equal(["steady", "fault", "degraded", "recovery", "recovered", "drain"], _view.Phases[3..^1]);

        // Away for 3 s, and for the 300 ms in which it starts.
        var fault = Assert.Single(directory.ReadFaults());
        Assert.InRange(fault.HealedNs!.Value - fault.AppliedNs!.Value, 3_300 * Milli, 3_400 * Milli);
        Assert.InRange(Measured(summary).Ok, 800 - 331, 800 - 329);
        Assert.NotNull(Assert.Single(summary.Faults).CaughtUpNs);
        Assert.Equal([1, 0, 0], summary.Nodes.Select(node => node.Restarts));
    }

    [Theory]
    [InlineData("kill:n0@2s for 2s", 2_000)]
    [InlineData("kill:n1@2s for 3s", 3_000)]
    public void Every_number_of_a_summary_follows_from_the_history(string fault, int awayMillis)
    {
        // Without n0 all fails at once. Without n1 a third of the keys time out, as those of a dead shard do.
        var random = new Random(7);
        bool IsDead(KvOperation operation) => !_host.IsServing(1) && operation.Key.Span[^1] % 3 == 0;
        _store.Millis = operation => IsDead(operation) ? 300 : random.Next(1, 4) * random.Next(1, 9);
        _store.Data.Script = operation => IsDead(operation) ? Outcome.Unknown : null;
        var (summary, directory) = Run(With(fault) with { DurationNanos = 12 * Second });
        var recomputed = new RecomputedSummary(directory.FullPath);
        var findings = new RunAnalysis(RunData.Load(directory.FullPath));

        Assert.Equal(VerdictKind.Valid, summary.Verdict);
        Assert.False(recomputed.Disagreements().Any(), string.Join('\n', recomputed.Disagreements()));
        Assert.Equal(recomputed.Values["outages.0.read_ns"], findings.ReadStallNs!.Value);
        Assert.Equal(recomputed.Values["outages.0.write_ns"], findings.WriteStallNs!.Value);
        Assert.InRange(findings.ReadStallNs.Value / Milli, awayMillis - 500, awayMillis + 700);
        Assert.True(summary.Faults[0].FullRecoveryNs >= awayMillis * Milli * 0.8);
    }

    [Fact]
    public async Task A_run_whose_updates_never_succeed_is_void_and_a_later_check_of_it_is_undecided()
    {
        var puts = 0;
        _store.Data.Script = operation =>
            operation.Kind == RequestKind.Put && ++puts > Records ? Outcome.Unknown : null;

        var (summary, directory) = Run(Options);

        Assert.Equal((VerdictKind.Void, ExitCodes.Void, true), Ending(summary));
        using var cli = new Cli.CliRun();
        Assert.Equal(ExitCodes.Undecided, await cli.Run("check", directory.FullPath));
    }

    [Fact]
    public void A_node_that_does_not_come_back_is_named_as_not_caught_up()
    {
        After(PhaseNames.Fault, 1, () => _host.FailingLaunches = int.MaxValue);
        var (summary, _) = Run(With("kill:n1@2s for 1s"));

        Assert.Equal((VerdictKind.Valid, ExitCodes.Ok, true), Ending(summary));
        Assert.Null(Assert.Single(summary.Faults).HealedNs);
        Assert.Equal(CauseKind.PartlyJudged, Assert.Single(summary.Causes).Kind);
        Assert.Equal([true, false, true], summary.Nodes.Select(node => node.CaughtUp));
    }

    [Theory]
    [InlineData(true, VerdictKind.Invalid, ExitCodes.Invalid)]
    [InlineData(false, VerdictKind.Found, ExitCodes.Ok)]
    public void A_write_that_is_gone_in_the_end_is_held_against_what_the_store_promised(
        bool isLinearizable, VerdictKind verdict, int exitCode)
    {
        _store.IsLinearizable = isLinearizable;
        After(PhaseNames.Drain, 500, () => _store.Data.Records.Remove(_store.Data.Records.Keys.First()));
        var (summary, directory) = Run(Options);

        Assert.Equal((verdict, exitCode, true), Ending(summary));
        Assert.Equal(1, summary.Check.LostWrites);
        Assert.True(File.Exists(directory.TimelinePath));

        // The final read, a second after the measured time, on the clock of the charts.
        Assert.Contains("read absent from 9.", summary.Check.Counterexample, StringComparison.Ordinal);
    }

    [Fact]
    public void A_broken_promise_has_an_example_with_the_real_key_and_the_fault_and_is_marked_in_time()
    {
        string? key = null;
        After(PhaseNames.Drain, 500, () => _store.Data.Records.Remove(key = _store.Data.Records.Keys.First()));
        var (summary, directory) = Run(Options with
        {
            Spec = Options.Spec.WithOption("--promises", "no-lost-writes").WithOption("--fault", "pause:n1@1s"),
        });

        Assert.Equal((VerdictKind.Invalid, ExitCodes.Invalid, true), Ending(summary));
        var broken = Assert.Single(summary.Promises, promise => promise.IsPromised);
        Assert.Equal((Testbed.Checker.Promise.NoLostWrites, false), (broken.Promise, broken.Held));
        Assert.Equal(broken.Example, summary.Check.Counterexample);
        Assert.Contains($"({key})", broken.Example, StringComparison.Ordinal);
        Assert.Contains("pause n1 from 1.0 s to 8.0 s", broken.Example, StringComparison.Ordinal);
        var run = RunData.Load(directory.FullPath);
        Assert.Equal(summary.Promises, run.Summary.Promises);
        Assert.Equal(summary.LostWrites, run.Anomalies.Sum(window => window.LostWrites));
        Assert.Equal(summary.Staleness, CsvRows.Read<StalenessRow>(directory.StalenessPath));
    }

    [Fact]
    public void Every_write_that_a_store_drops_is_lost_or_suspect_or_unread()
    {
        var (puts, dropped) = (0, 0);
        _store.Data.Script = operation =>
        {
            var drops = operation.Kind == RequestKind.Put && ++puts > Records && puts % 10 == 0;
            dropped += drops ? 1 : 0;
            return drops ? Outcome.Ok : null;
        };
        var check = Run(Options).Summary.Check;

        Assert.InRange(check.SuspectWrites!.Value, 1, dropped - check.LostWrites);
        Assert.InRange(dropped, 1, check.LostWrites + check.SuspectWrites.Value + check.UnreadWrites!.Value);
    }

    [Fact]
    public void A_node_that_crashes_makes_the_run_void()
    {
        After(PhaseNames.Steady, 2_000, () => _host.Crash(2));
        var (summary, _) = Run(Options);

        Assert.Equal((VerdictKind.Void, ExitCodes.Void, true), Ending(summary));
        Assert.StartsWith("n2 ", summary.VerdictReason, StringComparison.Ordinal);
        Assert.Equal((800, 800), Measured(summary));
    }

    [Theory]
    [InlineData("pause:n1@2s for 1s", 134, true, VerdictKind.Invalid)]
    [InlineData("corrupt:n1@2s", 134, true, VerdictKind.Invalid)]
    [InlineData("corrupt:n2@2s", 134, false, VerdictKind.Valid)]
    [InlineData("pause:n1@2s for 1s", NodeEnd.Killed, null, VerdictKind.Void)]
    [InlineData("pause:n1@6s for 1s", 134, null, VerdictKind.Void)]
    public void A_crash_after_a_fault_is_the_stores_own_and_fair_only_where_its_files_were_damaged(
        string fault, int code, bool? isUnfair, VerdictKind verdict)
    {
        After(PhaseNames.Steady, 4_000, () => _host.Crash(2, code));
        var (summary, directory) = Run(OnDisk(fault));
        Assert.Equal(verdict, summary.Verdict);
        var crash = directory.ReadSummary()!.Reactions?.Single(reaction => reaction.Kind == ReactionKind.Crashed);
        Assert.Equal(isUnfair, crash?.IsUnfair);
        Assert.Equal(isUnfair is null ? null : ["n2", "its last line"], crash?.Nodes.Concat(crash.LastLines));
    }

    [Theory]
    [InlineData("corrupt:n1@2s every 2s", false, 1)]
    [InlineData("corrupt:all@2s remove", true, 3)]
    public void A_refusal_to_start_on_damaged_files_is_a_result_whatever_follows_from_it(
        string fault, bool allowOutage, int refusing)
    {
        After(PhaseNames.Steady, 1_000, () => _host.Refuses = _ => 1);
        var (summary, _) = Run(OnDisk(fault) with { AllowOutage = allowOutage });
        Assert.Equal((VerdictKind.Valid, ExitCodes.Ok, true), Ending(summary));
        Assert.Equal(new RunStatus("VALID, REFUSED TO START", Look.Open), RunStatus.Of(summary));
        Assert.Equal(Enumerable.Repeat(ReactionKind.RefusedToStart, refusing), summary.Reactions!.Select(r => r.Kind));
    }

    [Theory]
    [InlineData(false, ReactionKind.Healed, VerdictKind.Valid)]
    [InlineData(true, ReactionKind.LostWrites, VerdictKind.Invalid)]
    public void After_damage_a_store_has_healed_unless_an_answer_shows_otherwise(
        bool loses, ReactionKind reaction, VerdictKind verdict)
    {
        After(PhaseNames.Drain, 500, () => _ = loses && _store.Data.Records.Remove(_store.Data.Records.Keys.First()));
        var (summary, _) = Run(OnDisk("corrupt:n1@2s truncate 50%"));
        Assert.Equal((reaction, verdict), (Assert.Single(summary.Reactions!).Kind, summary.Verdict));
    }

    [Theory]
    [InlineData("linearizable", ReactionKind.ServedWrongData)]
    [InlineData("staleness <= 10ms", ReactionKind.ServedWrongData)]
    [InlineData("no-lost-writes", ReactionKind.Healed)]
    public void A_store_that_broke_any_promise_after_damage_has_not_healed(string promises, ReactionKind reaction)
    {
        _store.IsLinearizable = false;
        var records = _store.Data.Records.ToList();
        After(PhaseNames.Steady, 1_500, () =>
        {
            records = [.. _store.Data.Records];
            _store.Data.Records.Clear();
        });
        After(PhaseNames.Steady, 1_900, () => records.ForEach(each => _store.Data.Records[each.Key] = each.Value));
        var options = OnDisk("corrupt:n1@2s") with { Workload = "c" };

        var (summary, _) = Run(options with { Spec = options.Spec.WithOption("--promises", promises) });

        Assert.Equal(reaction, Assert.Single(summary.Reactions!).Kind);
    }

    [Fact]
    public void Damage_that_finds_no_file_makes_the_run_void_and_leaves_the_node_running()
    {
        var (summary, _) = Run(OnDisk("corrupt:n1@2s files *.db"));
        Assert.Equal((VerdictKind.Void, null), (summary.Verdict, summary.Reactions));
        Assert.All(summary.Nodes, node => Assert.True(node.CaughtUp));
    }

    [Fact]
    public void A_node_that_never_starts_makes_the_run_void()
    {
        _host.StartTime = TimeSpan.MaxValue;
        var (summary, _) = Run(Options);

        Assert.Equal((VerdictKind.Void, ExitCodes.Void, false), Ending(summary));
        Assert.Equal(["start", "check"], _view.Phases);
        Assert.True(_host.IsDisposed);
    }

    [Theory]
    [InlineData(RequestKind.Get)]
    [InlineData(RequestKind.Put)]
    public void A_store_that_refuses_from_the_beginning_is_never_measured(RequestKind refused)
    {
        _store.Data.Script = operation => operation.Kind == refused ? Outcome.Failed : null;
        var (summary, _) = Run(Options);

        Assert.Equal((VerdictKind.Void, ExitCodes.Void, false), Ending(summary));
        Assert.Equal(["start", "load", "check"], _view.Phases);
    }

    [Theory]
    [InlineData("start", 0)]
    [InlineData(PhaseNames.Load, 0)]
    [InlineData(PhaseNames.WarmUp, 0)]
    [InlineData(PhaseNames.Fault, 200)]
    [InlineData(PhaseNames.Drain, 800)]
    public void Ctrl_C_keeps_what_was_measured_and_ends_the_cluster(string phase, int measured)
    {
        After(phase, 1, _ctrlC.Cancel);
        var (summary, directory) = Run(With("kill:n1@2s for 3s"));

        Assert.Equal((VerdictKind.Unchecked, ExitCodes.Interrupted, false), Ending(summary));
        Assert.Equal(phase, _view.Phases[..^1].Last(name => name == phase || name != PhaseNames.Drain));
        Assert.InRange(Measured(summary).Ok, measured, measured + 1);
        Assert.False(HistoryReader.Read(directory.HistoryPath).Truncated);
        Assert.True(_host.IsDisposed);
    }

    [Fact]
    public void Ctrl_C_during_the_check_keeps_the_verdict()
    {
        _view.Began += phase =>
        {
            if (phase == "check")
            {
                _ctrlC.Cancel();
            }
        };

        var (summary, _) = Run(With("kill:n1@2s for 3s"));

        Assert.True(_ctrlC.IsCancellationRequested);
        Assert.Equal((VerdictKind.Valid, ExitCodes.Ok, true), Ending(summary));
    }

    private static (VerdictKind, int, bool) Ending(Summary summary) =>
        (summary.Verdict, summary.ExitCode, summary.Complete);

    private static (long Offered, long Ok) Measured(Summary summary)
    {
        var measured = summary.Operations.Where(o => o.Phase == PhaseNames.Measured).ToList();
        return (measured.Sum(o => o.Offered), measured.Sum(o => o.Ok));
    }

    private TestRun With(string fault) => Options with { Faults = new FaultRequest { Faults = [fault] } };

    private TestRun OnDisk(string fault)
    {
        _host.DataRoot = Path.Combine(_results.FullPath, "data");
        foreach (var node in (string[])["n0", "n1", "n2"])
        {
            var directory = Directory.CreateDirectory(Path.Combine(_host.DataRoot, node));
            File.WriteAllText(Path.Combine(directory.FullName, "log"), "records");
        }

        return With(fault) with { Level = Durability.Fsync };
    }

    private void After(string phase, int millis, Action act) => _view.Began += name =>
    {
        if (name == phase)
        {
            _ = Task.Delay(TimeSpan.FromMilliseconds(millis), _time)
                .ContinueWith(_ => act(), TaskScheduler.Default);
        }
    };

    private (Summary Summary, RunDirectory DirectoryPath) Run(RunRequest options)
    {
        var result = _time.Run(() => RunExecutor.MakeAsync(options, _view, _ => _host, _ctrlC.Token));
        TestContext.Current.TestOutputHelper?.WriteLine(result.Text);
        return (result.Summary, RunDirectory.Open(result.DirectoryPath));
    }

    private sealed class PhaseView : IRunView
    {
        public event Action<string>? Began;

        public List<string> Phases { get; } = [];

        public List<LiveStatus> Statuses { get; } = [];

        public void Phase(string name)
        {
            Phases.Add(name);
            Began?.Invoke(name);
        }

        public void Status(LiveStatus status) => Statuses.Add(status);

        public void FaultEvent(double seconds, string text)
        {
        }

        public void Note(string text)
        {
        }

        public void Done(string summary, string? path, string? line = null)
        {
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
