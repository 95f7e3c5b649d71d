using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Timing;
using Testbed.Results;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>Collects the results of a run's probes in its <see cref="RoleTimeline"/>. It is thread-safe.</summary>
internal sealed class RoleWatch(ICluster cluster, RunClock clock)
{
    private readonly RoleLog _log = new();
    private readonly Lock _lock = new();

    /// <summary>The time on the timeline's clock.</summary>
    public long NowNanos => clock.NowNanos;

    public RoleTimeline Timeline
    {
        get
        {
            lock (_lock)
            {
                return _log.Timeline;
            }
        }
    }

    /// <summary>Adds a sample that has just arrived.</summary>
    public void Add(NodeRow sample, long askedNanos)
    {
        lock (_lock)
        {
            var now = clock.NowNanos;
            var seen = new RoleSpan(sample.Node, sample.SeenRole, now, now)
            {
                Term = sample.Term, Identity = sample.Identity ?? "",
            };
            _log.Add(seen, askedNanos);
        }
    }

    /// <summary>Returns the statuses of these nodes and records their roles, without waiting for a sample.</summary>
    public Task<NodeStatus?[]> AskAsync(IEnumerable<int> nodes, CancellationToken cancel) =>
        Task.WhenAll(nodes.Select(node => AskAsync(node, cancel)));

    private async Task<NodeStatus?> AskAsync(int node, CancellationToken cancel)
    {
        var askedNanos = clock.NowNanos;
        var status = await cluster.StatusAsync(node, cancel);

        // Only a sample can say why a node does not answer.
        if (status is not null)
        {
            Add(NodeStatus.Row(FormattableString.Invariant($"n{node}"), "up", default, status), askedNanos);
        }

        return status;
    }
}
