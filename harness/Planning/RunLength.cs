using System.Globalization;
using Testbed.Faults;
using Testbed.Harness.Options.Parts;
using Testbed.Workloads;

namespace Testbed.Harness.Planning;

/// <summary>
/// Determines when the measurement ends: after <c>operationcount</c> operations or after the duration, whichever comes
/// first. The duration is <c>--duration</c>, else the workload's <c>maxexecutiontime</c>, else the default. An explicit
/// <c>--duration</c> overrides the limits in a workload file, and so does a series that sets its own lengths. The
/// limits in the bundled workloads are ignored, because they are YCSB's tiny examples.
/// </summary>
/// <param name="Operations">The limit of operations, or null.</param>
/// <param name="Notes">The lines that explain when the run ends.</param>
internal sealed record RunLength(long Nanos, long? Operations, IReadOnlyList<string> Notes)
{
    /// <summary>
    /// At a fixed rate, the duration is capped at the time that the operations need, so that faults are scheduled
    /// within the run.
    /// </summary>
    public static RunLength Of(LoadSettings load, DataSettings data, WorkloadSpec workload, bool ignoresFile)
    {
        var isDurationTyped = load.IsDurationChosen || load.UntilInterrupted
            || load.Shape.HasStages;
        List<string> notes = [];
        if (load.UntilInterrupted)
        {
            notes.Add("Ctrl-C ends the measurement; the run then reads every key back and gives its verdict");
        }

        var nanos = load.DurationNanos;
        if (workload.MaxExecutionSeconds > 0)
        {
            var max = workload.MaxExecutionSeconds * 1_000_000_000;
            if (!isDurationTyped && !IsIgnored("maxexecutiontime"))
            {
                nanos = max;
            }
            else if (max != nanos)
            {
                notes.Add(Overruled("maxexecutiontime", workload.MaxExecutionSeconds));
            }
        }

        long? count = data.SaysOperationCount && workload.OperationCount > 0
            ? workload.OperationCount : null;
        if (count is { } ofFile && (isDurationTyped || ignoresFile) && !data.Properties.ContainsKey("operationcount"))
        {
            notes.Add(Overruled("operationcount", ofFile));
            count = null;
        }

        if (count is { } operations)
        {
            var whole = operations.ToString("N0", CultureInfo.InvariantCulture);
            var end = DurationText.Format(nanos);
            if (load.Shape is not { IsPaced: true } open)
            {
                notes.Add($"the run ends after {whole} operations (operationcount) or {end}, "
                    + "whichever comes first");
            }
            else if (open.NanosFor(operations) is var needed && needed > nanos)
            {
                notes.Add($"the run ends after {end}, before all {whole} operations (operationcount): "
                    + $"at this rate they take {Seconds(needed)}");
            }
            else
            {
                notes.Add($"the run ends after {whole} operations (operationcount), about {Seconds(needed)}");
                nanos = Math.Min(nanos, (long)(needed * LongestStretch(operations)) + 1);
            }
        }

        return new RunLength(nanos, count, notes);

        bool IsIgnored(string property) => ignoresFile && !data.Properties.ContainsKey(property);

        string Overruled(string property, long value) => $"{property}={value} has no effect: " + (isDurationTyped
            ? $"--duration {DurationText.Format(nanos)} was given" : "this command sets the length of its runs");
    }

    /// <summary>
    /// Returns the factor by which n Poisson arrivals may exceed their mean duration. Allows six standard deviations,
    /// so that the operation count rather than the time limit ends the run.
    /// </summary>
    private static double LongestStretch(long operations) => 1 + (6 / Math.Sqrt(operations));

    private static string Seconds(double nanos) =>
        DurationText.Format(Math.Max(1, (long)Math.Ceiling(nanos / 1e8)) * 100_000_000);
}
