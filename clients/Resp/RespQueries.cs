using System.Globalization;
using System.Net;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Resp;

/// <summary>
/// Sends probes to a Redis server. Except for polls, each uses a new connection, and so sees what a new client would.
/// </summary>
internal sealed class RespQueries : INodeQueries
{
    private readonly RespLogin _login;
    private readonly DnsEndPoint _address;
    private readonly bool _hasSentinels;
    private readonly IReadOnlyDictionary<string, string> _settings;
    private RespConnection? _polling;

    public RespQueries(ExternalClientOptions options)
    {
        _login = new RespLogin(options);
        _address = _login.AddressOf(options.Nodes[0]);
        _settings = options.Settings;
        _hasSentinels = options.Settings.GetValueOrDefault(RespClient.SentinelsSetting) is [_, ..];
    }

    /// <summary>Sends a command whose words are separated by spaces. Each item of the reply gets a line.</summary>
    public async Task<string> QueryAsync(string query, CancellationToken cancel)
    {
        using var connection = new RespConnection(_address, _login, cancel);
        return await AskAsync(connection, isNew: true, query);
    }

    public async Task<Fact<string>> AnswerAsync(string question, CancellationToken cancel)
    {
        using var connection = new RespConnection(_address, _login, cancel);
        var refusal = await _login.SendAsync(connection);
        if ((refusal ?? await connection.AskAsync(long.MaxValue, question.Split(' '))) is not { } reply)
        {
            cancel.ThrowIfCancellationRequested();
            return new Unknown(Gap.Unreachable, "no connection");
        }

        if (!reply.IsError)
        {
            return TextOf(reply);
        }

        var gap = reply.Error switch
        {
            "NOAUTH" or "WRONGPASS" or "DENIED" => Gap.LoginRefused,
            "NOPERM" => Gap.Denied,
            "LOADING" => Gap.Starting,
            _ => Gap.NotReported,
        };
        return new Unknown(gap, reply.Text.Split(". ")[0].TrimEnd('.'));
    }

    public async Task<string> PollAsync(string query, CancellationToken cancel)
    {
        var isNew = _polling is null;
        _polling ??= new RespConnection(_address, _login, CancellationToken.None);
        using var closing = cancel.Register(_polling.Dispose);
        try
        {
            return await AskAsync(_polling, isNew, query);
        }
        catch (IOException)
        {
            _polling.Dispose();
            _polling = null;
            throw;
        }
    }

    public async Task<NodeSurvey?> SurveyAsync(CancellationToken cancel)
    {
        using var connection = new RespConnection(_address, _login, cancel);
        var login = _login.SendAsync(connection);
        var role = await RespRole.AskAsync(connection, _address, login, int.MaxValue);
        RequireLogin(role?.Refusal);
        if (role?.Refusal is { Error: "ERR" } && await login is { } refusal)
        {
            var database = _settings.GetValueOrDefault(RoutingClient.DatabaseSetting);
            throw new StoreFaultException(new StoreFault(refusal.Text)
            {
                Mistake = $"cannot select database {database} ({refusal.Text}); use database 0, or another that the server has",
            });
        }

        var survey = role switch
        {
            // The client finds all shards of a Redis Cluster through any of its nodes.
            { Slots: not null } => new NodeSurvey("cluster", []) { HasShards = true },

            // The Sentinels choose the primary, whatever the nodes say.
            _ when _hasSentinels => role is { IsReplica: false, Identity: not null } ? new NodeSurvey("sentinel", []) : null,
            { IsReplica: true } => new NodeSurvey(null, []) { Primary = role.Primary },
            { Identity: { } identity } => new NodeSurvey(identity, []),
            _ => null,
        };
        return survey?.WriteGroup is null ? survey : await RespInfo.DescribeAsync(survey, this, cancel);
    }

    public async Task<TimeSpan> RoundTripAsync(CancellationToken cancel)
    {
        using var connection = new RespConnection(_address, _login, cancel);
        await _login.SendAsync(connection);
        var shortest = await RoundTrips.MeasureAsync(connection.Time, () => connection.AskAsync(long.MaxValue, "PING"));
        return connection.IsClosed ? throw new IOException("no connection") : shortest;
    }

    /// <summary>Redis reports its limit since version 6.2. The links of a Redis Cluster count against it.</summary>
    public async Task<SpareConnections?> FreeConnectionsAsync(CancellationToken cancel)
    {
        var info = new RespInfo(await QueryAsync("INFO clients", cancel));
        var used = info.Number("connected_clients") + (info.Number("cluster_connections") ?? 0);
        return info.Number("maxclients") - used is >= 0 and var free ? new SpareConnections(free) : null;
    }

    public async Task<Discovery?> DiscoverAsync(CancellationToken cancel)
    {
        if (_hasSentinels)
        {
            return null;
        }

        using var connection = new RespConnection(_address, _login, cancel);
        SentinelLogin? accepted = null;
        RespReply? refusal = null;
        foreach (var login in SentinelLogin.Candidates(_settings).Where(login => login.Command is not null))
        {
            refusal = await connection.AskAsync(long.MaxValue, login.Command!);
            if (refusal is { IsError: false })
            {
                accepted = login;
                break;
            }
        }

        var info = await connection.AskAsync(long.MaxValue, "INFO", "server");
        if (info?.Text.Contains("_mode:sentinel", StringComparison.Ordinal) == true)
        {
            return await new SentinelDirectory(connection, _address, _login).ReadAsync(_settings, accepted);
        }

        RequireLogin(refusal);
        return null;
    }

    public async Task<StoreSpace> SpaceAsync(CancellationToken cancel)
    {
        try
        {
            var database = _settings.GetValueOrDefault(RoutingClient.DatabaseSetting, "0");
            return RespSpace.Of(await PollAsync("INFO", cancel), database);
        }
        catch (IOException)
        {
            return RespSpace.Denied;
        }
    }

    public async Task<IReadOnlyList<string>> ShardsAsync(CancellationToken cancel)
    {
        if (!new RespInfo(await PollAsync("INFO", cancel)).IsCluster)
        {
            return [];
        }

        var shards = HashSlots.Parse(await PollAsync("CLUSTER NODES", cancel), _address);
        return [.. shards.Select(slots => HostAndPort.Format(slots.Primary)).Distinct()];
    }

    public StoreFault FaultOf(Exception exception) => StoreFault.Broken;

    public void Dispose() => _polling?.Dispose();

    private async Task<string> AskAsync(RespConnection connection, bool isNew, string query)
    {
        var refusal = isNew ? await _login.SendAsync(connection) : null;
        var answer = refusal ?? await connection.AskAsync(long.MaxValue, query.Split(' '));
        var reply = answer ?? throw new IOException("no connection");
        return reply.IsError ? throw new IOException(reply.Text) : TextOf(reply);
    }

    private static void RequireLogin(RespReply? reply)
    {
        if (reply is { Error: "NOAUTH" or "WRONGPASS" } refusal)
        {
            throw new StoreFaultException(new StoreFault(refusal.Text) { Mistake = RespLogin.Explain(refusal) });
        }
    }

    private static string TextOf(RespReply reply) => reply switch
    {
        { Items: { } items } => string.Join('\n', items.Select(TextOf)),
        { Type: ':' } => reply.Number.ToString(CultureInfo.InvariantCulture),
        _ => reply.Text,
    };
}
