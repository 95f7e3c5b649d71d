using System.Text.RegularExpressions;

namespace Testbed.Reports.Documents;

/// <summary>
/// Writes a document as Markdown for a pull request. Text is escaped so that GitHub does not turn it into markup,
/// links, mentions or issue references.
/// </summary>
internal static partial class MarkdownWriter
{
    private const string Invisible = "&#8203;";

    public static string Write(Document document) =>
        ((document.NeedsWord ? $"### {Escape(document.Word)}\n\n{Line(document.Answer)}\n\n"
            : $"**{Escape(document.Answer)}**\n\n")
        + Write(new Section("", [.. document.Opening, .. document.Blocks]))).TrimEnd('\n')
            + "\n";

    /// <summary>Escapes text at the start of a line, where it could also become a heading or list item.</summary>
    internal static string Line(string text) => Beginning().Replace(Escape(text), @"\$0");

    internal static string Fenced(string text)
    {
        int longest = Fences().Matches(text).Select(match => match.Length).DefaultIfEmpty(0).Max();
        string fence = new('`', Math.Max(3, longest + 1));
        return $"{fence}\n{text.TrimEnd('\n')}\n{fence}\n";
    }

    private static string Write(Block block) => block switch
    {
        Section section when section.FoldedIn.HasFlag(Media.Markdown) =>
            $"<details><summary>{Escape(section.Heading)}</summary>\n\n"
            + Write(section with { FoldedIn = Media.None }) + "</details>\n\n",
        Section section => string.Concat(Block.Shown(section.Blocks, Media.Markdown).Select(Write)),
        Paragraphs { Style: ParagraphStyle.Plain } plain =>
            string.Concat(plain.Lines.Select(l => Line(l) + "\n\n")),
        Paragraphs list => string.Concat(list.Lines.Select(line => $"- {Line(line)}\n")) + "\n",
        LabelledList facts => string.Concat(facts.Items.Select(Write)) + "\n",
        Listing listing => $"{Line(listing.Label)}:\n\n{Fenced(listing.Text)}\n",
        Table table => Write(table.Columns(Media.Markdown), table.RowCount),
        _ => "",
    };

    private static string Write(Labelled fact) => fact switch
    {
        { Lines: [] } => "",
        { IsCommand: true } => $"\n{Line(fact.Label)}:\n\n{Fenced(string.Join('\n', fact.Lines))}",
        { Lines: [string only] } => $"- {Line(fact.Label)}: {Escape(only)}\n",
        _ => $"- {Line(fact.Label)}:\n" + string.Concat(fact.Lines.Select(line => $"  - {Line(line)}\n")),
    };

    private static string Write(List<Column> columns, int rows)
    {
        string Row(Func<Column, string> cell) =>
            $"| {string.Join(" | ", columns.Select(c => Escape(cell(c))))} |\n";
        return Row(column => column.Header)
            + $"|{string.Join('|', columns.Select(c => c.IsLeft ? "---" : "--:"))}|\n"
            + string.Concat(Enumerable.Range(0, rows).Select(i => Row(column => column.Cells[i]))) + "\n";
    }

    private static string Escape(string text)
    {
        string line = TableLayout.Printable(text.ReplaceLineEndings(" ")).Trim();
        return References().Replace(Signs().Replace(line, @"\$0"), "$0" + Invisible);
    }

    /// <summary>Matches Markdown special characters and the parts of a URL that trigger autolinking.</summary>
    [GeneratedRegex(@"[\\`*_\[\]<>|~&$]|(?<=\w)://|(?<=\bwww)\.", RegexOptions.IgnoreCase)]
    private static partial Regex Signs();

    /// <summary>Matches the start of a GitHub mention (@name) or issue reference (#17).</summary>
    [GeneratedRegex(@"@(?=\w)|#(?=\d)")]
    private static partial Regex References();

    [GeneratedRegex(@"^[-+#=]|(?<=^\d+)[.)](?=\s|$)")]
    private static partial Regex Beginning();

    [GeneratedRegex("`+")]
    private static partial Regex Fences();
}
