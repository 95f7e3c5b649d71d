using Testbed.Harness.Load;
using Testbed.Results;

namespace Testbed.Harness.Runs;

/// <summary>Hands what the load generator reports to the recorder and the history.</summary>
internal sealed class RecorderSink(WorkerRecorder recorder, HistoryWriter history) : IOperationSink
{
    // The writer's lock costs more than an event does, so events go in batches.
    private readonly HistoryEvent[] _events = new HistoryEvent[128];
    private int _count;

    public void Completed(in CompletedOperation op) => recorder.Record(op);

    public void History(in HistoryEvent e)
    {
        _events[_count++] = e;
        if (_count == _events.Length)
        {
            Flush();
        }
    }

    public void Flush()
    {
        (var count, _count) = (_count, 0);
        if (count > 0)
        {
            history.Add(_events.AsSpan(0, count));
        }
    }
}
