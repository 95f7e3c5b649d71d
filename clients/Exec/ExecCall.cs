using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Clients.Exec;

/// <summary>
/// An operation on its way to the program and back. Its buffers are read once, when it is written; until
/// then it can be ended as never sent, and never while it is being written.
/// </summary>
internal sealed class ExecCall(KvOperation operation, long number, long deadlineMillis)
{
    private const int Waiting = 0;
    private const int Writing = 1;
    private const int Sent = 2;
    private const int Ended = 3;
    private const int MinBackoffMillis = 20;
    private const int MaxBackoffMillis = 160;

    private int _state;

    public KvOperation Operation { get; } = operation;

    /// <summary>What it was asked for; the operation may be another one's after the end.</summary>
    public RequestKind Kind { get; } = operation.Kind;

    public bool IsRead { get; } = operation.IsRead;

    public IReadOnlyList<ListStep> Steps { get; } = operation.Steps;

    /// <summary>A compare-and-set that needs the key to be absent.</summary>
    public bool Creates { get; } = operation is { Kind: RequestKind.CompareAndSet, ExpectsValue: false };

    public long Number { get; } = number;

    public long DeadlineMillis { get; } = deadlineMillis;

    /// <summary>The error of the previous attempt, or null for the first attempt.</summary>
    public string? LastError { get; private init; }

    /// <summary>The wait before this attempt. It grows so that retries do not flood the program in an outage.</summary>
    public int BackoffMillis { get; private init; }

    /// <summary>Creates the next attempt. Returns null if the deadline would pass during its backoff.</summary>
    public ExecCall? NextAttempt(long nextNumber, string? error)
    {
        var backoff = Math.Clamp(2 * BackoffMillis, MinBackoffMillis, MaxBackoffMillis);
        return Environment.TickCount64 + backoff < DeadlineMillis
            ? new ExecCall(Operation, nextNumber, DeadlineMillis) { LastError = error, BackoffMillis = backoff }
            : null;
    }

    /// <summary>True when it may be written now; then <see cref="Written"/> follows.</summary>
    public bool TryWrite() => Interlocked.CompareExchange(ref _state, Writing, Waiting) == Waiting;

    public void Written() => Volatile.Write(ref _state, Sent);

    /// <summary>
    /// True for the one who ends it. <paramref name="mayHaveEffect"/> says whether the program may know of
    /// it.
    /// </summary>
    public bool TryEnd(out bool mayHaveEffect)
    {
        var state = Volatile.Read(ref _state);
        mayHaveEffect = state == Sent;
        return state is Waiting or Sent && Interlocked.CompareExchange(ref _state, Ended, state) == state;
    }
}
