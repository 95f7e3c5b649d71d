using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>
/// Adds a run's phases, faults and key names to its history, so that counterexamples can refer to them.
/// </summary>
internal static class RunHistory
{
    /// <param name="keys">The format of the keys in the store, or null if unknown.</param>
    public static History InRun(
        this History history, KeyFormat? keys, IReadOnlyList<PhaseSpan> phases, IReadOnlyList<FaultRow> faults,
        IReadOnlyList<Outage>? outages = null)
    {
        history.Texts.Outages = [.. (outages ?? []).Select(outage => (outage.StartNs, outage.EndNs))];
        history.Texts.OriginNanos = phases.FirstOrDefault(phase => !PhaseNames.IsBefore(phase.Name))?.StartNs ?? 0;
        history.Texts.StoredKey = keys is null ? null : keys.Text;
        history.Texts.Faults =
        [
            .. faults.Where(fault => fault.AppliedNs is not null).OrderBy(fault => fault.AppliedNs).Select(fault =>
                ($"{fault.Kind} {fault.Node}".TrimEnd(), fault.AppliedNs!.Value, fault.HealedNs ?? long.MaxValue)),
        ];
        return history with { Phases = phases };
    }

    /// <summary>Sets <see cref="ScanHistory.ClockErrorNanos"/> if the history has scans.</summary>
    public static History WithClockError(this History history, long? nanos) =>
        history.Scans is { } scans ? history with { Scans = scans with { ClockErrorNanos = nanos } } : history;

    /// <summary>Adds the phases, faults and key names from the files of a finished run.</summary>
    public static History InRun(this History history, RunDirectory run, Summary summary)
    {
        var manifest = run.ReadManifest();
        var prefix = manifest.Options.GetValueOrDefault("key_prefix", "");
        var naming = manifest.WorkloadProperties.Where(property => property.Key is "insertorder" or "zeropadding");
        var workload = WorkloadSpec.Parse(
            WorkloadFile.Shipped("a")!, [.. naming.Select(property => $"{property.Key}={property.Value}")], _ => null);
        var inserts = history.DataSet is { } shared ? new OwnInserts(shared.Records, shared.Writer) : null;
        var keys = workload.Spec is { } spec && prefix.Length <= KeyFormat.MaxPrefixBytes
            ? new KeyFormat(spec.OrderedKeys, spec.ZeroPadding, prefix) { Inserts = inserts } : null;
        history = history.WithClockError(summary.Check.Scans?.ClockErrorNs);
        return history.InRun(keys, summary.Phases, run.ReadFaults(), summary.Outages) with
        {
            AllowsMisses = summary.Check.AllowsMisses,
        };
    }
}
