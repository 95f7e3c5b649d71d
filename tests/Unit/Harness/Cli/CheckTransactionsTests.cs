using System.Text.Json;
using System.Xml.Linq;

namespace Testbed.Tests.Unit.Cli;

public sealed class CheckTransactionsTests : IDisposable
{
    private const string WriteSkew = """
        {"process":0,"type":"invoke","f":"txn","value":[["r","x",null],["append","y",1]],"time":1000000}
        {"process":1,"type":"invoke","f":"txn","value":[["r","y",null],["append","x",2]],"time":2000000}
        {"process":0,"type":"ok","f":"txn","value":[["r","x",[]],["append","y",1]],"time":3000000,"node":"n1"}
        {"process":1,"type":"ok","f":"txn","value":[["r","y",[]],["append","x",2]],"time":4000000}
        """;

    private const string CompletionsAlone = """
        {:type :ok, :value [[:append :x 1]]}
        {:type :ok, :value [[:r :x nil]]}
        """;

    private const string AppendedTwice = """
        {:type :ok, :value [[:append :x 1]]}
        {:type :ok, :value [[:append :x 1] [:r :x [1 1]]]}
        """;

    private readonly CliRun _cli = new();

    public void Dispose() => _cli.Dispose();

    [Theory]
    [InlineData(WriteSkew, "strict-serializable", 2, "invalid", "snapshot-isolation")]
    [InlineData(WriteSkew, "serializable", 2, "invalid", "snapshot-isolation")]
    [InlineData(WriteSkew, "snapshot-isolation", 0, "found", "snapshot-isolation")]
    [InlineData(WriteSkew, "nothing", 0, "found", "snapshot-isolation")]
    [InlineData(WriteSkew + "\n{\"process\":0,\"ty", "snapshot-isolation", 3, "unknown", null)]
    [InlineData(CompletionsAlone, "serializable", 0, "valid", "serializable")]
    [InlineData(CompletionsAlone, "strict-serializable", 3, "unknown", "serializable")]
    [InlineData(AppendedTwice, "read-committed", 3, "unknown", null)]
    [InlineData("{:type :ok, :value [[:append :x 1]]}", "read-committed", 3, "unknown", null)]
    [InlineData("", "read-committed", 3, "unknown", null)]
    public async Task A_history_is_held_to_its_level_and_has_a_strongest_one(
        string history, string promise, int exitCode, string verdict, string? strongest)
    {
        Assert.Equal(exitCode, await Check(history, "--promises", promise, "--json"));
        var json = JsonElement.Parse(_cli.Out);
        Assert.Equal(verdict, json.GetProperty("verdict").GetString());
        Assert.Equal(strongest, json.GetProperty("isolation").GetProperty("strongest").GetString());
    }

    [Fact]
    public async Task The_cycle_is_told_edge_by_edge()
    {
        await Check(WriteSkew);
        await Verify(_cli.Out).ScrubLinesContaining("checked in");
    }

    [Fact]
    public async Task The_page_draws_the_cycle_and_keys_stay_text()
    {
        await Check(WriteSkew.Replace("\"x\"", "\"<b>&\"", StringComparison.Ordinal), "--timeline", "page.html");
        var page = await File.ReadAllTextAsync(
            Path.Combine(_cli.DirectoryPath, "page.html"), TestContext.Current.CancellationToken);
        var picture = XElement.Parse(
            page[page.IndexOf("<svg", StringComparison.Ordinal)..page.IndexOf("</svg>", StringComparison.Ordinal)]
            + "</svg>");
        Assert.Equal((2, 2), (picture.Elements("rect").Count(), picture.Elements("g").Count()));
        Assert.Contains(picture.Elements("text"), text => text.Value == "append 2 to key <b>&");
        Assert.DoesNotContain("<b>&", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_promise_or_an_option_that_does_not_fit_the_model_gets_one_line()
    {
        await Check(WriteSkew, "--promises", "serializable, monotonic-reads");
        await Check(WriteSkew, "--initial", "1");
        await _cli.Run("check", "history");
        await File.WriteAllTextAsync(Path.Combine(_cli.DirectoryPath, "history"),
            """{"process":0,"type":"invoke","f":"read"}""", TestContext.Current.CancellationToken);
        await _cli.Run("check", "history", "--promises", "serializable");
        await _cli.Run("check", "history", "--model", "list-append");
        Assert.Empty(_cli.Out);
        await Verify(_cli.Error.Replace(_cli.DirectoryPath + Path.DirectorySeparatorChar, "/", StringComparison.Ordinal));
    }

    private async Task<int> Check(string history, params string[] options)
    {
        await File.WriteAllTextAsync(
            Path.Combine(_cli.DirectoryPath, "history"), history, TestContext.Current.CancellationToken);
        return await _cli.Run(["check", "history", "--model", "list-append", .. options]);
    }
}
