using Testbed.Operations;
using Testbed.Reports.Text;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Reports;

public sealed class RequestTextTests
{
    private const long Milli = 1_000_000;

    [Fact]
    public void Shed_operations_are_the_clients_and_neither_attempts_nor_an_outage_nor_a_wait_for_a_connection()
    {
        using var run = new RecordedRun();
        var worker = run.Recorder.CreateWorker();
        run.Recorder.SetPhase(PhaseNames.Steady, 0);
        for (var i = 0; i < 200; i++)
        {
            var served = RecordedRun.Operation(OperationType.Update, Outcome.Ok, i * 10 * Milli, 2 * Milli);
            worker.Record(served with { Sent = new SendCounts(2, 1, 0) });
            worker.Record(served with
            {
                Outcome = Outcome.Failed, EndedInQueue = true, WasShed = true, QueuedNanos = Milli, Retries = 2,
                Sent = new SendCounts(0, 0, 3),
            });
        }

        var metrics = run.Recorder.Finish(2000 * Milli);
        var summary = WithCounter(ClientCounterNames.Refused) with { Operations = metrics.Operations };

        Assert.Equal((200, 0, null), (metrics.Operations[^1].Attempts, metrics.Outages?.Count, metrics.PoolWait));
        Assert.Equal(
            ["400 sent for 400 operations, including 200 resends; 600 never left the client"], RequestText.Lines(summary));
        var overrun = summary with { Operations = [.. metrics.Operations.Select(each => each with { Shed = 50 })] };
        Assert.Contains(
            "450 operations, including 200 resends; 50 shed before an attempt; 600 never",
            Assert.Single(RequestText.Lines(overrun)), StringComparison.Ordinal);
        Assert.StartsWith("The client shed 50", RequestText.Shedding(summary), StringComparison.Ordinal);
    }

    [Fact]
    public void A_comparison_names_the_policies_of_its_clients_only_if_they_differ()
    {
        var shedding = WithCounter(ClientCounterNames.Refused);

        Assert.Empty(RequestText.Policies([("raft", shedding), ("ecc", shedding)]));
        Assert.Equal(
            ["The clients differ in an overload: that of raft sheds load; that of etcd keeps sending."],
            RequestText.Policies([("raft", shedding), ("etcd", WithCounter("resends"))]));
        Assert.EndsWith(
            "that of mine is a program with its own rules.",
            RequestText.Policies([("raft", shedding), ("mine", WithCounter(ClientCounterNames.ClassCalls))]).Single(),
            StringComparison.Ordinal);
    }

    private static Summary WithCounter(string name) =>
        new FakeRun().Build().Summary with { ClientCounters = new Dictionary<string, long> { [name] = 0 } };
}
