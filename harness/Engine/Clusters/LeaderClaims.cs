namespace Testbed.Harness.Clusters;

/// <summary>
/// Remembers in which order nodes began to claim the leadership. A deposed leader may go on claiming it for many
/// seconds, and where a store tells no term, only this order shows its successor.
/// </summary>
internal sealed class LeaderClaims
{
    private readonly Lock _lock = new();
    private readonly List<int> _newestFirst = [];

    /// <summary>Takes in what the nodes say now, and returns the leader; null when no node claims to be it.</summary>
    public int? Observe(IReadOnlyList<NodeStatus?> statuses)
    {
        lock (_lock)
        {
            // A silent node keeps its place, so that a leader that wakes from a pause does not look new.
            _newestFirst.RemoveAll(node => statuses[node] is { IsLeader: false });
            var claimants = Enumerable.Range(0, statuses.Count).Where(node => statuses[node] is { IsLeader: true });
            var newClaimants = claimants.Except(_newestFirst).ToList();
            _newestFirst.InsertRange(0, newClaimants);

            var place = NodeStatus.Leader([.. _newestFirst.Select(node => statuses[node])]);
            return place is null ? null : _newestFirst[place.Value];
        }
    }
}
