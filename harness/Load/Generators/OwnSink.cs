using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Harness.Load.Generators;

/// <summary>
/// Records the harness's own operations in a run with generators, using separate process numbers. If a read reveals an
/// unreported write by a lost generator, that write is added to the history.
/// </summary>
internal sealed class OwnSink(IOperationSink sink, IReadOnlyList<GeneratorTrail> trails) : IOperationSink
{
    public void Take(ReadOnlySpan<HistoryEvent> events, ReadOnlySpan<CompletedOperation> operations)
    {
        foreach (ref readonly var e in events)
        {
            if (e is { Kind: HistoryKind.Read, Type: HistoryEventType.Ok })
            {
                foreach (var trail in trails)
                {
                    if (trail.Untold(e.Key, e.Value) is { } untold)
                    {
                        sink.Take([untold], []);
                    }
                }
            }

            sink.Take([e with { Process = GeneratorTrail.OfHarness(e.Process, trails.Count) }], []);
        }

        sink.Take([], operations);
    }
}
