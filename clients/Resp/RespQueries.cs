using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;

namespace Testbed.Clients.Resp;

/// <summary>Sends probes to a Redis server. Each uses a new connection, and so sees what a new client would.</summary>
internal sealed class RespQueries : INodeQueries
{
    private readonly RespLogin _login;
    private readonly DnsEndPoint _address;
    private readonly bool _hasSentinels;

    public RespQueries(ExternalClientOptions options)
    {
        _login = new RespLogin(options);
        _address = _login.AddressOf(options.Nodes[0]);
        _hasSentinels = options.Settings.GetValueOrDefault(RespClient.SentinelsSetting) is [_, ..];
    }

    /// <summary>Sends a command whose words are separated by spaces. Each item of the reply gets a line.</summary>
    public async Task<string> QueryAsync(string query, CancellationToken cancel)
    {
        using var connection = new RespConnection(_address, _login.Security, null, cancel);
        var answer = await _login.SendAsync(connection).ConfigureAwait(false)
            ?? await connection.AskAsync(long.MaxValue, query.Split(' ')).ConfigureAwait(false);
        await LeaveEventThread();
        var reply = answer ?? throw new IOException("no connection");
        return reply.IsError ? throw new IOException(reply.Text) : TextOf(reply);
    }

    public async Task<NodeSurvey?> SurveyAsync(CancellationToken cancel)
    {
        using var connection = new RespConnection(_address, _login.Security, null, cancel);
        var role = await RespRole.AskAsync(connection, _address, _login.SendAsync(connection), int.MaxValue)
            .ConfigureAwait(false);
        await LeaveEventThread();
        if (role?.Refusal is { Error: "NOAUTH" or "WRONGPASS" } refusal)
        {
            throw new StoreFaultException(new StoreFault(refusal.Text) { Mistake = RespLogin.Explain(refusal) });
        }

        // The Sentinels choose the primary, whatever the nodes say.
        if (_hasSentinels)
        {
            return null;
        }

        return role switch
        {
            // The client finds all shards of a Redis Cluster through any of its nodes.
            { Slots: not null } => new NodeSurvey("cluster", []),
            { IsReplica: true } => new NodeSurvey(null, []) { Primary = role.Primary },
            { Identity: { } identity } => new NodeSurvey(identity, []),
            _ => null,
        };
    }

    public StoreFault FaultOf(Exception exception) => StoreFault.Broken;

    public void Dispose()
    {
    }

    // Replies arrive on the sockets' event thread, where a caller that waits for other I/O would deadlock.
    private static ConfiguredTaskAwaitable LeaveEventThread() =>
        Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    private static string TextOf(RespReply reply) => reply switch
    {
        { Items: { } items } => string.Join('\n', items.Select(TextOf)),
        { Type: ':' } => reply.Number.ToString(CultureInfo.InvariantCulture),
        _ => reply.Text,
    };
}
