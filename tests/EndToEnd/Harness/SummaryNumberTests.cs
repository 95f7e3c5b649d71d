using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>The numbers of a summary say what their names say.</summary>
public sealed partial class SummaryNumberTests
{
    /// <summary>
    /// A closed loop, whose latencies begin where the history's operations do; with a pause that operations
    /// time out in. A number that is added to the summary fails here until it is recomputed, or said not to
    /// follow from a history.
    /// </summary>
    [Fact]
    public async Task Every_number_of_a_summary_follows_from_the_history()
    {
        using var results = new ResultsFolder();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            [
                "run", "--strategy", "raft", "--nodes", "3", "--workload", "a", "--records", "20",
                "--clients", "2",
                "--rate", "max",
                "--timeout", "150ms", "--fault", "pause:leader@1500ms for 1500ms", "--duration", "8s",
                "--warmup", "200ms", "--seed", "7", "--no-report", "--results", results.Root,
            ], HarnessProcess.UsualNodes);
        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");

        var folder = results.Run.FullPath;
        var summary = JsonNode.Parse(
            await File.ReadAllTextAsync(
                Path.Combine(folder, "summary.json"), TestContext.Current.CancellationToken))!;
        var recomputed = new RecomputedSummary(folder, summary);
        var wrong = Numbers(summary, "").Where(number => !NotOfAHistory().IsMatch(number.Path))
            .Where(number => !recomputed.Values.TryGetValue(number.Path, out var value)
                || !Agree(number.Path, number.Value, value))
            .Select(number => $"{number.Path} is {number.Value}, by the history "
                + recomputed.Values.GetValueOrDefault(number.Path, double.NaN));
        Assert.False(wrong.Any(), string.Join('\n', wrong));
        Assert.True(recomputed.Values["key_outage.write_ns"] > 0, "nothing timed out");

        var waits = Waits().Match(Regex.Replace(output, @"\s+", " "));
        foreach (var kind in (string[])["read", "write"])
        {
            var said = double.Parse(waits.Groups[kind].Value, CultureInfo.InvariantCulture)
                * (waits.Groups[kind + "Unit"].Value == "s" ? 1e9 : 1e6);
            Assert.InRange(said / recomputed.LongestWaits[kind], 0.99, 1.01);
        }
    }

    /// <summary>Histograms keep three digits, and rates are rounded.</summary>
    private static bool Agree(string path, double? said, double? value) => said == value
        || ((path.EndsWith("_us", StringComparison.Ordinal)
            || path.EndsWith("_second", StringComparison.Ordinal))
            && said / value is > 0.998 and < 1.002);

    private static IEnumerable<(string Path, double? Value)> Numbers(JsonNode? node, string path) =>
        node switch
    {
        JsonObject fields => fields.SelectMany(field => Numbers(field.Value, $"{path}.{field.Key}")),
        JsonArray items => items.SelectMany((item, i) => Numbers(item, $"{path}.{i}")),
        null => [(path[1..], null)],
        _ => node.GetValueKind() == JsonValueKind.Number ? [(path[1..], (double)node)] : [],
    };

    /// <summary>What nodes, the schedule or the harness's own clock tell.</summary>
    [GeneratedRegex(@"^(exit_code|phases|bytes|memory|traffic|budget|nodes|client_counters|declared_lost"
        + @"|schedule_lag_p99_ns|attempted_share|check\.(check_seconds|counterexample)|faults\.0\.(id|caught_up_ns))\b")]
    private static partial Regex NotOfAHistory();

    [GeneratedRegex(
        @"got no answer: reads (?<read>[\d.]+) (?<readUnit>m?s), writes (?<write>[\d.]+) (?<writeUnit>m?s)")]
    private static partial Regex Waits();
}
