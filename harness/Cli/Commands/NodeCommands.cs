using System.CommandLine;
using System.Globalization;
using Testbed.Faults;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Clusters.Steps;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>node start|stop|kill|restart</c>: one node of the cluster that is up.</summary>
internal static class NodeCommands
{
    private const string Refusal = " Refused, with exit code 4, where that would lose data.";

    public static CliCommand Create(CliContext context) => new CliCommand(
        "node", "Acts on one node of the cluster that is up.", "harness node kill 2",
        "harness node start 2").With(
        Make(context, "node", "start",
            "Starts a node that is down, on its former address and data; returns once it has caught up.",
            (steps, node, cancel) => steps.StartAsync(node, cancel), canForce: false),
        Make(context, "node", "stop", "Ends a node in an orderly way (SIGTERM)." + Refusal,
            (steps, node, cancel) => steps.EndAsync(node, orderly: true, cancel)),
        Make(context, "node", "kill", "Ends a node at once (SIGKILL)." + Refusal,
            (steps, node, cancel) => steps.EndAsync(node, orderly: false, cancel)),
        Make(context, "node", "restart",
            "Kills a node if it runs, and starts it again; returns once it has caught up." + Refusal,
            (steps, node, cancel) => steps.RestartAsync(node, cancel)));

    /// <summary>A command below <paramref name="parent"/> that acts on the node whose number is given.</summary>
    public static CliCommand Make(
        CliContext context, string parent, string name, string description,
        Func<ClusterSteps, int, CancellationToken, Task<string>> act, bool canForce = true,
        Action<string>? requires = null)
    {
        var node = new Argument<string>(
            "node") { HelpName = "NODE", Description = "The node's number, such as 2." };
        var state = ClusterCommands.StateOption();
        var force = Values.Flag("--force", "Does it even if data are lost.");
        var command = new CliCommand(name, description, $"harness {parent} {name} 2").With(node);
        return (canForce ? command.With(force, state) : command.With(state)).Does(async (parse, cancel) =>
        {
            var text = parse.GetRequiredValue(node);
            if (!FaultText.TryTarget(text, out var target) || target.Kind != TargetKind.Node)
            {
                throw new UsageException($"'{text}' is not the number of a node, such as 2");
            }

            using var cluster = await ClusterCommands.LockAsync(parse.GetValue(state), context, cancel)
                .ConfigureAwait(false);
            requires?.Invoke(cluster.State.Strategy);
            var count = cluster.State.Members.Count;
            if (target.Index >= count)
            {
                throw new UsageException(string.Create(
                    CultureInfo.InvariantCulture,
                    $"there is no node {target.Index}; the cluster has 0 to {count - 1}"));
            }

            string done;
            using (var line = new ProgressLine(context))
            {
                var steps = new ClusterSteps(cluster, canForce && parse.GetValue(force), line.Show);
                done = await act(steps, target.Index, cancel).ConfigureAwait(false);
            }

            context.Out.WriteLine(done);
            return ExitCodes.Ok;
        });
    }
}
