namespace Testbed.Wire;

/// <summary>
/// A replica of either strategy as a pure state machine. Its inputs are messages, ticks and storage completions; its
/// outputs are messages and log records. It is synchronous, has a single caller, and never throws because of input from
/// a peer or client. The node host and the simulator drive the same object, so both treat messages as opaque bytes.
/// </summary>
/// <remarks>The host calls <see cref="Recover"/> for every log record, oldest first, and then <see cref="Start"/> once.
/// The other methods follow in any order, and each batch of calls ends with <see cref="Flush"/>. Message buffers are
/// immutable and garbage collected. A core may keep slices of them, but a slice keeps its whole frame (64 KiB or more)
/// alive, so long-lived values are copied into the store.</remarks>
public interface INodeCore
{
    /// <summary>
    /// True once this node has joined a cluster or has agreed to bootstrap one. At durability level "memory", the host
    /// persists a membership marker before sending any further messages.
    /// </summary>
    bool HasPart { get; }

    /// <summary>
    /// Opaque membership metadata that the node needs after a restart, and that its log lacks or may lose. When the
    /// metadata changes, the host persists it with the membership marker before sending any further messages.
    /// </summary>
    ReadOnlyMemory<byte> PartNote => default;

    /// <summary>True if the cluster is known to be permanently unable to serve its acknowledged writes.</summary>
    bool IsLost => false;

    /// <summary>
    /// This node's current term and the leader, if known. A leaderless strategy returns the default value.
    /// </summary>
    (ulong Term, NodeId? Leader) Reign => default;

    /// <summary>Replays a log record written by an earlier process. The core may keep the payload.</summary>
    void Recover(byte recordType, ReadOnlyMemory<byte> payload);

    /// <summary>Starts the core after recovery.</summary>
    void Start(CoreTime now, ICoreOutput output);

    /// <summary>
    /// Advances time. The host calls it before each batch of inputs, and when <see cref="DueMicros"/> is reached.
    /// </summary>
    void Tick(CoreTime now, ICoreOutput output);

    /// <summary>
    /// The monotonic time at which the next tick is needed if no input arrives. The host reads it after each
    /// <see cref="Flush"/>. A time in the past requests a tick every few milliseconds.
    /// </summary>
    long DueMicros => 0;

    /// <summary>
    /// True if background work remains, such as the rest of a checkpoint. The host then ticks every few milliseconds,
    /// regardless of <c>DueMicros</c>.
    /// </summary>
    bool HasWorkLeft => false;

    /// <summary>
    /// Announces the next frame, so that the core can prefetch the data for all its messages. This is only a
    /// performance hint.
    /// </summary>
    void Expect(ReadOnlyMemory<byte> frame)
    {
    }

    /// <summary>
    /// Handles a message. Returns false, without changing any state, if it is malformed; the host then closes the
    /// stream.
    /// </summary>
    bool Receive(Endpoint from, ReadOnlyMemory<byte> message, ICoreOutput output);

    /// <summary>
    /// Called when a stream to or from the endpoint opens. For a peer this is the outgoing stream, so messages can now
    /// be sent.
    /// </summary>
    void LinkUp(Endpoint endpoint, ICoreOutput output);

    /// <summary>Called when a stream breaks. Unacknowledged messages may or may not have been delivered.</summary>
    void LinkDown(Endpoint endpoint, ICoreOutput output);

    /// <summary>
    /// Called when all records up to and including <paramref name="upTo"/> have reached the node's durability level.
    /// </summary>
    void StorageDone(LogSequence upTo, ICoreOutput output);

    /// <summary>
    /// Ends a batch of inputs. The host calls it after delivering all pending inputs, including <see cref="Tick"/> and
    /// <see cref="StorageDone"/>, and before it sends or writes the core's output. A core can therefore build one
    /// record and one message per peer for the whole batch here. Inputs may have no effect until the next flush.
    /// </summary>
    void Flush(ICoreOutput output);

    /// <summary>Reports the node's role, log positions, counters and storage usage.</summary>
    void Report(IStatusSink sink);

    /// <summary>
    /// Returns a fingerprint that is equal on all nodes that have the same write of a key, or 0 if the key is absent.
    /// Also returns the value if this node stores all of it. Has no side effects.
    /// </summary>
    ulong Peek(ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        value = default;
        return 0;
    }

    /// <summary>
    /// Starts fetching missing data immediately, instead of waiting for background repair to find it.
    /// </summary>
    void Repair()
    {
    }
}

/// <summary>Receives a core's messages and log records. Valid only during the call to which it is passed.</summary>
public interface ICoreOutput
{
    /// <summary>
    /// Reserves up to <paramref name="maxBytes"/> for one message in the next frame to the endpoint. Must be followed
    /// by <see cref="End"/> before any other call. A message to a disconnected endpoint is silently dropped.
    /// </summary>
    Span<byte> Begin(Endpoint to, int maxBytes);

    /// <summary>
    /// Like <see cref="Begin"/>, but the message is held until all records appended so far are durable. Held messages
    /// to the same endpoint keep their order, but an ordinary message may overtake them.
    /// </summary>
    Span<byte> BeginAfterDurable(Endpoint to, int maxBytes);

    /// <summary>Completes the current message with its actual length. A length of 0 discards it.</summary>
    void End(int writtenBytes);

    /// <summary>
    /// Appends one record, <paramref name="head"/> followed by <paramref name="body"/>, to the node's log;
    /// both are copied. Records become durable in order; completion is announced through
    /// <see cref="INodeCore.StorageDone"/>.
    /// </summary>
    LogSequence Append(byte recordType, ReadOnlySpan<byte> head, ReadOnlySpan<byte> body);

    /// <summary>
    /// Allows the log to delete the records up to and including this one, so they may be missing at the next recovery.
    /// The log decides how many to delete. The records that supersede them must already be appended; nothing is deleted
    /// until everything appended before this call is durable.
    /// </summary>
    void Release(LogSequence upTo);

    /// <summary>
    /// Reports the address of an added node, as <c>host:port</c> in ASCII. The host then maintains a stream to it. A
    /// host that knows all nodes in advance ignores the call.
    /// </summary>
    void Peer(NodeId node, ReadOnlySpan<byte> address)
    {
    }
}

/// <summary>
/// Receives a node's or client's metrics under stable <c>snake_case</c> names with the unit last.
/// </summary>
public interface IStatusSink
{
    /// <summary>A value that can go up and down (bytes held, term, commit index).</summary>
    void Gauge(string name, long value);

    /// <summary>A count that never decreases while the process runs (messages, degraded reads).</summary>
    void Counter(string name, long value);

    /// <summary>A text value (role, leader).</summary>
    void Text(string name, string value);
}
