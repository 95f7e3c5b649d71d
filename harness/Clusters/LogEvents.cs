using System.Text;
using Testbed.Faults;

namespace Testbed.Harness.Clusters;

/// <summary>
/// Raises an event for each line that a node logs. Unlike file events, log events are observed after the fact and
/// cannot block the node.
/// </summary>
internal static class LogEvents
{
    /// <summary>The maximum line length. Longer lines are split into several events.</summary>
    private const int MaxLineBytes = 64 * 1024;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(5);

    /// <summary>Tails the node's log from its current end until the cluster shuts down.</summary>
    public static Task FollowAsync(Cluster cluster, ClusterNode node) => FollowAsync(
        Path.Combine(cluster.Options.LogDirectory, node.Name + ".log"), node.Index, cluster.Options,
        logged => cluster.Events.Raise(logged), cluster.Closing);

    internal static async Task FollowAsync(
        string path, int node, ClusterOptions options, Action<ClusterEvent> raise, CancellationToken cancel)
    {
        using var log = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Read, FileShare.ReadWrite);
        var offset = RandomAccess.GetLength(log);
        var buffer = new byte[MaxLineBytes];
        var time = options.Time;

        // Every unread line was logged after this timestamp.
        var caughtUp = time.GetTimestamp();
        var isBehind = false;
        while (true)
        {
            if (!isBehind)
            {
                await Task.Delay(Poll, time, cancel);
            }

            var begun = time.GetTimestamp();
            var filled = await RandomAccess.ReadAsync(log, buffer, offset, cancel);
            var whole = Array.LastIndexOf(buffer, (byte)'\n', Math.Max(0, filled - 1), filled) + 1;
            if (whole == 0 && filled == buffer.Length)
            {
                whole = filled;
            }

            offset += whole;
            var text = ColourCodes.Strip(Encoding.UTF8.GetString(buffer, 0, whole));
            var lateNanos = (long)time.GetElapsedTime(caughtUp).TotalNanoseconds;
            foreach (var line in options.System.Redact(text).Split('\n', StringSplitOptions.RemoveEmptyEntries))
            {
                raise(new ClusterEvent(EventKind.LogLine, node, line.Trim()) { MaxLateNanos = lateNanos });
            }

            isBehind = filled == buffer.Length;
            if (!isBehind)
            {
                caughtUp = begun;
            }
        }
    }
}
