using Testbed.Evaluation;
using Testbed.Reports.Charts;
using Testbed.Reports.Comparisons;
using Testbed.Reports.Documents;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>The parts of the report on a single pair.</summary>
internal static class PairReport
{
    public static Document Whole(PairedRuns pair) => ComparisonDocument.Of(ComparisonModel.Of(pair));

    public static Document Short(PairedRuns pair) => ComparisonDocument.Of(ComparisonModel.Of(pair), isShort: true);

    public static string Answer(PairedRuns pair) => Short(pair).Answer;

    public static (string Word, Look? Look) Banner(PairedRuns pair) => (Short(pair).Word, Short(pair).Look);

    public static IEnumerable<Chart> Charts(PairedRuns pair) =>
        Whole(pair).Blocks.OfType<ChartBlock>().Select(block => block.Chart);
}
