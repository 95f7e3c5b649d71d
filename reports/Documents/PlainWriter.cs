using System.Text;

namespace Testbed.Reports.Documents;

/// <summary>Writes a document as plain text for a terminal, without colour codes or control characters.</summary>
internal sealed class PlainWriter
{
    private const int LabelWidth = 10;
    private const int MaxListingLines = 12;

    private readonly StringBuilder text = new();
    private readonly int width;

    private PlainWriter(int width) => this.width = width;

    /// <summary>
    /// Renders the document wrapped to the given width. Paths, commands and single cells may exceed it.
    /// </summary>
    public static string Write(Document document, int width = 100)
    {
        PlainWriter writer = new(width);
        string word = document.NeedsWord ? document.Word + "  " : "";
        writer.Wrap(word + document.Answer, Math.Max(2, word.Length));
        document.Facts.ToList().ForEach(fact => writer.Wrap("- " + fact, 2));
        writer.Write(document.Opening[^1]);
        writer.Write(new Section("", document.Blocks));
        return writer.text.ToString();
    }

    private void Write(Block block)
    {
        switch (block)
        {
            case Section section:
                foreach (Block part in Block.Shown(section.Blocks, Media.Text)
                    .Where(part => part is not (ChartBlock or Tiles or LinkList)))
                {
                    text.Append(part is Section ? "" : "\n");
                    Write(part);
                }

                break;
            case Paragraphs paragraphs:
                paragraphs.Lines.ToList().ForEach(line => Wrap(line, 2));
                break;
            case LabelledList facts:
                int longest = facts.Items.Max(fact => fact.Lines.Count == 0 ? 0 : fact.Label.Length);
                int labelWidth = longest < LabelWidth ? LabelWidth : longest + 2;
                facts.Items.ToList().ForEach(fact => Write(fact, labelWidth));
                break;
            case Listing listing:
                string[] lines = listing.Text.ReplaceLineEndings("\n").Trim().Split('\n');
                Wrap(listing.Label, 0);
                lines.Take(MaxListingLines).ToList().ForEach(line => Wrap("  " + line, 4));
                text.Append(lines.Length > MaxListingLines ? "  ...\n" : "");
                break;
            case Table table:
                List<Column> columns = table.Columns(Media.Text);
                string[][] rows =
                [
                    [.. columns.Select(column => column.Header)],
                    .. Enumerable.Range(0, table.RowCount)
                        .Select(i => columns.Select(c => c.Cells[i]).ToArray()),
                ];
                TableLayout.Lines(rows, i => columns[i].IsLeft, width).ToList().ForEach(Line);
                break;
        }
    }

    private void Write(Labelled fact, int labelWidth)
    {
        foreach ((int i, string line) in fact.Lines.Index())
        {
            string label = (i == 0 ? fact.Label : "").PadRight(labelWidth);
            if (fact.IsCommand)
            {
                Line(label + line);
            }
            else
            {
                Wrap(label + line, labelWidth + 2);
            }
        }
    }

    private void Line(string line) => text.Append(TableLayout.Printable(line).TrimEnd()).Append('\n');

    /// <summary>Breaks a line at spaces; further lines are indented by <paramref name="hang"/>.</summary>
    private void Wrap(string line, int hang)
    {
        string rest = TableLayout.Printable(line);
        while (rest.Length > width)
        {
            int cut = rest.LastIndexOf(' ', width);
            while (cut > hang && PartsUnit(rest, cut))
            {
                cut = rest.LastIndexOf(' ', cut - 1);
            }

            // Do not split an overlong word, such as a path, so that it can still be copied.
            cut = cut <= hang ? rest.IndexOf(' ', Math.Min(Math.Max(width, hang + 1), rest.Length)) : cut;
            if (cut < 0 || string.IsNullOrWhiteSpace(rest[cut..]))
            {
                break;
            }

            Line(rest[..cut]);
            rest = new string(' ', hang) + rest[cut..].TrimStart();
        }

        Line(rest);
    }

    /// <summary>Returns true if the space separates a number from its unit, where a line must not break.</summary>
    private static bool PartsUnit(string text, int space)
    {
        int end = text.AsSpan(space + 1).IndexOfAny(" ,;:)");
        string next = end < 0 ? text[(space + 1)..] : text.Substring(space + 1, end);
        return char.IsAsciiDigit(text[space - 1])
            && (next is "ns" or "us" or "ms" or "s" or "B" or "kB" or "MB" or "GB" or "%");
    }
}
