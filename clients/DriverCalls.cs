using Testbed.Client;

namespace Testbed.Clients;

/// <summary>
/// Chooses the thread that calls a driver for an operation. A driver is too slow to call while the load generator has
/// other operations to send, but waking a thread takes as long as a fast server does to respond.
/// </summary>
/// <param name="answer">Calls the driver.</param>
/// <param name="end">Completes the operation, whereupon its owner may submit the next.</param>
internal sealed class DriverCalls(Func<KvOperation, Task<ClientAnswer>> answer, Action<KvOperation, ClientAnswer> end)
{
    /// <summary>
    /// The longest streak of lone operations that are answered without a wait, as by a server on the same CPU. The
    /// streak may hold the socket event thread, which other sockets need.
    /// </summary>
    private const int MaxStreak = 256;

    /// <summary>The instance for which this thread is ending an operation, if it may take on the next.</summary>
    [ThreadStatic]
    private static DriverCalls? _ending;

    [ThreadStatic]
    private static KvOperation? _next;

    private int _streak;

    public void Begin(KvOperation operation)
    {
        if (operation.IsAlone && ++_streak <= MaxStreak)
        {
            _ = CarryOutAsync(operation);
            return;
        }

        _streak = 0;
        var left = operation;
        if (_ending == this && !operation.IsAlone)
        {
            // This thread takes on the last operation that it submits. An earlier one must not wait for it.
            (left, _next) = (_next, operation);
        }

        if (left is not null)
        {
            // A pool thread serves its own queue first, so with Task.Run a few clients would overtake all the others.
            // Any other thread has such a queue only under a virtual clock, which must see the work.
            var preferLocal = !Thread.CurrentThread.IsThreadPoolThread;
            ThreadPool.QueueUserWorkItem(queued => _ = CarryOutAsync(queued), left, preferLocal);
        }
    }

    private async Task CarryOutAsync(KvOperation operation)
    {
        var call = answer(operation);
        if (call.IsCompleted)
        {
            // Take on nothing, or one client could keep the thread while the others' answers wait for it.
            end(operation, await call);
            return;
        }

        var result = await call;
        _streak = 0;
        EndAndTakeNext(operation, result);
    }

    private void EndAndTakeNext(KvOperation operation, ClientAnswer result)
    {
        var outer = (_ending, _next);
        (_ending, _next) = (this, null);
        try
        {
            end(operation, result);
        }
        finally
        {
            var next = _next;
            (_ending, _next) = outer;
            if (next is not null)
            {
                _ = CarryOutAsync(next);
            }
        }
    }
}
