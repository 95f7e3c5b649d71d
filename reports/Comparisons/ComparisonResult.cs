using Testbed.Judging;
using Testbed.Reports.Charts;
using Testbed.Reports.Documents;
using Testbed.Results;

namespace Testbed.Reports.Comparisons;

public sealed record ComparisonResult
{
    private readonly Document? document;

    /// <summary>Creates the result for runs that cannot be compared. No files are written.</summary>
    internal ComparisonResult(string refusal) => Line = refusal;

    /// <summary>Writes the page, its charts, and the text as <c>name.txt</c>.</summary>
    internal ComparisonResult(Document document, string directory, string name, ChartPainter? painter)
    {
        this.document = document;
        Line = TableLayout.Printable((document.NeedsWord ? document.Word + "  " : "") + document.Answer);
        Files = [.. document.WritePage(directory, painter), Document.WriteFile(directory, name + ".txt", Text)];
    }

    /// <summary>True if the runs were not compared. <c>Text</c> then gives the reason.</summary>
    public bool Refused => document is null;

    /// <summary>The conclusion as a single unwrapped line.</summary>
    public string Line { get; }

    /// <summary>The plain-text report as written to the file.</summary>
    public string Text => TextFor(100);

    public IReadOnlyList<string> Files { get; init; } = [];

    public IReadOnlyList<Summary> Runs { get; init; } = [];

    /// <summary>The outcome of each <c>--fail-on</c> rule, in order.</summary>
    public IReadOnlyList<FailState> Fails { get; init; } = [];

    /// <summary>The short version of the report, or null if there is none.</summary>
    internal Document? Short { get; init; }

    public string TextFor(int width) => document is null ? Line + "\n" : PlainWriter.Write(document, width);

    /// <summary>Renders the short version of the report, which fits on one screen.</summary>
    public string ShortTextFor(int width) => Short is null ? TextFor(width) : PlainWriter.Write(Short, width);
}
