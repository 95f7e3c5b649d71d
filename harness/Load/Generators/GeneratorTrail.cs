using Testbed.Checker;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Load.Generators;

/// <summary>
/// Tracks the events received from one generator. If the generator is lost, this identifies its unfinished operations
/// and recognizes writes that it made but never reported.
/// </summary>
/// <param name="generator">The zero-based index of the generator.</param>
internal sealed class GeneratorTrail(int generator, int generators, uint? dataSetWriter = null)
{
    private readonly Dictionary<int, HistoryEvent> _open = [];
    private readonly HashSet<ulong> _found = [];
    private readonly ulong _nextWritersBase = RecordValue.BaseIdentity(WriterOf(generator + 1), dataSetWriter);
    private ulong _lastWrite = RecordValue.BaseIdentity(WriterOf(generator), dataSetWriter);
    private bool _deletes;
    private int _nextProcess;

    /// <summary>The timestamp of the latest event received.</summary>
    public long HeardNanos { get; private set; }

    /// <summary>True if the generator disappeared without sending its result.</summary>
    public bool IsLost { get; private set; }

    /// <summary>Returns the writer id embedded in a generator's values. Id 1 is the harness.</summary>
    public static uint WriterOf(int generator) => (uint)generator + 2;

    /// <summary>
    /// Maps a logical process id of the harness to an id in the merged history that cannot collide with a generator's
    /// ids.
    /// </summary>
    public static int OfHarness(int process, int generators) => process * (generators + 1);

    /// <summary>Returns true if a process number in the history belongs to the harness.</summary>
    public static bool IsOfHarness(int process, int generators) => process % (generators + 1) == 0;

    /// <summary>Tracks an event and returns it with a process number that is unique across generators.</summary>
    public HistoryEvent Follow(in HistoryEvent e)
    {
        _nextProcess = Math.Max(_nextProcess, e.Process + 1);
        HeardNanos = Math.Max(HeardNanos, e.TimeNanos);
        if (e.Type != HistoryEventType.Invoke)
        {
            _open.Remove(e.Process);
        }
        else
        {
            _open[e.Process] = e;
            _lastWrite = Math.Max(_lastWrite, e.Value);
            _deletes |= e.Kind == HistoryKind.Delete;
        }

        return e with { Process = Numbered(e.Process) };
    }

    /// <summary>
    /// Marks the generator as lost and returns its in-flight operations. Writes get an unknown outcome; reads have no
    /// effect and count as failed.
    /// </summary>
    public IReadOnlyList<CompletedOperation> Lose()
    {
        IsLost = true;
        return
        [
            .. _open.Values.Select(e => new CompletedOperation
            {
                Type = e.Kind switch
                {
                    HistoryKind.Read => OperationType.Read,
                    HistoryKind.Scan => OperationType.Scan,
                    HistoryKind.Delete => OperationType.Delete,
                    HistoryKind.Cas => OperationType.CompareAndSet,
                    _ => OperationType.Update,
                },
                Outcome = e.Kind is HistoryKind.Read or HistoryKind.Scan ? Outcome.Failed : Outcome.Unknown,
                IntendedNanos = e.TimeNanos,
                StartNanos = e.TimeNanos,
                EndNanos = Math.Max(HeardNanos, e.TimeNanos),
                Reason = "the load generator was lost",
            }),
        ];
    }

    /// <summary>
    /// Infers an unreported operation of a lost generator from the value read for a key: a write of that value, or a
    /// possible delete if the key is absent (value 0). Returns null if the read implies no such operation. Each write
    /// is returned only once.
    /// </summary>
    public HistoryEvent? Untold(long key, ulong value)
    {
        var isUntold = value == 0
            ? _deletes && key % generators == generator
            : value > _lastWrite && value < _nextWritersBase;
        if (!IsLost || !isUntold || (value != 0 && !_found.Add(value)))
        {
            return null;
        }

        return new HistoryEvent(
            Numbered(_nextProcess++), HistoryEventType.Invoke,
            value == 0 ? HistoryKind.Delete : HistoryKind.Write, key, value, HeardNanos);
    }

    private int Numbered(int process) => (process * (generators + 1)) + generator + 1;
}
