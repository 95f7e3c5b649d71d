using System.Collections.Concurrent;
using Testbed.Transport;
using Testbed.Wire;

namespace Testbed.Node.Server;

/// <summary>
/// Tracks the host's requests that are waiting for a reply from the core. It is optimised for many short calls, where a
/// thread switch or timer per call would cost more than the store operation.
/// </summary>
internal sealed class OutstandingCalls : IFrameSink, IDisposable
{
    /// <summary>The client ID of the host itself. Stream IDs start at 1.</summary>
    public const int ClientId = 0;

    private const int MaxCalls = 4096;
    private const long MaxBytes = 64 * 1024 * 1024;
    private const int SmallBytes = 4 * 1024;

    // The number of replies per work item. Batching them wakes fewer threads.
    private const int AnswersPerWorker = 16;

    // A single timer checks all deadlines, and runs only while calls are pending.
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(20);

    private readonly NodeLoop _loop;
    private readonly TimeProvider _time;
    private readonly ResponseBudget _room;
    private readonly CancellationToken _stopping;
    private readonly ITimer _look;
    private readonly ConcurrentDictionary<ulong, Call> _calls = new();
    private long _count;
    private long _bytes;
    private long _lastId;
    private int _looks;

    /// <summary>Registers with the loop. Pending calls are cancelled shortly after the node begins to stop.</summary>
    public OutstandingCalls(NodeLoop loop, NodeRuntime node)
    {
        _loop = loop;
        _time = node.Time;
        _room = node.Answers;
        _stopping = node.Stopping;
        _look = node.Time.CreateTimer(
            _ => EndLate(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        loop.Register(ClientId, new Outbox(node.Pool, this, long.MaxValue, new ByteCounters(), _room));
    }

    /// <summary>Returns a unique correlation ID.</summary>
    public ulong NextId() => (ulong)Interlocked.Increment(ref _lastId);

    /// <summary>
    /// Submits a frame to the core and returns a task for the reply. The task fails with <see cref="TimeoutException"/>
    /// on timeout, and is cancelled if the node stops. Large replies are charged to the node's <see cref="ResponseBudget"/>
    /// (see <see cref="CountedBytes"/>). Returns null without submitting if too many calls or bytes are pending.
    /// </summary>
    public Task<KvReply>? TryAsk(ulong id, TimeSpan timeout, ReadOnlyMemory<byte> frame)
    {
        var deadline = _time.GetTimestamp() + (long)(timeout.TotalSeconds * _time.TimestampFrequency);
        var call = new Call(deadline, frame.Length);
        var isFull = Interlocked.Increment(ref _count) > MaxCalls
            | Interlocked.Add(ref _bytes, frame.Length) > MaxBytes;
        _calls[id] = call;
        if (isFull)
        {
            TakeOut(id);
            return null;
        }

        LookLater();
        _loop.Request(ClientId, frame);
        return call.Task;
    }

    /// <summary>
    /// Returns the number of bytes that the reply's receiver must release from the node's <see cref="ResponseBudget"/>.
    /// Small replies are not charged, because the transport accepts them immediately.
    /// </summary>
    public static int CountedBytes(in KvReply reply)
    {
        var bytes = reply.Value.Length + reply.Entries.Length;
        return bytes > SmallBytes ? bytes : 0;
    }

    /// <summary>
    /// Receives replies from the core. Data in pooled buffers is copied. Large values are not, because many of them may
    /// be waiting to be read.
    /// </summary>
    public Task WriteAsync(StreamFrame frame)
    {
        Answers? answers = null;
        foreach (var part in frame.Parts)
        {
            var messages = new FrameReader(part.Buffer.AsMemory(0, part.Length));
            while (messages.TryNext(out var message))
            {
                if (!KvReply.TryRead(message, out var reply) || TakeOut(reply.CorrelationId) is not { } call)
                {
                    continue;
                }

                _room.Waiting.Enter(CountedBytes(reply));
                answers ??= new Answers();
                answers.Add((call, FrameBuffers.IsRentedAgain(part.Buffer)
                    ? reply with { Value = reply.Value.ToArray(), Entries = reply.Entries.ToArray() }
                    : reply));
                if (answers.Count == AnswersPerWorker)
                {
                    ThreadPool.UnsafeQueueUserWorkItem(answers, preferLocal: false);
                    answers = null;
                }
            }
        }

        if (answers is not null)
        {
            ThreadPool.UnsafeQueueUserWorkItem(answers, preferLocal: false);
        }

        return Task.CompletedTask;
    }

    public void Abort()
    {
        // Replies are consumed immediately, so there is no stream to abort.
    }

    public void Dispose() => _look.Dispose();

    // Only the thread that removes a call may complete it.
    private Call? TakeOut(ulong id)
    {
        if (!_calls.TryRemove(id, out var call))
        {
            return null;
        }

        Interlocked.Decrement(ref _count);
        Interlocked.Add(ref _bytes, -call.RequestBytes);
        return call;
    }

    private void LookLater()
    {
        if (Interlocked.Exchange(ref _looks, 1) == 0)
        {
            _look.Change(LookEvery, Timeout.InfiniteTimeSpan);
        }
    }

    private void EndLate()
    {
        // Clear the flag first, so that any new call restarts the timer.
        Interlocked.Exchange(ref _looks, 0);
        var now = _time.GetTimestamp();
        var stops = _stopping.IsCancellationRequested;
        foreach (var (id, call) in _calls)
        {
            if (stops)
            {
                TakeOut(id)?.SetCanceled(_stopping);
            }
            else if (call.Deadline <= now)
            {
                TakeOut(id)?.SetException(new TimeoutException());
            }
        }

        if (!_calls.IsEmpty)
        {
            LookLater();
        }
    }

    private sealed class Call(long deadline, int requestBytes) : TaskCompletionSource<KvReply>
    {
        public long Deadline { get; } = deadline;

        public int RequestBytes { get; } = requestBytes;
    }

    /// <summary>A batch of replies that one thread pool work item completes.</summary>
    private sealed class Answers : List<(Call Call, KvReply Reply)>, IThreadPoolWorkItem
    {
        public void Execute() => ForEach(answer => answer.Call.SetResult(answer.Reply));
    }
}
