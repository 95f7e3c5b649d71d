using System.Globalization;
using System.Reflection;
using System.Runtime.InteropServices;
using Testbed.Clients;
using Testbed.Faults;
using Testbed.Harness.Systems;
using Testbed.Harness.Systems.External;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Runs.Specs;

/// <summary>Builds <c>manifest.json</c>, which records the options, source revision and machine.</summary>
internal static class RunManifest
{
    /// <summary>The name of the file that holds the run's copy of the store description.</summary>
    public const string DescriptionName = "system.json";

    public static Manifest Build(
        RunOptions options, string runId, DateTimeOffset started, WorkloadSpec workload,
        string planJson)
    {
        var (commit, dirty) = SourceCommit.OfHarness(BuiltFrom);
        return new Manifest
        {
            RunId = runId,
            StartedUtc = started.UtcDateTime.ToString(
                "yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture),
            Argv = options.Argv,
            Arguments = options.Arguments.SequenceEqual(options.Argv) ? null : options.Arguments,
            Spec = Stored(options),
            OptionSources = options.Spec.Places,
            Labels = options.Labels,
            Environment = RunEnvironment.Of(options),
            Options = OptionTexts(options, workload.KeyPrefix).Concat(OwnOptionTexts(options)).ToDictionary(),
            Strategy = options.Strategy,
            SystemFacts = options.System.Facts,
            Nodes = options.Nodes,
            DataElements = options.System.Facts.Redundancy == Redundancy.ErasureCoding
                ? options.DataElements : 1,
            Tolerance = options.Tolerance,
            Durability = options.Level.Word(),
            Cluster = options.Kind.Name(),
            Attached = options.Cluster.Attached,
            Workload = workload.Name,
            WorkloadProperties = workload.Properties.ToDictionary(p => p.Key, p => p.Value),
            Seed = options.Seed,
            Round = options.Round,
            OfferedRate = (options.Shape as LoadShape.Constant)?.Rate,
            StoreCommit = options.System.UsesBundledNode ? null
                : SourceCommit.OfStore(
                    options.System.File?.Path, Environment.CurrentDirectory, options.Spec.Get(Flags.NodeProgram)),
            NodeBuild = options.NodeBuild
                ?? (options.System.UsesBundledNode ? NodeBuild.Kind(options.NodeProgram) : ""),
            Commit = commit,
            Dirty = dirty,
            Versions = new Dictionary<string, string>
            {
                ["testbed"] = TestbedVersion().Split('+')[0],
                ["dotnet"] = Environment.Version.ToString(),
                ["os"] = RuntimeInformation.OSDescription,
                ["architecture"] = RuntimeInformation.OSArchitecture.ToString().ToLowerInvariant(),
            },
            Machine = Machine(),
            FaultPlan = planJson,
        };
    }

    /// <summary>
    /// Serializes the spec with its seed and absolute paths, so that the run can be repeated from any directory.
    /// </summary>
    private static Dictionary<string, IReadOnlyList<string>> Stored(RunOptions o) =>
        o.Spec.With(Flags.Seed, o.Seed)
            .With(Flags.Workload, o.Spec.Has(Flags.Workload) ? WholeWorkload(o) : null)
            .OfRun.Values.ToDictionary(value => value.Flag.Name[2..], value => value.Texts);

    private static string WholeWorkload(RunOptions o) =>
        (WorkloadChoice.Names.Contains(o.Workload, StringComparer.OrdinalIgnoreCase) && !File.Exists(o.Workload))
        || WorkloadFile.Shipped(o.Workload) is not null ? o.Workload : Path.GetFullPath(o.Workload);

    private static Dictionary<string, string> OptionTexts(RunOptions o, string keyPrefix) => new()
    {
        ["strategy"] = o.Strategy,
        ["system_file"] = o.System.File?.Path ?? "",
        ["workload"] = WholeWorkload(o),
        ["nodes"] = Text(o.Nodes),
        ["data_elements"] = Text(o.DataElements),
        ["durability"] = o.Level.Word(),
        ["rate"] = o.Shape is LoadShape.Constant(var rate) ? rate.ToString(CultureInfo.InvariantCulture) : "max",
        ["arrival"] = o.Arrival,
        ["fail_fast"] = o.FailFast ? "true" : "false",
        ["clients"] = Text(o.Clients),
        ["connections"] = Text(o.Connections),
        ["pin_clients"] = o.PinsClients ? "true" : "false",
        ["generators"] = Text(o.Generators),
        ["duration_ns"] = Text(o.DurationNanos),
        ["operation_count"] = o.OperationCount?.ToString(CultureInfo.InvariantCulture) ?? "",
        ["warmup_ns"] = Text(o.WarmupNanos),
        ["quiet_ns"] = Text(o.QuietNanos),
        ["timeout_ns"] = Text(o.TimeoutNanos),
        ["seed"] = o.Seed.ToString(CultureInfo.InvariantCulture),
        ["seed_given"] = o.SeedGiven ? "true" : "false",
        ["allow_outage"] = o.AllowOutage ? "true" : "false",
        ["max_lag_ns"] = Text(o.MaxLagNanos),
        ["base_port"] = Text(o.BasePort),
        ["node_program"] = o.NodeProgram ?? "",
        ["upgrade_to"] = o.UpgradeTo ?? "",
        ["cluster"] = o.Kind.Name(),
        ["key_prefix"] = keyPrefix,
        ["attach_to"] = string.Join(',', o.AttachTo),
        ["tls"] = o.Tls || o.Certificates is not null ? "true" : "false",
        ["certificates"] = o.Certificates ?? "",
        ["founders"] = Text(o.Founders),
        ["node_cpus"] = o.NodeCpus?.ToString(CultureInfo.InvariantCulture) ?? "",
        ["node_memory_bytes"] = o.NodeMemoryBytes?.ToString(CultureInfo.InvariantCulture) ?? "",
        ["node_disk_bytes"] = o.NodeDiskBytes?.ToString(CultureInfo.InvariantCulture) ?? "",
        ["node_access"] = o.NodeAccess,
        ["node_image"] = o.NodeImage ?? "",
        ["context"] = o.Kube.Context ?? "",
        ["namespace"] = o.Kube.Namespace ?? "",
        ["harness_image"] = o.Kube.Image,
        ["machine_wait_ns"] = Text(o.Kube.MachineWaitNanos),
        ["label"] = o.Labels.FirstOrDefault() ?? "",
        ["results"] = o.ResultsRoot,
        ["lying_nodes"] = string.Join(',', o.LyingNodes),
        ["plant"] = o.Plant ?? "",
        ["test_arguments"] = string.Join(' ', o.TestArguments),
        ["max_read_p99_ns"] = o.Thresholds.MaxReadP99Nanos?.ToString(CultureInfo.InvariantCulture) ?? "",
        ["max_write_p99_ns"] = o.Thresholds.MaxWriteP99Nanos?.ToString(CultureInfo.InvariantCulture) ?? "",
        ["min_goodput"] = o.Thresholds.MinGoodput?.ToString(CultureInfo.InvariantCulture) ?? "",
        ["limits"] = string.Join("; ", o.Thresholds.Limits.Select(limit => limit.Text)),
        ["limits_file"] = o.Thresholds.LimitsFile ?? "",
    };

    /// <summary>Returns the store-specific options. Options that belong to other stores get an empty value.</summary>
    private static IEnumerable<KeyValuePair<string, string>> OwnOptionTexts(RunOptions options)
    {
        foreach (var option in KnownSystems.Options)
        {
            yield return new(option.Key, options.System.Options.Contains(option) ? options.Settings[option] ?? "" : "");
        }

        // The login does not change what a run measures.
        var ofClient = options.ClientSettings.ExceptBy(ClientSecurity.Settings, each => each.Key);
        var pairs = options.NamedSettings.Concat(ofClient).Select(each => Passwords.Hide($"{each.Key}={each.Value}"));
        if (string.Join(", ", pairs.Order(StringComparer.Ordinal)) is { Length: > 0 } settings)
        {
            yield return new("settings", settings);
        }
    }

    /// <summary>The commit that this harness was built from, or null if the build did not record it.</summary>
    public static string? BuiltFrom =>
        TestbedVersion().Split('+') is [_, var commit, ..] ? commit : null;

    private static string Text(long value) => value.ToString(CultureInfo.InvariantCulture);

    private static string TestbedVersion() =>
        typeof(RunManifest).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
            ?.InformationalVersion ?? "unknown";

    private static Dictionary<string, string> Machine() => new()
    {
        ["cpu"] = CpuName(),
        ["cores"] = Text(Environment.ProcessorCount),
        ["memory_bytes"] = Text(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes),
        ["os"] = RuntimeInformation.OSDescription,
    };

    private static string CpuName()
    {
        const string file = "/proc/cpuinfo";
        if (!File.Exists(file))
        {
            return RuntimeInformation.ProcessArchitecture.ToString();
        }

        var line = File.ReadLines(file).FirstOrDefault(
            l => l.StartsWith("model name", StringComparison.Ordinal));
        return line?[(line.IndexOf(':', StringComparison.Ordinal) + 1)..].Trim()
            ?? RuntimeInformation.ProcessArchitecture.ToString();
    }
}
