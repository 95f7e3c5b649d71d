using System.Globalization;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Attached.Faults;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Docker.Attached;

/// <summary>Refuses faults that could not be undone, or that would reach beyond the store's nodes.</summary>
internal static class HarmRules
{
    /// <summary>Checks every node, since a role may move to any of them. Throws <see cref="UsageException"/>.</summary>
    public static async Task CheckAsync(Engine engine, FoundContainers found, ClusterOptions options)
    {
        UsageException.ThrowIf(
            options.Faults.Contains(FaultKinds.Partition) && found.Nodes.Count + found.Coordinators.Count == 1,
            $"partition: {found.Nodes[0].Name} has no peer among the containers; use pause to cut it off from its clients");
        var running = await Engine.CallAsync(c => engine.Client.Containers.ListContainersAsync(new(), c));
        foreach (var node in found.Nodes)
        {
            var container = await UserContainer.InspectAsync(engine, node.Id);
            var guest = running.FirstOrDefault(each => each.HostConfig?.NetworkMode?.Split(':') is ["container", var host]
                && (host == node.Name || node.Id.StartsWith(host, StringComparison.Ordinal))
                && each.Labels?.ContainsKey(Clusters.Containers.ContainerLabels.Cluster) != true);
            var guestName = guest?.Names?[0].TrimStart('/') ?? guest?.ID;
            var inMemory = await MemoryMountsAsync(engine, container);
            foreach (var kind in options.Faults)
            {
                var why = WhyNot(kind, container, node, guestName, inMemory);
                UsageException.ThrowIf(why is not null, TableLayout.Printable($"cannot {kind} {node.Name}: {why}"));
            }
        }
    }

    /// <param name="guest">Another container that uses this one's network namespace, or null.</param>
    /// <param name="inMemory">The directories whose content is lost when the container stops.</param>
    internal static string? WhyNot(
        FaultKind kind, UserContainer container, FoundNode node, string? guest, IEnumerable<string> inMemory)
    {
        if (guest is not null && (kind.EndsNode || kind == FaultKinds.Partition))
        {
            return $"{guest} shares its network and would be cut off too; use pause";
        }

        if (kind == FaultKinds.Partition && container.Addresses.Count == 0)
        {
            return "it has no network of its own; remove its network_mode, or use pause";
        }

        if (!kind.EndsNode)
        {
            return null;
        }

        if (container.Host.AutoRemove)
        {
            return "Docker would delete it; start it without --rm, or use pause";
        }

        if ((container.Label("com.docker.swarm.task.id") ?? container.Label("io.kubernetes.pod.name")) is not null)
        {
            return "its orchestrator would replace it; use pause";
        }

        if (inMemory.FirstOrDefault(path => MayHoldData(path, node)) is { } directory)
        {
            return $"the files in its tmpfs {directory} would be lost; keep them on disk, or use pause";
        }

        return HasRandomPort(container, node)
            ? "Docker would publish it on another port afterwards; give it a fixed host port, or use pause" : null;
    }

    private static bool MayHoldData(string tmpfs, FoundNode node)
    {
        if (DataPlaces.IsTemporary(tmpfs))
        {
            return node.DataDirectory is not { } data || DataPlaces.IsIn(data, tmpfs);
        }

        return !DataPlaces.IsScratch(tmpfs);
    }

    private static bool HasRandomPort(UserContainer container, FoundNode node)
    {
        if (node.Address is not { } address || container.Addresses.Contains(NodePlace.HostOf(address).Trim('[', ']')))
        {
            return false;
        }

        // The address may also be a name or a tunnel, which do not depend on a published port.
        return container.IsRandom(int.Parse(NodePlace.PortOf(address), CultureInfo.InvariantCulture));
    }

    private static async Task<List<string>> MemoryMountsAsync(Engine engine, UserContainer container)
    {
        List<string> paths = [.. container.Host.Tmpfs?.Keys ?? []];
        foreach (var mount in container.Details.Mounts ?? [])
        {
            var volume = mount.Type != "volume" ? null
                : await Engine.CallAsync(c => engine.Client.Volumes.InspectAsync(mount.Name!, c));
            if (mount.Type == "tmpfs" || volume?.Options?.Contains(new("type", "tmpfs")) == true)
            {
                paths.Add(mount.Destination);
            }
        }

        return paths;
    }
}
