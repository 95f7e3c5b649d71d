using System.Globalization;
using Testbed.Evaluation;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Runs.Persistent;

/// <summary>Starts a cluster that outlives the harness, or resumes one whose processes have all exited.</summary>
internal static class ClusterUp
{
    public static readonly Flag<string?> Data = new(
        "--data", Forms.AbsolutePath("DIR")!,
        "Directory for the cluster's data and logs. If it already contains a cluster, that cluster is resumed.")
    { DefaultText = "next to the state file; in /var/tmp if the nodes run as another user" };

    /// <summary>
    /// Starts the cluster and returns once all nodes are serving. Until the caller clears <see cref="PersistentHost.Start"/>,
    /// disposing the result rolls the start back. The caller must hold the <see cref="StateLock"/>.
    /// </summary>
    public static async Task<PersistentCluster> StartAsync(
        string path, RunSpec spec, RunContext context, Action<string> say, CancellationToken cancel)
    {
        var known = ClusterState.Load(path);
        UsageException.ThrowIf(known is { IsUp: true },
            $"a cluster is already up ({path}); stop it with: harness cluster down");
        var directory = Path.TrimEndingDirectorySeparator(spec.Get(Data) ?? known?.DirectoryPath
            ?? (NodeUser.Of(spec.Get(Flags.Strategy).Launcher.User) is null
                ? Path.Combine(Path.GetDirectoryName(path) ?? ".", "cluster-" + NewName())
                : Path.Combine(ProcessHost.SharedTemporary, "testbed-cluster-" + NewName())));
        RefuseElsewhere(directory);
        var former = directory == known?.DirectoryPath ? known : StateIn(directory);

        // If the directory holds a cluster's data, the options apply to that cluster.
        var kept = former is { HasKeptData: true } ? former : null;
        spec = kept is null || spec.Has(Flags.Strategy) ? spec : spec.Derive(Flags.Strategy, kept.System);
        var run = RunResolver.ResolveCluster(spec, context);
        Check(run, kept);
        var state = kept is null ? New(run, directory, former) : Resumed(kept, run);
        var left = known != former && known is { HasKeptData: true } && !IsUpIn(known.DirectoryPath) ? known : null;
        former?.EndRest();
        (known is null || IsUpIn(known.DirectoryPath) ? null : known)?.EndRest();
        if (left is not null)
        {
            // The state file is about to be overwritten, so make sure that the old cluster has its own copy.
            left.Save(path);
            say($"the data of {left.Shape} remains in {left.DirectoryPath}; to resume that cluster: "
                + $"harness cluster up --data {ShellWord.Quote(left.DirectoryPath)}");
        }

        if (former is not null && kept is null)
        {
            say((former.IsVolatile
                ? $"{former.Shape}, started {former.StartedUtc}, has stopped and lost its in-memory data"
                : $"the data of {former.Shape} is no longer in {directory}") + "; starting a new cluster");
            DataDirectories.RemoveNodes(former.DataDirectory);
        }

        try
        {
            if (kept is null && run.System.File is { HasGeneratedLogin: true } file)
            {
                SaveLogin(file, state.LoginDirectory);
            }

            return new PersistentCluster(await Cluster.StartAsync(
                state.ForCluster() with { BasePort = run.Place.BasePort, Time = run.Time },
                _ => new PersistentHost(path, state, run.Time)
                {
                    Start = kept is null ? StartMode.New : StartMode.Resume,
                },
                cancel));
        }
        catch when (left is not null)
        {
            left.Save(path);
            throw;
        }
    }

    /// <summary>Throws if the directory belongs to a running cluster that uses a different state file.</summary>
    public static void RefuseElsewhere(string directory) => UsageException.ThrowIf(IsUpIn(directory),
        $"the cluster in {directory} is already up, with another state file; stop it first");

    private static void Check(RunRequest run, ClusterState? kept)
    {
        var system = run.System;
        UsageException.ThrowIf(system.Client.IsEmbedded,
            $"{system.Name} is an embedded store, which cannot outlive the harness; use harness run");
        UsageException.ThrowIf(system.MaxNodes == 0,
            $"the store description of {system.Name} has no \"start\", so there is no cluster to start");
        if (system.Launcher.Sidecars.Any())
        {
            run.Context.Os.Require(OsFeature.KeptSidecars);
        }

        RunRules.CheckPlace(run);
        if (system.WithProgram(run.Spec.Get(Flags.NodeProgram) ?? kept?.NodeProgram).Launcher.Missing is { } missing)
        {
            throw new ClusterStartException(missing);
        }
    }

    private static void SaveLogin(SystemFile file, string directory)
    {
        UsageException.ThrowIf(
            DataDirectories.HoldsAnything(directory) && !File.Exists(Path.Combine(directory, DataDirectories.Marker)),
            $"--data: {directory} belongs to no cluster; choose another directory");
        try
        {
            DataDirectories.Make(directory);
            Logins.Save(file, directory);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ClusterStartException("cannot write the cluster's directories: " + e.Message);
        }
    }

    private static bool IsUpIn(string directory) => ClusterState.Load(ClusterState.CopyIn(directory)) is { IsUp: true };

    /// <summary>
    /// Loads the state of the cluster stored in a directory, which may have been moved. Returns null if there is none.
    /// </summary>
    private static ClusterState? StateIn(string directory)
    {
        var (data, logs) = (Path.Combine(directory, "data"), Path.Combine(directory, "logs"));
        var state = ClusterState.Load(ClusterState.CopyIn(directory));
        UsageException.ThrowIf(
            state is null && (DataDirectories.HoldsAnything(data) || DataDirectories.HoldsAnything(logs)),
            $"--data: {directory} contains 'data' or 'logs' but no cluster.json; choose "
            + "another directory");
        return state is null ? null : state with { DataDirectory = data, LogDirectory = logs };
    }

    private static ClusterState New(RunRequest run, string directory, ClusterState? former) => new()
    {
        Cluster = NewName(),
        StartedUtc = run.Time.GetUtcNow().ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture),
        Strategy = run.System.Name,
        Description = run.System.Source.Path,
        Marks = ProcessMark.NewPrefix(),
        DataElements = run.Store.DataElements,
        Settings = run.Store.Settings,
        Durability = run.Store.Level.Word(),
        Seed = run.Seed,
        NodeProgram = run.Spec.Get(Flags.NodeProgram),
        LogDirectory = Path.Combine(directory, "logs"),
        DataDirectory = Path.Combine(directory, "data"),
        IsUsersDirectory = former?.IsUsersDirectory ?? Directory.Exists(directory),
        Tls = run.Place.Tls,
        HasLogin = run.System.File is { HasGeneratedLogin: true },
        Members = [.. Enumerable.Repeat(MemberState.New(run.System, () => 0), run.Store.Nodes)],
    };

    /// <summary>
    /// Applies the options that may change between starts. Rejects options that conflict with the stored data.
    /// </summary>
    private static ClusterState Resumed(ClusterState state, RunRequest run)
    {
        var (code, level) = (run.Spec.Find(Flags.Code), run.Spec.Find(Flags.Level));
        var nodes = run.Spec.Nodes ?? code?.Nodes;
        int[] counts = [state.Members.Count, state.Members.Count(m => !m.Removed), state.Founders];
        var isCoded = state.System.Facts.Redundancy == Redundancy.ErasureCoding;
        var isOtherCount = nodes is { } count && !counts.Contains(count);
        var asked = run.System.Name;
        var wrong = asked != state.Strategy ? $"--system {asked}"
            : code?.DataElements is { } k && (isOtherCount || !isCoded || k != state.DataElements) ? $"--code {nodes},{k}"
            : isOtherCount ? $"--nodes {nodes}"
            : level == Durability.Memory ? "--durability memory"
            : null;
        UsageException.ThrowIf(wrong is not null,
            $"{wrong} contradicts {state.Shape} (durability {state.Durability}), whose data is in {state.DirectoryPath}: "
            + "omit the option to resume, choose another --data, or delete the data with: harness cluster down");
        return state with
        {
            Cluster = state.Cluster ?? NewName(),
            Durability = level?.Word() ?? state.Durability,
            Settings = state.Settings.With(run.Store.Settings),
            Seed = run.SeedGiven ? run.Seed : state.Seed,
            Description = run.System.Source.Path,
            Marks = ProcessMark.NewPrefix(),
            NodeProgram = run.Spec.Get(Flags.NodeProgram) ?? state.NodeProgram,
            Tls = run.Place.Tls || state.Tls,
        };
    }

    private static string NewName() => Guid.NewGuid().ToString("N")[..8];
}
