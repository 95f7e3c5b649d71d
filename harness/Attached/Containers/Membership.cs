using Testbed.Clients;
using Testbed.Operations;
using static Testbed.Harness.UsageException;

namespace Testbed.Harness.Attached.Containers;

/// <summary>Decides which containers belong to the store that the client uses. Any doubt is a usage error.</summary>
internal static class Membership
{
    public const string Primary = "primary";

    /// <param name="entries">The server that responded at each of the client's addresses.</param>
    /// <param name="areChosen">True if the user named each candidate, which settles what the servers leave open.</param>
    /// <param name="behind">The ids of the containers to which the platform says that the addresses lead.</param>
    public static List<Candidate> Of(
        List<Candidate> candidates, IReadOnlyDictionary<string, ServerDescription> entries, bool areChosen,
        IReadOnlyList<string>? behind = null)
    {
        if (candidates.Find(each => each.Failure is not null) is { } silent)
        {
            var remedy = silent.Failure!.Gap == Gap.Starting
                ? "repeat the command when it is ready, or leave it out with --containers"
                : "name the nodes with --containers NAME[:PORT],..., and use a login that they accept";
            throw new UsageException(
                $"cannot tell whether {silent.Node.Name} is a node, because it {ErrorPhrases.Printable(silent.Trouble!)}; {remedy}");
        }

        var reached = entries.SelectMany(entry => Behind(entry.Key, entry.Value, candidates)).Distinct().ToList();
        if (reached.Count == 0 && behind is not null && !entries.Values.Any(NamesItsServers))
        {
            reached = candidates.FindAll(each => behind.Contains(each.Node.Id));
        }

        if (reached.Count == 0)
        {
            var addresses = string.Join(", ", entries.Keys);
            ThrowIf(entries.Values.Any(NamesItsServers),
                $"the server at {addresses} runs in none of {Names(candidates)}; correct --nodes, --compose or --containers");
            ThrowIf(!areChosen, $"cannot tell which container responds at {addresses}; name the nodes with --containers");
            return candidates;
        }

        var groups = reached.Select(each => each.Group).OfType<string>().ToList();
        var rest = candidates.Except(reached).ToList();
        var doubtful = rest.FindAll(each => each.Group is null || groups.Count == 0);
        var foreign = rest.Except(doubtful).Where(each => !groups.Contains(each.Group!)).ToList();
        ThrowIf(areChosen && foreign.Count > 0,
            $"--containers: {Names(foreign)} and {Names(reached)} belong to different stores; name only the nodes of one");
        ThrowIf(!areChosen && doubtful.Count > 0,
            $"cannot tell whether {Names(doubtful)} and {Names(reached)} belong to one store; name the nodes with --containers");
        return [.. candidates.Except(foreign)];
    }

    /// <summary>Returns null if the members have no roles, or if all of them accept writes.</summary>
    public static string? RoleOf(Candidate member, List<Candidate> members)
    {
        if (member.Server.Writers == WriterLayout.All || !members.Exists(each => each.Leads))
        {
            return null;
        }

        return member.Leads ? Primary : "replica";
    }

    public static string Names(IEnumerable<Candidate> candidates) =>
        string.Join(", ", candidates.Select(each => each.Node.Name));

    private static bool NamesItsServers(ServerDescription entry) =>
        entry.Role.Is(NodeRole.Router) ? entry.Members.IsKnown : entry.Process.IsKnown;

    private static List<Candidate> Behind(string address, ServerDescription entry, List<Candidate> candidates)
    {
        if (entry.Role.Is(NodeRole.Router))
        {
            return Grouping.Behind(entry, candidates);
        }

        return candidates.FindAll(each =>
            entry.Process.IsKnown ? each.Server.Process.Is(entry.Process.Value) : each.Node.Address == address);
    }
}
