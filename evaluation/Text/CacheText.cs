using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>Describes a run's cache hit ratio and how faults affected it.</summary>
internal static class CacheText
{
    public static string Ratio(double? ratio) => Units.Percent(ratio is double known ? Math.Round(known, 3) : null);

    public static string Total(CacheMetrics cache) => cache.HitRatio is null
        ? "no reads completed"
        : $"hit ratio {Ratio(cache.HitRatio)}: {Hits(cache)}";

    public static string Hits(CacheMetrics cache) =>
        $"{Units.Count(cache.Hits)} of {Units.Count(cache.Hits + cache.Misses, "answered read")}";

    public static string Recovery(CacheRecovery recovery, IEnumerable<FaultRow> faults)
    {
        FaultRow? fault = faults.FirstOrDefault(each => each.Id == recovery.FaultId);
        string name = fault is null ? "a fault" : $"{fault.Kind} {fault.Node}".TrimEnd();
        string ratios = $"hit ratio {Ratio(recovery.HitRatioBefore)} before, {Ratio(recovery.LowestHitRatio)} at its lowest";
        return recovery switch
        {
            { LowestHitRatio: null } => $"too few reads or hits around {name} to tell whether the cache went cold",
            { WarmAfterNs: null } => $"NOT warm again after {name} ({ratios})",
            { WarmAfterNs: 0 } => $"stayed warm after {name} ({ratios})",
            _ => $"warm again {Units.Nanos(recovery.WarmAfterNs)} after {name} ({ratios})",
        };
    }
}
