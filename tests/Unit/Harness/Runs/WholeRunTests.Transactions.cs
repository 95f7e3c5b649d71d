using Testbed.Checker;
using Testbed.Client;
using Testbed.Evaluation;
using Testbed.Harness;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Tests.Unit.Runs;

public sealed partial class WholeRunTests
{
    private static readonly Promises Strict = Promises.Nothing.With(Promise.StrictSerializable);

    private readonly Dictionary<string, long[]> _lists = [];

    private TestRun Appends => Options with
    {
        Spec = Options.Spec.With(Flags.Promises, Strict), Workload = "append", Records = 5, DurationNanos = 4 * Second,
    };

    [Fact]
    public void An_abort_is_an_answer_with_a_latency_but_no_goodput()
    {
        // All of the second measured second is aborted.
        var count = 0;
        _store.Transact = operation => ++count is > 201 and <= 301 ? Outcome.Aborted : Commit(operation);
        var (summary, directory) = Run(Appends);
        var measured = summary.Operations.Where(o => o.Phase == PhaseNames.Measured).ToList();

        Assert.Equal((VerdictKind.Valid, ExitCodes.Ok, true), Ending(summary));
        Assert.Equal(0.25, summary.AbortRate);
        Assert.Equal(0.25, ThresholdMetrics.Find("aborted")!.Of(summary, PhaseNames.Measured).Value);
        Assert.Equal(75, measured.Sum(o => o.GoodputPerSecond), 0.01);
        Assert.All(measured, o => Assert.InRange(LatencyPoint.P99.Of(o), 1000, 3100));
        Assert.All(summary.Downtime!, down => Assert.Equal(0, down.EitherNs));
        Assert.Equal(100, directory.ReadWindows().Where(row => row.Outcome == "aborted").Sum(row => row.Count));
        Assert.Equal(0, summary.ReadBack!.UnansweredKeys);
        Assert.InRange(summary.ReadBack.AnsweredKeys, _lists.Count, 2 * _lists.Count);
    }

    [Theory]
    [InlineData(Outcome.Unknown, true, VerdictKind.Valid)]
    [InlineData(Outcome.Unknown, false, VerdictKind.Valid)]
    [InlineData(Outcome.Aborted, true, VerdictKind.Invalid)]
    [InlineData(Outcome.Ok, false, VerdictKind.Invalid)]
    public void What_a_store_says_of_a_commit_is_held_against_it_now_and_later(
        Outcome said, bool isDone, VerdictKind verdict)
    {
        var count = 0;
        _store.Transact = operation => operation.IsRead || ++count % 50 != 0 ? Commit(operation)
            : Commit(operation, isDone ? _lists : new(_lists), said);
        var (summary, directory) = Run(Appends);

        Assert.Equal(verdict, summary.Verdict);
        Assert.Equal(verdict, HistoryCheck.Run(
            HistoryReader.Read(directory.HistoryPath), cancel: TestContext.Current.CancellationToken).Verdict);
    }

    [Fact]
    public void A_store_that_aborts_every_append_proves_nothing()
    {
        _store.Transact = operation => operation.IsRead ? Commit(operation) : Outcome.Aborted;

        Assert.Equal(VerdictKind.Void, Run(Appends).Summary.Verdict);
    }

    [Fact]
    public void What_does_not_go_with_transactions_is_refused_before_a_run()
    {
        var etcd = RunSpec.Empty.With(Flags.Strategy, KnownSystems.Of("etcd")).With(Flags.Workload, "append");
        INamedOption Blamed(RunSpec spec) =>
            Assert.Throws<UsageException>(() => RunResolver.Resolve(spec, new(".", ".", 1))).About[0];

        Assert.Equal(Isolation.StrictSerializable, RunResolver.Resolve(etcd, new(".", ".", 1)).Store.Promises.Isolation);
        Assert.Equal(Flags.Workload, Blamed(etcd.With(Flags.Strategy, KnownSystems.Of("raft"))));
        Assert.Equal(Flags.Workload, Blamed(etcd.With(Flags.Promises, Promises.Nothing)));
        Assert.Equal(Flags.Promises, Blamed(etcd.With(Flags.Promises, Promises.Linearizable)));
        Assert.Equal(Flags.Promises, Blamed(etcd.With(Flags.Promises, Strict).With(Flags.Workload, "a")));
        Assert.Equal(Flags.Generators, Blamed(etcd.With(Flags.Generators, 2)));
        Assert.Equal(Flags.FailFast, Blamed(etcd.With(Flags.FailFast, true)));
    }

    private Outcome Commit(KvOperation operation) => Commit(operation, _lists, Outcome.Ok);

    private static Outcome Commit(KvOperation operation, Dictionary<string, long[]> lists, Outcome said)
    {
        var steps = operation.Steps.ToArray();
        foreach (ref var step in steps.AsSpan())
        {
            var list = lists.GetValueOrDefault(step.Name, []);
            if (step.Appended is { } value)
            {
                lists[step.Name] = [.. list, value];
            }
            else
            {
                step = step with { Found = list };
            }
        }

        operation.Steps = steps;
        return said;
    }
}
