using System.Globalization;
using Testbed.Checker;
using Testbed.Harness.Load;
using Testbed.Results;

namespace Testbed.Harness.Generators;

/// <summary>
/// Keeps clocks that do not quite agree from making a history invalid. Every key has one generator, so the
/// order of its operations hangs on one clock alone, but for the harness itself, which writes each record
/// before and reads it afterwards: only those operations are widened by what the clocks may be off.
/// </summary>
internal static class ClockDoubt
{
    /// <summary>
    /// The verdict, or that it is undecided: where it is invalid, but would not be with other times that the
    /// clocks allow.
    /// </summary>
    /// <param name="check">The verdict by the times as they were measured.</param>
    /// <param name="errorNanos">What the clocks may be off at most.</param>
    /// <param name="workload">Whose checker did it.</param>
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

    /// <summary>The history with the harness's own operations longer, at both ends.</summary>
    public static IEnumerable<HistoryOperation> Widen(
        IEnumerable<HistoryOperation> history, long errorNanos, int generators) =>
        history.Select(operation => !GeneratorTrail.IsOfHarness(operation.Process, generators) ? operation
            : operation with
            {
                InvokeNanos = operation.InvokeNanos - errorNanos,
                CompleteNanos = operation.CompleteNanos + errorNanos,
            });
}
