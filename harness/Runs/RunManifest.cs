using System.Globalization;
using System.Runtime.InteropServices;
using Testbed.Faults;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores.Redaction;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Runs;

/// <summary>Builds <c>manifest.json</c>, which records the options, source revision and machine.</summary>
internal static class RunManifest
{
    public static Manifest Build(RunPlan run, string runId, DateTimeOffset started, string keyPrefix)
    {
        var workload = run.Workload;
        var (commit, dirty) = SourceCommit.OfHarness(SourceCommit.BuiltFrom);
        return new Manifest
        {
            RunId = runId,
            StartedUtc = started.UtcDateTime.ToString(
                "yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture),
            Argv = run.Output.Argv,
            Arguments = run.Output.Arguments.SequenceEqual(run.Output.Argv) ? null : run.Output.Arguments,
            Spec = Stored(run.Request),
            OptionSources = run.Request.Spec.Places,
            Labels = run.Output.Labels,
            Environment = run.Request.Variables.Shown,
            Options = OptionTexts(run, keyPrefix).Concat(OwnOptionTexts(run)).ToDictionary(),
            Setup = ResolvedSetup.Of(run.Request, run.Store, workload)
                .ToDictionary(entry => entry.Key, entry => run.Store.NameTunnels(entry.Value)),
            Strategy = run.System.Name,
            SystemFacts = run.System.Facts,
            Nodes = run.Store.Nodes,
            DataElements = run.System.Facts.Redundancy == Redundancy.ErasureCoding
                ? run.Store.DataElements : 1,
            Tolerance = run.Store.Tolerance ?? 0,
            Durability = run.Store.Level.Word(),
            Cluster = run.Place.Kind.Name(),
            Attached = run.Store.Attached is { } found ? found with { Tolerance = run.Store.Tolerance } : null,
            Containers = ContainersOf(run),
            Workload = workload.Name,
            WorkloadProperties = workload.Properties.ToDictionary(p => p.Key, p => p.Value),
            Seed = run.Seed,
            Round = run.Context.Round.IsMain ? null : run.Context.Round.Name,
            OfferedRate = run.Load.Shape.Mean,
            Stages = run.Load.Shape.Stages,
            StoreCommit = run.System.BuiltIn is not null ? null
                : SourceCommit.OfStore(
                    run.System.Source.Path, Environment.CurrentDirectory, run.Request.Spec.Get(Flags.NodeProgram)),
            NodeBuild = run.Store.NodeBuild
                ?? (run.System.BuiltIn is null ? "" : NodeBuild.Kind(run.Place.NodeProgram)),
            Commit = commit,
            Dirty = dirty,
            Versions = new Dictionary<string, string>
            {
                ["testbed"] = SourceCommit.Version.Split('+')[0],
                ["dotnet"] = Environment.Version.ToString(),
                ["os"] = RuntimeInformation.OSDescription,
                ["architecture"] = RuntimeInformation.OSArchitecture.ToString().ToLowerInvariant(),
            },
            Machine = Machine(),
            FaultPlan = run.Schedule.ToJson(),
        };
    }

    /// <summary>Records the rate that a run has used in place of its planned default.</summary>
    public static Manifest WithRate(Manifest planned, LoadShape rate)
    {
        var text = RateText.Write(rate);
        return planned with
        {
            OfferedRate = rate.Mean,
            Options = new Dictionary<string, string>(planned.Options) { ["rate"] = text },
            Setup = new Dictionary<string, string>(planned.Setup!) { [Flags.Rate.Name] = text },
        };
    }

    /// <summary>
    /// Serializes the spec with its seed and absolute paths, so that the run can be repeated from any directory.
    /// </summary>
    private static Dictionary<string, IReadOnlyList<string>> Stored(RunRequest o) =>
        o.Spec.With(Flags.Seed, o.Seed)
            .With(Flags.Workload, o.Spec.Has(Flags.Workload) ? WholeWorkload(o.Data.WorkloadName) : null)
            .OfRun.Values.ToDictionary(value => value.Flag.Name[2..], value => value.Texts);

    private static List<NodeContainer>? ContainersOf(RunPlan run)
    {
        var only = run.Store.Containers?.OnlyEntrance(run.Store.AttachTo);
        return run.Store.Containers?.Nodes
            .Select((node, index) => new NodeContainer($"n{index}", node.Name, node.ShortName, node.Role, index == only)).ToList();
    }

    private static string WholeWorkload(string name) =>
        (WorkloadChoice.Names.Contains(name, StringComparer.OrdinalIgnoreCase) && !File.Exists(name))
        || WorkloadFile.Shipped(name) is not null ? name : Path.GetFullPath(name);

    private static Dictionary<string, string> OptionTexts(RunPlan o, string keyPrefix) => new()
    {
        ["strategy"] = o.System.Name,
        ["system_file"] = o.System.Source.Path ?? "",
        ["workload"] = WholeWorkload(o.Data.WorkloadName),
        ["nodes"] = Text(o.Store.Nodes),
        ["data_elements"] = Text(o.Store.DataElements),
        ["durability"] = o.Store.Level.Word(),
        ["rate"] = RateText.Write(o.Load.Shape),
        ["arrival"] = o.Load.Arrival,
        ["fail_fast"] = o.Load.FailFast ? "true" : "false",
        ["clients"] = Text(o.Load.Clients),
        ["connections"] = Text(o.Load.Connections),
        ["pin_clients"] = o.Load.PinsClients ? "true" : "false",
        ["generators"] = Text(o.Load.Generators),
        ["duration_ns"] = Text(o.Load.DurationNanos),
        ["operation_count"] = o.Load.OperationCount?.ToString(CultureInfo.InvariantCulture) ?? "",
        ["warmup_ns"] = Text(o.Load.WarmupNanos),
        ["quiet_ns"] = Text(o.Context.QuietNanos),
        ["timeout_ns"] = Text(o.Load.TimeoutNanos),
        ["seed"] = o.Seed.ToString(CultureInfo.InvariantCulture),
        ["seed_given"] = o.Request.SeedGiven ? "true" : "false",
        ["allow_outage"] = o.Faults.AllowOutage ? "true" : "false",
        ["max_lag_ns"] = Text(o.Load.MaxLagNanos),
        ["base_port"] = Text(o.Place.BasePort),
        ["node_program"] = o.Place.NodeProgram ?? "",
        ["upgrade_to"] = o.Faults.UpgradeTo ?? "",
        ["cluster"] = o.Place.Kind.Name(),
        ["key_prefix"] = keyPrefix,
        ["attach_to"] = o.Store.NameTunnels(string.Join(',', o.Store.AttachTo)),
        ["tls"] = o.Place.Tls || o.Place.Certificates is not null ? "true" : "false",
        ["certificates"] = o.Place.Certificates ?? "",
        ["founders"] = Text(o.Store.Founders),
        ["node_cpus"] = o.Place.NodeCpus?.ToString(CultureInfo.InvariantCulture) ?? "",
        ["node_memory_bytes"] = o.Place.NodeMemoryBytes?.ToString(CultureInfo.InvariantCulture) ?? "",
        ["node_disk_bytes"] = o.Place.NodeDiskBytes?.ToString(CultureInfo.InvariantCulture) ?? "",
        ["node_access"] = o.Place.NodeAccess,
        ["node_image"] = o.Place.NodeImage ?? "",
        ["context"] = o.Place.Kube.Context ?? "",
        ["namespace"] = o.Place.Kube.Namespace ?? "",
        ["harness_image"] = o.Place.Kube.Image,
        ["machine_wait_ns"] = Text(o.Place.Kube.MachineWaitNanos),
        ["results"] = o.Output.ResultsRoot,
        ["lying_nodes"] = string.Join(',', o.Place.LyingNodes),
        ["plant"] = o.Place.Plant ?? "",
        ["test_arguments"] = string.Join(' ', o.Context.TestArguments),
        ["max_read_p99_ns"] = o.Thresholds.MaxReadP99Nanos?.ToString(CultureInfo.InvariantCulture) ?? "",
        ["max_write_p99_ns"] = o.Thresholds.MaxWriteP99Nanos?.ToString(CultureInfo.InvariantCulture) ?? "",
        ["min_goodput"] = o.Thresholds.MinGoodput?.ToString(CultureInfo.InvariantCulture) ?? "",
        ["limits"] = string.Join("; ", o.Thresholds.Limits.Select(limit => limit.Text)),
        ["limits_file"] = o.Thresholds.LimitsFile ?? "",
    };

    /// <summary>Returns the store-specific options.</summary>
    private static IEnumerable<KeyValuePair<string, string>> OwnOptionTexts(RunPlan run)
    {
        foreach (var option in run.System.Options)
        {
            yield return new(option.Key, run.Store.Settings[option] ?? "");
        }

        if (run.Load.Retries > 0)
        {
            yield return new("retries", Text(run.Load.Retries));
            yield return new("backoff_ns", Text(run.Load.BackoffNanos));
        }

        if (run.Request.Spec.Get(Flags.App) is { } app && !Passwords.IsRequest(app))
        {
            yield return new("app_file", app);
        }

        if (run.Network is { } network)
        {
            yield return new(Evaluation.NetworkText.OptionKey, network.ToString());
        }

        var pairs = ResolvedSetup.Texts(
            run.Place.NamedSettings.Concat(ResolvedSetup.ClientSettingsOf(run.Store)), run.Request.Spec);
        if (string.Join(", ", pairs.Order(StringComparer.Ordinal)) is { Length: > 0 } settings)
        {
            yield return new("settings", run.Store.NameTunnels(settings));
        }
    }

    private static string Text(long value) => value.ToString(CultureInfo.InvariantCulture);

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
