using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Testbed.Tests.Unit.Clients;

/// <summary>A server of which a test reads and writes every byte. Text is Latin-1.</summary>
internal sealed class ScriptedPeer : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromSeconds(30));
    private NetworkStream? _stream;

    public ScriptedPeer() => _listener.Start();

    public DnsEndPoint Address => new("127.0.0.1", ((IPEndPoint)_listener.LocalEndpoint).Port);

    /// <summary>Ends a test that waits in vain.</summary>
    public CancellationToken Timeout => _timeout.Token;

    public async Task<byte[]> ReadAsync(int count)
    {
        var bytes = new byte[count];
        await (await StreamAsync()).ReadExactlyAsync(bytes, Timeout);
        return bytes;
    }

    public async Task ExpectAsync(string text) =>
        Assert.Equal(text, Encoding.Latin1.GetString(await ReadAsync(text.Length)));

    public async Task WriteAsync(byte[] bytes) => await (await StreamAsync()).WriteAsync(bytes, Timeout);

    public Task WriteAsync(string text) => WriteAsync(Encoding.Latin1.GetBytes(text));

    public void HangUp() => _stream?.Dispose();

    public void Dispose()
    {
        HangUp();
        _listener.Dispose();
        _timeout.Dispose();
    }

    private async Task<NetworkStream> StreamAsync()
    {
        _stream ??= new NetworkStream(await _listener.AcceptSocketAsync(Timeout), ownsSocket: true);
        _stream.Socket.NoDelay = true;
        return _stream;
    }
}
