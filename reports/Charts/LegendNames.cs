namespace Testbed.Reports.Charts;

/// <summary>Maps a chart's marks to legend entries, so that the page can label and toggle them.</summary>
internal sealed class LegendNames
{
    private readonly List<string> labels;

    /// <summary>Collects the chart's legend labels. Each entry applies to all panels.</summary>
    public LegendNames(Chart chart)
    {
        labels = [.. chart.Panels.SelectMany(p => p.Legend).Select(e => e.Label)
            .Distinct(StringComparer.Ordinal)];
    }

    public int Of(LegendEntry entry) => labels.IndexOf(entry.Label);

    /// <summary>Returns the index of a mark's legend entry, or null if it has none.</summary>
    public int? Of(Mark mark, Panel panel)
    {
        string? name = mark.Name ?? (mark is LineMark ? OnlyOneOf(mark.Tone, panel) : null);
        int number = name is null ? -1 : labels.IndexOf(name);
        return number < 0 ? null : number;
    }

    private static string? OnlyOneOf(Tone tone, Panel panel)
    {
        LegendEntry[] entries = [.. panel.Legend.Where(e => e.Tone == tone && e.Shape != LegendShape.Box)];
        return entries.Length == 1 ? entries[0].Label : null;
    }
}
