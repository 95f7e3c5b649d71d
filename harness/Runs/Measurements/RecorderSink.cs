using Testbed.Harness.Load;
using Testbed.Results;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>Forwards the load generator's results to the metrics recorder and the history.</summary>
internal sealed class RecorderSink(WorkerRecorder recorder, HistoryWriter history) : IOperationSink
{
    public void Take(ReadOnlySpan<HistoryEvent> events, ReadOnlySpan<CompletedOperation> operations)
    {
        recorder.Record(operations);
        history.Add(events);
    }
}
