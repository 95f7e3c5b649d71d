using System.Globalization;

namespace Testbed.Harness.Stores;

/// <summary>
/// The progress that an ECC node reports while it rebuilds its lost data. A Raft node reports this status only if it
/// has no data and its cluster is in the LOST state.
/// </summary>
/// <param name="Standing">The node's state: starting, recovering, ready or lost.</param>
/// <param name="CameBackEmpty">True if the node restarted without its data. Otherwise the rebuild figures are
/// meaningless.</param>
/// <param name="SlotsReady">The number of slots (key partitions) for which the node can take part in quorums.</param>
/// <param name="RebuiltBytes">The total size of the erasure-coded elements that the node has rebuilt.</param>
/// <param name="ReadBytes">The bytes received from other nodes for the rebuild.</param>
/// <param name="TookMillis">The time from process start until all slots were rebuilt.</param>
/// <param name="LeftMillis">The estimated time remaining at the rate so far, or 0 if unknown or finished.</param>
internal sealed record RebuildStatus(
    string Standing, bool CameBackEmpty, long SlotsReady, long Slots, long RebuiltBytes, long ReadBytes,
    long TookMillis, long LeftMillis)
{
    /// <summary>True if the node reports that more nodes have lost their data than the cluster tolerates.</summary>
    public bool IsLost => Standing == "lost";

    /// <summary>
    /// The time that the node took to rebuild all its data after restarting without it. Null if the rebuild is
    /// unfinished or was not needed.
    /// </summary>
    public double? FullRedundancySeconds => CameBackEmpty && IsReady ? TookMillis / 1e3 : null;

    public bool IsReady => Standing == "ready";

    /// <summary>Returns the table cells for state, slots, bytes rebuilt, bytes read and time.</summary>
    public static string[] Cells(RebuildStatus? of) => of switch
    {
        null => ["", "", "", "", ""],
        { CameBackEmpty: false } => [of.Standing, of.SlotsText, "", "", ""],
        _ => [of.Standing, of.SlotsText, Text(of.RebuiltBytes), Text(of.ReadBytes), of.TimeText],
    };

    private string SlotsText => Slots == 0 ? ""
        : string.Create(CultureInfo.InvariantCulture, $"{SlotsReady}/{Slots}");

    private string TimeText => Standing switch
    {
        "ready" => "took " + Seconds(TookMillis),
        "recovering" when LeftMillis > 0 => Seconds(LeftMillis) + " left",
        _ => "",
    };

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Seconds(long millis) =>
        string.Create(CultureInfo.InvariantCulture, $"{millis / 1e3:F1} s");
}
