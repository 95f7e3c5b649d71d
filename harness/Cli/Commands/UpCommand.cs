using System.CommandLine;
using Testbed.Harness.Cli.Sources;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Clusters.Steps;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Planning;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Systems;
using Testbed.Reports;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>cluster up</c>: starts a cluster, or goes on with one whose processes all ended.</summary>
internal sealed class UpCommand(CliContext context)
{
    private readonly Option<string?> _state = ClusterCommands.StateOption();
    private readonly Option<string?> _data = Values.Text(
        "--data", "DIR",
        "Directory of the cluster's data and logs; a cluster that is stored there is resumed. [default: next to the state "
        + "file]");

    public static CliCommand Create(CliContext context) => new UpCommand(context).Make();

    private CliCommand Make()
    {
        var command = new CliCommand(
            "up",
            "Starts a cluster that stays until 'cluster down'; get, set, delete, scan and node act on it. One whose "
            + "processes all ended goes on with the data it kept (levels os and fsync).",
            "harness cluster up --strategy raft --nodes 3", "harness cluster up --code 5,3 --base-port 9000",
            "harness cluster up --durability os --data ./mine");
        command.With([Flags.BuiltInStrategy, .. Flags.In(Flags.OfCluster).Except([Flags.Strategy]), Flags.Seed]);
        return command.With(_data, _state).Does(RunAsync);
    }

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancel)
    {
        var path = ClusterCommands.StatePath(parse.GetValue(_state), context);
        var directory = parse.GetValue(_data) is { } data
            ? Path.TrimEndingDirectorySeparator(Path.GetFullPath(data, context.DirectoryPath)) : null;
        using var alone = await StateLock.AcquireAsync(path, cancel).ConfigureAwait(false);
        using var known = DetachedCluster.Open(path);
        if (known is { IsAnyAlive: true })
        {
            throw new UsageException($"a cluster is up already ({path}); end it with: harness cluster down");
        }

        directory ??= known?.State.DirectoryPath ?? Path.Combine(
            Path.GetDirectoryName(path) ?? ".", "cluster-" + Guid.NewGuid().ToString("N")[..8]);
        ClusterCommands.RefuseElsewhere(directory);
        var isAnother = directory != known?.State.DirectoryPath;
        using var other = isAnother ? OfDirectory(path, directory) : null;
        var former = isAnother ? other : known;

        // What was typed is for the cluster whose data are there, as far as there are any.
        var spec = OptionSources.Read(parse, context);
        if (former is { State.HasKeptData: true } && !spec.Has(Flags.Strategy))
        {
            spec = spec.Derive(Flags.Strategy, former.State.System);
        }

        var system = spec.Get(Flags.Strategy);
        UsageException.ThrowIf(!system.UsesBundledNode,
            $"cluster up starts {string.Join(" and ", KnownSystems.Names)}; {system.Facts.Title} is started for "
            + $"the time of a run: harness run --system {ShellWord.Quote(system.SourceFile ?? system.Name)}");
        var options = RunResolver.ResolveCluster(spec, context.ForRuns(parse));
        if (isAnother)
        {
            LeaveBehind(known);
        }

        return await StartAsync(path, former, directory, options, cancel).ConfigureAwait(false);
    }

    /// <summary>
    /// The cluster whose data lie in a directory, wherever that lay before; null when there is none.
    /// </summary>
    private static DetachedCluster? OfDirectory(string path, string directory)
    {
        var (data, logs) = (Path.Combine(directory, "data"), Path.Combine(directory, "logs"));
        if (ClusterState.Load(ClusterState.CopyIn(directory)) is { } state)
        {
            return new DetachedCluster(path, state with { DataDirectory = data, LogDirectory = logs });
        }

        return DataDirectories.HoldsAnything(data) || DataDirectories.HoldsAnything(logs)
            ? throw new UsageException(
                $"--data: {directory} holds 'data' or 'logs' and no cluster.json that says of which cluster; name "
                + "another directory")
            : null;
    }

    /// <summary>The state file is about to name another cluster: says how to come back to this one.</summary>
    private void LeaveBehind(DetachedCluster? known)
    {
        if (known is { State.HasKeptData: true } && !DetachedCluster.IsUpIn(known.State.DirectoryPath))
        {
            known.Remember(known.State);
            context.Out.WriteLine(
                $"the data of {known.State.Shape} stay in {known.State.DirectoryPath}; to go on with them: "
                + $"harness cluster up --data {ShellWord.Quote(known.State.DirectoryPath)}");
        }
    }

    private async Task<int> StartAsync(
        string path, DetachedCluster? former, string directory, RunOptions options, CancellationToken cancel)
    {
        if (former is { State.HasKeptData: true })
        {
            return await ResumeAsync(path, former.State, options, cancel).ConfigureAwait(false);
        }

        if (former is not null)
        {
            context.Out.WriteLine(former.State.IsVolatile
                ? $"{former.State.Shape} of {former.State.StartedUtc} ended, and at level memory its data with it; a "
                    + "new one begins"
                : $"the data of {former.State.Shape} are no longer in {directory}; a new one begins");
            DataDirectories.RemoveNodes(former.State.DataDirectory);
        }

        var isUsers = former?.State.IsUsersDirectory ?? Directory.Exists(directory);
        using var cluster = await ClusterStart.NewAsync(
            path, directory, isUsers, Options(options, directory), cancel)
            .ConfigureAwait(false);
        return await ShowAsync(
            cluster, $"{options.ClusterName} is up, durability {options.Durability}",
            () => cluster.DownAsync(CancellationToken.None), cancel).ConfigureAwait(false);
    }

    private async Task<int> ResumeAsync(
        string path, ClusterState state, RunOptions options, CancellationToken cancel)
    {
        KeptCluster.Match(state, options.Spec);
        using var cluster = new DetachedCluster(path, KeptCluster.With(state, options));
        using (var line = new ProgressLine(context))
        {
            line.Show($"{state.Shape} starts on the data in {state.DirectoryPath}");
            await ClusterStart.ResumeAsync(cluster, options.BasePort, cancel).ConfigureAwait(false);
        }

        return await ShowAsync(
            cluster,
            $"{state.Shape} of {state.StartedUtc} goes on with its data, durability {cluster.State.Durability}, in "
            + state.DirectoryPath,
            () => cluster.KeepAsync(CancellationToken.None), cancel).ConfigureAwait(false);
    }

    /// <summary>
    /// Shows the cluster once its nodes have caught up; interrupted before, it is not left up.
    /// </summary>
    private async Task<int> ShowAsync(
        DetachedCluster cluster, string headline, Func<Task<int>> undo, CancellationToken cancel)
    {
        try
        {
            using var line = new ProgressLine(context);
            line.Show("waits until all nodes have caught up");
            var all = await new ClusterSteps(cluster, force: false, line.Show).AllWholeAsync(cancel)
                .ConfigureAwait(false);
            line.Dispose();
            context.Out.WriteLine(headline);
            await ClusterCommands.WriteTableAsync(context, cluster, cancel).ConfigureAwait(false);
            if (cluster.State.Certificates is { } certificates)
            {
                context.Out.WriteLine("it speaks TLS; who names its addresses adds: --certificates "
                    + ShellWord.Quote(certificates));
            }

            context.Out.WriteLine(all
                ? "try: harness set greeting hello; harness get greeting; harness node kill 2"
                : "not all nodes have caught up yet; see: harness cluster status");
            return ExitCodes.Ok;
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            _ = await undo().ConfigureAwait(false);
            throw;
        }
    }

    private static ClusterOptions Options(RunOptions options, string directory) => options.ForCluster() with
    {
        Metrics = true, Certificates = options.Tls ? ClusterState.CertificatesIn(directory) : null,
    };
}
