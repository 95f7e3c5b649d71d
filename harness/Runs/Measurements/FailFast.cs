using System.Globalization;
using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>
/// Checks the history as it is recorded, and stops the run at the first violation. Runs on the history writer's thread,
/// so it never delays an operation.
/// </summary>
internal sealed class FailFast(Func<HistoryEvent, StreamingViolation?> watch) : IHistoryWatch, IDisposable
{
    private readonly CancellationTokenSource _stop = new();

    /// <summary>Cancelled at the first violation.</summary>
    public CancellationToken Stop => _stop.Token;

    /// <summary>The first violation, or null if there was none. Read this only after the history is complete.</summary>
    public StreamingViolation? Found { get; private set; }

    /// <summary>Formats a violation for display, using the same time origin as the charts.</summary>
    public static string Describe(StreamingViolation violation, long? measuredFromNanos)
    {
        var entry = OperationEntry.From(violation.Operation);
        var seconds = (entry.CompleteNs - (measuredFromNanos ?? 0)) / 1e9;
        return string.Create(CultureInfo.InvariantCulture,
            $"key {entry.Key}, {seconds:F3} s: process {entry.Process} {entry.F} "
            + $"{entry.Value ?? "absent"} ({entry.Type}): {violation.Reason}");
    }

    public void Take(ReadOnlySpan<HistoryEvent> events)
    {
        foreach (ref readonly var e in events)
        {
            if (Found is null && (Found = watch(e)) is not null)
            {
                // The cancellation callbacks must not run on the history writer's thread.
                _ = _stop.CancelAsync();
            }
        }
    }

    public void Dispose() => _stop.Dispose();
}
