using System.Globalization;
using Testbed.Operations;

namespace Testbed.Clients.Resp;

/// <summary>A Redis server's reply to <c>INFO</c>.</summary>
internal sealed class RespInfo(string text)
{
    private readonly Dictionary<string, string> _fields = text.Split('\n', StringSplitOptions.TrimEntries)
        .Select(line => line.Split(':', 2)).Where(pair => pair.Length == 2)
        .DistinctBy(pair => pair[0]).ToDictionary(pair => pair[0], pair => pair[1]);

    public bool IsCluster => Number("cluster_enabled") == 1;

    /// <summary>The addresses of the server's replicas. Null if it does not count them.</summary>
    public string[]? Replicas => Number("connected_slaves") is null ? null
        : [.. _fields.Values.Select(value => value.Split(',', '='))
            .Where(parts => parts is ["ip", _, "port", _, ..]).Select(parts => $"{parts[1]}:{parts[3]}")];

    /// <summary>Omits replicas that are still copying the data. Null in a Redis Cluster.</summary>
    private int? OnlineReplicas => IsCluster || Number("connected_slaves") is null ? null
        : _fields.Values.Count(value => value.Contains("state=online", StringComparison.Ordinal));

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

        // Redis counts its good replicas only if min-replicas-to-write is set.
        return survey with
        {
            Level = level, Members = (int?)members, Following = info.OnlineReplicas,
            LosesAtShutdown = level == Durability.Memory && (await TryAsync("CONFIG GET save")).Split('\n') is not [_, [_, ..]],
            NeedsReplicas = info.Number("min_slaves_good_slaves") is not null,
        };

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

    public string? Text(string name) => _fields.GetValueOrDefault(name);

    public long? Number(string name) =>
        long.TryParse(Text(name), CultureInfo.InvariantCulture, out var number) ? number : null;
}
