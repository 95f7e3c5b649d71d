using System.Diagnostics;
using System.Net.Sockets;

namespace Testbed.Links;

/// <content>Flows that a rule holds up.</content>
internal sealed partial class LinkConnection
{
    /// <summary>What was read at once, and when it arrives; no bytes are the end of the flow.</summary>
    private readonly record struct Piece(byte[] Bytes, int Count, long ReadAt, long DueAt);

    /// <summary>
    /// Goes on with what was read while a rule is about the flow. Over a slow link more is read while some is
    /// under way, so that a delay costs no throughput, and the order stays. Returns what was read last once
    /// nothing is under way and the link is quick, or the end of the flow when that arrives.
    /// </summary>
    private async Task<int> CarryAsync(Flow flow, Memory<byte> buffer, int count)
    {
        var underWay = new Queue<Piece>();
        var (bytes, hasEnded, lastDue) = (0, false, 0L);
        int? read = count;
        Task<int>? reading = null;
        Task? due = null;
        while (true)
        {
            await PassAsync(flow, bytes + Math.Max(0, read ?? 0)).ConfigureAwait(false);
            var rules = board.Current;
            var pace = rules.PaceOf(flow.Pair);
            if (read is { } got)
            {
                if (pace is null && underWay.Count == 0)
                {
                    return got;
                }

                var (now, piece) = (Stopwatch.GetTimestamp(), buffer[..Math.Max(0, got)].ToArray());
                lastDue = Math.Max(lastDue, pace?.ArrivalOf(piece.Length, now) ?? 0);
                underWay.Enqueue(new Piece(piece, got, now, lastDue));
                bytes += piece.Length;
                (read, hasEnded) = (null, got <= 0);
            }

            if (underWay.TryPeek(out var first)
                && (pace is null || first.DueAt <= Stopwatch.GetTimestamp()))
            {
                if (first.Count <= 0)
                {
                    return first.Count;
                }

                if (!await TrySendAsync(flow, flow.Sink!, first.Bytes).ConfigureAwait(false))
                {
                    return SinkGone;
                }

                pace?.Passed(Stopwatch.GetElapsedTime(first.ReadAt));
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
            await Task.WhenAny(news.OfType<Task>()).ConfigureAwait(false);
            due = due is { IsCompleted: true } ? null : due;
            if (reading is { IsCompleted: true })
            {
                read = await reading.ConfigureAwait(false);
                reading = null;
            }
        }
    }

    private static async Task<int> ReadAsync(Socket source, Memory<byte> buffer)
    {
        try
        {
            return await source.ReceiveAsync(buffer, SocketFlags.None).ConfigureAwait(false);
        }
        catch (Exception e) when (IsGone(e))
        {
            return SourceGone;
        }
    }

    /// <summary>Waits for a timestamp; timers count in whole milliseconds.</summary>
    private Task UntilAsync(long timestamp)
    {
        var left = Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), timestamp).TotalMilliseconds;
        return Task.Delay(TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling(left))), _end.Token);
    }
}
