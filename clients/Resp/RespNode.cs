using System.Net;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Resp;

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

    private readonly RespLogin _login;
    private readonly CancellationTokenSource _stop;
    private readonly Lock _lock = new();
    private volatile TaskCompletionSource _doubted = NewSignal();
    private volatile RespRole? _role;
    private volatile bool _wasTried;
    private volatile string? _refusal;
    private int _isRedialing;
    private ReplicatedWrites? _second;
    private long _silentFrom = long.MaxValue;

    /// <param name="number">The node index to report in <see cref="ClientAnswer.Node"/>.</param>
    /// <param name="heard">Called whenever the node reports its role, before <c>Role</c> is updated. Returns true if
    /// the client may use the node.</param>
    /// <param name="denied">Called with the server's error when it refuses a connection. Returns true to stop
    /// connecting, since repeated failed logins may raise an alarm.</param>
    public RespNode(
        DnsEndPoint address, int number, RespLogin login, Func<RespRole, bool> heard, Func<RespReply, bool> denied,
        CancellationToken stop)
    {
        Address = address;
        Number = number;
        _login = login;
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

    /// <summary>The error with which the server refused the last connection, or null.</summary>
    public string? Refusal => _refusal;

    /// <summary>
    /// Reconnects if the address now leads to another primary. After a failover behind a DNS name or a proxy, only new
    /// connections reach the new primary.
    /// </summary>
    public async Task RedialAsync()
    {
        if (Role is not { Slots: null } || Interlocked.Exchange(ref _isRedialing, 1) == 1)
        {
            return;
        }

        using (var trial = Connect(null))
        {
            var found = await RespRole.AskAsync(trial, Address, _login.SendAsync(trial), AnswerMillis)
                .ConfigureAwait(false);
            if (found is { IsReplica: false, Refusal: null } && Role is { } known
                && (known.IsReplica || known.Identity != found.Identity))
            {
                known.Connection.Dispose();
            }
        }

        await Task.Delay(Pause).ConfigureAwait(false);
        Volatile.Write(ref _isRedialing, 0);
    }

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
                _second = new ReplicatedWrites(Connect(null), replicas);
                _ = LogInOrCloseAsync(_second.Connection);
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

    private RespConnection Connect(Action? closed) => new(Address, _login.Security, closed, _stop.Token);

    private async Task LogInOrCloseAsync(RespConnection connection)
    {
        if (await _login.SendAsync(connection).ConfigureAwait(false) is not null)
        {
            connection.Dispose();
        }
    }

    private async Task WatchAsync(Func<RespRole, bool> heard, Func<RespReply, bool> denied)
    {
        var givesUp = false;
        while (!givesUp && !_stop.IsCancellationRequested)
        {
            var connection = Connect(Doubt);
            var login = _login.SendAsync(connection);
            for (var millis = AnswerMillis; ; millis = MaxSilenceMillis)
            {
                _doubted = NewSignal();
                var role = await RespRole.AskAsync(connection, Address, login, millis).ConfigureAwait(false);
                _refusal = role?.Refusal is { } error ? RespFault.Of(error).Reason : null;
                if (role is null)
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

                if (role.Refusal is { } refusal)
                {
                    givesUp = denied(refusal);
                    break;
                }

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
