using Testbed.Checker;
using Testbed.Evaluation;
using Testbed.Harness.Clusters;
using Testbed.Harness.Series.Hunting;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Hunting;

public sealed class FindingNameTests
{
    [Theory]
    [InlineData("kill", "bye", "crash")]
    [InlineData("power-off", "bye", "crash/power-off")]
    [InlineData("kill", "panic: runtime error: index out of range [7]", "crash:index-out-of-range")]
    public void A_name_has_the_symptom_the_words_of_a_panic_and_the_fault_that_took_data(
        string fault, string lastLine, string name)
    {
        var stop = new Reaction(ReactionKind.Crashed, ["n1"], fault) { IsUnfair = true, LastLines = [lastLine] };
        var run = Sample.Summary("r", complete: true) with
        {
            Causes = [stop.ToCause(), new Cause(CauseKind.KeysUnanswered, "")], Reactions = [stop],
            Faults = [new(1, fault, "n1", 0, 1, null, null, null, null, null, null, 0)],
        };

        Assert.Equal(FindingName.Parse(name), FindingName.Of(Assert.Single(Suspects.Distinct(run)), run));
    }

    [Theory]
    [InlineData("thread 'main' (71) panicked at src/a.rs:4:9:\nbad checksum in /tmp/x/log\nnote: run with", "bad-checksum-in")]
    [InlineData("thread 'main' panicked at 'no root', src/a.rs:4:9", "no-root")]
    [InlineData("thread 'main' panicked at a.rs:4:9:\nassertion failed: len > 0", "assertion-failed-len")]
    [InlineData("panic: runtime error: index out of range [7] with length 3", "index-out-of-range")]
    [InlineData("panic: no root\n\ngoroutine 1 [running]:", "no-root")]
    [InlineData("fatal error: concurrent map writes", "concurrent-map-writes")]
    [InlineData("Exception in thread \"main\" java.io.IOException: no root\n\tat A.main(A.java:3)", "ioexception-no-root")]
    [InlineData("Unhandled exception. System.IO.IOException: no root\n   at A.Main()", "ioexception-no-root")]
    [InlineData("  File \"a.py\", line 3, in f\n    d[k]\n    ~^^^\nKeyError: 'abc'", "keyerror")]
    [InlineData("  File \"a.py\", line 3, in f\n    raise Corrupt(x)\ndb.Corrupt: no root", "corrupt-no-root")]
    [InlineData("    assert root, why\nAssertionError: no root", "assertionerror-no-root")]
    [InlineData("    assert has_root\n    ^^^^\nAssertionError", "assert-has-root")]
    [InlineData("terminate called after throwing an instance of 'std::logic_error'\n  what():  no root", "std-logic-error-no-root")]
    [InlineData("a: a.c:3: main: Assertion `root != NULL' failed.", "root-null")]
    [InlineData("==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x60", "heap-use-after-free")]
    [InlineData("# === ASSERTION FAILED ===\n# ==> db.c:12 'de != NULL' is not true", "de-null")]
    [InlineData("Error: handled\nTypeError: no root\n    at f (/a.js:1:7)\n\nNode.js v20.1.0", "typeerror-no-root")]
    public void A_crash_is_named_after_its_message_and_not_the_fixed_words_of_its_runtime(string log, string words) =>
        Assert.Equal(words, CrashWords.Of(LogTail.LastLinesOf(log)));

    [Theory]
    [InlineData("TypeError: no root", "crash:typeerror-no-root", true)]
    [InlineData("TypeError: no root", "crash", false)]
    [InlineData("TypeError: no root", "crash:typeerror-no-leaf", false)]
    [InlineData("thread 'main' panicked at a.rs:4:9:\nno root", "crash:no-root", true)]
    [InlineData("thread 'main' panicked at a.rs:4:9:\nno root", "crash:panicked-at", false)]
    [InlineData("thread 'main' panicked at a.rs:4:9:\nno root", "crash", false)]
    public void A_known_crash_is_matched_only_by_its_words(string log, string name, bool covers)
    {
        var stop = new Reaction(ReactionKind.Crashed, ["n1"], "kill") { IsUnfair = true, LastLines = log.Split('\n') };
        var run = Sample.Summary("r", complete: true) with { Reactions = [stop] };
        var known = FindingName.Parse(name);

        Assert.Equal(covers, known.Covers(FindingName.Of(stop.ToCause(), run, known)));
    }

    [Theory]
    [InlineData("corrupt-values/power-off")]
    [InlineData("corrupt-values/replace")]
    public void Of_two_faults_that_took_data_the_one_with_a_known_finding_gives_the_name(string name)
    {
        var cause = new Cause(CauseKind.CorruptRead, "");
        var run = Sample.Summary("r", complete: true) with
        {
            Faults =
            [
                new(1, "power-off", "n1", 0, 1, null, null, null, null, null, null, 0),
                new(2, "replace", "n2", 0, 1, null, null, null, null, null, null, 0),
            ],
        };

        Assert.Equal(name, FindingName.Of(cause, run, FindingName.Parse(name)).ToString());
    }

    [Theory]
    [InlineData("lost-writes", "lost-writes/power-off", true)]
    [InlineData("lost-writes/power-off", "lost-writes", false)]
    [InlineData("crash", "crash:index-out-of-range", false)]
    public void A_known_finding_excuses_nothing_worse_and_nothing_else(string known, string seen, bool covers) =>
        Assert.Equal(covers, FindingName.Parse(known).Covers(FindingName.Parse(seen)));

    [Theory]
    [InlineData("")]
    [InlineData("power-off")]
    [InlineData("crash/pause")]
    public void A_name_that_no_finding_can_have_is_refused(string name) =>
        Assert.Throws<FormatException>(() => FindingName.Parse(name));

    [Theory]
    [InlineData(1, 3, ViolationKind.LostAcknowledgedWrite)]
    [InlineData(1, 2, ViolationKind.StaleRead)]
    [InlineData(3, 3, ViolationKind.StaleRead)]
    public void A_write_that_is_never_seen_after_all_nodes_went_down_is_called_lost(
        int nodes, ulong readLast, ViolationKind kind)
    {
        HistoryOperation[] history =
        [
            At(10, HistoryKind.Write, 1), At(20, HistoryKind.Write, 2), At(40, HistoryKind.Read, 1),
            At(50, HistoryKind.Write, 3), At(60, HistoryKind.Read, readLast),
        ];
        var stale = new Violation(0, ViolationKind.StaleRead, history[..3], 19, 1, "") { Offending = history[2] };
        var fault = new FaultRow(1, "power-off", "n0", 30, 30, 31, 32, 33, "", "");

        Assert.Equal(kind, FindingEvidence.AsLossIfGone(stale, history, [fault], nodes).Kind);
    }

    [Theory]
    [InlineData(Promise.Linearizable, ViolationKind.LostAcknowledgedWrite)]
    [InlineData(Promise.NoLostWrites, ViolationKind.LostAcknowledgedWrite)]
    [InlineData(Promise.Staleness, ViolationKind.StaleRead)]
    public void A_read_that_breaks_several_promises_is_the_example_of_each(Promise promise, ViolationKind kind)
    {
        var check = HistoryCheck.Run([At(10, HistoryKind.Write, 1), At(20, HistoryKind.Read, 0)]);
        var cause = new Cause(CauseKind.PromiseBroken, "") { Promise = promise };

        var example = FindingEvidence.ExampleOf(cause, new PromiseCheck(check, Promises.Linearizable, null, null));

        Assert.Equal(kind, example?.Violation.Kind);
    }

    private static HistoryOperation At(long nanos, HistoryKind kind, ulong value) =>
        new(0, kind, 0, value, nanos, nanos + 1, Outcome.Ok);
}
