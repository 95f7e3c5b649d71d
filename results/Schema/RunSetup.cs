namespace Testbed.Results;

/// <summary>
/// Defines a run's setup: all that must be equal for two results to be comparable. Every option and workload property
/// belongs to it unless it is listed here, so a new one cannot be forgotten. A setup maps the user's names, such as
/// <c>--clients</c> and <c>fieldlength</c>, to their values.
/// </summary>
public static class RunSetup
{
    public const string Store = "--system";
    public const string Code = "--code";

    /// <summary>The name of the fingerprint of the user's store description.</summary>
    public const string Description = "description";

    /// <summary>The value of a description's variable that holds a password or says where the program is.</summary>
    public const string NotCompared = "not-compared";

    /// <summary>The prefix of the variables that configure the .NET runtime.</summary>
    public const string RuntimePrefix = "DOTNET_";

    /// <summary>The options that name, store, judge or permit a run, and so cannot shape its measurements.</summary>
    private static readonly string[] Neutral =
    [
        "--label", "--results", "--no-report", "--base-port", "--machine-wait", "--clean-up", "--allow-outage",
        "--allow-evictions", "--fail-fast", "--max-lag", "--limit", "--limits", "--max-read-p99", "--max-write-p99",
        "--min-goodput",
    ];

    /// <summary>The options and properties that count by what they resolve to: properties, or a run's length.</summary>
    private static readonly string[] Resolved =
        ["--workload", "--property", "--property-file", "--records", "--value-size", "maxexecutiontime"];

    /// <summary>The options whose value is a name or an address. A setup records only that they were given.</summary>
    private static readonly string[] Named = ["--service", "--data-set", "--app", "--upgrade-to"];

    /// <summary>
    /// The options that choose the seed, the build or the server. They change from run to run of a trend, so their
    /// values are not part of a setup, but a sweep may vary them.
    /// </summary>
    public static IReadOnlyList<string> Subjects { get; } =
    [
        "--seed", "--node-program", "--upgrade-from", "--node-image", "--image-tag", "--harness-image", "--relay-image",
        "--compose", "--containers", "--context", "--namespace", "--certificates", .. Named,
    ];

    /// <summary>The entries that reports describe from the manifest's own fields.</summary>
    public static IReadOnlyList<string> OfCluster { get; } = [Store, "--nodes", Code, "--durability", "--cluster"];

    /// <summary>Returns the setup of a run with these options and properties, sorted by name.</summary>
    public static IReadOnlyDictionary<string, string> Of(IEnumerable<KeyValuePair<string, string>> values)
    {
        SortedDictionary<string, string> setup = new(StringComparer.Ordinal);
        foreach (var (name, value) in values.Where(each => each.Value.Length > 0))
        {
            if (Named.Contains(name))
            {
                setup[name] = "given";
            }
            else if (!Neutral.Contains(name) && !Resolved.Contains(name) && !Subjects.Contains(name))
            {
                setup[name] = value;
            }
        }

        return setup;
    }

    /// <summary>
    /// Returns the setups of finished runs. If one of the runs is older than <see cref="Manifest.Setup"/>, all are
    /// described by their requested options, which every release records.
    /// </summary>
    public static IReadOnlyList<IReadOnlyDictionary<string, string>> Of(IReadOnlyList<Manifest> runs)
    {
        var areResolved = runs.All(run => run.Setup is not null);
        return [.. runs.Select(run => areResolved ? run.Setup! : Requested(run))];
    }

    /// <summary>Returns the names whose value is not the same in all setups.</summary>
    public static IReadOnlyList<string> Differences(params IReadOnlyList<IReadOnlyDictionary<string, string>> setups) =>
    [
        .. setups.SelectMany(setup => setup.Keys).Distinct()
            .Where(name => Differ(name, [.. setups.Select(setup => setup.GetValueOrDefault(name)).Distinct()]))
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>Describes some entries of a setup, as in <c>--clients=8 and the default fieldlength</c>.</summary>
    public static string Describe(IReadOnlyDictionary<string, string> setup, IEnumerable<string> names) =>
        string.Join(" and ", names.Select(name =>
            setup.TryGetValue(name, out var value) ? $"{name}={value}" : $"the default {name}"));

    /// <summary>Returns a run's setup as the user requested it, before any default was applied to an option.</summary>
    public static IReadOnlyDictionary<string, string> Requested(Manifest run)
    {
        var options =
            from option in run.Spec ?? new Dictionary<string, IReadOnlyList<string>>()
            let name = option.Key == "strategy" ? Store : "--" + option.Key
            select KeyValuePair.Create(name, string.Join(", ", option.Value));

        // These two properties usually just follow from recordcount, and from the rate and the duration.
        var records = run.WorkloadProperties.GetValueOrDefault("recordcount");
        var properties = run.WorkloadProperties
            .Where(each => each.Key != "operationcount" && (each.Key, each.Value) != ("insertcount", records));
        return Of(options.Concat(properties));
    }

    /// <summary>
    /// Returns true if an entry's distinct values mean different things. Null stands for a setup without the entry.
    /// Release 0.11.0 recorded some of the values that now have a <see cref="Fingerprint"/>, and omitted the others.
    /// </summary>
    private static bool Differ(string name, List<string?> values)
    {
        if (values.Contains(NotCompared))
        {
            return false;
        }

        if (!values.Exists(Fingerprint.Is))
        {
            return values.Count > 1;
        }

        var hasDefault = name.StartsWith("--", StringComparison.Ordinal)
            || name.StartsWith(RuntimePrefix, StringComparison.Ordinal);
        var comparable =
            from value in values
            let lacksPassword = name == "--trigger" && value?.Contains("{env:", StringComparison.Ordinal) == true
            where value is null ? hasDefault : !lacksPassword
            select value is null || Fingerprint.Is(value) ? value : Fingerprint.Of(name, value);
        return comparable.Distinct().Count() > 1;
    }
}
