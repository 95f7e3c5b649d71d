using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Makes the report of a run from its folder alone.</summary>
public static class RunReport
{
    /// <summary>Writes <c>report/*.png</c> and <c>report/index.html</c> into the folder.</summary>
    /// <returns>Paths of the files written.</returns>
    public static IReadOnlyList<string> Write(string runFolder, ChartPainter? painter = null) =>
        Write(RunData.Load(runFolder), Path.Combine(runFolder, "report"), painter);

    /// <summary>
    /// Writes the report of data that is in memory into a folder; throws <see cref="ResultsException"/> when
    /// that cannot be written.
    /// </summary>
    public static IReadOnlyList<string> Write(RunData run, string outFolder, ChartPainter? painter = null) =>
        ResultsException.Guard(outFolder, () => RunDocument.Of(run).WritePage(outFolder, painter));
}
