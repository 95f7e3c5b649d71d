using System.Text.Json;
using Testbed.Harness.Machine.Usage;

namespace Testbed.Tests.Unit.Cli;

public sealed class CheckPromisesTests : IDisposable
{
    /// <summary>Another process misses a write for a second.</summary>
    private const string Late = """
        {"process":0,"type":"invoke","f":"write","key":"x","value":1,"time":0}
        {"process":0,"type":"ok","time":1000000}
        {"process":1,"type":"invoke","f":"read","key":"x","time":1001000000}
        {"process":1,"type":"ok","value":null,"time":1002000000,"node":"n2"}
        {"process":1,"type":"invoke","f":"read","key":"x","time":2000000000}
        {"process":1,"type":"ok","value":1,"time":2001000000}
        """;

    private readonly CliRun _cli = new();

    public void Dispose() => _cli.Dispose();

    [Theory]
    [InlineData(2, "[[1,5],null]", 0)]
    [InlineData(2, "[]", ExitCodes.Invalid)]
    [InlineData(0, "[]", ExitCodes.Usage)]
    [InlineData(2, "null", ExitCodes.Usage)]
    [InlineData(2, "[[1]]", ExitCodes.Usage)]
    [InlineData(2, "[[-1,5]]", ExitCodes.Usage)]
    [InlineData(2, "[[1,5,6]]", ExitCodes.Usage)]
    public async Task A_scan_in_a_file_is_checked_unless_it_is_malformed(int limit, string records, int exitCode)
    {
        await File.WriteAllTextAsync(Path.Combine(_cli.DirectoryPath, "h.jsonl"), $$"""
            {"scans":{"ordered_keys":true,"zero_padding":1,"generators":0},"schema":"testbed.history/3"}
            {"process":0,"type":"invoke","f":"write","key":1,"value":5}
            {"process":0,"type":"ok"}
            {"process":0,"type":"invoke","f":"read","key":1}
            {"process":0,"type":"ok","value":5}
            {"process":0,"type":"invoke","f":"scan","key":0}
            {"process":0,"limit":{{limit}},"value":{{records}},"type":"ok"}
            """, TestContext.Current.CancellationToken);
        Assert.Equal(exitCode, await _cli.Run("check", "h.jsonl"));
    }

    [Theory]
    [InlineData("linearizable-scans", "write", ExitCodes.Usage)]
    [InlineData("cache", "write", 0)]
    [InlineData("cache", "append", ExitCodes.Usage)]
    [InlineData("cache, linearizable", "write", ExitCodes.Usage)]
    [InlineData("no-lost-writes, cache", "write", ExitCodes.Usage)]
    public async Task A_cache_may_miss_and_what_contradicts_that_is_refused(string promises, string write, int exitCode)
    {
        await File.WriteAllTextAsync(Path.Combine(_cli.DirectoryPath, "h.jsonl"),
            Late.Replace("write", write, StringComparison.Ordinal), TestContext.Current.CancellationToken);
        Assert.Equal(exitCode, await _cli.Run("check", "h.jsonl", "--model", "kv", "--promises", promises));
    }

    [Theory]
    [InlineData("linearizable", 2, "invalid")]
    [InlineData("staleness <= 999ms", 2, "invalid")]
    [InlineData("staleness <= 1s, read-your-writes, monotonic-reads, no-lost-writes", 0, "found")]
    [InlineData("nothing", 0, "found")]
    [InlineData("converges", 3, "unknown")]
    public async Task A_history_is_held_against_the_promises(string promises, int exitCode, string verdict)
    {
        await File.WriteAllTextAsync(
            Path.Combine(_cli.DirectoryPath, "h.jsonl"), Late, TestContext.Current.CancellationToken);
        Assert.Equal(exitCode, await _cli.Run("check", "h.jsonl", "--promises", promises, "--json"));
        var json = JsonElement.Parse(_cli.Out);
        Assert.Equal(
            (verdict, "invalid"), (json.GetProperty("verdict").GetString(), json.GetProperty("result").GetString()));
        Assert.Equal("read-your-writes", json.GetProperty("promises")[1].GetProperty("promise").GetString());
    }
}
