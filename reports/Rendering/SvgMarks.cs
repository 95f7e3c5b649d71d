using System.Globalization;
using System.Net;
using System.Text;
using Testbed.Reports.Charts;

namespace Testbed.Reports.Rendering;

/// <summary>
/// Renders a panel's marks as SVG. Lines and boxes use a coordinate system that the browser stretches to the available
/// width. Text and dots are overlaid at percentage positions so that they are not distorted.
/// </summary>
internal sealed class SvgMarks
{
    /// <summary>The width of the stretched coordinate system, independent of the axis range.</summary>
    public const int Width = 10_000;

    /// <summary>The number of vertical units per CSS pixel.</summary>
    public const int PerPixel = 10;

    private readonly StringBuilder stretched = new();
    private readonly StringBuilder over = new();
    private readonly HashSet<string> barsDrawn = [];
    private readonly TextRow above = new();
    private readonly Panel panel;
    private readonly LegendNames names;
    private readonly int pointsPerLine;

    /// <summary>Draws the marks of a panel, back to front.</summary>
    public SvgMarks(Panel panel, LegendNames names, int pointsPerLine)
    {
        this.panel = panel;
        this.names = names;
        this.pointsPerLine = pointsPerLine;
        foreach (Mark mark in panel.Marks)
        {
            Add(mark);
        }
    }

    public string Stretched => stretched.ToString();

    public string Over => over.ToString();

    /// <summary>Formats an axis position as a percentage of the width, such as "12.34%".</summary>
    public static string Share(Axis axis, double value) => string.Create(CultureInfo.InvariantCulture,
        $"{(value - axis.Min) / (axis.Max - axis.Min) * 100:0.##}%");

    private void Add(Mark mark)
    {
        switch (mark)
        {
            case LineMark line:
                Line(line);
                break;
            case BandMark band:
                Band(band);
                break;
            case BoxMark { Name: { } name, Hint: null } bar:
                if (barsDrawn.Add(name))
                {
                    Bars(name, bar);
                }

                break;
            case BoxMark box:
                Box(box);
                break;
            case RuleMark rule:
                SvgPath across = new();
                across.Move(rule.Horizontal ? 0 : X(rule.Value), rule.Horizontal ? Y(rule.Value) : 0);
                across.Line(rule.Horizontal ? Width : X(rule.Value),
                    rule.Horizontal ? Y(rule.Value) : panel.Height * PerPixel);
                Stroke(across, rule, rule.Width, rule.Dashed);
                break;
            case WhiskerMark whisker:
                SvgPath reach = new();
                reach.Move(X(whisker.Low), Y(whisker.Y));
                reach.Line(X(whisker.High), Y(whisker.Y));
                Stroke(reach, whisker, 2.5, false);
                Dot(whisker.Middle, whisker.Y, 4.5, whisker);
                break;
            case TextMark text:
                Text(text);
                break;
            default:
                throw new InvalidOperationException($"unsupported mark type {mark.GetType().Name}");
        }
    }

    private void Line(LineMark line)
    {
        (IReadOnlyList<double> xs, IReadOnlyList<double> ys) =
            Decimation.MinMax(line.Xs, line.Ys, pointsPerLine);
        SvgPath path = new();
        bool pen = false;
        for (int i = 0; i < xs.Count; i++)
        {
            if (double.IsNaN(ys[i]))
            {
                pen = false;
                continue;
            }

            if (pen)
            {
                path.Line(X(xs[i]), Y(ys[i]));
            }
            else
            {
                path.Move(X(xs[i]), Y(ys[i]));
            }

            pen = true;
            if (line is { DotRadius: > 0, Symbol: not Symbol.Circle })
            {
                Polygon(xs[i], ys[i], line);
            }
            else if (line.DotRadius > 0)
            {
                Dot(xs[i], ys[i], line.DotRadius, line);
            }
        }

        if (line.Width > 0)
        {
            Stroke(path, line, line.Width, line.Dashed);
        }
    }

    private void Band(BandMark band)
    {
        SvgPath path = new();
        path.Move(X(band.Xs[0]), Y(band.Lows[0]));
        foreach ((double x, double y) in band.Outline(pointsPerLine))
        {
            path.Line(X(x), Y(y));
        }

        stretched.Append(CultureInfo.InvariantCulture,
            $"<path d=\"{path}z\" fill=\"{Colour(band.Tone)}\"{Looks(band)}/>");
    }

    private void Stroke(SvgPath path, Mark mark, double width, bool dashed) =>
        stretched.Append("<path class=\"l\" d=\"").Append(path.ToString()).Append('"')
            .Append(CultureInfo.InvariantCulture, $" stroke=\"{Colour(mark.Tone)}\"")
            .Append(width == 1 ? "" : $" stroke-width=\"{Number(width)}\"")
            .Append(dashed ? " stroke-dasharray=\"5 3\"" : "")
            .Append(Looks(mark)).Append("/>");

    private void Dot(double x, double y, double radius, Mark mark) =>
        over.Append(CultureInfo.InvariantCulture,
            $"<circle cx=\"{Share(panel.X, x)}\" cy=\"{Number(Y(y) / PerPixel)}\" r=\"{Number(radius)}\" ")
            .Append(CultureInfo.InvariantCulture, $"fill=\"{Colour(mark.Tone)}\"{Looks(mark)}/>");

    /// <summary>Draws a symbol. The corners of a polygon cannot be percentages, so it gets its own viewport.</summary>
    private void Polygon(double x, double y, LineMark line)
    {
        IEnumerable<string> corners = Symbols.Corners(line.Symbol, line.DotRadius).Select(each => $"{Number(each.X)},{Number(each.Y)}");
        over.Append(CultureInfo.InvariantCulture, $"<svg x=\"{Share(panel.X, x)}\" y=\"{Number(Y(y) / PerPixel)}\" overflow=\"visible\">")
            .Append(CultureInfo.InvariantCulture,
                $"<polygon points=\"{string.Join(' ', corners)}\" fill=\"{Colour(line.Tone)}\"{Looks(line)}/></svg>");
    }

    private void Bars(string name, BoxMark first)
    {
        SvgPath path = new();
        foreach (BoxMark box in panel.Marks.OfType<BoxMark>().Where(b => b.Name == name))
        {
            (double left, double top, double right, double bottom) = Edges(box);
            path.Box(left, top, right, bottom);
        }

        stretched.Append(CultureInfo.InvariantCulture,
            $"<path d=\"{path}\" fill=\"{Colour(first.Tone)}\"{Looks(first)}/>");
    }

    private void Box(BoxMark box)
    {
        (double left, double top, double right, double bottom) = Edges(box);
        if (right > left && bottom > top)
        {
            stretched.Append(CultureInfo.InvariantCulture,
                $"<rect x=\"{left:0}\" y=\"{top:0}\" width=\"{Math.Max(1, right - left):0}\" ")
                .Append(CultureInfo.InvariantCulture,
                    $"height=\"{bottom - top:0}\" fill=\"{Colour(box.Tone)}\"{Looks(box)}")
                .Append(box.Hint is { } hint ? $"><title>{Encode(hint)}</title></rect>" : "/>");
        }
    }

    private (double Left, double Top, double Right, double Bottom) Edges(BoxMark box) =>
    (
        X(Math.Clamp(box.X1, panel.X.Min, panel.X.Max)), Y(Math.Clamp(box.Y2, panel.Y.Min, panel.Y.Max)),
        X(Math.Clamp(box.X2, panel.X.Min, panel.X.Max)), Y(Math.Clamp(box.Y1, panel.Y.Min, panel.Y.Max))
    );

    private void Text(TextMark text)
    {
        double lift = text.Anchor == Anchor.Above ? -3 : text.Size * 0.36;
        string y = text.IsAbove ? "-4" : Number((Y(text.Y) / PerPixel) + lift);
        // Text after a double space is hidden on narrow screens.
        string[] words = text.Text.Split("  ", 2);
        string anchor = text.Anchor switch { Anchor.Left => "", Anchor.Right => "end", _ => "middle" };
        over.Append(CultureInfo.InvariantCulture, $"<text x=\"{Share(panel.X, text.X)}\" y=\"{y}\"")
            .Append(anchor.Length == 0 ? "" : $" text-anchor=\"{anchor}\"")
            .Append(text.Size == 11 ? "" : $" font-size=\"{Number(text.Size)}\"")
            .Append(text.Tone == Tone.Ink ? "" : $" fill=\"{Colour(text.Tone)}\"")
            .Append(text.Bold ? " font-weight=\"600\"" : "").Append(Stretch(text))
            .Append('>').Append(Encode(words[0]))
            .Append(words.Length > 1 ? $"<tspan class=\"w\"> {Encode(words[1])}</tspan>" : "").Append("</text>");
    }

    /// <summary>
    /// Returns the attributes that let the script keep an interval's label in view, plus the class that hides the label
    /// initially if it does not fit.
    /// </summary>
    private string Stretch(TextMark text)
    {
        if (text.Until is not double until)
        {
            return "";
        }

        double share = (text.X - panel.X.Min) / (panel.X.Max - panel.X.Min);
        string missing = text.NeedsRoom ? TextRow.ClassOf(text, panel.X)
            : text.IsAbove ? above.ClassOfNext(text.Text, share, isCentred: false) : "";
        return $" dx=\"{(text.Anchor == Anchor.Right ? -4 : 4)}\" data-to=\"{Share(panel.X, until)[..^1]}\""
            + (text.NeedsRoom ? " data-room=\"\"" : "") + missing;
    }

    /// <summary>Returns the attributes for a mark's opacity and legend entry index.</summary>
    private string Looks(Mark mark) =>
        (mark.Opacity >= 1 ? "" : $" opacity=\"{Number(mark.Opacity)}\"")
        + (names.Of(mark, panel) is int number ? $" data-k=\"{number}\"" : "");

    private double X(double value) => (value - panel.X.Min) / (panel.X.Max - panel.X.Min) * Width;

    private double Y(double value) =>
        (panel.Y.Max - value) / (panel.Y.Max - panel.Y.Min) * panel.Height * PerPixel;

    private static string Number(double value) => value.ToString("0.##", CultureInfo.InvariantCulture);

    private static string Colour(Tone tone) => $"var(--{tone.ToString().ToLowerInvariant()})";

    private static string Encode(string text) => WebUtility.HtmlEncode(text);
}
