using System.Text;
using System.Text.Json;
using Testbed.Reports.Charts;
using Testbed.Reports.Comparisons;
using Testbed.Reports.Documents;
using Testbed.Reports.Gate;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports;

public static class GateReport
{
    /// <summary>Returns the gate's conclusion as a single unwrapped line.</summary>
    public static string Headline(GateResult gate)
    {
        string remarks = string.Join(' ', gate.Remarks);
        return TableLayout.Printable(GateHeadline.WithCause(gate) + (remarks.Length == 0 ? "" : $". {remarks}"));
    }

    /// <summary>
    /// Writes <c>gate.json</c>, <c>gate.md</c>, <c>junit.xml</c> and, if there were runs, the comparison page. Returns
    /// the text report for the given terminal width.
    /// </summary>
    public static string Write(GateResult gate, string directory, int width, ChartPainter? painter = null)
    {
        ArgumentNullException.ThrowIfNull(gate);
        Directory.CreateDirectory(directory);
        if (gate.Series.Model is { } model)
        {
            ComparisonFiles.Write(ComparisonModel.Of(model), directory, painter: null);
            GateDocument.Page(gate, model).WritePage(directory, painter);
            CsvRows.Write(Path.Combine(directory, "rounds.csv"), GateRounds.Rows(gate.Series));
        }

        Document.WriteFile(
            directory, "gate.json", JsonSerializer.Serialize(GateFile.Of(gate), GateJson.Default.GateFile) + "\n");
        Document.WriteFile(directory, "gate.md", GateDocument.Markdown(gate));
        Document.WriteFile(directory, "junit.xml", JUnitText.Render("testbed gate", GateDocument.Cases(gate)));
        return PlainWriter.Write(GateDocument.Of(gate), width);
    }

    /// <summary>Adds <c>gate.md</c> to the file that a CI server shows as a job's summary.</summary>
    public static void AppendTo(string summaryFile, GateResult gate) =>
        File.AppendAllText(summaryFile, OutputFilter.Apply(GateDocument.Markdown(gate)) + "\n", new UTF8Encoding(false));
}
