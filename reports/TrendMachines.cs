using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Says where a trend moved to another machine, which would otherwise pass for the work of a commit.</summary>
internal sealed class TrendMachines
{
    /// <summary>Noise can move a change point by this many runs.</summary>
    private const int Nearby = 2;

    private const int MaxNamed = 3;

    private readonly List<TrendRow> rows;
    private readonly Move[] moves;

    /// <param name="rows">The runs in the order of time.</param>
    public TrendMachines(List<TrendRow> rows)
    {
        this.rows = rows;
        (int Index, TrendRow Row)[] known = [.. rows.Index().Where(each => !string.IsNullOrEmpty(each.Item.Machine))];
        moves =
        [
            .. from pair in known.Zip(known.Skip(1))
               where pair.First.Row.Machine != pair.Second.Row.Machine
               select new Move(pair.Second.Index, pair.Second.Row, pair.First.Row.Machine!),
        ];
    }

    /// <summary>A sentence on each of the latest changes of the machine.</summary>
    public IEnumerable<string> Remarks =>
    [
        .. moves.Length > MaxNamed ? [$"the machine changed {moves.Length} times, which can hide or mimic a change; the latest follow"] : (string[])[],
        .. moves.TakeLast(MaxNamed).Select(move => $"the machine changed at {move.First.Run}, {move.Words}"),
    ];

    /// <summary>Returns the text of a run's cell, or null if the run recorded no machine.</summary>
    public static string? CellOf(Manifest manifest)
    {
        string? cores = manifest.Machine.GetValueOrDefault("cores");
        return cores is null ? null : $"{cores} x {manifest.Machine.GetValueOrDefault("cpu", "unknown CPU")}";
    }

    /// <summary>Describes the change of machine with which a run began, or returns null if there was none.</summary>
    public string? At(TrendRow row) => Array.Find(moves, move => move.First == row)?.Words;

    /// <summary>Describes the nearest change of machine around a run, or returns an empty text.</summary>
    public string Near(TrendRow row)
    {
        int index = rows.IndexOf(row);
        return moves.Where(move => Distance(move) <= Nearby).MinBy(Distance)?.Words ?? "";

        int Distance(Move move) => Math.Abs(move.Index - index);
    }

    private sealed record Move(int Index, TrendRow First, string Former)
    {
        public string Words => TableLayout.Printable($"from {Former} to {First.Machine}");
    }
}
