using System.Runtime.InteropServices;
using Testbed.Checker;
using Testbed.Operations;

namespace Testbed.Results;

public enum HistoryEventType : byte
{
    /// <summary>A process begins an operation.</summary>
    Invoke = 0,

    Ok = 1,

    /// <summary>The operation definitely had no effect.</summary>
    Fail = 2,

    /// <summary>The operation may or may not have taken effect.</summary>
    Info = 3,
}

/// <summary>
/// One event (line) of a history. <c>Value</c> is the ID of the value written, read or appended, or 0 if the value is
/// absent or not yet known.
/// </summary>
[StructLayout(LayoutKind.Auto)]
public readonly record struct HistoryEvent(
    int Process, HistoryEventType Type, HistoryKind Kind, long Key, ulong Value, long TimeNanos)
{
    /// <summary>The ID of the value that a compare-and-set expects, or 0 if it expects the key to be absent.</summary>
    public ulong Expected { get; init; }

    /// <inheritdoc cref="HistoryOperation.Session"/>
    public int? Session { get; init; }

    /// <inheritdoc cref="HistoryOperation.Node"/>
    public byte? Node { get; init; }

    /// <inheritdoc cref="HistoryOperation.IsCorrupt"/>
    public bool IsCorrupt { get; init; }

    /// <summary>
    /// The steps of a transaction, which replace the key and value. Null if the event is not a transaction.
    /// </summary>
    public IReadOnlyList<ListStep>? Steps { get; init; }

    /// <summary>The response if the event completes a successful scan, and otherwise null.</summary>
    public ScanResult? Scan { get; init; }

    /// <summary>The operation's outcome. It is unknown for an invocation.</summary>
    public Outcome Outcome => Type switch
    {
        HistoryEventType.Ok => Outcome.Ok,
        HistoryEventType.Fail => Outcome.Failed,
        _ => Outcome.Unknown,
    };
}
