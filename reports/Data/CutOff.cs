using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>What can still be said of a run whose harness ended before it wrote a summary.</summary>
internal static class CutOff
{
    /// <summary>A summary of nothing but phases and faults, marked incomplete.</summary>
    public static Summary Summary(
        Manifest manifest, IReadOnlyList<WindowRow> windows, IReadOnlyList<FaultRow> faults)
    {
        PhaseSpan[] phases =
        [
            .. windows.GroupBy(w => w.Phase).Select(g => new PhaseSpan(
                g.Key, g.Min(w => w.TNs), g.Max(w => w.TNs) + WindowSeries.WindowNs))
                    .OrderBy(p => p.StartNs),
        ];
        return new Summary
        {
            RunId = manifest.RunId,
            Complete = false,
            Verdict = VerdictKind.Unchecked,
            VerdictReason = "the run was cut off before it wrote a summary; its history was not checked",
            ExitCode = VerdictTable.InterruptedExitCode,
            MeasuredNs = phases.Where(p => PhaseNames.IsMeasured(p.Name))
                .Sum(p => p.EndNs - p.StartNs),
            Phases = phases,
            Operations = [],
            Check = new CheckMetrics("unchecked", 0, 0, 0, 0, 0, 0, 0, 0, 0, null),
            Bytes = new ByteMetrics(0, 0, 0, null, 0, null, null, null, null, null),
            Faults = Availability.Compute(
                windows, faults, f => FaultKinds.AwayFrom(f.Kind, f.AppliedNs, f.ObservedNs)),
            Nodes = [],
            ClientCounters = new Dictionary<string, long>(),
            Notes = [],
        };
    }
}
