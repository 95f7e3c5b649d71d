using Testbed.Checker;
using Testbed.Reports.Charts;
using Testbed.Reports.Documents;
using Testbed.Reports.Runs;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Draws counterexamples as timelines on a self-contained HTML page.</summary>
public static class CounterexampleReport
{
    /// <summary>Writes the page, creating its directory if necessary.</summary>
    /// <param name="counterexamples">The counterexamples to draw. If there are none, the page says so.</param>
    /// <param name="isolation">The isolation result for a transactional history. If set, its anomalies are drawn
    /// instead.</param>
    public static void Write(
        string title, VerdictKind verdict, IReadOnlyList<Counterexample> counterexamples, string path,
        IsolationFinding? isolation = null)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        OutputFilter.WriteFile(path, isolation is null
            ? Render(title, verdict, counterexamples) : Render(title, verdict, isolation));
    }

    internal static string Render(string title, VerdictKind verdict, IsolationFinding isolation) => HtmlWriter.Write(
        new Document("Anomalies", ChartNames.Sentence(IsolationText.Strongest(isolation)))
        {
            Subtitle = title, Word = verdict.Headline(), Look = RunStatus.LookOf(verdict),
            Blocks =
            [
                .. isolation.Anomalies.Select(anomaly => new Section(
                    $"{IsolationText.Counts([anomaly])} breaks {IsolationText.Of(anomaly.Breaks)}",
                    [.. AnomalyBlocks.Of(anomaly)])),
            ],
        });

    internal static string Render(string title, VerdictKind verdict, IReadOnlyList<Counterexample> counterexamples)
    {
        int keys = counterexamples.DistinctBy(one => one.Violation.Key).Count();
        string answer = counterexamples.Count == 0 ? "There is no counterexample to draw."
            : $"No order of the operations explains the responses on the {Units.Count(keys, "key")} below.";
        return HtmlWriter.Write(new Document("Counterexamples", answer)
        {
            Subtitle = title, Word = verdict.Headline(), Look = RunStatus.LookOf(verdict),
            Blocks = [.. counterexamples.SelectMany(Blocks)],
        });
    }

    private static IEnumerable<Block> Blocks(Counterexample one, int place)
    {
        CounterexampleChart drawn = new(one);
        Chart chart = drawn.Build($"timeline-{place}");
        yield return new ChartBlock(chart with { Note = chart.Subtitle, Subtitle = "" });
        yield return new Paragraphs([one.Violation.Explanation]);
        yield return Table.Of(drawn.Witness).Text("client", drawn.Process).Text("operation", drawn.Words)
            .Text("outcome", o => HistoryNames.Of(o.Outcome))
            .Number("from", o => drawn.Seconds(o.InvokeNanos)).Number("to", o => drawn.Seconds(o.CompleteNanos))
            .Text("", o => o == one.Violation.Offending ? "the wrong answer" : "");
    }
}
