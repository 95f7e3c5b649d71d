using System.Globalization;
using Testbed.Operations;

namespace Testbed.Clients.Resp;

/// <summary>A Redis server's reply to <c>INFO</c>.</summary>
internal sealed class RespInfo(string text)
{
    private readonly Dictionary<string, string> _fields = text.Split('\n', StringSplitOptions.TrimEntries)
        .Select(line => line.Split(':', 2)).Where(pair => pair.Length == 2)
        .DistinctBy(pair => pair[0]).ToDictionary(pair => pair[0], pair => pair[1]);

    public long UsedBytes => Number("used_memory") ?? 0;

    /// <summary>The memory limit. Zero means none, and null that the server does not report it.</summary>
    public long? MaxBytes => Number("maxmemory");

    public string? Policy => _fields.GetValueOrDefault("maxmemory_policy");

    /// <summary>True if the server deletes keys when it is full.</summary>
    public bool Evicts => Policy is not (null or "noeviction") && MaxBytes != 0;

    public long EvictedKeys => Number("evicted_keys") ?? 0;

    public bool IsCluster => Number("cluster_enabled") == 1;

    /// <summary>Reads the durability and the members of a primary. Hosted services often deny these commands.</summary>
    public static async Task<NodeSurvey> DescribeAsync(NodeSurvey survey, INodeQueries node, CancellationToken cancel)
    {
        var info = new RespInfo(await TryAsync("INFO"));
        var members = info.Number("connected_slaves") + 1;
        if (info.IsCluster)
        {
            members = new RespInfo(await TryAsync("CLUSTER INFO")).Number("cluster_known_nodes");
        }

        Durability? level = info.Number("aof_enabled") == 0 ? Durability.Memory : null;
        if (info.Number("aof_enabled") == 1)
        {
            level = (await TryAsync("CONFIG GET appendfsync")).Split('\n')[^1] switch
            {
                "always" => Durability.Fsync,
                "everysec" or "no" => Durability.Os,
                _ => null,
            };
        }

        return survey with { Level = level, Members = (int?)members };

        async Task<string> TryAsync(string query)
        {
            try
            {
                return await node.QueryAsync(query, cancel);
            }
            catch (IOException)
            {
                return "";
            }
        }
    }

    private long? Number(string name) =>
        long.TryParse(_fields.GetValueOrDefault(name), CultureInfo.InvariantCulture, out var number) ? number : null;
}
