using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using NATS.Client.Core;
using Testbed.Client;
using Testbed.Clients.Connections;
using Testbed.Operations;

namespace Testbed.Clients.Nats;

/// <summary>
/// A client for a NATS JetStream key-value bucket, with the same layout as the official clients (NATS ADR-8). Normal
/// reads go to the bucket's leader. Replica reads are direct gets, which any replica may serve. It calls the JetStream
/// API directly, because the library's key-value store supports only one kind of read per bucket.
/// </summary>
internal sealed class NatsClient : RoutingClient
{
    public const string BucketInfo = "$JS.API.STREAM.INFO." + Stream;

    private const string ReplicasSetting = "replicas";
    private const int MaxReplicas = 5;
    private const string Stream = "KV_testbed";
    private const string Prefix = "$KV.testbed.";
    private const string Operation = "KV-Operation";

    private readonly NodeLine<NatsLink>[] _lines;
    private readonly byte[] _bucket;

    public NatsClient(ExternalClientOptions options)
        : base(options)
    {
        var replicas = CountOf(options, ReplicasSetting) ?? Math.Min(options.Nodes.Count, MaxReplicas);
        _bucket = Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $$"""
            { "name": "{{Stream}}", "subjects": ["{{Prefix}}>"], "num_replicas": {{replicas}}, "storage": "file",
              "max_msgs_per_subject": 1, "discard": "new", "allow_direct": true, "allow_rollup_hdrs": true,
              "deny_delete": true }
            """));
        _lines = [.. options.Nodes.Select(node => NatsLink.LineTo(node, options, CountLoginAsync))];
        Search();
    }

    public static IReadOnlyList<string> Settings { get; } =
        [ReplicasSetting, ExternalClientOptions.ReplicaReadsSetting, .. ClientSecurity.Settings];

    protected override string NoServer => "no node can reach the bucket's primary";

    protected override string NotServing => "JetStream does not respond";

    protected override bool NodesForward => true;

    // A follower ignores probes until it detects that its leader is down (jsStreamInfoRequest in nats-server).
    protected override bool DropsProbes => true;

    protected override StoreFault FaultOf(Exception exception) => NatsFaults.Of(exception);

    protected override async Task<bool> ServesAsync(int node, CancellationToken cancel)
    {
        var info = await AskAsync(node, BucketInfo, [], null, cancel);

        // Create the bucket only at the start. Recreating it later would hide data loss.
        if (CodeOf(JsonOf(info)) == NatsFaults.NoStream && !HasServed)
        {
            info = await AskAsync(node, "$JS.API.STREAM.CREATE." + Stream, _bucket, null, cancel);
        }

        var json = JsonOf(info);
        return CodeOf(json) == 0 ? json?["config"] is not null : throw new StoreFaultException(ErrorOf(json));
    }

    protected override async Task<(ClientAnswer? Answer, StoreFault? Fault)> SendAsync(
        int node, StoreCall call, CancellationToken cancel)
    {
        if (call.Kind == RequestKind.Scan)
        {
            return (new ClientAnswer(Outcome.Failed, "this client does not support scans"), null);
        }

        // Connect first, so that a write which found no connection is known to be unsent.
        await _lines[node].ConnectAsync().WaitAsync(cancel);
        call.CountSend();
        var subject = SubjectOf(call.Key);
        var headers = call.Kind == RequestKind.Delete ? new NatsHeaders { [Operation] = "DEL" } : null;
        if (call.Kind is RequestKind.Get or RequestKind.CompareAndSet)
        {
            var (value, revision, fault) = await (call.ReadsReplica
                ? GetDirectAsync(node, subject, cancel) : GetAsync(node, subject, cancel));
            if (fault is not null || call.Kind == RequestKind.Get)
            {
                var answer = new ClientAnswer(value is null ? Outcome.NotFound : Outcome.Ok)
                {
                    Value = value, Node = call.ReadsReplica ? ClientAnswer.OtherNode : node,
                };
                return fault is null ? (answer, null) : (null, fault);
            }

            if (value is null != call.Expected is null || !value.AsSpan().SequenceEqual(call.Expected))
            {
                return (new ClientAnswer(Outcome.PreconditionFailed) { Node = node }, null);
            }

            // NATS compares revisions, not values. If the revision has changed, the retry reads and compares the value
            // again.
            headers = new() { ["Nats-Expected-Last-Subject-Sequence"] = $"{revision}" };
        }

        call.IsWritten = true;
        var ack = await AskAsync(node, subject, call.Value, headers, cancel);
        return ack.HasNoResponders ? (null, NatsFaults.NoResponders)
            : JsonOf(ack) is var json && json?["error"] is null && json?["seq"] is not null
                ? (new ClientAnswer(Outcome.Ok) { Node = node }, null) : (null, ErrorOf(json));
    }

    protected override ValueTask ReleaseAsync()
    {
        Array.ForEach(_lines, line => line.Dispose());
        return base.ReleaseAsync();
    }

    private async Task<Entry> GetAsync(int node, string subject, CancellationToken cancel)
    {
        var request = Encoding.ASCII.GetBytes($$"""{"last_by_subj":"{{subject}}"}""");
        var reply = await AskAsync(node, "$JS.API.STREAM.MSG.GET." + Stream, request, null, cancel);
        var json = JsonOf(reply);
        if (json?["message"] is not { } message)
        {
            return new(null, 0, reply.HasNoResponders ? NatsFaults.NoResponders
                : CodeOf(json) == NatsFaults.NoMessage ? null : ErrorOf(json));
        }

        byte[] Bytes(string name) => Convert.FromBase64String((string?)message[name] ?? "");
        var isDeleted = Encoding.ASCII.GetString(Bytes("hdrs")).Contains(Operation, StringComparison.Ordinal);
        return new(isDeleted ? null : Bytes("data"), (ulong)message["seq"]!);
    }

    private async Task<Entry> GetDirectAsync(int node, string subject, CancellationToken cancel)
    {
        var reply = await AskAsync(node, $"$JS.API.DIRECT.GET.{Stream}.{subject}", [], null, cancel);
        return reply.Headers switch
        {
            { Code: 404 } => default,
            { Code: 0 } headers => new(headers.ContainsKey(Operation) ? null : reply.Data ?? [], 0),
            _ => new(null, 0, NatsFaults.NoResponders),
        };
    }

    private Task<NatsMsg<byte[]>> AskAsync(
        int node, string subject, byte[] data, NatsHeaders? headers, CancellationToken cancel) =>
        _lines[node].UseAsync((link, token) => link.AskAsync(subject, data, headers, token), cancel);

    private static JsonNode? JsonOf(NatsMsg<byte[]> reply) => reply.Data is { } data ? JsonNode.Parse(data) : null;

    private static int CodeOf(JsonNode? json) => (int?)json?["error"]?["err_code"] ?? 0;

    private static StoreFault ErrorOf(JsonNode? json) =>
        NatsFaults.Of(CodeOf(json)) with { Words = (string?)json?["error"]?["description"] };

    /// <summary>
    /// Returns the subject for a key. Bytes that NATS does not allow are escaped in hex, such as =2E.
    /// </summary>
    private static string SubjectOf(byte[] key) => Prefix + string.Concat(key.Select(
        one => char.IsAsciiLetterOrDigit((char)one) || one is (byte)'-' or (byte)'_' ? $"{(char)one}" : $"={one:X2}"));

    /// <summary>
    /// The state of a key. The value is null if the key is absent or deleted, and the revision is 0 if it was never
    /// written.
    /// </summary>
    private readonly record struct Entry(byte[]? Value, ulong Revision, StoreFault? Fault = null);
}
