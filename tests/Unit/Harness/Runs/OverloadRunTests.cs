using Testbed.Client;
using Testbed.Evaluation;
using Testbed.Harness.Runs;
using Testbed.Operations;
using Testbed.Reports.Documents;
using Testbed.Reports.Runs;
using Testbed.Results;

namespace Testbed.Tests.Unit.Runs;

/// <summary>
/// Whole runs against a server that handles 200 requests per second in their order, also after they have timed out.
/// It drops a request if a second of work is waiting.
/// </summary>
[Slow]
public sealed class OverloadRunTests : IDisposable
{
    private const int ServiceMillis = 5;
    private const int TimeoutMillis = 200;
    private const string Spike = "--rate=100 for 4s then 600 for 2s then 100 for 10s";

    private readonly List<MemoryRun> _runs = [];

    public void Dispose() => _runs.ForEach(run => run.Dispose());

    [Fact]
    public void Each_stage_has_its_own_figures_and_the_overload_is_a_result()
    {
        var run = Run(1, Spike, "--arrival=constant");

        var stages = run.Summary.Stages!;
        Assert.Equal((VerdictKind.Valid, 16_000_000_000), (run.Summary.Verdict, run.Summary.MeasuredNs));
        Assert.All(stages, stage => Assert.Equal(1, stage.OfferedPerSecond / stage.PlannedPerSecond, 0.005));
        Assert.Equal([100, 600, 100], stages.Select(stage => stage.PlannedPerSecond));
        Assert.Equal((StageLimits.None, 0), (stages[0].LimitedBy, stages[0].Failed));
        Assert.InRange(stages[0].OfferedP99Us!.Value, 5000, 7000);
        Assert.Equal((StageLimits.Store, null), (stages[1].LimitedBy, stages[1].OfferedP50Us));
        Assert.Equal(stages, CsvRows.Read<StageRow>(RunDirectory.Open(run.DirectoryPath).StagesPath));
        Assert.Matches(@"^VALID  Goodput was \d\d/s of 600/s in the spike, and the store recovered within [12]\.\d+ s after it\.", run.Text);
        Assert.InRange(ScreenSummary.Of(run.Run, 80).Count(letter => letter == '\n'), 10, ScreenSummary.MaxLines);
        Assert.Contains("Offered load and goodput", HtmlWriter.Write(RunDocument.Of(run.Run)), StringComparison.Ordinal);
    }

    [Fact]
    public void Recovery_is_distinguished_from_an_overload_that_retries_keep_alive()
    {
        for (var seed = 1ul; seed <= 20; seed++)
        {
            // Four attempts at each of 100 operations per second are twice the capacity.
            var retries = seed % 2 == 0;
            var run = Run(seed, Spike, retries ? "--retries=3" : "--retries=0", "--limit=recovery < 5s");

            var spike = Assert.Single(run.Summary.Spikes!);
            Assert.Equal(
                (seed, VerdictKind.Valid, true, retries, retries ? 1 : 0),
                (seed, run.Summary.Verdict, spike.IsMeasured, spike.RecoveryNs is null, run.Summary.ExitCode));
            if (retries)
            {
                Assert.Matches(@"in the spike, and had not recovered 10\.0 s later: operations succeeded at \d+/s instead of \d+/s\. Retries kept the load at [34]\d\d/s\.", run.Text);
            }
        }
    }

    [Fact]
    public void A_run_that_ends_too_soon_does_not_judge_the_recovery()
    {
        var run = Run(1, "--rate=100 for 4s then 600 for 2s then 100 for 4s", "--limit=recovery < 5s");

        Assert.False(Assert.Single(run.Summary.Spikes!).IsMeasured);
        Assert.Contains("To measure the recovery", run.Text, StringComparison.Ordinal);
        Assert.Contains("not measured", Assert.Single(run.Summary.Limits).Found, StringComparison.Ordinal);
    }

    [Fact]
    public void A_store_that_was_behind_before_the_spike_has_not_recovered()
    {
        var run = Run(1, "--rate=220 for 3s then 600 for 1s then 220 for 8s");

        Assert.Null(Assert.Single(run.Summary.Spikes!).RecoveryNs);
        Assert.Contains("behind from the start", run.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_store_can_recover_at_a_lower_rate_than_before() =>
        Assert.NotNull(Run(1, "--rate=100 for 4s then 600 for 2s then 50 for 10s").Summary.Spikes![0].RecoveryNs);

    [Fact]
    public void A_ramp_finds_the_capacity()
    {
        var run = Run(1, "--rate=20..420", "--duration=20s", "--arrival=constant");

        var steps = new StageSteps(run.Summary);
        Assert.Equal((VerdictKind.Valid, 20), (run.Summary.Verdict, steps.All.Count));
        Assert.InRange(steps.LastKeptUp!.PlannedPerSecond, 190, 210);
        Assert.Matches(@"^VALID  The store kept up with (190|210)/s, and fell behind at 2[13]0/s; goodput peaked at (19\d|200)/s\.", run.Text);
        Assert.Contains(RunDocument.Charts(new RunAnalysis(run.Run)), chart => chart.Name == "ramp");
        Assert.Contains("Latency of the answered operations", HtmlWriter.Write(RunDocument.Of(run.Run)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_fault_is_not_reported_as_the_capacity()
    {
        var memory = Create();
        Serve(memory, () => memory.Host.IsServing(0) ? ServiceMillis : 4 * ServiceMillis, () => false);

        var run = memory.Make(
            1, "--rate=40 for 3s then 100 for 3s", "--timeout=200ms", "--fault=kill:n0@3s for 2500ms");

        Assert.False(run.Summary.Stages![1].KeptUp);
        Assert.DoesNotContain("fell behind", run.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, PhaseNames.Recovered)]
    [InlineData(3, PhaseNames.Recovery)]
    public void No_phase_is_called_recovered_while_goodput_is_down(int retries, string lastPhase)
    {
        // While n0 is down, every request takes four times as long. Every tenth request is always answered at once.
        var memory = Create();
        var count = 0;
        Serve(memory, () => memory.Host.IsServing(0) ? ServiceMillis : 4 * ServiceMillis, () => ++count % 10 == 0);

        var run = memory.Make(1, "--rate=100", "--duration=20s", "--timeout=200ms", "--fault=kill:n0@4s for 3s",
            $"--retries={retries}", "--limit=time_to_recover < 10s");

        Assert.Equal(lastPhase, run.Summary.Phases[^2].Name);
        Assert.Equal(retries > 0 ? 1 : 0, run.Summary.ExitCode);
        Assert.Equal(retries > 0, run.Text.Contains("after the fault, and had not recovered", StringComparison.Ordinal));
    }

    [Fact]
    public void A_fault_that_blocks_every_stage_is_no_overload()
    {
        var memory = Create();
        memory.Store.Millis = _ => 20;
        memory.Store.Data.Script = _ => memory.Host.IsServing(0) ? null : Outcome.Unknown;

        var run = memory.Make(1, "--rate=20 for 2s then 40 for 2s", "--fault=pause:n0@0s");

        Assert.Equal(VerdictKind.Void, run.Summary.Verdict);
        Assert.Contains(run.Summary.Causes, cause => cause.Kind == CauseKind.NeverSucceeded);
    }

    [Fact]
    public void The_backlog_of_an_early_successor_is_not_taken_for_its_distance()
    {
        var memory = Create();
        double? killedAt = null;
        memory.Store.Millis = _ =>
        {
            killedAt ??= memory.Host.IsServing(0) ? null : memory.Millis;
            memory.Store.Data.Node = killedAt is null ? 0 : 1;
            return (int)Math.Max(1, killedAt + 1000 - memory.Millis ?? 0);
        };

        var run = memory.Make(1, "--rate=100", "--duration=4s", "--timeout=5s", "--fault=kill:n0@500ms for 2s");

        Assert.InRange(Assert.Single(run.Summary.Outages!).LengthNs, 800_000_000, 1_200_000_000);
    }

    private static void Serve(MemoryRun run, Func<int> serviceMillis, Func<bool> skipsQueue)
    {
        double busyUntil = 0;
        HashSet<KvOperation> timedOut = [];
        run.Store.Millis = operation =>
        {
            if (skipsQueue())
            {
                return 1;
            }

            var wait = Math.Max(0, busyUntil - run.Millis) + serviceMillis();
            busyUntil = wait <= 1000 ? run.Millis + wait : busyUntil;
            if (wait > TimeoutMillis)
            {
                timedOut.Add(operation);
            }

            return (int)Math.Ceiling(Math.Min(wait, TimeoutMillis));
        };
        run.Store.Data.Script = operation => timedOut.Remove(operation) ? Outcome.Unknown : null;
    }

    private MemoryRun Create()
    {
        _runs.Add(new MemoryRun());
        return _runs[^1];
    }

    private FinishedRun Run(ulong seed, params string[] options)
    {
        var run = Create();
        Serve(run, () => ServiceMillis, () => false);
        return run.Make(seed, ["--timeout=200ms", .. options]);
    }
}
