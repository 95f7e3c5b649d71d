using Testbed.Client;
using Testbed.Clients.Connections;
using Testbed.Operations;
using Testbed.Transport;

namespace Testbed.Clients.Etcd;

/// <summary>
/// A client for etcd's v3 API. Like etcd's own client, it uses the members round-robin, and skips failing or
/// unresponsive ones while another is healthy. Reads are retried until they time out. Writes are retried only after an
/// error that proves they had no effect; see <see cref="EtcdFault"/>.
/// </summary>
internal sealed class EtcdClient : ExternalClient
{
    /// <summary>
    /// The retry backoff. As in etcd's own client, it is applied each time a quorum of members has been tried.
    /// </summary>
    private const int PauseMillis = 25;

    private static readonly EtcdLogin LateLogin =
        new(Fault: new EtcdFault("no login before the deadline", NothingDone: true, IsTransient: false));

    private readonly ByteCounters _network = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly EtcdMember[] _members;
    private readonly EtcdKeys _keys;
    private readonly Task _tlsWatch;
    private TaskCompletionSource _reachable = NewSignal();
    private uint _turn;
    private long _calls;
    private long _repeats;

    public EtcdClient(ExternalClientOptions options)
        : base(options)
    {
        if (options.Nodes.Count == 0)
        {
            throw new ExternalClientException("the etcd client needs the address of at least one member");
        }

        var security = new ClientSecurity(options);
        if (security is { User: null, Password: not null })
        {
            throw new ExternalClientException("an etcd password requires a user; add the client setting 'user'");
        }

        _keys = new EtcdKeys(options.Settings.GetValueOrDefault(EtcdKeys.PrefixSetting, ""));
        _members =
            [.. options.OwnNodes.Select(
                node => new EtcdMember(node, security, options.RoundTrip, _network, Reachable, _stop.Token))];
        _tlsWatch = WatchTlsAsync(security, options.OwnNodes, _stop.Token);
        _turn = (uint)(options.Seed % (ulong)_members.Length);
    }

    protected override string DenialAdvice =>
        $"{base.DenialAdvice}; if the user is limited to some keys, set '{EtcdKeys.PrefixSetting}' to their prefix";

    public override IReadOnlyDictionary<string, long> Counters() => new Dictionary<string, long>
    {
        ["network_rx_bytes"] = _network.Received,
        ["network_tx_bytes"] = _network.Sent,
        ["sends"] = Interlocked.Read(ref _calls),
        ["resends"] = Interlocked.Read(ref _repeats),
        [ClientCounterNames.Connections] = _network.Connections,
    };

    internal override Task OpenAsync(Opening opening, CancellationToken cancel) =>
        Task.WhenAll(_members.Select(member => member.OpenAsync())).WaitAsync(cancel);

    protected override void Begin(KvOperation operation) => _ = CarryOutAsync(operation);

    protected override async ValueTask CloseAsync() => await _stop.CancelAsync();

    protected override async ValueTask ReleaseAsync()
    {
        await _tlsWatch;
        foreach (var member in _members)
        {
            await member.DisposeAsync();
        }

        _stop.Dispose();
    }

    private async Task CarryOutAsync(KvOperation operation)
    {
        var deadline = Time.After(Math.Max(1, operation.TimeoutMicros / 1000));
        End(operation, await (operation.Kind == RequestKind.Transaction ? TransactAsync(operation, deadline)
            : AnswerAsync(operation, EtcdRequest.Of(operation, _keys), deadline)));
    }

    private Task<ClientAnswer> TransactAsync(KvOperation operation, long deadline) =>
        new EtcdTransaction(operation, _keys).RunAsync(request => AnswerAsync(operation, request, deadline));

    private async Task<ClientAnswer> AnswerAsync(KvOperation operation, EtcdRequest request, long deadline)
    {
        var sends = 0;
        for (var attempt = 1; ; attempt++)
        {
            if (await MemberAsync(deadline) is not { } member)
            {
                return new ClientAnswer(Outcome.Failed, IsClosed ? "client closed" : "no connection");
            }

            member.Asked();

            // Avoid exceptions here. During an outage, thousands of calls fail per second, and a throw costs more than
            // a call.
            var login = member.LoginAsync();
            if (!login.IsCompleted)
            {
                await ((Task)login.WaitAsync(Time.Until(deadline), Time, _stop.Token))
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            var (token, refusal) = login.IsCompleted ? await login : LateLogin;
            if (refusal is not { } fault)
            {
                Interlocked.Increment(ref _calls);
                (var answer, fault) = await member.CallAsync(request.Message, token, deadline, isLoad: true);
                sends += fault.IsUnsent ? 0 : 1;

                // The calls of a transaction are one request.
                operation.Sends = Math.Max(operation.Sends, sends);
                if (answer is not null)
                {
                    member.Answered();
                    return request.Read(answer, _keys) with { Node = NodeOf(member) };
                }
            }

            member.Expire(login, fault);
            member.Failed(fault);
            var isUndone = fault.NothingDone || request.IsRead;
            if (!isUndone || !fault.IsTransient || (fault.IsBusy && operation.IsWorkload)
                || !await MayRepeatAsync(attempt, deadline))
            {
                // The member enforces the deadline too, and its own timeout error may arrive first.
                var reason = IsClosed ? "client closed"
                    : !fault.NothingDone && Time.After(PauseMillis) >= deadline ? EtcdFault.Late
                    : fault.Reason;
                return new ClientAnswer(isUndone ? Outcome.Failed : Outcome.Unknown, reason)
                {
                    IsDenied = fault.IsDenied, Node = NodeOf(member),
                    Words = reason == fault.Reason ? fault.Words : null,
                };
            }

            Interlocked.Increment(ref _repeats);
        }
    }

    private int? NodeOf(EtcdMember member) => _members.Length > 1 ? Array.IndexOf(_members, member) : null;

    private async ValueTask<bool> MayRepeatAsync(int attempt, long deadline)
    {
        var pause = attempt % ((_members.Length / 2) + 1) == 0 ? PauseMillis : 0;
        if (IsClosed || Time.After(pause) >= deadline)
        {
            return false;
        }

        if (pause > 0)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(pause), Time, CancellationToken.None);
        }

        return true;
    }

    /// <summary>
    /// Picks the next healthy member or, failing that, the next reachable one. If none is reachable, waits for one.
    /// Returns null on timeout.
    /// </summary>
    private async ValueTask<EtcdMember?> MemberAsync(long deadline)
    {
        while (true)
        {
            var reachable = Volatile.Read(ref _reachable).Task;
            if (Next() is { } member)
            {
                return member;
            }

            try
            {
                await reachable.WaitAsync(Time.Until(deadline), Time, _stop.Token);
            }
            catch (Exception ended) when (ended is TimeoutException or OperationCanceledException)
            {
                return null;
            }
        }
    }

    private EtcdMember? Next()
    {
        var turn = Interlocked.Increment(ref _turn);
        var best = EtcdMemberState.Away;
        EtcdMember? next = null;
        for (var i = 0u; i < _members.Length && best != EtcdMemberState.Serving; i++)
        {
            var member = _members[(turn + i) % (uint)_members.Length];
            if (member.Look() is var state && state < best)
            {
                (best, next) = (state, member);
            }
        }

        return next;
    }

    private void Reachable() => Interlocked.Exchange(ref _reachable, NewSignal()).TrySetResult();

    private static TaskCompletionSource NewSignal() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);
}
