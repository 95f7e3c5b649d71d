using System.Net;
using Testbed.Client;
using Testbed.Clients.Connections;
using Testbed.Clients.Exec;
using Testbed.Operations;
using Testbed.Transport;

namespace Testbed.Clients.Embedded;

/// <summary>
/// The client for an embedded store. The store's process uses the same JSON lines protocol as an <c>exec</c> client
/// program. Operations wait while the process is down. A write that may have reached the process is never resent.
/// </summary>
internal sealed class EmbeddedClient(ExternalClientOptions options) : ExternalClient(options)
{
    private const int PauseMillis = 25;
    private const string BrokeProtocol = "the store's program broke the protocol";

    private readonly DnsEndPoint _relay = HostAndPort.Parse(options.Nodes[0], defaultPort: 0);
    private readonly ExecErrors _errors = new(options.Redact);
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _connecting = new();
    private readonly ByteCounters _network = new();
    private EmbeddedConnection? _connection;
    private long _nextConnectMillis;
    private long _lastNumber;
    private long _refused;

    public override IReadOnlyDictionary<string, long> Counters() => new Dictionary<string, long>
    {
        [ClientCounterNames.Connections] = _network.Connections,
        [ClientCounterNames.Refused] = Interlocked.Read(ref _refused),
    };

    protected override void Begin(KvOperation operation) => _ = CarryOutAsync(operation);

    protected override async ValueTask CloseAsync() => await _stop.CancelAsync();

    protected override ValueTask ReleaseAsync() => ValueTask.CompletedTask;

    private async Task CarryOutAsync(KvOperation operation)
    {
        var deadline = Time.After(operation.TimeoutMicros / 1000);
        var request = new ExecCall(operation, Interlocked.Increment(ref _lastNumber), deadline);
        End(operation, await AnswerAsync(request));
    }

    private async Task<ClientAnswer> AnswerAsync(ExecCall request)
    {
        Delivery delivery;
        do
        {
            var call = Connection().Send(request);
            delivery = await call.Task;
            request.Operation.Sends += delivery is Delivery.Unreachable or Delivery.Refused ? 0 : 1;
            switch (delivery)
            {
                case Delivery.Answered:
                    var answer = Interpret(request, call);
                    if (RetryOf(request, call.Reply, answer) is not { } retry)
                    {
                        return answer;
                    }

                    request = retry;
                    break;
                case Delivery.Late:
                    return Unanswered(request, request.LastError ?? "no answer before the deadline");
                case Delivery.Broken when !request.IsRead:
                    return Unanswered(request, IsClosed ? "client closed" : "the store's program ended");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(Math.Max(PauseMillis, request.BackoffMillis)), Time);
        }
        while (!IsClosed && Time.NowMillis() < request.DeadlineMillis);

        Interlocked.Add(ref _refused, delivery == Delivery.Refused ? 1 : 0);
        var reason = request.LastError ?? "the store is down, or busy with earlier requests";
        return new ClientAnswer(Outcome.Failed, IsClosed ? "client closed" : reason);
    }

    private ExecCall? RetryOf(ExecCall request, in ExecReply reply, in ClientAnswer answer) =>
        reply.Code != EmbeddedRelay.BrokenProtocol && ExecAnswers.IsRetryable(request, reply, answer)
            ? request.NextAttempt(Interlocked.Increment(ref _lastNumber), answer.Reason, Time)
            : null;

    private ClientAnswer Interpret(ExecCall request, EmbeddedCall call)
    {
        var reply = call.Reply;
        if (reply is { IsError: true, Code: EmbeddedRelay.BrokenProtocol })
        {
            ReportFault($"{BrokeProtocol}: {reply.Text}");
            return Unanswered(request, BrokeProtocol);
        }

        if (ExecAnswers.Of(request, reply, _errors) is not { } answer)
        {
            ReportFault($"{BrokeProtocol}: {call.Mistake ?? ExecMistakes.OfReply(request, reply)}");
            return Unanswered(request, "the reply does not match the request");
        }

        if (ExecAnswers.LacksTransactions(request, reply))
        {
            ReportFault($"the store's program does not support transactions ({answer.Reason}); use another --workload");
        }

        return answer;
    }

    private static ClientAnswer Unanswered(ExecCall request, string reason) =>
        new(request.IsRead ? Outcome.Failed : Outcome.Unknown, reason);

    private EmbeddedConnection Connection()
    {
        lock (_connecting)
        {
            if (_connection is null || (_connection.IsClosed && Time.NowMillis() >= _nextConnectMillis))
            {
                _connection = new EmbeddedConnection(_relay, _network, Time, _stop.Token);
                _nextConnectMillis = Time.After(PauseMillis);
            }

            return _connection;
        }
    }
}
