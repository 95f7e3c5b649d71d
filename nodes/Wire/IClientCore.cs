using Testbed.Operations;

namespace Testbed.Wire;

public enum KvKind : byte
{
    /// <summary>Linearizable read of one key.</summary>
    Get = 0,

    Put = 1,
    Delete = 2,

    /// <summary>
    /// Reads up to <see cref="ClientOperation.ScanLimit"/> keys in byte order, starting at the given key.
    /// </summary>
    Scan = 3,

    /// <summary>
    /// Writes a key only if it is in the expected state: equal to <see cref="ClientOperation.Expected"/>, or absent.
    /// Raft only.
    /// </summary>
    CompareAndSet = 4,

    /// <summary>Opens a session for deduplicating writes. Used only between the client core and a node.</summary>
    OpenSession = 5,
}

/// <summary>An operation submitted to a client core. Its buffers must not change until it completes.</summary>
public readonly record struct ClientOperation(
    KvKind Kind, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, int ScanLimit,
    long DeadlineMonotonicMicros)
{
    /// <summary>
    /// True if a compare-and-set requires the value <see cref="Expected"/>. False if it requires the key to be absent.
    /// </summary>
    public bool ExpectsValue { get; init; }

    /// <summary>The value that a compare-and-set expects. Empty unless <c>ExpectsValue</c> is true.</summary>
    public ReadOnlyMemory<byte> Expected { get; init; }

    /// <summary>True if a node that is merely slow or overloaded must get the request only once.</summary>
    public bool SparesBusyNodes { get; init; }

    /// <summary>True if the value of a get is needed only until <see cref="IClientOutput.Complete"/> returns.</summary>
    public bool BorrowsValue { get; init; }
}

/// <summary>The outcome and cost of an operation.</summary>
public readonly struct ClientResult
{
    /// <summary>Whether the operation took effect, as far as the client knows.</summary>
    public required Outcome Outcome { get; init; }

    /// <summary>The value returned by a successful get. The caller may keep it, unless it only borrows it.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>The entries returned by a scan. Null for other operations.</summary>
    public IReadOnlyList<KvEntry>? Entries { get; init; }

    /// <summary>A constant message that explains a failed or unknown outcome. Null on success.</summary>
    public string? Reason { get; init; }

    /// <summary>The number of network round trips that the operation took.</summary>
    public byte Rounds { get; init; }

    /// <summary>
    /// How often an ECC operation was sent: once for all its rounds, and once more for each repetition of one.
    /// </summary>
    public byte Sends { get; init; }

    /// <summary>
    /// True if an ECC get needed a parity element, or a put was encoded with fewer than k data elements.
    /// </summary>
    public bool Degraded { get; init; }
}

/// <summary>
/// The client side of the Raft or erasure-coding protocol, as a pure state machine. It finds leaders, collects quorums,
/// hedges and retries requests, and determines outcomes. The calling rules of <see cref="INodeCore"/> also apply here.
/// </summary>
public interface IClientCore
{
    /// <summary>
    /// Advances time. The host calls it before each batch of inputs, and when <see cref="DueMicros"/> is reached.
    /// </summary>
    void Tick(CoreTime now, IClientOutput output);

    /// <summary>
    /// The monotonic time at which the next tick is needed. The host reads it after each batch. A time in the past
    /// requests a tick every few milliseconds.
    /// </summary>
    long DueMicros => 0;

    /// <summary>
    /// Starts an operation. <paramref name="slot"/> is unique among the outstanding operations and below the host's
    /// in-flight limit. It is passed to <see cref="IClientOutput.Complete"/> exactly once.
    /// </summary>
    void Submit(int slot, in ClientOperation operation, IClientOutput output);

    /// <summary>
    /// Handles a message from a node. Returns false if it is malformed; the host then closes the stream.
    /// </summary>
    bool Receive(NodeId from, ReadOnlyMemory<byte> message, IClientOutput output);

    void LinkUp(NodeId node, IClientOutput output);

    /// <summary>Called when the stream to a node breaks or cannot be opened.</summary>
    void LinkDown(NodeId node, IClientOutput output);

    /// <summary>Reports the client's metrics, such as round trips, retries, hedged requests and bytes.</summary>
    void Report(IStatusSink sink);
}

/// <summary>
/// Receives a client core's messages and completions. Valid only during the call to which it is passed.
/// </summary>
public interface IClientOutput
{
    /// <summary>
    /// Reserves space for one message in the next frame to the node. Must be followed by <see cref="End"/>.
    /// </summary>
    Span<byte> Begin(NodeId to, int maxBytes);

    /// <summary>Completes the current message with its actual length. A length of 0 discards it.</summary>
    void End(int writtenBytes);

    /// <summary>Completes an operation. The slot may be reused immediately, even before this call returns.</summary>
    void Complete(int slot, in ClientResult result);

    /// <summary>Reports a newly discovered node and its address in ASCII. Called once per node.</summary>
    void Node(NodeId node, ReadOnlySpan<byte> address)
    {
        // Only strategies with dynamic membership discover nodes.
    }
}
