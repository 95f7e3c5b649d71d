using System.IO.Compression;
using System.Text;
using Testbed.Checker;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Tests.Unit.Results;

/// <summary>One history in the forms in which people have theirs; and what is not read whole.</summary>
public sealed class HistoryFormTests
{
    private const string Lines =
        """
        {"process":0,"type":"invoke","f":"write","value":1}
        {"process":"nemesis","type":"info","f":"start-partition","value":null}
        {"process":0,"type":"ok","f":"write","value":1}
        {"process":1,"type":"invoke","f":"cas","value":[1,2]}
        {"process":2,"type":"invoke","f":"read","value":null}
        {"process":1,"type":"info","f":"cas","value":"timed-out"}
        {"process":2,"type":"ok","f":"read","value":2}
        """;

    private const string Edn =
        """
        {:process 0, :type :invoke, :f :write, :value 1}
        {:process :nemesis, :type :info, :f :start-partition, :value nil}
        {:process 0, :type :ok, :f :write, :value 1}
        {:process 1, :type :invoke, :f :cas, :value [1 2]}
        {:process 2, :type :invoke, :f :read, :value nil}
        {:process 1, :type :info, :f :cas, :value :timed-out, :error [:oh "}" \}]}
        {:process 2, :type :ok, :f :read, :value 2}
        """;

    private const string Log =
        "0\t:invoke\t:write\t1\n:nemesis\t:info\t:start-partition\tnil\n0\t:ok\t:write\t1\n"
        + "1\t:invoke\t:cas\t[1 2]\n2\t:invoke\t:read\tnil\n1\t:info\t:cas\t:timed-out\n2\t:ok\t:read\t2\n";

    public static TheoryData<string, string> Forms => new()
    {
        { "JSON lines", Lines },
        { "JSON lines", Lines.ReplaceLineEndings("\r\n\r\n") },
        { "JSON lines", Lines.Replace("\"ok\"", "\" OK \"", StringComparison.Ordinal) },
        { "JSON lines", Lines.Replace("\"process\":0", "\"process\":0.0", StringComparison.Ordinal) },
        { "JSON lines", Lines.Replace("}", ",}", StringComparison.Ordinal) },
        { "JSON", Lines.ReplaceLineEndings("\r") },
        { "JSON", "[" + Lines.ReplaceLineEndings(",") + "]" },
        { "JSON", Lines.ReplaceLineEndings(",\n") },
        { "JSON", "[\n  " + Lines.ReplaceLineEndings(",\n  ") + "\n]\n" },
        { "JSON", Lines.Replace("{", "{\n  ", StringComparison.Ordinal) },
        { "EDN", Edn },
        { "EDN", "[" + Edn + "]" },
        { "EDN", Edn + "\n; the end" },
        { "EDN", "; the begin\r" + Edn.ReplaceLineEndings(" ; and on\r") },
        { "EDN", "#_{:type :crash, :f :none}\n" + Edn + "#_ #_ {:type :invoke} #tag {:f :none}" },
        {
            "EDN", "; from a test\n("
            + Edn.Replace("{", "#jepsen.history.Op{:index 1\n ", StringComparison.Ordinal) + ")"
        },
        { "a Jepsen log", Log },
        { "a Jepsen log", "# cat history.txt\n" + Log },
        { "a Jepsen log", "[me@here]$ cat history.txt\n" + Log.ReplaceLineEndings(" \n\t") },
        { "a Jepsen log", Log.Replace(":timed-out", "[1 2]  :timeout", StringComparison.Ordinal) },
        { "a Jepsen log", Log.Replace(":timed-out", "[1 2] indeterminate: \"a } b", StringComparison.Ordinal) },
        { "a Jepsen log", Log.Replace("partition\tnil", "partition Cut off {n1", StringComparison.Ordinal) },
        { "a Jepsen log", Log.Replace("\t", "   ", StringComparison.Ordinal) },
        { "a Jepsen log", Log.ReplaceLineEndings("\r\n") },
        { "a Jepsen log", Log.ReplaceLineEndings("\r") },
        {
            "a Jepsen log", "INFO  jepsen.core - Running test\n"
            + string.Concat(Log.Split('\n')[..^1].Select(line => $"INFO  jepsen.util - {line}\n"))
        },
        {
            "a Jepsen log", string.Concat(Log.Split('\n')[..^1].Select(
                line => $"2024-05-01 10:00:00,123{{GMT}}\tINFO\t[jepsen worker 0] jepsen.util: {line}\n"))
        },
        {
            "a Jepsen log", string.Concat(Log.Split('\n')[..^1].Select(
                line => $"2026-05-01 10:00:00,123{{GMT}}\tINFO\t[jepsen worker 0] jepsen.print: {line}\n"))
        },
        { "a Jepsen log", Log.Replace(":timed-out", ":timed-out\t:jepsen.util/timeout", StringComparison.Ordinal) },
        { "EDN", Edn.Replace(":oh", """#"\d+\u \"}" #'some/var""", StringComparison.Ordinal) },
        { "EDN", Edn.Replace(":f :read", ":via #'some/var, :f :read", StringComparison.Ordinal) },
    };

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Forms))]
    public void A_history_says_the_same_in_every_form(string form, string text)
    {
        var history = Read(Encoding.UTF8.GetBytes(text));
        Assert.Equal((form, false, 1L), (history.Form, history.Truncated, history.PassedOver));
        Assert.Equal(
            ["Write 1 Ok 1-3", "Cas 2 Unknown 4-6", "Read 2 Ok 5-7"],
            history.Operations.OrderBy(o => o.Process).Select(o =>
                $"{o.Kind} {HistoryTexts.Spelling(history.Texts, o.Value)} {o.Outcome} "
                + $"{o.InvokeNanos}-{o.CompleteNanos}"));
        Assert.Equal(VerdictKind.Valid, HistoryCheck.Run(history, cancel: Cancel).Verdict);
    }

    [Fact]
    public void What_a_read_returned_is_not_taken_for_nothing_where_another_tool_calls_it_otherwise()
    {
        const string begin = """
            {"process":1,"type":"invoke","f":"read","key":7}

            """;
        Wording.Hold(Assert.Throws<ResultsException>(() => Read(Encoding.UTF8.GetBytes(
                begin + """{"process":1,"type":"ok","f":"read","key":7,"output":5}"""))).Message);
        Assert.Equal(0ul, Assert.Single(Read(Encoding.UTF8.GetBytes(
            begin + """{"process":1,"type":"ok","f":"read","key":7,"ms":5}""")).Operations).Value);
    }

    [Fact]
    public void Independent_keys_of_Jepsen_are_keys()
    {
        var history = Read(
            """
            {:type :invoke, :f :read, :value [3 nil], :process 0, :time 10, :index 0}
            {:type :invoke, :f :cas, :value [4 [1 2]], :process 1, :time 10, :index 1}
            {:type :ok, :f :read, :value [3 nil], :process 0, :time 12, :index 2}
            {:type :fail, :f :cas, :value [4 [1 2]], :process 1, :time 13, :index 3}
            {:type :invoke, :f :write, :value ["x" 1], :process 0, :time 14, :index 4}
            """u8.ToArray());
        Assert.Equal([3, 4, history.Texts.Keys.Of("x")], history.Operations.Select(o => o.Key));
        Assert.Equal(Outcome.Unknown, history.Operations.ElementAt(2).Outcome);
        Assert.True(history.Operations.ElementAt(1).InvokeNanos > history.Operations.ElementAt(0).InvokeNanos);
        var mixed = Assert.Throws<ResultsException>(() => Read(
            """
            {:type :invoke, :f :read, :value [3 nil], :process 0}
            {:type :invoke, :f :read, :process 1}
            """u8.ToArray()));
        Wording.Hold(mixed.Message);
    }

    public static TheoryData<string> Packings => new("gzip", "gzip twice", "zip", "bom", "utf-16", "utf-16BE",
        "utf-16 without mark", "utf-32");

    [Theory]
    [MemberData(nameof(Packings))]
    public void What_a_history_is_packed_in_is_told_by_its_first_bytes(string packing)
    {
        var text = Encoding.UTF8.GetBytes(Lines);
        var history = Read(packing switch
        {
            "gzip" => Zipped(text),
            "gzip twice" => Zipped(Zipped(text)),
            "zip" => Archive(text),
            "bom" => [0xef, 0xbb, 0xbf, .. text],
            "utf-16 without mark" => Encoding.Unicode.GetBytes(Lines),
            _ when Encoding.GetEncoding(packing) is var encoding =>
                [.. encoding.GetPreamble(), .. encoding.GetBytes(Lines)],
            _ => text,
        });
        Assert.Equal((3, false), (history.Operations.Count(), history.Truncated));
    }

    [Theory]
    [InlineData(new byte[] { 0x28, 0xb5, 0x2f, 0xfd, 1 }, "compressed with zstd")]
    [InlineData(new byte[] { 0xfd, 0x37, 0x7a, 0x58, 0x5a, 0 }, "compressed with xz")]
    [InlineData(new byte[] { 0x42, 0x5a, 0x68, 0x39 }, "compressed with bzip2")]
    [InlineData(new byte[] { 0x7b, 0x22, 0xe9, 0x22, 0x3a, 0x31, 0x7d }, "invalid UTF-8")]
    [InlineData(new byte[] { 0x61, 0x2c, 0x62 }, "unrecognized history format")]
    public void What_cannot_be_read_is_refused_by_name(byte[] file, string expected) =>
        Assert.Contains(
            expected, Assert.Throws<ResultsException>(() => Read(file)).Message, StringComparison.Ordinal);

    [Slow]
    [Fact]
    public void A_history_that_is_cut_off_anywhere_is_never_valid()
    {
        foreach (var text in (string[])[Lines, "[" + Lines.ReplaceLineEndings(",") + "]", "[" + Edn + "]"])
        {
            var whole = Encoding.UTF8.GetBytes(text);
            var zipped = Zipped(whole);
            for (var length = 0; length < whole.Length; length++)
            {
                // A file of lines that ends with a line is whole, as far as anybody can tell.
                var isWhole = text == Lines && length > 0
                    && (whole[length] == '\n' || whole[length - 1] == '\n');
                Assert.True(isWhole || Verdict(whole[..length]) != VerdictKind.Valid, $"{length} of {text}");
            }

            for (var length = 3; length < zipped.Length; length++)
            {
                Assert.NotEqual(VerdictKind.Valid, Verdict(zipped[..length]));
            }
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("\n\n")]
    [InlineData("[]")]
    [InlineData("{\"schema\":\"testbed.history/1\"}\n")]
    public void A_history_without_operations_is_not_valid(string text)
    {
        var check = HistoryCheck.Run(Read(Encoding.UTF8.GetBytes(text)), cancel: Cancel);
        Assert.Equal(VerdictKind.Unknown, check.Verdict);
        Wording.Hold(check.ToFile().Missing);
    }

    [Fact]
    public void A_line_may_be_long()
    {
        var value = new string('x', 3_000_000);
        var history = Read(Encoding.UTF8.GetBytes(
            $$"""{"process":0,"type":"invoke","f":"write","key":1,"value":"{{value}}","time":1}"""));
        Assert.Equal(value, history.Texts.TextOf(Assert.Single(history.Operations).Value));
    }

    [Theory]
    [InlineData("{\"process\":0,\"type\":\"invoke\",\"f\":\"read\"}\n{\"value\":\"")]
    [InlineData("{:process 0, :type :invoke, :f :read}\n{:value \"")]
    [InlineData("0\t:invoke\t:read\tnil\n1\t:invoke\t:write\t")]
    public void An_event_beyond_the_limit_is_refused_with_its_line(string begin)
    {
        var mebibyte = Zipped([.. Enumerable.Repeat((byte)'a', 1 << 20)]);
        byte[] file =
            [.. Zipped(Encoding.UTF8.GetBytes(begin)), .. Enumerable.Repeat(mebibyte, 65).SelectMany(b => b)];
        Wording.Hold(Assert.Throws<ResultsException>(() => Read(file)).Message);
    }

    [Theory]
    [InlineData(":write, :value \"red\"", ":write, :value {:text \"red\", :revision 1}")]
    [InlineData(":cas, :value [nil \"red\"]", ":cas, :value [nil {:text \"red\", :revision 1}]")]
    public void In_a_history_of_Jepsen_a_write_has_the_value_of_its_completion(string invoked, string ok) =>
        Assert.Equal(VerdictKind.Valid, Verdict(Encoding.UTF8.GetBytes(
            $$$"""
            {:process 0, :type :invoke, :f {{{invoked}}} }
            {:process 0, :type :ok, :f {{{ok}}} }
            {:process 1, :type :invoke, :f :read}
            {:process 1, :type :ok, :f :read, :value {:text "red", :revision 1}}
            """)));

    /// <summary>In quadratic time, each of these lines would take hours.</summary>
    [Theory]
    [InlineData("-")]
    [InlineData("-:")]
    [InlineData("- ")]
    [InlineData("=")]
    [InlineData("jepsen.util")]
    public void A_long_line_that_is_no_event_is_passed_over_wherever_it_stands(string piece)
    {
        var line = string.Concat(Enumerable.Repeat(piece, 1_000_000 / piece.Length)) + "\n";
        Assert.Equal(3, Read(Encoding.UTF8.GetBytes(line + Log + line)).Operations.Count());
    }

    [Fact]
    public void A_second_value_of_an_invocation_is_not_taken_for_an_error() =>
        Assert.Throws<ResultsException>(() => Read("0 :invoke :write k 1\n0 :ok :write k 1\n"u8.ToArray()));

    [Fact]
    public void Control_characters_of_a_history_reach_people_as_escapes()
    {
        var example = Assert.Single(HistoryCheck.Run(Read(
            """
            {"process":"p\u009b","type":"invoke","f":"read","key":"k\u001b[31m"}
            {"process":"p\u009b","type":"ok","value":"v\u0007\n\u202e"}
            """u8.ToArray()), cancel: Cancel).Counterexamples);
        Wording.Hold(example.Violation.Explanation);
        var chart = new Testbed.Reports.Charts.CounterexampleChart(example);
        Assert.Equal(
            (@"Key k\u001b[31m: phantom", @"read v\u0007\u000a\u202e"),
            (chart.Build("").Title, chart.Words(example.Operations[0])));
        Assert.Contains(
            @"'type' must be 'invoke', 'ok', 'fail' or 'info'; got '\u001b[2j'",
            Assert.Throws<ResultsException>(() => Read("""{"process":0,"type":"\u001b[2j"}"""u8.ToArray())).Message,
            StringComparison.Ordinal);
    }

    /// <summary>The verdict; a refusal is none.</summary>
    private static VerdictKind Verdict(byte[] file)
    {
        try
        {
            return HistoryCheck.Run(Read(file)).Verdict;
        }
        catch (ResultsException)
        {
            return VerdictKind.Unchecked;
        }
    }

    private static History Read(byte[] file) => HistoryReader.Read(new MemoryStream(file), "test");

    private static byte[] Zipped(byte[] content)
    {
        var file = new MemoryStream();
        using (var zip = new GZipStream(file, CompressionLevel.Fastest))
        {
            zip.Write(content);
        }

        return file.ToArray();
    }

    private static byte[] Archive(byte[] content)
    {
        var file = new MemoryStream();
        using (var zip = new ZipArchive(file, ZipArchiveMode.Create))
        {
            using var entry = zip.CreateEntry("history.jsonl").Open();
            entry.Write(content);
        }

        return file.ToArray();
    }
}
