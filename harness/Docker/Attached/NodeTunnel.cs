using System.Net;
using System.Net.Sockets;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Docker.Resources;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Docker.Attached;

/// <summary>
/// Gives probes a fixed address for a node. The container's own address may change at a restart, and on macOS and
/// Windows the host cannot reach it at all. The load passes through here only if it has no other stable way in.
/// </summary>
/// <param name="access">The value of <c>--node-access</c>.</param>
internal sealed class NodeTunnel(
    Engine engine, Toolbox toolbox, string access, FoundNode node, Func<UserContainer> current)
    : INodeTunnel
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _end = new();
    private readonly bool _isDirect = IsDirect(engine, current(), access);
    private Task _accepting = Task.CompletedTask;

    public string Address { get; private set; } = node.Address ?? "";

    /// <summary>An address of the client. The tunnel keeps the name for which that verifies certificates.</summary>
    public string? ClientAddress { get; init; }

    /// <summary>Inspects the container again before each connection, if nothing else follows its restarts.</summary>
    public Func<Task> RefreshAsync { get; init; } = () => Task.CompletedTask;

    /// <summary>True if each connection starts a process, which takes a while.</summary>
    public bool UsesToolbox => node.Address is null && Route(current()) is null;

    public async Task PrepareAsync()
    {
        if (node.Address is not null)
        {
            return;
        }

        if (UsesToolbox)
        {
            await toolbox.RelayToAsync(current());
        }

        var host = ClientAddress is { } address && NodePlace.HostOf(address) == "localhost" ? "localhost" : "127.0.0.1";
        _listener.Start();
        Address = $"{host}:{((IPEndPoint)_listener.LocalEndpoint).Port}";
        _accepting = AcceptAsync(_end.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _end.Dispose();
    }

    // A visible cgroup proves that the engine's socket is not forwarded from another machine.
    public static bool IsDirect(Engine engine, UserContainer container, string access) => access == "direct"
        || (access == "auto" && engine.IsOnThisMachine && container.Addresses.Count > 0
            && ControlGroup.TryOpen((int)container.State.Pid, container.Id) is not null);

    /// <summary>Returns the address at which this machine reaches a container's port, or null if it has none.</summary>
    public static DnsEndPoint? RouteTo(Engine engine, UserContainer container, int port, bool isDirect)
    {
        if (isDirect && container.Addresses is [var address, ..])
        {
            return new DnsEndPoint(address, port);
        }

        foreach (var (inner, outer) in container.Published)
        {
            if (inner == port && engine.OwnContainer is null
                && UserContainer.HostOf(outer, engine.PublishedHost) is { } host)
            {
                return new DnsEndPoint(host, outer.Port);
            }
        }

        return null;
    }

    private DnsEndPoint? Route(UserContainer container) => RouteTo(engine, container, node.Port, _isDirect);

    private async Task AcceptAsync(CancellationToken end)
    {
        List<Task> open = [];
        try
        {
            while (true)
            {
                open.Add(ServeAsync(await _listener.AcceptTcpClientAsync(end), end));

                // A connection that failed was closed, which is all that a probe needs to know.
                open.RemoveAll(each => each.IsCompleted);
            }
        }
        finally
        {
            await Task.WhenAll(open).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ServeAsync(TcpClient accepted, CancellationToken end)
    {
        using var client = accepted;
        client.NoDelay = true;
        var near = client.GetStream();
        await RefreshAsync();
        var container = current();
        if (!container.IsRunning)
        {
            return;
        }

        if (Route(container) is not { } route)
        {
            await toolbox.RelayAsync(container, node.Port, near, end);
            return;
        }

        using var server = new TcpClient { NoDelay = true };
        await server.ConnectAsync(route.Host, route.Port, end);
        var far = server.GetStream();
        await Task.WhenAny(near.CopyToAsync(far, end), far.CopyToAsync(near, end));
    }
}
