using Testbed.Results;

namespace Testbed.Reports;

/// <summary>
/// A report, whatever it is written as. All its texts are plain: each writer escapes them for its medium.
/// </summary>
/// <param name="Answer">What a reader needs first, in a sentence.</param>
internal sealed record Document(string Title, string Answer)
{
    public string Subtitle { get; init; } = "";

    /// <summary>The answer in capitals, for the banner of the page.</summary>
    public string Word { get; init; } = "";

    /// <summary>The colour of the banner; null: it is no news, good or bad.</summary>
    public Look? Look { get; init; }

    /// <summary>The answer does not stand without the word, in any medium.</summary>
    public bool NeedsWord { get; init; }

    /// <summary>Sentences that belong to the answer.</summary>
    public IReadOnlyList<string> Remarks { get; init; } = [];

    public IReadOnlyList<Block> Blocks { get; init; } = [];

    /// <summary>Writes <c>index.html</c>, and its charts as PNG; returns the paths.</summary>
    public List<string> WritePage(string directory, ChartPainter? painter) =>
    [
        .. ChartPainter.Write(painter, Blocks.OfType<ChartBlock>().Select(chart => chart.Chart), directory),
        WriteFile(directory, "index.html", HtmlWriter.Write(this)),
    ];

    public static string WriteFile(string directory, string name, string text)
    {
        string path = Path.Combine(directory, name);
        File.WriteAllText(path, text);
        return path;
    }
}

[Flags]
internal enum Media
{
    None = 0,
    Text = 1,
    Markdown = 2,
    Page = 4,
    Brief = Text | Markdown,
    All = Brief | Page,
}

/// <summary>A part of a document. One without content is left out, and so is a section of such.</summary>
internal abstract record Block
{
    public Media In { get; init; } = Media.All;

    protected virtual bool IsEmpty => false;

    public static IEnumerable<Block> Shown(IEnumerable<Block> blocks, Media medium) =>
        blocks.Where(block => block.In.HasFlag(medium) && !block.IsEmpty
            && (block is not Section section || Shown(section.Blocks, medium).Any()));
}

/// <summary>Blocks under a heading, which only pages and folds show.</summary>
internal sealed record Section(string Heading, params IReadOnlyList<Block> Blocks) : Block
{
    public Media FoldedIn { get; init; }

    /// <summary>For those who look closer: only on the page, and folded there.</summary>
    public static Section Appendix(string heading, params IReadOnlyList<Block> blocks) =>
        new(heading, blocks) { In = Media.Page, FoldedIn = Media.Page };
}

internal enum ParagraphStyle
{
    Plain,
    Bullets,
    Notes,
}

internal sealed record Paragraphs(IReadOnlyList<string> Lines, ParagraphStyle Style = ParagraphStyle.Plain)
    : Block
{
    protected override bool IsEmpty => Lines.Count == 0;
}

/// <summary>Sentences beside a label of one or two words.</summary>
internal sealed record Labelled(string Label, params IReadOnlyList<string> Lines)
{
    /// <summary>It is there to be copied, so it is never broken.</summary>
    public bool IsCommand { get; init; }
}

internal sealed record LabelledList(params IReadOnlyList<Labelled> Items) : Block
{
    protected override bool IsEmpty => Items.All(fact => fact.Lines.Count == 0);
}

/// <summary>Lines that keep their breaks.</summary>
internal sealed record Listing(string Label, string Text) : Block
{
    protected override bool IsEmpty => string.IsNullOrWhiteSpace(Text);
}

/// <summary>Only pages have it.</summary>
internal sealed record ChartBlock(Chart Chart, string Note = "") : Block
{
    /// <summary>False where the answer says the same.</summary>
    public bool HasTitle { get; init; } = true;
}

/// <summary>A picture of the cycle, with the sentences of its edges; only for pages.</summary>
internal sealed record CycleBlock(AnomalyEntry Anomaly) : Block;

/// <summary>Numbers to be seen at a glance; only pages have them.</summary>
internal sealed record Tiles(IReadOnlyList<(string Name, string Value, string Context)> Items) : Block;

/// <summary>To files beside the page; only pages have them.</summary>
internal sealed record LinkList(IReadOnlyList<(string Text, string Path)> Items) : Block
{
    protected override bool IsEmpty => Items.Count == 0;
}
