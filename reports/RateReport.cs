using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Writes what a search for the highest rate found.</summary>
public static class RateReport
{
    /// <summary>The answer in one sentence.</summary>
    public static string Headline(RateFindings search) => RateDocument.Headline(search);

    /// <summary>
    /// Writes <c>find-rate.csv</c>, <c>find-rate.txt</c>, <c>find-rate.png</c> and <c>index.html</c>. Returns
    /// the text for a screen with so many columns.
    /// </summary>
    public static string Write(RateFindings search, string folder, int width, ChartPainter? painter = null)
    {
        ArgumentNullException.ThrowIfNull(search);
        return ResultsException.Guard(folder, () =>
        {
            Document document = RateDocument.Of(search);
            document.WritePage(folder, painter);
            CsvRows.Write(Path.Combine(folder, "find-rate.csv"), RateDocument.Rows(search));
            Document.WriteFile(folder, "find-rate.txt", PlainWriter.Write(document));
            return PlainWriter.Write(document, width);
        });
    }
}
