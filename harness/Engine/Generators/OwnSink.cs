using Testbed.Checker;
using Testbed.Harness.Load;
using Testbed.Results;

namespace Testbed.Harness.Generators;

/// <summary>
/// What the harness itself loads and reads back beside generators: its processes have numbers of their own in
/// the history, and where it reads what a lost generator did last, that comes into the history, too.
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
