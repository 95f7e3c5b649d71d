using System.Text;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Clients.Resp;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Topologies;

/// <summary>
/// The load's client. The real search for a primary runs above a connection of the model to each address.
/// </summary>
internal sealed class ModelClient : RoutingClient
{
    private static readonly StoreFault Standby = new("the node is a standby", NothingDone: true) { IsStandby = true };
    private static readonly StoreFault NoQuorum = new("the node cannot commit", NothingDone: true);

    private readonly ModelNetwork _network;
    private readonly ClientKind _kind;
    private readonly ExternalClientOptions _options;
    private readonly ModelConnection?[] _connections;

    public ModelClient(ModelNetwork network, ClientKind kind, ExternalClientOptions options)
        : base(options)
    {
        (_network, _kind, _options, _connections) = (network, kind, options, new ModelConnection?[options.Nodes.Count]);
        Search();
    }

    protected override string NoServer => "no primary";

    protected override bool NodesForward => false;

    public override IEnumerable<Type> PrepareForFaults() => [];

    protected override async Task<bool> ServesAsync(int node, CancellationToken cancel)
    {
        var server = (await ReachAsync(node, cancel)).Server;
        var refusal = Forwards(server) && server.Cluster.Database.Layout == Layout.Sharded ? null : RefusalOf(TargetOf(server, ""));
        _connections[node] = refusal is null ? _connections[node] : null;
        return refusal is null ? true : throw new StoreFaultException(refusal);
    }

    protected override async Task<(ClientAnswer? Answer, StoreFault? Fault)> SendAsync(
        int node, StoreCall call, CancellationToken cancel)
    {
        call.CountSend();
        var connection = await ReachAsync(node, cancel);
        var key = Encoding.ASCII.GetString(call.Key);
        var target = TargetOf(connection.Server, key);
        if (call.ReadsReplica)
        {
            var isRedirected = _kind == ClientKind.Resp && target.Member.Shard != connection.Server.Member.Shard;
            return (Read(connection.Server, key) with { Node = isRedirected ? ClientAnswer.OtherNode : node }, null);
        }

        if (RefusalOf(target) is { } refusal)
        {
            _connections[node] = null;
            return (null, refusal);
        }

        if (call.IsRead)
        {
            return (Read(target, key), null);
        }

        if (call.Kind == RequestKind.Delete)
        {
            target.Cluster.Delete(target, key);
            return (new ClientAnswer(Outcome.Ok), null);
        }

        var (container, port) = _network.Find(_options.Nodes[node]);
        _network.UsedEntrances.Add(FollowsSentinels ? "sentinels" : $"{container.Service}:{port}");
        target.Cluster.Write(target, key, call.Value);
        return (new ClientAnswer(Outcome.Ok), null);
    }

    protected override StoreFault FaultOf(Exception exception) => new("the model failed") { Mistake = exception.ToString() };

    private bool FollowsSentinels => _options.Settings.GetValueOrDefault(RespClient.SentinelsSetting) is [_, ..];

    private static bool Forwards(ModelServer server) =>
        server.Member.Part == Part.Router
        || server.Cluster.Database is { Product: Product.Etcd } or { Product: Product.Redis, Layout: Layout.Sharded };

    private static ModelServer TargetOf(ModelServer server, string key) =>
        Forwards(server) && server.Health == Health.Up ? server.Cluster.OwnerOf(key) : server;

    private static ClientAnswer Read(ModelServer server, string key) =>
        server.Data.GetValueOrDefault(key).Value is { } value
        ? new ClientAnswer(Outcome.Ok) { Value = value } : new ClientAnswer(Outcome.NotFound);

    private StoreFault? RefusalOf(ModelServer target)
    {
        var cluster = target.Cluster;
        var isDeposed = (FollowsSentinels || cluster.Database.Layout == Layout.Sharded)
            && cluster.Elected(target) != target;
        if (target.IsReadOnly || isDeposed)
        {
            return Standby;
        }

        return cluster.CanCommit(target) ? null : NoQuorum;
    }

    private async Task<ModelConnection> ReachAsync(int node, CancellationToken cancel)
    {
        if (_connections[node] is not { } kept)
        {
            return _connections[node] =
                await _network.DialAsync(_kind, _options.Nodes[node], _options.Settings, cancel);
        }

        try
        {
            await _network.ExchangeAsync(kept, cancel);
            return kept;
        }
        catch
        {
            _connections[node] = null;
            throw;
        }
    }
}
