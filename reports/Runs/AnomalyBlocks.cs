using Testbed.Reports.Documents;
using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>Builds the report blocks for transaction anomalies.</summary>
internal static class AnomalyBlocks
{
    /// <summary>Shows the most severe anomaly. The HTML page adds the other kinds in a collapsed section.</summary>
    public static Section Of(IsolationFinding found) => new("Anomaly",
    [
        .. found.Anomalies.Take(1).SelectMany(Of),
        Section.Appendix("Minimal examples of the other anomaly types", [.. found.Anomalies.Skip(1).SelectMany(Of)]),
    ]);

    public static IEnumerable<Block> Of(AnomalyEntry anomaly)
    {
        bool isDrawn = anomaly.Cycle.Count is > 0 and <= IsolationText.MaxShown;
        yield return new CycleBlock(anomaly) { In = isDrawn ? Media.Page : Media.None };
        yield return new LabelledList(
        [
            new Labelled("anomaly", IsolationText.Title(anomaly)),
            .. IsolationText.Transactions(anomaly).Select(one => new Labelled(one.Name, one.Text)),
            new Labelled("because", [.. IsolationText.Sentences(anomaly)]),
        ])
        {
            In = isDrawn ? Media.Brief : Media.All,
        };
    }
}
