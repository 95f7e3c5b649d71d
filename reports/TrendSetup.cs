using System.Globalization;
using System.Text.RegularExpressions;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>
/// A cell of a trend's <c>setup</c> column. It has up to three parts, separated by semicolons, because each release
/// must match its rows with those of earlier ones. Two cells are compared by the last part that both have.
/// </summary>
/// <param name="Head">The store, cluster and rate. Before 0.10.0, an attached server's durability is unknown.</param>
/// <param name="Load">The settings that 0.2.0 to 0.10.0 recorded, or null in a row of 0.1.0.</param>
/// <param name="Rest">The run's <see cref="RunSetup"/> without its cluster, or null before 0.11.0.</param>
internal sealed partial record TrendSetup(string Head, string? Load, string? Rest)
{
    private const string Unknown = "unknown";
    private const string RestMark = "; options:";

    // These two lists, with their defaults, reproduce the rows of earlier releases. They must never change.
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

    public bool LacksDurability => AttachedDurability().Match(Head).Value == Unknown;

    public string Cell => Head + (Load is null ? "" : $"; {Load}") + (Rest is null ? "" : $"{RestMark} {Rest}");

    /// <summary>The cell as a reader needs it, without the part that only repeats another.</summary>
    public string Shown => $"{Head}; {Rest ?? Load}".TrimEnd(' ', ';');

    private Dictionary<string, string> Entries => Entry().Matches(Rest ?? "")
        .DistinctBy(entry => entry.Groups["name"].Value)
        .ToDictionary(entry => entry.Groups["name"].Value, entry => entry.Groups["value"].Value.Trim('"'));

    public static TrendSetup Of(RunData run)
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
        string load = string.Join(' ',
            [.. Given(Properties, m.WorkloadProperties), .. Given(Options, m.Options), "faults=" + Faults(run)]);
        IEnumerable<string>? rest = m.Setup?.ExceptBy(RunSetup.OfCluster, entry => entry.Key)
            .Select(entry => $"{entry.Key}={Quoted(entry.Value)}");
        return new TrendSetup(head.TrimEnd(), load, rest is null ? null : string.Join(' ', rest));
    }

    public static TrendSetup Parse(string cell)
    {
        string[] parts = TableLayout.Printable(cell).Split(RestMark, 2, StringSplitOptions.TrimEntries);
        string[] released = parts[0].Split(';', 2, StringSplitOptions.TrimEntries);
        return new TrendSetup(released[0], released.ElementAtOrDefault(1), parts.ElementAtOrDefault(1));
    }

    /// <summary>
    /// Returns the differences between the first two incompatible setups, or null if all are compatible.
    /// </summary>
    public static (string One, string Other)? Conflict(IEnumerable<string> cells)
    {
        List<TrendSetup> distinct = [.. cells.Distinct().Select(Parse)];
        IEnumerable<(string, string)?> conflicts =
            from one in distinct.Index()
            from other in distinct.Skip(one.Index + 1)
            where !one.Item.Matches(other)
            select ((string, string)?)(one.Item.Against(other), other.Against(one.Item));
        return conflicts.FirstOrDefault();
    }

    /// <summary>Returns the first of the setups that say the most.</summary>
    public static TrendSetup Fullest(IEnumerable<TrendSetup> setups) =>
        setups.MinBy(setup => (setup.Rest is null, setup.Load is null, setup.LacksDurability))!;

    private bool Matches(TrendSetup other)
    {
        if (HeadBeside(other) != other.HeadBeside(this))
        {
            return false;
        }

        if (Rest is not null && other.Rest is not null)
        {
            return RunSetup.Differences(Entries, other.Entries).Count == 0;
        }

        return Load is null || other.Load is null || Load == other.Load;
    }

    /// <summary>Returns the head without the words that need not equal those of the other setup.</summary>
    private string HeadBeside(TrendSetup other)
    {
        string head = LacksDurability || other.LacksDurability ? AttachedDurability().Replace(Head, Unknown) : Head;

        // A whole setup has the workload's properties, so the path of its file does not matter.
        return Rest is null || other.Rest is null ? head : WorkloadName().Replace(head, "");
    }

    /// <summary>Describes the part of this setup that differs from the other.</summary>
    private string Against(TrendSetup other)
    {
        if (HeadBeside(other) != other.HeadBeside(this))
        {
            return $"'{Head}'";
        }

        if (Rest is not null && other.Rest is not null)
        {
            return RunSetup.Describe(Entries, RunSetup.Differences(Entries, other.Entries));
        }

        return $"'{string.Join(' ', Load!.Split(' ').Except(other.Load!.Split(' ')).DefaultIfEmpty("defaults"))}'";
    }

    private static string Quoted(string value)
    {
        value = TableLayout.Printable(value).Replace('"', '\'');
        return value.Any(char.IsWhiteSpace) ? $"\"{value}\"" : value;
    }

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

    [GeneratedRegex("(?<= workload ).*(?= at )")]
    private static partial Regex WorkloadName();

    [GeneratedRegex("""(?<!\S)(?<name>[^\s=]+)=(?<value>"[^"]*"|\S*)""")]
    private static partial Regex Entry();
}
