namespace Testbed.Reports.Charts;

/// <summary>
/// A renderer-independent description of a chart, in axis coordinates. Both the PNG and the SVG are drawn from it, so
/// they always agree.
/// </summary>
/// <param name="Name">The file name without extension.</param>
/// <param name="Panels">The panels, in reading order.</param>
/// <param name="Columns">The number of panels per row.</param>
internal sealed record Chart(
    string Name, string Title, string Subtitle, IReadOnlyList<Panel> Panels, int Columns = 1)
{
    /// <summary>The width in CSS pixels. PNGs are rendered at twice this size.</summary>
    public const int Width = 1080;

    /// <summary>A sentence that explains the marks, or an empty string if the legends do.</summary>
    public string Note { get; init; } = "";

    /// <summary>
    /// True for a figure for print. It has no title, two panels fit in one column of a paper, and the panels share
    /// their axis labels and the first panel's legend.
    /// </summary>
    public bool IsForPrint { get; init; }

    /// <summary>True if a figure for print spans both columns of a paper.</summary>
    public bool IsWide { get; init; }

    /// <summary>True if the page's banner or the panels' titles already say what the title says.</summary>
    public bool OmitsTitleOnPage { get; init; }

    /// <summary>True if the chart is also written as an SVG file, which supports only lines and texts.</summary>
    public bool HasSvgFile { get; init; }
}

internal sealed record Panel
{
    public required string Title { get; init; }

    public required Axis X { get; init; }

    public required Axis Y { get; init; }

    /// <summary>Height of the plotting area in CSS pixels.</summary>
    public int Height { get; init; } = 150;

    /// <summary>The marks, in drawing order from back to front.</summary>
    public IReadOnlyList<Mark> Marks { get; init; } = [];

    /// <summary>Legend, drawn above the plotting area so that it never covers data.</summary>
    public IReadOnlyList<LegendEntry> Legend { get; init; } = [];

    /// <summary>The message shown instead of the plot when there is no data.</summary>
    public string? Empty { get; init; }

    /// <summary>The labels shown in the strip above the plotting area.</summary>
    public IEnumerable<TextMark> NamesAbove =>
        Empty is null ? Marks.OfType<TextMark>().Where(t => t.IsAbove) : [];

    /// <summary>The width of the left margin. Ratio charts widen it for long metric names.</summary>
    public int LeftPadding { get; init; } = 78;

    /// <summary>Columns of text to the right of the plotting area, with one cell for each tick of the Y axis.</summary>
    public IReadOnlyList<SideColumn> Side { get; init; } = [];
}

/// <param name="IsKey">True if the column is emphasized, and stays visible on a narrow screen.</param>
internal sealed record SideColumn(string Header, IReadOnlyList<string> Cells, bool IsKey = false)
{
    /// <summary>The estimated width in CSS pixels, including the gap on its left.</summary>
    public int Width => 18 + (7 * Cells.Append(Header).Max(text => text.Length));
}

internal sealed record LegendEntry(string Label, Tone Tone, LegendShape Shape = LegendShape.Line)
{
    /// <summary>The shape of a <see cref="LegendShape.Dot"/>.</summary>
    public Symbol Symbol { get; init; }
}

internal enum LegendShape
{
    Line,

    Dashed,

    Box,

    Pale,

    Dot,

    /// <summary>A translucent area.</summary>
    Band,
}

/// <summary>A chart axis. Marks use its coordinates, which are base-10 logarithms on a log axis.</summary>
internal sealed record Axis(string Label, double Min, double Max, IReadOnlyList<Tick> Ticks)
{
    /// <summary>Positions of unlabelled ticks.</summary>
    public IReadOnlyList<double> Minor { get; init; } = [];

    public bool Grid { get; init; } = true;

    public Reading Reading { get; init; }

    /// <summary>The time of day at 0 on a time axis. Null if there is no single one, as in a comparison.</summary>
    public DateTimeOffset? ZeroUtc { get; init; }
}

/// <summary>Specifies how to interpret an axis's coordinates.</summary>
internal enum Reading
{
    Plain,

    /// <summary>Seconds since measurement began. Panels with a time axis share one hover cursor.</summary>
    Time,

    /// <summary>The base-10 logarithm of the value.</summary>
    Log,

    /// <summary>The base-10 logarithm of a latency in microseconds.</summary>
    Latency,

    /// <summary>The base-10 logarithm of a size in bytes.</summary>
    Size,

    /// <summary>See <see cref="AxisScales.PercentilePosition"/>.</summary>
    Percentile,
}

internal readonly record struct Tick(double Position, string Label);

/// <summary>A graphical element in a panel.</summary>
internal abstract record Mark(Tone Tone)
{
    /// <summary>The opacity, from 0 to 1.</summary>
    public double Opacity { get; init; } = 1;

    /// <summary>The tooltip text. Used only for boxes in the HTML page.</summary>
    public string? Hint { get; init; }

    /// <summary>
    /// The label of the mark's legend entry, which may be in any panel. If null, a line is matched to the only entry of
    /// the same colour.
    /// </summary>
    public string? Name { get; init; }
}

/// <summary>A line through points. A NaN value leaves a gap.</summary>
internal sealed record LineMark(IReadOnlyList<double> Xs, IReadOnlyList<double> Ys, Tone Tone) : Mark(Tone)
{
    /// <summary>Stroke width in CSS pixels.</summary>
    public double Width { get; init; } = 1.6;

    public bool Dashed { get; init; }

    /// <summary>The radius of the dot at each point in CSS pixels, or 0 for no dots.</summary>
    public double DotRadius { get; init; }

    public Symbol Symbol { get; init; }

    /// <summary>True to draw the dots as rings, which distinguishes two lines without colour.</summary>
    public bool IsHollow { get; init; }
}

/// <summary>The filled area between two lines that have no gaps.</summary>
internal sealed record BandMark(
    IReadOnlyList<double> Xs, IReadOnlyList<double> Lows, IReadOnlyList<double> Highs, Tone Tone) : Mark(Tone)
{
    /// <summary>Returns the corners of the area, with at most about this many points on each edge.</summary>
    public IEnumerable<(double X, double Y)> Outline(int maxPoints)
    {
        var upper = Decimation.MinMax(Xs, Highs, maxPoints);
        var lower = Decimation.MinMax(Xs, Lows, maxPoints);
        return upper.Xs.Zip(upper.Ys).Concat(lower.Xs.Zip(lower.Ys).Reverse());
    }
}

/// <summary>A filled rectangle. An infinite coordinate extends it to the edge of the plot.</summary>
internal sealed record BoxMark(double X1, double X2, double Y1, double Y2, Tone Tone) : Mark(Tone)
{
    /// <summary>The value that a bar represents, or null if the box is not a bar.</summary>
    public double? Value { get; init; }
}

/// <summary>A horizontal or vertical reference line that spans the panel.</summary>
internal sealed record RuleMark(bool Horizontal, double Value, Tone Tone) : Mark(Tone)
{
    public bool Dashed { get; init; } = true;

    /// <summary>Stroke width in CSS pixels.</summary>
    public double Width { get; init; } = 1;
}

internal sealed record WhiskerMark(double Low, double Middle, double High, double Y, Tone Tone) : Mark(Tone);

/// <summary>A text label. If Y is infinite, the label is drawn above the plotting area.</summary>
internal sealed record TextMark(double X, double Y, string Text, Tone Tone, Anchor Anchor) : Mark(Tone)
{
    /// <summary>True if the text is drawn above the plotting area, where it covers no data.</summary>
    public bool IsAbove => double.IsPositiveInfinity(Y);

    /// <summary>The end of the labelled interval that starts at X, or null if the text labels no interval.</summary>
    public double? Until { get; init; }

    /// <summary>True if the text is shown only when it fits inside its interval.</summary>
    public bool NeedsRoom { get; init; }

    /// <summary>The font size in CSS pixels.</summary>
    public double Size { get; init; } = 11;

    public bool Bold { get; init; }
}

/// <summary>Specifies which point of a text is placed at its coordinates.</summary>
internal enum Anchor
{
    /// <summary>Left edge, vertically centred.</summary>
    Left,

    /// <summary>Right edge, vertically centred.</summary>
    Right,

    /// <summary>Bottom centre, so that the text appears above the point.</summary>
    Above,
}
