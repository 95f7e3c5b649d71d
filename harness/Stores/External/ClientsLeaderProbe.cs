using System.Globalization;
using Testbed.Clients.Http;
using Testbed.Harness.Machine.Timing;

namespace Testbed.Harness.Stores.External;

/// <summary>
/// Runs the store description's leader probe on behalf of a client that sends its writes to the leader.
/// </summary>
internal sealed class ClientsLeaderProbe : ILeaderProbe
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly NodePlace[] _places;
    private readonly INodeProbe _probe;
    private readonly TimeProvider _time;

    /// <param name="further">The nodes' additional addresses, keyed by port name. They are passed in because a load
    /// generator has no other way to discover them.</param>
    public ClientsLeaderProbe(
        ExternalSystem system, IReadOnlyList<string> nodes, IReadOnlyDictionary<string, IReadOnlyList<string>>? further)
    {
        _places = [.. NodePlace.Of(nodes).Select((place, node) => place with
        {
            Address = AddressOf(NodePlace.DirectName, node) ?? place.Address,
            Reach = AddressOf(NodePlace.ReachName, node) ?? place.Reach,
            Ports = system.Launcher.MorePorts.Where(port => AddressOf(port, node) is not null).ToDictionary(
                port => port,
                port => int.Parse(NodePlace.PortOf(AddressOf(port, node)!), CultureInfo.InvariantCulture)),
        })];
        _probe = system.CreateProbe(_places);
        _time = system.File.Time;

        string? AddressOf(string name, int node) => further?.GetValueOrDefault(name)?.ElementAtOrDefault(node);
    }

    public async Task<bool> LeadsAsync(int node)
    {
        var status = await _time
            .WithinAsync(Timeout, token => _probe.StatusAsync(_places[node].Address, token), CancellationToken.None);
        return status is { IsLeader: true };
    }

    public void Dispose() => (_probe as IDisposable)?.Dispose();
}
