using Testbed.Checker;
using Testbed.Client;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>
/// A reusable operation and its buffers. It belongs to the client between submission and completion, and otherwise to
/// the thread that owns the engine.
/// </summary>
internal sealed class LoadSlot(LoadEngine engine, int number, int[] processes, int maxKeyBytes) : KvOperation
{
    private byte[] _value = [];
    private byte[] _expected = [];

    /// <summary>The slot's index in the engine.</summary>
    public readonly int Number = number;

    /// <summary>
    /// The current operation's session id and the node that the session is pinned to. Both are null if clients are not
    /// pinned.
    /// </summary>
    public int? Session, PinnedNode;

    /// <summary>The index of the store client that executes the current operation.</summary>
    public int Connection;

    /// <summary>
    /// The logical process id in the history. It is replaced after an unknown outcome. The slot has one id per
    /// connection, because session guarantees are checked per process but only hold within one client.
    /// </summary>
    public int Process
    {
        get => processes[Connection];
        set => processes[Connection] = value;
    }

    public WorkloadOperation Work;

    public long IntendedNanos;

    /// <summary>The time at which the operation's first request was sent.</summary>
    public long StartNanos;

    /// <summary>The time at which the current request was sent.</summary>
    public long RequestNanos;

    /// <summary>The time at which the current request completed. Written on the client's thread.</summary>
    public long EndNanos;

    public ulong KeyHash;

    /// <summary>The operation type recorded in the history for the current request.</summary>
    public HistoryKind RecordedAs;

    /// <summary>The latest scan's response, or null if it has no intact one. Written on the client's thread.</summary>
    public ScanResult? Scanned;

    /// <summary>
    /// The unique id of the value being written or the value that was read, or 0 if there is no value.
    /// </summary>
    public ulong Identity;

    /// <summary>The id of the value that a compare-and-set expects, or 0 for other requests.</summary>
    public ulong ExpectedIdentity;

    /// <summary>The result of the integrity check on the value read. Written on the client's thread.</summary>
    public RecordCheck Check;

    /// <summary>True if the first of the operation's two requests was a degraded read, which needed parity.</summary>
    public bool FirstDegraded;

    /// <summary>The time that the operation's earlier requests waited in the client's own queue.</summary>
    public long EarlierQueuedNanos;

    /// <summary>True from the submission of a request until its completion is processed.</summary>
    public bool InFlight;

    /// <summary>True if the engine stopped waiting for the client. A late completion is ignored.</summary>
    public bool Abandoned;

    /// <summary>The number of attempts at this operation so far, in phases that retry.</summary>
    public int Attempts;

    /// <summary>The number of times that a workload's operation has been sent again.</summary>
    public byte Retries;

    /// <summary>True if an earlier attempt at the operation had an unknown outcome.</summary>
    public bool MayHaveWritten;

    /// <summary>True if the store is responsible for the failure of an earlier attempt.</summary>
    public bool HasStoreFailed;

    /// <summary>True if the client has shed any request of the operation.</summary>
    public bool WasEverShed;

    /// <summary>True if the current request is the first of its attempt.</summary>
    public bool BeginsAttempt;

    /// <summary>The counts of the operation's completed requests.</summary>
    public SendCounts Sent;

    /// <summary>The time at which the slot's backoff ends.</summary>
    public long ReadyNanos;

    public LoadSlot? NextFinished;

    /// <summary>True if the client, not the store, is responsible for the failure of the current request.</summary>
    public bool WasHeldBack => EndedInQueue || WasShed;

    public override bool RetainsResult => false;

    /// <summary>A buffer for a key that is not cached in the key table.</summary>
    public byte[] KeyBuffer { get; } = new byte[maxKeyBytes];

    /// <summary>
    /// The first <paramref name="bytes"/> bytes of the value buffer, which grows as needed.
    /// </summary>
    public Memory<byte> ValueBuffer(int bytes)
    {
        if (_value.Length < bytes)
        {
            _value = GC.AllocateUninitializedArray<byte>(bytes);
        }

        return new Memory<byte>(_value, 0, bytes);
    }

    /// <summary>
    /// Resets the slot for the next request, and sets the request type and the type recorded in the history.
    /// </summary>
    public void Request(RequestKind kind, HistoryKind recordedAs, ulong identity = 0) =>
        (Kind, RecordedAs, Identity, Check, ExpectedIdentity, ExpectsValue, Expected) =
            (kind, recordedAs, identity, RecordCheck.Whole, 0, false, default);

    /// <summary>Sets the value that a compare-and-set expects, and returns the buffer to fill with it.</summary>
    public Span<byte> Expect(ulong identity, int bytes)
    {
        _expected = _expected.Length < bytes ? new byte[bytes] : _expected;
        (ExpectedIdentity, ExpectsValue, Expected) = (identity, true, _expected.AsMemory(0, bytes));
        return _expected.AsSpan(0, bytes);
    }

    protected override void OnCompleted()
    {
        EndNanos = engine.Clock.NowNanos;
        if (Outcome == Outcome.Ok)
        {
            // Verify the value on the client's thread, because the response buffer is valid only during this callback.
            engine.Shape.Inspect(this);
        }

        engine.Finished(this);
    }
}
