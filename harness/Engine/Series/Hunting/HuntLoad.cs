namespace Testbed.Harness.Series.Hunting;

/// <summary>A workload with its number of records and its mix of operations.</summary>
/// <param name="Records">Null: as many as the workload has.</param>
/// <param name="Mix">Properties that replace the workload's own, separated by blanks.</param>
internal sealed record HuntLoad(string Workload, long? Records = null, string Mix = "")
{
    /// <summary>On a few keys operations meet. On many, damage is not overwritten before it is read.</summary>
    public static IReadOnlyList<HuntLoad> ForBugs { get; } =
    [
        new("cas"),
        new("cas", 3, "readproportion=0.85 updateproportion=0.1 compareandsetproportion=0.05 deleteproportion=0"),
        new("cas", 300),
        new("cas", 1000, "readproportion=0.4 updateproportion=0.3 compareandsetproportion=0 deleteproportion=0.3"),
        new("set"),
        new("set"),
        new("append"),
    ];

    public IEnumerable<KeyValuePair<string, string>> Properties => Mix.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        .Select(pair => pair.Split('='))
        .Select(pair => KeyValuePair.Create(pair[0], pair[1]));
}
