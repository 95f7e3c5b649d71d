using System.Globalization;
using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Harness.Load.Generators;

/// <summary>
/// Prevents clock skew from causing a false INVALID verdict. Each key belongs to one generator, so its operations are
/// ordered by a single clock. The exceptions are the initial write and the final read, which the harness performs. Only
/// those operations are widened by the clock error.
/// </summary>
internal static class ClockUncertainty
{
    /// <summary>Changes an INVALID result to undecided if the clock error could explain the violation.</summary>
    /// <param name="check">The result based on the measured timestamps.</param>
    /// <param name="errorNanos">The upper bound on the clock error.</param>
    /// <param name="workload">The workload whose checker produced the result.</param>
    public static HistoryCheck Settle(
        HistoryCheck check, long errorNanos, int generators, History history, IWorkload workload)
    {
        if (check.Verdict != VerdictKind.Invalid || check.CorruptReads > 0 || errorNanos == 0)
        {
            return check;
        }

        var widened = workload.Check(
            history with { Operations = Widen(history.Operations, errorNanos, generators) });
        return widened.Verdict == VerdictKind.Invalid ? check : widened with
        {
            Missing = string.Create(CultureInfo.InvariantCulture,
                $"the generators' clocks may be off by {errorNanos / 1e6:0.##} ms, which is enough to change the verdict"),
        };
    }

    /// <summary>Extends the harness's own operations by the clock error at both ends.</summary>
    public static IEnumerable<HistoryOperation> Widen(
        IEnumerable<HistoryOperation> history, long errorNanos, int generators) =>
        history.Select(operation => !GeneratorTrail.IsOfHarness(operation.Process, generators) ? operation
            : operation with
            {
                InvokeNanos = operation.InvokeNanos - errorNanos,
                CompleteNanos = operation.CompleteNanos + errorNanos,
            });
}
