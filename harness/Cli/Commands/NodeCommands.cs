using System.CommandLine;
using Testbed.Faults;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Machine;
using Testbed.Harness.Options;
using Testbed.Harness.Runs.Persistent;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>node start|stop|kill|restart</c>: controls one node of the running cluster.</summary>
internal static class NodeCommands
{
    private const string Refusal = " Fails with exit code 4 if data would be lost.";

    private static readonly Flag<bool> Force = new("--force", Forms.Switch, "Proceeds even if data would be lost.");

    public static CliCommand Create(CliContext context) => new CliCommand(
        "node", "Starts, stops, kills or restarts one node of the running cluster.", "harness node kill 2",
        "harness node start 2").With(
        Make(context, "node", "start",
            "Starts a stopped node with its previous address and data; returns once it has caught up.",
            (cluster, node, cancel) => cluster.StartAsync(node, cancel), canForce: false),
        Make(context, "node", "stop", "Stops a node gracefully (SIGTERM)." + Refusal,
            (cluster, node, cancel) =>
            {
                context.Os.Require(OsFeature.OrderlyStop);
                return cluster.EndAsync(node, orderly: true, cancel);
            }),
        Make(context, "node", "kill", "Kills a node (SIGKILL)." + Refusal,
            (cluster, node, cancel) => cluster.EndAsync(node, orderly: false, cancel)),
        Make(context, "node", "restart",
            "Kills a node if it is running, and restarts it; returns once it has caught up." + Refusal,
            (cluster, node, cancel) => cluster.RestartAsync(node, cancel)));

    /// <summary>
    /// Creates a subcommand of <paramref name="parent"/> that takes a node number and acts on that node.
    /// </summary>
    public static CliCommand Make(
        CliContext context, string parent, string name, string description,
        Func<PersistentCluster, int, CancellationToken, Task<string>> act, bool canForce = true)
    {
        var node = new Argument<string>("node") { HelpName = "NODE", Description = "The node's number, such as 2." };
        return new CliCommand(name, description, $"harness {parent} {name} 2").With(node)
            .With([.. canForce ? [Force] : (Flag[])[], ClusterTarget.State]).Does(context, (spec, parse, cancel) =>
            {
                var text = parse.GetRequiredValue(node);
                UsageException.ThrowIf(!FaultText.TryTarget(text, out var target) || target.Kind != TargetKind.Node,
                    $"invalid node '{text}': expected a node number, such as 2");
                return ChangeAsync(context, spec, cluster => cluster.State.Members.Count is var count
                    && target.Index < count ? act(cluster, target.Index, cancel)
                    : throw new UsageException($"there is no node {target.Index}; the cluster has nodes 0 to {count - 1}"),
                    cancel);
            });
    }

    /// <summary>Locks the running cluster against other commands, applies a change and prints the result.</summary>
    public static async Task<int> ChangeAsync(
        CliContext context, RunSpec spec, Func<PersistentCluster, Task<string>> act, CancellationToken cancel)
    {
        await using var host =
            await PersistentHost.LockAsync(ClusterTarget.StatePath(spec), TimeProvider.System, cancel);
        await using var cluster = await PersistentCluster.OpenAsync(host, cancel);
        await cluster.RefuseOldNodesAsync(cancel);
        using var line = new ProgressLine(context);
        (cluster.Force, cluster.Progress) = (spec.Get(Force), line.Show);
        var done = await act(cluster);
        line.Dispose();
        return context.Say(done);
    }
}
