using Testbed.Checker;
using Testbed.Evaluation;
using Testbed.Harness;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options.Parts;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

public sealed class StalenessTests
{
    private const long Second = 1_000_000_000;

    private static readonly HistoryCheck Check = HistoryCheck.Run(
        LaggingReplica.History(0, 40 * Second, 20 * Second),
        phases: [new(PhaseNames.Steady, 0, 20 * Second), new(PhaseNames.Degraded, 20 * Second, 40 * Second)]);

    [Fact]
    public void A_lag_of_200_ms_is_measured_within_a_tenth_at_its_node_and_in_its_phase()
    {
        var stale = Check.Staleness.Where(row => row.StaleReads > 0).ToList();
        Assert.Equal(
            [("degraded", "all"), ("degraded", "n2"), ("measured", "all"), ("measured", "n2")],
            stale.Select(row => (row.Phase, row.Node)));
        Assert.All(stale, row =>
        {
            Assert.InRange(row.AgeMaxNs, LaggingReplica.LagNanos * 0.9, LaggingReplica.LagNanos);
            Assert.InRange(row.AgeP99Ns, LaggingReplica.LagNanos * 0.9, row.AgeMaxNs);
            Assert.InRange(row.AgeP50Ns, LaggingReplica.LagNanos * 0.4, LaggingReplica.LagNanos * 0.7);
        });

        // A key is written every 400 ms on average: 1 - exp(-0.5) of the time it was within the last 200 ms.
        Assert.InRange(stale[1].StaleShare, 0.33, 0.45);
        Assert.Equal(Check.Result.Counts.StaleReads, Check.Anomalies.Sum(window => window.StaleReads));
    }

    [Theory]
    [InlineData("staleness.max < 400ms", true)]
    [InlineData("staleness.p99 < 100ms", false)]
    [InlineData("staleness.max < 1ms in steady", true)]
    [InlineData("staleness.share < 1% in degraded", false)]
    public void Staleness_can_be_a_threshold(string text, bool isMet)
    {
        Assert.True(ThresholdText.TryParse(text, Suggestions.Hint, out var threshold, out var why), why);
        var summary = Results.Sample.Summary("r", complete: true) with { Staleness = Check.Staleness };
        Assert.Equal(isMet, threshold.Hold(summary).Finding.IsMet);
    }

    [Theory]
    [InlineData("Read_Your_Writes,\n STALENESS ≤ 0.5s", "read-your-writes, staleness <= 500ms")]
    [InlineData("converges, staleness<2s, linearizable, staleness<=1s", "linearizable, staleness <= 1s, converges")]
    [InlineData("nothing", "nothing")]
    public void Promises_are_read_as_people_write_them(string text, string plain) =>
        Assert.Equal(plain, PromiseText.Of(PromiseText.Parse(text, Suggestions.Hint)));

    [Fact]
    public Task What_is_no_promise_gets_one_line() => Verify(string.Join('\n',
        ((string[])["", "linearisable", "causal", "staleness", "staleness <= 5", "nothing, converges", "converges<1s"])
        .Select(text => Assert.Throws<FormatException>(() => PromiseText.Parse(text, Suggestions.Hint)).Message)));

    [Fact]
    public void The_library_takes_promises_and_gives_them_back()
    {
        var spec = new RunSpec(StoreSpec.Named("raft")) { Promises = ["converges", "staleness<=1s"] };
        Assert.Equal(["staleness <= 1s", "converges"], spec.Promises);
        Assert.Equal(Second, StoreSetup.Of(spec).Promises.MaxStalenessNanos);
        Assert.Throws<UsageException>(() => spec with { Promises = ["causal"] });
    }

    [Fact]
    public void Corrupt_reads_name_their_nodes()
    {
        var read = new HistoryOperation(1, HistoryKind.Read, 7, 0, 0, 1, Testbed.Operations.Outcome.Failed)
        {
            IsCorrupt = true, Node = 2,
        };
        var check = HistoryCheck.Run([read, read with { Process = 2 }, read with { Process = 3, Node = 0 }]);
        Assert.Equal([2, 0], check.WrongData.Select(wrong => wrong.Offending?.Node));
        Assert.Equal((VerdictKind.Invalid, 3), (check.Verdict, check.CorruptReads));
    }
}
