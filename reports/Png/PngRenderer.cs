using ScottPlot;
using ScottPlot.TickGenerators;
using SkiaSharp;
using Testbed.Reports.Charts;
using Palette = Testbed.Reports.Charts.Palette;
using Tick = Testbed.Reports.Charts.Tick;

namespace Testbed.Reports.Png;

/// <summary>
/// Renders charts as PNG images without a display. ScottPlot draws the axes and data, and Skia draws the titles and
/// legends.
/// </summary>
public sealed class PngRenderer : ChartPainter
{
    /// <summary>Device pixels per CSS pixel.</summary>
    internal const int Scale = 2;

    /// <summary>The scale of a figure for print, which gives over 600 dpi in one column.</summary>
    private const int PrintScale = 6;

    /// <summary>The scale that gives over 400 dpi across both columns.</summary>
    private const int WidePrintScale = 4;

    private const float RowFontSize = 13;
    private const float RightOfData = 20;
    private const float AboveData = 8;

    internal override byte[] Png(Chart chart) => Render(chart);

    internal override string Svg(Chart chart) => PrintSvg.Render(chart);

    internal static byte[] Render(Chart chart)
    {
        ChartLayout layout = ChartLayout.Of(chart);
        int scale = chart switch
        {
            { IsWide: true } => WidePrintScale,
            { IsForPrint: true } => PrintScale,
            _ => Scale,
        };
        SKImageInfo info = new((int)layout.Width * scale, (int)Math.Ceiling(layout.Height) * scale);
        using SKSurface surface = SKSurface.Create(info);
        surface.Canvas.Scale(scale);
        Draw(surface.Canvas, chart, layout);
        using SKImage image = surface.Snapshot();
        using SKData data = image.Encode(SKEncodedImageFormat.Png, 100);
        return data.ToArray();
    }

    private static void Draw(SKCanvas canvas, Chart chart, ChartLayout layout)
    {
        canvas.Clear(SKColors.White);
        double room = layout.Width - (2 * ChartLayout.Margin);
        if (chart.IsForPrint)
        {
            Legend(canvas, chart.Panels[0].Legend, layout.Panels[^1].Data.Right, ChartLayout.Margin);
        }
        else
        {
            Line(chart.Title, ChartLayout.TitleBaseline, 19, Tone.Ink, bold: true);
        }

        foreach (PlacedPanel placed in layout.Panels)
        {
            Body(canvas, placed);
            Header(canvas, placed);
            SideColumns(canvas, placed);
        }

        foreach (PlacedText line in layout.Texts)
        {
            Line(line.Text, line.Baseline, line.Size, Tone.Muted, bold: false);
        }

        void Line(string text, double y, double size, Tone tone, bool bold) =>
            Text(canvas, text, ChartLayout.Margin, y, FitSize(text, size, room, bold), tone, bold);
    }

    private static void SideColumns(SKCanvas canvas, PlacedPanel placed)
    {
        double right = placed.Data.Right;
        foreach (SideColumn column in placed.Panel.Side)
        {
            right += column.Width;
            Cell(column.Header, placed.Data.Top - 5, Tone.Muted, bold: false);
            foreach ((Tick tick, string cell) in placed.Panel.Y.Ticks.Zip(column.Cells))
            {
                Cell(cell, placed.Y(tick.Position) + 4.5, Tone.Ink, column.IsKey);
            }
        }

        void Cell(string text, double y, Tone tone, bool bold) =>
            Text(canvas, text, right - ReportFont.Width(text, RowFontSize, bold), y, RowFontSize, tone, bold);
    }

    private static void Header(SKCanvas canvas, PlacedPanel placed)
    {
        double first = placed.Header.Top + ChartLayout.HeaderHeight - ChartLayout.LegendLift;
        Text(canvas, placed.Panel.Title, placed.Header.Left, first, 13, Tone.Ink, true);
        foreach (TextMark name in placed.Panel.NamesAbove)
        {
            NameAbove(canvas, placed, name);
        }

        foreach ((List<LegendEntry> entries, double baseline) in ChartLayout.LegendLines(placed))
        {
            Legend(canvas, entries, placed.Header.Right, baseline);
        }
    }

    private static void Legend(SKCanvas canvas, IEnumerable<LegendEntry> entries, double right, double baseline)
    {
        double x = right;
        foreach (LegendEntry entry in entries.Reverse())
        {
            x -= ReportFont.Width(entry.Label, 12);
            Text(canvas, entry.Label, x, baseline, 12, Tone.Muted, false);
            x -= 26;
            Swatch(canvas, entry, x, baseline - 4.5);
            x -= 14;
        }
    }

    private static void NameAbove(SKCanvas canvas, PlacedPanel placed, TextMark name)
    {
        double x = placed.X(name.X);
        x += name.Anchor == Anchor.Right ? -PngMarks.NameOffset - ReportFont.Width(name.Text, name.Size, name.Bold)
            : PngMarks.NameOffset;
        Text(canvas, name.Text, x, placed.Data.Top - 4, name.Size, name.Tone, name.Bold);
    }

    private static void Swatch(SKCanvas canvas, LegendEntry entry, double x, double y)
    {
        using SKPaint paint = new() { Color = Color(entry.Tone, 1), IsAntialias = true };
        if (entry.Shape is LegendShape.Box or LegendShape.Band)
        {
            paint.Color = Color(entry.Tone, entry.Shape == LegendShape.Band ? 0.28 : 1);
            canvas.DrawRect((float)x + 6, (float)y - 5, 12, 10, paint);
            return;
        }

        if (entry.Symbol != Symbol.Circle)
        {
            using SKPath outline = new();
            outline.AddPoly([.. Symbols.Corners(entry.Symbol, 4.5)
                .Select(at => new SKPoint((float)(x + 12 + at.X), (float)(y + at.Y)))]);
            canvas.DrawPath(outline, paint);
            return;
        }

        if (entry.Shape == LegendShape.Dot)
        {
            canvas.DrawCircle((float)x + 12, (float)y, 4.5f, paint);
            return;
        }

        paint.Style = SKPaintStyle.Stroke;
        paint.StrokeWidth = 2.2f;
        paint.Color = Color(entry.Tone, entry.Shape == LegendShape.Pale ? 0.45 : 1);
        using SKPathEffect? dash = entry.Shape == LegendShape.Dashed ? SKPathEffect.CreateDash([5, 3], 0)
            : null;
        paint.PathEffect = dash;
        canvas.DrawLine((float)x, (float)y, (float)x + 20, (float)y, paint);
    }

    private static void Body(SKCanvas canvas, PlacedPanel placed)
    {
        Panel panel = placed.Panel;
        ReportFont.EnsureRegistered();
        using Plot plot = new();
        plot.Font.Set(ReportFont.Family);
        plot.FigureBackground.Color = ScottPlot.Colors.White;
        plot.DataBackground.Color = ScottPlot.Colors.Transparent;
        plot.HideLegend();
        plot.Axes.Remove(Edge.Right);
        plot.Axes.Remove(Edge.Top);
        plot.Axes.FrameColor(PlotColor(Tone.Muted, 0.6));
        SetAxis(plot.Axes.Bottom, panel.X, placed.XLabels);
        SetAxis(plot.Axes.Left, panel.Empty is null ? panel.Y : panel.Y with { Ticks = [], Minor = [] },
            true);
        if (panel.Side.Count > 0)
        {
            plot.Axes.Left.TickLabelStyle.FontSize = RowFontSize;
        }

        plot.Grid.MajorLineColor = PlotColor(Tone.Muted, 0.18);
        plot.Grid.XAxisStyle.IsVisible = panel.X.Grid;
        plot.Grid.YAxisStyle.IsVisible = panel.Y.Grid;
        if (panel.Empty is null)
        {
            foreach (Mark mark in panel.Marks)
            {
                PngMarks.Add(plot, mark, panel);
            }
        }

        plot.Axes.SetLimits(panel.X.Min, panel.X.Max, panel.Y.Min, panel.Y.Max);
        double below = placed.XLabels ? 46 : 7;
        SKRect room = new(
            (float)placed.Data.Left - panel.LeftPadding, (float)placed.Data.Top - AboveData,
            (float)placed.Data.Right + RightOfData, (float)(placed.Data.Bottom + below));
        plot.Layout.Fixed(new PixelPadding(panel.LeftPadding, RightOfData, (float)below, AboveData));
        // Clip to this panel, because ScottPlot clears the whole canvas before it draws.
        canvas.Save();
        canvas.ClipRect(room);
        plot.Render(canvas, new PixelRect(room.Left, room.Right, room.Bottom, room.Top));
        canvas.Restore();
        AxisLabels(canvas, placed);
        if (panel.Empty is not null)
        {
            double x = (placed.Data.Left + placed.Data.Right - ReportFont.Width(panel.Empty, 14)) / 2;
            Text(canvas, panel.Empty, x, (placed.Data.Top + placed.Data.Bottom) / 2, 14, Tone.Muted, false);
        }
    }

    private static void AxisLabels(SKCanvas canvas, PlacedPanel placed)
    {
        Rect area = placed.Data;
        if (placed.XLabels)
        {
            string label = placed.Panel.X.Label;
            Text(canvas, label, (area.Left + area.Right - ReportFont.Width(label, 12)) / 2, area.Bottom + 37, 12,
                Tone.Muted, false);
        }

        if (placed.Panel.Empty is not null)
        {
            return;
        }

        canvas.Save();
        canvas.Translate((float)(area.Left - placed.Panel.LeftPadding + ChartLayout.AxisTitleBaseline),
            (float)(area.Top + area.Bottom) / 2);
        canvas.RotateDegrees(-90);
        Text(canvas, placed.Panel.Y.Label, -ReportFont.Width(placed.Panel.Y.Label, 12) / 2, 0, 12, Tone.Muted,
            false);
        canvas.Restore();
    }

    private static void SetAxis(IAxis axis, Axis wanted, bool labels)
    {
        SKTypeface face = ReportFont.FaceFor(string.Concat(wanted.Ticks.Select(tick => tick.Label)));
        NumericManual ticks = new();
        foreach (Tick tick in wanted.Ticks)
        {
            ticks.AddMajor(tick.Position, labels ? ReportFont.Drawable(tick.Label, face) : "");
        }

        foreach (double minor in wanted.Minor)
        {
            ticks.AddMinor(minor);
        }

        axis.TickGenerator = ticks;
        axis.TickLabelStyle.Font = face;
        axis.TickLabelStyle.FontSize = 11.5f;
        axis.TickLabelStyle.ForeColor = PlotColor(Tone.Ink, 0.85);
        axis.MajorTickStyle.Length = labels ? 4 : 0;
        axis.MinorTickStyle.Length = labels ? 2 : 0;
        axis.MajorTickStyle.Color = PlotColor(Tone.Muted, 0.7);
        axis.MinorTickStyle.Color = PlotColor(Tone.Muted, 0.5);
        axis.Label.Text = "";
    }

    /// <summary>Returns the requested font size, reduced if the text would not fit.</summary>
    private static double FitSize(string text, double size, double room, bool bold)
    {
        double width = ReportFont.Width(text, size, bold);
        return width <= room ? size : Math.Max(9, size * room / width);
    }

    private static void Text(
        SKCanvas canvas, string text, double x, double y, double size, Tone tone, bool bold)
    {
        SKTypeface face = ReportFont.FaceFor(text, bold);
        using SKFont font = ReportFont.Of(face, size);
        using SKPaint paint = new() { Color = Color(tone, 1), IsAntialias = true };
        canvas.DrawText(ReportFont.Drawable(text, face), (float)x, (float)y, SKTextAlign.Left, font, paint);
    }

    private static SKColor Color(Tone tone, double opacity) =>
        SKColor.Parse(Palette.Light(tone)).WithAlpha((byte)Math.Round(opacity * 255));

    internal static ScottPlot.Color PlotColor(Tone tone, double opacity) =>
        ScottPlot.Color.FromHex(Palette.Light(tone)).WithAlpha(opacity);
}
