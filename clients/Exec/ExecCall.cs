using Testbed.Client;
using Testbed.Clients.Connections;
using Testbed.Operations;

namespace Testbed.Clients.Exec;

/// <summary>
/// Tracks one request to a client program. The call cannot complete while the request is being serialized, because the
/// operation's buffers are in use. If it completes before serialization starts, the request is never sent.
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

    /// <summary>
    /// The operation type. It is copied because the operation object is reused after the call completes.
    /// </summary>
    public RequestKind Kind { get; } = operation.Kind;

    public bool IsRead { get; } = operation.IsRead;

    public IReadOnlyList<ListStep> Steps { get; } = operation.Steps;

    /// <summary>True for a compare-and-set that requires the key to be absent.</summary>
    public bool Creates { get; } = operation is { Kind: RequestKind.CompareAndSet, ExpectsValue: false };

    public long Number { get; } = number;

    public long DeadlineMillis { get; } = deadlineMillis;

    /// <summary>The error of the previous attempt, or null for the first attempt.</summary>
    public string? LastError { get; private init; }

    /// <summary>The wait before this attempt. It grows so that retries do not flood the program in an outage.</summary>
    public int BackoffMillis { get; private init; }

    /// <summary>Creates the next attempt. Returns null if the deadline would pass during its backoff.</summary>
    public ExecCall? NextAttempt(long nextNumber, string? error, TimeProvider time)
    {
        var backoff = Math.Clamp(2 * BackoffMillis, MinBackoffMillis, MaxBackoffMillis);
        return time.After(backoff) < DeadlineMillis
            ? new ExecCall(Operation, nextNumber, DeadlineMillis) { LastError = error, BackoffMillis = backoff }
            : null;
    }

    /// <summary>Claims the call for writing. If this returns true, call <see cref="Written"/> afterwards.</summary>
    public bool TryWrite() => Interlocked.CompareExchange(ref _state, Writing, Waiting) == Waiting;

    public void Written() => Volatile.Write(ref _state, Sent);

    /// <summary>
    /// Tries to end the call, and returns true for exactly one caller. <paramref name="mayHaveEffect"/> is true if the
    /// program may have received the request.
    /// </summary>
    public bool TryEnd(out bool mayHaveEffect)
    {
        var state = Volatile.Read(ref _state);
        mayHaveEffect = state == Sent;
        return state is Waiting or Sent && Interlocked.CompareExchange(ref _state, Ended, state) == state;
    }
}
