namespace Testbed.Reports;

/// <summary>
/// Draws charts as PNG files. That takes native libraries, so the program that wants such files brings one;
/// pages have their charts without it.
/// </summary>
public abstract class ChartPainter
{
    internal abstract byte[] Png(Chart chart);

    /// <summary>Writes each chart as <c>name.png</c> where there is a painter; returns the paths.</summary>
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
