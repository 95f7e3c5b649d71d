using System.Globalization;
using Testbed.Harness.Load.Workloads;
using Testbed.Operations;

namespace Testbed.Harness.Series.Hunting;

/// <summary>A workload with its number of records and its mix of operations.</summary>
/// <param name="Records">The number of records, or null for the workload's default.</param>
/// <param name="Mix">Space-separated properties that override the workload's defaults.</param>
internal sealed record HuntLoad(string Workload, long? Records = null, string Mix = "")
{
    public static HuntLoad Contended { get; } = new("cas");

    public static HuntLoad ReadMostly { get; } =
        new("cas", 3, "readproportion=0.85 updateproportion=0.1 compareandsetproportion=0.05 deleteproportion=0");

    public static HuntLoad Deletes { get; } =
        new("cas", 1000, "readproportion=0.4 updateproportion=0.3 compareandsetproportion=0 deleteproportion=0.3");

    public static HuntLoad Inserts { get; } = new("set");

    /// <summary>Reads many earlier inserts, so that a node that lacks some shows it whenever it leads.</summary>
    public static HuntLoad RereadInserts { get; } = new("set", Mix: "insertproportion=0.35 readproportion=0.65");

    /// <summary>Mixes short scans with updates and deletes, which YCSB's workload lacks.</summary>
    public static HuntLoad Scans { get; } = new("e", 100,
        "scanproportion=0.4 readproportion=0.1 updateproportion=0.3 deleteproportion=0.15 insertproportion=0.05 "
        + "maxscanlength=30 requestdistribution=uniform writeallfields=true");

    /// <summary>
    /// The workload configurations designed to find bugs. Those with few keys cause contention. Those with many keys
    /// make it more likely that damaged data is read before it is overwritten.
    /// </summary>
    public static IReadOnlyList<HuntLoad> ForBugs { get; } =
        [Contended, ReadMostly, new("cas", 300), Deletes, Inserts, RereadInserts, new("append"), Scans];

    /// <summary>The operation types that the workload's class or the mix may contain.</summary>
    public IEnumerable<OperationType> Types => KnownWorkloads.Find(Workload)?.Types
        ?? Enum.GetValues<OperationType>().Where(type => Parse(Mix).ContainsKey(PropertyOf(type)));

    /// <summary>Returns the workload properties, with unsupported operation types replaced by updates.</summary>
    public Dictionary<string, string> PropertiesWithout(IEnumerable<OperationType> lacked)
    {
        var properties = Parse(Mix);
        var defaults = Parse(KnownWorkloads.Find(Workload)?.Defaults ?? "");
        var updates = PropertyOf(OperationType.Update);
        foreach (var name in lacked.Select(PropertyOf))
        {
            properties[updates] = (ShareOf(updates) + ShareOf(name)).ToString(CultureInfo.InvariantCulture);
            properties[name] = "0";
        }

        return properties;

        decimal ShareOf(string name) =>
            decimal.Parse(properties.GetValueOrDefault(name) ?? defaults[name], CultureInfo.InvariantCulture);
    }

    public static string PropertyOf(OperationType type) => $"{type}proportion".ToLowerInvariant();

    private static Dictionary<string, string> Parse(string pairs) => pairs
        .Split(' ', StringSplitOptions.RemoveEmptyEntries)
        .Select(pair => pair.Split('='))
        .ToDictionary(pair => pair[0], pair => pair[1]);
}
