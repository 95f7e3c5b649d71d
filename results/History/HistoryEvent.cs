using System.Runtime.InteropServices;
using Testbed.Checker;
using Testbed.Operations;

namespace Testbed.Results;

public enum HistoryEventType : byte
{
    /// <summary>A process begins an operation.</summary>
    Invoke = 0,

    Ok = 1,

    /// <summary>It certainly had no effect.</summary>
    Fail = 2,

    /// <summary>Whether it had an effect is not known.</summary>
    Info = 3,
}

/// <summary>
/// One line of a history. Value is the identity written, read or appended; 0 when absent or not known yet.
/// </summary>
[StructLayout(LayoutKind.Auto)]
public readonly record struct HistoryEvent(
    int Process, HistoryEventType Type, HistoryKind Kind, long Key, ulong Value, long TimeNanos)
{
    /// <summary>Identity a compare-and-set expects; 0 for absent.</summary>
    public ulong Expected { get; init; }

    /// <inheritdoc cref="HistoryOperation.Session"/>
    public int? Session { get; init; }

    /// <inheritdoc cref="HistoryOperation.Node"/>
    public byte? Node { get; init; }

    /// <inheritdoc cref="HistoryOperation.IsCorrupt"/>
    public bool IsCorrupt { get; init; }

    /// <summary>A transaction, in place of key and value; null: it is none.</summary>
    public IReadOnlyList<ListStep>? Steps { get; init; }

    /// <summary>How the operation ended; unknown while it has only begun.</summary>
    public Outcome Outcome => Type switch
    {
        HistoryEventType.Ok => Outcome.Ok,
        HistoryEventType.Fail => Outcome.Failed,
        _ => Outcome.Unknown,
    };
}
