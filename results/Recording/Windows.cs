using Testbed.Operations;

namespace Testbed.Results;

/// <summary>One operation inside a window.</summary>
/// <param name="OffsetNanos">The intended start, relative to the start of the window.</param>
/// <param name="LatencyNanos">The latency, which is the schedule lag, the time queued and the service time.</param>
internal readonly record struct WindowSample(
    int OffsetNanos, bool Degraded, bool IsFill, bool WasShed, long LatencyNanos, long ServiceNanos)
{
    /// <inheritdoc cref="CompletedOperation.QueuedNanos"/>
    public long QueuedNanos { get; init; }

    /// <inheritdoc cref="CompletedOperation.EndedInQueue"/>
    public bool EndedInQueue { get; init; }

    /// <summary>The latency that its node has without a queue.</summary>
    public long NormalNanos { get; init; }

    public byte Retries { get; init; }

    public SendCounts Sent { get; init; }

    /// <summary>The wait for a connection. A client that sheds load has no pool.</summary>
    public long PoolWaitNanos => WasShed ? 0 : QueuedNanos;

    public long LagNanos => Math.Max(0, LatencyNanos - QueuedNanos - ServiceNanos);
}

/// <summary>
/// Holds the operations whose intended start falls in one 100 ms window, until the window is written.
/// </summary>
internal sealed class Window
{
    private readonly List<WindowSample>?[] _cells = new List<WindowSample>?[CellCount];

    public const int CellCount = OperationNames.Count * OutcomeNames.Count;

    /// <summary>The window's sequence number, counted from the start of the run.</summary>
    public long Index { get; set; }

    /// <summary>The samples by operation type and outcome. A cell without samples is null or empty.</summary>
    public ReadOnlySpan<List<WindowSample>?> Cells => _cells;

    public static int CellOf(OperationType type, Outcome outcome) =>
        ((int)type * OutcomeNames.Count) + (int)outcome;

    public static OperationType TypeOf(int cell) => (OperationType)(cell / OutcomeNames.Count);

    public static Outcome OutcomeOf(int cell) => (Outcome)(cell % OutcomeNames.Count);

    public void Add(int cell, in WindowSample sample) => (_cells[cell] ??= []).Add(sample);

    /// <summary>
    /// Creates an empty window sized from this one. Growing the lists instead would touch three times as much memory.
    /// </summary>
    public Window Successor()
    {
        var next = new Window();
        for (var i = 0; i < CellCount; i++)
        {
            next._cells[i] = _cells[i] is { Count: > 0 and var count } ? new(count + (count / 4)) : null;
        }

        return next;
    }

    public void Clear()
    {
        foreach (var cell in _cells)
        {
            cell?.Clear();
        }
    }
}

/// <summary>
/// Holds the windows that have not been written yet, and windows reopened for operations that completed after their
/// window was written.
/// </summary>
internal sealed class OpenWindows
{
    private readonly SortedDictionary<long, Window> _open = [];
    private readonly SortedDictionary<long, Window> _late = [];
    private readonly Stack<Window> _spare = new();
    private Window? _last;
    private long _writtenBefore;

    public void Add(in CompletedOperation operation, long latency, long service, long normal)
    {
        var intendedNanos = operation.IntendedNanos;
        var index = Math.Max(0, intendedNanos) / WindowRow.LengthNanos;
        if (_last?.Index != index)
        {
            _last = Find(index);
        }

        var offset = (int)(Math.Max(0, intendedNanos) - (index * WindowRow.LengthNanos));
        var sample = new WindowSample(offset, operation.Degraded, operation.IsFill, operation.WasShed, latency, service)
        {
            QueuedNanos = operation.QueuedNanos, EndedInQueue = operation.EndedInQueue, Retries = operation.Retries,
            Sent = operation.Sent, NormalNanos = normal,
        };
        _last.Add(Window.CellOf(operation.Type, operation.Outcome), sample);
    }

    /// <summary>
    /// Removes and yields the windows that end at or before the given time, oldest first. The caller passes each to
    /// <see cref="Recycle"/> when done.
    /// </summary>
    public IEnumerable<Window> TakeUntil(long endNanos)
    {
        _last = null;
        while (_open.Count > 0 && _open.First() is var (index, window)
            && (index + 1) * WindowRow.LengthNanos <= endNanos)
        {
            _open.Remove(index);
            _writtenBefore = index + 1;
            yield return window;
        }
    }

    /// <summary>Removes and yields all remaining windows at the end of the run, with the late ones last.</summary>
    public IEnumerable<Window> TakeAll()
    {
        foreach (var window in TakeUntil(long.MaxValue))
        {
            yield return window;
        }

        foreach (var window in _late.Values)
        {
            yield return window;
        }

        _late.Clear();
    }

    public void Recycle(Window window)
    {
        window.Clear();
        if (_spare.Count < 64)
        {
            _spare.Push(window);
        }
    }

    private Window Find(long index)
    {
        var windows = index < _writtenBefore ? _late : _open;
        if (!windows.TryGetValue(index, out var window))
        {
            window = _spare.Count > 0 ? _spare.Pop() : windows.GetValueOrDefault(index - 1)?.Successor() ?? new();
            window.Index = index;
            windows.Add(index, window);
        }

        return window;
    }
}
