namespace Testbed.Results;

/// <summary>
/// The kind of operation that limits a store. While it is saturated, the other kind goes on, so the total goodput
/// overstates the rate that the store can carry.
/// </summary>
/// <param name="Kind">One of <see cref="KindNames"/>, or empty if no single kind fell behind.</param>
/// <param name="WriteShare">The share of writes in the workload.</param>
public sealed record LimitingKind(string Kind, double WriteShare)
{
    /// <summary>Returns the first kind that fell behind alone in these rows.</summary>
    public static LimitingKind Of(IEnumerable<StageRow> rows) =>
        rows.FirstOrDefault(row => row.Behind.Length > 0) is { } first
            ? new LimitingKind(first.Behind, first.WritesPlannedPerSecond / first.PlannedPerSecond)
            : new LimitingKind("", 0);

    /// <summary>The kind's share of the workload.</summary>
    public double Share => PartOf(1, WriteShare);

    public double GoodputOf(StageRow row) => PartOf(row.GoodputPerSecond, row.WritesGoodputPerSecond);

    /// <summary>Returns the rate of the whole workload that the kind's goodput in a row is enough for.</summary>
    internal double CarriedIn(StageRow row) => GoodputOf(row) / Share;

    internal double PartOf(double all, double writes) => Kind switch
    {
        KindNames.Reads => all - writes,
        KindNames.Writes => writes,
        _ => all,
    };
}
