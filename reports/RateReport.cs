using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Writes what a search for the highest rate found.</summary>
public static class RateReport
{
    /// <summary>The answer in one sentence.</summary>
    public static string Headline(RateFindings search) => RateText.Headline(search);

    /// <summary>
    /// Writes <c>find-rate.csv</c>, <c>find-rate.txt</c>, <c>find-rate.png</c> and <c>index.html</c>. Returns
    /// the text for a screen with so many columns.
    /// </summary>
    public static string Write(RateFindings search, string folder, int width, ChartPainter? painter = null)
    {
        ArgumentNullException.ThrowIfNull(search);
        return ResultsException.Guard(folder, () =>
        {
            Directory.CreateDirectory(folder);
            Figure figure = RateChart.Build(search);
            CsvRows.Write(Path.Combine(folder, "find-rate.csv"), RateText.Rows(search));
            ChartPainter.Write(painter, [figure], folder);
            ComparisonReport.WriteText(folder, "find-rate.txt", RateText.Render(search, 100));
            ComparisonReport.WriteText(folder, "index.html", RatePage.Render(search, figure));
            return RateText.Render(search, width);
        });
    }
}
