namespace Testbed.Reports;

/// <summary>
/// Renders charts as PNG files. This needs native libraries, so the calling program supplies the implementation. HTML
/// pages use SVG and need no painter.
/// </summary>
public abstract class ChartPainter
{
    internal abstract byte[] Png(Chart chart);

    /// <summary>
    /// Writes each chart as <c>name.png</c> and returns the paths. Writes no files if the painter is null.
    /// </summary>
    internal static List<string> Write(ChartPainter? painter, IEnumerable<Chart> charts, string directory)
    {
        Directory.CreateDirectory(directory);
        return painter is null ? [] : [.. charts.Select(chart =>
        {
            string path = Path.Combine(directory, chart.Name + ".png");
            File.WriteAllBytes(path, painter.Png(chart));
            return path;
        })];
    }
}
