using System.Globalization;
using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Harness.Runs.Chaos;

/// <summary>What it means for a run that faults had no effect.</summary>
internal static class FaultEffects
{
    private const int MaxReasons = 3;

    /// <summary>
    /// Why the run proves nothing: a fault without effect, or none that had one where none had to.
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

    /// <summary>Nothing is known of how a store recovers from a fault that could not be healed.</summary>
    public static IEnumerable<Cause> Unhealed(IReadOnlyList<FaultRecord> faults)
    {
        foreach (var record in faults.Where(record => record.State == FaultState.NotHealed))
        {
            var detail = string.Create(CultureInfo.InvariantCulture,
                $"fault {record.Fault.Id} ({record.Fault.Kind}) was not healed: {record.HealEvidence}");
            yield return new Cause(CauseKind.PartlyJudged, detail) { Fault = record.Fault.Id };
        }
    }

    public static string WhyNoEffect(FaultRecord record) =>
        record.Evidence.Length > 0 ? record.Evidence : "the run ended before the fault was due";

    /// <summary>
    /// What a reader must know of faults that could not be done and need not; null: nothing. Those whose turn
    /// did not come are none of them.
    /// </summary>
    public static string? Note(IReadOnlyList<FaultRecord> faults)
    {
        var without = faults.Where(record =>
            record.Fault.IfPossible && (record.State == FaultState.NotApplied || record.IsRefuted)).ToList();
        return without.Count == 0 ? null : string.Create(CultureInfo.InvariantCulture,
            $"of the optional faults, {without.Count} had no effect: ") + Reasons(without);
    }

    private static string Reasons(List<FaultRecord> faults)
    {
        var reasons = faults.Select(record => $"{record.Fault.Kind}: {WhyNoEffect(record)}")
            .Distinct(StringComparer.Ordinal).ToList();
        return string.Join("; ", reasons.Take(MaxReasons))
            + (reasons.Count > MaxReasons ? "; and others, see faults.csv" : "");
    }
}
