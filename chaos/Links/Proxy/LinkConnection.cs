using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Testbed.Links;

/// <summary>
/// One accepted connection and the one made for it. Each direction is a loop of its own that obeys the rule
/// of its pair: what a party sends, its end and its reset included, reaches the other only while that pair is
/// not stalled.
/// </summary>
internal sealed partial class LinkConnection(
    RuleBoard board, Socket client, IPEndPoint target, Flow up, Flow down, Action targetClosed)
{
    private const int BufferBytes = 64 * 1024;

    // In the place of a number of bytes: that party is gone.
    private const int SourceGone = -1;
    private const int SinkGone = -2;

    // A flow that never has to wait would keep its thread from all others.
    private const int TurnsWithoutWait = 16;
    private static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(5);

    // Never disposed: both pumps may still look at it, and without a timer there is nothing to free.
    private readonly CancellationTokenSource _end = new();
    private readonly Socket _server = new(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private bool _closed;

    /// <summary>From the one who dialled.</summary>
    public Flow Up { get; } = up;

    /// <summary>To the one who dialled.</summary>
    public Flow Down { get; } = down;

    /// <summary>
    /// Carries the connection until both directions have ended. Cancelled when it is closed from outside.
    /// </summary>
    public async Task RunAsync()
    {
        Up.Source = client;
        await OpenAsync().ConfigureAwait(false);
        if (!await DialAsync().ConfigureAwait(false))
        {
            targetClosed();

            // The refusal is an answer of the one who was dialled.
            await PassAsync(Down, 0).ConfigureAwait(false);
            Abort();
            return;
        }

        await Task.WhenAll(PumpAsync(Up, Down), PumpAsync(Down, Up)).ConfigureAwait(false);
        Close(reset: false);
    }

    /// <summary>
    /// Resets both sides; may be called from any thread and again. False: it was closed already.
    /// </summary>
    public bool Abort() => Close(reset: true);

    /// <summary>True when it carries the bytes of one of these pairs, by their numbers.</summary>
    public bool IsOf(IReadOnlySet<int> pairs) => pairs.Contains(Up.Pair) || pairs.Contains(Down.Pair);

    private bool IsStalledBy(RuleSnapshot rules) => rules.Of(Up.Pair).Stalls || rules.Of(Down.Pair).Stalls;

    /// <summary>Resets both sides when a rule wants it.</summary>
    public void Obey(RuleSnapshot rules)
    {
        if (rules.Of(Up.Pair).Resets || rules.Of(Down.Pair).Resets)
        {
            Abort();
        }
    }

    /// <summary>
    /// The handshake of TCP needs both directions: a connection made while either is stalled gets no further
    /// until neither is, and over a slow link it takes a round trip.
    /// </summary>
    private async Task OpenAsync()
    {
        RuleSnapshot rules;
        do
        {
            await PassAsync(Up, 0).ConfigureAwait(false);
            await PassAsync(Down, 0).ConfigureAwait(false);
            rules = board.Current;
        }
        while (IsStalledBy(rules));
        var roundTrip = rules.Of(Up.Pair).Delay + rules.Of(Down.Pair).Delay;
        if (roundTrip > TimeSpan.Zero)
        {
            await UntilAsync(Stopwatch.GetTimestamp() + LinkPace.Ticks(roundTrip.TotalSeconds)).ConfigureAwait(false);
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
            await _server.ConnectAsync(target, limit.Token).ConfigureAwait(false);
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
                count = await receive.ConfigureAwait(false);
            }
            catch (Exception e) when (IsGone(e))
            {
                count = SourceGone;
            }

            if (!board.Current.Of(flow.Pair).IsFree)
            {
                count = await CarryAsync(flow, buffer, count).ConfigureAwait(false);
            }

            // If the target has exited, the other side's next connection must already be refused.
            if (count <= 0 && flow == Down)
            {
                targetClosed();
            }

            if (count >= 0 && !await TrySendAsync(flow, sink, buffer[..count]).ConfigureAwait(false))
            {
                count = SinkGone;
            }

            if (count == SinkGone && flow == Up)
            {
                targetClosed();
            }

            if (count < 0)
            {
                // Whoever is left hears of it on the way that the bytes of the other one go.
                await PassAsync(count == SourceGone ? flow : reverse, 0).ConfigureAwait(false);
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

    /// <summary>Hands on what was read; nothing is the end of what the source sends.</summary>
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
                var sent = await sink.SendAsync(bytes, SocketFlags.None).ConfigureAwait(false);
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

    /// <summary>
    /// Waits until the rule of the flow lets bytes pass; resets the connection if it says so.
    /// </summary>
    private async Task PassAsync(Flow flow, int bytesInHand)
    {
        for (var rules = board.Current; rules.Of(flow.Pair).Stalls; rules = board.Current)
        {
            flow.Hold(bytesInHand);
            await rules.Superseded.WaitAsync(_end.Token).ConfigureAwait(false);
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

        // First the sockets: whoever waits for the end would close the client's without a reset.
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
            // It is gone already.
        }

        socket.Dispose();
    }

    private static bool IsGone(Exception e) => e is SocketException or ObjectDisposedException;
}
