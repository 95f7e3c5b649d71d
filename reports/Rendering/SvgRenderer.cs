using System.Globalization;
using System.Net;
using System.Text;
using Testbed.Reports.Charts;

namespace Testbed.Reports.Rendering;

/// <summary>
/// Renders charts for the HTML page. Each panel has an HTML title and legend, and an SVG that fills the available
/// width. Colours are CSS variables, so that dark mode works.
/// </summary>
internal sealed class SvgRenderer
{
    private readonly StringBuilder html = new();
    private readonly LegendNames names;
    private readonly int pointsPerLine;

    private SvgRenderer(Chart chart)
    {
        names = new LegendNames(chart);
        pointsPerLine = Decimation.PointsPerLine(chart);
    }

    /// <summary>Returns the chart's markup without its title, which the page adds.</summary>
    public static string Render(Chart chart)
    {
        SvgRenderer renderer = new(chart);
        if (chart is { IsForPrint: true, Columns: > 2, Panels: [{ Legend.Count: > 0 } first, ..] })
        {
            // The legend of all panels does not fit above a narrow one.
            renderer.Legend(first);
            chart = chart with { Panels = [first with { Legend = [] }, .. chart.Panels.Skip(1)] };
        }

        renderer.html.Append(chart.Columns > 2 ? "<div class=\"panels\" style=\"grid-template-columns:"
                + $"repeat(auto-fit,minmax(max(220px,{100 / (chart.Columns + 1)}%),1fr))\">"
            : chart.Columns > 1 ? "<div class=\"panels two\">" : "<div class=\"panels\">");
        for (int i = 0; i < chart.Panels.Count; i++)
        {
            renderer.Panel(chart.Panels[i], HasXLabels(chart, i));
        }

        return renderer.html.Append("</div>").ToString();
    }

    /// <summary>
    /// Returns true if the panel shows X labels. On a shared axis, only the lowest non-empty panel does.
    /// </summary>
    private static bool HasXLabels(Chart chart, int index) => chart.Columns > 1
        || !chart.Panels.Skip(index + 1).Any(
            p => p.Empty is null && ReferenceEquals(p.X, chart.Panels[index].X));

    private void Panel(Panel panel, bool hasXLabels)
    {
        html.Append("<div class=\"panel\"><div class=\"head\"><b>").Append(Encode(panel.Title)).Append("</b>");
        if (panel.Empty is not null)
        {
            html.Append("</div><p class=\"empty\">").Append(Encode(panel.Empty)).Append("</p></div>\n");
            return;
        }

        html.Append(IsUnitSaid(panel) ? "" : $"<span>{Encode(panel.Y.Label)}</span>");
        Legend(panel);
        SvgMarks marks = new(panel, names, pointsPerLine);
        string above = panel.NamesAbove.Any() ? " above" : "";
        string below = !hasXLabels ? "" : panel.X.Label.Length == 0 ? " ticks" : " ticks label";
        int height = panel.Height * SvgMarks.PerPixel;
        html.Append(CultureInfo.InvariantCulture,
            $"</div><svg class=\"plot{above}{below}{Room(panel)}\" height=\"{panel.Height}\" role=\"img\" ")
            .Append(panel.Side.Count == 0 ? "" : $"style=\"--side:{panel.Side.Sum(column => column.Width)}px\" ")
            .Append(CultureInfo.InvariantCulture, $"aria-label=\"{Encode(panel.Title)}\">")
            .Append(CultureInfo.InvariantCulture,
                $"<svg class=\"data\" width=\"100%\" height=\"{panel.Height}\" ")
            .Append(CultureInfo.InvariantCulture,
                $"viewBox=\"0 0 {SvgMarks.Width} {height}\" preserveAspectRatio=\"none\">");
        Grid(panel, height);
        html.Append(marks.Stretched).Append("</svg><path class=\"f\" d=\"M0 0V")
            .Append(CultureInfo.InvariantCulture, $"{panel.Height}\"/>")
            .Append(CultureInfo.InvariantCulture,
                $"<line class=\"f\" x2=\"100%\" y1=\"{panel.Height}\" y2=\"{panel.Height}\"/>")
            .Append(marks.Over);
        YTicks(panel);
        if (panel.Side.Count > 0)
        {
            SideColumns(panel);
        }

        if (hasXLabels)
        {
            XTicks(panel);
        }

        html.Append("</svg></div>\n");
    }

    /// <summary>
    /// Returns true if the Y axis label is redundant, because the bar labels or the title already give the unit.
    /// </summary>
    private static bool IsUnitSaid(Panel panel) =>
        panel.X.Label.Length == 0 || panel.Title.Contains(panel.Y.Label, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the CSS class that reserves space for row labels left of the plotting area.</summary>
    private static string Room(Panel panel) => panel.LeftPadding switch
    {
        _ when panel.Side.Count > 0 => " rows",
        > 230 => " longer",
        > 120 => " long",
        > 80 => " names",
        _ => "",
    };

    private void Legend(Panel panel)
    {
        if (panel.Legend.Count == 0)
        {
            return;
        }

        html.Append("<span class=\"keys\">");
        foreach (LegendEntry entry in panel.Legend)
        {
            string symbol = entry.Symbol == Symbol.Circle ? "" : " " + Lower(entry.Symbol);
            html.Append(CultureInfo.InvariantCulture, $"<span class=\"key\" data-k=\"{names.Of(entry)}\">")
                .Append(CultureInfo.InvariantCulture, $"<i class=\"{Lower(entry.Shape)}{symbol} {Lower(entry.Tone)}\">")
                .Append("</i>").Append(Encode(entry.Label)).Append("</span>");
        }

        html.Append("</span>");
    }

    private void Grid(Panel panel, int height)
    {
        SvgPath across = new();
        foreach (Tick tick in panel.Y.Grid ? panel.Y.Ticks : [])
        {
            double y = (panel.Y.Max - tick.Position) / (panel.Y.Max - panel.Y.Min) * height;
            across.Move(0, y);
            across.Line(SvgMarks.Width, y);
        }

        SvgPath upright = new();
        foreach (Tick tick in panel.X.Grid ? panel.X.Ticks : [])
        {
            double x = (tick.Position - panel.X.Min) / (panel.X.Max - panel.X.Min) * SvgMarks.Width;
            upright.Move(x, 0);
            upright.Line(x, height);
        }

        html.Append(CultureInfo.InvariantCulture, $"<path class=\"g\" d=\"{across}\"/>")
            .Append(CultureInfo.InvariantCulture, $"<path class=\"g x\" d=\"{upright}\"/>");
    }

    private void YTicks(Panel panel)
    {
        html.Append("<g class=\"yt\">");
        foreach (Tick tick in panel.Y.Ticks)
        {
            double y = Baseline(panel, tick);
            html.Append(CultureInfo.InvariantCulture, $"<text x=\"-6\" y=\"{y:0.#}\">{Encode(tick.Label)}</text>");
        }

        html.Append("</g>");
    }

    /// <summary>Writes the columns twice: all of them for wide screens, and the key ones for narrow screens.</summary>
    private void SideColumns(Panel panel)
    {
        int right = 0;
        foreach (SideColumn column in panel.Side)
        {
            right += column.Width;
            Write(column.IsKey ? "side main" : "side", right, column.Header, column.Cells);
        }

        SideColumn[] keys = [.. panel.Side.Where(column => column.IsKey)];
        Write("brief main", 0, "", panel.Y.Ticks.Select((_, i) => string.Join(", ", keys.Select(key => key.Cells[i]))));

        void Write(string cssClass, int offset, string header, IEnumerable<string> cells)
        {
            string start = $"<text x=\"100%\" dx=\"{offset}\"";
            html.Append(CultureInfo.InvariantCulture, $"<g class=\"{cssClass}\">{start} y=\"-5\">{Encode(header)}</text>");
            foreach ((Tick tick, string cell) in panel.Y.Ticks.Zip(cells))
            {
                html.Append(CultureInfo.InvariantCulture, $"{start} y=\"{Baseline(panel, tick):0.#}\">{Encode(cell)}</text>");
            }

            html.Append("</g>");
        }
    }

    private static double Baseline(Panel panel, Tick tick) =>
        ((panel.Y.Max - tick.Position) / (panel.Y.Max - panel.Y.Min) * panel.Height) + 4;

    private void XTicks(Panel panel)
    {
        int y = panel.Height + 15;
        TextRow row = new();
        html.Append("<g class=\"xt\">");
        foreach (Tick tick in panel.X.Ticks)
        {
            double share = (tick.Position - panel.X.Min) / (panel.X.Max - panel.X.Min);
            // An axis without a grid is categorical, so no label may be hidden. Labels wrap to two lines instead.
            string missing = panel.X.Grid ? row.ClassOfNext(tick.Label, share, isCentred: true) : "";
            string[] lines = panel.X.Grid ? [tick.Label] : tick.Label.Split(": ", 2);
            for (int i = 0; i < lines.Length; i++)
            {
                html.Append(CultureInfo.InvariantCulture,
                    $"<text x=\"{SvgMarks.Share(panel.X, tick.Position)}\" y=\"{y + (13 * i)}\"{missing}>")
                    .Append(Encode(lines[i])).Append("</text>");
            }
        }

        html.Append(CultureInfo.InvariantCulture,
            $"</g><text class=\"xl\" x=\"50%\" y=\"{panel.Height + 32}\">{Encode(panel.X.Label)}</text>");
    }

    private static string Lower<T>(T value) where T : struct, Enum => value.ToString().ToLowerInvariant();

    private static string Encode(string text) => WebUtility.HtmlEncode(text);
}
