using Testbed.Operations;

namespace Testbed.Results;

/// <summary>How many answered reads found a value, and how many did not.</summary>
public sealed record CacheMetrics(long Hits, long Misses)
{
    /// <summary>Null: no read was answered.</summary>
    public double? HitRatio => Hits + Misses == 0 ? null : (double)Hits / (Hits + Misses);

    /// <summary>One for each fault of the measured time.</summary>
    public IReadOnlyList<CacheRecovery> Recoveries { get => field ?? []; init; }

    public static CacheMetrics Of(IEnumerable<OperationSummary> operations, string phase = PhaseNames.Measured)
    {
        var reads = operations.FirstOrDefault(each => each.Phase == phase && IsLookup(each.Operation));
        return new CacheMetrics(reads?.Ok ?? 0, reads?.NotFound ?? 0);
    }

    /// <summary>Whether the operations of this name hit or miss.</summary>
    public static bool IsLookup(string operation) => OperationNames.Find(operation) == OperationType.Read;
}

/// <summary>What a fault did to the hit ratio. All values are null where too few reads were answered to tell.</summary>
/// <param name="HitRatioBefore">Before the run's first fault.</param>
/// <param name="WarmAfterNs">From the start of the fault; 0: the cache stayed warm; null: it stayed cold.</param>
public sealed record CacheRecovery(int FaultId, double? HitRatioBefore, double? LowestHitRatio, long? WarmAfterNs);
