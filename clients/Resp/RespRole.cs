using System.Net;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Resp;

/// <summary>The role that a node reported, and the connection on which it did so.</summary>
/// <param name="Slots">The node's slot map, or null if it is not part of a Redis Cluster.</param>
internal sealed record RespRole(RespConnection Connection, bool IsReplica, HashSlots[]? Slots)
{
    /// <summary>The address of a replica's primary, or null if it is unknown.</summary>
    public string? Primary { get; private init; }

    /// <summary>
    /// Distinguishes primaries: the replication id, or the address if the user may not read that. Null if the server
    /// reports no role, as a proxy may.
    /// </summary>
    public string? Identity { get; private init; }

    /// <summary>Keeps the connection for writes. Null until the client uses the node.</summary>
    public RespWriter? Writer { get; init; }

    /// <summary>The server's error if it does not serve this connection. The role is then meaningless.</summary>
    public RespReply? Refusal { get; private init; }

    /// <summary>
    /// Asks a server for its role. Returns null if it does not reply in time. A server that reports no role counts as a
    /// standalone primary.
    /// </summary>
    /// <param name="login">The result of <see cref="RespLogin.SendAsync"/> for this connection.</param>
    public static async Task<RespRole?> AskAsync(
        RespConnection connection, DnsEndPoint address, Task<RespReply?> login, int timeoutMillis)
    {
        var deadline = connection.Time.After(timeoutMillis);
        var asking = connection.AskAsync(deadline, "INFO", "replication");
        var cluster = await connection.AskAsync(deadline, "CLUSTER", "NODES");
        if (await asking is not { } info)
        {
            return null;
        }

        // A server that is full or in protected mode sends one error and closes the connection.
        var refusal = await login;
        if (refusal is not null || info.Error == "NOAUTH" || (info.IsError && connection.IsClosed))
        {
            return new RespRole(connection, false, null) { Refusal = refusal ?? info };
        }

        if (cluster is not { } nodes)
        {
            return null;
        }

        var slots = nodes.IsError ? null : HashSlots.Parse(nodes.Text, address);
        if (!info.IsError)
        {
            return OfInfo(connection, info.Text.Split("\r\n"), slots);
        }

        // INFO is in the ACL category @dangerous, which application users often lack. Every user may send HELLO.
        if (await connection.AskAsync(deadline, "HELLO", "2") is not { } hello)
        {
            return null;
        }

        var role = (hello.Items ?? []).Chunk(2).FirstOrDefault(field => field is [{ Text: "role" }, _])?[1].Text;
        return new RespRole(connection, role == "replica", slots) { Identity = role is null ? null : $"{address}" };
    }

    /// <summary>Asks for the role on a connection that has logged in.</summary>
    public static Task<RespRole?> AskAgainAsync(RespConnection connection, DnsEndPoint address, int timeoutMillis) =>
        AskAsync(connection, address, Task.FromResult<RespReply?>(null), timeoutMillis);

    private static RespRole OfInfo(RespConnection connection, string[] lines, HashSlots[]? slots)
    {
        return new RespRole(connection, Field("role:") is "slave" or "replica", slots)
        {
            Primary = Field("master_host:") is { } host ? $"{host}:{Field("master_port:")}" : null,
            Identity = Field("master_replid:"),
        };

        string? Field(string name) =>
            Array.Find(lines, line => line.StartsWith(name, StringComparison.Ordinal))?[name.Length..];
    }
}
