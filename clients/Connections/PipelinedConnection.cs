using System.Buffers;
using System.Net;
using System.Net.Security;
using Testbed.Transport;

namespace Testbed.Clients.Connections;

/// <summary>
/// One TCP connection with many requests in flight. It takes them while it still connects, never reconnects and
/// never sends anything twice. No thread is woken for a request: its caller writes it, and the
/// <see cref="EventThread"/> completes it. What those completions send leaves together.
/// </summary>
internal abstract class PipelinedConnection : IDisposable
{
    private const int ReadBytes = 80 * 1024;
    private const int MaxAnswerBytes = 1 << 30;
    private const int MaxStalledBytes = 16 << 20;

    /// <summary>After so many the server gets new work, and does it while the other answers are read.</summary>
    private const int AnswersPerWrite = 32;

    /// <summary>Then a reader that never had to wait leaves the event thread to the other sockets.</summary>
    private const int MaxReadsInRow = 16;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan TlsTimeout = TimeSpan.FromSeconds(10);

    private readonly Timer _timer;
    private ArrayBufferWriter<byte> _writing = new();
    private Stream? _stream;
    private long _timerDue = long.MaxValue;
    private bool _isHeld = true;
    private bool _isWriting;
    private bool _isStalled;
    private bool _isUnreachable;
    private volatile bool _isClosed;

    protected PipelinedConnection() => _timer = new Timer(_ => ExpireCalls());

    public bool IsClosed => _isClosed;

    /// <summary>Guards <see cref="Output"/> and the calls. No call is completed while it is held.</summary>
    protected Lock Gate { get; } = new();

    /// <summary>What the next <see cref="Flush"/> sends.</summary>
    protected ArrayBufferWriter<byte> Output { get; private set; } = new();

    /// <summary>Under the gate: the calls that have no answer yet.</summary>
    protected abstract IEnumerable<PendingCall> Calls { get; }

    public void Dispose() => Close(Delivery.Broken);

    /// <summary>Connects and reads, until the connection is closed. Never throws.</summary>
    /// <param name="tls">Null: none.</param>
    /// <param name="opened">Called once the connection is made.</param>
    public async Task RunAsync(
        DnsEndPoint server, SslClientAuthenticationOptions? tls, ByteCounters network, Action? opened,
        CancellationToken stop)
    {
        using var stopping = stop.UnsafeRegister(_ => Dispose(), null);
        var end = Delivery.Unreachable;

        // Here and after a failed write: callers may hold locks, under which no call must end.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            using var timeout = new CancellationTokenSource(ConnectTimeout);
            var socket = await CountingStream.ConnectAsync(server, network, onEventThread: true, timeout.Token)
                .ConfigureAwait(false);
            using var stream = tls is null ? socket : new SslStream(socket);
            lock (Gate)
            {
                ObjectDisposedException.ThrowIf(_isClosed, this);
                _stream = stream;
            }

            if (stream is SslStream secured)
            {
                timeout.CancelAfter(TlsTimeout);
                await secured.AuthenticateAsClientAsync(tls!, timeout.Token).ConfigureAwait(false);
            }

            end = Delivery.Broken;
            opened?.Invoke();
            await ReadAsync(stream).ConfigureAwait(false);
        }
        catch (Exception failed) when (failed is not OutOfMemoryException)
        {
            // After bytes that make no sense, too, nobody knows which answer is whose.
        }
        finally
        {
            Close(end);
        }
    }

    /// <summary>
    /// Handles the first message, and returns its length; 0 if it is not whole yet. Throws if it makes no sense.
    /// </summary>
    protected abstract int Take(ReadOnlySpan<byte> received);

    /// <summary>Under the gate: nobody waits for these any more.</summary>
    protected virtual void Abandon(PendingCall[] late)
    {
    }

    /// <summary>Under the gate: watches the call's deadline, or ends the call, which nobody awaits yet.</summary>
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
                await _stream!.WriteAsync(_writing.WrittenMemory).ConfigureAwait(false);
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
            Volatile.Write(ref _isHeld, false);
            Flush();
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

            var read = await reading.ConfigureAwait(false);
            if (read == 0)
            {
                return;
            }

            length = TakeAll(buffer.AsSpan(0, length + read));
        }
    }

    /// <summary>Moves what is left to the front, and returns its length.</summary>
    private int TakeAll(Span<byte> received)
    {
        var rest = received;
        for (var count = 1; ; count++)
        {
            Volatile.Write(ref _isHeld, true);
            if (Take(rest) is not (> 0 and var taken))
            {
                rest.CopyTo(received);
                return rest.Length;
            }

            rest = rest[taken..];
            if (count % AnswersPerWrite == 0)
            {
                Volatile.Write(ref _isHeld, false);
                Flush();
            }
        }
    }

    private void WakeAt(long deadline)
    {
        if (deadline < _timerDue && !_isClosed)
        {
            _timerDue = deadline;
            _timer.Change(PendingCall.Until(deadline), Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>One timer serves all calls: while answers come in time, it fires once in a timeout.</summary>
    private void ExpireCalls()
    {
        PendingCall[] late;
        lock (Gate)
        {
            var now = Environment.TickCount64;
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
        Array.ForEach(left, call => call.TrySetResult(end));
    }
}
