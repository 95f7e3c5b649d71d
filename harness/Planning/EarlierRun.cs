using System.Globalization;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Options;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Harness.Stores.Redaction;
using Testbed.Results;

namespace Testbed.Harness.Planning;

/// <summary>
/// Reconstructs an earlier run from its manifest. Inputs that have changed since are restored where possible, and
/// always reported.
/// </summary>
internal sealed class EarlierRun
{
    /// <summary>The name of the file that holds the run's copy of the store description.</summary>
    public const string DescriptionName = "system.json";

    /// <summary>Changing any of these options invalidates the recorded random faults.</summary>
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
    private readonly PrivateFiles _private;
    private readonly List<string> _differences = [];

    /// <summary>
    /// Loads the options of an earlier run. Throws <see cref="UsageException"/> or <see cref="ResultsException"/> if
    /// they cannot be restored.
    /// </summary>
    /// <param name="given">The options of the current command, which override the recorded ones.</param>
    /// <param name="directory">The base directory for relative paths.</param>
    /// <param name="readArguments">Extracts the options from an old manifest that has no spec.</param>
    public EarlierRun(
        RunDirectory run, RunSpec given, string directory,
        Func<Manifest, IEnumerable<(string Name, string Text)>> readArguments)
    {
        (_manifest, _given, _directory) = (run.ReadManifest(), given, directory);
        _origin = new Origin(OriginKind.EarlierRun, _manifest.RunId);
        _private = new PrivateFiles(_manifest.RunId);
        var store = given.Has(Flags.Strategy) ? null : StoredDescription(run);
        var stored = _manifest.Spec?.SelectMany(option => option.Value.Select(
            text => (Name: "--" + option.Key, Text: text)));
        var texts =
            from said in stored ?? readArguments(_manifest)
            let flag = Flags.Find(said.Name) ?? throw new UsageException(
                $"{_manifest.RunId} cannot be repeated: harness run has no option {said.Name}")
            where given.Admits(flag) && !(flag == Flags.Strategy && store is not null)
            let kept = said.Text == Passwords.HiddenCommand ? _private.Find(flag.Name) : null
            select new FlagText(flag, kept ?? said.Text, _origin);
        var then = RunSpec.Read(texts, directory).OfRun;
        then = store is null ? then : then.With(Flags.Strategy, store, _origin);
        Spec = given.Over(WithProgram(WithThresholds(WithProperties(WithFaults(then)))));
    }

    public RunSpec Spec { get; }

    /// <summary>A one-line list of the differences from the original run, or null if there are none.</summary>
    public string? Differences => _differences.Count == 0 ? null
        : $"differences from {_manifest.RunId}: {string.Join("; ", _differences)}";

    /// <summary>
    /// Reconstructs a single run's options from the arguments of the comparison that it was part of. This is needed for
    /// old manifests (commit 2abd54a).
    /// </summary>
    public static IEnumerable<(string Name, string Text)> OfComparison(
        Manifest manifest, IEnumerable<(string Name, string Text)> said)
    {
        // A sweep has different defaults than a run, so explicitly set every option that it may have chosen.
        var (options, properties) = (manifest.Options, manifest.WorkloadProperties);
        (Flag Flag, string? Text)[] own =
        [
            (Flags.Strategy, manifest.Strategy), (Flags.Nodes, $"{manifest.Nodes}"),
            (Flags.Seed, $"{manifest.Seed}"), (Flags.Workload, options.GetValueOrDefault("workload")),
            (Flags.ValueSize, properties.GetValueOrDefault("valuesize")),
            (Flags.Records, properties.GetValueOrDefault("recordcount")),
            (Flags.Duration, Nanos("duration_ns")), (Flags.Warmup, Nanos("warmup_ns")),
            (Flags.Rate, RateText.Write(manifest.Load)),
        ];
        var shared = Flags.All.Except(
            [.. own.Select(o => o.Flag), .. Overrides.Lacked(KnownSystems.Of(manifest.Strategy))]);
        return said.Where(option => shared.Any(flag => flag.Name == option.Name))
            .Concat(own.Where(o => !string.IsNullOrEmpty(o.Text)).Select(o => (o.Flag.Name, o.Text!)));

        string? Nanos(string name) => options.GetValueOrDefault(name) is { } nanos ? nanos + "ns" : null;
    }

    /// <summary>Restores the recorded values of the environment variables that affect measurements.</summary>
    /// <param name="set">Sets a variable, or removes it.</param>
    public void RestoreEnvironment(IReadOnlyDictionary<string, string> now, Action<string, string?> set)
    {
        var then = _manifest.Environment;
        foreach (var name in now.Keys.Union(then.Keys, StringComparer.Ordinal).Where(IsOfMeasurement))
        {
            var recorded = then.GetValueOrDefault(name);
            var current = now.GetValueOrDefault(name);
            if (recorded == current || (current is not null && recorded == Fingerprint.Of(name, current)))
            {
                continue;
            }

            var value = Fingerprint.Is(recorded) ? _private.Find(name) : recorded;
            if (value is null && recorded is not null)
            {
                _differences.Add($"{name} had a value that results do not hold, so ask the run's owner and set it");
                continue;
            }

            set(name, value);
            if (name.StartsWith("DOTNET_", StringComparison.Ordinal))
            {
                _differences.Add(value is null ? $"{name} was not set originally, but still applies to the harness process"
                    : $"{name} is restored for the nodes, but not for the harness process");
            }
        }
    }

    /// <summary>
    /// Returns false for variables that are not restored: Docker and Kubernetes settings keep their current values, and
    /// the node program is restored as an option.
    /// </summary>
    private static bool IsOfMeasurement(string variable) =>
        variable is not (RunEnvironment.NodeProgramVariable or RunEnvironment.KubeVariable)
        && !variable.StartsWith("DOCKER_", StringComparison.Ordinal);

    /// <summary>
    /// Returns the run's saved copy of the store description if the original file has changed, otherwise null.
    /// </summary>
    private ExternalSystem? StoredDescription(RunDirectory run)
    {
        var kept = run.In(DescriptionName);
        if (Recorded("system_file") is not { } path || !File.Exists(kept))
        {
            return null;
        }

        var text = File.ReadAllText(kept);
        return IsUnchanged(path, () => ExternalSystems.Load(path).File?.Text == text) ? null
            : ExternalSystems.Restore(path, text);
    }

    /// <summary>
    /// Restores random faults from the recorded plan, since another version might draw different ones.
    /// </summary>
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
    /// Restores the recorded values of properties that have since changed in the workload file. A missing file is
    /// reported later, when the workload is read.
    /// </summary>
    private RunSpec WithProperties(RunSpec then)
    {
        if (Recorded("workload") is not { } file || !Path.IsPathFullyQualified(file) || !File.Exists(file)
            || _given.Has(Flags.Workload))
        {
            return then;
        }

        // Skip properties set by options. They do not come from the file, which may not even define them.
        var (all, before) = (_given.Over(then), _manifest.WorkloadProperties);
        HashSet<string> said =
        [
            .. all.Get(Flags.Properties).Keys,
            .. WorkloadChoice.Shorthands.Where(each => all.Has(each.Flag)).Select(each => each.Property),
        ];
        var kept = before.Where(p => said.Contains(p.Key)).ToDictionary();
        var workload = RunSpec.Empty.With(Flags.Workload, file).With(Flags.Properties, kept);
        var now = WorkloadChoice.Resolve(workload, _directory).Spec.Properties;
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
    /// Restores the recorded contents of threshold files. Thresholds passed to the current command replace the recorded
    /// ones, so that the user can loosen a threshold.
    /// </summary>
    private RunSpec WithThresholds(RunSpec then)
    {
        var (files, kept) = (then.Get(Flags.ThresholdFiles), then.Get(Flags.Threshold));

        // The manifest lists thresholds from files after all others.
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

    /// <summary>
    /// Restores the recorded node program if it still exists, and reports any differences between the builds.
    /// </summary>
    private RunSpec WithProgram(RunSpec then)
    {
        var wasBundled = KnownSystems.Find(_manifest.Strategy) is { BuiltIn: not null }
            && Recorded("system_file") is null;
        if (!wasBundled && !_given.Has(Flags.Strategy))
        {
            return then;
        }

        // All built-in stores share one node program, which cannot run an external store.
        then = then.Without(Flags.NodeProgram, Flags.UpgradeFrom);
        if (!wasBundled || _given.Get(Flags.Strategy).BuiltIn is null || Recorded("node_image") is not null
            || _given.Over(then).Get(Flags.Cluster) is ClusterKind.Attach or ClusterKind.Kubernetes
            || _given.Has(Flags.NodeProgram) || _given.Has(Flags.UpgradeFrom))
        {
            return then;
        }

        var before = Recorded("node_program");
        var now = File.Exists(before) ? before : null;
        if (before != now)
        {
            _differences.Add($"the node program {before} no longer exists, so the bundled one is used");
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

        if (SourceCommit.BuiltFrom is { } commit && commit != _manifest.Commit)
        {
            _differences.Add($"the harness is at commit {Short(commit)}, but was at {Short(_manifest.Commit)}");
        }

        return then.With(Flags.NodeProgram, now, _origin);
    }

    /// <summary>Returns false and records a difference if the file is missing, invalid or changed.</summary>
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
            // The run will report the missing program.
            return false;
        }
    }

    /// <summary>Returns a resolved option from the manifest, or null if it is missing or empty.</summary>
    private string? Recorded(string name) =>
        _manifest.Options.GetValueOrDefault(name) is { Length: > 0 } text ? text : null;

    private static string Short(string commit) => commit.Length > 7 ? commit[..7] : commit;
}
