using System.Globalization;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Draws counterexamples as timelines: one page, no script, nothing loaded from anywhere.</summary>
public static class CounterexampleReport
{
    /// <summary>Writes the page; creates its folder when that is missing.</summary>
    /// <param name="title">What the history is of.</param>
    /// <param name="verdict">The verdict on it.</param>
    /// <param name="counterexamples">What to draw; empty makes a page that says so.</param>
    /// <param name="path">The page.</param>
    /// <param name="originNanos">The time of the history that the page calls 0.</param>
    public static void Write(
        string title, VerdictKind verdict, IReadOnlyList<Counterexample> counterexamples, string path,
        long originNanos = 0)
    {
        OperationEntry Shifted(OperationEntry o) =>
            o with { InvokeNs = o.InvokeNs - originNanos, CompleteNs = o.CompleteNs - originNanos };
        counterexamples = [.. counterexamples.Select(one => one with
        {
            Operations = [.. one.Operations.Select(o => o with { Operation = Shifted(o.Operation) })],
        })];
        if (Path.GetDirectoryName(Path.GetFullPath(path)) is { } folder)
        {
            Directory.CreateDirectory(folder);
        }

        File.WriteAllText(path, Render(title, verdict, counterexamples));
    }

    /// <summary>The page.</summary>
    internal static string Render(
        string title, VerdictKind verdict, IReadOnlyList<Counterexample> counterexamples)
    {
        HtmlText html = PageStyle.Start($"Counterexamples: {title}");
        html.Element("h1", "Counterexamples").Element("p", title, "muted");
        Look look = verdict switch
        {
            VerdictKind.Valid => Look.Good, VerdictKind.Invalid => Look.Bad, _ => Look.Open,
        };
        html.Raw($"<div class=\"{PageStyle.ClassOf(look)}\">").Element("b", verdict.Headline())
            .Raw("</div>\n");
        if (counterexamples.Count == 0)
        {
            html.Element("p", "There is no counterexample to draw.");
        }

        for (int i = 0; i < counterexamples.Count; i++)
        {
            Counterexample one = counterexamples[i];
            html.Chart(CounterexampleChart.Build(
                string.Create(CultureInfo.InvariantCulture, $"timeline-{i}"), one));
            html.Element("p", one.Violation.Explanation);
            html.Table(
                ["process", "operation", "outcome", "from", "to", ""],
                one.Operations.Where(o => o.IsWitness).Select(o => new[]
                {
                    Units.Count(o.Operation.Process), CounterexampleChart.Words(o.Operation),
                    o.Operation.Type,
                    CounterexampleChart.Seconds(o.Operation.InvokeNs),
                    CounterexampleChart.Seconds(o.Operation.CompleteNs),
                    o.IsOffending ? "the wrong answer" : "",
                }),
                1, 2, 5);
        }

        return PageStyle.End(html);
    }
}
