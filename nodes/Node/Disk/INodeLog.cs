using Testbed.Node.Server;
using Testbed.Wire;

namespace Testbed.Node.Disk;

/// <summary>A node's log. Only the node's loop may use it, except for the members marked as thread-safe.</summary>
internal interface INodeLog
{
    /// <summary>
    /// True if the durability level is <c>memory</c>. Records are then reported as durable immediately, but are lost
    /// when the process exits.
    /// </summary>
    bool IsVolatile { get; }

    /// <summary>The last record appended.</summary>
    LogSequence Appended { get; }

    /// <summary>The last record that is durable at the node's durability level. Thread-safe.</summary>
    LogSequence Durable { get; }

    /// <summary>True if the disk is so far behind that the node should stop accepting input. Thread-safe.</summary>
    bool IsFull { get; }

    /// <summary>True if the writer is idle while records are waiting for <see cref="HandOver"/>. Thread-safe.</summary>
    bool IsKeptWaiting { get; }

    /// <summary>The total size of all log segments. Thread-safe.</summary>
    long LogBytes { get; }

    /// <summary>A histogram of the time to write and sync a record group. Thread-safe.</summary>
    TimeBuckets WriteTimes { get; }

    LogSequence Append(byte recordType, ReadOnlySpan<byte> head, ReadOnlySpan<byte> body);

    /// <summary>Allows records up to this one to be deleted once everything appended so far is durable.</summary>
    void Release(LogSequence upTo);

    /// <summary>Starts writing the appended records if the writer is idle. Called after each batch.</summary>
    void HandOver();

    /// <summary>
    /// Makes all appended records durable and closes the log. The caller must have stopped the node's event loop first.
    /// </summary>
    void Stop();
}
