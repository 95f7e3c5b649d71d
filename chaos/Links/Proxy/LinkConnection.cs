using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Testbed.Links;

/// <summary>
/// An accepted connection and the matching connection to the target. Each direction has its own loop, which applies the
/// rule of its (source, sink) pair. While a pair is stalled, no data, FIN or reset is forwarded.
/// </summary>
internal sealed partial class LinkConnection(
    RuleBoard board, Socket client, IPEndPoint target, Flow up, Flow down, Action targetClosed)
{
    private const int BufferBytes = 64 * 1024;

    // Sentinel byte counts that indicate which side has disconnected.
    private const int SourceGone = -1;
    private const int SinkGone = -2;

    // Yield after this many synchronous reads, so that a busy flow cannot monopolize the thread.
    private const int TurnsWithoutWait = 16;
    private static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(5);

    // Never disposed: both pumps may still use it, and without a timer there is nothing to free.
    private readonly CancellationTokenSource _end = new();
    private readonly Socket _server = new(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private bool _closed;

    /// <summary>The flow from the connecting party to the target.</summary>
    public Flow Up { get; } = up;

    /// <summary>The flow from the target to the connecting party.</summary>
    public Flow Down { get; } = down;

    /// <summary>
    /// Forwards data until both directions have ended. The task is cancelled if the connection is aborted.
    /// </summary>
    public async Task RunAsync()
    {
        Up.Source = client;
        await OpenAsync();
        if (!await DialAsync())
        {
            targetClosed();

            // The refusal travels from the target to the client, so that direction's rule applies to it.
            await PassAsync(Down, 0);
            Abort();
            return;
        }

        await Task.WhenAll(PumpAsync(Up, Down), PumpAsync(Down, Up));
        Close(reset: false);
    }

    /// <summary>
    /// Resets both sides. Returns false if the connection was already closed. Thread-safe and idempotent.
    /// </summary>
    public bool Abort() => Close(reset: true);

    /// <summary>Returns true if either direction belongs to one of the given pair indexes.</summary>
    public bool IsOf(IReadOnlySet<int> pairs) => pairs.Contains(Up.Pair) || pairs.Contains(Down.Pair);

    private bool IsStalledBy(RuleSnapshot rules) => rules.Of(Up.Pair).Stalls || rules.Of(Down.Pair).Stalls;

    /// <summary>Resets both sides if a rule requires it.</summary>
    public void Obey(RuleSnapshot rules)
    {
        if (rules.Of(Up.Pair).Resets || rules.Of(Down.Pair).Resets)
        {
            Abort();
        }
    }

    /// <summary>
    /// Simulates the TCP handshake, which needs both directions. Waits until neither is stalled and, on a slow link,
    /// for one more round trip.
    /// </summary>
    private async Task OpenAsync()
    {
        RuleSnapshot rules;
        do
        {
            await PassAsync(Up, 0);
            await PassAsync(Down, 0);
            rules = board.Current;
        }
        while (IsStalledBy(rules));
        var roundTrip = rules.Of(Up.Pair).Delay + rules.Of(Down.Pair).Delay;
        if (roundTrip > TimeSpan.Zero)
        {
            await UntilAsync(Stopwatch.GetTimestamp() + LinkPace.Ticks(roundTrip.TotalSeconds));
        }

        Obey(rules);
        _end.Token.ThrowIfCancellationRequested();
    }

    private async Task<bool> DialAsync()
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_end.Token);
        limit.CancelAfter(DialTimeout);
        try
        {
            await _server.ConnectAsync(target, limit.Token);
        }
        catch (Exception e) when (IsGone(e) || e is OperationCanceledException)
        {
            _end.Token.ThrowIfCancellationRequested();
            return false;
        }

        Up.Sink = Down.Source = _server;
        Down.Sink = client;
        return true;
    }

    private async Task PumpAsync(Flow flow, Flow reverse)
    {
        var source = flow.Source!;
        var sink = flow.Sink!;
        var buffer = GC.AllocateUninitializedArray<byte>(BufferBytes, pinned: true).AsMemory();
        var turns = 0;
        while (true)
        {
            int count;
            try
            {
                var receive = source.ReceiveAsync(buffer, SocketFlags.None);
                turns = receive.IsCompleted ? turns + 1 : 0;
                count = await receive;
            }
            catch (Exception e) when (IsGone(e))
            {
                count = SourceGone;
            }

            if (!board.Current.Of(flow.Pair).IsFree)
            {
                count = await CarryAsync(flow, buffer, count);
            }

            // The target may have exited. Probe its port before forwarding the close, so that an immediate reconnect is
            // refused.
            if (count <= 0 && flow == Down)
            {
                targetClosed();
            }

            if (count >= 0 && !await TrySendAsync(flow, sink, buffer[..count]))
            {
                count = SinkGone;
            }

            if (count == SinkGone && flow == Up)
            {
                targetClosed();
            }

            if (count < 0)
            {
                // The reset travels from the disconnected side to the other, so that direction's rule applies to it.
                await PassAsync(count == SourceGone ? flow : reverse, 0);
                Abort();
                return;
            }

            if (count == 0)
            {
                return;
            }

            if (turns >= TurnsWithoutWait)
            {
                turns = 0;
                await Task.Yield();
            }
        }
    }

    /// <summary>
    /// Forwards data, or shuts down sending if the buffer is empty. Returns false if the sink has disconnected.
    /// </summary>
    private static async ValueTask<bool> TrySendAsync(Flow flow, Socket sink, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            if (bytes.IsEmpty)
            {
                sink.Shutdown(SocketShutdown.Send);
                return true;
            }

            while (!bytes.IsEmpty)
            {
                var sent = await sink.SendAsync(bytes, SocketFlags.None);
                flow.Totals.Add(sent);
                bytes = bytes[sent..];
            }

            return true;
        }
        catch (Exception e) when (IsGone(e))
        {
            return false;
        }
    }

    /// <summary>Waits until the flow is no longer stalled, then resets the connection if a rule requires it.</summary>
    private async Task PassAsync(Flow flow, int bytesInHand)
    {
        for (var rules = board.Current; rules.Of(flow.Pair).Stalls; rules = board.Current)
        {
            flow.Hold(bytesInHand);
            await rules.Superseded.WaitAsync(_end.Token);
        }

        flow.Release();
        Obey(board.Current);
        _end.Token.ThrowIfCancellationRequested();
    }

    private bool Close(bool reset)
    {
        if (Interlocked.Exchange(ref _closed, true))
        {
            return false;
        }

        // Close the sockets before cancelling, or the listener would close the client's socket without a reset.
        CloseSocket(client, reset);
        CloseSocket(_server, reset);
        _end.Cancel();
        return true;
    }

    private static void CloseSocket(Socket socket, bool reset)
    {
        try
        {
            if (reset)
            {
                socket.LingerState = new LingerOption(true, 0);
            }
        }
        catch (Exception e) when (IsGone(e))
        {
            // The socket is already closed.
        }

        socket.Dispose();
    }

    private static bool IsGone(Exception e) => e is SocketException or ObjectDisposedException;
}
