using System.Net;
using System.Net.Security;
using Google.Protobuf;
using Testbed.Clients.Connections;
using Testbed.Transport;

namespace Testbed.Clients.Etcd;

/// <summary>The health of a member, in order of preference.</summary>
internal enum EtcdMemberState
{
    /// <summary>The member is responding, or has not been used yet.</summary>
    Serving,

    /// <summary>The member responded earlier, but has since failed or stopped responding.</summary>
    Doubtful,

    /// <summary>
    /// The member was unreachable and accepts connections again. It may not serve requests until much later.
    /// </summary>
    Returning,

    /// <summary>No connection can be made.</summary>
    Away,
}

/// <summary>The result of a login: the auth token, if one is needed, or the error.</summary>
internal sealed record EtcdLogin(string? Token = null, EtcdFault? Fault = null);

/// <summary>
/// An etcd member and the connection to it. A failed member is probed until it responds. The probe is a linearizable
/// read, because a partitioned member still serves weaker reads.
/// </summary>
internal sealed class EtcdMember : IAsyncDisposable
{
    private const long ProbeMillis = 1_000;
    private static readonly TimeSpan ProbePause = TimeSpan.FromMilliseconds(50);

    private static readonly RangeRequest Probe = new() { Key = ByteString.CopyFrom(0), CountOnly = true };

    private readonly string _address;
    private readonly DnsEndPoint _server;
    private readonly ByteCounters _network;
    private readonly ClientSecurity _security;
    private readonly Lock _loginLock = new();
    private readonly NodeLine<GrpcConnection> _line;
    private readonly long _travelMillis;
    private readonly Action _reachable;
    private readonly CancellationToken _stop;
    private volatile EtcdMemberState _state;
    private volatile Task<EtcdLogin>? _login;
    private int _waiting;
    private long _heardMillis;
    private int _probing;
    private Task _probe = Task.CompletedTask;

    /// <param name="address">The member's address, as host:port.</param>
    /// <param name="security">The credentials and TLS settings.</param>
    /// <param name="reachable">Called when an unreachable member becomes reachable again.</param>
    public EtcdMember(
        string address, ClientSecurity security, TimeSpan roundTrip, ByteCounters network, Action reachable,
        CancellationToken stop)
    {
        _security = security;
        _reachable = reachable;
        _stop = stop;
        (_address, _network) = (address, network);
        _server = HostAndPort.Parse(address, security.UsesTls ? 443 : 80);
        _travelMillis = (long)(2 * roundTrip.TotalMilliseconds);
        _line = new NodeLine<GrpcConnection>(ConnectAsync, roundTrip, Time)
        {
            Changed = _ => Connected(),
        };
    }

    private TimeProvider Time => _security.Time;

    private long SilenceMillis => (long)SilenceWatch.Limit.TotalMilliseconds + _travelMillis;

    /// <summary>Makes one call and returns its response or error. Never throws.</summary>
    public async ValueTask<(IMessage? Answer, EtcdFault Fault)> CallAsync(
        IMessage request, string? token, long deadline, bool isLoad = false)
    {
        var (method, parser) = request switch
        {
            RangeRequest => ("/etcdserverpb.KV/Range", (MessageParser)RangeResponse.Parser),
            PutRequest => ("/etcdserverpb.KV/Put", PutResponse.Parser),
            DeleteRangeRequest => ("/etcdserverpb.KV/DeleteRange", DeleteRangeResponse.Parser),
            TxnRequest => ("/etcdserverpb.KV/Txn", TxnResponse.Parser),
            MemberListRequest => ("/etcdserverpb.Cluster/MemberList", MemberListResponse.Parser),
            StatusRequest => ("/etcdserverpb.Maintenance/Status", StatusResponse.Parser),
            _ => ("/etcdserverpb.Auth/Authenticate", AuthenticateResponse.Parser),
        };
        var connection = _line.Current is { TakesCalls: true } open ? open : await ReconnectAsync(deadline);
        if (connection is null)
        {
            return (null, EtcdFault.Of(Delivery.Unreachable) with { IsUnsent = true });
        }

        var call = new GrpcCall(method, request, token, deadline, isLoad);
        _line.Asked();
        connection.Send(call);
        var delivery = await call.Task;
        if (delivery == Delivery.Answered)
        {
            _line.Heard();
        }

        var (answer, fault) = call.Read(delivery, parser);
        return (answer, fault with { IsUnsent = !call.Unsent.IsEmpty });
    }

    /// <summary>Connects and logs in. A failure is left for the first call to report.</summary>
    public async Task OpenAsync()
    {
        await ((Task)_line.ConnectAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await LoginAsync();
    }

    /// <summary>
    /// Logs in to the member. All calls share one login, because authentication takes about 100 ms. Never throws.
    /// </summary>
    public Task<EtcdLogin> LoginAsync()
    {
        if (_login is { } known)
        {
            return known;
        }

        lock (_loginLock)
        {
            return _login ??= AuthenticateAsync();
        }
    }

    /// <summary>Discards a login that caused a call to fail, so that the next call logs in again.</summary>
    public void Expire(Task<EtcdLogin> login, in EtcdFault fault)
    {
        if (fault.NeedsLogin || login is { IsCompletedSuccessfully: true, Result.Fault.IsDenied: false })
        {
            lock (_loginLock)
            {
                _login = _login == login ? null : _login;
            }
        }
    }

    public EtcdMemberState Look()
    {
        if (_state == EtcdMemberState.Serving && Volatile.Read(ref _waiting) > 0
            && Time.NowMillis() - Volatile.Read(ref _heardMillis) > SilenceMillis)
        {
            Doubt(EtcdMemberState.Doubtful);
        }

        return _state;
    }

    /// <summary>
    /// Records the start of a call. Record its end with <see cref="Answered"/> or <see cref="Failed"/>.
    /// </summary>
    public void Asked()
    {
        if (Interlocked.Increment(ref _waiting) == 1)
        {
            Volatile.Write(ref _heardMillis, Time.NowMillis());
        }
    }

    public void Answered()
    {
        Interlocked.Decrement(ref _waiting);
        Volatile.Write(ref _heardMillis, Time.NowMillis());
        if (_state != EtcdMemberState.Serving)
        {
            Serves();
        }
    }

    public void Failed(in EtcdFault fault)
    {
        // Check whether the member is unresponsive before decrementing the count of pending calls, because the check is
        // skipped when that count is zero.
        Look();
        Interlocked.Decrement(ref _waiting);
        if (fault.Member is { } state)
        {
            Doubt(state);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _line.Dispose();
        await _probe;
    }

    /// <summary>
    /// Waits for a new connection, but not so long that the call could not try another member. Returns null if there is
    /// none yet.
    /// </summary>
    private async Task<GrpcConnection?> ReconnectAsync(long deadline)
    {
        if (_line.Current is { TakesCalls: false } closed)
        {
            _line.Discard(closed);
        }

        var patience = Time.Until(Math.Min(deadline, Time.After(ProbeMillis)));
        var connecting = _line.ConnectAsync().WaitAsync(patience, Time, _stop);
        await ((Task)connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return connecting.IsCompletedSuccessfully ? await connecting : null;
    }

    private async Task<GrpcConnection> ConnectAsync(CancellationToken cancel)
    {
        var connection = new GrpcConnection(_address, _security.UsesTls, Time);
        var tls = _security.UsesTls ? _security.Tls(_server.Host) : null;
        tls?.ApplicationProtocols = [SslApplicationProtocol.Http2];
        _ = connection.RunAsync(_server, tls, _network, _stop);
        using var late = cancel.Register(connection.Dispose);
        await connection.Greeted;
        return connection;
    }

    private void Connected()
    {
        if (_state == EtcdMemberState.Away)
        {
            _state = EtcdMemberState.Returning;
            _reachable();
        }
    }

    private void Serves()
    {
        var wasAway = _state == EtcdMemberState.Away;
        _state = EtcdMemberState.Serving;
        if (wasAway)
        {
            _reachable();
        }
    }

    private void Doubt(EtcdMemberState state)
    {
        if (state == EtcdMemberState.Away || _state == EtcdMemberState.Serving)
        {
            _state = state;
        }

        if (Interlocked.CompareExchange(ref _probing, 1, 0) == 0)
        {
            _probe = ProbeAsync();
        }
    }

    private async Task ProbeAsync()
    {
        do
        {
            while (_state != EtcdMemberState.Serving && !_stop.IsCancellationRequested)
            {
                await AskAsync();
            }

            Volatile.Write(ref _probing, 0);
        }
        while (_state != EtcdMemberState.Serving && !_stop.IsCancellationRequested
            && Interlocked.CompareExchange(ref _probing, 1, 0) == 0);
    }

    private async Task<EtcdLogin> AuthenticateAsync()
    {
        if (_security.User is not { } user)
        {
            return new EtcdLogin();
        }

        var request = new AuthenticateRequest { Name = user, Password = _security.Password ?? "" };
        var deadline = Time.After((long)ConnectionPolicy.FirstLoginPatience.TotalMilliseconds);
        var (answer, fault) = await CallAsync(request, null, deadline);
        return answer is AuthenticateResponse login ? new EtcdLogin(login.Token)
            : fault.Reason == EtcdFault.AuthIsOff ? new EtcdLogin()
            : new EtcdLogin(Fault: fault with { NothingDone = true });
    }

    private async Task AskAsync()
    {
        var login = LoginAsync();
        var (token, fault) = await login;
        var deadline = Time.After(ProbeMillis + _travelMillis);
        if (fault is null && await CallAsync(Probe, token, deadline) is (null, var why))
        {
            fault = why;
        }

        // A permission error also shows that the member is healthy, because etcd checks permissions only after it has
        // confirmed the read with a quorum.
        if (fault is not { IsDenied: false } failure)
        {
            Serves();
            return;
        }

        Expire(login, failure);
        if (failure.Member == EtcdMemberState.Away)
        {
            _state = EtcdMemberState.Away;
        }

        await Task.Delay(ProbePause, Time, CancellationToken.None);
    }
}
