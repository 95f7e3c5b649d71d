using Testbed.Clients;
using Testbed.Harness.Stores.External;
using static Testbed.Harness.UsageException;

namespace Testbed.Harness.Attached.Containers;

/// <summary>A container that may be a node, with the response of its server.</summary>
/// <param name="Failure">The reason why the server is not ready for the client, or null if it is.</param>
internal sealed record Candidate(FoundNode Node, ServerIdentity Identity, bool Leads, string? Failure = null)
{
    /// <summary>The id of the container that the server replicates, if its group does not show that.</summary>
    public string? SourceId { get; init; }

    /// <summary>True if the server has a source, and accepts writes of clients all the same.</summary>
    public bool AcceptsWrites { get; init; }

    /// <summary>True for a replica that was not made read-only.</summary>
    public bool IsWritableReplica { get; init; }
}

/// <summary>Decides which containers belong to the store that the client uses. Any doubt is a usage error.</summary>
internal static class Membership
{
    public const string Primary = "primary";

    /// <param name="entries">The server that responded at each of the client's addresses.</param>
    /// <param name="areChosen">True if the user named each candidate, which settles what the servers leave open.</param>
    public static List<Candidate> Of(
        List<Candidate> candidates, IReadOnlyDictionary<string, ServerIdentity> entries, bool areChosen)
    {
        if (candidates.Find(each => each.Failure is not null) is { } silent)
        {
            throw new UsageException(
                $"cannot tell whether {silent.Node.Name} is a node, because its port {silent.Node.Port} fails the probe ({silent.Failure}); "
                + "name the nodes with --containers NAME[:PORT],..., and use a login that they accept");
        }

        var reached = candidates.FindAll(each => entries.Any(entry => IsBehind(each, entry.Key, entry.Value)));
        if (reached.Count == 0)
        {
            var addresses = string.Join(", ", entries.Keys);
            ThrowIf(entries.Values.Any(entry => entry.Self is not null),
                $"the server at {addresses} runs in none of {Names(candidates)}; correct --nodes, --compose or --containers");
            ThrowIf(!areChosen, $"cannot tell which container responds at {addresses}; name the nodes with --containers");
            return candidates;
        }

        var groups = reached.Select(each => each.Identity.Group).OfType<string>().ToList();
        var rest = candidates.Except(reached).ToList();
        var doubtful = rest.FindAll(each => each.Identity.Group is null || groups.Count == 0);
        var foreign = rest.Except(doubtful).Where(each => !groups.Contains(each.Identity.Group!)).ToList();
        ThrowIf(areChosen && foreign.Count > 0,
            $"--containers: {Names(foreign)} and {Names(reached)} belong to different stores; name only the nodes of one");
        ThrowIf(!areChosen && doubtful.Count > 0,
            $"cannot tell whether {Names(doubtful)} and {Names(reached)} belong to one store; name the nodes with --containers");
        return [.. candidates.Except(foreign)];
    }

    /// <summary>Gives a source and its replicas a common group. Even a writable replica does not lead.</summary>
    public static List<Candidate> WithReplicas(List<Candidate> candidates)
    {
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
            var isReplica = root != each;
            return each with
            {
                Identity = each.Identity with { Group = root.Identity.Group ?? "replicas of " + root.Node.Id },
                Leads = each.Leads && !isReplica,
                IsWritableReplica = each.AcceptsWrites && isReplica,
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

    /// <summary>Returns null if the members have no roles, or if all of them accept writes.</summary>
    public static string? RoleOf(Candidate member, List<Candidate> members)
    {
        if (member.Identity.Writers == WriterLayout.All || !members.Exists(each => each.Leads))
        {
            return null;
        }

        return member.Leads ? Primary : "replica";
    }

    public static string Names(IEnumerable<Candidate> candidates) =>
        string.Join(", ", candidates.Select(each => each.Node.Name));

    private static bool IsBehind(Candidate candidate, string address, ServerIdentity entry) =>
        entry.Self is null ? candidate.Node.Address == address : candidate.Identity.Self == entry.Self;
}
