using Testbed.Reports.Charts;
using Testbed.Reports.Runs;
using Testbed.Results;

namespace Testbed.Reports;

public static class RunReport
{
    /// <summary>Writes <c>report/*.png</c> and <c>report/index.html</c> into the directory.</summary>
    /// <returns>Paths of the files written.</returns>
    public static IReadOnlyList<string> Write(string runDirectory, ChartPainter? painter = null) =>
        Write(RunData.Load(runDirectory), Path.Combine(runDirectory, "report"), painter);

    /// <summary>
    /// Writes the report for an already loaded run. Throws <see cref="ResultsException"/> if the directory cannot be
    /// written.
    /// </summary>
    public static IReadOnlyList<string> Write(RunData run, string outDirectory, ChartPainter? painter = null) =>
        ResultsException.Guard(outDirectory, () => RunDocument.Of(run).WritePage(outDirectory, painter));
}
