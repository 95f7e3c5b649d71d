using Testbed.Checker;
using Testbed.Client;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>
/// One operation in flight and its buffers, used again and again. Filled and read by the engine's owner;
/// between submission and completion it belongs to the client.
/// </summary>
internal sealed class LoadSlot(LoadEngine engine, int number, int[] processes, int maxKeyBytes) : KvOperation
{
    private byte[] _value = [];
    private byte[] _expected = [];

    /// <summary>Its place among the engine's slots.</summary>
    public readonly int Number = number;

    /// <summary>The session of the operation under way, and the node it stays with; null: it has none.</summary>
    public int? Session, PinnedNode;

    /// <summary>Which of the store's clients carries the operation under way.</summary>
    public int Connection;

    /// <summary>
    /// Number of the logical client in the history; a new one after an unknown outcome. The slot has one for each
    /// connection, because a process is held to session guarantees, which a store owes only within one client.
    /// </summary>
    public int Process
    {
        get => processes[Connection];
        set => processes[Connection] = value;
    }

    public WorkloadOperation Work;

    public long IntendedNanos;

    /// <summary>When its first request was sent.</summary>
    public long StartNanos;

    /// <summary>When the request under way was sent.</summary>
    public long RequestNanos;

    /// <summary>When the request under way ended; written on the client's loop.</summary>
    public long EndNanos;

    public ulong KeyHash;

    /// <summary>What the history calls the request under way; null: it is left out.</summary>
    public HistoryKind? RecordedAs;

    /// <summary>Identity of the value being written, or of the value read; 0 for none.</summary>
    public ulong Identity;

    /// <summary>Identity of the value that a compare-and-set expects; else 0.</summary>
    public ulong ExpectedIdentity;

    /// <summary>What the value read looks like; written on the client's loop.</summary>
    public RecordCheck Check;

    /// <summary>True when the first request of two already needed parity.</summary>
    public bool FirstDegraded;

    /// <summary>True while a request is with the client.</summary>
    public bool InFlight;

    /// <summary>The client never ended it; a late completion is ignored.</summary>
    public bool Abandoned;

    /// <summary>Attempts at this operation, for phases that try again.</summary>
    public int Attempts;

    /// <summary>When a resting slot goes on.</summary>
    public long ReadyNanos;

    public LoadSlot? NextFinished;

    /// <summary>Room for a key that is not in the table.</summary>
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

    /// <summary>Says what the next request is, to the client and to the history.</summary>
    public void Request(RequestKind kind, HistoryKind? recordedAs, ulong identity = 0) =>
        (Kind, RecordedAs, Identity, Check, ExpectedIdentity, ExpectsValue, Expected) =
            (kind, recordedAs, identity, RecordCheck.Whole, 0, false, default);

    /// <summary>Room for the value that a compare-and-set expects.</summary>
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
            // Here rather than under the owner: values are checked on the client's loops, and none is kept.
            engine.Shape.Inspect(this);
        }

        engine.Finished(this);
    }
}
