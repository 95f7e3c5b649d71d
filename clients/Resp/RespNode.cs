using System.Net;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Resp;

/// <summary>The role that a node reported, and the connection on which it did so.</summary>
/// <param name="Slots">The node's slot map, or null if it is not part of a Redis Cluster.</param>
internal sealed record RespRole(RespConnection Connection, bool IsReplica, HashSlots[]? Slots);

/// <summary>
/// Maintains a connection to one Redis server. Queries the server's role once per second, and after a failed operation.
/// </summary>
internal sealed class RespNode : IDisposable
{
    private const int AnswerMillis = 1_000;

    /// <summary>A connection that receives nothing for this long is replaced.</summary>
    private const int MaxSilenceMillis = 30_000;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RolePeriod = TimeSpan.FromSeconds(1);

    private readonly ClientSecurity _security;
    private readonly CancellationTokenSource _stop;
    private readonly Lock _lock = new();
    private volatile TaskCompletionSource _doubted = NewSignal();
    private volatile RespRole? _role;
    private volatile bool _wasTried;
    private ReplicatedWrites? _second;
    private long _silentFrom = long.MaxValue;

    /// <param name="number">The node index to report in <see cref="ClientAnswer.Node"/>.</param>
    /// <param name="heard">Called whenever the node reports its role, before <c>Role</c> is updated. Returns true if
    /// the client may use the node.</param>
    /// <param name="denied">Called when the password is missing or wrong.</param>
    public RespNode(
        DnsEndPoint address, int number, ClientSecurity security, Func<RespRole, bool> heard, Action denied,
        CancellationToken stop)
    {
        (Address, Number, _security) = (address, number, security);
        _stop = CancellationTokenSource.CreateLinkedTokenSource(stop);
        _ = Task.Run(() => WatchAsync(heard, denied), CancellationToken.None);
    }

    public DnsEndPoint Address { get; }

    public int Number { get; }

    /// <summary>The node's last reported role, or null if it is not connected.</summary>
    public RespRole? Role => _role is { Connection.IsClosed: false } role ? role : null;

    /// <summary>True once the first connection attempt has finished.</summary>
    public bool WasTried => _wasTried;

    /// <summary>
    /// True if the node last reported that it is the primary. Becomes false if an operation fails and the node does not
    /// confirm its role in time.
    /// </summary>
    public bool IsPrimary => Role is { IsReplica: false } && Environment.TickCount64 < Volatile.Read(ref _silentFrom);

    public void Doubt()
    {
        Interlocked.CompareExchange(ref _silentFrom, PendingCall.After(AnswerMillis), long.MaxValue);
        _doubted.TrySetResult();
    }

    /// <summary>
    /// Returns a second connection for commands that must not share the first. WAIT blocks all later commands, and
    /// READONLY would let a demoted Redis Cluster primary serve reads.
    /// </summary>
    public ReplicatedWrites Second(int replicas)
    {
        lock (_lock)
        {
            if (_second is not { Connection.IsClosed: false })
            {
                _second = new ReplicatedWrites(Connect(null).Connection, replicas);
                if (replicas == 0)
                {
                    _ = _second.Connection.AskAsync(long.MaxValue, "READONLY");
                }
            }

            return _second;
        }
    }

    public void Dispose() => _stop.Cancel();

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// Returns true for a replica, or null if the server does not reply. A server that reports no role counts as a
    /// standalone primary.
    /// </summary>
    private static async Task<bool?> IsReplicaAsync(RespConnection connection, RespReply info)
    {
        if (!info.IsError)
        {
            return info.Text.Split("\r\n").Any(line => line is "role:slave" or "role:replica");
        }

        // INFO is in the ACL category @dangerous, which application users often lack. Every user may send HELLO.
        var hello = await connection.AskAsync(PendingCall.After(MaxSilenceMillis), "HELLO", "2").ConfigureAwait(false);
        if (hello is null)
        {
            return null;
        }

        return (hello.Value.Items ?? []).Chunk(2).Any(field => field is [{ Text: "role" }, { Text: "replica" }]);
    }

    private (RespConnection Connection, Task<RespReply?>? Login) Connect(Action? closed)
    {
        var connection = new RespConnection(Address, _security, closed, _stop.Token);
        return (connection, (_security.User, _security.Password) switch
        {
            (null, null) => null,
            (null, var password) => connection.AskAsync(long.MaxValue, "AUTH", password),
            var (user, password) => connection.AskAsync(long.MaxValue, "AUTH", user, password ?? ""),
        });
    }

    private async Task WatchAsync(Func<RespRole, bool> heard, Action denied)
    {
        while (!_stop.IsCancellationRequested)
        {
            var (connection, login) = Connect(Doubt);
            for (var millis = AnswerMillis; ; millis = MaxSilenceMillis)
            {
                _doubted = NewSignal();
                var asking = connection.AskAsync(PendingCall.After(millis), "INFO", "replication");
                var cluster = await connection.AskAsync(PendingCall.After(millis), "CLUSTER", "NODES")
                    .ConfigureAwait(false);
                if (await asking.ConfigureAwait(false) is not { } info || cluster is not { } nodes)
                {
                    // Stop making operations wait for this slow node, but keep the connection: a new one would be no
                    // faster.
                    _wasTried = true;
                    if (millis == MaxSilenceMillis || connection.IsClosed)
                    {
                        break;
                    }

                    continue;
                }

                if (info.Error == "NOAUTH"
                    || (login is not null && await login.ConfigureAwait(false) is { Error: "WRONGPASS" }))
                {
                    denied();
                    break;
                }

                if (await IsReplicaAsync(connection, info).ConfigureAwait(false) is not { } isReplica)
                {
                    break;
                }

                var slots = nodes.IsError ? null : HashSlots.Parse(nodes.Text, Address);
                var role = new RespRole(connection, isReplica, slots);
                _role = heard(role) ? role : null;
                _wasTried = true;
                Volatile.Write(ref _silentFrom, long.MaxValue);
                await _doubted.Task.WaitAsync(RolePeriod, _stop.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await Task.Delay(Pause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            _wasTried = true;
            connection.Dispose();
            Volatile.Read(ref _second)?.Connection.Dispose();
            await Task.Delay(Pause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
