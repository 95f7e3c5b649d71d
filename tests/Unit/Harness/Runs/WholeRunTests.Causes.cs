using System.Text;
using CsCheck;
using Testbed.Checker;
using Testbed.Client;
using Testbed.Evaluation;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Usage;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Tests.Unit.Runs;

public sealed partial class WholeRunTests
{
    private const int Replicas = 5;

    private static readonly Promises Durable = Promises.Nothing.With(Promise.NoLostWrites);

    /// <summary>Each has a key or node of its own, so that none undoes another.</summary>
    public enum Damage
    {
        LostWrite,
        UnreadableKey,
        WrongReplica,
        ReplicaFailsOnOneKey,
        ReadsAreForwarded,
        NodeStaysDown,
        NodeCrashes,
        NodeIsKilledFromOutside,
        UpdatesFail,
    }

    [Theory]
    [InlineData(Damage.LostWrite, CauseKind.PromiseBroken, "INVALID")]
    [InlineData(Damage.UnreadableKey, CauseKind.KeysUnanswered, "UNKNOWN")]
    [InlineData(Damage.WrongReplica, CauseKind.PromiseBroken, "INVALID")]
    [InlineData(Damage.ReplicaFailsOnOneKey, CauseKind.PromiseNotJudged, "UNKNOWN")]
    [InlineData(Damage.ReadsAreForwarded, CauseKind.PartlyJudged, "VALID, PARTLY JUDGED")]
    [InlineData(Damage.NodeStaysDown, CauseKind.PartlyJudged, "VALID, PARTLY JUDGED")]
    [InlineData(Damage.NodeCrashes, CauseKind.Crashed, "INVALID, CRASHED")]
    [InlineData(Damage.NodeIsKilledFromOutside, CauseKind.NodeKilled, "VOID")]
    [InlineData(Damage.UpdatesFail, CauseKind.NeverSucceeded, "VOID")]
    public void Each_kind_of_damage_has_its_cause_in_the_stored_summary(Damage damage, CauseKind cause, string word)
    {
        var summary = RunWith(Durable.With(Promise.Converges), [damage]);

        Assert.Equal((cause, word), (summary.Causes[0].Kind, RunStatus.Of(summary).Word));
    }

    [Theory]
    [InlineData(Damage.LostWrite, Damage.UnreadableKey, Promise.NoLostWrites)]
    [InlineData(Damage.WrongReplica, Damage.ReplicaFailsOnOneKey, Promise.Converges)]
    public void A_key_that_gives_errors_does_not_hide_wrong_answers(Damage wrong, Damage error, Promise promise)
    {
        var cause = RunWith(Promises.Nothing.With(promise), [wrong, error]).Causes[0];

        Assert.Equal((CauseKind.PromiseBroken, promise), (cause.Kind, cause.Promise));
    }

    [Fact]
    public void Nothing_drops_out_of_a_verdict_and_more_damage_never_makes_it_better()
    {
        const ulong seed = 51;
        TestContext.Current.TestOutputHelper?.WriteLine($"seed {seed}");
        var promises = Gen.Enum<Promise>().Array[0, 4].Select(
            made => made.Aggregate(Promises.Nothing, (all, promise) => all.With(promise, Second)));
        var cases = Gen.Select(promises, Gen.Shuffle(Enum.GetValues<Damage>(), 3));
        var random = new PCG(1, seed);
        for (var sample = 0; sample < 12; sample++)
        {
            var (made, damages) = cases.Generate(random, null, out _);
            var gravity = 0;
            for (var count = 0; count <= damages.Length; count++)
            {
                using var fresh = new WholeRunTests();
                var summary = fresh.RunWith(made, damages[..count]);

                AssertAllIsJudged(summary, made);
                Assert.True(Gravity(summary) >= gravity, $"{made}: {string.Join(", ", damages[..count])}");
                gravity = Gravity(summary);
            }
        }
    }

    [Fact]
    public void A_run_that_never_starts_judges_no_promise_fault_or_replica()
    {
        _host.StartTime = TimeSpan.MaxValue;
        var summary = RunWith(Promises.Linearizable, []);

        AssertAllIsJudged(summary, Promises.Linearizable);
        Assert.Equal(CauseKind.ClusterDidNotStart, summary.Causes[0].Kind);
        Assert.All(summary.Judgements, judgement => Assert.Equal(JudgedResult.NotJudged, judgement.Result));
    }

    [Fact]
    public void A_linearizable_store_promises_what_that_implies()
    {
        var promised = Run(Options).Summary.Promises.Where(each => each.IsPromised).Select(each => each.Promise);

        Assert.Equal(Enum.GetValues<Promise>().TakeWhile(promise => promise != Promise.Converges), promised);
    }

    [Fact]
    public void A_promise_that_was_asked_for_and_not_judged_leaves_the_run_undecided()
    {
        var (summary, _) = Run(Options with { Spec = Options.Spec.WithOption("--promises", "converges") });

        Assert.Equal((VerdictKind.Unknown, ExitCodes.Undecided, true), Ending(summary));
    }

    [Theory]
    [InlineData(Promise.NoLostWrites, VerdictKind.Invalid)]
    [InlineData(Promise.Linearizable, VerdictKind.Invalid)]
    [InlineData(Promise.MonotonicReads, VerdictKind.Found)]
    public void Committed_appends_that_are_gone_break_the_promise_to_lose_no_writes(Promise made, VerdictKind verdict)
    {
        _store.Promises = Promises.Nothing.With(Promise.Serializable).With(made);
        _store.Transact = operation => operation is { IsRead: false, Steps.Count: 1 } ? Outcome.Ok : Commit(operation);

        var (summary, _) = Run(Options with { Workload = "append", Records = 5, DurationNanos = 2 * Second });

        Assert.Equal(verdict, summary.Verdict);
        Assert.Contains($" {summary.LostWrites} acknowledged writes", summary.VerdictReason, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_kind_of_cause_has_a_row_in_the_table_of_verdicts() => Assert.All(
        Enum.GetValues<CauseKind>(), kind => Assert.True(Enum.IsDefined(VerdictTable.VerdictOf(new Cause(kind, "")))));

    [Fact]
    public void Every_kind_of_cause_says_whose_it_is() =>
        Assert.All(Enum.GetValues<CauseKind>(), kind => Assert.True(Enum.IsDefined(BlameTable.Of(kind))));

    [Theory]
    [InlineData(null, 1, ExitCodes.Ok)]
    [InlineData(null, 1000, ExitCodes.Missed)]
    [InlineData("converges", 1, ExitCodes.Undecided)]
    [InlineData("converges", 1000, ExitCodes.Missed)]
    [InlineData("converges, read-your-writes", 1, ExitCodes.Invalid)]
    public void Lagging_replicas_without_local_reads_leave_thresholds_and_other_promises_judged(
        string? asked, double minGoodput, int exitCode)
    {
        _store.Promises = Promises.Nothing.With(Promise.Converges);
        _store.MayForward = true;
        _store.ReplicaScript = (_, _) => null;
        After(PhaseNames.WarmUp, 500, () => _store.Data.Script = each => each.IsRead ? Outcome.NotFound : null);
        After(PhaseNames.WarmUp, 900, () => _store.Data.Script = null);

        var (summary, _) = Run(Options with
        {
            Spec = asked is null ? Options.Spec : Options.Spec.WithOption("--promises", asked),
            Thresholds = new() { MinGoodput = minGoodput }, Records = 5, DurationNanos = Second,
        });

        Assert.Equal(exitCode, summary.ExitCode);
        Assert.Equal(exitCode == ExitCodes.Invalid, Assert.Single(summary.Limits).IsMet is null);
        Assert.Contains(summary.Causes, cause => cause.Promise == Promise.Converges);
    }

    private static void AssertAllIsJudged(Summary summary, Promises made)
    {
        var names = summary.Judgements.ToLookup(each => each.Subject, each => each.Name);

        // These runs have no scans, so they do not list the promise about scans.
        var listed = made.All.Except([Promise.LinearizableScans]);
        Assert.All(listed, promise => Assert.Contains(PromiseText.Of(promise), names[JudgedSubject.Promise]));
        Assert.Single(names[JudgedSubject.Fault]);
        Assert.Equal(Replicas, names[JudgedSubject.Replica].Count());
        Assert.All(summary.Judgements, each => Assert.Equal(each.Result == JudgedResult.Held, each.Because == ""));
        Assert.Equal(summary.Causes.Count == 0, RunStatus.Of(summary).Look == Look.Good);
        if (summary.Promises.Any(each => each is { IsPromised: true, Held: not true }))
        {
            Assert.NotEqual(Look.Good, RunStatus.Of(summary).Look);
        }
    }

    /// <summary>UNKNOWN and VOID both say that there is no result.</summary>
    private static int Gravity(Summary summary) => summary.Verdict switch
    {
        VerdictKind.Valid => RunStatus.Of(summary).Look == Look.Good ? 0 : 1,
        VerdictKind.Found => 2,
        VerdictKind.Invalid => 4,
        _ => 3,
    };

    private Summary RunWith(Promises promises, Damage[] damages)
    {
        // The keys, once the load is over.
        string[] keys = [];
        int PlaceOf(KvOperation operation) => Array.IndexOf(keys, Encoding.ASCII.GetString(operation.Key.Span));
        void Inflict(Damage damage, string phase, int millis, Action act)
        {
            if (damages.Contains(damage))
            {
                After(phase, millis, act);
            }
        }

        var puts = 0;
        _store.Promises = promises;
        _store.MayForward = damages.Contains(Damage.ReadsAreForwarded);
        _store.Data.Script = operation => operation.Kind switch
        {
            RequestKind.Put when damages.Contains(Damage.UpdatesFail) && ++puts > Records => Outcome.Failed,
            RequestKind.Get when damages.Contains(Damage.UnreadableKey) && PlaceOf(operation) == 1 => Outcome.Failed,
            _ => null,
        };
        _store.ReplicaScript = (node, operation) => (node, PlaceOf(operation)) switch
        {
            (2, 2) when damages.Contains(Damage.WrongReplica) => Outcome.NotFound,
            (2, 3) when damages.Contains(Damage.ReplicaFailsOnOneKey) => Outcome.Failed,
            _ => null,
        };
        After(PhaseNames.Drain, 100, () => keys = [.. _store.Data.Records.Keys]);
        Inflict(Damage.LostWrite, PhaseNames.Drain, 200, () => _store.Data.Records.Remove(keys[0]));
        Inflict(Damage.NodeStaysDown, PhaseNames.Fault, 1, () => _host.FailingLaunches = int.MaxValue);
        Inflict(Damage.NodeCrashes, PhaseNames.Fault, 100, () => _host.Crash(3));
        Inflict(Damage.NodeIsKilledFromOutside, PhaseNames.Fault, 100, () => _host.Crash(4, NodeEnd.Killed));
        var options = With("kill:n1@200ms for 200ms") with
        {
            Nodes = Replicas, WarmupNanos = 0, DurationNanos = Second,
        };
        return Run(options).DirectoryPath.ReadSummary()!;
    }
}
