using System.Numerics;

namespace Testbed.Faults;

/// <content>Targets that are no single node: the links between several are at fault.</content>
public readonly partial record struct FaultTarget
{
    /// <summary>Given in the place of a node's number where a fault is for several.</summary>
    public const int NoNode = -1;

    /// <summary>Follows a role, as in <c>leader|others</c>.</summary>
    internal const string AgainstOthers = "|others";

    private const int MaxNodes = 64;

    /// <summary>Bit by bit, the nodes of the one side.</summary>
    private ulong Side { get; init; }

    /// <summary>Those of the other side; 0: everybody else.</summary>
    private ulong OtherSide { get; init; }

    /// <summary>
    /// The fault is for the links between the node that the role names and all other nodes. Clients still reach
    /// that node, and any other fault may come to it meanwhile.
    /// </summary>
    public bool IsAgainstOthers { get; init; }

    public bool IsGroup => Kind >= TargetKind.Sides;

    /// <summary>The links between one node and all others of a cluster of so many.</summary>
    public static FaultTarget Apart(int node, int nodes) =>
        Between(1UL << node, (ulong.MaxValue >> (MaxNodes - nodes)) & ~(1UL << node));

    /// <summary>True when the links between two nodes of a cluster of so many are at fault.</summary>
    public bool AreApart(int one, int other, int nodes)
    {
        if (Kind == TargetKind.Ring)
        {
            var way = Math.Abs(one - other);
            return Math.Min(way, nodes - way) > 1;
        }

        return (Has(Side, one) && IsOpposite(other)) || (Has(Side, other) && IsOpposite(one));
    }

    /// <summary>True for a node of the first side.</summary>
    public bool IsOnSide(int node) => Has(Side, node);

    /// <summary>
    /// Nodes that a cluster of so many may have to do without while none of these links works: the smaller
    /// side; of a ring all that one node does not reach.
    /// </summary>
    public IReadOnlyList<int> Away(int nodes)
    {
        var (all, target) = (Enumerable.Range(0, nodes).ToList(), this);
        switch (Kind)
        {
            case TargetKind.Node:
                return [Index];
            case TargetKind.Sides:
                var (side, other) = (all.FindAll(target.IsOnSide), all.FindAll(target.IsOpposite));
                return side.Count <= other.Count ? side : other;
            case TargetKind.Ring:
                return all.FindAll(node => target.AreApart(0, node, nodes));
            default:
                return [];
        }
    }

    /// <summary>The same for a cluster of so many nodes: what was left open is drawn.</summary>
    public FaultTarget Drawn(int nodes, FaultRandom random)
    {
        var all = ulong.MaxValue >> (MaxNodes - nodes);
        switch (Kind)
        {
            case TargetKind.Sides:
                return Between(Side, OtherSide == 0 ? all & ~Side : OtherSide);
            case TargetKind.Halves:
                return Between(Draw(nodes / 2, all, random), 0).Drawn(nodes, random);
            case TargetKind.Bridge:
                var side = Draw((nodes - 1) / 2, all, random);
                return Between(side, all & ~side & ~Draw(1, all & ~side, random));
            default:
                return this;
        }
    }

    /// <summary>
    /// Reads <c>n0,n1|n2,n3</c>, <c>n0,n1</c> (apart from everybody else), halves, bridge or ring.
    /// </summary>
    internal static bool TryGroup(string text, out FaultTarget target)
    {
        target = text switch
        {
            "halves" => new FaultTarget(TargetKind.Halves, 0),
            "bridge" => new FaultTarget(TargetKind.Bridge, 0),
            "ring" => new FaultTarget(TargetKind.Ring, 0),
            _ => default,
        };
        var sides = text.Split('|');
        if (target.IsGroup || sides.Length > 2
            || (sides.Length == 1 && !text.Contains(',', StringComparison.Ordinal)))
        {
            return target.IsGroup;
        }

        var other = 0UL;
        if (!TrySide(sides[0], out var side)
            || (sides.Length == 2 && (!TrySide(sides[1], out other) || (side & other) != 0)))
        {
            return false;
        }

        target = Between(side, other);
        return true;
    }

    /// <summary>Why a kind of fault cannot be done to several nodes so; null: it can.</summary>
    internal string? Misfit(FaultKind kind, FaultLimits limits)
    {
        if (!IsGroup && !IsAgainstOthers)
        {
            return null;
        }

        if (kind.WordBetween is null)
        {
            return $"{kind} targets a single node; add a separate fault for each node";
        }

        if (IsAgainstOthers)
        {
            return limits.Nodes < 2 ? "no node is left on the other side" : null;
        }

        var last = BitOperations.Log2(Side | OtherSide | 1);
        if (last >= limits.Nodes)
        {
            return FormattableString.Invariant(
                $"there is no node {last}; the cluster has n0 to n{limits.Nodes - 1}");
        }

        // How many nodes a simulated cluster has is drawn later.
        var min = limits.IsSimulated ? 0
            : Kind switch { TargetKind.Halves => 2, TargetKind.Bridge => 3, TargetKind.Ring => 4, _ => 0 };
        return limits.Nodes < min ? FormattableString.Invariant($"{this} needs at least {min} nodes")
            : BitOperations.PopCount(Side) == limits.Nodes ? "no node is left on the other side"
            : null;
    }

    private static FaultTarget Between(ulong side, ulong otherSide) =>
        new(TargetKind.Sides, 0) { Side = side, OtherSide = otherSide };

    private static bool TrySide(string text, out ulong side)
    {
        side = 0;
        foreach (var word in text.Split(',', StringSplitOptions.TrimEntries))
        {
            if (!FaultText.TryTarget(word, out var node)
                || node is not { Kind: TargetKind.Node, Index: < MaxNodes })
            {
                return false;
            }

            side |= 1UL << node.Index;
        }

        return true;
    }

    /// <summary>So many of some nodes.</summary>
    private static ulong Draw(int count, ulong from, FaultRandom random)
    {
        var drawn = 0UL;
        for (; count > 0; count--)
        {
            var left = Numbers(from & ~drawn);
            drawn |= 1UL << left[random.Below(left.Count)];
        }

        return drawn;
    }

    private bool IsOpposite(int node) => OtherSide == 0 ? !Has(Side, node) : Has(OtherSide, node);

    private static bool Has(ulong side, int node) => ((side >> node) & 1) != 0;

    private static List<int> Numbers(ulong side) =>
        [.. Enumerable.Range(0, MaxNodes).Where(node => Has(side, node))];

    private static string Names(ulong side) =>
        string.Join(',', Numbers(side).Select(node => FormattableString.Invariant($"n{node}")));
}
