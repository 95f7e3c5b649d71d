using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Testbed.Links;

/// <summary>Accepts commands over TCP, one per line, and responds in order.</summary>
internal sealed class ControlServer(ProxyServer proxy, Action<string> log, ControlTls? tls = null)
{
    private const int MaxLineBytes = 64 * 1024;
    private const int MaxConnections = 16;

    public Listener Listen(IPEndPoint address) => new(address, "control", MaxConnections, ServeAsync);

    private async Task ServeAsync(Socket socket, CancellationToken stop)
    {
        using var plain = new NetworkStream(socket);
        var connection = tls is null ? plain : await tls.SecureAsync(plain, stop);
        var (buffer, filled) = (new byte[MaxLineBytes], 0);
        while (filled < buffer.Length
            && await connection.ReadAsync(buffer.AsMemory(filled), stop) is > 0 and var count)
        {
            filled += count;
            while (Array.IndexOf(buffer, (byte)'\n', 0, filled) is >= 0 and var end)
            {
                var line = Encoding.UTF8.GetString(buffer, 0, end).TrimEnd('\r');
                buffer.AsSpan(end + 1, filled - end - 1).CopyTo(buffer);
                filled -= end + 1;
                await connection.WriteAsync(Encoding.UTF8.GetBytes(Commands.Answer(proxy, line, log)), stop);
            }
        }
    }
}
