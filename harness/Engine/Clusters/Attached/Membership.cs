using Testbed.Harness.Systems.External;
using static Testbed.Harness.UsageException;

namespace Testbed.Harness.Clusters;

/// <summary>A container that may be a node, with the response of its server.</summary>
/// <param name="Failure">The reason why the server is not ready for the client, or null if it is.</param>
internal sealed record Candidate(FoundNode Node, ServerIdentity Identity, bool Leads, string? Failure = null);

/// <summary>Decides which containers belong to the store that the client uses. Any doubt is a usage error.</summary>
internal static class Membership
{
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

    public static string Names(IEnumerable<Candidate> candidates) =>
        string.Join(", ", candidates.Select(each => each.Node.Name));

    private static bool IsBehind(Candidate candidate, string address, ServerIdentity entry) =>
        entry.Self is null ? candidate.Node.Address == address : candidate.Identity.Self == entry.Self;
}
