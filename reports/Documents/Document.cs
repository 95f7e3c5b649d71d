using Testbed.Reports.Charts;
using Testbed.Results;

namespace Testbed.Reports.Documents;

/// <summary>
/// A format-independent report. All strings are plain text, which each writer escapes for its format.
/// </summary>
/// <param name="Answer">The report's conclusion, in one sentence.</param>
internal sealed record Document(string Title, string Answer)
{
    public string Subtitle { get; init; } = "";

    /// <summary>True if <see cref="Answer"/> is short enough to be the page's largest text.</summary>
    public bool IsAnswerLarge { get; init; }

    /// <summary>A list of further results, shown directly after the conclusion.</summary>
    public IReadOnlyList<string> Facts { get; init; } = [];

    /// <summary>The steps that the reader should take, each an imperative clause.</summary>
    public IReadOnlyList<string> Next { get; init; } = [];

    /// <summary>The uppercase verdict for the page's banner.</summary>
    public string Word { get; init; } = "";

    /// <summary>The colour of the banner, or null for a neutral result.</summary>
    public Look? Look { get; init; }

    /// <summary>True if the page's banner has the colour of a warning, despite a good verdict.</summary>
    public bool HasReservation { get; init; }

    /// <summary>True if every format must show <c>Word</c> before the conclusion.</summary>
    public bool NeedsWord { get; init; }

    /// <summary>Additional sentences shown after the facts.</summary>
    public IReadOnlyList<string> Remarks { get; init; } = [];

    public IReadOnlyList<Block> Blocks { get; init; } = [];

    /// <summary>The text between the conclusion and the blocks.</summary>
    public Block[] Opening =>
    [
        new Paragraphs(Facts, ParagraphStyle.Bullets),
        new Paragraphs([.. Next.Select(step => "Next: " + step), .. Remarks]),
    ];

    /// <summary>Writes <c>index.html</c>, and its charts as PNG; returns the paths.</summary>
    public List<string> WritePage(string directory, ChartPainter? painter) =>
    [
        .. ChartPainter.Write(painter, Blocks.OfType<ChartBlock>().Select(chart => chart.Chart), directory),
        WriteFile(directory, "index.html", HtmlWriter.Write(this)),
    ];

    public static string WriteFile(string directory, string name, string text)
    {
        string path = Path.Combine(directory, name);
        Results.OutputFilter.WriteFile(path, text);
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

/// <summary>A part of a document. Empty blocks are omitted, as are sections that contain only empty blocks.</summary>
internal abstract record Block
{
    public Media In { get; init; } = Media.All;

    protected virtual bool IsEmpty => false;

    public static IEnumerable<Block> Shown(IEnumerable<Block> blocks, Media medium) =>
        blocks.Where(block => block.In.HasFlag(medium) && !block.IsEmpty
            && (block is not Section section || Shown(section.Blocks, medium).Any()));
}

/// <summary>A group of blocks. Its heading appears only in HTML and in collapsible Markdown sections.</summary>
internal sealed record Section(string Heading, params IReadOnlyList<Block> Blocks) : Block
{
    public Media FoldedIn { get; init; }

    /// <summary>Creates a collapsed section of details that appears only in HTML.</summary>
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

/// <summary>Lines of text with a short label.</summary>
internal sealed record Labelled(string Label, params IReadOnlyList<string> Lines)
{
    /// <summary>True if the text is a command to be copied, so it must not be wrapped.</summary>
    public bool IsCommand { get; init; }
}

internal sealed record LabelledList(params IReadOnlyList<Labelled> Items) : Block
{
    protected override bool IsEmpty => Items.All(fact => fact.Lines.Count == 0);
}

/// <summary>Preformatted text whose line breaks are preserved.</summary>
internal sealed record Listing(string Label, string Text) : Block
{
    protected override bool IsEmpty => string.IsNullOrWhiteSpace(Text);
}

/// <summary>A chart, shown only in HTML.</summary>
internal sealed record ChartBlock(Chart Chart) : Block
{
    /// <summary>False to omit a title that would repeat the report's conclusion.</summary>
    public bool HasTitle { get; init; } = true;
}

/// <summary>A diagram of a dependency cycle with an explanation of each edge, shown only in HTML.</summary>
internal sealed record CycleBlock(AnomalyEntry Anomaly) : Block;

/// <summary>Tiles with key metrics, shown only in HTML.</summary>
internal sealed record Tiles(IReadOnlyList<KeyTile> Items) : Block;

internal sealed record KeyTile(string Name, string Value, string Context);

/// <summary>Links to related files, shown only in HTML.</summary>
internal sealed record LinkList(IReadOnlyList<(string Text, string Path)> Items) : Block
{
    protected override bool IsEmpty => Items.Count == 0;
}
