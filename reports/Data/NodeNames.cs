using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Names the nodes that ran in a user's containers. Other nodes keep names such as n1.</summary>
internal static class NodeNames
{
    public static NodeContainer? ContainerOf(RunData run, string node) =>
        run.Manifest.Containers?.FirstOrDefault(each => each.Node == node);

    /// <summary>Returns the service of a node's container, or else the node's own name.</summary>
    public static string Short(RunData run, string node) => ContainerOf(run, node)?.Service ?? node;

    /// <summary>Returns a name such as "n1 (db)".</summary>
    public static string Of(RunData run, string node) =>
        ContainerOf(run, node) is { } container ? $"{node} ({container.Service})" : node;

    /// <summary>Returns the target of a fault with the role that it had then, such as "n1 (db, primary)".</summary>
    public static string Of(RunData run, FaultRow fault)
    {
        if (ContainerOf(run, fault.Node) is not { } container)
        {
            return fault.Node;
        }

        return RoleAt(run, fault) is { } role ? $"{fault.Node} ({container.Service}, {role})" : Of(run, fault.Node);
    }

    /// <summary>Returns the faults with their targets named for a reader.</summary>
    public static IReadOnlyList<FaultRow> Faults(RunData run) =>
        [.. run.Faults.Select(fault => fault with { Node = Of(run, fault) })];

    /// <summary>Returns the role of a fault's container just before the fault, or null if it had none.</summary>
    public static string? RoleAt(RunData run, FaultRow fault)
    {
        string? first = ContainerOf(run, fault.Node)?.Role;

        // Until something has happened, the survey knows best: a writable replica claims to lead in every sample.
        if (first is null || !run.Faults.Any(other => other.AppliedNs < fault.AppliedNs))
        {
            return first;
        }

        NodeRow? last = run.Nodes
            .LastOrDefault(row => row.Node == fault.Node && row.TNs <= fault.AppliedNs && row.Role.Length > 0);
        return last?.Role switch
        {
            null => first,
            "leader" => "primary",
            _ => "replica",
        };
    }
}
