using Testbed.Faults;

namespace Testbed.Injectors;

/// <summary>Which faults the nodes are under, or about to be. From any thread.</summary>
internal sealed class NodeClaims(ulong seed)
{
    private readonly FaultRandom _random = new(seed);
    private readonly Lock _lock = new();
    private readonly Dictionary<int, Claim> _byFault = [];

    /// <summary>
    /// Claims a node that is under no fault or, if there is none, under faults that go with this one. Null: none is.
    /// </summary>
    public int? Take(IReadOnlyList<int> candidates, PlannedFault fault)
    {
        lock (_lock)
        {
            var free = candidates.Where(node => !ClaimsOn(node).Any()).ToList();
            if (free.Count == 0)
            {
                free = [.. candidates.Where(node => ClaimsOn(node).All(claim => Allows(claim, fault)))];
            }

            if (free.Count == 0)
            {
                return null;
            }

            var taken = free[_random.Below(free.Count)];
            if (fault.OccupiesNode)
            {
                _byFault[fault.Id] = new Claim(taken, fault.Kind);
            }

            return taken;
        }
    }

    public void BeginHealing(PlannedFault fault)
    {
        lock (_lock)
        {
            if (_byFault.TryGetValue(fault.Id, out var claim))
            {
                _byFault[fault.Id] = claim with { IsHealing = true };
            }
        }
    }

    public void Free(PlannedFault fault)
    {
        lock (_lock)
        {
            _byFault.Remove(fault.Id);
        }
    }

    private static bool Allows(Claim claim, PlannedFault fault)
    {
        // Only an event shows that the process of a node that is being healed is there again.
        var isStarting = claim.IsHealing && fault.Target.Kind == TargetKind.Same;
        return !fault.OccupiesNode || FaultPairs.GoTogether(claim.Kind, fault.Kind)
            || (isStarting && FaultPairs.InterruptsStart(claim.Kind, fault.Kind));
    }

    private IEnumerable<Claim> ClaimsOn(int node) => _byFault.Values.Where(claim => claim.Node == node);

    private sealed record Claim(int Node, FaultKind Kind, bool IsHealing = false);
}
