using System.Globalization;
using System.Net;
using Testbed.Client;
using Testbed.Clients.Connections;
using Testbed.Operations;

namespace Testbed.Clients.Resp;

/// <summary>
/// A client for Redis and compatible servers. Reads and writes go to the primary and follow failovers; see
/// <see cref="RespRoutes"/> for the exceptions. Writes are retried only after an error that proves they had no effect;
/// see <see cref="RespFault"/>.
/// </summary>
internal sealed class RespClient : ExternalClient, IBatchClient
{
    public const string SentinelsSetting = "sentinels";
    public const string ServiceSetting = "service";
    public const string SentinelUserSetting = "sentinel_user";
    public const string SentinelPasswordSetting = "sentinel_password";
    public const string AddressMapSetting = "address_map";

    private const string WaitSetting = "wait";

    // The retry backoff. Thousands of operations may be waiting while there is no primary.
    private const int FirstPauseMillis = 20;
    private const int MaxPauseMillis = 80;

    /// <summary>
    /// The number of redirects followed without backoff: one to the slot's primary, and one to its migration target.
    /// </summary>
    private const int MaxRedirects = 2;

    private readonly RespLogin _login;
    private readonly RespRoutes _routes;
    private readonly Sentinels? _sentinels;
    private readonly int _replicas;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _background;
    private volatile bool _wasAdmitted;
    private volatile bool _isCluster;
    private volatile bool _staysConnected;
    private long _repeats;

    public RespClient(ExternalClientOptions options)
        : base(options)
    {
        _replicas = Replicas(options.Settings.GetValueOrDefault(WaitSetting));
        _login = new RespLogin(options);
        var service = options.Settings.GetValueOrDefault(ServiceSetting);
        var listed = options.Settings.GetValueOrDefault(SentinelsSetting);
        if ((service is null) != (listed is null))
        {
            throw new ExternalClientException("Redis Sentinel requires two client settings: the Sentinel addresses in "
                + $"'{SentinelsSetting}' and the master name in '{ServiceSetting}'");
        }

        // The list is empty when the harness attaches to an existing cluster, because the Sentinel ports are unknown.
        var sentinels = (listed ?? "").Split([',', ' '], StringSplitOptions.RemoveEmptyEntries);
        var (nodes, watched) = (Addresses(options.Nodes), Addresses(sentinels));
        if (nodes.Length + watched.Length == 0)
        {
            throw new ExternalClientException("a Redis client needs the address of at least one node");
        }

        // Sentinels and redirects name a node by an address that may be reachable only from other nodes.
        var numbers = options.Aliases.Prepend(options.Peers).Prepend(options.Nodes)
            .SelectMany(list => Addresses(list).Take(nodes.Length).Index())
            .DistinctBy(node => node.Item).ToDictionary(node => node.Item, node => node.Index);
        _routes = new RespRoutes(
            watched.Length > 0 ? [] : nodes, Addresses(options.OwnNodes), options.PinnedNode is not null,
            (address, heard) => numbers.TryGetValue(_login.Reach(address), out var number)
                ? new RespNode(nodes[number], number, _login, _replicas, heard, Denied, _stop.Token)
                : new RespNode(
                    _login.Reach(address), ClientAnswer.OtherNode, _login, _replicas, heard, Denied, _stop.Token),
            IsUsable);
        _sentinels = watched.Length == 0 ? null : new Sentinels(
            service!, SentinelLogin.Of(options.Settings), _login, _routes,
            reply => ReportFault(SentinelLogin.Explain(reply)));
        _background = Task.WhenAll(watched.Distinct().Select(address => _sentinels!.WatchAsync(address, _stop.Token))
            .Append(WatchTlsAsync(_login.Security, [.. options.Nodes, .. sentinels], _stop.Token)));
    }

    /// <summary>The names of the settings that this client supports. See docs/guides/write-a-client.md.</summary>
    public static IReadOnlyList<string> Settings { get; } =
    [
        WaitSetting, SentinelsSetting, ServiceSetting, SentinelUserSetting, SentinelPasswordSetting, AddressMapSetting,
        RoutingClient.DatabaseSetting, ExternalClientOptions.ReplicaReadsSetting, .. ClientSecurity.Settings,
        .. TlsVersions.Settings,
    ];

    /// <summary>Redis Cluster refuses commands whose keys are in different slots.</summary>
    public bool AcceptsBatches => _wasAdmitted && !_isCluster;

    public override IReadOnlyDictionary<string, long> Counters() => new Dictionary<string, long>
    {
        ["resends"] = Interlocked.Read(ref _repeats),
        [ClientCounterNames.Connections] = _login.Network.Connections,
    };

    internal override Task OpenAsync(Opening opening, CancellationToken cancel) =>
        _routes.OpenAsync(opening.ReadsReplicas).WaitAsync(cancel);

    internal override Task<bool> StaysConnectedAsync() => Task.FromResult(_staysConnected);

    protected override void Begin(KvOperation operation)
    {
        if (RespCommands.Exist(operation.Kind))
        {
            _ = _login.IsSingleUse ? LogInAndCarryOutAsync(operation) : CarryOutAsync(operation);
        }
        else
        {
            End(operation, new ClientAnswer(Outcome.Failed, "Redis does not support ordered scans"));
        }
    }

    protected override async ValueTask CloseAsync() => await _stop.CancelAsync();

    protected override async ValueTask ReleaseAsync() => await _background;

    private async Task LogInAndCarryOutAsync(KvOperation operation)
    {
        var timeout = TimeSpan.FromMicroseconds(operation.TimeoutMicros);
        await (_sentinels?.Answered ?? Task.CompletedTask).WaitAsync(timeout, Time, _stop.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _routes.OpenAsync(includesReplicas: false);
        await CarryOutAsync(operation);
    }

    private async Task CarryOutAsync(KvOperation operation)
    {
        var deadline = Time.After(Math.Max(1, operation.TimeoutMicros / 1000));
        var (pause, redirects, isAsked) = (FirstPauseMillis, 0, false);
        for (var node = _routes.Choose(operation); ;)
        {
            RespFault fault;
            var isBehind = false;
            var role = node?.Role;
            var writes = operation.IsRead ? null : role?.Writer?.Writes;
            if (node is not null && role is not null && (operation.IsRead || writes is not null))
            {
                var connection = role is { IsReplica: true, Slots: not null } && operation.ReadsReplica
                    ? node.ReadOnly() : writes?.Connection ?? role.Connection;
                var call = RespCommands.Send(connection, operation, deadline, isAsked);
                var replicated = _replicas > 0 ? writes?.AreReplicatedAsync() : null;
                node.Asked();
                var delivery = await call.Task;
                node.Ended(delivery);
                operation.Sends += delivery is Delivery.Unreachable or Delivery.Refused ? 0 : 1;
                if (writes is not null)
                {
                    role.Writer!.Ended(delivery);
                }

                if (delivery == Delivery.Answered && RespCommands.Read(operation.Kind, call.Reply) is { } outcome)
                {
                    var answer = replicated is not null && outcome == Outcome.Ok
                        ? await OnceAsync(replicated, deadline)
                        : new ClientAnswer(outcome) { Value = call.Value };
                    var mayForward = role is { IsReplica: false, Slots: null };
                    End(operation, answer with { Node = node.Number, MayBeForwarded = mayForward });
                    call.Release();
                    return;
                }

                fault = delivery == Delivery.Answered ? RespFault.Of(call.Reply) : RespFault.Of(delivery);
                isBehind = fault.IsBusy || (delivery == Delivery.Late && connection.IsResponding);
                if (delivery == Delivery.Answered && redirects++ < MaxRedirects && !_login.IsSingleUse
                    && Redirection(node, call.Reply) is { Node.Role: not null } next)
                {
                    (node, isAsked) = next;
                    continue;
                }
            }
            else
            {
                fault = new RespFault(_sentinels?.WhyNone ?? _routes.WhyNone(), NothingDone: true, IsTransient: true);
                _routes.Redial();
            }

            // Questions about its role would only add to the load of a server that is behind.
            _staysConnected = fault.IsOfPrimary;
            if (!isBehind && !_login.IsSingleUse)
            {
                _routes.Doubt();
            }

            var isUndone = fault.NothingDone || operation.IsRead;
            var repeats = isUndone && fault.IsTransient && !(fault.IsBusy && operation.IsWorkload);
            if (!repeats || _login.IsSingleUse || IsClosed || Time.After(pause) >= deadline)
            {
                var reason = IsClosed ? "client closed" : fault.Reason;
                End(operation, new(isUndone ? Outcome.Failed : Outcome.Unknown, reason)
                {
                    IsDenied = fault.IsDenied, Words = IsClosed ? null : fault.Words,
                });
                return;
            }

            Interlocked.Add(ref _repeats, _wasAdmitted ? 1 : 0);
            await Task.Delay(TimeSpan.FromMilliseconds(pause), Time, CancellationToken.None);
            (node, pause, redirects, isAsked) =
                (_routes.Choose(operation), Math.Min(2 * pause, MaxPauseMillis), 0, false);
        }
    }

    /// <summary>Waits for the replication of a write that the primary has executed, and returns its result.</summary>
    private async Task<ClientAnswer> OnceAsync(Task<bool> replicated, long deadline)
    {
        await ((Task)replicated).WaitAsync(Time.Until(deadline), Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !replicated.IsCompleted ? new ClientAnswer(Outcome.Unknown, RespFault.Of(Delivery.Late).Reason)
            : await replicated ? new ClientAnswer(Outcome.Ok)
            : new ClientAnswer(Outcome.Unknown, "too few replicas confirmed the write");
    }

    private (RespNode Node, bool IsAsked)? Redirection(RespNode from, in RespReply reply)
    {
        if (!reply.IsError || reply.Text.Split(' ') is not [("MOVED" or "ASK") and var word, _, var to]
            || HashSlots.Address(to, from.Address) is not { } address)
        {
            return null;
        }

        from.Doubt();
        return (_routes.At(address), word == "ASK");
    }

    private bool IsUsable(RespRole role)
    {
        _isCluster = role.Slots is not null;
        _wasAdmitted = true;
        if (role.Slots is null || _replicas == 0)
        {
            return true;
        }

        ReportFault($"the client setting '{WaitSetting}' does not work with Redis Cluster, because WAIT covers "
            + "only one shard; remove the setting");
        return false;
    }

    // Treat an authentication failure as a configuration error only until the first successful login. After that, it is
    // an ordinary store error.
    private bool Denied(RespReply error)
    {
        if (_wasAdmitted || RespFault.Of(error).IsTransient)
        {
            return false;
        }

        ReportFault(RespLogin.Explain(error));
        return error.Error == "WRONGPASS";
    }

    private DnsEndPoint[] Addresses(IReadOnlyList<string> addresses) => [.. addresses.Select(_login.AddressOf)];

    private static int Replicas(string? setting) =>
        setting is null ? 0
        : int.TryParse(setting, NumberStyles.None, CultureInfo.InvariantCulture, out var replicas) ? replicas
        : throw new ExternalClientException(
            $"'{WaitSetting}' must be a number of replicas, such as 1; got '{setting}'");
}
