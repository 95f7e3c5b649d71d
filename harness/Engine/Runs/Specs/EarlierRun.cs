using System.Globalization;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Systems;
using Testbed.Harness.Systems.External;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Runs.Specs;

/// <summary>
/// A run that is made again from its manifest. What has changed since is put back where that is possible, and
/// said in any case.
/// </summary>
internal sealed class EarlierRun
{
    /// <summary>With another value of one of these, the random faults of then would not fit.</summary>
    private static readonly Flag[] OfRandomFaults =
    [
        Flags.Chaos, Flags.Seed, Flags.Duration, Flags.Strategy, Flags.Nodes, Flags.Code, Flags.Level,
        Flags.Cluster, Flags.AllowOutage, Flags.Workload, Flags.Properties,
        .. Flags.OfStores.Select(own => own.Flag),
    ];

    private readonly Manifest _manifest;
    private readonly RunSpec _given;
    private readonly string _directory;
    private readonly Origin _origin;
    private readonly List<string> _differences = [];

    /// <summary>Throws <see cref="UsageException"/> or <see cref="ResultsException"/>.</summary>
    /// <param name="given">What is said now; it comes before what was said then.</param>
    /// <param name="directory">Where relative paths begin.</param>
    /// <param name="readArguments">The options of a manifest that has no spec, by name.</param>
    public EarlierRun(
        RunDirectory run, RunSpec given, string directory,
        Func<Manifest, IEnumerable<(string Name, string Text)>> readArguments)
    {
        (_manifest, _given, _directory) = (run.ReadManifest(), given, directory);
        _origin = new Origin(OriginKind.EarlierRun, _manifest.RunId);
        var store = given.Has(Flags.Strategy) ? null : StoredDescription(run);
        var stored = _manifest.Spec?.SelectMany(option => option.Value.Select(
            text => (Name: "--" + option.Key, Text: text)));
        var texts =
            from said in stored ?? readArguments(_manifest)
            let flag = Flags.Find(said.Name) ?? throw new UsageException(
                $"{_manifest.RunId} cannot be repeated: harness run has no option {said.Name}")
            where given.Admits(flag) && !(flag == Flags.Strategy && store is not null)
            select new FlagText(flag, said.Text, _origin);
        var then = RunSpec.Read(texts, directory).OfRun;
        then = store is null ? then : then.With(Flags.Strategy, store, _origin);
        Spec = given.Over(WithProgram(WithThresholds(WithProperties(WithFaults(then)))));
    }

    public RunSpec Spec { get; }

    /// <summary>What is not as it was then, in one line; null: nothing.</summary>
    public string? Differences => _differences.Count == 0 ? null
        : $"differences from {_manifest.RunId}: {string.Join("; ", _differences)}";

    /// <summary>The options of one run of a comparison of 2abd54a, from those of the comparison.</summary>
    public static IEnumerable<(string Name, string Text)> OfComparison(
        Manifest manifest, IEnumerable<(string Name, string Text)> said)
    {
        // The defaults of a sweep are not those of a run, so all that it may have chosen is said.
        var (options, properties) = (manifest.Options, manifest.WorkloadProperties);
        (Flag Flag, string? Text)[] own =
        [
            (Flags.Strategy, manifest.Strategy), (Flags.Nodes, $"{manifest.Nodes}"),
            (Flags.Seed, $"{manifest.Seed}"), (Flags.Workload, options.GetValueOrDefault("workload")),
            (Flags.ValueSize, properties.GetValueOrDefault("valuesize")),
            (Flags.Records, properties.GetValueOrDefault("recordcount")),
            (Flags.Duration, Nanos("duration_ns")), (Flags.Warmup, Nanos("warmup_ns")),
            (Flags.Rate, Forms.Rate.Write(manifest.OfferedRate ?? double.PositiveInfinity).Single()),
        ];
        var shared = Flags.All.Except(
            [.. own.Select(o => o.Flag), .. Overrides.Lacked(KnownSystems.Of(manifest.Strategy))]);
        return said.Where(option => shared.Any(flag => flag.Name == option.Name))
            .Concat(own.Where(o => !string.IsNullOrEmpty(o.Text)).Select(o => (o.Flag.Name, o.Text!)));

        string? Nanos(string name) => options.GetValueOrDefault(name) is { } nanos ? nanos + "ns" : null;
    }

    /// <summary>Sets the variables that decide what is measured as they were then.</summary>
    /// <param name="set">Sets a variable, or removes it.</param>
    public void RestoreEnvironment(RunOptions options, Action<string, string?> set)
    {
        var now = RunEnvironment.Of(options);
        var then = _manifest.Environment;
        foreach (var name in now.Keys.Union(then.Keys, StringComparer.Ordinal).Where(IsOfMeasurement))
        {
            var value = then.GetValueOrDefault(name);
            if (value == now.GetValueOrDefault(name))
            {
                continue;
            }

            set(name, value);
            if (name.StartsWith("DOTNET_", StringComparison.Ordinal))
            {
                _differences.Add(value is null ? $"{name} is set for the harness itself"
                    : $"{name}={value} is set for the nodes only");
            }
        }
    }

    /// <summary>Engine and Kubernetes are those of now, and the node program is an option.</summary>
    private static bool IsOfMeasurement(string variable) =>
        variable is not (RunEnvironment.NodeProgramVariable or RunEnvironment.KubeVariable)
        && !variable.StartsWith("DOCKER_", StringComparison.Ordinal);

    /// <summary>
    /// The description that the run kept, where its file no longer says the same; else null.
    /// </summary>
    private ExternalSystem? StoredDescription(RunDirectory run)
    {
        var kept = run.In(RunManifest.DescriptionName);
        if (Recorded("system_file") is not { } path || !File.Exists(kept))
        {
            return null;
        }

        var text = File.ReadAllText(kept);
        return IsUnchanged(path, () => ExternalSystems.Load(path).SourceText == text) ? null
            : ExternalSystems.Restore(path, text);
    }

    /// <summary>Random faults are taken from the plan: another version would pick others.</summary>
    private RunSpec WithFaults(RunSpec then)
    {
        if (then.Get(Flags.Chaos) == Flags.Chaos.Default)
        {
            return then;
        }

        if (OfRandomFaults.Any(_given.Has))
        {
            _differences.Add("the random faults differ from the original run");
            return then;
        }

        var faults = FaultPlan.FromJson(_manifest.FaultPlan ?? "").Faults;
        return then.Without(Flags.Chaos).With(Flags.Fault, [.. faults.Select(FaultText.Of)], _origin);
    }

    /// <summary>
    /// Properties that the workload's file says otherwise by now, as they were then. A file that is gone is
    /// said where the workload is read.
    /// </summary>
    private RunSpec WithProperties(RunSpec then)
    {
        if (Recorded("workload") is not { } file || !Path.IsPathFullyQualified(file) || !File.Exists(file)
            || _given.Has(Flags.Workload))
        {
            return then;
        }

        // What options say is no matter of the file, which may even lack it.
        var (all, before) = (_given.Over(then), _manifest.WorkloadProperties);
        HashSet<string> said =
        [
            .. all.Get(Flags.Properties).Keys,
            .. WorkloadChoice.Shorthands.Where(each => all.Has(each.Flag)).Select(each => each.Property),
        ];
        var kept = before.Where(p => said.Contains(p.Key)).ToDictionary();
        var workload = RunSpec.Empty.With(Flags.Workload, file).With(Flags.Properties, kept);
        var now = WorkloadChoice.Resolve(RunOptions.Unchecked(workload), _directory).Spec.Properties;
        var changed = now
            .Where(p => !said.Contains(p.Key) && before.GetValueOrDefault(p.Key, p.Value) != p.Value
                && (p.Key != "operationcount" || Recorded("operation_count") is not null))
            .ToDictionary(p => p.Key, p => before[p.Key]);
        if (changed.Count == 0)
        {
            return then;
        }

        _differences.Add($"{file} has changed, so the recorded values are used: "
            + string.Join(", ", Forms.Pairs.Write(changed)));
        return then.With(
            Flags.Properties, then.Get(Flags.Properties).Concat(changed).ToDictionary(), _origin);
    }

    /// <summary>
    /// Files of thresholds count as they were. Thresholds that are given now replace those of then, so that
    /// one can be loosened.
    /// </summary>
    private RunSpec WithThresholds(RunSpec then)
    {
        var (files, kept) = (then.Get(Flags.ThresholdFiles), then.Get(Flags.Threshold));

        // The manifest lists those of the files behind the others.
        var ofFiles = (Recorded("limits")?.Split("; ") ?? []).Skip(kept.Count).ToList();
        List<string> replaced =
        [
            .. _given.Has(Flags.Threshold) ? kept.Select(limit => limit.Text) : [],
            .. _given.Has(Flags.ThresholdFiles) ? ofFiles : [],
        ];
        _differences.AddRange(replaced.Count > 0 ? [$"no longer checked: {string.Join(", ", replaced)}"] : []);
        then = then.Without([.. new Flag[] { Flags.Threshold, Flags.ThresholdFiles }.Where(_given.Has)]);
        return !then.Has(Flags.ThresholdFiles) || IsUnchanged(string.Join(" or ", files), () => files
            .SelectMany(file => ThresholdFile.Read(file, _directory)).Select(l => l.Text).SequenceEqual(ofFiles))
            ? then : then.Without(Flags.ThresholdFiles).With(Flags.Threshold,
                [.. then.Get(Flags.Threshold), .. ofFiles.Select(text => Forms.Threshold.Read(text, ""))],
                _origin);
    }

    /// <summary>The node program, where one was named and is still there. Says how builds differ.</summary>
    private RunSpec WithProgram(RunSpec then)
    {
        var wasBundled = KnownSystems.Find(_manifest.Strategy) is { UsesBundledNode: true }
            && Recorded("system_file") is null;
        if (!wasBundled && !_given.Has(Flags.Strategy))
        {
            return then;
        }

        // One program runs all built-in stores, and no other.
        then = then.Without(Flags.NodeProgram, Flags.UpgradeFrom);
        if (!wasBundled || !_given.Get(Flags.Strategy).UsesBundledNode || Recorded("node_image") is not null
            || _given.Over(then).Get(Flags.Cluster) is ClusterKind.Attach or ClusterKind.Kubernetes
            || _given.Has(Flags.NodeProgram) || _given.Has(Flags.UpgradeFrom))
        {
            return then;
        }

        var before = Recorded("node_program");
        var now = File.Exists(before) ? before : null;
        if (before != now)
        {
            _differences.Add($"the node program {before} is gone, so the one next to the harness is used");
        }
        else if (IsNewer(now))
        {
            _differences.Add($"the node program {now ?? "next to the harness"} has been rebuilt");
        }

        if (NodeBuild.Kind(now) is var kind && kind != _manifest.NodeBuild)
        {
            _differences.Add(
                $"the nodes are {BuildWords.Of(kind)}, but were {BuildWords.Of(_manifest.NodeBuild)}");
        }

        if (RunManifest.BuiltFrom is { } commit && commit != _manifest.Commit)
        {
            _differences.Add($"the harness is at commit {Short(commit)}, but was at {Short(_manifest.Commit)}");
        }

        return then.With(Flags.NodeProgram, now, _origin);
    }

    /// <summary>Notes it where a file is gone, broken, or says something else.</summary>
    private bool IsUnchanged(string file, Func<bool> saysTheSame)
    {
        var what = "has changed";
        try
        {
            if (saysTheSame())
            {
                return true;
            }
        }
        catch (UsageException)
        {
            what = "cannot be read any more";
        }

        _differences.Add($"{file} {what}, so the recorded values are used");
        return false;
    }

    private bool IsNewer(string? program)
    {
        try
        {
            return DateTime.TryParse(_manifest.StartedUtc, CultureInfo.InvariantCulture,
                    DateTimeStyles.AdjustToUniversal, out var started)
                && File.GetLastWriteTimeUtc(program ?? NodeProgram.Command(null)[^1]) > started;
        }
        catch (ClusterStartException)
        {
            // The run itself will say that there is no program.
            return false;
        }
    }

    /// <summary>A resolved option of the manifest; null: it has none, or an empty one.</summary>
    private string? Recorded(string name) =>
        _manifest.Options.GetValueOrDefault(name) is { Length: > 0 } text ? text : null;

    private static string Short(string commit) => commit.Length > 7 ? commit[..7] : commit;
}
