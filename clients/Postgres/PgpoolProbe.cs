using System.Net.Sockets;
using System.Text;

namespace Testbed.Clients.Postgres;

/// <summary>
/// Detects Pgpool-II, which passes on the server's process id. It answers <c>SHOW pool_version</c> only in the simple
/// protocol, which Npgsql does not offer. But it refuses a login without a user itself, and every error names the
/// source file that raised it.
/// </summary>
internal static class PgpoolProbe
{
    /// <summary>A startup message: its length, protocol 3.0, and an empty list of parameters.</summary>
    private static readonly byte[] LoginWithoutUser = [0, 0, 0, 9, 0, 3, 0, 0, 0];

    public static async Task<bool> IsAtAsync(string host, int port, CancellationToken cancel)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(host, port, cancel);
        var stream = client.GetStream();
        await stream.WriteAsync(LoginWithoutUser, cancel);
        var reply = new byte[1024];
        var length = await stream.ReadAtLeastAsync(reply, reply.Length, throwOnEndOfStream: false, cancel);
        var fields = Encoding.Latin1.GetString(reply, 0, length).Split('\0');
        return fields.Any(field => field is ['F', .. var file] && Path.GetFileName(file) == "child.c");
    }
}
