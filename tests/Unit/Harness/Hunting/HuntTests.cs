using Testbed.Checker;
using Testbed.Client;
using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Series;
using Testbed.Harness.Series.Doctor;
using Testbed.Harness.Series.Hunting;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Tests.Unit.Clusters;
using Testbed.Tests.Unit.Results;
using Testbed.Tests.Unit.Runs;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Hunting;

/// <summary>What a hunt makes of verdicts. Each is put on a tiny run in virtual time.</summary>
[Slow]
public sealed class HuntTests : IDisposable
{
    private readonly ScratchDirectory _results = new();
    private readonly CancellationTokenSource _ctrlC = new();
    private readonly StringWriter _out = new() { NewLine = "\n" };
    private readonly List<RunRequest> _runs = [];
    private readonly VirtualClock _time = new();
    private RunSpec _spec = RunSpec.Empty.With(HuntOptions.Only, [FaultKinds.Kill], null);
    private int? _hangingRun;
    private int? _failedFault;
    private string _log = "ready";
    private bool _hasCrashed;
    private bool _losesWrites;

    private string Hunt => Assert.Single(Directory.GetDirectories(_results.FullPath));

    private RunContext Context => new("/", _results.FullPath, 7) { Os = HostOs.Linux };

    public void Dispose()
    {
        _ctrlC.Dispose();
        _out.Dispose();
        _results.Dispose();
    }

    [Fact]
    public async Task A_store_whose_first_run_stays_void_is_given_up_and_has_not_passed()
    {
        Assert.Equal(ExitCodes.Void, await HuntAsync(_ => CauseKind.LoadLate));

        Assert.Equal([null, 200, 100], _runs.Select(run => run.RatePerSecond));
        Assert.Equal([0, 3, 6], _runs.Select(run => run.Load.WarmupNanos / 1_000_000_000));
        Assert.Equal(3, RunDirectory.List(Path.Combine(Hunt, RunSeries.VoidDirectory)).Count);
    }

    [Fact]
    public async Task A_void_run_does_not_count_and_only_it_is_left_after_Ctrl_C()
    {
        var exitCode = await HuntAsync(_ => _runs.Count switch
        {
            2 => CauseKind.LoadLate,
            4 => CtrlC(),
            _ => null,
        });

        Assert.Equal(ExitCodes.Interrupted, exitCode);
        Assert.Single(RunDirectory.List(Path.Combine(Hunt, RunSeries.VoidDirectory)));
        Assert.Matches("tried +2 runs", File.ReadAllText(Path.Combine(Hunt, "summary.txt")));
    }

    [Fact]
    public async Task A_finding_is_shrunk_and_counted_anew_without_void_runs()
    {
        var exitCode = await HuntAsync(run => !run.CompileFaults().Faults.Any(fault => fault.Kind == FaultKinds.Kill)
            ? null : _runs.Count % 2 == 0 ? CauseKind.LoadLate : CauseKind.Crashed);

        Assert.Equal(ExitCodes.Invalid, exitCode);
        Assert.Single(_runs[^1].CompileFaults().Faults);
        Assert.Contains("in 2 of 2 repeats", _out.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Ctrl_C_keeps_a_finding_that_was_not_repeated_yet()
    {
        Assert.Equal(ExitCodes.Invalid, await HuntAsync(_ => _runs.Count == 1 ? CauseKind.Crashed : CtrlC()));

        Assert.Contains("not repeated", File.ReadAllText(Path.Combine(Hunt, "finding", "README.md")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Ctrl_C_makes_no_finding_of_a_failure_that_needs_a_repeat()
    {
        var exitCode = await HuntAsync(_ => _runs.Count == 1 ? CauseKind.RefusedToStart : CtrlC());

        Assert.Equal(ExitCodes.Interrupted, exitCode);
        Assert.False(Directory.Exists(Path.Combine(Hunt, "finding")));
    }

    [Theory]
    [InlineData(Promise.Converges, true, false, false)]
    [InlineData(Promise.Converges, true, true, true)]
    [InlineData(Promise.Converges, false, false, true)]
    [InlineData(Promise.NoLostWrites, true, false, true)]
    public void On_a_disturbed_machine_only_replicas_that_stand_still_confirm_that_they_differ(
        Promise broken, bool isDisturbed, bool stoodStill, bool confirms)
    {
        var run = Sample.Summary("r", complete: true) with
        {
            Replicas = new(ReplicaState.Differ) { StoodStill = stoodStill },
            Disturbance = new(2, 0, 0, isDisturbed ? [new(0, 1_000_000_000, 1.6, 0)] : []),
        };

        Assert.Equal(confirms, Suspects.Confirms(run, new Cause(CauseKind.PromiseBroken, "") { Promise = broken }));
    }

    [Fact]
    public void A_finding_is_on_disk_before_its_repeat_and_a_repeat_that_hangs_ends_at_the_deadline()
    {
        _hangingRun = 2;

        var exitCode = _time.Run(async () =>
        {
            var hunt = HuntAsync(_ => CauseKind.Crashed);
            await Task.Delay(TimeSpan.FromMinutes(12.9) - _time.Elapsed, _time, _ctrlC.Token);
            Assert.False(hunt.IsCompleted);
            Assert.True(File.Exists(Path.Combine(Hunt, "finding", "README.md")));
            Assert.StartsWith("FINDING", File.ReadAllText(Path.Combine(Hunt, "summary.txt")), StringComparison.Ordinal);
            return await hunt;
        });

        Assert.Equal(ExitCodes.Invalid, exitCode);
        Assert.InRange(_time.Elapsed.TotalMinutes, 13, 14);
    }

    [Theory]
    [InlineData(CauseKind.KeysUnanswered, "no time was left to repeat")]
    [InlineData(null, "had not ended")]
    public void A_hunt_whose_deadline_cuts_off_a_run_or_a_needed_repeat_is_void(CauseKind? cause, string reason)
    {
        var exitCode = _time.Run(() => HuntAsync(run =>
        {
            if (!HasFaults(run))
            {
                return null;
            }

            _hangingRun = _runs.Count + 1;
            return cause;
        }));

        Assert.Equal(ExitCodes.Void, exitCode);
        Assert.Contains(reason, _out.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_hunt_is_void_even_if_the_run_that_its_deadline_interrupts_stops_in_time()
    {
        _spec = _spec.With(HuntOptions.ShrinkTime, 10_000_000_000, null);

        var exitCode = await HuntAsync(_ => _runs.Count == 4 ? CauseKind.Interrupted : null, minutes: 6);

        Assert.Equal(ExitCodes.Void, exitCode);
        Assert.Contains("had not ended", _out.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Keep_going_lists_each_distinct_finding_once_with_its_count()
    {
        _spec = _spec.With(HuntOptions.KeepGoing, true).With(HuntOptions.ShrinkTime, 150_000_000_000, null);

        var exitCode = await HuntAsync(
            run => HasFaults(run) ? CauseKind.KeysUnanswered : CauseKind.CorruptRead, minutes: 15);

        Assert.Equal(ExitCodes.Invalid, exitCode);
        Assert.Matches("(?s)findings +corrupt-values in 1 run, reproduced in 2 of 2.*no-answer in 4 runs", _out.ToString());
        Assert.Equal(["finding", "finding-2"], Directory.GetDirectories(Hunt, "find*").Select(Path.GetFileName).Order());
    }

    [Theory]
    [InlineData(null, ExitCodes.Ok)]
    [InlineData(CauseKind.Crashed, ExitCodes.Invalid)]
    public async Task A_known_finding_is_reported_and_only_a_new_one_fails_the_hunt(CauseKind? later, int exitCode)
    {
        _spec = _spec.With(HuntOptions.Known, [FindingName.Parse("corrupt-values"), FindingName.Parse("lost-writes")], null);

        Assert.Equal(exitCode, await HuntAsync(_ => _runs.Count <= 2 ? CauseKind.CorruptRead : later, minutes: 5));

        Assert.Matches("(?s)known +corrupt-values in 2 runs.*lost-writes was not seen", _out.ToString());
        Assert.True(File.Exists(Path.Combine(Hunt, "known", "README.md")));
    }

    [Theory]
    [InlineData("lost-writes", true, ExitCodes.Ok)]
    [InlineData("not-linearizable", true, ExitCodes.Ok)]
    [InlineData("lost-writes", false, ExitCodes.Invalid)]
    [InlineData("lost-writes/power-off", true, ExitCodes.Invalid)]
    public async Task Known_lost_writes_cover_broken_linearizability_only_if_a_write_was_lost(
        string known, bool losesWrites, int exitCode)
    {
        _spec = _spec.With(HuntOptions.Known, [FindingName.Parse(known)], null) with { Workload = "a" };
        _losesWrites = losesWrites;

        var actual = await HuntAsync(_ => CauseKind.PromiseBroken, minutes: 6);

        Assert.True(actual == exitCode, _out.ToString());
    }

    [Theory]
    [InlineData(3)]
    [InlineData(10)]
    public async Task A_hunt_that_did_not_finish_its_battery_is_void(int minutes)
    {
        _spec = _spec.With(HuntOptions.Only, [FaultKinds.Pause, FaultKinds.Kill], null);

        var exitCode = await HuntAsync(_ => _runs.Count is 3 or 4 ? CauseKind.LoadLate : null, minutes: minutes);

        Assert.Equal(ExitCodes.Void, exitCode);
        Assert.Matches("pause of a node: passed\n +kill of all nodes: not finished", _out.ToString());
    }

    [Fact]
    public async Task The_headline_says_if_most_runs_proved_nothing()
    {
        await HuntAsync(_ => _runs.Count is 1 or 3 ? null : CauseKind.LoadLate);

        Assert.Contains("NO FINDING  coverage is low because 4 of 6 runs", _out.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_run_whose_link_faults_were_bypassed_counts_with_its_other_faults_but_the_battery_stays_unfinished()
    {
        _spec = _spec.With(HuntOptions.Only, [FaultKinds.Kill, FaultKinds.Partition], null);
        _failedFault = 1;

        Assert.Equal(
            ExitCodes.Void, await HuntAsync(run => HasFaults(run) ? CauseKind.FaultNotAsPlanned : null, minutes: 6));

        Assert.Matches(@"(?s)faults +kill \(\d\).*untested +faults: partition", _out.ToString());
        Assert.Matches(@"VOID.*a\s+partition\s+of\s+a\s+node\s+could\s+not", _out.ToString().ReplaceLineEndings(" "));
    }

    [Theory]
    [InlineData(true, "0.15")]
    [InlineData(false, "0")]
    public void An_early_run_mixes_scans_with_the_writes_that_the_store_supports(bool canDelete, string deletes)
    {
        var limits = canDelete ? new StoreLimits() : new StoreLimits { Operations = { [OperationType.Delete] = "no" } };
        var options = new HuntOptions(RunSpec.Empty, Context).Within(limits);
        var order = new HuntOrder(options.Scope, 7);

        var trials = Enumerable.Range(0, 11).Select(_ => order.Next(new StoreKnowledge()));

        var run = options.RunOf(trials.First(trial => trial.Load == HuntLoad.Scans));
        Assert.Equal(deletes, run.Data.Properties["deleteproportion"]);
    }

    [Fact]
    public void Nothing_is_planned_that_failed_in_the_trial()
    {
        var limits = new StoreLimits
        {
            Faults = { [FaultKinds.Partition] = "no", [FaultKinds.PowerOff] = "no" },
            Operations = { [OperationType.Delete] = "no", [OperationType.Scan] = "no" },
            WhyNoLeader = "no", WhyOneWriter = "no",
        };
        var options = new HuntOptions(RunSpec.Empty, Context).Within(limits);
        var order = new HuntOrder(options.Scope, 7);

        var trials = Enumerable.Range(0, 12).Select(_ => order.Next(new StoreKnowledge())).ToList();

        Assert.DoesNotMatch("partition:|power-off|leader|follower", string.Concat(trials.SelectMany(trial => trial.Faults)));
        Assert.DoesNotContain("e", options.Scope.Choices.Workloads);
        Assert.Equal(1, options.RunOf(trials[0]).Load.Clients);
        Assert.Equal("0", options.RunOf(trials[0]).Data.Properties["deleteproportion"]);
    }

    [Theory]
    [InlineData("kill", true)]
    [InlineData("corrupt", false)]
    [InlineData("replace", false)]
    public void A_node_that_never_serves_again_is_suspect_unless_its_data_were_harmed(string fault, bool isSuspect)
    {
        var stop = new Reaction(ReactionKind.RefusedToStart, ["n0"], fault, "it runs, but is not ready");
        var run = Sample.Summary("r", complete: true) with { Causes = [stop.ToCause()], Reactions = [stop] };

        Assert.Equal(isSuspect, Suspects.In(run).Any());
    }

    [Theory]
    [InlineData(CauseKind.FaultNotAsPlanned)]
    [InlineData(CauseKind.CheckUndecided)]
    [InlineData(CauseKind.AllowedOutage)]
    public async Task A_hunt_in_which_no_run_with_a_fault_counted_is_void(CauseKind cause)
    {
        Assert.Equal(ExitCodes.Void, await HuntAsync(run => HasFaults(run) ? cause : null));
    }

    [Fact]
    public async Task A_store_that_answers_no_more_after_a_fault_is_a_finding_with_its_log()
    {
        _log = "the database file is damaged";

        Assert.Equal(ExitCodes.Invalid, await HuntAsync(run => HasFaults(run) ? CauseKind.KeysUnanswered : null));

        Assert.Contains(_log, _out.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_silence_that_no_repeat_shows_is_no_finding_but_is_told_and_kept()
    {
        var exitCode = await HuntAsync(_ => _runs.Count(HasFaults) == 1 ? CauseKind.KeysUnanswered : null);

        Assert.Equal(ExitCodes.Ok, exitCode);
        Assert.Matches("in doubt +no-answer in 1 run, reproduced in 0 of 2 repeats", _out.ToString());
        Assert.True(File.Exists(Path.Combine(Hunt, "unconfirmed", "README.md")));
    }

    [Fact]
    public async Task A_schedule_is_not_called_smallest_if_smaller_ones_proved_nothing()
    {
        await HuntAsync(run =>
        {
            if (HasFaults(run))
            {
                return CauseKind.Crashed;
            }

            return _runs.Exists(HasFaults) ? CauseKind.LoadLate : null;
        });

        Assert.Contains("fewer may suffice", _out.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_finding_says_what_was_reached_what_was_not_and_which_panics_the_logs_hold()
    {
        _log = "thread 'compaction' panicked at src/log.rs:12";

        Assert.Equal(ExitCodes.Ok, await HuntAsync(_ => null));

        var faults = _runs.Sum(run => run.CompileFaults().Faults.Count);
        Assert.Matches($"reached +{faults} faults", _out.ToString());
        Assert.Matches("never +a restart", _out.ToString());
        Assert.Matches("(?s)untested .*workloads: [^\n]*a,", _out.ToString());
        Assert.Matches($"in logs +n0: {_log}", _out.ToString());
        Assert.Single(RunDirectory.List(Path.Combine(Hunt, "runs")));
    }

    [Fact]
    public async Task With_several_jobs_every_run_that_began_is_judged_and_leaves_no_files()
    {
        Assert.Equal(ExitCodes.Ok, await HuntAsync(_ => null, jobs: 3));

        Assert.Matches($"tried +{_runs.Count} runs", _out.ToString());
        Assert.False(Directory.Exists(Path.Combine(Hunt, "runs")));
    }

    [Fact]
    public async Task A_value_of_a_setting_with_which_the_cluster_does_not_start_is_named_and_given_no_more()
    {
        await HuntAsync(run => HasSetting(run) ? CauseKind.ClusterDidNotStart : null, minutes: 20, nodes: 3);

        Assert.Single(_runs, HasSetting);
        Assert.Matches("(?s)skipped.*log-bytes=4096", _out.ToString());

        static bool HasSetting(RunRequest run) => run.Place.NamedSettings.GetValueOrDefault("log-bytes") == "4096";
    }

    [Fact]
    public async Task A_size_at_which_the_cluster_does_not_start_is_named_and_given_no_more()
    {
        await HuntAsync(run => run.Store.Nodes == 5 ? CauseKind.ClusterDidNotStart : null, minutes: 30);

        Assert.Single(_runs, run => run.Store.Nodes == 5);
        Assert.Matches("(?s)skipped.*5 nodes at fsync", _out.ToString());
    }

    [Fact]
    public void An_endless_line_of_a_log_is_cut_and_the_next_one_is_read()
    {
        var log = Path.Combine(_results.FullPath, "n0.log");
        File.WriteAllText(log, new string('x', 3 * LogFile.MaxLineLength) + "\r\npanic");

        Assert.Equal([LogFile.MaxLineLength, 5], LogFile.Lines(log).Select(line => line.Length));
    }

    private static bool HasFaults(RunRequest run) => run.CompileFaults().Faults.Count > 0;

    private FinishedRun TinyRun(string results, IRunView view)
    {
        var time = new VirtualClock();
        var host = new FakeHost(time);
        var store = new MemoryStore(host, time);
        if (_losesWrites)
        {
            // The loaded records must read back at first, or the run stops before it has a history.
            var puts = 0;
            store.Data.Script = request => request.Kind == RequestKind.Put && ++puts > 10 ? Outcome.Ok : null;
        }

        var tiny = new TestRun
        {
            Described = store, Time = time, Nodes = 1, Workload = "a", Records = 5, RatePerSecond = 400,
            WarmupNanos = 0, DurationNanos = 100_000_000, QuietNanos = 0, ResultsRoot = results, Report = false,
        };
        return time.Run(() => RunExecutor.MakeAsync(tiny, view, _ => host, CancellationToken.None));
    }

    private CauseKind CtrlC()
    {
        _ctrlC.Cancel();
        return CauseKind.Interrupted;
    }

    /// <summary>Six runs fit the budget. Those after a crash are quick, so that shrinking comes to its end.</summary>
    private async Task<int> HuntAsync(
        Func<RunRequest, CauseKind?> causeOf, int jobs = 1, int minutes = 10, int? nodes = null)
    {
        var spec = _spec.With(HuntOptions.Tries, 2, null)
            .With(HuntOptions.Jobs, jobs, null).With(HuntOptions.Budget, minutes * 60_000_000_000, null);
        if (nodes is { } size)
        {
            spec = spec with { Nodes = size, Durability = DurabilityLevel.Fsync };
        }

        await using var view = new PlainView(_out, TextWriter.Null);
        var host = new SeriesHost(view, _ctrlC.Token) { MakeRun = Make, Time = _time };
        return await HuntExecutor.ExecuteAsync(new HuntOptions(spec, Context), host);

        Task<FinishedRun> Make(RunRequest run, IRunView seen, CancellationToken cancel)
        {
            _runs.Add(run);
            if (_runs.Count == _hangingRun)
            {
                return new TaskCompletionSource<FinishedRun>().Task;
            }

            var cause = causeOf(run);
            _time.Advance(TimeSpan.FromSeconds(_hasCrashed ? 1 : 100));
            _hasCrashed |= cause == CauseKind.Crashed;
            var made = TinyRun(run.Output.ResultsRoot, seen);
            Promise? broken = cause == CauseKind.PromiseBroken ? Promise.Linearizable : null;
            Cause[] causes = cause is { } kind ? [new Cause(kind, "") { Fault = _failedFault, Promise = broken }] : [];
            var summary = made.Summary.WithCauses(causes) with
            {
                Faults = [.. run.CompileFaults().Faults.Select(Applied)],
            };
            var directory = RunDirectory.Open(made.DirectoryPath);
            directory.Write(summary);
            File.WriteAllText(directory.In("logs", "n0.log"), _log + "\n");
            return Task.FromResult(made with { Summary = summary, Run = made.Run with { Summary = summary } });
        }

        static FaultMetrics Applied(PlannedFault fault) =>
            new(fault.Id, fault.Kind.Name, $"n{fault.Id % 3}", 0, 1, null, null, null, null, null, null, 0);
    }
}
