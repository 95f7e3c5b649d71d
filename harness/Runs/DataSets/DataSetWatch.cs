using Testbed.Checker;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Runs.DataSets;

/// <summary>
/// Adapts the streaming check of <c>--fail-fast</c>, which starts from an empty store, to a data set. A settled value
/// is presented as the initial absence. Reads of other foreign values are left to the check of the whole history.
/// </summary>
internal sealed class DataSetWatch(
    SharedRecords shared, bool allowsMisses, Func<HistoryEvent, StreamingViolation?> watch)
{
    public StreamingViolation? Take(HistoryEvent e)
    {
        if (e is not { Kind: HistoryKind.Read, Type: HistoryEventType.Ok } || e.Key >= shared.Records)
        {
            return watch(e);
        }

        if (e.Value == 0 && !allowsMisses)
        {
            var read = new HistoryOperation(e.Process, e.Kind, e.Key, 0, e.TimeNanos, e.TimeNanos, Outcome.Ok);
            return new StreamingViolation(read, "a record of the data set is missing");
        }

        if (!shared.IsForeign(e.Value))
        {
            return watch(e);
        }

        var type = shared.IsSettled(e.Value) ? HistoryEventType.Ok : HistoryEventType.Fail;
        return watch(e with { Type = type, Value = 0 }) is not { } found ? null : new StreamingViolation(
            found.Operation with { Value = e.Value }, "the value is from before the run, and had been overwritten");
    }
}
