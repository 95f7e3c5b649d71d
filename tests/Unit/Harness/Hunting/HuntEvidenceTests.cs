using Testbed.Evaluation;
using Testbed.Harness.Series.Hunting;

namespace Testbed.Tests.Unit.Hunting;

/// <summary>The evidence that a hunt reads from the nodes' logs.</summary>
public sealed class HuntEvidenceTests
{
    [Fact]
    public void A_rare_line_stays_among_a_thousand_routine_ones_which_are_folded()
    {
        var log = Enumerable.Range(0, 1000)
            .Select(i => new LogLine("n0", i / 100.0, $"12:00:{i} applied entry {i} from 7f{i:x}")).ToList();
        log.Insert(200, new LogLine("n0", 2, "cut the log after 198"));
        log.Add(new LogLine("n0", 11, "shutting down"));

        Assert.Equal(
            ["cut the log after 198", "12:00:900 applied entry 900 from 7f384   (and 900 similar earlier lines)"],
            LogFolding.Fold(log, until: 9, linesPerNode: 15).Select(line => line.Text));
    }

    [Fact]
    public void Where_lines_must_go_those_that_other_nodes_write_too_go_first()
    {
        LogLine[] logs =
        [
            new("n0", 1, "lost my vote"), new("n0", 2, "listening"), new("n0", 3, "ready"),
            new("n1", null, "listening"), new("n1", null, "ready"),
        ];

        Assert.Equal(
            ["n0 lost my vote", "n0 ready", "n1 ready"],
            LogFolding.Fold(logs, until: 9, linesPerNode: 2).Select(line => $"{line.Node} {line.Text}"));
    }

    [Theory]
    [InlineData("2026/01/02 http: panic serving 127.0.0.1:4000: index out of range", true)]
    [InlineData("store: log.c:12: append: Assertion `index > 0' failed.", true)]
    [InlineData("java.lang.AssertionError", true)]
    [InlineData("Exception in thread Thread-3 (replicate):", true)]
    [InlineData("options: exit-on-panic: false, assertions enabled", false)]
    [InlineData("failed to reach the peer: connection refused", false)]
    public void Panics_and_failed_assertions_are_alarms_and_ordinary_errors_are_not(string line, bool isAlarm) =>
        Assert.Equal(isAlarm, LogAlarms.IsAlarm(line));
}
