namespace Testbed.Harness.Clusters;

/// <summary>The running containers that the user named.</summary>
/// <param name="Project">The Compose project, or null.</param>
/// <param name="Names">Containers, or services of the project, each with an optional <c>:port</c>.</param>
internal sealed record ContainerChoice(string? Project, IReadOnlyList<string> Names);

/// <summary>A user's container that runs a node of the store.</summary>
/// <param name="Port">The port for clients, inside the container.</param>
/// <param name="Address">The client's address that leads to this container without a proxy, or null.</param>
internal sealed record FoundNode(string Id, string Name, int Port, string? Address);

/// <summary>The parts that the user's containers play in an attached store.</summary>
/// <param name="Primary">The only node that claims to lead, or null if none or several do.</param>
/// <param name="Coordinators">The ids of containers that may choose the primary, such as Sentinels. A partition
/// separates a node from them too, but they are never changed.</param>
/// <param name="Others">The names of all containers that are not nodes.</param>
internal sealed record FoundContainers(
    IReadOnlyList<FoundNode> Nodes, int? Primary, IReadOnlyList<string> Coordinators, IReadOnlyList<string> Others)
{
    public string Describe()
    {
        var nodes = Nodes.Select((node, index) => $"n{index} is {node.Name}" + (index == Primary ? " (primary)" : ""));
        return "containers: " + string.Join(", ", nodes)
            + (Others.Count == 0 ? "" : "; left alone: " + string.Join(", ", Others));
    }
}
