using Testbed.Operations;

namespace Testbed.Results;

/// <summary>Judges the state in which a run leaves a store.</summary>
public static class FinalStates
{
    /// <param name="before">The sample of each node before the run.</param>
    /// <param name="last">The sample that has just been added to the timeline.</param>
    public static FinalState Of(
        RoleTimeline roles, RoleRules rules, IReadOnlyList<NodeRow> before, IReadOnlyList<NodeRow> last)
    {
        // At an address, a refused probe may as well be a full server or a proxy's failure.
        var down = last.Where(row => rules.SeesNodes && row.State is (NodeRow.Down or "paused"))
            .Select(row => row.Node).ToList();
        var answered = before.Where(row => row.IsUp).Select(row => row.Node);
        var silent = last.Where(row => !row.IsUp).Select(row => row.Node).Intersect(answered).Except(down).ToList();
        var primaries = roles.ClaimantsAt(long.MaxValue);
        return new FinalState(LeadershipOf(roles, rules, primaries, down), primaries, down, silent)
        {
            Detached = primaries.Count == 0 ? [] : [.. roles.Nodes.Where(roles.IsDetached)],
        };
    }

    private static Leadership LeadershipOf(
        RoleTimeline roles, RoleRules rules, IReadOnlyList<string> primaries, List<string> down)
    {
        if (primaries.Count == roles.UsualPrimaries)
        {
            return Leadership.Normal;
        }

        if (!rules.HasOnePrimary || roles.UsualPrimaries > 1 || !roles.HasPrimary)
        {
            return Leadership.Unknown;
        }

        if (primaries.Count > 1)
        {
            var areServers = rules.SeesNodes || primaries.All(node => roles.Of(node)[^1].Identity.Length > 0);
            return areServers ? Leadership.TooManyPrimaries : Leadership.Unknown;
        }

        var doAllDeny = roles.Nodes.Except(down)
            .All(node => roles.Of(node)[^1] is { IsDenial: true } or { Role: NodeRole.Arbiter });
        return doAllDeny && rules.KnowsAllMembers ? Leadership.NoPrimary : Leadership.Unknown;
    }
}
