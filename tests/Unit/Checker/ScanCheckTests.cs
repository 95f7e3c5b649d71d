using CsCheck;
using Testbed.Checker;
using Testbed.Evaluation;
using Testbed.Harness.Load.Workloads;
using Testbed.Harness.Runs.Measurements;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Checker;

public sealed class ScanCheckTests
{
    /// <summary>Byte order and numerical order differ on these keys.</summary>
    private static readonly long[] Keys = [1, 10, 2];
    private static readonly long[][] Collations = [Keys, [1, 2, 10]];

    [Fact]
    public void Scans_are_wrong_exactly_if_a_search_of_all_orders_finds_no_explanation()
    {
        var wrong = 0;
        Gen.ULong.Sample(seed =>
        {
            var random = SeededRandom.For(seed, 0);
            var log = Correct(random, 8).ConvertAll(each => random.Below(3) == 0 ? Damaged(each, random) : each);
            var scans = Check(Of(log)).Scans;

            var isWrong = !Collations.Any(order => IsExplained(log, order));
            Assert.Equal(isWrong, scans is { IsViolated: true });
            Assert.All(scans?.Counterexamples ?? [], example =>
                Assert.Contains(example.Violation.Operations, each => each.IsOfScan || each.Kind == HistoryKind.Scan));
            wrong += isWrong ? 1 : 0;
        }, iter: 5_000, threads: 1);
        Assert.InRange(wrong, 500, 4_500);
    }

    [Fact]
    public void A_correct_store_passes_in_memory_and_in_segments_on_disk() => Gen.ULong.Sample(seed =>
    {
        var history = Of(Correct(SeededRandom.For(seed, 0), 200));
        var tiny = new HistoryLimits { OperationsInMemory = 5, Parts = 2, SegmentLength = 8 };

        Assert.True(Held(history));
        Assert.True(Held(history with { Limits = tiny }));
    }, iter: 200, threads: 1);

    [Fact]
    public void A_stale_get_is_not_blamed_on_scans()
    {
        var get = new LoggedOperation(new HistoryOperation(2, HistoryKind.Read, 1, 0, 5, 6, Outcome.Ok));
        var history = Of([Write(1, 7), get, Scan(1, 1, new ScanRecord(1, 7))]);

        Assert.Equal((VerdictKind.Invalid, true), (Check(history).Verdict, Held(history)));
    }

    [Theory]
    [InlineData(4L, false)]
    [InlineData(5L, true)]
    [InlineData(null, null)]
    public void A_write_of_another_generator_may_be_missed_within_the_error_of_both_clocks(long? error, bool? held) =>
        Assert.Equal(held, Held(Of([Write(1, 7), Scan(1, 1)], generators: 2).WithClockError(error)));

    [Fact]
    public void A_scan_must_return_the_records_of_a_data_set_that_the_run_never_touched()
    {
        var set = new SharedRecords(3, Writer: 9, new Dictionary<uint, long> { [5] = 100 });
        ScanRecord Loaded(long key) => new(key, ValueIdentity.Compose(5, (ulong)key + 1));
        bool? With(params ScanRecord[] records) =>
            Held(Of([Write(3, ValueIdentity.Compose(9, 1)), Scan(0, 3, records)]) with { DataSet = set });

        Assert.True(With(Loaded(0), ScanRecord.Foreign, Loaded(1)));
        Assert.False(With(Loaded(0), ScanRecord.Foreign, Loaded(2)));
    }

    [Theory]
    [InlineData(10, 2, true, false)]
    [InlineData(10, 2, false, true)]
    [InlineData(2, 10, true, true)]
    public void A_scan_that_goes_on_into_another_prefix_has_passed_all_keys_only_in_byte_order(
        long first, long second, bool isOtherPrefix, bool held)
    {
        var foreign = isOtherPrefix ? ScanRecord.OtherPrefix : ScanRecord.Foreign;
        var scan = Scan(first, 3, new ScanRecord(first, 1), new ScanRecord(second, 2), foreign);

        Assert.Equal(held, Held(Of([Write(first, 1), Write(second, 2), Write(300, 3), scan])));
    }

    [Fact]
    public void Scans_that_prove_nothing_are_not_judged()
    {
        var failed = new LoggedOperation(Scan(1, 1).Operation with { Outcome = Outcome.Failed });

        Assert.Null(Held(Of([Write(1, 7), failed])));
        Assert.Null(Held(Of([Write(1, 7), Scan(1, 1, ScanRecord.Foreign)])));
        Assert.Null(Held(Of([Write(1, 7), Scan(1, 1)]) with { AllowsMisses = true }));
        Assert.Null(Held(Of([Write(1, 7), Scan(1, 1, new ScanRecord(1, 7))]) with { Truncated = true }));
    }

    [Fact]
    public void The_history_before_a_fault_has_only_the_scans_that_had_ended()
    {
        var history = Of([Write(1, 7), Scan(1, 1)]);
        var check = Check(history);

        Assert.False(Check(check.Before(history, 11)).HasViolations);
        Assert.True(Check(check.Before(history, 12)).HasViolations);
    }

    private static LoggedOperation Write(long key, ulong value) =>
        new(new HistoryOperation(0, HistoryKind.Write, key, value, 0, 1, Outcome.Ok));

    private static LoggedOperation Scan(long start, int limit, params ScanRecord[] records) =>
        new(new HistoryOperation(1, HistoryKind.Scan, start, 0, 10, 11, Outcome.Ok), new ScanResult(limit, records));

    private static History Of(List<LoggedOperation> log, int generators = 0) =>
        new(log.Select(each => each.Operation).Where(each => each.Kind != HistoryKind.Scan).ToList(), false, 0)
        {
            Scans = new ScanHistory(new ScanSetup(OrderedKeys: true, ZeroPadding: 1, generators), log),
        };

    private static HistoryCheck Check(History history) =>
        HistoryCheck.Run(YcsbWorkload.WithKeyOrders(history), cancel: TestContext.Current.CancellationToken);

    private static bool? Held(History history) => new PromiseCheck(Check(history), Promises.Nothing, null, null)
        .Findings.Single(finding => finding.Promise == Promise.LinearizableScans).Held;

    /// <summary>Simulates a store whose scans read one key at each tick, while other operations go on.</summary>
    private static List<LoggedOperation> Correct(SeededRandom random, int length)
    {
        HistoryKind[] kinds =
            [HistoryKind.Write, HistoryKind.Write, HistoryKind.Delete, HistoryKind.Read, HistoryKind.Scan];
        var order = Collations[random.Below(2)];
        var states = new List<Dictionary<long, ulong>>();
        var operations = new List<HistoryOperation>();
        var state = new Dictionary<long, ulong>();
        for (var tick = 0; tick < length; tick++)
        {
            var kind = kinds[random.Below(kinds.Length)];
            var key = Keys[random.Below(Keys.Length)];
            var value = kind == HistoryKind.Write ? (ulong)tick + 1 : 0;
            var outcome = Outcome.Ok;
            if (kind is HistoryKind.Write or HistoryKind.Delete)
            {
                var isApplied = random.Below(5) > 0;
                state = isApplied ? new(state) { [key] = value } : state;
                outcome = isApplied ? Outcome.Ok : Outcome.Failed;
                outcome = random.Below(5) == 0 ? Outcome.Unknown : outcome;
            }

            states.Add(state);
            value = kind == HistoryKind.Read ? state.GetValueOrDefault(key) : value;
            operations.Add(new(tick, kind, key, value, tick - random.Below(3), tick + random.Below(3), outcome));
        }

        return [.. operations.OrderBy(each => each.CompleteNanos)
            .Select(each => new LoggedOperation(each, each.Kind == HistoryKind.Scan ? Answer(each) : null))];

        ScanResult Answer(HistoryOperation scan)
        {
            var records = new List<ScanRecord>();
            foreach (var (step, key) in order.SkipWhile(key => key != scan.Key).Index())
            {
                var tick = Math.Min(scan.Process + step, Math.Min((int)scan.CompleteNanos, length - 1));
                if (states[tick].GetValueOrDefault(key) is > 0 and var value)
                {
                    records.Add(new ScanRecord(key, value));
                }

                if (random.Below(6) == 0)
                {
                    records.Add(ScanRecord.Foreign);
                }
            }

            var limit = 1 + (int)random.Below(4);
            return new ScanResult(limit, [.. records.Take(limit)]);
        }
    }

    private static LoggedOperation Damaged(LoggedOperation logged, SeededRandom random)
    {
        if (logged.Scan is not { } scan)
        {
            return logged;
        }

        var records = scan.Records.Where(_ => random.Below(2) == 0).ToList();
        if (random.Below(2) == 0)
        {
            var added = new ScanRecord(Keys[random.Below(Keys.Length)], 1 + (ulong)random.Below(6));
            records.Insert((int)random.Below(records.Count + 1), added);
        }

        return logged with { Scan = scan with { Records = [.. records] } };
    }

    /// <summary>Applies the promise's definition. Shares no code with the checker.</summary>
    private static bool IsExplained(List<LoggedOperation> log, long[] order)
    {
        var all = log.Where(each => each.Scan is null).Select(each => each.Operation).ToList();
        var written = all.Where(each => each.Kind != HistoryKind.Read).Select(each => each.Key).ToHashSet();
        foreach (var (operation, scan) in log.Where(each => each.Scan is not null))
        {
            var returned = scan!.Records.Where(each => !each.IsForeign).Select(each => each.Key).ToList();
            var range = order.SkipWhile(key => key != operation.Key).ToList();
            if (scan.Records.Length > scan.Limit || !range.Where(returned.Contains).SequenceEqual(returned))
            {
                return false;
            }

            var covered = scan.Records.Length < scan.Limit ? range.Count : range.FindLastIndex(returned.Contains) + 1;
            all.AddRange(range.Take(covered).Select(key => operation with
            {
                Kind = HistoryKind.Read, Key = key, Value = scan.Records.FirstOrDefault(each => each.Key == key).Value,
            }));
        }

        return written.All(key => HasOrder(all.FindAll(each => each.Key == key && each.Outcome != Outcome.Failed), 0));
    }

    private static bool HasOrder(List<HistoryOperation> left, ulong value) =>
        left.TrueForAll(each => each.Outcome == Outcome.Unknown) || left.Exists(next =>
            !left.Exists(other => other.Outcome == Outcome.Ok && other.CompleteNanos < next.InvokeNanos)
            && (next.Kind != HistoryKind.Read || next.Value == value)
            && HasOrder(left.FindAll(other => other != next), next.Value));
}
