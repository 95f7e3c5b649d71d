using CsCheck;
using Testbed.Checker;
using Testbed.Harness.Runs.DataSets;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Tests.Unit.Results;

/// <summary>Checks histories whose keys are shared with writers that they do not contain.</summary>
public sealed class DataSetHistoryTests
{
    private const uint Loader = 1, Other = 2, Own = 3;

    private static readonly SharedRecords Shared = new(1, Own, new Dictionary<uint, long> { [Loader] = 2 });
    private static readonly HistoryLimits OnDisk = new() { OperationsInMemory = 0, Parts = 1, SegmentLength = 2 };

    [Theory]
    [InlineData("r1.1 w3.1 r3.1", VerdictKind.Valid)]
    [InlineData("r1.1 w3.1 r2.1 w3.2 r2.2", VerdictKind.Valid)]
    [InlineData("w3.1 r1.3", VerdictKind.Valid)]
    [InlineData("w3.1 r1.2", VerdictKind.Invalid)]
    [InlineData("r2.1 w3.1 r2.1", VerdictKind.Invalid)]
    [InlineData("r2.1 r1.1", VerdictKind.Invalid)]
    [InlineData("r1.1 r1.2", VerdictKind.Invalid)]
    [InlineData("w3.1 w3.2 r3.1", VerdictKind.Invalid)]
    [InlineData("r3.1", VerdictKind.Invalid)]
    [InlineData("r0.0", VerdictKind.Invalid)]
    public void A_settled_value_precedes_the_run_and_any_other_foreign_value_may_arrive_once(
        string steps, VerdictKind expected)
    {
        var history = steps.Split(' ').Select((step, i) => new HistoryOperation(
            0, step[0] == 'r' ? HistoryKind.Read : HistoryKind.Write, 0,
            ValueIdentity.Compose((uint)(step[1] - '0'), (ulong)(step[3] - '0')), 2 * i, (2 * i) + 1, Outcome.Ok));

        foreach (var limits in (HistoryLimits[])[HistoryLimits.Default, OnDisk])
        {
            var check = HistoryCheck.Run(history, limits: limits, dataSet: Shared);
            Assert.Equal(expected, check.Verdict);
            Assert.Equal(steps.Split(' ').Length, check.Result.Counts.Operations);
            Assert.Equal(steps == "r0.0" ? 1 : steps.Count(c => c == 'w'), check.Result.Counts.AcknowledgedWrites);
            Assert.Equal(0, check.Result.Counts.IndefiniteWrites);
        }
    }

    [Fact]
    public void One_runs_part_of_a_history_breaks_no_guarantee_that_the_whole_history_keeps()
    {
        var lag = Gen.Frequency((9, Gen.Const(0)), (1, Gen.Int[1, 3]));
        Gen.Select(Gen.Int[0, 5], Gen.Int[0, 15], lag).Array[1, 25].Sample(steps =>
        {
            var all = Simulate(steps);
            var own = all.FindAll(one => one.Kind == HistoryKind.Read || !Shared.IsForeign(one.Value));
            var whole = HistoryCheck.Run(all).Result;
            var part = HistoryCheck.Run(own, dataSet: Shared).Result;

            Assert.True(part.Verdict <= whole.Verdict);
            Assert.True(part.Breaches.MaxAgeNanos <= whole.Breaches.MaxAgeNanos);
            Assert.All(Enum.GetValues<Promise>(), promise =>
                Assert.True(part.Breaches.Count(promise) == 0 || whole.Breaches.Count(promise) > 0));
            Assert.Equal(
                part.Verdict, HistoryCheck.Run(own.Select(one => one), limits: OnDisk, dataSet: Shared).Result.Verdict);
        }, iter: 2000, threads: 1);
    }

    [Fact]
    public void A_runs_writes_are_settled_before_and_after_those_with_an_unknown_outcome()
    {
        Outcome[] outcomes = [Outcome.Ok, Outcome.Failed, Outcome.Unknown, Outcome.Ok];
        var writes = outcomes.Select((outcome, i) => new HistoryOperation(
            i, HistoryKind.Write, i, ValueIdentity.Compose(Own, (ulong)i + 1), i, i, outcome));

        Assert.Equal(new OwnWrites(Settled: 2, InsertsEnd: 4, SettledFrom: 4), OwnWrites.Of(writes, records: 3));
    }

    /// <summary>Returns the history of a register whose reads may lag by some versions. It ends with a read.</summary>
    private static List<HistoryOperation> Simulate((int Kind, int Spread, int Lag)[] steps)
    {
        List<HistoryOperation> all = [];
        List<ulong> versions = [0];
        Write(Loader, -20, -19, Outcome.Ok);
        Write(Loader, -10, -9, Outcome.Ok);
        long now = 20;
        foreach (var (kind, spread, lag) in steps)
        {
            now += 10;
            switch (kind)
            {
                case 0:
                    Write(Loader, -30, -29, Outcome.Unknown);
                    break;
                case 1 or 2:
                    Write(kind == 1 ? Other : Own, now - spread, now + spread, Outcome.Ok);
                    break;
                default:
                    Read(now - spread, now + spread, lag);
                    break;
            }
        }

        Read(now + 20, now + 21, steps[0].Lag);
        return all;

        void Write(uint writer, long from, long to, Outcome outcome)
        {
            versions.Add(ValueIdentity.Compose(writer, (ulong)versions.Count));
            var process = writer == Own ? all.Count % 4 : all.Count + 4;
            all.Add(new HistoryOperation(process, HistoryKind.Write, 0, versions[^1], from, to, outcome));
        }

        void Read(long from, long to, int lag) => all.Add(new HistoryOperation(
            all.Count % 4, HistoryKind.Read, 0, versions[Math.Max(0, versions.Count - 1 - lag)], from, to, Outcome.Ok));
    }
}
