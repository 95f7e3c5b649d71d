using Testbed.Harness.Load;
using Testbed.Harness.Load.Generators;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Load;

public sealed class RetryTests
{
    private const long Milli = 1_000_000;

    private static readonly LoadOptions Options = new()
    {
        Seed = 1, Shape = LoadShape.Of(1), Arrival = ArrivalKind.Constant, Retries = 2, BackoffNanos = 10 * Milli,
        Clients = 1,
    };

    [Theory]
    [InlineData(Outcome.Failed, Outcome.Ok, Outcome.Ok)]
    [InlineData(Outcome.Failed, Outcome.Failed, Outcome.Failed)]
    [InlineData(Outcome.Unknown, Outcome.Failed, Outcome.Unknown)]
    public void Attempts_are_one_operation_in_the_metrics_and_separate_writes_in_the_history(
        Outcome first, Outcome last, Outcome whole)
    {
        var bench = Writes(first, Outcome.Failed, last);
        bench.Begin(bench.Generator.CreateOpenPhase(2000 * Milli));

        bench.Pass(9 * Milli);
        Assert.Equal((1, 10 * Milli), (bench.Client.Submitted.Count, bench.Engine.NextRetryNanos));
        bench.Pass(Milli);
        bench.Pass(10 * Milli);

        var operation = Assert.Single(bench.Sink.Operations);
        Assert.Equal(
            (whole, 2, 0, 20 * Milli),
            (operation.Outcome, (int)operation.Retries, operation.IntendedNanos, operation.EndNanos));
        Assert.Equal(3, bench.Sink.Entries.Select(entry => entry.Value).Distinct().Count());
        Assert.Single(bench.Sink.Entries.Select(entry => entry.Key).Distinct());
        Assert.Equal(long.MaxValue, bench.Engine.NextRetryNanos);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_end_of_the_load_ends_a_backoff(bool isOpen)
    {
        var bench = Writes(Outcome.Failed);
        LoadPhase phase = isOpen
            ? bench.Generator.CreateOpenPhase(2000 * Milli) : bench.Generator.CreateClosedPhase(Milli);
        bench.Begin(phase);
        Assert.False(bench.Engine.IsQuiet());

        if (isOpen)
        {
            phase.Stop();
        }

        bench.Pass(2 * Milli);

        Assert.True(bench.Engine.IsQuiet());
        Assert.Equal((Outcome.Failed, 1), (Assert.Single(bench.Sink.Operations).Outcome, bench.Client.Submitted.Count));
    }

    // Each letter is an attempt: it timed out in the pool's Queue, was Shed, or Failed at the store after a resend.
    [Theory]
    [InlineData("QQQ", true, 20)]
    [InlineData("SSS", true, 20)]
    [InlineData("QSF", false, 20)]
    [InlineData("FQQ", false, 0)]
    [InlineData("SFS", false, 10)]
    public void An_operation_counts_against_the_store_only_from_its_first_attempt_that_was_sent(
        string attempts, bool isTheClients, int ownMillis)
    {
        var bench = Writes();
        var script = new Queue<char>(attempts);
        bench.Client.Script = request =>
        {
            var attempt = script.Dequeue();
            request.EndedInQueue = attempt == 'Q';
            request.WasShed = attempt == 'S';
            request.Sends = attempt == 'F' ? 2 : 0;
            return Outcome.Failed;
        };
        bench.Begin(bench.Generator.CreateOpenPhase(2000 * Milli));

        bench.Pass(10 * Milli);
        bench.Pass(10 * Milli);

        var operation = Assert.Single(bench.Sink.Operations);
        Assert.Equal((isTheClients, ownMillis * Milli), (operation.EndedInQueue, operation.QueuedNanos));
        Assert.Equal(isTheClients ? new SendCounts(0, 0, 3) : new SendCounts(2, 1, 2), operation.Sent);
    }

    [Fact]
    public void A_generator_reports_its_retries()
    {
        var sent = new CompletedOperation
        {
            Type = OperationType.Update, Outcome = Outcome.Failed, IntendedNanos = 1, StartNanos = 2, EndNanos = 3,
            Retries = 100, Reason = "busy", WasShed = true, Sent = new SendCounts(1000, 900, 1),
        };
        var (batch, sink) = (new EventBatch(), new RecordingSink());

        batch.Add(sent);
        EventBatch.Read(batch.Written.Span, sink);

        Assert.Equal([sent], sink.Operations);
    }

    private static Bench Writes(params Outcome[] outcomes)
    {
        var bench = new Bench("a", Options, "readproportion=0", "updateproportion=1", "writeallfields=true");
        var script = new Queue<Outcome>(outcomes);
        bench.Client.Script = _ => script.Dequeue();
        return bench;
    }
}
