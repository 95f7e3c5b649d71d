using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Machine.Timing;

namespace Testbed.Harness.Kubernetes;

/// <summary>
/// Verifies that a Service address routes to its Pod before any data is sent, because outside the cluster the address
/// may belong to another server. Opens and closes connections and checks that they appear and disappear in the Pod.
/// They are matched by count, since NAT rewrites addresses and ports.
/// </summary>
/// <param name="socketTables">Reads the Pod's /proc/net/tcp without using the route under test.</param>
/// <param name="port">The node's listening port in the Pod.</param>
internal sealed class RouteCheck(Func<Task<string>> socketTables, int port)
{
    /// <summary>How long to wait for the route, which takes a moment to appear for a new Service.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The number of probe connections. It is large enough that unrelated connections from other nodes cannot be
    /// mistaken for the probe.
    /// </summary>
    private const int Connections = 8;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>Waits until the node is listening. Returns false if it exits or the timeout expires.</summary>
    public async Task<bool> ListensAsync(Task exit, TimeSpan timeout, CancellationToken cancel)
    {
        var listeners = await TimeProvider.System.PollAsync(Pause, timeout, cancel)
            .UntilAsync(() => PeersAsync(SocketRole.Listening), found => found.Count > 0 || exit.IsCompleted);
        return listeners.Count > 0;
    }

    /// <summary>Waits until the address routes to the Pod. Throws <see cref="KubeException"/> on timeout.</summary>
    public async Task RequireAsync(string address, TimeSpan timeout, CancellationToken cancel)
    {
        var waited = Stopwatch.StartNew();
        while (!await LeadsToPodAsync(IPEndPoint.Parse(address), cancel))
        {
            if (waited.Elapsed >= timeout)
            {
                throw new KubeException(
                    $"cannot reach the Pod from this machine through its Service address {address}; omit --node-access direct");
            }
        }
    }

    private async Task<bool> LeadsToPodAsync(IPEndPoint address, CancellationToken cancel)
    {
        var before = await PeersAsync(SocketRole.Connected);
        var during = await PeersWhileConnectedAsync(address, cancel);
        await Task.Delay(Pause, cancel);
        var after = await PeersAsync(SocketRole.Connected);
        return during.Except(before).Except(after).Count() >= Connections;
    }

    /// <summary>
    /// Opens the probe connections and returns the peers that the Pod sees. Returns an empty list if connecting fails.
    /// </summary>
    private async Task<List<IPEndPoint>> PeersWhileConnectedAsync(IPEndPoint address, CancellationToken cancel)
    {
        List<Socket> sockets = [];
        try
        {
            while (sockets.Count < Connections)
            {
                using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
                limit.CancelAfter(ConnectTimeout);
                sockets.Add(new Socket(SocketType.Stream, ProtocolType.Tcp));
                await sockets[^1].ConnectAsync(address, limit.Token);
            }

            await Task.Delay(Pause, cancel);
            return await PeersAsync(SocketRole.Connected);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            return [];
        }
        finally
        {
            sockets.ForEach(socket => socket.Dispose());
        }
    }

    private async Task<List<IPEndPoint>> PeersAsync(SocketRole role)
    {
        var sockets = OpenSocket.In(await socketTables());
        return [.. sockets.Where(each => each.Role == role && each.Local.Port == port).Select(each => each.Remote)];
    }
}
