using System.Net;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Resp;

/// <summary>A connection that has logged in, with the role that its server reported then.</summary>
internal sealed class RespSession(RespRole firstRole) : IConnection
{
    public RespRole FirstRole => firstRole;

    public RespConnection Connection => firstRole.Connection;

    /// <summary>Includes the connection for writes, whose backlog can keep this one waiting.</summary>
    public long HeardAt => Math.Max(Connection.HeardAt, Connection.Sibling?.HeardAt ?? long.MinValue);

    /// <summary>Logs in. Throws <see cref="RespRefusalException"/> or <see cref="IOException"/> on failure.</summary>
    /// <param name="cancel">Ends the login.</param>
    /// <param name="stop">Closes the connection at any later time.</param>
    public static async Task<RespSession> OpenAsync(
        DnsEndPoint address, RespLogin login, CancellationToken cancel, CancellationToken stop)
    {
        var connection = new RespConnection(address, login, stop);
        using var late = cancel.Register(connection.Dispose);
        var role = await RespRole.AskAsync(connection, address, login.SendAsync(connection), int.MaxValue);
        if (role is { Refusal: null })
        {
            return new RespSession(role);
        }

        connection.Dispose();
        throw role?.Refusal is { } refusal ? new RespRefusalException(refusal) : new IOException("no connection");
    }

    /// <summary>Any reply counts, even that this user may not send the command.</summary>
    public async Task PingAsync()
    {
        if (await Connection.AskAsync(long.MaxValue, "PING") is null)
        {
            throw new IOException("the connection is closed");
        }
    }

    public void Close() => Connection.Dispose();
}

/// <summary>Thrown when a server replies to a login with an error.</summary>
internal sealed class RespRefusalException(RespReply reply) : Exception(reply.Text)
{
    public RespReply Reply => reply;
}
