using System.Runtime.InteropServices;
using Testbed.Operations;

namespace Testbed.Checker;

public enum HistoryKind : byte
{
    Read = 0,
    Write = 1,
    Delete = 2,

    /// <summary>
    /// Compare-and-set: writes its value if the key holds the expected value. The outcome is Ok only if it wrote.
    /// </summary>
    Cas = 3,

    /// <summary>Appends a string to the key's value. An absent key counts as the empty string.</summary>
    Append = 4,

    /// <summary>Reads a range of keys. The checkers of single keys see only its <see cref="ScanReads"/>.</summary>
    Scan = 5,
}

/// <summary>The names of operation kinds, nodes and outcomes in history files, verdicts and messages.</summary>
public static class HistoryNames
{
    public static string Of(HistoryKind kind) => kind switch
    {
        HistoryKind.Read => "read",
        HistoryKind.Write => "write",
        HistoryKind.Cas => "cas",
        HistoryKind.Append => "append",
        HistoryKind.Scan => "scan",
        _ => "delete",
    };

    /// <summary>Returns the node's name, or an empty string if the node is unknown.</summary>
    public static string OfNode(int? node) => node is null ? "" : FormattableString.Invariant($"n{node}");

    /// <summary>Returns Jepsen's name for the outcome.</summary>
    public static string Of(Outcome outcome) => outcome switch
    {
        Outcome.Ok => "ok",
        Outcome.Failed => "fail",
        _ => "info",
    };
}

/// <summary>
/// An operation on one key. Values are represented by numeric IDs, where 0 means that the key is absent. The check is
/// fast if every write and compare-and-set on a key has a unique, non-zero value.
/// </summary>
/// <param name="Process">The logical client. It has one outstanding operation at a time, and is not reused after an
/// unknown outcome.</param>
/// <param name="Value">The ID of the value written, read or appended. Zero for a delete or a read that found
/// nothing.</param>
/// <param name="InvokeNanos">The invocation time, in nanoseconds since the start of the run.</param>
/// <param name="CompleteNanos">The completion time or, for an unknown outcome, the time the client gave up.</param>
/// <param name="Outcome">Ok means that the write took effect or the read returned a result, possibly "absent". Failed
/// means that it certainly had no effect. Unknown means that it may have taken effect at any time after its
/// invocation.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct HistoryOperation(
    int Process, HistoryKind Kind, long Key, ulong Value, long InvokeNanos, long CompleteNanos,
    Outcome Outcome)
{
    // Stored as the number plus one, with 0 for null, to save space: a history holds millions of operations.
    private readonly int _session;
    private readonly byte _node;

    /// <summary>The ID of the value that a compare-and-set expects, or 0 if it expects the key to be absent.</summary>
    public ulong Expected { get; init; }

    /// <summary>
    /// The client session ID, or null if there is none. Unlike the process ID, it stays the same after an operation
    /// with an unknown outcome.
    /// </summary>
    public int? Session { get => _session == 0 ? null : _session - 1; init => _session = value + 1 ?? 0; }

    /// <summary>
    /// The index (0 to 254) of the node that responded. If there was no response, this is the node to which the request
    /// was sent. Null if unknown.
    /// </summary>
    public int? Node { get => _node == 0 ? null : _node - 1; init => _node = (byte)(value + 1 ?? 0); }

    /// <summary>True for a read that is treated as failed because its value has a bad checksum.</summary>
    public bool IsCorrupt { get; init; }

    /// <summary>True for a read that stands for one key in the range of a scan.</summary>
    public bool IsOfScan { get; init; }
}
