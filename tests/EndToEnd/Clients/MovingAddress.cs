using System.Net;
using System.Net.Sockets;

namespace Testbed.Tests.EndToEnd.Clients;

/// <summary>Forwards new connections to the current target and leaves old ones alone, as a DNS name does.</summary>
internal sealed class MovingAddress : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public MovingAddress(string target)
    {
        Target = target;
        _listener.Start();
        _ = AcceptAsync();
    }

    public string Address => _listener.LocalEndpoint.ToString()!;

    public string Target { get; set; }

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        while (true)
        {
            _ = ForwardAsync(await _listener.AcceptTcpClientAsync());
        }
    }

    private async Task ForwardAsync(TcpClient accepted)
    {
        using var client = accepted;
        using var server = new TcpClient();
        await server.ConnectAsync(IPEndPoint.Parse(Target));
        await Task.WhenAny(
            client.GetStream().CopyToAsync(server.GetStream()), server.GetStream().CopyToAsync(client.GetStream()));
    }
}
