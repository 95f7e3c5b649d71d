using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>Reconstructs a summary for a run whose harness exited before writing one.</summary>
internal static class CutOff
{
    /// <summary>Builds a summary that contains only phases and faults and is marked incomplete.</summary>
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
            VerdictReason = "the run was terminated before it wrote a summary; its history was not checked",
            ExitCode = VerdictTable.InterruptedExitCode,
            MeasuredNs = phases.Where(p => PhaseNames.IsMeasured(p.Name))
                .Sum(p => p.EndNs - p.StartNs),
            Phases = phases,
            Operations = [],
            Check = new CheckMetrics("unchecked", 0, 0, 0, 0, 0, 0, 0, 0, 0, null),
            Bytes = new ByteMetrics(0, 0, 0, null, 0, null, null, null, null, null),
            Faults = Availability.Compute(
                windows, faults, f => FaultKinds.AwayFrom(f.Kind, f.AppliedNs, f.ObservedNs)).Faults,
            Nodes = [],
            ClientCounters = new Dictionary<string, long>(),
            Notes = [],
        };
    }
}
