using System.Collections.Concurrent;
using System.Reflection;

namespace Testbed.Tests.Unit.Support;

/// <summary>
/// Keeps the work that the current thread gives to the thread pool. A synchronization context does not see that work:
/// <c>Task.Run</c>, <c>CancelAsync</c>, <c>ConfigureAwait</c>, and even <c>WhenAny</c> or a semaphore bypass it.
/// All of them prefer the thread's local queue if it has one. So this class creates that queue, and hides it from the
/// pool's threads. It uses private names of the runtime; if one changes, every test of the clock fails at once.
/// </summary>
/// <remarks>
/// If the thread blocks on a task, the runtime hands the work that is still in the local queue to the pool. Work for
/// the pool's global queue is not kept either, so await a channel or a pipe directly, which captures the context.
/// </remarks>
internal sealed class PoolDiversion
{
    private const BindingFlags Any =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;

    private static readonly object Pool = typeof(ThreadPool).GetField("s_workQueue", Any)!.GetValue(null)!;

    private static readonly Action<object, Thread> Dispatch =
        Pool.GetType().GetMethod("DispatchWorkItem", Any)!.CreateDelegate<Action<object, Thread>>();

    private readonly TrySteal _takeOldest;

    public PoolDiversion()
    {
        var locals = Pool.GetType().GetMethod("GetOrCreateThreadLocals", Any)!.Invoke(Pool, null)!;
        var queue = locals.GetType().GetField("workStealingQueue", Any)!.GetValue(locals)!;
        Pool.GetType().GetNestedType("WorkStealingQueueList", Any)!.GetMethod("Remove", Any)!.Invoke(null, [queue]);
        _takeOldest = queue.GetType().GetMethod("TrySteal", Any)!.CreateDelegate<TrySteal>(queue);
    }

    private delegate object? TrySteal(ref bool isContended);

    /// <summary>Appends the work that was kept to the given queue, oldest first.</summary>
    public void MoveTo(BlockingCollection<Action> queue)
    {
        var isContended = false;
        while (_takeOldest(ref isContended) is { } work)
        {
            queue.Add(() => Dispatch(work, Thread.CurrentThread));
        }
    }
}
