using System.Net;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Resp;

/// <summary>Asks one Sentinel for the nodes of its service, and for the other Sentinels.</summary>
internal sealed class SentinelDirectory(RespConnection connection, DnsEndPoint address, RespLogin nodes)
{
    /// <summary>The service of the bundled descriptions. It says nothing about what the user wants.</summary>
    private const string DefaultService = "main";

    /// <param name="login">The login that the Sentinel accepted, or null if it needs none.</param>
    public async Task<Discovery> ReadAsync(IReadOnlyDictionary<string, string> settings, SentinelLogin? login)
    {
        var services = await ListAsync("SENTINEL", "MASTERS") ?? [];
        var wanted = settings.GetValueOrDefault(RespClient.ServiceSetting, DefaultService);
        var primary = services is [var only] && wanted == DefaultService
            ? only : services.Find(service => service["name"] == wanted);
        if (primary is null)
        {
            var names = string.Join(", ", services.Select(service => $"'{service["name"]}'"));
            throw new StoreFaultException(new StoreFault("no service is chosen")
            {
                Mistake = services.Count == 0 ? "this Sentinel monitors nothing; name a Redis server instead"
                    : $"this Sentinel monitors {names}; choose one with --client-setting {RespClient.ServiceSetting}=NAME",
            });
        }

        var replicas = await ListAsync("SENTINEL", "REPLICAS", primary["name"]) ?? [];
        var others = await ListAsync("SENTINEL", "SENTINELS", primary["name"]) ?? [];
        var sentinels = others.Select(AddressOf).Prepend(Join(address.Host, $"{address.Port}"));
        Dictionary<string, string> found = new(login?.Settings ?? [])
        {
            [RespClient.ServiceSetting] = primary["name"],
            [RespClient.SentinelsSetting] = string.Join(',', sentinels),
        };
        var running = replicas.Where(replica => !replica["flags"].Contains("_down", StringComparison.Ordinal));
        return new Discovery([.. running.Prepend(primary).Select(AddressOf)], Self: null) { Settings = found };
    }

    private string AddressOf(Dictionary<string, string> server) =>
        HostAndPort.Format(nodes.AddressOf(Join(server["ip"], server["port"])));

    private static string Join(string host, string port) =>
        host.Contains(':', StringComparison.Ordinal) ? $"[{host}]:{port}" : $"{host}:{port}";

    /// <summary>Returns the fields of each server in the reply, or null if the reply is no list.</summary>
    private async Task<List<Dictionary<string, string>>?> ListAsync(params string[] command)
    {
        var reply = await connection.AskAsync(long.MaxValue, command);
        return reply?.Items?.Select(FieldsOf).ToList();

        static Dictionary<string, string> FieldsOf(RespReply server) =>
            (server.Items ?? []).Chunk(2).ToDictionary(field => field[0].Text, field => field[1].Text);
    }
}
