using Testbed.Checker;
using Testbed.Client;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Machine.Usage;
using Testbed.Operations;
using Testbed.Reports.Charts;
using Testbed.Results;

namespace Testbed.Tests.Unit.Runs;

public sealed partial class WholeRunTests
{
    [Fact]
    public void A_cache_that_comes_back_empty_is_valid_and_is_filled_again()
    {
        var options = AsCache() with
        {
            Records = 300, RatePerSecond = 500, FailFast = true,
            Faults = new FaultRequest { Faults = ["kill:n0@1s for 500ms"] },
        };
        After(PhaseNames.Fault, 100, _store.Data.Records.Clear);
        var (summary, directory) = Run(options);

        Assert.Equal((VerdictKind.Valid, ExitCodes.Ok, true), Ending(summary));
        Assert.InRange(Assert.Single(summary.Cache!.Recoveries).WarmAfterNs!.Value, 2 * Second, 7 * Second);
        Assert.Equal(summary.Cache.HitRatio, ThresholdMetrics.Find("hit_ratio")!.Of(summary, PhaseNames.Measured).Value);
        var timeline = TimelineChart.Build(new RunAnalysis(RunData.Load(directory.FullPath)));
        Assert.Null(Assert.Single(timeline.Panels, panel => panel.Title == "Hit ratio").Empty);

        // The final read fills nothing.
        Assert.All(_store.Data.Submitted.TakeLast(300), request => Assert.Equal(RequestKind.Get, request.Kind));
    }

    [Theory]
    [InlineData(RequestKind.Delete)]
    [InlineData(RequestKind.Put)]
    public void A_cache_that_keeps_a_deleted_or_overwritten_value_is_invalid(RequestKind ignored)
    {
        After(PhaseNames.Steady, 0, () => _store.Data.Script = asked => asked.Kind == ignored ? Outcome.Ok : null);
        var summary = Run(AsCache()).Summary;

        Assert.Equal((VerdictKind.Invalid, Promise.Cache), (summary.Verdict, summary.Causes[0].Promise));
        Assert.NotNull(summary.Check.Counterexample);
    }

    [Fact]
    public void A_cache_without_hits_is_not_judged_and_a_refused_fill_is_still_a_miss()
    {
        var puts = 0;
        _store.Data.Script = asked => asked.Kind switch
        {
            RequestKind.Get => Outcome.NotFound,
            RequestKind.Put when ++puts % 2 == 0 => Outcome.Failed,
            _ => null,
        };
        var summary = Run(AsCache()).Summary;

        Assert.Equal((VerdictKind.Unknown, CauseKind.PromiseNotJudged), (summary.Verdict, summary.Causes[0].Kind));
        var reads = summary.Operations.Single(row => row is { Phase: PhaseNames.Measured, Operation: "read" });
        Assert.Equal((0, reads.Offered), (summary.Cache!.Hits, summary.Cache.Misses));
        var updates = summary.Operations.Single(row => row is { Phase: PhaseNames.Measured, Operation: "update" });
        Assert.InRange(updates.Failed, reads.Offered * 4 / 10, reads.Offered * 6 / 10);
    }

    [Fact]
    public void Fills_count_as_updates_whether_they_fail_or_not_and_add_no_goodput()
    {
        var puts = 0;
        _store.Data.Script = asked => asked.Kind switch
        {
            RequestKind.Get => Outcome.NotFound,
            RequestKind.Put when ++puts % 10 == 0 => Outcome.Failed,
            _ => null,
        };
        var summary = Run(AsCache() with { RatePerSecond = 500 }).Summary;

        var measured = summary.Operations.Where(row => row.Phase == PhaseNames.Measured).ToList();
        var updates = measured.Single(row => row.Operation == "update");
        Assert.Equal(0.1, (double)updates.Failed / updates.Offered, tolerance: 0.01);
        Assert.InRange(measured.Sum(row => row.GoodputPerSecond), 450, 550);
    }

    [Fact]
    public void The_replicas_of_a_cache_may_have_evicted_different_keys()
    {
        _store.ReplicaScript = (node, read) => node == 1 && read.Key.Span[^1] % 2 == 0 ? Outcome.NotFound : null;
        var summary = Run(AsCache()).Summary;

        Assert.Equal((VerdictKind.Valid, ReplicaState.Equal), (summary.Verdict, summary.Replicas!.State));
    }

    private TestRun AsCache()
    {
        _store.Promises = Promises.Nothing.With(Promise.Cache);
        return Options with { Workload = "cache" };
    }
}
