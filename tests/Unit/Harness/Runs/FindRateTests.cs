using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Series;
using Testbed.Harness.Series.Searching;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Runs;

/// <summary>A search for the highest rate, with runs of a cluster whose capacity is known.</summary>
public sealed class FindRateTests : IDisposable
{
    private const double Highest = 2500;
    private readonly ScratchDirectory _temporary = new();
    private readonly StringWriter _said = new() { NewLine = "\n" };
    private readonly List<RunRequest> _made = [];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string[] Said => _said.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private TestRun Options => new()
    {
        RatePerSecond = 1000, ResultsRoot = _temporary.FullPath,
        Thresholds = new Thresholds { Limits = [Threshold.Of("reads.p99", "<", 10_000, "10ms")] },
    };

    public void Dispose() => _temporary.Dispose();

    [Fact]
    public async Task The_highest_rate_is_found_and_kept_as_csv_text_picture_and_page()
    {
        Assert.Equal(ExitCodes.Ok, await FindAsync());

        const string answer = "2,480/s is the highest rate that meets reads.p99 < 10ms; 2,590/s does not";
        Assert.Equal(answer, Said[0]);
        var directory = Said[1];
        Assert.Equal(["find-rate.csv", "find-rate.png", "find-rate.txt", "index.html"],
            Directory.EnumerateFiles(directory).Select(f => Path.GetFileName(f)).Order(StringComparer.Ordinal));
        var rows = CsvRows.Read<RateRow>(Path.Combine(directory, "find-rate.csv"));
        Assert.Equal(_made.Select(run => run.RatePerSecond!.Value).Order(), rows.Select(row => row.RatePerS));
        Assert.All(rows, row => Assert.Equal(
            row.RatePerS <= Highest ? ("met", 2_000.0) : ("missed", 50_000), (row.Result, row.LatencyP99Us!.Value)));
        Assert.StartsWith(answer, await File.ReadAllTextAsync(Path.Combine(directory, "find-rate.txt"), Cancel),
            StringComparison.Ordinal);
        var page = await File.ReadAllTextAsync(Path.Combine(directory, "index.html"), Cancel);
        Assert.Contains("meets reads.p99 &lt; 10ms", page, StringComparison.Ordinal);
        Assert.Contains("harness find-rate --rate 1000 --limit ", page, StringComparison.Ordinal);
        Assert.All(_made, run => Assert.Equal(Path.Combine(directory, "runs"), run.Output.ResultsRoot));
        Assert.Equal(_made.Count, _made.Select(run => run.Seed).Distinct().Count());
    }

    [Fact]
    public async Task A_search_that_loses_its_running_store_reports_the_rates_so_far()
    {
        Assert.Equal(ExitCodes.Void, await FindAsync(run => _made.Count < 3 ? run : throw new AttachException("n0 is down")));

        Assert.StartsWith("stopped early because n0 is down", Said[0], StringComparison.Ordinal);
        Assert.Equal(2, CsvRows.Read<RateRow>(Path.Combine(Said[1], "find-rate.csv")).Count);
    }

    [Fact]
    public async Task A_rate_that_the_load_generator_cannot_offer_is_too_high()
    {
        Assert.Equal(ExitCodes.Ok, await FindAsync(run => run.ExitCode == ExitCodes.Ok ? run : run with
        {
            Verdict = VerdictKind.Void, ExitCode = ExitCodes.Void, Causes = [new Cause(CauseKind.LoadLate, "")],
        }));
        Wording.Hold(Said[0]);
        Assert.Contains(
            CsvRows.Read<RateRow>(Path.Combine(Said[1], "find-rate.csv")), row => row.Result == "overloaded");
    }

    [Theory]
    [InlineData(CauseKind.NodeEnded, ExitCodes.Void)]
    [InlineData(CauseKind.OutOfMemory, ExitCodes.Void)]
    [InlineData(CauseKind.ClientFailed, ExitCodes.Void)]
    [InlineData(CauseKind.KeysUnanswered, ExitCodes.Void)]
    [InlineData(CauseKind.FaultHadNoEffect, ExitCodes.Ok)]
    public async Task A_store_that_fails_at_a_high_rate_is_not_merely_overloaded(CauseKind other, int exitCode)
    {
        Cause[] causes = [new(CauseKind.LoadShed, ""), new(other, "")];

        Assert.Equal(exitCode, await FindAsync(run => run.ExitCode == ExitCodes.Ok ? run : run.WithCauses(causes)));
    }

    [Fact]
    public async Task A_run_that_misses_since_it_was_disturbed_is_made_again_and_does_not_count()
    {
        Assert.Equal(ExitCodes.Ok, await FindAsync(run => _made.Count != 2 ? run : run with
        {
            ExitCode = ExitCodes.Missed, Disturbance = new(2, 1.5, 0, [new(0, 1_000_000_000, 1.5, 0)]),
        }));

        Assert.Equal((2000, _made[1].Seed), (_made[2].RatePerSecond!.Value, _made[2].Seed));
        var rows = CsvRows.Read<RateRow>(Path.Combine(Said[1], "find-rate.csv"));
        Assert.Equal(_made.Count - 1, rows.Count);
        Assert.DoesNotContain(rows, row => row.Run == "r2");
    }

    [Fact]
    public async Task Where_no_rate_keeps_the_limits_the_exit_code_is_that_of_a_missed_limit()
    {
        Assert.Equal(ExitCodes.Missed, await FindAsync(run => run with { ExitCode = ExitCodes.Missed }));
        Wording.Hold(Said[0]);
    }

    [Fact]
    public async Task A_search_on_a_machine_that_gets_ever_faster_ends_undecided_with_what_it_has()
    {
        Assert.Equal(ExitCodes.Undecided, await FindAsync(run => run with
        {
            ExitCode = _made[^1].RatePerSecond <= 1000 * Math.Pow(1.02, _made.Count)
                ? ExitCodes.Ok : ExitCodes.Missed,
        }));
        Assert.Equal(40, _made.Count);
        Wording.Hold(Said[0]);
    }

    [Fact]
    public async Task Wrong_answers_end_the_search_at_once_and_runs_that_prove_nothing_after_some()
    {
        Assert.Equal(ExitCodes.Invalid, await FindAsync(run => _made.Count == 1 ? run : run with
        {
            Verdict = VerdictKind.Invalid, VerdictReason = "a stale read", ExitCode = ExitCodes.Invalid,
        }));
        Assert.Equal(2, _made.Count);
        Wording.Hold(Said[0]);

        _made.Clear();
        _said.GetStringBuilder().Clear();
        Assert.Equal(ExitCodes.Void, await FindAsync(run => run with
        {
            Verdict = VerdictKind.Void, VerdictReason = "the cluster did not start",
            ExitCode = ExitCodes.Void,
            Causes = [new Cause(CauseKind.PortTaken, "")],
        }));
        Assert.Equal(3, _made.Count);
        Wording.Hold(Said);
    }

    [Fact]
    public async Task What_so_many_runs_found_is_said_even_where_no_report_can_be_written()
    {
        await Assert.ThrowsAsync<ResultsException>(() => FindAsync(run =>
        {
            Directory.CreateDirectory(Path.Combine(_made[0].Output.ResultsRoot, "..", "find-rate.csv", "in the way"));
            return run;
        }));
        Wording.Hold(Said);
    }

    [Fact]
    public void A_limit_that_names_no_phase_holds_while_all_is_well_and_while_nodes_are_down()
    {
        var options = Options with
        {
            Thresholds = new Thresholds
            {
                Limits =
                [
                    .. Options.Resolve().Thresholds.Limits, Threshold.Of("stored_per_byte", "<", 2, "2"),
                    Threshold.Of("writes.max", "<", 1_000_000, "1s in fault") with { Phase = PhaseNames.Fault },
                ],
            },
        };
        string[] Limits(int kill) =>
        [
            .. SearchedRun.LimitsOf(options with { Faults = new FaultRequest { Kill = kill } })
                .Select(limit => $"{limit.Text}, {limit.Phase}"),
        ];
        string[] others = ["stored_per_byte < 2, measured", "writes.max < 1s in fault, fault"];
        Assert.Equal(["reads.p99 < 10ms, measured", .. others], Limits(kill: 0));
        Assert.Equal(
            ["reads.p99 < 10ms in steady, steady", "reads.p99 < 10ms in degraded, degraded", .. others],
            Limits(kill: 1));
    }

    [Theory]
    [InlineData("compare-and-set", ExitCodes.Void)]
    [InlineData("read", ExitCodes.Ok)]
    public async Task An_operation_without_success_is_overload_only_if_it_has_ever_succeeded(string name, int exitCode)
    {
        Assert.Equal(exitCode, await FindAsync(run => _made.Count > 1 ? run : run with
        {
            Verdict = VerdictKind.Void,
            ExitCode = ExitCodes.Void,
            Causes = [new Cause(CauseKind.NeverSucceeded, "") { Operation = name }],
            Operations = [run.Operations[0] with { Phase = PhaseNames.WarmUp }],
        }));

        Assert.Equal(exitCode == ExitCodes.Void, _made.Count == 1);
    }

    private Task<int> FindAsync(Func<Summary, Summary>? change = null) =>
        FindRateExecutor.ExecuteAsync(Options, new SeriesHost(PlainView.Quiet(_said), Cancel)
        {
            MakeRun = (run, _, _) => Task.FromResult(Make(run, change ?? (summary => summary))),
        });

    private FinishedRun Make(RunRequest run, Func<Summary, Summary> change)
    {
        _made.Add(run);
        var micros = run.RatePerSecond <= Highest ? 2_000 : 50_000;
        var reads = new OperationSummary("measured", "read", 100, 0, 0, 0, 0, 0, 100, micros, micros, micros, micros,
            micros, micros, micros, 0, micros, micros, micros, micros, micros);
        var summary = change(ThresholdCheck.Judge(
            Sample.Summary($"r{_made.Count}", complete: true) with { Limits = [], Operations = [reads] },
            run.Thresholds.All));
        var data = new RunData { Manifest = Sample.Manifest(summary.RunId), Summary = summary };
        var directory = Path.Combine(run.Output.ResultsRoot, summary.RunId);
        Directory.CreateDirectory(directory);
        return new FinishedRun(directory, summary, "", "", data);
    }
}
