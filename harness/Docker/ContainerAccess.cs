using System.Globalization;
using Docker.DotNet.Models;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Docker;

/// <summary>Connects this process to containers, either at their own addresses or through published ports.</summary>
/// <param name="publishedHost">The host for connecting to published ports. Null for direct access.</param>
internal sealed class ContainerAccess(string? publishedHost) : IDisposable
{
    /// <summary>How long Docker's port proxy may take to find that a container's port is closed.</summary>
    public static readonly TimeSpan DialTime = TimeSpan.FromMilliseconds(150);

    private readonly PortReservation _reservation = new();

    // The published port for each host:port in the cluster's network.
    private Dictionary<string, int> _published = [];

    public bool Publishes => publishedHost is not null;

    /// <summary>
    /// Chooses how to reach a network. If the harness runs in a container of the engine, that container joins the
    /// network, because Docker drops packets between bridges. Throws <see cref="EngineException"/>.
    /// </summary>
    /// <param name="chosen">The value of <c>--node-access</c>: <c>auto</c>, <c>direct</c> or <c>published</c>.</param>
    public static async Task<ContainerAccess> OpenAsync(Engine engine, DockerNetwork network, string chosen)
    {
        if (engine.OwnContainer is { } own && !network.IsHere)
        {
            await network.JoinAsync(engine, own);

            // A container cannot reach its host's loopback, and ports on any other interface would be open to others.
            return new(publishedHost: null);
        }

        var isDirect = chosen == "direct" || (chosen == "auto" && network.IsHere && engine.SharesKernel);
        return new(isDirect ? null : engine.PublishedHost.Trim('[', ']'));
    }

    /// <summary>Declares every host:port that this process connects to, before any container is created.</summary>
    public void Expose(HashSet<string> addresses) =>
        _published = Publishes ? addresses.Zip(_reservation.Take(addresses.Count)).ToDictionary() : [];

    /// <summary>Returns the host:port for connecting to an exposed address.</summary>
    public string WayTo(string address) =>
        publishedHost is null ? address : ContainerLayout.At(publishedHost, _published[address]);

    /// <summary>Returns the published ports of the container with the given IP address.</summary>
    public Dictionary<string, IList<PortBinding>> BindingsOf(string host) =>
        _published.Where(port => NodePlace.HostOf(port.Key) == host).ToDictionary(
            port => NodePlace.PortOf(port.Key) + "/tcp",
            IList<PortBinding> (port) =>
            [
                new()
                {
                    HostIP = EngineAddress.Listen(publishedHost!),
                    HostPort = port.Value.ToString(CultureInfo.InvariantCulture),
                },
            ]);

    public void Dispose() => _reservation.Dispose();
}
