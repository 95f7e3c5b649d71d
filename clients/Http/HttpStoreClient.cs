using System.Text;
using System.Text.RegularExpressions;
using Testbed.Client;
using Testbed.Clients.Connections;
using Testbed.Operations;

namespace Testbed.Clients.Http;

/// <summary>
/// The client for an <see cref="HttpApi"/>. It keeps using the node that responded last, and fails over to the next
/// one. A write is resent only if it provably had no effect.
/// </summary>
internal sealed class HttpStoreClient : ExternalClient
{
    public static readonly IReadOnlyList<string> Settings =
        [.. ClientSecurity.Settings, PoolSetting, ExternalClientOptions.ReplicaReadsSetting];

    private const string PoolSetting = "pool_size";
    private const int DefaultPoolSize = 64;
    private const int SpareConnections = 448;
    private const int Confirmations = 2;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(25);

    private readonly ExternalClientOptions _options;
    private readonly HttpApi _api;
    private readonly HttpRules _rules;
    private readonly HttpPools _pools;
    private readonly HttpTransport _transport;
    private readonly DriverCalls _calls;
    private readonly CancellationTokenSource _stop = new();
    private readonly SilenceWatch _silence;
    private readonly Lazy<Task> _tlsWatch;
    private readonly LeaderSearch? _leader;
    private int _preferred;
    private uint _turn;
    private long _resends;
    private long _redirects;

    public HttpStoreClient(ExternalClientOptions options)
        : base(options)
    {
        _options = options;
        _api = options.Http ?? throw new ExternalClientException("a client of kind 'http' requires request definitions");
        _rules = new HttpRules(_api, options);
        _leader = options.Leader is { } probe ? new LeaderSearch(probe, options.Nodes.Count, Time) : null;
        _preferred = (int)(options.Seed % (ulong)options.Nodes.Count);
        var security = new ClientSecurity(options);
        _silence = new SilenceWatch(Time, options.RoundTrip);
        var limit = RoutingClient.CountOf(options, PoolSetting);
        var size = limit ?? Math.Max(DefaultPoolSize, options.MaxConnections ?? 0);
        _pools = new HttpPools(size, limit is null ? SpareConnections : 0, Time, options.RoundTrip);
        _transport = new HttpTransport(security, _pools, HttpBody.LimitFor(options.MaxValueBytes));
        _calls = new DriverCalls(AnswerAsync, (operation, answer) => End(operation, answer));
        _tlsWatch = new(() => WatchTlsAsync(security, options.OwnNodes, _stop.Token));
    }

    public override IReadOnlyDictionary<string, long> Counters() => new Dictionary<string, long>
    {
        ["resends"] = Interlocked.Read(ref _resends),
        ["redirects"] = Interlocked.Read(ref _redirects),
        [ClientCounterNames.Connections] = _transport.Network.Connections,
        [ConnectionUse.WaitsCounter] = _pools.Use.Waits,
        [ConnectionUse.Counter] = _pools.Use.Peak,
    };

    /// <summary>Sends concurrent reads, since HttpClient has no other way to open connections.</summary>
    internal override async Task OpenAsync(Opening opening, CancellationToken cancel)
    {
        // On this machine a connection costs little, and a burst can overflow a small server's listen queue.
        var count = _options.RoundTrip < ConnectionPolicy.Nearby ? 0 : opening.Count;
        var key = Encoding.UTF8.GetBytes(opening.ProbeKey);
        await Task.WhenAll(Enumerable.Range(0, count).Select(_ => this.GetAsync(key, ConnectionPolicy.LoginTimeout)))
            .WaitAsync(cancel);
    }

    protected override void Begin(KvOperation operation) => _calls.Begin(operation);

    protected override async ValueTask CloseAsync() => await _stop.CancelAsync();

    protected override ValueTask ReleaseAsync()
    {
        _transport.Dispose();
        _options.Leader?.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task<ClientAnswer> AnswerAsync(KvOperation operation)
    {
        var (name, endpoint) = EndpointOf(operation);
        if (endpoint is null)
        {
            return new ClientAnswer(Outcome.Failed, $"the store description defines no request for {name}");
        }

        var hasValue = operation.Kind is RequestKind.Put or RequestKind.CompareAndSet;
        var arguments = new HttpArguments(
            _api.KeyEncoding.Encode(operation.Key.Span),
            hasValue ? _api.ValueEncoding.Encode(operation.Value.Span) : [],
            operation.ExpectsValue ? _api.ValueEncoding.Encode(operation.Expected.Span) : []);
        using var deadline = new Deadline(operation.TimeoutMicros, Time, _stop.Token);
        try
        {
            var call = new HttpCall(endpoint, arguments, operation.IsRead)
            {
                Deadline = deadline, IsWorkload = operation.IsWorkload,
            };
            var answer = await RouteAsync(call, deadline.Token);
            operation.Sends = call.Sends;
            return deadline.Report(answer);
        }
        catch (Exception e) when (e is ExternalClientException or RegexMatchTimeoutException or UriFormatException)
        {
            ReportFault($"client.{name} in the store description is invalid: {e.Message}");
            return new ClientAnswer(operation.IsRead ? Outcome.Failed : Outcome.Unknown, "invalid store description");
        }
    }

    private (string Name, HttpEndpoint? Endpoint) EndpointOf(KvOperation operation) => operation.Kind switch
    {
        RequestKind.Get when operation.ReadsReplica && _api.LocalRead is not null => ("local_read", _api.LocalRead),
        RequestKind.Get => ("read", _api.Read),
        RequestKind.Put => ("write", _api.Write),
        RequestKind.Delete => ("delete", _api.Delete),
        RequestKind.CompareAndSet when operation.ExpectsValue => ("cas", _api.CompareAndSet),
        RequestKind.CompareAndSet => ("create", _api.Create),
        _ => ("scans or transactions", null),
    };

    private async Task<ClientAnswer> RouteAsync(HttpCall call, CancellationToken deadline)
    {
        var count = _options.Nodes.Count;
        var isLocal = ReferenceEquals(call.Endpoint, _api.LocalRead);
        var node = _options.PinnedNode
            ?? (isLocal ? (int)(Interlocked.Increment(ref _turn) % count) : Volatile.Read(ref _preferred));
        var ownTarget = call.Endpoint.Target.FillText(call.Arguments);
        var target = ownTarget;
        string? lastAnswer = null;
        var search = call.IsRead ? null : _leader;
        for (var attempts = 1; ; attempts++)
        {
            if (search is not null)
            {
                if (await search.FindAsync(deadline) is not { } leader)
                {
                    return new ClientAnswer(Outcome.Failed, "no node passes the 'leader' probe");
                }

                node = leader;
            }

            if (!isLocal && count > 1 && _silence.IsSilent(node, call.IsRead))
            {
                search?.Doubt(node);
                Interlocked.CompareExchange(ref _preferred, (node + 1) % count, node);
            }

            var (step, isAnswered) = await AttemptAsync(node, target, call, deadline);
            _silence.Ended(node, call.IsRead);
            if (isAnswered)
            {
                lastAnswer = step.Result.Reason;
            }

            var result = step.Result with { Node = node, MayBeForwarded = !isLocal };
            if (result.Outcome is not (Outcome.Failed or Outcome.Unknown))
            {
                return result;
            }

            search?.Doubt(node);

            // A local read must not follow a redirect, or another node's state would be attributed to this node.
            var redirect = isLocal ? null : step.Redirect;
            var next = redirect?.Node ?? (node + 1) % count;
            Interlocked.CompareExchange(ref _preferred, next, node);
            if (!step.MayRepeat)
            {
                return result;
            }

            var stays = node == _options.PinnedNode && (isLocal || !step.IsRefusal);
            if (stays || attempts % (count + 1) == 0)
            {
                await Task.Delay(Pause, Time, deadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (deadline.IsCancellationRequested)
            {
                // The store's last response is more informative than the timeout of the final attempt.
                return result with { Reason = lastAnswer ?? result.Reason };
            }

            Interlocked.Increment(ref redirect is null ? ref _resends : ref _redirects);
            node = stays ? node : next;
            target = redirect?.Target ?? ownTarget;
        }
    }

    private async Task<(HttpStep Step, bool IsAnswered)> AttemptAsync(
        int node, string target, HttpCall call, CancellationToken deadline)
    {
        var address = _options.Nodes[node];
        var (delivery, answer) = await _transport.SendAsync(address, target, call, deadline);
        if (answer is null or { Status: 400 })
        {
            // Check for a TLS mismatch only after a failure that it could explain, because the check appears in the
            // store's log.
            _ = _tlsWatch.Value;
        }

        if (answer is null)
        {
            return (HttpRules.WithoutAnswer(call, delivery), false);
        }

        if (_rules.MayBeCutOff(call, answer)
            && !await IsConfirmedAsync(answer, address, target, call, deadline))
        {
            return (HttpRules.CutOff(call), true);
        }

        var step = _rules.Judge(call, answer);
        if (step.Fault is { } fault)
        {
            ReportFault(fault);
        }

        if (call.IsWorkload && HttpRules.IsBusy(answer, step, hasTriedAll: call.Sends >= _options.OwnNodes.Count))
        {
            step = step with { MayRepeat = false };
        }

        return (step, true);
    }

    /// <summary>
    /// Repeats a read that looks truncated, and returns true if the responses are identical. A node that really stores
    /// a short value returns it again, but a node that was killed while sending does not.
    /// </summary>
    private async Task<bool> IsConfirmedAsync(
        HttpAnswer first, string address, string target, HttpCall call, CancellationToken deadline)
    {
        if (!call.IsRead)
        {
            return false;
        }

        for (var i = 0; i < Confirmations; i++)
        {
            Interlocked.Increment(ref _resends);
            var (_, again) = await _transport.SendAsync(address, target, call, deadline);
            if (again?.Status != first.Status || !again.Body.Bytes.SequenceEqual(first.Body.Bytes))
            {
                return false;
            }
        }

        return true;
    }
}
