using System.Buffers;
using System.Net;
using System.Net.Security;
using Testbed.Transport;

namespace Testbed.Clients.Connections;

/// <summary>
/// A TCP connection with many requests in flight. It accepts requests while still connecting, and never reconnects or
/// resends. To avoid thread switches, requests are written on the caller's thread and completed on the
/// <see cref="EventThread"/>. New requests issued by completion callbacks are batched into one write.
/// </summary>
internal abstract class PipelinedConnection : IDisposable
{
    private const int ReadBytes = 80 * 1024;
    private const int MaxAnswerBytes = 1 << 30;
    private const int MaxStalledBytes = 16 << 20;

    /// <summary>
    /// The number of responses to process before flushing new requests, so that the server is not left idle.
    /// </summary>
    private const int AnswersPerWrite = 32;

    /// <summary>After this many synchronous reads, the reader yields the event thread to other sockets.</summary>
    private const int MaxReadsInRow = 16;

    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ITimer _timer;
    private ArrayBufferWriter<byte> _writing = new();
    private Stream? _stream;
    private long _timerDue = long.MaxValue;
    private long _heardAt = long.MinValue;
    private bool _isHeld = true;
    private bool _isWriting;
    private bool _isStalled;
    private bool _isUnreachable;
    private volatile bool _isClosed;

    protected PipelinedConnection(TimeProvider time)
    {
        Time = time;
        _timer = time.CreateTimer(_ => ExpireCalls(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The clock of the calls' deadlines.</summary>
    public TimeProvider Time { get; }

    public bool IsClosed => _isClosed;

    /// <inheritdoc cref="IConnection.HeardAt"/>
    public long HeardAt => Volatile.Read(ref _heardAt);

    /// <summary>True if responses are arriving, however late they are.</summary>
    public bool IsResponding => !_isClosed && HeardAt != long.MinValue
        && Time.GetElapsedTime(HeardAt) < ConnectionPolicy.BacklogPatience;

    /// <summary>Completes when the connection is closed.</summary>
    public Task Ended => _ended.Task;

    /// <summary>An open connection whose requests are batched too while this one's callbacks run, or null.</summary>
    public PipelinedConnection? Sibling { get; set; }

    /// <summary>
    /// Guards <see cref="Output"/> and the pending calls. Completion callbacks never run while this lock is held.
    /// </summary>
    protected Lock Gate { get; } = new();

    /// <summary>The buffer that the next <see cref="Flush"/> sends.</summary>
    protected ArrayBufferWriter<byte> Output { get; private set; } = new();

    /// <summary>The calls that have no response yet. The caller must hold <c>Gate</c>.</summary>
    protected abstract IEnumerable<PendingCall> Calls { get; }

    public void Dispose() => Close(Delivery.Broken);

    /// <summary>Connects and reads, until the connection is closed. Never throws.</summary>
    /// <param name="tls">The TLS options, or null for plain text.</param>
    public async Task RunAsync(
        DnsEndPoint server, SslClientAuthenticationOptions? tls, ByteCounters network, CancellationToken stop)
    {
        using var stopping = stop.UnsafeRegister(_ => Dispose(), null);
        var end = Delivery.Unreachable;

        // Yield first, because the caller may hold a lock and completion callbacks must not run under that lock.
        // WriteAsync yields after a failed write for the same reason.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            using var timeout = new CancellationTokenSource(ConnectionPolicy.LoginTimeout, Time);
            var socket = await CountingStream.ConnectAsync(server, network, onEventThread: true, timeout.Token);
            using var stream = tls is null ? socket : new SslStream(socket);
            lock (Gate)
            {
                ObjectDisposedException.ThrowIf(_isClosed, this);
                _stream = stream;
            }

            if (stream is SslStream secured)
            {
                await secured.AuthenticateAsClientAsync(tls!, timeout.Token);
            }

            end = Delivery.Broken;
            await ReadAsync(stream);
        }
        catch (Exception failed) when (failed is not OutOfMemoryException)
        {
            // Close on any error. After malformed data, responses can no longer be matched to requests.
        }
        finally
        {
            Close(end);
        }
    }

    /// <summary>
    /// Handles the first message and returns its length, or 0 if it is incomplete. Throws if it is malformed.
    /// </summary>
    protected abstract int Take(ReadOnlySpan<byte> received);

    /// <summary>Discards calls that have timed out. Called with <c>Gate</c> held.</summary>
    protected virtual void Abandon(PendingCall[] late)
    {
    }

    /// <summary>
    /// Starts tracking a call's deadline, or fails the call and returns false. The caller must hold <c>Gate</c>;
    /// completing the call is safe here because nothing awaits it yet.
    /// </summary>
    protected bool Admit(PendingCall call)
    {
        if (_isClosed || (_isStalled && Output.WrittenCount > MaxStalledBytes))
        {
            call.SetResult(_isUnreachable ? Delivery.Unreachable : Delivery.Refused);
            return false;
        }

        WakeAt(call.Deadline);
        return true;
    }

    protected void Flush()
    {
        lock (Gate)
        {
            if (_isHeld || _isWriting || !TakeOutput())
            {
                return;
            }
        }

        _ = WriteAsync();
    }

    private bool TakeOutput()
    {
        _writing.ResetWrittenCount();
        (_writing, Output, _isStalled) = (Output, _writing, false);
        return _isWriting = _writing.WrittenCount > 0;
    }

    private async Task WriteAsync()
    {
        try
        {
            for (var hasMore = true; hasMore;)
            {
                await _stream!.WriteAsync(_writing.WrittenMemory);
                lock (Gate)
                {
                    hasMore = TakeOutput();
                }
            }
        }
        catch (Exception failed) when (failed is not OutOfMemoryException)
        {
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            Dispose();
        }
    }

    private async Task ReadAsync(Stream stream)
    {
        var (buffer, length, inRow) = (new byte[ReadBytes], 0, 0);
        while (length < MaxAnswerBytes)
        {
            Release();
            if (length == buffer.Length)
            {
                Array.Resize(ref buffer, Math.Min(2 * length, MaxAnswerBytes));
            }

            var reading = stream.ReadAsync(buffer.AsMemory(length));
            inRow = reading.IsCompleted ? inRow + 1 : 0;
            if (inRow == MaxReadsInRow)
            {
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            }

            var read = await reading;
            if (read == 0)
            {
                return;
            }

            Volatile.Write(ref _heardAt, Time.GetTimestamp());
            length = TakeAll(buffer.AsSpan(0, length + read));
        }
    }

    /// <summary>Handles all complete messages, moves the remainder to the front, and returns its length.</summary>
    private int TakeAll(Span<byte> received)
    {
        var rest = received;
        var sibling = Sibling;
        try
        {
            for (var count = 1; ; count++)
            {
                Hold();
                sibling?.Hold();
                if (Take(rest) is not (> 0 and var taken))
                {
                    rest.CopyTo(received);
                    return rest.Length;
                }

                rest = rest[taken..];
                if (count % AnswersPerWrite == 0)
                {
                    Release();
                    sibling?.Release();
                }
            }
        }
        finally
        {
            sibling?.Release();
        }
    }

    private void Hold() => Volatile.Write(ref _isHeld, true);

    private void Release()
    {
        Volatile.Write(ref _isHeld, false);
        Flush();
    }

    private void WakeAt(long deadline)
    {
        if (deadline < _timerDue && !_isClosed)
        {
            _timerDue = deadline;
            _timer.Change(Time.Until(deadline), Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>
    /// Times out overdue calls. All calls share one timer, which fires only once per timeout period while responses
    /// arrive on time.
    /// </summary>
    private void ExpireCalls()
    {
        PendingCall[] late;
        lock (Gate)
        {
            var now = Time.NowMillis();
            var isLate = Calls.Where(call => !call.Task.IsCompleted).ToLookup(call => call.Deadline <= now);
            (late, _timerDue) = ([.. isLate[true]], long.MaxValue);
            _isStalled |= late.Length > 0;
            WakeAt(isLate[false].Select(call => call.Deadline).DefaultIfEmpty(long.MaxValue).Min());
            Abandon(late);
        }

        Flush();
        Array.ForEach(late, call => call.TrySetResult(Delivery.Late));
    }

    private void Close(Delivery end)
    {
        PendingCall[] left;
        lock (Gate)
        {
            if (_isClosed)
            {
                return;
            }

            (_isClosed, _isUnreachable, left) = (true, end == Delivery.Unreachable, [.. Calls]);
        }

        _timer.Dispose();
        _stream?.Dispose();
        _ended.SetResult();
        Array.ForEach(left, call => call.TrySetResult(end));
    }
}
