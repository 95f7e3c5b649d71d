using Testbed.Harness.Attached.Containers;

namespace Testbed.Tests.Unit.Topologies;

internal sealed class ModelDoor(ModelNetwork network, ModelContainer container) : IContainerDoor
{
    /// <summary>The container's port to which a Service passes its only one, or null.</summary>
    public int? OnlyPort { get; init; }

    public int? PortBehind(string address) =>
        network.Find(address) is var (found, port) && found == container ? port : null;

    public bool IsTunnel(string address) => OnlyPort is { } port && address == ModelNetwork.AddressOf(container, port);

    public INodeTunnel TunnelTo(FoundNode node, string? clientAddress) =>
        new ModelTunnel(container, node with { Port = OnlyPort ?? node.Port });

    public Task<string> ReachAsync(string host, int port, bool mayMove) =>
        Task.FromResult(ModelNetwork.AddressOf(container, OnlyPort ?? port));

    public Task<string?> ReadAsync(string path) => Task.FromResult(
        container.Files.TryGetValue(path, out var text) ? text ?? throw new IOException("the engine failed") : null);
}

internal sealed class ModelTunnel(ModelContainer container, FoundNode node) : INodeTunnel
{
    public string Address => node.Address ?? ModelNetwork.AddressOf(container, node.Port, way: 1);

    public Task PrepareAsync() => Task.CompletedTask;

    public ValueTask DisposeAsync() => default;
}
