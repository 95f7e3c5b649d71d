using System.Collections.Concurrent;
using Testbed.Transport;
using Testbed.Wire;

namespace Testbed.Node.Server;

/// <summary>
/// Requests of the host itself that wait for the core's answer. Made for many short ones: threads and timers
/// cost more than the store does.
/// </summary>
internal sealed class OutstandingCalls : IFrameSink, IDisposable
{
    /// <summary>The host's own client endpoint; streams count from 1.</summary>
    public const int ClientId = 0;

    private const int MaxCalls = 4096;
    private const long MaxBytes = 64 * 1024 * 1024;
    private const int SmallBytes = 4 * 1024;

    // Answers that one worker passes on: each saved worker is a thread less to wake.
    private const int AnswersPerWorker = 16;

    // One timer looks after the deadlines of all, while there are any.
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(20);

    private readonly NodeLoop _loop;
    private readonly TimeProvider _time;
    private readonly AnswerRoom _room;
    private readonly CancellationToken _stopping;
    private readonly ITimer _look;
    private readonly ConcurrentDictionary<ulong, Call> _calls = new();
    private long _count;
    private long _bytes;
    private long _lastId;
    private int _looks;

    /// <summary>Calls that wait when the node stops end soon after.</summary>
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

    /// <summary>A correlation id, never used twice.</summary>
    public ulong NextId() => (ulong)Interlocked.Increment(ref _lastId);

    /// <summary>
    /// Brings a frame to the core. The task ends with the answer, in a <see cref="TimeoutException"/> when
    /// there is none in time, or cancelled when the node stops. Bytes of a large answer are counted into the
    /// node's <see cref="AnswerRoom"/>: see <see cref="CountedBytes"/>. Null, and nothing is done, at the
    /// limit of calls or their bytes.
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
    /// Bytes of an answer that who receives it must count out of the node's <see cref="AnswerRoom"/>. Small
    /// ones are not counted: the transport takes them at once.
    /// </summary>
    public static int CountedBytes(in KvReply reply)
    {
        var bytes = reply.Value.Length + reply.Entries.Length;
        return bytes > SmallBytes ? bytes : 0;
    }

    /// <summary>
    /// Takes answers from the core. What lies in a buffer that is used again is copied; large values, many of
    /// which may wait to be read, are not.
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
        // Answers are taken at once: there is no stream that could stop reading.
    }

    public void Dispose() => _look.Dispose();

    // Whoever takes a call out ends it, nobody else.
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
        // A call that comes from now on sets the timer again itself.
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

    /// <summary>Answers that came together, passed on by one worker.</summary>
    private sealed class Answers : List<(Call Call, KvReply Reply)>, IThreadPoolWorkItem
    {
        public void Execute() => ForEach(answer => answer.Call.SetResult(answer.Reply));
    }
}
