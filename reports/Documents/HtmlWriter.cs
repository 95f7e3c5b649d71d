using System.Net;
using Testbed.Reports.Charts;
using Testbed.Reports.Rendering;
using Testbed.Results;

namespace Testbed.Reports.Documents;

/// <summary>
/// Writes a document as a self-contained HTML page with light and dark themes. An embedded script makes the charts
/// interactive, and the content security policy blocks all other scripts. The page is complete without JavaScript.
/// </summary>
internal static class HtmlWriter
{
    // The SHA-256 hash of the embedded script. After a change, a test reports the new value. Computing it at run time
    // would need OpenSSL, which a machine without .NET may lack.
    private const string ScriptHash = "N2USzzU+ElBn+mfDOAnZ5wSPSiOaTlT0lQunMgDq9Gk=";
    private const string Policy =
        $"default-src 'none';style-src 'unsafe-inline';script-src 'sha256-{ScriptHash}';"
        + "base-uri 'none';form-action 'none'";

    private const string DataTag = "<script type=\"application/json\">";

    private static readonly string Script = Read("page.js");
    private static readonly string Css = $":root{{{Colours(Palette.Light, "#f6f8fa", "#ffffff", "#dfe4ea")}}}"
        + "@media screen and (prefers-color-scheme:dark)"
        + $"{{:root{{{Colours(Palette.Dark, "#14181d", "#1d232a", "#333c46")}}}}}\n"
        + string.Concat(Enum.GetValues<Tone>().Select(Name).Select(name => $".{name}{{color:var(--{name})}}"))
        + Read("page.css");

    public static string Write(Document document)
    {
        if (document.HasReservation)
        {
            document = document with { Look = Look.Open };
        }

        string look = document.Look switch { null => "", Look.Good => " good", Look.Bad => " bad", _ =>
            " open" };
        string answer = document.NeedsWord ? document.Answer
            : ChartNames.Below(document.Title, document.Answer);
        string body = Write(document.Blocks);
        return "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">"
            + $"<meta http-equiv=\"Content-Security-Policy\" content=\"{Policy}\">"
            + "<meta name=\"viewport\" content=\"width=device-width,initial-scale=1\">"
            + "<meta name=\"color-scheme\" content=\"light dark\">"
            + Element("title", document.Word.Length == 0 ? document.Title : $"{document.Title}: {document.Word}")
                + $"<style>{Css}</style></head><body><main>\n"
            + Element("h1", document.Title) + Element("p", document.Subtitle, "muted")
            + $"<div class=\"verdict{look}\">{Element("b", document.Word)}"
            + (document.IsAnswerLarge ? Element("p", answer, "lead") : Element("p", answer))
            + Each(Block.Shown(document.Opening, Media.Page), Write)
            + $"</div>\n{body}</main>"
            + (body.Contains(DataTag, StringComparison.Ordinal) ? $"<script>{Script}</script>" : "")
            + "</body></html>\n";
    }

    private static string Write(IEnumerable<Block> blocks) =>
        Each(Block.Shown(blocks, Media.Page), block => Write(block).TrimEnd('\n') + "\n");

    private static string Write(Block block) => block switch
    {
        // The script collapses the section. It stays open without JavaScript and when printed.
        Section section when section.FoldedIn.HasFlag(Media.Page) =>
            $"<details class=\"fold\" open>{Element("summary", section.Heading)}{Write(section.Blocks)}</details>",
        Section section => Element("h2", section.Heading) + Write(section.Blocks),
        Paragraphs { Style: ParagraphStyle.Bullets } list =>
            $"<ul>{Each(list.Lines, l => Element("li", l))}</ul>",
        Paragraphs { Style: ParagraphStyle.Notes } notes =>
            Each(notes.Lines, line => Element("p", Note(line), "muted")),
        Paragraphs text => Each(text.Lines, line => Element("p", line)),
        LabelledList facts => $"<dl>{Each(facts.Items.Where(fact => fact.Lines.Count > 0), Write)}</dl>",
        Listing listing => Element("pre", listing.Text),
        Table table => Write(table.Columns(Media.Page), table.RowCount),
        ChartBlock chart => Write(chart),
        CycleBlock cycle => Write(cycle.Anomaly),
        Tiles tiles => "<div class=\"cards\">" + Each(tiles.Items, tile => "<div class=\"card\">"
            + Element("span", tile.Name) + Element("b", tile.Value) + Element("i", tile.Context) + "</div>")
                + "</div>",
        LinkList links => "<ul>" + Each(links.Items, link =>
            $"<li><a href=\"{WebUtility.HtmlEncode(link.Path)}\">{WebUtility.HtmlEncode(link.Text)}</a></li>") + "</ul>",
        _ => throw new ArgumentException($"unsupported block type {block.GetType().Name}", nameof(block)),
    };

    private static string Write(Labelled fact) => Element("dt", fact.Label)
        + Each(fact.Lines,
            line => fact.IsCommand ? $"<dd>{Element("code", line)}</dd>" : Element("dd", line));

    private static string Write(ChartBlock chart) => $"<figure id=\"{chart.Chart.Name}\"><figcaption>"
        + Element("b", chart.HasTitle ? chart.Chart.Title : "") + Element("p", chart.Chart.Note, "muted")
        + $"</figcaption>{SvgRenderer.Render(chart.Chart)}"
        + (ChartData.Json(chart.Chart) is { } data ? $"{DataTag}{data}</script>" : "") + "</figure>";

    private static string Write(AnomalyEntry anomaly) => "<figure><figcaption>"
        + Element("b", IsolationText.Title(anomaly))
        + Element("p", "Each arrow points to a transaction that must come later. The arrows form a cycle, so no valid order exists.", "muted")
        + $"</figcaption><div class=\"scroll\">{CycleSvg.Render(anomaly)}</div>"
        + Write(new Paragraphs([.. IsolationText.Sentences(anomaly)], ParagraphStyle.Bullets)) + "</figure>";

    private static string Write(List<Column> all, int rows)
    {
        // Move a single verdict column right after the name column, so that it stays visible on narrow screens.
        bool hasOneVerdict = all.Count(column => column.Tones is not null) == 1;
        Column[] columns = [all[0], .. all.Skip(1).OrderBy(column => hasOneVerdict && column.Tones is null)];
        static string Cell(string tag, Column column, string html) =>
            $"<{tag}{(column.IsLeft ? "" : " class=\"n\"")}>{html}</{tag}>";
        string Row(int i) => Each(columns, column => Cell("td", column, column.Tones is null
            ? WebUtility.HtmlEncode(column.Cells[i])
                : Element("span", column.Cells[i], Mark(column.Tones[i]))));
        return "<div class=\"scroll\"><table><thead><tr>"
            + Each(columns, column => Cell("th", column, WebUtility.HtmlEncode(column.Header)))
            + $"</tr></thead><tbody>{Each(Enumerable.Range(0, rows), i => $"<tr>{Row(i)}</tr>")}</tbody></table></div>";
    }

    /// <summary>
    /// Capitalizes a line, unless it begins with a label such as <c>etcd:</c>, whose case must be preserved.
    /// </summary>
    private static string Note(string line) =>
        line.Split(' ')[0].EndsWith(':') ? line : ChartNames.Sentence(line);

    private static string Mark(Tone tone) => tone switch
    {
        Tone.Green => "mark good",
        Tone.Vermilion => "mark bad",
        Tone.Blue => "mark same",
        _ => "mark",
    };

    private static string Each<T>(IEnumerable<T> items, Func<T, string> html) =>
        string.Concat(items.Select(html));

    /// <summary>Returns an element with HTML-encoded text, or an empty string if the text is empty.</summary>
    private static string Element(string tag, string text, string cssClass = "") => text.Length == 0 ? ""
        : $"<{tag}{(cssClass.Length == 0 ? "" : $" class=\"{cssClass}\"")}>{WebUtility.HtmlEncode(
            text)}</{tag}>";

    private static string Name(Tone tone) => tone.ToString().ToLowerInvariant();

    private static string Colours(Func<Tone, string> colour, string ground, string card, string line) =>
        Each(Enum.GetValues<Tone>(), tone => $"--{Name(tone)}:{colour(tone)};")
        + $"--ground:{ground};--card:{card};--line:{line}";

    /// <summary>Reads an embedded resource and strips its comment lines, blank lines and indentation.</summary>
    private static string Read(string name)
    {
        using StreamReader reader = new(typeof(HtmlWriter).Assembly.GetManifestResourceStream(name)
            ?? throw new InvalidOperationException($"embedded resource '{name}' was not found"));
        return string.Join('\n', reader.ReadToEnd().Split('\n').Select(line => line.Trim())
            .Where(line => line.Length > 0 && !line.StartsWith("//", StringComparison.Ordinal)
                && !line.StartsWith("/*", StringComparison.Ordinal)));
    }
}
