using Testbed.Clients;
using Testbed.Operations;

namespace Testbed.Harness.Attached.Containers;

/// <summary>Finds out which servers belong together where they report no common cluster.</summary>
internal static class Grouping
{
    /// <summary>Gives a source and its replicas a common group. A writable replica leads only in a circle.</summary>
    public static List<Candidate> WithReplicas(List<Candidate> candidates)
    {
        candidates = WithCountedSources(candidates);
        return candidates.ConvertAll(each =>
        {
            var chain = SourcesOf(each);
            if (chain.Count == 1 && !candidates.Exists(other => other.SourceId == each.Node.Id))
            {
                return each;
            }

            // Servers that replicate each other in a circle are all sources. The first of them stands for the circle.
            var circle = chain.SkipWhile(one => one.Node.Id != chain[^1].SourceId).DefaultIfEmpty(chain[^1]);
            var root = circle.MinBy(one => one.Node.Name, StringComparer.Ordinal)!;
            var isReplica = root.Node.Id != each.Node.Id;
            var roleInChain = each.Server.Observation.Among(chain.ConvertAll(one => one.Server.Observation)).Role;
            var leadsCircle = each.Server.Link is not null && roleInChain == NodeRole.Primary;
            var isOnlyWriter = leadsCircle && root.Server.Primaries.Count == 0;
            return each with
            {
                Group = root.Group ?? "replicas of " + root.Node.Id,
                Leads = leadsCircle || (each.Leads && !isReplica),
                IsWritableReplica = each.Server.Primaries.Count > 0 && isReplica && !isOnlyWriter,
            };
        });

        List<Candidate> SourcesOf(Candidate first)
        {
            List<Candidate> chain = [first];
            while (candidates.Find(each => each.Node.Id == chain[^1].SourceId) is { } next && !chain.Contains(next))
            {
                chain.Add(next);
            }

            return chain;
        }
    }

    /// <summary>Marks the servers that belong to a store, but hold none of its data.</summary>
    /// <param name="isManaged">Returns true if a server's container runs a manager that may have a witness.</param>
    public static List<Candidate> WithAssistants(List<Candidate> candidates, Predicate<Candidate> isManaged)
    {
        // repmgr records a witness in a database that the login may not read. But a witness is also the only kind of
        // node that is created empty, so it shares its cluster id with no other server.
        var managed = candidates.FindAll(isManaged).Where(each => each.Group is not null).ToLookup(each => each.Group);
        var replicated = managed.Where(group => group.Count() > 1).Select(group => group.Key).ToList();
        return candidates.ConvertAll(each =>
        {
            var isAlone = each is { Leads: true, Server.Members.Value: [] } && managed[each.Group].Count() == 1;
            if (isAlone && replicated is [var witnessed])
            {
                return each with { AssistedGroup = witnessed };
            }

            var hasStore = candidates.Exists(other => other.Group == each.Group && !other.Server.LacksStorage);
            return each.Server.LacksStorage && hasStore ? each with { AssistedGroup = each.Group } : each;
        });
    }

    /// <summary>Returns the servers of a router's shards, including hidden members, which it does not list.</summary>
    public static List<Candidate> Behind(ServerDescription router, List<Candidate> candidates)
    {
        var listed = router.Members.Value ?? [];
        var groups = candidates.Where(each => listed.Contains(each.Server.Identity.Value)).Select(each => each.Group);
        return candidates.FindAll(each => each.Group is not null && groups.Contains(each.Group));
    }

    /// <summary>Returns true if the members report that they know no server but each other.</summary>
    public static bool IsComplete(IReadOnlyCollection<Candidate> members) =>
        members.Max(each => each.Server.Members.Value?.Length) < members.Count;

    /// <summary>
    /// Replicas may not be allowed to name their source. They follow the only primary if that counts enough replicas.
    /// </summary>
    private static List<Candidate> WithCountedSources(List<Candidate> candidates)
    {
        if (candidates.FindAll(each => each is { Leads: true, SourceId: null }) is not [var primary])
        {
            return candidates;
        }

        var orphans = candidates.FindAll(each =>
            each is { Group: null, SourceId: null, Failure: null } && each.Server.Role.Is(NodeRole.Replica));
        var known = candidates.Count(each => each.Node.Id != primary.Node.Id
            && (each.SourceId == primary.Node.Id || (each.Group is not null && each.Group == primary.Group)));
        if (!(primary.Server.Members.Value?.Length >= known + orphans.Count))
        {
            return candidates;
        }

        return candidates.ConvertAll(each => orphans.Contains(each) ? each with { SourceId = primary.Node.Id } : each);
    }
}
