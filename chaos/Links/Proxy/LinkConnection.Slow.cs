using System.Diagnostics;
using System.Net.Sockets;

namespace Testbed.Links;

/// <content>Forwards the flows that a rule stalls or slows down.</content>
internal sealed partial class LinkConnection
{
    /// <summary>
    /// A chunk of data from one socket read, with its delivery time. An empty chunk marks the end of the stream.
    /// </summary>
    private readonly record struct Piece(byte[] Bytes, int Count, long ReadAt, long DueAt);

    /// <summary>
    /// Forwards data while a rule applies to the flow. On a slow link, it keeps reading while earlier data is in
    /// flight, so a delay does not reduce throughput. Order is preserved. Returns the size of the last read once the
    /// link is fast again and nothing is in flight, or the end-of-flow marker when that is due.
    /// </summary>
    private async Task<int> CarryAsync(Flow flow, Memory<byte> buffer, int count)
    {
        var underWay = new Queue<Piece>();
        var bytes = 0;
        var hasEnded = false;
        var lastDue = 0L;
        var turns = 0;

        // Exclude time spent stalled or blocked on a full send buffer when measuring how late the proxy delivers data.
        var blockedUntil = 0L;
        int? read = count;
        Task<int>? reading = null;
        Task? due = null;
        while (true)
        {
            var passing = PassAsync(flow, bytes + Math.Max(0, read ?? 0));
            var isStalled = !passing.IsCompleted;
            await passing;
            blockedUntil = isStalled ? Stopwatch.GetTimestamp() : blockedUntil;
            var rules = board.Current;
            var pace = rules.PaceOf(flow.Pair);
            if (read is { } got)
            {
                if (pace is null && underWay.Count == 0)
                {
                    return got;
                }

                var now = Stopwatch.GetTimestamp();
                var piece = buffer[..Math.Max(0, got)].ToArray();
                lastDue = Math.Max(lastDue, pace?.ArrivalOf(piece.Length, now) ?? 0);
                underWay.Enqueue(new Piece(piece, got, now, lastDue));
                bytes += piece.Length;
                read = null;
                hasEnded = got <= 0;
            }

            if (underWay.TryPeek(out var first)
                && (pace is null || first.DueAt <= Stopwatch.GetTimestamp()))
            {
                if (first.Count <= 0)
                {
                    return first.Count;
                }

                var overdue = Stopwatch.GetElapsedTime(Math.Max(first.DueAt, blockedUntil));
                pace?.Passed(Stopwatch.GetElapsedTime(first.ReadAt), overdue);
                var sending = TrySendAsync(flow, flow.Sink!, first.Bytes);
                var isSinkFull = !sending.IsCompleted;
                if (!await sending)
                {
                    return SinkGone;
                }

                blockedUntil = isSinkFull ? Stopwatch.GetTimestamp() : blockedUntil;
                bytes -= underWay.Dequeue().Bytes.Length;
                due = null;
                continue;
            }

            if (!hasEnded && bytes < (pace?.Window ?? BufferBytes))
            {
                var max = Math.Min(BufferBytes, pace?.Piece ?? BufferBytes);
                reading ??= ReadAsync(flow.Source!, buffer[..max]);
            }

            due ??= underWay.Count == 0 ? null : UntilAsync(first.DueAt);
            Task?[] news = [rules.Superseded, reading, due];
            Task next = Task.WhenAny(news.OfType<Task>());
            turns = next.IsCompleted ? turns + 1 : 0;
            await next;
            if (turns >= TurnsWithoutWait)
            {
                turns = 0;
                await Task.Yield();
            }

            due = due is { IsCompleted: true } ? null : due;
            if (reading is { IsCompleted: true })
            {
                read = await reading;
                reading = null;
            }
        }
    }

    private static async Task<int> ReadAsync(Socket source, Memory<byte> buffer)
    {
        try
        {
            return await source.ReceiveAsync(buffer, SocketFlags.None);
        }
        catch (Exception e) when (IsGone(e))
        {
            return SourceGone;
        }
    }

    private Task UntilAsync(long timestamp) => PreciseTimer.Shared.UntilAsync(timestamp).WaitAsync(_end.Token);
}
