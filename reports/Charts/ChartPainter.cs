namespace Testbed.Reports;

/// <summary>
/// Draws charts as PNG files. That takes native libraries, so the program that wants such files brings one;
/// pages have their charts without it.
/// </summary>
public abstract class ChartPainter
{
    internal abstract byte[] Png(Figure figure);

    /// <summary>Writes each chart as <c>name.png</c> where there is a painter; returns the paths.</summary>
    internal static List<string> Write(ChartPainter? painter, IEnumerable<Figure> figures, string folder)
    {
        Directory.CreateDirectory(folder);
        return painter is null ? [] : [.. figures.Select(figure =>
        {
            string path = Path.Combine(folder, figure.Name + ".png");
            File.WriteAllBytes(path, painter.Png(figure));
            return path;
        })];
    }
}
