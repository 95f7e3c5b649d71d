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

    /// <summary>Returns true if the queue has a first operation, and the window has capacity for it.</summary>
    private bool HeadFits(in Line line) =>
        line.Head >= 0 && (line.SentBytes == 0 || line.SentBytes + SizeOf(_slots[line.Head]) <= WindowBytes);

    /// <summary>
    /// Returns true if an overloaded leader's refusal ends the operation. A large operation is retried instead. That
    /// happens if several clients share the leader, or before the client knows the size of the responses. The window
    /// bounds the load of these retries.
    /// </summary>
    private bool FailsInOverload(in Slot it) => it.Operation.SparesBusyNodes && SizeOf(it) <= SmallBytes;
}
