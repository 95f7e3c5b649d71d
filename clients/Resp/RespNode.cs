using System.Net;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Resp;

/// <summary>
/// Maintains the connections to one Redis server. Queries the server's role once per second, and after a failed
/// operation.
/// </summary>
internal sealed class RespNode : IDisposable
{
    /// <summary>A connection that receives nothing for this long is replaced.</summary>
    private const int MaxSilenceMillis = 30_000;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RolePeriod = TimeSpan.FromSeconds(1);

    private readonly RespLogin _login;
    private readonly int _replicas;
    private readonly TimeSpan _answerTimeout;
    private readonly CancellationTokenSource _stop;
    private readonly NodeLine<RespSession> _line;
    private readonly TaskCompletionSource _tried = NewSignal();
    private readonly Lock _lock = new();
    private volatile TaskCompletionSource _doubted = NewSignal();
    private volatile RespRole? _role;
    private volatile string? _refusal;
    private RespConnection? _readOnly;
    private long _silentFrom = long.MaxValue;

    /// <param name="number">The node index to report in <see cref="ClientAnswer.Node"/>.</param>
    /// <param name="replicas">The number of replicas that must confirm a write.</param>
    /// <param name="heard">Called whenever the node reports its role, before <c>Role</c> is updated. Returns true if
    /// the client may use the node.</param>
    /// <param name="denied">Called with the server's error when it refuses a connection. Returns true to stop
    /// connecting, since repeated failed logins may raise an alarm.</param>
    public RespNode(
        DnsEndPoint address, int number, RespLogin login, int replicas, Func<RespRole, bool> heard,
        Func<RespReply, bool> denied, CancellationToken stop)
    {
        Address = address;
        Number = number;
        _login = login;
        _replicas = replicas;
        _answerTimeout = TimeSpan.FromSeconds(1) + ConnectionPolicy.LoginTravel(login.RoundTrip);
        _stop = CancellationTokenSource.CreateLinkedTokenSource(stop);
        _line = new NodeLine<RespSession>(
            cancel => RespSession.OpenAsync(address, login, cancel, _stop.Token), login.RoundTrip, login.Security.Time);
        _stop.Token.Register(_line.Dispose);
        _ = Task.Run(() => WatchAsync(heard, denied), CancellationToken.None);
    }

    private TimeProvider Time => _login.Security.Time;

    public DnsEndPoint Address { get; }

    public int Number { get; }

    /// <summary>The node's last reported role, or null if it is not connected.</summary>
    public RespRole? Role => _role is { Connection.IsClosed: false } role ? role : null;

    /// <summary>True once the first connection attempt has finished or is overdue.</summary>
    public bool WasTried => _tried.Task.IsCompleted;

    /// <summary>
    /// True if the node last reported that it is the primary. Becomes false if an operation fails and the node then
    /// neither confirms its role in time nor answers earlier requests.
    /// </summary>
    public bool IsPrimary => Role is { IsReplica: false } role && (!IsRoleOverdue || role.Connection.IsResponding);

    private bool IsRoleOverdue =>
        Volatile.Read(ref _silentFrom) is not long.MaxValue and var limit && Time.NowMillis() >= limit;

    /// <summary>The error with which the server refused the last connection, or null.</summary>
    public string? Refusal => _refusal;

    /// <summary>Waits until both connections are open, unless the node is unreachable.</summary>
    public async Task OpenAsync()
    {
        await _tried.Task;
        await (Role?.Writer?.Opened ?? Task.CompletedTask);
    }

    /// <summary>Records that a command was sent. Record its result with <see cref="Ended"/>.</summary>
    public void Asked()
    {
        // The line replaces a connection that stays silent.
        if (!_login.IsSingleUse)
        {
            _line.Asked();
        }
    }

    public void Ended(Delivery delivery)
    {
        if (delivery == Delivery.Answered)
        {
            _line.Heard();
        }
    }

    /// <summary>Reconnects if the address now leads to another primary.</summary>
    public void Redial()
    {
        if (Role is { Slots: null } && !_login.IsSingleUse)
        {
            _line.Renew(fresh => Task.FromResult(fresh.FirstRole is { IsReplica: false } found && Role is { } known
                && (known.IsReplica || known.Identity != found.Identity)));
        }
    }

    public void Doubt()
    {
        var limit = Time.After((long)_answerTimeout.TotalMilliseconds);
        Interlocked.CompareExchange(ref _silentFrom, limit, long.MaxValue);
        _doubted.TrySetResult();
    }

    /// <summary>
    /// Returns a connection on which a replica of a Redis Cluster serves reads. On the first connection, READONLY would
    /// let a demoted primary serve them too.
    /// </summary>
    public RespConnection ReadOnly()
    {
        lock (_lock)
        {
            if (_readOnly is not { IsClosed: false })
            {
                _readOnly = new RespConnection(Address, _login, _stop.Token);
                _ = LogInOrCloseAsync(_readOnly);
                _ = _readOnly.AskAsync(long.MaxValue, "READONLY");
            }

            return _readOnly;
        }
    }

    public void Dispose() => _stop.Cancel();

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task LogInOrCloseAsync(RespConnection connection)
    {
        if (await _login.SendAsync(connection) is not null)
        {
            connection.Dispose();
        }
    }

    private async Task WatchAsync(Func<RespRole, bool> heard, Func<RespReply, bool> denied)
    {
        // Do not make operations wait for a slow node. Its login goes on.
        using var overdue = Time.CreateTimer(
            _ => _tried.TrySetResult(), null, _answerTimeout, Timeout.InfiniteTimeSpan);
        var givesUp = false;
        while (!givesUp && !_stop.IsCancellationRequested)
        {
            var connecting = _line.ConnectAsync();
            await ((Task)connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _refusal = null;
            if (connecting.IsCompletedSuccessfully)
            {
                var session = await connecting;
                await FollowAsync(session, heard);
                _line.Discard(session);
                Volatile.Read(ref _readOnly)?.Dispose();
            }
            else if (connecting.Exception?.InnerException is RespRefusalException { Reply: var refusal })
            {
                _refusal = RespFault.Of(refusal).Reason;
                givesUp = denied(refusal);
            }

            _tried.TrySetResult();
            givesUp |= _login.IsSingleUse;
            if (_line.Current is null)
            {
                await Task.Delay(Pause, Time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Keeps the role up to date until the session ends.</summary>
    private async Task FollowAsync(RespSession session, Func<RespRole, bool> heard)
    {
        var connection = session.Connection;
        var writer = new RespWriter(session.FirstRole, _replicas, Address, _login, _stop.Token);
        if (_login.IsSingleUse)
        {
            // Such a client must not learn of other nodes, to which it would connect.
            _role = session.FirstRole with { Writer = writer };
            _tried.TrySetResult();
            await connection.Ended;
            return;
        }

        _doubted = NewSignal();
        for (var role = session.FirstRole; role is { Refusal: null };)
        {
            _role = heard(role) ? role with { Writer = writer } : null;
            _tried.TrySetResult();
            Volatile.Write(ref _silentFrom, long.MaxValue);
            await ((Task)Task.WhenAny(_doubted.Task, connection.Ended).WaitAsync(RolePeriod, Time))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _doubted.TrySetResult();
            await Task.WhenAny(Task.Delay(Pause, Time), connection.Ended);
            _doubted = NewSignal();
            _line.Asked();
            do
            {
                role = await RespRole.AskAgainAsync(connection, Address, MaxSilenceMillis);
            }
            while (role is null && connection.IsResponding);

            if (role is not null)
            {
                _line.Heard();
            }
        }
    }
}
