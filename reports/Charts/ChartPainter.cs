using Testbed.Results;

namespace Testbed.Reports.Charts;

/// <summary>
/// Renders charts as image files. This needs native libraries, so the calling program supplies the implementation. HTML
/// pages need no painter.
/// </summary>
public abstract class ChartPainter
{
    internal abstract byte[] Png(Chart chart);

    internal abstract string Svg(Chart chart);

    /// <summary>
    /// Writes each chart as <c>name.png</c>, and some also as <c>name.svg</c>. Returns the paths. Writes no files if
    /// the painter is null.
    /// </summary>
    internal static List<string> Write(ChartPainter? painter, IEnumerable<Chart> charts, string directory)
    {
        Directory.CreateDirectory(directory);
        return painter is null ? [] : [.. charts.SelectMany(chart => painter.Write(chart, directory))];
    }

    private string[] Write(Chart chart, string directory)
    {
        string png = Path.Combine(directory, chart.Name + ".png");
        File.WriteAllBytes(png, Png(chart));
        if (!chart.HasSvgFile)
        {
            return [png];
        }

        string svg = Path.ChangeExtension(png, "svg");
        OutputFilter.WriteFile(svg, Svg(chart));
        return [png, svg];
    }
}
