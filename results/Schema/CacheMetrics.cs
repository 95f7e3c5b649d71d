using Testbed.Operations;

namespace Testbed.Results;

/// <summary>The number of completed reads that found a value (hits) and that did not (misses).</summary>
public sealed record CacheMetrics(long Hits, long Misses)
{
    /// <summary>The fraction of reads that were hits, or null if no read completed.</summary>
    public double? HitRatio => Hits + Misses == 0 ? null : (double)Hits / (Hits + Misses);

    /// <summary>The hit ratio's recovery after each fault that began during the measurement phase.</summary>
    public IReadOnlyList<CacheRecovery> Recoveries { get => field ?? []; init; }

    public static CacheMetrics Of(IEnumerable<OperationSummary> operations, string phase = PhaseNames.Measured)
    {
        var reads = operations.FirstOrDefault(each => each.Phase == phase && IsLookup(each.Operation));
        return new CacheMetrics(reads?.Ok ?? 0, reads?.NotFound ?? 0);
    }

    /// <summary>Returns true if operations with this name count as cache hits or misses.</summary>
    public static bool IsLookup(string operation) => OperationNames.Find(operation) == OperationType.Read;
}

/// <summary>The effect of a fault on the hit ratio. The measurements are null if too few reads completed.</summary>
/// <param name="HitRatioBefore">The hit ratio before the run's first fault.</param>
/// <param name="WarmAfterNs">The time from the start of the fault until the cache was warm again. Zero if it stayed
/// warm, and null if it stayed cold.</param>
public sealed record CacheRecovery(int FaultId, double? HitRatioBefore, double? LowestHitRatio, long? WarmAfterNs);
