using Testbed.Reports.Charts;
using Testbed.Reports.Documents;
using Testbed.Reports.Rates;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Writes the results of a search for the highest sustainable rate.</summary>
public static class RateReport
{
    public static string Headline(RateSearchResult search) => RateDocument.Headline(search);

    /// <summary>
    /// Writes <c>find-rate.csv</c>, <c>find-rate.txt</c>, <c>find-rate.png</c> and <c>index.html</c>. Returns the text
    /// report for the given terminal width.
    /// </summary>
    public static string Write(RateSearchResult search, string directory, int width, ChartPainter? painter = null)
    {
        ArgumentNullException.ThrowIfNull(search);
        return ResultsException.Guard(directory, () =>
        {
            Document document = RateDocument.Of(search);
            document.WritePage(directory, painter);
            CsvRows.Write(Path.Combine(directory, "find-rate.csv"), RateDocument.Rows(search));
            Document.WriteFile(directory, "find-rate.txt", PlainWriter.Write(document));
            return PlainWriter.Write(document, width);
        });
    }
}
