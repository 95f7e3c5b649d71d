using System.Text.Json.Nodes;
using NATS.Client.Core;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Nats;

/// <summary>Probes a NATS server through a connection that has negotiated TLS and logged in.</summary>
internal sealed class NatsQueries(ExternalClientOptions options) : INodeQueries
{
    /// <summary>The query whose response is the part of the server's greeting that gives the version.</summary>
    public const string Info = "INFO";

    /// <summary>The query whose response is "leader" if this server leads the bucket, and otherwise "follower".</summary>
    public const string Role = "ROLE";

    private const string ReplicasNote = "a new NATS bucket gets one replica for each address in --nodes, however large "
        + "the cluster is; --client-setting replicas=N changes that";

    private static readonly TimeSpan RolePatience = TimeSpan.FromMilliseconds(150);

    private readonly NodeLine<NatsLink> _line = NatsLink.LineTo(options.Nodes[0], options);
    private int? _replicas;

    public async Task<string> QueryAsync(string query, CancellationToken cancel)
    {
        if (query == Role)
        {
            return await _line.UseAsync(RoleAsync, cancel);
        }

        if (query != Info)
        {
            throw new ExternalClientException($"the NATS client supports only the queries {Info} and {Role}");
        }

        return await _line.UseAsync(async (link, token) =>
        {
            await link.Connection.PingAsync(token);
            return $$"""{{Info}} {"version":"{{link.Connection.ServerInfo?.Version}}"}""";
        }, cancel);
    }

    public async Task<Fact<string>> AnswerAsync(string question, CancellationToken cancel)
    {
        try
        {
            return await _line.UseAsync(async (link, token) => (await ServerAsync(link, token)).ToJsonString(), cancel);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            cancel.ThrowIfCancellationRequested();
            return Unknown.Of((e as StoreFaultException)?.Fault ?? FaultOf(e));
        }
    }

    // Every server accepts writes and forwards them. Only the system account may read when JetStream syncs its files.
    public Task<NodeSurvey?> SurveyAsync(CancellationToken cancel) => _line.UseAsync<NodeSurvey?>(async (link, token) =>
    {
        await RequireJetStreamAsync(link.Connection, token);
        var config = await ConfigAsync(link.Connection, token);
        var replicas = (int?)config?["num_replicas"];
        var isCluster = link.Connection.ServerInfo?.Cluster is not null;
        return new NodeSurvey(WriteGroup: "any server", [.. NatsBucket.Caveats(config)])
        {
            Members = replicas, Voters = replicas, Defaults = replicas is null && isCluster ? ReplicasNote : null,
            Usual = NatsBucket.DirectGets(config, isCluster),
            LacksStorage = link.Connection.ServerInfo is { JetStreamAvailable: false },
        };
    }, cancel);

    public Task<TimeSpan> RoundTripAsync(CancellationToken cancel) =>
        RoundTrips.MeasureAsync(options.Time, () => QueryAsync(Info, cancel));

    public Task<StoreSpace> SpaceAsync(CancellationToken cancel) => _line.UseAsync(async (link, token) =>
    {
        // A bucket that does not exist yet most likely gets three replicas in a cluster.
        _replicas ??= (int?)(await ConfigAsync(link.Connection, token))?["num_replicas"];
        var replicas = _replicas ?? (link.Connection.ServerInfo?.Cluster is null ? 1 : 3);
        return NatsSpace.Of(await AskAsync(link.Connection, NatsSpace.AccountInfo, token), replicas);
    }, cancel);

    public StoreFault FaultOf(Exception exception) => NatsFaults.Of(exception);

    public void Dispose() => _line.Dispose();

    private static async Task<string> RoleAsync(NatsLink link, CancellationToken cancel)
    {
        var server = await ServerAsync(link, cancel);
        return (string?)server["leader"] is { } leader && leader == (string?)server["name"] ? "leader" : "follower";
    }

    /// <summary>Returns the answer to <see cref="NatsDescriber.Server"/>.</summary>
    private static async Task<JsonObject> ServerAsync(NatsLink link, CancellationToken cancel)
    {
        // Only the leader replies about the bucket, so during an election the ping alone shows that the server is up.
        var patience = RolePatience + (2 * await link.Connection.PingAsync(cancel));
        var group = (await AskAsync(link.Connection, NatsClient.BucketInfo, cancel, patience))?["cluster"];
        var replicas = group?["replicas"]?.AsArray().Select(replica => replica?["name"]?.DeepClone()) ?? [];
        var info = link.Connection.ServerInfo;
        return new JsonObject
        {
            ["id"] = info?.Id, ["name"] = info?.Name, ["cluster"] = info?.Cluster, ["jetstream"] = info?.JetStreamAvailable,
            ["leader"] = (string?)group?["leader"], ["replicas"] = new JsonArray([.. replicas]),
        };
    }

    /// <summary>Throws <see cref="StoreFaultException"/> if the user cannot reach JetStream.</summary>
    private static async Task RequireJetStreamAsync(NatsConnection connection, CancellationToken cancel)
    {
        // The greeting alone proves nothing, since a server without JetStream may pass requests on to one with it.
        var account = await AskAsync(connection, NatsSpace.AccountInfo, cancel);
        var isDisabled = (int?)account?["error"]?["err_code"] is NatsFaults.NotEnabled or NatsFaults.NotEnabledForAccount;
        if (connection.ServerInfo is { JetStreamAvailable: false } && (account is null || isDisabled))
        {
            throw Refusal("JetStream is not enabled on this server; start it with --jetstream");
        }

        if (isDisabled)
        {
            throw Refusal("JetStream is not enabled for this user's account; enable it there, or log in as another user");
        }

        static StoreFaultException Refusal(string why) => new(new("JetStream is not enabled") { Mistake = why });
    }

    /// <summary>Returns the bucket's configuration, or null if it does not exist or has no leader.</summary>
    private static async Task<JsonNode?> ConfigAsync(NatsConnection connection, CancellationToken cancel) =>
        (await AskAsync(connection, NatsClient.BucketInfo, cancel))?["config"];

    /// <summary>Sends a request to JetStream's API. Returns null if there is no response.</summary>
    private static async Task<JsonNode?> AskAsync(
        NatsConnection connection, string subject, CancellationToken cancel, TimeSpan? timeout = null)
    {
        var patience = new NatsSubOpts { Timeout = timeout ?? TimeSpan.FromSeconds(3), ThrowIfNoResponders = false };
        try
        {
            var info = await connection.RequestAsync<byte[], byte[]>(
                subject, [], replyOpts: patience, cancellationToken: cancel);
            return info.Data is null ? null : JsonNode.Parse(info.Data);
        }
        catch (NatsException)
        {
            return null;
        }
    }
}
