using System.Text;
using Testbed.Results;

namespace Testbed.Tests.Unit.Results;

/// <summary>Which values of a history are the same, and how they are shown.</summary>
public sealed class HistoryValueTests
{
    [Theory]
    [InlineData("5", "\"5\"")]
    [InlineData("0", "\"0\"")]
    [InlineData("-1", "\"-1\"")]
    [InlineData("1.05", "\"1.05\"")]
    [InlineData("1", "1.0")]
    [InlineData("100", "1e2")]
    [InlineData("0.001", "1E-3")]
    [InlineData("0", "-0.0")]
    [InlineData("\"a\"", "\"\\u0061\"")]
    [InlineData("\"4.123\"", "\"4.12\\u0033\"")]
    [InlineData("""{"a":1,"b":[2]}""", """{ "b": [2.0], "a": 1 }""")]
    [InlineData("[1,2]", "[ 1, 2 ]")]
    [InlineData("18446744073709551616", "18446744073709551616.0")]
    [InlineData("1e400", "10e399")]
    public void These_are_one_value(string written, string read) => Assert.True(AreSame(written, read));

    [Theory]
    [InlineData("\"1.05\"", "\"1.5\"")]
    [InlineData("\"1.5\"", "\"1.50\"")]
    [InlineData("\"01.5\"", "\"1.5\"")]
    [InlineData("\"0.5\"", "5")]
    [InlineData("\"1.10\"", "1.1")]
    [InlineData("5", "\"05\"")]
    [InlineData("9007199254740992", "9007199254740993")]
    [InlineData("1099511627776", "1.0")]
    [InlineData("1099511627775", "1099511627776")]
    [InlineData("18446744073709551616", "18446744073709551617")]
    [InlineData("0.1", "0.1000000000000000055511151231257827")]
    [InlineData("true", "\"true\"")]
    [InlineData("\"\"", "\" \"")]
    [InlineData("[1,2]", "[2,1]")]
    [InlineData("[1,[2]]", "[[1],2]")]
    [InlineData("[\"ab\"]", "[\"a\",\"b\"]")]
    [InlineData("[1]", "\"[1]\"")]
    [InlineData("""{"a":1}""", """{"a":2}""")]
    [InlineData("\"16777214.5\"", "5")]
    [InlineData("\"16777215.1\"", "\"x\"")]
    public void These_are_two_values(string written, string read)
    {
        Assert.False(AreSame(written, read));
        Assert.False(AreSame(read, written));
    }

    [Theory]
    [InlineData("1099511627776", "read 1099511627776 from")]
    [InlineData("1.50", "read 1.50 from")]
    [InlineData("\"01.5\"", "read \"01.5\" from")]
    [InlineData("\"7.8\"", "read 7.8 from")]
    [InlineData("[1, 2]", "read [1, 2] from")]
    [InlineData("\"\"", "read \"\" from")]
    [InlineData("\"héé\"", "read \"héé\" from")]
    public void An_explanation_spells_a_value_as_the_history_does(string read, string expected)
    {
        var check = Check("\"other\"", read);
        Assert.Contains(
            expected, Assert.Single(check.Result.Violations).Explanation, StringComparison.Ordinal);
    }

    [Fact]
    public void Keys_may_be_texts_and_are_called_so()
    {
        var check = Check("1", "2", "\"users/7\"");
        var violation = Assert.Single(check.ToFile().Violations);
        Assert.StartsWith("Key users/7: phantom", violation.Explanation, StringComparison.Ordinal);
        Assert.Equal("users/7", violation.KeyName);
        Assert.Null(Assert.Single(Check("1", "2", "\"7\"").ToFile().Violations).KeyName);
        Assert.Equal(VerdictKind.Valid, Check("1", "1", "-9007199254740990").Verdict);
    }

    [Theory]
    [InlineData("ns", 3_000)]
    [InlineData("us", 3_000_000)]
    [InlineData("ms", 3_000_000_000)]
    [InlineData("s", 3_000_000_000_000)]
    public void The_unit_of_time_is_that_of_the_first_line(string unit, long nanos)
    {
        var text = $$"""
            {"schema":"testbed.history/1","time_unit":"{{unit}}"}
            {"process":1,"type":"invoke","f":"read","key":1,"value":null,"time":1.5}
            {"process":1,"type":"ok","f":"read","key":1,"value":null,"time":3000}
            """;
        var operation = Assert.Single(Read(text).Operations);
        Assert.Equal(nanos, operation.CompleteNanos);
        Assert.Equal(nanos / 2_000, operation.InvokeNanos);
    }

    [Fact]
    public void A_fraction_of_a_nanosecond_asks_for_the_unit()
    {
        const string Lines = """
            {"process":1,"type":"invoke","f":"write","key":1,"value":1,"time":17.25}
            {"process":1,"type":"ok","f":"write","key":1,"value":1,"time":17.5}
            """;
        var refused = Assert.Throws<ResultsException>(() => Read(Lines));
        Assert.Contains("""{"time_unit":"s"}""", refused.Message, StringComparison.Ordinal);
        Assert.Equal(
            17_250_000_000,
            Assert.Single(Read("{\"time_unit\":\"s\"}\n" + Lines).Operations).InvokeNanos);
    }

    [Theory]
    [InlineData("[1,2]", "[1, 2.0]", true)]
    [InlineData("""{"a":1,"b":2}""", """{"b":2,"a":1}""", true)]
    [InlineData("[1,2]", "\"[1,2]\"", false)]
    [InlineData("true", "\"true\"", false)]
    public void Keys_are_the_same_when_they_are_equal_in_JSON(string one, string other, bool same)
    {
        var keys = Read($$"""
            {"process":1,"type":"invoke","f":"read","key":{{one}},"value":null,"time":1}
            {"process":2,"type":"invoke","f":"read","key":{{other}},"value":null,"time":1}
            """).Operations.Select(o => o.Key).Distinct();
        Assert.Equal(same ? 1 : 2, keys.Count());
    }

    private static bool AreSame(string written, string read)
    {
        var verdict = Check(written, read).Verdict;
        Assert.Contains(verdict, (VerdictKind[])[VerdictKind.Valid, VerdictKind.Invalid]);
        return verdict == VerdictKind.Valid;
    }

    private static HistoryCheck Check(string written, string read, string key = "1") =>
        HistoryCheck.Run(Read($$"""
            {"process":1,"type":"invoke","f":"write","key":{{key}},"value":{{written}},"time":1}
            {"process":1,"type":"ok","f":"write","key":{{key}},"value":{{written}},"time":2}
            {"process":1,"type":"invoke","f":"read","key":{{key}},"value":null,"time":3}
            {"process":1,"type":"ok","f":"read","key":{{key}},"value":{{read}},"time":4}
            """));

    private static History Read(string text) =>
        HistoryReader.Read(new MemoryStream(Encoding.UTF8.GetBytes(text)), "test");
}
