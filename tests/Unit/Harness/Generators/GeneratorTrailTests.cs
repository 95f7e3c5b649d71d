using CsCheck;
using Testbed.Checker;
using Testbed.Harness.Load;
using Testbed.Harness.Load.Generators;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Generators;

public sealed class GeneratorTrailTests
{
    private const int Generators = 3;

    [Fact]
    public void Events_arrive_as_they_were_sent() =>
        Gen.Select(Gen.Int, Gen.Long, Gen.ULong, Gen.OneOf<string?>(null, "no quorum", "größer"), Gen.Bool)
            .Array[0, 50].Sample(drawn =>
            {
                var sent = new List<object>();
                var batch = new EventBatch();
                foreach (var (process, nanos, value, reason, isDegraded) in drawn)
                {
                    var e = new HistoryEvent(
                        process, HistoryEventType.Info, HistoryKind.Delete, nanos, value, nanos / 2)
                    {
                        Expected = ~value, Session = isDegraded ? process & int.MaxValue : null,
                        Node = reason is null ? null : (byte)reason.Length, IsCorrupt = process % 2 == 0,
                    };
                    var operation = new CompletedOperation
                    {
                        Type = OperationType.Scan, Outcome = Outcome.Unknown, IntendedNanos = nanos,
                        StartNanos = nanos / 2, EndNanos = nanos / 3, Degraded = isDegraded, IsFill = nanos % 2 == 0,
                        Reason = reason, Node = e.Node,
                    };
                    batch.Add(e);
                    batch.Add(operation);
                    sent.AddRange([e, operation]);
                }

                var taken = new Kept();
                EventBatch.Read(batch.Written.Span, taken);
                Assert.Equal(sent.OrderBy(each => each is CompletedOperation), taken.All);
            });

    [Fact]
    public void A_scan_arrives_with_its_records()
    {
        var scan = new ScanResult(5, [new(3, 4), ScanRecord.Foreign]);
        var failed = new HistoryEvent(1, HistoryEventType.Fail, HistoryKind.Scan, 2, 0, 9);
        var batch = new EventBatch();
        batch.Add(failed with { Type = HistoryEventType.Ok, Scan = scan });
        batch.Add(failed);

        var taken = new Kept();
        EventBatch.Read(batch.Written.Span, taken);
        var arrived = Assert.IsType<HistoryEvent>(taken.All[0]).Scan!;
        Assert.Equal(scan.Limit, arrived.Limit);
        Assert.Equal(scan.Records, arrived.Records);
        Assert.Equal(failed, taken.All[1]);
    }

    [Fact]
    public void Of_a_long_reason_as_much_arrives_as_there_is_room_for()
    {
        var batch = new EventBatch();
        var operation = new CompletedOperation
        {
            Type = OperationType.Read, Outcome = Outcome.Failed, IntendedNanos = 1, StartNanos = 2,
            EndNanos = 3, Reason = new string('ö', 200),
        };
        batch.Add(operation);

        var taken = new Kept();
        EventBatch.Read(batch.Written.Span, taken);
        var arrived = Assert.IsType<CompletedOperation>(Assert.Single(taken.All));
        Assert.Equal(operation with { Reason = new string('ö', 127) }, arrived);
    }

    [Fact]
    public void What_a_lost_generator_had_begun_is_unknown_and_a_write_it_did_not_tell_of_is_known_again()
    {
        var trail = new GeneratorTrail(1, Generators);
        ulong Value(long sequence) => RecordValue.Identity(GeneratorTrail.WriterOf(1), sequence);
        trail.Follow(new HistoryEvent(0, HistoryEventType.Invoke, HistoryKind.Write, 4, Value(1), 10));
        trail.Follow(new HistoryEvent(0, HistoryEventType.Ok, HistoryKind.Write, 4, Value(1), 20));
        trail.Follow(new HistoryEvent(0, HistoryEventType.Invoke, HistoryKind.Write, 4, Value(2), 30));
        trail.Follow(new HistoryEvent(1, HistoryEventType.Invoke, HistoryKind.Read, 7, 0, 40));
        Assert.Null(trail.Untold(4, Value(3)));

        var left = trail.Lose();

        Assert.Equal([Outcome.Failed, Outcome.Unknown], left.Select(o => o.Outcome).Order());
        Assert.Null(trail.Untold(4, Value(2)));
        Assert.Null(trail.Untold(4, RecordValue.Identity(GeneratorTrail.WriterOf(2), 3)));
        var write = Assert.NotNull(trail.Untold(4, Value(3)));
        Assert.Equal(
            new HistoryEvent(
                write.Process, HistoryEventType.Invoke, HistoryKind.Write, 4, Value(3), 40), write);
        Assert.Null(trail.Untold(4, Value(3)));
    }

    [Fact]
    public void A_record_that_a_lost_generator_may_have_deleted_without_telling_is_no_lost_write()
    {
        var (deletes, writes) = (new GeneratorTrail(1, Generators), new GeneratorTrail(1, Generators));
        deletes.Follow(new HistoryEvent(0, HistoryEventType.Invoke, HistoryKind.Delete, 4, 0, 10));
        writes.Follow(new HistoryEvent(0, HistoryEventType.Invoke, HistoryKind.Write, 4, 1, 10));
        Assert.Null(deletes.Untold(7, 0));

        deletes.Lose();
        writes.Lose();

        var delete = Assert.NotNull(deletes.Untold(7, 0));
        Assert.Equal(
            new HistoryEvent(delete.Process, HistoryEventType.Invoke, HistoryKind.Delete, 7, 0, 10), delete);
        Assert.Null(deletes.Untold(8, 0));
        Assert.Null(writes.Untold(7, 0));

        HistoryOperation[] history =
        [
            new(0, HistoryKind.Write, 7, 5, 1, 2, Outcome.Ok),
            new(delete.Process, HistoryKind.Delete, 7, 0, delete.TimeNanos, 90, Outcome.Unknown),
            new(4, HistoryKind.Read, 7, 0, 80, 90, Outcome.Ok),
        ];
        Assert.Equal(VerdictKind.Valid, HistoryCheck.Run(history).Verdict);
    }

    [Fact]
    public void No_two_processes_of_a_run_have_one_number()
    {
        var numbers = Enumerable.Range(0, 100).SelectMany(process => Enumerable.Range(0, Generators)
            .Select(generator => new GeneratorTrail(generator, Generators).Follow(
                new HistoryEvent(process, HistoryEventType.Invoke, HistoryKind.Read, 0, 0, 0)).Process)
            .Append(GeneratorTrail.OfHarness(process, Generators))).ToList();

        Assert.Equal(Enumerable.Range(0, 100 * (Generators + 1)), numbers.Order());
        Assert.Equal(100, numbers.Count(number => GeneratorTrail.IsOfHarness(number, Generators)));
    }

    private sealed class Kept : IOperationSink
    {
        public List<object> All { get; } = [];

        public void Take(ReadOnlySpan<HistoryEvent> events, ReadOnlySpan<CompletedOperation> operations) =>
            All.AddRange([.. events, .. operations]);
    }
}
