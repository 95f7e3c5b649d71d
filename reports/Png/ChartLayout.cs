namespace Testbed.Reports;

/// <summary>A rectangle in CSS pixels.</summary>
internal readonly record struct Rect(double Left, double Top, double Right, double Bottom)
{
    public double Width => Right - Left;

    public double Height => Bottom - Top;
}

/// <summary>The positions of a panel's header and plotting area.</summary>
/// <param name="XLabels">False if a lower panel with the same X axis shows the labels instead.</param>
internal sealed record PlacedPanel(Panel Panel, Rect Header, Rect Data, bool XLabels);

/// <summary>Lays out the title, panels and legends of a PNG chart. For HTML, the browser does the layout.</summary>
internal sealed record ChartLayout(double Height, IReadOnlyList<PlacedPanel> Panels)
{
    public const double TitleBaseline = 30;

    public const double SubtitleBaseline = 51;

    /// <summary>The left margin of titles, in CSS pixels.</summary>
    public const double Margin = 18;

    /// <summary>Height of a panel's title and legend.</summary>
    public const double HeaderHeight = 26;

    /// <summary>The distance from the legend's text baseline to the bottom of the panel header.</summary>
    public const double LegendLift = 9;

    /// <summary>The height of the label strip between the legend and the plotting area.</summary>
    private const double NamesHeight = 12;

    private const double SecondLine = 19;
    private const double BelowTitle = 66;
    private const double RightPadding = 26;
    private const double AxisHeight = 46;
    private const double GapWithoutLabels = 8;

    public static ChartLayout Of(Chart chart)
    {
        double top = BelowTitle;
        double columnWidth = (double)Chart.Width / chart.Columns;
        List<PlacedPanel> placed = [];
        for (int first = 0; first < chart.Panels.Count; first += chart.Columns)
        {
            Panel[] row = [.. chart.Panels.Skip(first).Take(chart.Columns)];
            double height = row.Max(p => p.Height);
            double header = HeaderHeight + (row.Any(p => Crowded(p, columnWidth)) ? SecondLine : 0);
            double names = row.Any(p => p.NamesAbove.Any()) ? NamesHeight : 0;
            bool labels = chart.Columns > 1 || !SharesAxisWithNext(chart, first);
            for (int i = 0; i < row.Length; i++)
            {
                double left = i * columnWidth;
                double right = left + columnWidth;
                double data = top + header + names;
                placed.Add(new PlacedPanel(
                    row[i],
                    new Rect(left + Margin, top, right - RightPadding, top + header),
                    new Rect(left + row[i].LeftPadding, data, right - RightPadding, data + height),
                    labels));
            }

            top += header + names + height + (labels ? AxisHeight : GapWithoutLabels);
        }

        return new ChartLayout(top + 6, placed);
    }

    /// <summary>
    /// Returns true if the title and legend may not fit on one line, using conservative sans-serif character widths.
    /// </summary>
    private static bool Crowded(Panel panel, double columnWidth) =>
        (panel.Title.Length * 7.8)
            + panel.Legend.Sum(e => (e.Label.Length * 6.9) + 36) > columnWidth - Margin - RightPadding;

    private static bool SharesAxisWithNext(Chart chart, int index) =>
        index + 1 < chart.Panels.Count
            && ReferenceEquals(chart.Panels[index].X, chart.Panels[index + 1].X);
}
