using System.Text.RegularExpressions;
using Testbed.Reports.Charts;

namespace Testbed.Reports.Png;

/// <summary>A rectangle in CSS pixels.</summary>
internal readonly record struct Rect(double Left, double Top, double Right, double Bottom)
{
    public double Width => Right - Left;

    public double Height => Bottom - Top;
}

/// <summary>The positions of a panel's header and plotting area.</summary>
/// <param name="XLabels">False if a lower panel with the same X axis shows the labels instead.</param>
internal sealed record PlacedPanel(Panel Panel, Rect Header, Rect Data, bool XLabels)
{
    /// <summary>Converts an axis coordinate to pixels.</summary>
    public double X(double value) => Data.Left + ((value - Panel.X.Min) / (Panel.X.Max - Panel.X.Min) * Data.Width);

    public double Y(double value) => Data.Top + ((Panel.Y.Max - value) / (Panel.Y.Max - Panel.Y.Min) * Data.Height);
}

/// <summary>A line of a subtitle or note, which begins at the left margin.</summary>
internal sealed record PlacedText(string Text, double Baseline, double Size);

/// <summary>Lays out the title, panels and legends of a PNG chart. For HTML, the browser does the layout.</summary>
internal sealed partial record ChartLayout(double Width, double Height, IReadOnlyList<PlacedPanel> Panels)
{
    public const double TitleBaseline = 30;

    /// <summary>The left margin of titles, in CSS pixels.</summary>
    public const double Margin = 18;

    /// <summary>Height of a panel's title and legend.</summary>
    public const double HeaderHeight = 26;

    /// <summary>The distance from the legend's text baseline to the bottom of the panel header.</summary>
    public const double LegendLift = 9;

    /// <summary>The distance from a panel's left edge to the baseline of its rotated Y axis title.</summary>
    public const double AxisTitleBaseline = 22;

    /// <summary>The room for the title's descenders, a gap, and the ticks between the labels and the axis.</summary>
    private const double AroundTickLabels = 17;

    /// <summary>The height of the label strip between the legend and the plotting area.</summary>
    private const double NamesHeight = 12;

    private const double SubtitleBaseline = 51;
    private const double TextLine = 16;
    private const double WideWidth = 768;
    private const double MinWideColumn = 200;
    private const double SecondLine = 19;
    private const double BelowTitle = 66;
    private const double RightPadding = 26;
    private const double AxisHeight = 46;
    private const double GapWithoutLabels = 8;

    public IReadOnlyList<PlacedText> Texts { get; private init; } = [];

    public static ChartLayout Of(Chart chart) => chart.IsForPrint ? ForPrint(chart) : ForScreen(chart);

    /// <summary>Returns the lines of a panel's legend. The last one is at the bottom of the header.</summary>
    public static IEnumerable<(List<LegendEntry> Entries, double Baseline)> LegendLines(PlacedPanel placed) =>
        Enumerable.Reverse(Wrap(placed.Panel.Legend, placed.Header.Width))
            .Select((line, i) => (line, placed.Header.Bottom - LegendLift - (i * SecondLine)));

    /// <summary>
    /// Returns how much wider the left margins must be, so that no axis title covers a tick label. All panels get the
    /// same amount, which keeps them aligned.
    /// </summary>
    private static int MissingMargin(Chart chart)
    {
        IEnumerable<double> missing =
            from panel in chart.Panels
            where panel is { Y.Label.Length: > 0, Empty: null }
            from tick in panel.Y.Ticks
            select AxisTitleBaseline + AroundTickLabels + ReportFont.Width(tick.Label, 11.5) - panel.LeftPadding;
        return (int)Math.Ceiling(missing.Append(0).Max());
    }

    private static Panel Widened(Panel panel, int extra) => panel with { LeftPadding = panel.LeftPadding + extra };

    /// <summary>
    /// Lays out a tight grid. With two columns, its text has 7 pt when it is printed 85 mm wide; a wide figure has 8 pt
    /// at 180 mm. Rows with the same titles show them and the labels of their X axis once.
    /// </summary>
    private static ChartLayout ForPrint(Chart chart)
    {
        int gap = chart.IsWide ? 26 : 14;
        int extra = MissingMargin(chart);
        int margin = chart.Panels[0].LeftPadding + extra;

        // The columns give up what the margin gains, because a wider figure would be printed with smaller text.
        double columnWidth = (chart.Columns == 1 ? 304 : 152) - Math.Ceiling((double)extra / chart.Columns);
        double top = HeaderHeight * (chart.Columns == 1 ? 0.4 : 1);
        if (chart.IsWide)
        {
            columnWidth = Math.Max(MinWideColumn, (WideWidth - margin) / chart.Columns);
            top = chart.Panels[0].Legend.Count > 0 ? HeaderHeight : 0;
        }

        List<PlacedPanel> placed = [];
        Panel[][] rows = [.. chart.Panels.Select(panel => Widened(panel, extra)).Chunk(chart.Columns)];
        foreach ((int index, Panel[] row) in rows.Index())
        {
            bool isFirst = index == 0 || rows[index - 1][0].Title != row[0].Title;
            bool isLast = index == rows.Length - 1 || rows[index + 1][0].Title != row[0].Title;
            top += isFirst ? HeaderHeight : 0;
            foreach ((int column, Panel whole) in row.Index())
            {
                Panel panel = whole with { Title = isFirst ? whole.Title : "", Legend = [] };
                if (column > 0)
                {
                    Tick[] unlabelled = [.. panel.Y.Ticks.Select(tick => tick with { Label = "" })];
                    panel = panel with { LeftPadding = 7, Y = panel.Y with { Label = "", Ticks = unlabelled } };
                }

                double left = margin + (column * columnWidth);
                Rect data = new(left, top, left + columnWidth - gap, top + panel.Height);
                placed.Add(new PlacedPanel(panel, data with { Top = top - HeaderHeight, Bottom = top }, data, isLast));
            }

            int below = row[0].X.Label.Length > 0 ? (int)AxisHeight : 28;
            top += row[0].Height + (isLast ? below : 16);
        }

        // A figure for print has no heading, so its conditions go below it.
        double width = margin + (chart.Columns * columnWidth);
        PlacedText[] conditions = chart.IsWide ? Paragraph(chart.Subtitle, 11.5, width, top + 11) : [];
        return WithNote(chart, width, top + (conditions.Length * TextLine), placed, conditions);
    }

    /// <summary>Completes a layout with the chart's note, which begins below <paramref name="top"/>.</summary>
    private static ChartLayout WithNote(
        Chart chart, double width, double top, List<PlacedPanel> panels, PlacedText[] subtitle)
    {
        PlacedText[] note = Paragraph(chart.Note, 11.5, width, top + 11);
        double height = note.Length > 0 ? note[^1].Baseline + 8 : top;
        return new ChartLayout(width, height, panels) { Texts = [.. subtitle, .. note] };
    }

    /// <summary>Breaks a text at spaces into lines that fit between the margins.</summary>
    private static PlacedText[] Paragraph(string text, double size, double width, double firstBaseline)
    {
        List<string> lines = [];
        foreach (string word in Break().Split(text).Where(word => word.Length > 0))
        {
            if (lines.Count > 0 && ReportFont.Width($"{lines[^1]} {word}", size) <= width - (2 * Margin))
            {
                lines[^1] += " " + word;
            }
            else
            {
                lines.Add(word);
            }
        }

        return [.. lines.Select((line, i) => new PlacedText(line, firstBaseline + (i * TextLine), size))];
    }

    /// <summary>Matches a space at which a line may break: one that does not separate a number from its unit.</summary>
    [GeneratedRegex(@"(?<!\d) ")]
    private static partial Regex Break();

    private static ChartLayout ForScreen(Chart chart)
    {
        PlacedText[] subtitle = Paragraph(chart.Subtitle, 12.5, Chart.Width, SubtitleBaseline);
        double top = BelowTitle + (TextLine * Math.Max(0, subtitle.Length - 1));
        double columnWidth = (double)Chart.Width / chart.Columns;
        int extra = MissingMargin(chart);
        List<PlacedPanel> placed = [];
        for (int first = 0; first < chart.Panels.Count; first += chart.Columns)
        {
            Panel[] row = [.. chart.Panels.Skip(first).Take(chart.Columns).Select(panel => Widened(panel, extra))];
            double height = row.Max(p => p.Height);
            double header = HeaderHeight + (SecondLine * row.Max(p => LinesBelowTitle(p, columnWidth)));
            double names = row.Any(p => p.NamesAbove.Any()) ? NamesHeight : 0;
            names += row.Any(p => p.Side.Count > 0) ? HeaderHeight : 0;
            bool labels = chart.Columns > 1 || !SharesAxisWithNext(chart, first);
            for (int i = 0; i < row.Length; i++)
            {
                double left = i * columnWidth;
                double right = left + columnWidth;
                double data = top + header + names;
                double side = row[i].Side.Sum(column => column.Width);
                placed.Add(new PlacedPanel(
                    row[i],
                    new Rect(left + Margin, top, right - RightPadding, top + header),
                    new Rect(left + row[i].LeftPadding, data, right - RightPadding - side, data + height),
                    labels));
            }

            top += header + names + height + (labels ? AxisHeight : GapWithoutLabels);
        }

        return WithNote(chart, Chart.Width, top + 6, placed, subtitle);
    }

    /// <summary>
    /// Returns how many lines the legend needs, or 0 if it fits beside the title. Character widths are conservative.
    /// </summary>
    private static int LinesBelowTitle(Panel panel, double columnWidth)
    {
        double width = columnWidth - Margin - RightPadding;
        return (panel.Title.Length * 7.8) + panel.Legend.Sum(WidthOf) > width ? Wrap(panel.Legend, width).Count : 0;
    }

    private static double WidthOf(LegendEntry entry) => (entry.Label.Length * 6.9) + 36;

    private static List<List<LegendEntry>> Wrap(IEnumerable<LegendEntry> legend, double width)
    {
        List<List<LegendEntry>> lines = [[]];
        foreach (LegendEntry entry in legend)
        {
            if (lines[^1].Count > 0 && lines[^1].Sum(WidthOf) + WidthOf(entry) > width)
            {
                lines.Add([]);
            }

            lines[^1].Add(entry);
        }

        return lines;
    }

    private static bool SharesAxisWithNext(Chart chart, int index) =>
        index + 1 < chart.Panels.Count
            && ReferenceEquals(chart.Panels[index].X, chart.Panels[index + 1].X);
}
