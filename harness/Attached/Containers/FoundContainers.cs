using Testbed.Clients;

namespace Testbed.Harness.Attached.Containers;

/// <summary>A user's container that runs a node of the store.</summary>
/// <param name="Port">The port for clients, inside the container.</param>
/// <param name="Address">The client's address that leads to this container without a proxy, or null.</param>
internal sealed record FoundNode(string Id, string Name, int Port, string? Address)
{
    /// <inheritdoc cref="NamedContainer.ShortName"/>
    public string ShortName { get => field ?? Name; init; }

    /// <inheritdoc cref="NamedContainer.Host"/>
    public string Host { get => field ?? ShortName; init; }

    /// <summary>
    /// Is equal for the nodes that copy each other's data, unless a cluster redirects requests itself.
    /// </summary>
    public string? Group { get; init; }

    /// <summary>"primary" or "replica" before the run, or null if the store has no such roles.</summary>
    public string? Role { get; init; }

    /// <summary>True if the node only votes. Such nodes come last, and get no requests for data.</summary>
    public bool IsArbiter { get; init; }

    /// <inheritdoc cref="ServerDescription.Delay"/>
    public TimeSpan Delay { get; init; }

    /// <summary>The login from a container that the server accepted, or null if it accepted the client's.</summary>
    public FoundLogin? Login { get; init; }

    /// <summary>The directory of the server's data. Null if it is unknown, or if no fault could erase it.</summary>
    public string? DataDirectory { get; init; }
}

/// <summary>A container that is no node. It is watched, but never changed.</summary>
internal sealed record Neighbour(string Id, string Name, string ShortName);

/// <param name="Place">The namespace and the context, for messages.</param>
/// <param name="GracePeriod">The longest time that the Pod of a node may take to shut down.</param>
internal sealed record FoundPods(string Place, TimeSpan GracePeriod, IPodAddresses Addresses)
{
    /// <summary>True if a deletion may kill a server before it has saved its data.</summary>
    public bool MayEndAbruptly { get; init; }
}

/// <summary>The parts that the user's containers play in an attached store.</summary>
/// <param name="Primary">The only node that claims to lead, or null if none or several do.</param>
/// <param name="Coordinators">The ids of containers that may choose the primary, such as Sentinels. A partition
/// separates a node from them too, but they are never changed.</param>
/// <param name="Others">All containers that are not nodes.</param>
internal sealed record FoundContainers(
    IReadOnlyList<FoundNode> Nodes, int? Primary, IReadOnlyList<string> Coordinators, IReadOnlyList<Neighbour> Others)
{
    public WriterLayout Writers { get; init; }

    /// <summary>Null unless the nodes run in Pods, which Kubernetes starts again without being asked.</summary>
    public FoundPods? Pods { get; init; }

    /// <summary>The addresses of the load as the user knows them, or null if the client can reach each node.</summary>
    public string? Entrance { get; init; }

    /// <summary>True if the load passes through a tunnel or a relay of the harness.</summary>
    public bool IsRelayed { get; init; }

    /// <summary>True if a fault can be aimed at a leader. A store with shards has several.</summary>
    public bool HasLeader => Primary is not null || Writers is WriterLayout.Sharded or WriterLayout.Forwarded;

    /// <summary>Returns the node without which the client has no address, although the store has other nodes.</summary>
    public int? OnlyEntrance(IReadOnlyList<string> addresses)
    {
        var index = addresses is [var only] ? Nodes.ToList().FindIndex(node => node.Address == only) : -1;
        return index >= 0 && Nodes.Count > 1 ? index : null;
    }

    /// <summary>Returns true if each address leads to the node with the same number, unlike that of a proxy.</summary>
    public bool AreNumberedLike(IReadOnlyList<string> addresses) =>
        Nodes.Take(addresses.Count).Select(node => node.Address).SequenceEqual(addresses);

    public string Describe()
    {
        var nodes = Nodes.Select(node => node.Name + (node.Role == Membership.Primary ? " (primary)" : ""));
        return (Pods is null ? "containers: " : $"Pods in {Pods.Place}: ") + string.Join(", ", nodes)
            + (Others.Count == 0 ? "" : "; left alone: " + string.Join(", ", Others.Select(each => each.Name)));
    }
}
