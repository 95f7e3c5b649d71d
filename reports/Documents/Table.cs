using Testbed.Reports.Charts;

namespace Testbed.Reports.Documents;

internal sealed record Column(string Header, IReadOnlyList<string> Cells, bool IsLeft, Media In)
{
    /// <summary>The colour of each cell in a verdict column, or null for other columns.</summary>
    public IReadOnlyList<Tone>? Tones { get; init; }
}

internal abstract record Table(int RowCount) : Block
{
    protected List<Column> All { get; } = [];

    protected override bool IsEmpty => RowCount == 0;

    public static Table<T> Of<T>(IEnumerable<T> rows) => new([.. rows]);

    /// <summary>Returns the columns for an output format, omitting any whose cells are all empty.</summary>
    public List<Column> Columns(Media medium) =>
        All.FindAll(column => column.In.HasFlag(medium) && column.Cells.Any(cell => cell.Length > 0));
}

/// <summary>A table that is built column by column.</summary>
internal sealed record Table<T>(IReadOnlyList<T> Rows) : Table(Rows.Count)
{
    public Table<T> Text(string header, Func<T, string> cell, Media media = Media.All) =>
        With(new Column(header, [.. Rows.Select(cell)], IsLeft: true, media));

    public Table<T> Number(string header, Func<T, string> cell, Media media = Media.All) =>
        With(new Column(header, [.. Rows.Select(cell)], IsLeft: false, media));

    public Table<T> Verdict(string header, Func<T, string> cell, Func<T, Tone> tone, Media media = Media.All) =>
        With(new Column(header, [.. Rows.Select(cell)], IsLeft: true, media) { Tones = [.. Rows.Select(tone)] });

    /// <summary>Calls <c>add</c> for each item to append its columns.</summary>
    public Table<T> Each<TItem>(IEnumerable<TItem> items, Func<Table<T>, TItem, Table<T>> add) =>
        items.Aggregate(this, add);

    private Table<T> With(Column column)
    {
        All.Add(column);
        return this;
    }
}
