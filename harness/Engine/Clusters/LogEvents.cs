using System.Text;
using Testbed.Faults;

namespace Testbed.Harness.Clusters;

/// <summary>Raises an event for each line that a node logs. The node has gone on by then: it cannot be held.</summary>
internal static class LogEvents
{
    /// <summary>Longer lines are raised in pieces.</summary>
    private const int MaxLineBytes = 64 * 1024;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(5);

    /// <summary>Follows the node's log from its present end, until the cluster closes.</summary>
    public static async Task FollowAsync(Cluster cluster, ClusterNode node)
    {
        var path = Path.Combine(cluster.Options.LogDirectory, node.Name + ".log");
        using var log = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Read, FileShare.ReadWrite);
        var offset = RandomAccess.GetLength(log);
        var buffer = new byte[MaxLineBytes];
        while (true)
        {
            await Task.Delay(Poll, cluster.Options.Time, cluster.Closing).ConfigureAwait(false);
            var filled = await RandomAccess.ReadAsync(log, buffer, offset, cluster.Closing).ConfigureAwait(false);
            var whole = Array.LastIndexOf(buffer, (byte)'\n', Math.Max(0, filled - 1), filled) + 1;
            if (whole == 0 && filled == buffer.Length)
            {
                whole = filled;
            }

            offset += whole;
            var text = cluster.Options.System.Redact(Encoding.UTF8.GetString(buffer, 0, whole));
            foreach (var line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            {
                _ = cluster.Events.Raise(new ClusterEvent(EventKind.LogLine, node.Index, line.Trim()));
            }
        }
    }
}
