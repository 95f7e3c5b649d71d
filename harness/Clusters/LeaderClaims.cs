namespace Testbed.Harness.Clusters;

/// <summary>
/// Tracks the order in which nodes began to claim leadership. A deposed leader may keep claiming it for many seconds.
/// If the store reports no term, this order is the only way to identify the new leader.
/// </summary>
internal sealed class LeaderClaims
{
    private readonly Lock _lock = new();
    private readonly List<int> _newestFirst = [];

    /// <summary>Records the current statuses and returns the leader, or null if no node claims leadership.</summary>
    public int? Observe(IReadOnlyList<NodeStatus?> statuses)
    {
        lock (_lock)
        {
            // An unresponsive node keeps its position, so that an old leader does not look new after a pause.
            _newestFirst.RemoveAll(node => statuses[node] is { IsLeader: false });
            var claimants = Enumerable.Range(0, statuses.Count).Where(node => statuses[node] is { IsLeader: true });
            var newClaimants = claimants.Except(_newestFirst).ToList();
            _newestFirst.InsertRange(0, newClaimants);

            var place = NodeStatus.Leader([.. _newestFirst.Select(node => statuses[node])]);
            return place is null ? null : _newestFirst[place.Value];
        }
    }
}
