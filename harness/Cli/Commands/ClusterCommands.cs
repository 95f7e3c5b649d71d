using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Runs.Persistent;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Injectors;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>cluster</c>: manages a cluster that outlives the harness process, and removes leftovers.</summary>
internal static class ClusterCommands
{
    private const string Refusal = " Fails with exit code 4 if too few other nodes have caught up.";
    private const string Members = " Requires Raft, or a \"members\" section in the store description.";

    public static CliCommand Create(CliContext context) => new CliCommand(
        "cluster",
        "Starts, shows and stops a long-lived cluster; builds images and removes leftover containers.",
        "harness cluster up --system ecc", "harness cluster status", "harness cluster down")
        .With(
            Up(context), Status(context), Down(context), Add(context),
            NodeCommands.Make(context, "cluster", "remove",
                "Removes a node from the cluster and stops it." + Members + Refusal,
                (cluster, node, cancel) => cluster.RemoveAsync(node, cancel)),
            NodeCommands.Make(context, "cluster", "replace",
                "Kills a node, deletes its data and restarts it as a new member; returns once it "
                + "has caught up." + Refusal,
                (cluster, node, cancel) => cluster.ReplaceAsync(node, cancel)),
            NodeCommands.Make(context, "cluster", "transfer", "Makes a node the primary." + Members,
                (cluster, node, cancel) => cluster.TransferAsync(node, cancel), canForce: false),
            Reset(context), ContainerCommands.Image(context), ContainerCommands.Prune(context));

    private static CliCommand Up(CliContext context) => new CliCommand(
        "up",
        "Starts a cluster that runs until 'cluster down'. Use it with the get, set, delete, scan and node commands. A stopped "
        + "cluster resumes with its data if its durability level is 'os' or 'fsync'.",
        "harness cluster up --system raft --nodes 3", "harness cluster up --code 5,3 --base-port 9000",
        "harness cluster up --durability os --data ./mine", "harness cluster up --system etcd --nodes 3")
    {
        MostUsed =
        [
            ("--system NAME|FILE", "Store to start; see 'harness systems'."),
            ("--nodes N", "Number of nodes."),
            ("--durability memory|os|fsync", "Where a write is stored before its answer."),
            ("--data DIR", "Directory for the nodes' data."),
        ],
    }
        .With([.. Flags.In(Flags.OfCluster).Except([Flags.Setting, Flags.ClientSetting, Flags.Cluster]), Flags.Seed])
        .With([ClusterUp.Data, ClusterTarget.State]).Does(context, async (spec, parse, cancel) =>
        {
            var path = ClusterTarget.StatePath(spec);
            using var alone = await StateLock.AcquireAsync(path, TimeProvider.System, cancel);
            await using var cluster = await ClusterUp.StartAsync(
                path, spec, context.ForRuns(parse), context.Out.WriteLine, cancel);
            var (state, all) = (cluster.State, false);
            using (var line = new ProgressLine(context))
            {
                line.Show("waiting for all nodes to catch up");
                all = await cluster.AllCaughtUpAsync(cancel);
            }

            context.Out.WriteLine(cluster.Host.Start == StartMode.New
                ? $"{state.Shape} is up, durability {state.Durability}"
                : $"{state.Shape} from {state.StartedUtc} resumed with its data, durability {state.Durability}, in "
                    + state.DirectoryPath);
            await WriteTableAsync(context, cluster, cancel);
            if (state.Certificates is { } certificates)
            {
                context.Out.WriteLine(
                    "the cluster uses TLS; to connect by address, add: --certificates " + ShellWord.Quote(certificates));
            }

            if (state.HasLogin)
            {
                context.Out.WriteLine(
                    "other clients need the password in " + Path.Combine(state.LoginDirectory, Logins.Password));
            }

            cluster.Host.Start = null;
            return context.Say(all
                ? $"try: harness set greeting hello; harness get greeting; harness node kill {Math.Min(2, state.Members.Count - 1)}"
                : "not all nodes have caught up yet; see: harness cluster status");
        });

    private static CliCommand Status(CliContext context) =>
        new CliCommand("status", "Shows the nodes of the running cluster.", "harness cluster status")
        .With([ClusterTarget.State]).Does(context, async (spec, _, cancel) =>
        {
            var path = ClusterTarget.StatePath(spec);
            var state = PersistentHost.Read(path);
            await using var cluster =
                await PersistentCluster.OpenAsync(new PersistentHost(path, state, TimeProvider.System), cancel);
            context.Out.WriteLine(
                $"{state.Strategy}, durability {state.Durability}, started {state.StartedUtc}, logs in {state.LogDirectory}");
            await WriteTableAsync(context, cluster, cancel);
            return state.IsUp ? ExitCodes.Ok : context.Say(ClusterTarget.NoNodeRuns(state));
        });

    private static CliCommand Down(CliContext context)
    {
        var keep = new Flag<bool>(
            "--keep", Forms.Switch, "Keeps the data and logs so that 'cluster up' can resume. Not available with --durability memory.");
        return new CliCommand(
            "down", "Stops the cluster and removes its data.", "harness cluster down", "harness cluster down --keep")
            .With([keep, ClusterTarget.State]).Does(context, async (spec, _, cancel) =>
            {
                await using var host =
                    await PersistentHost.LockAsync(ClusterTarget.StatePath(spec), TimeProvider.System, cancel);
                var state = host.State;
                if (!state.IsUp)
                {
                    ClusterUp.RefuseElsewhere(state.DirectoryPath);
                }

                var ended = spec.Get(keep) && state.IsVolatile
                    ? throw new NodeControlException(
                        "cannot keep data with --durability memory, so the cluster was not stopped; omit --keep, and start "
                        + "with --durability os next time")
                    : await host.DownAsync(spec.Get(keep), cancel);
                return context.Say($"{ended} of {state.Members.Count} nodes stopped, " + (spec.Get(keep)
                    ? $"data kept in {state.DirectoryPath}; to resume: harness cluster up" : "data removed"));
            });
    }

    private static CliCommand Add(CliContext context) => new CliCommand(
        "add",
        "Adds a node, which votes once it has caught up. It starts empty, and reuses the number and address of the "
        + "lowest-numbered removed node, if any." + Members,
        "harness cluster add").With([ClusterTarget.State]).Does(context, (spec, _, cancel) =>
            NodeCommands.ChangeAsync(
                context, spec, cluster => cluster.AddAsync(context.Out.WriteLine, cancel), cancel));

    private static CliCommand Reset(CliContext context)
    {
        var yes = new Flag<bool>("--yes", Forms.Switch, "Confirms discarding all data.");
        var nodes = ClusterTarget.Nodes with { Help = "Addresses of all nodes, instead of a state file." };
        return new CliCommand(
            "reset",
            "Discards all data of an ecc cluster in state LOST, so that it accepts requests again. Fails with exit code 4 in any other "
            + "state.",
            "harness cluster reset --yes",
            "harness cluster reset --yes --nodes 10.0.0.1:7000,10.0.0.2:7000,10.0.0.3:7000")
            .With([yes, ClusterTarget.State, nodes, Flags.Certificates with { Section = yes.Section }])
            .Does(context, async (spec, _, cancel) =>
            {
                var (addresses, certificates) = (spec.Get(nodes), spec.Get(Flags.Certificates));
                if (addresses is null)
                {
                    var state = PersistentHost.Read(ClusterTarget.StatePath(spec));
                    ClusterReset.Require(state.System);
                    (addresses, certificates) = ([.. state.Members.Select(m => m.Address)], state.Certificates);
                }

                UsageException.ThrowIf(
                    !spec.Get(yes), "cluster reset discards all data in the cluster; add --yes to confirm");
                return context.Say(await ClusterReset.RunAsync(addresses, certificates, TimeProvider.System, cancel));
            });
    }

    private static async Task WriteTableAsync(CliContext context, PersistentCluster cluster, CancellationToken cancel)
    {
        var (state, (_, statuses)) = (cluster.State, await cluster.LookAsync(cancel));
        var table = new ScreenTable(
            "node", "address", "pid", "state", "role", "primary", "term", "commit", "applied", "lag", "keys", "bytes",
            "caught up", "standing", "slots ready", "bytes rebuilt", "bytes fetched", "rebuild");
        var leader = NodeStatus.Leader(statuses);
        foreach (var (i, member) in state.Members.Index())
        {
            string Said(string name) => statuses[i]?.Text(name) ?? "";
            table.Add(
            [
                $"n{i}", member.Address,
                member.Pid == 0 ? "" : $"{(state.PidOf(i) is > 0 and var pid ? pid : member.Pid)}", cluster.StateOf(i),
                FaultText.UsualSpelling(Said(Said("part") is "learner" or "joining" or "removed" ? "part" : "role")),
                Said("leader") is [>= '0' and <= '9', ..] number ? "n" + number : Said("leader"),
                Said("term"), Said("commit_index"), Said("applied_index"),
                leader is not { } leads || statuses[leads]!.AppliedIndex is null
                    ? "" : leads == i ? "0" : statuses[leads]!.Text($"lag_entries_n{i}"),
                Said("store_keys"), Said("store_total_bytes"), Said("caught_up"),
                .. RebuildStatus.Cells(statuses[i]?.Rebuild),
            ]);
        }

        table.Write(context.Out, context.Width);
        var answering = state.Members.Where((_, i) => statuses[i] is not null).Select(m => m.Address);
        if (state.System.BuiltIn is { } builtIn
            && await builtIn.WireMismatchAsync(answering, state.Certificates, any: true, cancel) is { } mismatch)
        {
            context.Out.WriteLine(mismatch);
        }

        if (statuses.Any(s => s?.Rebuild is { IsLost: true }))
        {
            context.Out.WriteLine(
                "LOST: more nodes are empty than the cluster tolerates, so it rejects requests. "
                + "It recovers if nodes that still have their data come back;");
            context.Out.WriteLine("to discard the data and start over: " + (state.System.BuiltIn is { CanReset: true }
                ? "harness cluster reset --yes" : "harness cluster down, then harness cluster up"));
        }
    }
}
