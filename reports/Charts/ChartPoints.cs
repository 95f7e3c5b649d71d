using Testbed.Results;

namespace Testbed.Reports.Charts;

/// <summary>Turns the named lines of a chart back into values, so that another program can draw them.</summary>
internal static class ChartPoints
{
    public static IEnumerable<ChartPointRow> Of(Chart chart) =>
        from panel in chart.Panels
        from line in panel.Marks.OfType<LineMark>()
        let bands = panel.Marks.OfType<BandMark>().Where(band => band.Name == line.Name).ToArray()

        // Dots on a line with a band only repeat some of its points.
        where line.Name is not null && (line.Width > 0 || bands.Length == 0)
        let ranges = bands.SelectMany(band => band.Xs.Zip(band.Lows, band.Highs)).ToLookup(range => range.First)
        from point in line.Xs.Zip(line.Ys)
        where double.IsFinite(point.Second)
        select new ChartPointRow(
            panel.Title, line.Name!, NameOf(panel.X), ValueOf(panel.X, point.First), NameOf(panel.Y),
            ValueOf(panel.Y, point.Second), ranges[point.First].Min(range => ValueOf(panel.Y, range.Second)),
            ranges[point.First].Max(range => ValueOf(panel.Y, range.Third)));

    private static string NameOf(Axis axis) => axis.Reading == Reading.Latency ? axis.Label + ", us" : axis.Label;

    /// <summary>Returns null for an axis without a scale, which only keeps the series apart.</summary>
    private static double? ValueOf(Axis axis, double position) => axis switch
    {
        { Ticks: [] } => null,
        { Reading: Reading.Log or Reading.Latency or Reading.Size } => Math.Round(Math.Pow(10, position), 3),
        { Reading: Reading.Percentile } => Math.Round(100 * (1 - Math.Pow(10, -position)), 6),
        _ => Math.Round(position, 6),
    };
}
