using System.Text.RegularExpressions;
using Testbed.Faults;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>Names nodes after a user's containers, and groups of nodes after their sites.</summary>
internal static partial class NodeNames
{
    public static NodeContainer? ContainerOf(RunData run, string node) =>
        run.Manifest.Containers?.FirstOrDefault(each => each.Node == node);

    /// <summary>Returns the name by which the user knows a node: its service, its address, or else its id.</summary>
    public static string Short(RunData run, string node) =>
        ContainerOf(run, node)?.Service ?? AddressOf(run, node) ?? node;

    /// <summary>Puts names in place of the ids in a message of a client or a check, which know only ids.</summary>
    public static string InText(RunData run, string text)
    {
        bool namesLookLikeIds = run.Manifest.Containers?.Any(each => Id().IsMatch(each.Service)) == true;
        return namesLookLikeIds ? text : Id().Replace(text, id => Short(run, id.Value));
    }

    /// <summary>Returns a name such as "n1 (db)".</summary>
    public static string Of(RunData run, string node) =>
        Short(run, node) is var name && name != node ? $"{node} ({name})" : node;

    /// <summary>Returns the target of a fault with the role that it had then, such as "n1 (db, primary)".</summary>
    public static string Of(RunData run, FaultRow fault)
    {
        if (ContainerOf(run, fault.Node) is not { } container)
        {
            return WithSites(run, FaultText.UsualSpelling(fault.Node));
        }

        return RoleAt(run, fault) is { } role ? $"{fault.Node} ({container.Service}, {role})" : Of(run, fault.Node);
    }

    /// <summary>Returns the target of a fault, with its site if it is one node, such as "n2 (site2)".</summary>
    public static string InChart(RunData run, FaultRow fault)
    {
        SiteMembers? site = run.Summary.Network?.Sites.FirstOrDefault(each => each.Members.Contains(fault.Node));
        return site is null || site.Name == fault.Node ? Of(run, fault) : $"{fault.Node} ({site.Name})";
    }

    /// <summary>Returns the faults with their targets named for a reader.</summary>
    /// <param name="isBrief">True to leave out the id of a node that has a name.</param>
    public static IReadOnlyList<FaultRow> Faults(RunData run, bool isBrief = false) =>
        [.. run.Faults.Select(fault => fault with { Node = isBrief ? Brief(run, fault) : Of(run, fault) })];

    private static string Brief(RunData run, FaultRow fault)
    {
        string name = Short(run, fault.Node);
        if (name == fault.Node)
        {
            return Of(run, fault);
        }

        return RoleAt(run, fault) is { } role ? $"{name} ({role})" : name;
    }

    /// <summary>Returns the address of one of several running servers. A single address may lead to any node.</summary>
    private static string? AddressOf(RunData run, string node)
    {
        string[] addresses = run.Manifest.Options.GetValueOrDefault("attach_to", "").Split(',');
        bool areKnown = run.Manifest is { Attached: not null, Containers: null, Nodes: > 1 }
            && addresses.Length == run.Manifest.Nodes;
        return addresses.Where((_, index) => areKnown && node == FormattableString.Invariant($"n{index}")).FirstOrDefault();
    }

    /// <summary>Names the two groups of a target after their sites, if both consist of whole sites.</summary>
    private static string WithSites(RunData run, string target)
    {
        if (run.Summary.Network is not { } network || !target.Contains('|', StringComparison.Ordinal))
        {
            return target;
        }

        string?[] sides = [.. target.Split('|').Select(side => SitesOf(side.Split(',')))];
        return sides.Contains(null) ? target : string.Join('|', sides);

        string? SitesOf(string[] members)
        {
            SiteMembers[] sites = [.. network.Sites.Where(site => site.Members.Any(members.Contains))];
            bool areWhole = sites.Sum(site => site.Members.Count) == members.Length;
            return areWhole ? string.Join(',', sites.Select(site => site.Name)) : null;
        }
    }

    /// <summary>Returns the role of a fault's container just before the fault, or null if it had none.</summary>
    public static string? RoleAt(RunData run, FaultRow fault)
    {
        string? first = ContainerOf(run, fault.Node)?.Role;

        // Until something has happened, the survey knows best: a replica may hide its source from the probes' user.
        if (first is null || !run.Faults.Any(other => other.AppliedNs < fault.AppliedNs))
        {
            return first;
        }

        RoleSpan? last = run.Roles().Of(fault.Node)
            .LastOrDefault(span => (span.Role == NodeRole.Primary || span.IsDenial)
                && span.FirstNs <= fault.AppliedNs);
        return last?.Role switch
        {
            null => first,
            NodeRole.Primary => "primary",
            _ => "replica",
        };
    }

    [GeneratedRegex(@"(?<![^\s(])n\d+(?=$|[\s,;)]|[.:](\s|$))")]
    private static partial Regex Id();
}
