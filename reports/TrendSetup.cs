using System.Globalization;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>
/// Builds and compares a trend's <c>setup</c> column, which lists the settings that all runs in a series must share.
/// Store, cluster and rate come first, followed by a semicolon and the load details. Version 0.1.0 wrote no details, so
/// its rows match any details.
/// </summary>
internal static class TrendSetup
{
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

        string head = string.Create(CultureInfo.InvariantCulture,
            $"{m.Strategy} {m.Nodes}/{m.DataElements} workload {m.Workload} at {rate}/s ")
            + $"{m.Durability} {m.Cluster} {m.NodeBuild}";
        return $"{head.TrimEnd()}; " + string.Join(' ',
            [.. Given(Properties, m.WorkloadProperties), .. Given(Options, m.Options), "faults=" + Faults(run)]);
    }

    /// <summary>
    /// Returns the differences between the first two incompatible setups, or null if all are compatible.
    /// </summary>
    public static (string One, string Other)? Conflict(IEnumerable<string> setups)
    {
        List<string> distinct = [.. setups.Select(setup => setup.Trim()).Distinct(StringComparer.Ordinal)];
        string one = Fullest(distinct);
        string? other = distinct.Find(setup =>
            setup != one && !one.StartsWith(setup + ";", StringComparison.Ordinal));
        return other is null ? null : (Only(one, other), Only(other, one));
    }

    /// <summary>Returns the first setup that includes details, or else the first setup.</summary>
    public static string Fullest(IEnumerable<string> setups) =>
        setups.OrderByDescending(setup => setup.Contains(';', StringComparison.Ordinal)).First().Trim();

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
}
