using Docker.DotNet.Models;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Processes;

namespace Testbed.Harness.Docker;

/// <summary>
/// Holds an external node's network namespace and data directory in an idle container, so that they outlive the node.
/// The node, its sidecars and its prepare steps each run in a separate container and share both. Methods throw
/// <see cref="EngineException"/>.
/// </summary>
/// <param name="holder">The idle container, which runs <c>cat</c>.</param>
/// <param name="plan">Takes a name suffix and a command, and returns the parameters for a container that runs the
/// command in the node's environment.</param>
internal sealed class Sandbox(
    ClusterContainers containers, ClusterOptions options, NodeLaunch node, RunningContainer holder,
    Func<string, IReadOnlyList<string>, CreateContainerParameters> plan)
{
    private readonly Dictionary<string, RunningContainer> _sidecars = [];

    public CreateContainerParameters Join(CreateContainerParameters joining)
    {
        (joining.HostConfig!.NetworkMode, joining.HostConfig.VolumesFrom) = ("container:" + holder.Id, [holder.Id]);
        return joining;
    }

    /// <summary>
    /// Writes the node's files to its data directory and runs its prepare steps. Throws
    /// <see cref="ClusterStartException"/>.
    /// </summary>
    public async Task PrepareAsync(int owner)
    {
        await containers.PutFilesAsync(holder.Id, node.Recipe.Files, owner);
        foreach (var command in node.Recipe.Prepare)
        {
            var step = await containers.RunAsync(Join(plan(node.Name, command)), options.System.Launcher.StartTimeout);
            await File.AppendAllTextAsync(LogOf(node.Name), step.Output + step.Errors);
            if (step.ExitCode != 0)
            {
                throw new ClusterStartException(options.System.Redact(
                    $"cannot prepare {node.Name}: {Path.GetFileName(command[0])} failed; its log ends with: {step.LastLine}"))
                {
                    Node = node.Node,
                };
            }
        }
    }

    public async Task StartSidecarsAsync(Cluster cluster)
    {
        foreach (var (name, command) in node.Recipe.Sidecars)
        {
            var sidecar = Join(plan($"{node.Name}-{name}", command));

            // Name the container by the sidecar's index, because the sidecar's name may not be a valid container name.
            sidecar.Name = FormattableString.Invariant($"{containers.Name}-{node.Name}-sidecar{_sidecars.Count}");
            _sidecars[name] = await RunningContainer.StartAsync(
                containers.Engine, await containers.CreateAsync(sidecar));
            _ = _sidecars[name].ReportExitAsync($"{name} of {node.Name}", cluster);
        }
    }

    public async Task<IReadOnlyList<OpenSocket>> SocketsAsync() =>
        [.. OpenSocket.In(await holder.ReadProcAsync(OpenSocket.Tables))];

    /// <summary>
    /// Removes the sandbox and the node's data. The node's container must be removed first. Returns false if removal
    /// fails.
    /// </summary>
    public async Task<bool> RemoveAsync()
    {
        var gone = await Task.WhenAll(_sidecars.Select(each =>
            each.Value.RemoveAsync(LogOf($"{node.Name}-{each.Key}"))));
        return await Removal.ContainerAsync(containers.Engine.Client.Containers, holder.Id)
            && !gone.Contains(false);
    }

    private string LogOf(string part) => Path.Combine(options.LogDirectory, part + ".log");
}
