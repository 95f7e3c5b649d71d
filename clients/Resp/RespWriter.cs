using System.Net;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Resp;

/// <summary>
/// Keeps a second connection to a server, for the writes. Redis serves a connection's commands in order, so a write
/// that waits, as during FAILOVER or WAIT, would hold up the reads behind it. It ends with the first connection.
/// </summary>
internal sealed class RespWriter
{
    /// <summary>
    /// A ping cannot tell a dead connection from held writes, so the connection is replaced on suspicion.
    /// </summary>
    private const int MaxLateMillis = 1_000;

    private readonly RespRole _reader;
    private readonly int _replicas;
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ReplicatedWrites? _writes;
    private long _lateSince = long.MaxValue;

    /// <param name="replicas">The number of replicas that must confirm a write.</param>
    public RespWriter(RespRole reader, int replicas, DnsEndPoint address, RespLogin login, CancellationToken stop)
    {
        _reader = reader;
        _replicas = replicas;
        _ = KeepAsync(address, login, stop);
    }

    /// <summary>The connection for writes, or null while it is being opened.</summary>
    public ReplicatedWrites? Writes => _writes is { Connection.IsClosed: false } open ? open : null;

    /// <summary>Completes once writes can be sent, or never will be.</summary>
    public Task Opened => Task.WhenAny(_opened.Task, _reader.Connection.Ended);

    /// <summary>Replaces the connection if it stays silent after timeouts, since it alone may be dead.</summary>
    public void Ended(Delivery delivery)
    {
        if (delivery != Delivery.Late)
        {
            _lateSince = long.MaxValue;
            return;
        }

        var now = _reader.Connection.Time.NowMillis();
        _lateSince = Math.Min(_lateSince, now);
        if (now - _lateSince > MaxLateMillis && _writes?.Connection is { IsResponding: false } silent)
        {
            silent.Dispose();
        }
    }

    private async Task KeepAsync(DnsEndPoint address, RespLogin login, CancellationToken stop)
    {
        var first = _reader.Connection;
        if (login.IsSingleUse)
        {
            Use(first);
            return;
        }

        using var line = new NodeLine<RespSession>(
            cancel => RespSession.OpenAsync(address, login, cancel, stop), login.RoundTrip, first.Time,
            isLoginProven: true);
        while (!first.IsClosed)
        {
            var connecting = line.ConnectAsync();
            await Task.WhenAny(connecting, first.Ended);
            if (connecting.Exception?.InnerException is RespRefusalException)
            {
                // The server allows no further connection.
                Use(first);
                return;
            }

            if (connecting.IsCompletedSuccessfully)
            {
                var second = await connecting;
                if (await ChooseAsync(second.FirstRole, address) is { } chosen)
                {
                    Use(chosen);
                    await Task.WhenAny(chosen.Ended, first.Ended);
                }

                line.Discard(second);
            }

            await Task.WhenAny(Task.Delay(ConnectionPolicy.Tick, first.Time, stop), first.Ended);
        }
    }

    /// <summary>
    /// Returns the connection for writes, or null to try another. Both connections must lead to the same server, or the
    /// client itself would cause stale reads.
    /// </summary>
    private async Task<RespConnection?> ChooseAsync(RespRole second, DnsEndPoint address)
    {
        if (second.IsReplica == _reader.IsReplica && second.Identity == _reader.Identity)
        {
            return second.Connection;
        }

        // The first server's role may have changed since its login.
        var first = await RespRole.AskAgainAsync(_reader.Connection, address, int.MaxValue);
        if (first?.IsReplica != second.IsReplica)
        {
            return null;
        }

        return first.Identity == second.Identity ? second.Connection : first.Connection;
    }

    private void Use(RespConnection connection)
    {
        if (connection != _reader.Connection)
        {
            connection.Sibling = _reader.Connection;
            _reader.Connection.Sibling = connection;
        }

        _lateSince = long.MaxValue;
        _writes = new ReplicatedWrites(connection, _replicas);
        _opened.TrySetResult();
    }
}
