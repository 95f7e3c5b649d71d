using System.Collections.Concurrent;
using System.Globalization;
using Testbed.Clients.Connections;
using Testbed.Clients.Exec;
using Testbed.Operations;

namespace Testbed.Clients.Http;

/// <summary>The result of one attempt, and whether to retry.</summary>
/// <param name="Result">The operation's result if no other attempt follows.</param>
internal readonly record struct HttpStep(ClientAnswer Result, bool MayRepeat = false)
{
    /// <summary>True if the node rejected the request without executing it, as a follower does.</summary>
    public bool IsRefusal { get; init; }

    public (int Node, string Target)? Redirect { get; init; }

    /// <summary>
    /// An error message if the client cannot interpret the response, which makes the run's result unreliable. Normally
    /// null.
    /// </summary>
    public string? Fault { get; init; }
}

/// <summary>
/// Classifies HTTP responses. If the response to a write matches no pattern in the store description, the write's
/// outcome is unknown.
/// </summary>
internal sealed class HttpRules
{
    // The maximum number of distinct error messages. Errors are counted per message, so this bounds memory use.
    private const int MaxReasons = 100;

    private readonly HttpApi _api;
    private readonly Func<string, string> _redact;
    private readonly Func<byte[], bool> _isIncomplete;
    private readonly Dictionary<(string Host, int Port), int> _nodes = [];
    private readonly ConcurrentDictionary<string, string> _reasons = new(StringComparer.Ordinal);

    public HttpRules(HttpApi api, ExternalClientOptions options)
    {
        _api = api;
        _redact = options.Redact;
        _isIncomplete = options.IsIncomplete;
        IReadOnlyList<string>[] lists = [options.Nodes, options.Peers, .. options.Aliases];
        foreach (var (node, address) in lists.SelectMany(list => list.Take(options.Nodes.Count).Index()))
        {
            var server = HostAndPort.Parse(address, defaultPort: 80);
            _nodes.TryAdd(AddressOf(server.Host, server.Port), node);
        }
    }

    public static HttpStep WithoutAnswer(HttpCall call, Delivery delivery) => delivery switch
    {
        Delivery.Unreachable => new(new ClientAnswer(Outcome.Failed, "no connection"), MayRepeat: true),
        Delivery.Late => Unproven(call, "no answer before the deadline"),
        _ => Unproven(call, "the connection broke"),
    };

    /// <summary>
    /// Returns the result for a truncated response. It is not retried, so the summary shows how often this happens.
    /// </summary>
    public static HttpStep CutOff(HttpCall call) =>
        Unproven(call, "a response without Content-Length seems truncated") with { MayRepeat = false };

    /// <summary>Returns true if the response may be truncated in a way that changes its meaning.</summary>
    public bool MayBeCutOff(HttpCall call, HttpAnswer answer)
    {
        if (!answer.Body.IsUnframed || answer.Body.Problem is not null)
        {
            return false;
        }

        if (BodyDecides(call.Endpoint, answer) && answer.LooksUnfinished)
        {
            return true;
        }

        return call is { IsRead: true, Endpoint.ValuePath: null }
            && answer.IsAny(call.Endpoint.Ok) && !answer.IsAny(call.Endpoint.Absent)
            && _isIncomplete(_api.ValueEncoding.DecodeBeginning(answer.Body.Bytes));
    }

    /// <summary>
    /// Returns true if resending would only add to an overload. Status 503 can also come from a single node that is
    /// starting or cut off, so each node gets one try, unless the description declares the response as a refusal.
    /// </summary>
    public static bool IsBusy(HttpAnswer answer, HttpStep step, bool hasTriedAll) =>
        answer.Status == 429 || (answer.Status == 503 && !step.IsRefusal && hasTriedAll);

    public HttpStep Judge(HttpCall call, HttpAnswer answer)
    {
        var endpoint = call.Endpoint;
        if (answer.Body.Problem is not null && BodyDecides(endpoint, answer))
        {
            return Unreadable(call, answer);
        }

        // Only redirects 307 and 308 prove that a write was not executed. A server may send the other redirect codes
        // after a successful write.
        if (answer.IsAny(_api.NoEffect) || (answer.Location is not null && (call.IsRead || answer.Status >= 307)))
        {
            return Refusal(answer);
        }

        if (answer.IsAny(endpoint.Absent))
        {
            return new(new ClientAnswer(Outcome.NotFound));
        }

        if (answer.IsAny(endpoint.Conflict))
        {
            return new(new ClientAnswer(Outcome.PreconditionFailed));
        }

        if (!answer.IsAny(endpoint.Ok))
        {
            var step = Unproven(call, ReasonOf(answer, answer.Text));
            return answer.Status == 401 ? new(step.Result with { IsDenied = true }) : step;
        }

        return call.IsRead ? ValueOf(call, answer) : new(new ClientAnswer(Outcome.Ok));
    }

    private HttpStep ValueOf(HttpCall call, HttpAnswer answer)
    {
        // A value longer than any written value is corrupt. Its prefix is enough for the checker to detect that.
        var path = call.Endpoint.ValuePath;
        var isCorrupt = path is null && answer.Body.IsDeclaredTooLong;
        if (answer.Body.Problem is not null && !isCorrupt)
        {
            return Unreadable(call, answer);
        }

        if (answer.ValueAt(path) is not { } value)
        {
            return new(new ClientAnswer(Outcome.Failed, ReasonOf(answer, $"no string at '{path}' in the response {answer.Text}")));
        }

        return new(new ClientAnswer(Outcome.Ok) { Value = _api.ValueEncoding.Decode(value) });
    }

    private bool BodyDecides(HttpEndpoint endpoint, HttpAnswer answer) =>
        _api.NoEffect.Concat(endpoint.Absent).Concat(endpoint.Conflict).Concat(endpoint.Ok)
            .Any(pattern => pattern.Status == answer.Status && pattern.LooksAtBody);

    private HttpStep Unreadable(HttpCall call, HttpAnswer answer)
    {
        var reason = ReasonOf(answer, answer.Body.Problem!);
        return Unproven(call, reason) with { MayRepeat = false, Fault = "the client cannot read a response with " + reason };
    }

    private static HttpStep Unproven(HttpCall call, string reason) =>
        new(new ClientAnswer(call.IsRead ? Outcome.Failed : Outcome.Unknown, reason), MayRepeat: call.IsRead);

    /// <summary>
    /// Handles a rejection or redirect. A redirect only selects one of the known nodes; the client never connects to
    /// the address in it.
    /// </summary>
    private HttpStep Refusal(HttpAnswer answer)
    {
        if (answer.Location is not { } location)
        {
            return Refused(answer.Text);
        }

        return _nodes.TryGetValue(AddressOf(location.IdnHost, location.Port), out var node)
            ? Refused("redirected until the deadline") with { Redirect = (node, location.PathAndQuery) }
            : Refused($"redirected to {location.Authority}, which is not a node of the cluster");

        HttpStep Refused(string why) =>
            new(new ClientAnswer(Outcome.Failed, ReasonOf(answer, why)), MayRepeat: true) { IsRefusal = true };
    }

    private static (string Host, int Port) AddressOf(string host, int port) =>
        (host == "localhost" ? "127.0.0.1" : host, port);

    private string ReasonOf(HttpAnswer answer, string detail)
    {
        var status = string.Create(CultureInfo.InvariantCulture, $"status {answer.Status}");
        var reason = string.IsNullOrWhiteSpace(detail) ? status : $"{status}: {LastWords.Plain(_redact(detail))}";
        return _reasons.ContainsKey(reason) || _reasons.Count < MaxReasons ? _reasons.GetOrAdd(reason, reason) : status;
    }
}
