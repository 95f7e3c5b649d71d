using Testbed.Operations;

namespace Testbed.Results;

/// <summary>The counts of hits and completed reads among the reads scheduled in an interval.</summary>
public readonly record struct HitSample(long FromNs, long UntilNs, long Hits, long Reads)
{
    public double Ratio => (double)Hits / Reads;

    internal HitSample Join(HitSample next) =>
        Reads == 0 ? next : new HitSample(FromNs, next.UntilNs, Hits + next.Hits, Reads + next.Reads);
}

/// <summary>
/// Computes a run's hit ratio over time, and how long a cache takes to warm up after a fault. Consecutive windows are
/// grouped into samples of at least 500 reads. A sample is cold if its hit ratio is below 95 % of the ratio before the
/// first fault and a two-proportion z-test finds the drop significant. The first warm sample after the last cold one
/// marks the recovery.
/// </summary>
public sealed class HitRatios
{
    /// <summary>The sample size. It limits the standard error of a hit ratio to about two percentage points.</summary>
    public const int SampleReads = 500;

    /// <summary>A cache counts as warm once it reaches this fraction of its hit ratio before the first fault.</summary>
    private const double WarmShare = 0.95;

    /// <summary>
    /// The number of standard errors by which the hit ratio must drop to be significant. The threshold is high because
    /// some of the many samples will be low by chance.
    /// </summary>
    private const double StandardErrors = 4;

    private const long BaselineNanos = 5_000_000_000;

    private readonly List<HitSample> _windows;
    private readonly List<long> _starts;

    public HitRatios(IEnumerable<WindowRow> rows)
    {
        _windows =
        [
            .. from row in rows
               where PhaseNames.IsShown(row.Phase) && CacheMetrics.IsLookup(row.Operation)
               where OutcomeNames.IsAnswer(row.Outcome)
               group row by row.TNs into window
               orderby window.Key
               let hits = window.Where(row => OutcomeNames.Find(row.Outcome) == Outcome.Ok).Sum(row => row.Count)
               select new HitSample(window.Key, window.Key + WindowRow.LengthNanos, hits, window.Sum(row => row.Count)),
        ];
        _starts = _windows.ConvertAll(window => window.FromNs);
    }

    /// <summary>The 100 ms windows that contain completed reads, in chronological order.</summary>
    public IReadOnlyList<HitSample> Windows => _windows;

    /// <summary>Computes the cache's recovery for each fault that began during the measurement phase.</summary>
    public List<CacheRecovery> Recoveries(IEnumerable<FaultRow> faults, long measuredFromNs, long measuredUntilNs)
    {
        var measured = faults.Where(fault => fault.AppliedNs >= measuredFromNs && fault.AppliedNs < measuredUntilNs)
            .OrderBy(fault => fault.AppliedNs).ToList();
        if (measured is not [{ AppliedNs: { } first }, ..])
        {
            return [];
        }

        var before = Between(first - BaselineNanos, first).Aggregate(default(HitSample), (sum, next) => sum.Join(next));
        return measured.ConvertAll(fault =>
        {
            // The effects of overlapping faults cannot be separated, so the interval extends to the first fault that
            // was applied after this one healed.
            var next = measured.Find(other => other.AppliedNs > fault.HealedNs);
            return Recovery(fault.Id, fault.AppliedNs!.Value, next?.AppliedNs ?? measuredUntilNs, before);
        });
    }

    private static bool IsWarm(HitSample sample, HitSample before) => sample.Ratio >= WarmShare * before.Ratio;

    private static bool MayBeChance(HitSample sample, HitSample before)
    {
        var pooled = before.Join(sample).Ratio;
        var error = Math.Sqrt(pooled * (1 - pooled) * ((1.0 / sample.Reads) + (1.0 / before.Reads)));
        return before.Ratio - sample.Ratio <= StandardErrors * error;
    }

    private CacheRecovery Recovery(int faultId, long fromNs, long untilNs, HitSample before)
    {
        var samples = Samples(fromNs, untilNs).ToList();
        if (before.Reads < SampleReads || before.Hits == 0 || samples.Count == 0)
        {
            return new CacheRecovery(faultId, null, null, null);
        }

        var recovery = new CacheRecovery(faultId, before.Ratio, samples.Min(sample => sample.Ratio), WarmAfterNs: 0);

        // Use the last cold sample, because the hit ratio can drop both at a failover and when an empty node rejoins.
        var lastCold = samples.FindLastIndex(sample => !IsWarm(sample, before) && !MayBeChance(sample, before));
        if (lastCold < 0)
        {
            return recovery;
        }

        var warm = samples.FindIndex(lastCold, sample => IsWarm(sample, before));
        return recovery with { WarmAfterNs = warm < 0 ? null : samples[warm].UntilNs - fromNs };
    }

    private IEnumerable<HitSample> Samples(long fromNs, long untilNs)
    {
        var sample = default(HitSample);
        foreach (var window in Between(fromNs, untilNs))
        {
            sample = sample.Join(window);
            if (sample.Reads >= SampleReads)
            {
                yield return sample;
                sample = default;
            }
        }
    }

    private IEnumerable<HitSample> Between(long fromNs, long untilNs)
    {
        var found = _starts.BinarySearch(fromNs);
        return _windows.Skip(found < 0 ? ~found : found).TakeWhile(window => window.UntilNs <= untilNs);
    }
}
