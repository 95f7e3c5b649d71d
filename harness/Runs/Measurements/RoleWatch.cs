using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Stores;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>
/// Collects the results of a run's probes in the <see cref="RoleTimeline"/> that its faults, waits and reports all
/// read. It is thread-safe.
/// </summary>
internal sealed class RoleWatch(ICluster cluster, RunClock clock)
{
    private readonly RoleLog _log = new();
    private readonly Lock _lock = new();

    /// <summary>Each node's last answer that named a role with data.</summary>
    private readonly RoleObservation?[] _answers = new RoleObservation?[cluster.Count];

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

    /// <summary>Adds the result of a probe that has just ended.</summary>
    public void Add(int node, RoleObservation seen, long askedNanos)
    {
        lock (_lock)
        {
            if (seen.Role is NodeRole.Primary or NodeRole.Replica or NodeRole.Fenced)
            {
                _answers[node] = seen;
            }

            var now = clock.NowNanos;
            var span = new RoleSpan(LinkPlan.NodeName(node), seen.Among(_answers).Role, now, now)
            {
                Term = seen.Term, Identity = seen.Identity,
            };
            _log.Add(span, askedNanos);
        }
    }

    /// <inheritdoc cref="RoleTimeline.Claims"/>
    public bool Claims(int node) => Timeline.Claims(LinkPlan.NodeName(node));

    /// <summary>Asks all nodes, and returns the timeline's primary if it has answered. Otherwise null.</summary>
    public async Task<int?> PrimaryAsync(CancellationToken cancel)
    {
        var statuses = await AskAsync(Enumerable.Range(0, cluster.Count), cluster.QuickStatusAsync, cancel);
        var answering = statuses.Select((status, node) => status is null ? null : LinkPlan.NodeName(node)).ToList();
        var roles = Timeline;
        var primary = roles.PrimariesAt(long.MaxValue).Where(roles.Claims).FirstOrDefault(answering.Contains);
        return primary is null ? null : answering.IndexOf(primary);
    }

    /// <summary>Returns the statuses of these nodes and records their roles, without waiting for a sample.</summary>
    public Task<NodeStatus?[]> AskAsync(
        IEnumerable<int> nodes, Func<int, CancellationToken, Task<NodeStatus?>> ask, CancellationToken cancel) =>
        Task.WhenAll(nodes.Select(async node =>
        {
            var askedNanos = clock.NowNanos;
            var status = await ask(node, cancel);

            // Only a sample can say why a node does not answer.
            if (status is not null)
            {
                Add(node, status.Seen, askedNanos);
            }

            return status;
        }));
}
