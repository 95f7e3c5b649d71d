using System.Globalization;
using System.Xml.Linq;
using Testbed.Reports.Charts;

namespace Testbed.Reports.Png;

/// <summary>
/// Writes the lines and texts of a chart as a standalone SVG file, in the layout of its PNG. The page's SVG needs the
/// page's styles, and Skia's SVG output loses dashes.
/// </summary>
internal sealed class PrintSvg
{
    private static readonly XNamespace Svg = "http://www.w3.org/2000/svg";

    private readonly List<XElement> elements = [];

    public static string Render(Chart chart)
    {
        ChartLayout layout = ChartLayout.Of(chart);
        PrintSvg figure = new();
        figure.Add("rect", ("width", layout.Width), ("height", layout.Height), ("fill", "white"));
        if (chart.IsForPrint)
        {
            figure.Legend(chart.Panels[0].Legend, layout.Panels[^1].Data.Right, ChartLayout.Margin);
        }
        else
        {
            figure.Text(chart.Title, ChartLayout.Margin, ChartLayout.TitleBaseline, "start")
                .Add(new XAttribute("font-size", 19), new XAttribute("font-weight", "bold"));
        }

        foreach (PlacedPanel placed in layout.Panels)
        {
            foreach ((List<LegendEntry> entries, double baseline) in ChartLayout.LegendLines(placed))
            {
                figure.Legend(entries, placed.Header.Right, baseline);
            }

            figure.Axes(placed);
            figure.Marks(placed);
        }

        foreach (PlacedText line in layout.Texts)
        {
            figure.Text(line.Text, ChartLayout.Margin, line.Baseline, "start", Tone.Muted);
        }

        XElement root = new(
            Svg + "svg",
            new XAttribute("viewBox", string.Create(CultureInfo.InvariantCulture, $"0 0 {layout.Width} {layout.Height}")),
            new XAttribute("font-family", ReportFont.Family + ", Helvetica, Arial, sans-serif"),
            new XAttribute("font-size", 11.5),
            figure.elements);
        return root + "\n";
    }

    private void Legend(IEnumerable<LegendEntry> entries, double right, double y)
    {
        foreach (LegendEntry entry in entries.Reverse())
        {
            double left = right - ReportFont.Width(entry.Label, 12);
            Text(entry.Label, left, y, "start", Tone.Muted);
            bool isDashed = entry.Shape == LegendShape.Dashed;
            Line(entry.Shape == LegendShape.Dot
                ? new([left - 14], [y - 4], entry.Tone) { DotRadius = 4, Symbol = entry.Symbol }
                : new([left - 26, left - 6], [y - 4, y - 4], entry.Tone) { Dashed = isDashed });
            right = left - 40;
        }
    }

    private void Axes(PlacedPanel placed)
    {
        Panel panel = placed.Panel;
        Rect area = placed.Data;
        double baseline = placed.Header.Top + ChartLayout.HeaderHeight - ChartLayout.LegendLift;
        Text(panel.Title, placed.Header.Left, baseline, "start").SetAttributeValue("font-weight", "bold");
        double axisTitle = area.Left - panel.LeftPadding + ChartLayout.AxisTitleBaseline;
        Text(panel.Y.Label, -(area.Top + area.Bottom) / 2, axisTitle, "middle", Tone.Muted)
            .SetAttributeValue("transform", "rotate(-90)");
        Line(new([area.Left, area.Left, area.Right], [area.Top, area.Bottom, area.Bottom], Tone.Muted) { Width = 0.8 });
        foreach (Tick tick in panel.Y.Ticks)
        {
            double y = placed.Y(tick.Position);
            Line(new([area.Left, area.Right], [y, y], Tone.Muted) { Width = 0.8, Opacity = 0.25 });
            Text(tick.Label, area.Left - 6, y + 4, "end");
        }

        foreach (double x in panel.X.Grid ? panel.X.Ticks.Select(tick => placed.X(tick.Position)) : [])
        {
            Line(new([x, x], [area.Top, area.Bottom], Tone.Muted) { Width = 0.8, Opacity = 0.25 });
        }

        if (placed.XLabels)
        {
            foreach (Tick tick in panel.X.Ticks)
            {
                Text(tick.Label, placed.X(tick.Position), area.Bottom + 17, "middle");
            }

            Text(panel.X.Label, (area.Left + area.Right) / 2, area.Bottom + 37, "middle", Tone.Muted);
        }
    }

    private void Marks(PlacedPanel placed)
    {
        foreach (Mark mark in placed.Panel.Marks)
        {
            switch (mark)
            {
                case LineMark line:
                    Line(line with { Xs = [.. line.Xs.Select(placed.X)], Ys = [.. line.Ys.Select(placed.Y)] });
                    break;
                case TextMark { Anchor: Anchor.Above } text:
                    Text(text.Text, placed.X(text.X), placed.Y(text.Y) - 3, "middle", text.Tone)
                        .SetAttributeValue("font-size", text.Size);
                    break;
                default:
                    throw new InvalidOperationException($"unsupported mark type {mark.GetType().Name}");
            }
        }
    }

    /// <summary>Draws a line whose coordinates are pixels.</summary>
    private void Line(LineMark line)
    {
        string colour = Palette.Light(line.Tone);
        int[] known = [.. Enumerable.Range(0, line.Xs.Count).Where(i => !double.IsNaN(line.Ys[i]))];
        string path = string.Concat(known.Select(i => string.Create(
            CultureInfo.InvariantCulture, $"{(known.Contains(i - 1) ? 'L' : 'M')}{line.Xs[i]:0.##} {line.Ys[i]:0.##}")));
        Add("path", ("d", path), ("fill", "none"), ("stroke", colour), ("stroke-width", line.Width),
            ("stroke-opacity", line.Opacity), ("stroke-dasharray", line.Dashed ? "5 3" : "none"));
        foreach (int i in line.DotRadius > 0 ? known : [])
        {
            if (line.Symbol != Symbol.Circle)
            {
                IEnumerable<string> corners = Symbols.Corners(line.Symbol, line.DotRadius).Select(at => string.Create(
                    CultureInfo.InvariantCulture, $"{line.Xs[i] + at.X:0.##},{line.Ys[i] + at.Y:0.##}"));
                Add("polygon", ("points", string.Join(' ', corners)), ("fill", colour));
                continue;
            }

            Add("circle", ("cx", line.Xs[i]), ("cy", line.Ys[i]), ("r", line.DotRadius - 0.75), ("stroke", colour),
                ("stroke-width", 1.5), ("fill", line.IsHollow ? "white" : colour));
        }
    }

    private XElement Text(string text, double x, double y, string anchor, Tone tone = Tone.Ink)
    {
        XElement element = Add("text", ("x", x), ("y", y), ("text-anchor", anchor), ("fill", Palette.Light(tone)));
        element.Value = TableLayout.Printable(text);
        return element;
    }

    private XElement Add(string tag, params (string Name, object Value)[] attributes)
    {
        elements.Add(new XElement(Svg + tag, attributes.Select(each => new XAttribute(each.Name, each.Value))));
        return elements[^1];
    }
}
