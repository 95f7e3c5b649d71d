namespace Testbed.Raft;

/// <summary>
/// Holds back large operations that the leader would refuse. The leader limits the bytes of its uncommitted writes and
/// of its unread responses, so the client limits the bytes of its unanswered writes, and those of its unanswered reads.
/// </summary>
public sealed partial class RaftClientCore
{
    /// <summary>
    /// Half of the default of <see cref="RaftOptions.UncommittedBytes"/>. The other half is left for other clients, and
    /// for writes that have timed out.
    /// </summary>
    private const long WindowBytes = 32 * 1024 * 1024;

    /// <summary>
    /// Up to this size, it takes about 16,000 unanswered operations to reach a limit of the leader, which is an
    /// overload. A few larger operations can reach it on a leader that keeps up.
    /// </summary>
    private const int SmallBytes = 4 * 1024;

    /// <summary>The expected size of a read's response: the largest recent one, which decays with each read.</summary>
    private int _responseBytes;

    private void NoteResponse(int bytes) => _responseBytes = int.Max(bytes, _responseBytes - _responseBytes / 16);

    private int SizeOf(in Slot it)
    {
        if (it.IsRead)
        {
            return _responseBytes;
        }

        return it.Operation.Key.Length + it.Operation.Value.Length + it.Operation.Expected.Length;
    }

    /// <summary>Returns the next operation of a queue, or -1 if there is none that fits into the window.</summary>
    private int NextThatFits(in Line line)
    {
        if (line.Head < 0 || line.SentBytes == 0)
        {
            return line.Head;
        }

        var next = IsTooLate(_slots[line.Head], line) ? line.Tail : line.Head;
        return line.SentBytes + SizeOf(_slots[next]) <= WindowBytes ? next : -1;
    }

    /// <summary>
    /// Returns true if a large operation has waited so long that it would probably time out. The newest one goes first
    /// then. Otherwise a lasting overload would send each operation just before its deadline, and none would succeed.
    /// A retried write keeps its turn, because it holds up the session's window.
    /// </summary>
    private bool IsTooLate(in Slot it, in Line line) => SizeOf(it) > SmallBytes && !IsOfSession(it)
        && it.Operation.DeadlineMonotonicMicros - _now < line.TookMicros * 3 / 2;

    /// <summary>
    /// Returns true if an overloaded leader's refusal ends the operation. A large operation is retried instead. That
    /// happens if several clients share the leader, or before the client knows the size of the responses. The window
    /// bounds the load of these retries.
    /// </summary>
    private bool FailsInOverload(in Slot it) => it.Operation.SparesBusyNodes && SizeOf(it) <= SmallBytes;
}
