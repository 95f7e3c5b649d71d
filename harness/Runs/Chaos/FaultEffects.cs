using System.Globalization;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Harness.Runs.Chaos;

/// <summary>
/// Reports faults that had no effect or were not healed, either as reasons for the verdict or as informational
/// messages.
/// </summary>
internal static class FaultEffects
{
    private const int MaxReasons = 3;

    /// <summary>A shorter delay or pause does not explain why a fault deviated from its schedule.</summary>
    private const long NotableNanos = 50_000_000;

    /// <summary>
    /// Returns a cause for each required fault that had no effect, and one more if there were optional faults and no
    /// fault took effect at all. Such a run proves nothing.
    /// </summary>
    public static IEnumerable<Cause> Missing(IReadOnlyList<FaultRecord> faults)
    {
        foreach (var record in faults.Where(record => !record.TookEffect && !record.Fault.IfPossible))
        {
            var detail = string.Create(CultureInfo.InvariantCulture,
                $"fault {record.Fault.Id} ({record.Fault.Kind}) had no effect: {WhyNoEffect(record)}");
            yield return new Cause(CauseKind.FaultHadNoEffect, detail) { Fault = record.Fault.Id };
        }

        var possible = faults.Where(record => record.Fault.IfPossible).ToList();
        if (possible.Count > 0 && !faults.Any(record => record.TookEffect))
        {
            yield return new Cause(CauseKind.FaultHadNoEffect, "no fault had an effect: " + Reasons(possible));
        }
    }

    /// <summary>
    /// Returns a cause for each required fault of the measurement that began after its last operation had ended.
    /// </summary>
    public static IEnumerable<Cause> Unmet(IReadOnlyList<FaultRecord> faults, long lastMeasuredEndNanos)
    {
        var required = faults.Where(
            record => record is { TookEffect: true, Fault: { Phase: FaultPhase.Measured, IfPossible: false } });
        foreach (var record in required.Where(record => record.AppliedNanos > lastMeasuredEndNanos))
        {
            var detail = string.Create(CultureInfo.InvariantCulture,
                $"fault {record.Fault.Id} ({record.Fault.Kind}) began after the last measured operation; ")
                + (WhyLate(record) ?? "raise --rate or --duration");
            yield return new Cause(CauseKind.FaultHadNoEffect, detail) { Fault = record.Fault.Id };
        }
    }

    /// <summary>
    /// Returns a cause for each fault that could not be healed, since recovery from it was not tested.
    /// </summary>
    public static IEnumerable<Cause> Unhealed(IReadOnlyList<FaultRecord> faults)
    {
        foreach (var record in faults.Where(record => record.State == FaultState.NotHealed))
        {
            var detail = string.Create(CultureInfo.InvariantCulture,
                $"fault {record.Fault.Id} ({record.Fault.Kind}) was not healed: {record.HealEvidence}");
            yield return new Cause(CauseKind.PartlyJudged, detail) { Fault = record.Fault.Id };
        }
    }

    /// <summary>Returns a cause for each fault during which the harness's relay hid the store from the load.</summary>
    public static IEnumerable<Cause> Unobserved(
        IReadOnlyList<FaultRecord> faults, IReadOnlyList<Failover> failovers, IReadOnlyList<BlindPeriod> blind)
    {
        foreach (var record in faults.Where(record => record.TookEffect))
        {
            var rejoined = failovers.FirstOrDefault(each => each.FaultId == record.Fault.Id)?.RejoinedNs;
            var own = Incidents.BlindDuring(record.AppliedNanos!.Value, record.HealedNanos, rejoined, blind);
            if (own.Sum(period => period.Length) is > 0 and var hidden)
            {
                var detail = string.Create(CultureInfo.InvariantCulture,
                    $"the downtime at fault {record.Fault.Id} is uncertain, since a pause of the relay hid the store for {Units.Nanos(hidden)}");
                yield return new Cause(CauseKind.PartlyJudged, detail) { Fault = record.Fault.Id };
            }
        }
    }

    /// <summary>
    /// Returns how far the actual timing of a measurement-phase fault deviated from its schedule. Returns null if the
    /// fault ran on schedule.
    /// </summary>
    public static PlanDeviation? Deviation(
        FaultRecord? record, ClusterKind cluster, IReadOnlyList<Period>? proxyPauses = null)
    {
        // Skip resource-exhaustion faults, whose timing depends on how fast the store consumes memory or disk space.
        if (record is not { AppliedNanos: { } applied, Fault: { Phase: FaultPhase.Measured, Kind.RunsOut: false } })
        {
            return null;
        }

        // Ignore the planned heal time where the harness cannot control it. A shutdown or action takes as long as the
        // store needs, and a power failure lasts at least as long as the period in which it drops writes.
        var kind = record.Fault.Kind;
        var isSlowStop = (kind == FaultKinds.Stop || kind == FaultKinds.PowerOff)
            && record.ObservedNanos >= record.HealRequestedNanos;
        var plannedUntil = kind.EndsAtOnce || kind.IsAction || isSlowStop ? null : record.PlannedHealNanos;

        // Only delays caused by the harness count as deviations. Removing a proxy rule or resuming a process is the
        // harness's work, whereas a restart, or any heal on an attached cluster, includes waiting for the store.
        var isLiftedAtOnce = cluster != ClusterKind.Attach && (kind.NeedsLinkProxy || kind == FaultKinds.Pause);
        var lifted = isLiftedAtOnce ? record.HealedNanos : null;
        var until = lifted ?? record.HealRequestedNanos;
        if (PlanDeviation.Find(record.RequestedNanos, plannedUntil, applied, until) is not { } deviation)
        {
            return null;
        }

        return deviation with { Because = Because(record, deviation, proxyPauses ?? []) };
    }

    public static string WhyNoEffect(FaultRecord record) =>
        record.Evidence.Length > 0 ? record.Evidence : "the run ended before the fault was due";

    /// <summary>
    /// Returns a message that lists the optional faults that had no effect, or null if there were none. Faults whose
    /// scheduled time was never reached are not counted.
    /// </summary>
    public static string? Note(IReadOnlyList<FaultRecord> faults)
    {
        var without = faults.Where(record =>
            record.Fault.IfPossible && (record.State == FaultState.NotApplied || record.IsRefuted)).ToList();
        return without.Count == 0 ? null : string.Create(CultureInfo.InvariantCulture,
            $"of the optional faults, {without.Count} had no effect: ") + Reasons(without);
    }

    /// <summary>Names the causes of a deviation. A late start can shorten a fault, but never prolongs it.</summary>
    private static string? Because(FaultRecord record, PlanDeviation deviation, IReadOnlyList<Period> proxyPauses)
    {
        var delay = record.AppliedNanos!.Value - record.RequestedNanos;
        var excess = deviation.IsLonger ? deviation.ActualForNs!.Value - deviation.PlannedForNs!.Value : 0;
        var during = new Period(record.RequestedNanos, record.AppliedNanos.Value + (deviation.ActualForNs ?? 0));
        var notable = Math.Max(NotableNanos, Math.Max(delay, excess) / 2);
        var pause = proxyPauses.Where(each => each.Within(during).Length >= notable).Max(each => (long?)each.Length);
        List<string> reasons = [];
        if (pause is not null)
        {
            reasons.Add($"the link proxy paused for {Units.Nanos(pause)}");
        }
        else if (deviation.IsLonger)
        {
            reasons.Add("confirming and lifting it was slow");
        }

        if (delay > excess && WhyLate(record) is { } late)
        {
            reasons.Add(late);
        }

        return reasons.Count == 0 ? null : string.Join(" and ", reasons);
    }

    private static string? WhyLate(FaultRecord record) =>
        record.AppliedNanos - record.RequestedNanos >= NotableNanos ? record.WhyLate : null;

    private static string Reasons(List<FaultRecord> faults)
    {
        var reasons = faults.Select(record => $"{record.Fault.Kind}: {WhyNoEffect(record)}")
            .Distinct(StringComparer.Ordinal).ToList();
        return string.Join("; ", reasons.Take(MaxReasons))
            + (reasons.Count > MaxReasons ? "; and others, see faults.csv" : "");
    }
}
