using System.Globalization;
using Testbed.Harness.Workloads;
using Testbed.Operations;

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

    /// <summary>The mix, with updates in place of the kinds of writes that a store lacks.</summary>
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
