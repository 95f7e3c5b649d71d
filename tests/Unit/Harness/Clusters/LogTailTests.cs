using Testbed.Harness.Clusters;
using Testbed.Harness.Series.Doctor;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>The one line of a node's log that says what went wrong.</summary>
public sealed class LogTailTests
{
    [Theory]
    [InlineData("", null, "(empty)")]
    [InlineData("one\ntwo\n\n", null, "two")]
    [InlineData("Unhandled exception. System.IO.IOException: gone\n   at A.B()\n   at Main()\n", 134,
        "Unhandled exception. System.IO.IOException: gone")]
    [InlineData("testbed-node: not your directory\n2026 fail: Kestrel[13] disposed\n", 74,
        "testbed-node: not your directory")]
    [InlineData("testbed-node: not your directory\n2026 info: serves\n", 137, "2026 info: serves")]
    [InlineData("2026 fail: disk\n", 74, "2026 fail: disk")]
    public void The_line_that_matters_is_found(string text, int? exitCode, string expected) =>
        Assert.Equal(expected, LogTail.LastLineOf(text, exitCode));

    [Theory]
    [InlineData("stopping", 30, "23")]
    [InlineData("panic: index out of range", 30, "panic: index out of range")]
    [InlineData("panic: index out of range", 2, "serving")]
    public void Of_a_long_crash_report_the_beginning_is_shown(string line, int following, string first)
    {
        var lines = LogTail.LastLinesOf($"serving\n\n{line}\n{string.Join('\n', Enumerable.Range(1, following))}\n");
        Assert.Equal((first, Math.Min(8, following + 2)), (lines[0], lines.Count));
    }

    [Fact]
    public void The_error_in_a_JSON_log_is_not_buried_by_the_shutdown_that_follows_it()
    {
        var shutdown = string.Concat(Enumerable.Repeat("{\"t\":2,\"s\":\"I\",\"msg\":\"Stopping\"}\n", 30));
        Assert.Equal(["\"Bad path\""], LogExcerpt.Of("{\"t\":1,\"s\":\"E\",\"msg\":\"Bad path\"}\n" + shutdown, 12));
    }

    [Fact]
    public void A_long_stack_trace_is_shown_with_its_message()
    {
        var frames = string.Concat(Enumerable.Repeat("    at load (store.js:1)\n", 20));
        Assert.Equal("Error: bad index", LogTail.LastLinesOf($"serving\nError: bad index\n{frames}Node.js v20\n")[0]);
    }
}
