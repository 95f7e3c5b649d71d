namespace Testbed.Reports.Charts;

/// <summary>
/// Downsamples a long line to screen resolution. Extremes are kept so that short outages stay visible.
/// </summary>
internal static class Decimation
{
    private const int MaxPointsOfLine = 900;
    private const int MaxPointsOfChart = 4_400;

    /// <summary>Returns the point limit per line, which shrinks as lines are added to keep the page small.</summary>
    public static int PointsPerLine(Chart chart)
    {
        int lines = chart.Panels.Sum(p => p.Marks.OfType<LineMark>().Count());
        return Math.Clamp(MaxPointsOfChart / Math.Max(1, lines), 32, MaxPointsOfLine);
    }

    /// <summary>
    /// Reduces a line to about <paramref name="threshold"/> points by keeping the minimum and maximum of each bucket,
    /// in order.
    /// </summary>
    public static (IReadOnlyList<double> Xs, IReadOnlyList<double> Ys) MinMax(
        IReadOnlyList<double> xs, IReadOnlyList<double> ys, int threshold)
    {
        if (xs.Count <= threshold)
        {
            return (xs, ys);
        }

        int bucket = (int)Math.Ceiling(xs.Count / (threshold / 2.0));
        List<int> kept = [];
        foreach (int[] points in Enumerable.Range(0, xs.Count).Chunk(bucket))
        {
            int[] drawn = Array.FindAll(points, i => !double.IsNaN(ys[i]));
            int[] extremes = drawn.Length == 0 ? [] : [drawn.MinBy(i => ys[i]), drawn.MaxBy(i => ys[i])];
            kept.AddRange(extremes.Union(points.Where(i => double.IsNaN(ys[i])).TakeLast(1)).Order());
        }

        return ([.. kept.Select(i => xs[i])], [.. kept.Select(i => ys[i])]);
    }
}
