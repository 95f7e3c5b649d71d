using System.Globalization;
using System.Text.RegularExpressions;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>
/// Builds and compares a trend's <c>setup</c> column, which lists the settings that all runs in a series must share.
/// Store, cluster and rate come first, followed by a semicolon and the load details. Version 0.1.0 wrote no details, so
/// its rows match any details. Versions before 0.10.0 wrote no durability of an attached server, so an unknown one
/// matches any.
/// </summary>
internal static partial class TrendSetup
{
    private const string Unknown = "unknown";

    // Default values are omitted from the setup, so that adding a key does not break existing series.
    private static readonly (string Key, string Default)[] Properties =
    [
        ("recordcount", ""), ("valuesize", ""), ("valuesizedistribution", "constant"), ("minvaluesize", "32"),
        ("readproportion", "0"), ("updateproportion", "0"), ("insertproportion", "0"),
        ("scanproportion", "0"), ("readmodifywriteproportion", "0"), ("deleteproportion", "0"),
        ("compareandsetproportion", "0"),
        ("requestdistribution", ""), ("hotspotdatafraction", "0.2"), ("hotspotopnfraction", "0.8"),
        ("exponential.percentile", "95"), ("exponential.frac", "0.8571428571"), ("insertorder", "hashed"),
        ("minscanlength", "1"), ("maxscanlength", "1000"), ("scanlengthdistribution", "uniform"),
    ];

    private static readonly (string Key, string Default)[] Options =
    [
        ("arrival", "poisson"), ("clients", "64"), ("connections", "1"), ("generators", "0"),
        ("timeout_ns", "1000000000"), ("tls", "false"), ("transport", "raw"), ("node_cpus", ""),
        ("node_memory_bytes", ""), ("reads", "index"), ("width", ""), ("rebuild_bytes_per_second", ""),
        ("pin_clients", "false"), ("settings", ""), ("retries", "0"), ("backoff_ns", "0"),
        (NetworkText.OptionKey, ""),
    ];

    public static string Of(RunData run)
    {
        Manifest m = run.Manifest;
        string rate = m.Load.FixedRate is double offered
            ? Units.Three(offered).Replace(",", "", StringComparison.Ordinal) : "max";
        if (m.Load.HasStages)
        {
            rate = m.Options.GetValueOrDefault("rate", "stages").Replace(' ', '_');
        }

        string durability = m.Durability == Unknown ? m.Attached?.Durability ?? Unknown : m.Durability;
        string head = string.Create(CultureInfo.InvariantCulture,
            $"{m.Strategy} {m.Nodes}/{m.DataElements} workload {m.Workload} at {rate}/s ")
            + $"{durability} {m.Cluster} {m.NodeBuild}";
        return $"{head.TrimEnd()}; " + string.Join(' ',
            [.. Given(Properties, m.WorkloadProperties), .. Given(Options, m.Options), "faults=" + Faults(run)]);
    }

    /// <summary>
    /// Returns the differences between the first two incompatible setups, or null if all are compatible.
    /// </summary>
    public static (string One, string Other)? Conflict(IEnumerable<string> setups)
    {
        List<string> distinct = [.. setups.Select(setup => setup.Trim()).Distinct(StringComparer.Ordinal)];
        for (int first = 0; first < distinct.Count; first++)
        {
            string one = distinct[first];
            if (distinct.Skip(first + 1).FirstOrDefault(setup => !Match(one, setup)) is { } other)
            {
                return (Only(one, other), Only(other, one));
            }
        }

        return null;
    }

    /// <summary>Returns the first of the setups that say the most.</summary>
    public static string Fullest(IEnumerable<string> setups) => setups
        .OrderByDescending(setup => setup.Contains(';', StringComparison.Ordinal)).ThenBy(LacksDurability)
        .First().Trim();

    public static bool LacksDurability(string setup) => AttachedDurability().Match(setup).Value == Unknown;

    private static bool Match(string one, string other)
    {
        if (LacksDurability(one) || LacksDurability(other))
        {
            one = AttachedDurability().Replace(one, Unknown);
            other = AttachedDurability().Replace(other, Unknown);
        }

        return one == other || one.StartsWith(other + ";", StringComparison.Ordinal)
            || other.StartsWith(one + ";", StringComparison.Ordinal);
    }

    /// <summary>
    /// Returns the part before the semicolon if it differs, or else the details that the other setup lacks.
    /// </summary>
    private static string Only(string setup, string other) =>
        setup.Split(';')[0] is var head && head != other.Split(';')[0] ? head
        : string.Join(' ', setup.Split(' ').Except(other.Split(' ')).DefaultIfEmpty("defaults"));

    private static IEnumerable<string> Given(
        (string Key, string Default)[] keys, IReadOnlyDictionary<string, string> values) =>
        from key in keys
        let value = values.GetValueOrDefault(key.Key, "")
        where value.Length > 0 && value != key.Default
        select $"{key.Key}={value}";

    /// <summary>Describes a run's faults. Random faults vary by seed, so only their chaos level is used.</summary>
    private static string Faults(RunData run) =>
        run.Manifest.Spec?.GetValueOrDefault("chaos") is [var level] && level != "none" ? level
        : run.Summary.Faults.Count == 0 ? "none"
        : string.Join('+', run.Summary.Faults.CountBy(fault => fault.Kind)
            .Select(kind => string.Create(CultureInfo.InvariantCulture, $"{kind.Value}x{kind.Key}"))
            .Order(StringComparer.Ordinal));

    [GeneratedRegex(@"(?<=/s )\w+(?= attach\b)")]
    private static partial Regex AttachedDurability();
}
