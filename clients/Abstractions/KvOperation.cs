using Testbed.Operations;

namespace Testbed.Client;

/// <summary>The kinds of request that a client can send.</summary>
public enum RequestKind : byte
{
    /// <summary>Linearizable read of one key.</summary>
    Get = 0,

    Put = 1,
    Delete = 2,

    /// <summary>
    /// Reads up to <see cref="KvOperation.ScanLimit"/> keys in byte order, starting at the given key.
    /// </summary>
    Scan = 3,

    /// <summary>
    /// Writes a key on condition that it holds <see cref="KvOperation.Expected"/>, or on condition that it is absent.
    /// Raft supports this; ECC fails the operation with a reason.
    /// </summary>
    CompareAndSet = 4,

    /// <summary>
    /// Executes <see cref="KvOperation.Steps"/> atomically and in order. Only some external stores support this.
    /// </summary>
    Transaction = 5,
}

/// <summary>
/// A reusable operation. The caller fills in the request and submits it, and <see cref="OnCompleted"/> is later called
/// on the client's loop. The request must not be modified until then.
/// </summary>
public abstract class KvOperation
{
    public RequestKind Kind { get; set; }

    /// <summary>True if the operation changes nothing, so it is always safe to retry.</summary>
    public bool IsRead => Kind is RequestKind.Get or RequestKind.Scan
        || (Kind == RequestKind.Transaction && Steps.All(step => step.Appended is null));

    /// <summary>The key, 1 to 1,024 bytes long. For a scan it is the start key and may be empty.</summary>
    public ReadOnlyMemory<byte> Key { get; set; }

    /// <summary>The value of a put or compare-and-set.</summary>
    public ReadOnlyMemory<byte> Value { get; set; }

    /// <summary>
    /// True if a compare-and-set requires the key to hold <see cref="Expected"/>, and false if it requires the key to
    /// be absent.
    /// </summary>
    public bool ExpectsValue { get; set; }

    /// <summary>The expected value if <c>ExpectsValue</c> is true, otherwise empty.</summary>
    public ReadOnlyMemory<byte> Expected { get; set; }

    public int ScanLimit { get; set; }

    /// <summary>
    /// The steps of a transaction. The list is immutable; on success it is replaced by one that includes the values
    /// read.
    /// </summary>
    public IReadOnlyList<ListStep> Steps { get; set; } = [];

    /// <summary>
    /// Allows a get to be served from the possibly stale local state of the pinned node or of any replica. The built-in
    /// stores ignore this.
    /// </summary>
    public bool ReadsReplica { get; set; }

    /// <summary>
    /// True if the request stands for an application's, so that a proxy may send it to a replica, and a busy server
    /// gets it only once. False for the reads that verify a run, which must reach the primary.
    /// </summary>
    public bool IsWorkload { get; set; }

    /// <summary>
    /// True if the load has no other operation in flight, so that the client may do its work on the submitting thread.
    /// </summary>
    public bool IsAlone { get; set; }

    /// <summary>Set by a client that cannot tell whether a replica read was served locally or forwarded.</summary>
    public bool MayBeForwarded { get; set; }

    /// <summary>
    /// The time that the request waited for a connection of the client's own pool while the store was serving the
    /// others. Set by the client.
    /// </summary>
    public long QueuedNanos { get; set; }

    /// <summary>True if the request timed out because of that wait, and so says nothing about the store.</summary>
    public bool EndedInQueue { get; set; }

    /// <summary>True if the client refused to send the request, in order to spare a store that was answering.</summary>
    public bool WasShed { get; set; }

    /// <summary>
    /// How often the client sent the request, including resends and redirects. It is 0 if the request never left the
    /// client. A request that consists of several messages, such as a transaction, counts once.
    /// </summary>
    public int Sends { get; set; }

    /// <summary>
    /// The operation's timeout. A write that times out has the outcome <see cref="Outcome.Unknown"/>. A read that times
    /// out is reported as failed, since it has no side effects.
    /// </summary>
    public long TimeoutMicros { get; set; } = 1_000_000;

    public Outcome Outcome { get; internal set; }

    /// <summary>False if the client may reuse the memory of the result once <c>OnCompleted</c> has returned.</summary>
    public virtual bool RetainsResult => true;

    /// <summary>The value returned by a successful get. It is immutable if <see cref="RetainsResult"/>.</summary>
    public ReadOnlyMemory<byte> Result { get; internal set; }

    /// <summary>The entries returned by a successful scan, otherwise null.</summary>
    public IReadOnlyList<KvEntry>? Entries { get; internal set; }

    /// <summary>A constant phrase that explains a failed or unknown outcome. Null for other outcomes.</summary>
    public string? Reason { get; internal set; }

    /// <summary>The node that responded or, if none did, the node that was contacted. Null if unknown.</summary>
    public int? Node { get; internal set; }

    public byte Rounds { get; internal set; }

    /// <summary>
    /// True if a read needed a parity element, or a write was stored with fewer than k data elements.
    /// </summary>
    public bool Degraded { get; internal set; }

    /// <summary>The deadline on the client's monotonic clock, set on submission.</summary>
    internal long DeadlineMicros { get; set; }

    /// <summary>
    /// Called on the client's event loop when the operation completes. It must not block, but may resubmit the
    /// operation.
    /// </summary>
    protected internal abstract void OnCompleted();

    /// <summary>
    /// Sets the outcome and calls <see cref="OnCompleted"/>. Used by clients outside this assembly, such as those for
    /// external stores and tests.
    /// </summary>
    public void CompleteAs(Outcome outcome, ReadOnlyMemory<byte> result = default, string? reason = null,
        IReadOnlyList<KvEntry>? entries = null, int? node = null)
    {
        Outcome = outcome;
        Result = result;
        Reason = reason;
        Entries = entries;
        Node = node;
        Rounds = 0;
        Degraded = false;
        OnCompleted();
    }
}
