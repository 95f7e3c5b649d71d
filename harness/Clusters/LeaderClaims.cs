using Testbed.Results;

namespace Testbed.Harness.Clusters;

/// <summary>
/// Finds the primary in successive polls of all nodes, by the rule of <see cref="RoleTimeline"/>. The number of the
/// poll serves as the time, since only the order of the claims matters. It is thread-safe.
/// </summary>
internal sealed class LeaderClaims
{
    private readonly Lock _lock = new();
    private readonly RoleLog _log = new();
    private long _polls;

    /// <summary>Records the current statuses and returns the primary, or null if no node claims to be one.</summary>
    public int? Observe(IReadOnlyList<NodeStatus?> statuses)
    {
        var names = statuses.Select((_, node) => FormattableString.Invariant($"n{node}")).ToList();
        lock (_lock)
        {
            var poll = ++_polls;
            foreach (var (name, status) in names.Zip(statuses))
            {
                var role = NodeStatus.Row(name, "unknown", default, status).SeenRole;
                _log.Add(new RoleSpan(name, role, poll, poll) { Term = status?.Term }, poll);
            }

            return _log.Timeline.ServingPrimaryAt(poll) is { } primary ? names.IndexOf(primary) : null;
        }
    }
}
