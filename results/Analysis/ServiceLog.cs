using System.Runtime.InteropServices;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// The history of either reads or writes, condensed to the times that decide an outage. Its size does not depend on the
/// rate: 24 bytes per window, and about 100 more for a window with a failed or slow request.
/// </summary>
internal sealed class ServiceLog
{
    public const long WindowNanos = WindowRow.LengthNanos;

    /// <summary>A request that takes this long while others are answered promptly was waiting for its shard.</summary>
    public const long StuckNanos = 500_000_000;

    private readonly Dictionary<long, Trouble> _troubles = [];
    private Activity[] _windows = new Activity[1024];

    /// <summary>The number of windows up to the last completed request.</summary>
    public long WindowCount { get; private set; }

    public bool HasTrouble => _troubles.Count > 0;

    /// <summary>Adds a request. Requests may be added in any order.</summary>
    /// <param name="isUsual">True if the distance of its node explains its latency.</param>
    public void Add(Outcome outcome, long sentNanos, long tookNanos, bool isUsual)
    {
        var sent = Math.Max(0, sentNanos);
        var (last, offset) = Math.DivRem(sent + tookNanos, WindowNanos);
        WindowCount = Math.Max(WindowCount, last + 1);
        if (last >= _windows.Length)
        {
            Array.Resize(ref _windows, (int)(2 * last));
        }

        _windows[sent / WindowNanos].Sent += outcome == Outcome.Shed ? 0 : 1;
        if (outcome.IsAnswer())
        {
            _windows[last].AddAnswer((int)offset, tookNanos, isUsual);
            _windows[sent / WindowNanos].AddServed(tookNanos);
        }

        if (!outcome.IsAnswer() || (tookNanos >= WindowNanos && !isUsual))
        {
            ref var trouble = ref CollectionsMarshal.GetValueRefOrAddDefault(_troubles, sent / WindowNanos, out _);
            trouble ??= new Trouble();
            trouble.Add(outcome, sent, tookNanos);
        }
    }

    public int SentIn(long window) => window < WindowCount ? _windows[window].Sent : 0;

    /// <summary>Returns the lowest latency of the requests sent in a window, or null if none was answered.</summary>
    public long? FastestSentIn(long window) =>
        window < WindowCount && _windows[window].FastestMicros is > 0 and var micros ? micros * 1000L : null;

    /// <summary>Returns the answers that arrived in a window, or null if none did.</summary>
    public Answers? AnswersIn(long window)
    {
        if (window >= WindowCount || _windows[window] is not { AfterLast: > 0 } found)
        {
            return null;
        }

        var start = window * WindowNanos;
        return new Answers(
            start + found.First, found.FirstTookMicros * 1000L, found.IsFirstUsual, start + found.AfterLast - 1);
    }

    /// <summary>Returns the failed and slow requests of each window that touches the interval, in order.</summary>
    public IEnumerable<Trouble> Troubles(long fromNanos, long untilNanos)
    {
        for (var window = fromNanos / WindowNanos; window < WindowCount && window * WindowNanos < untilNanos; window++)
        {
            if (_troubles.TryGetValue(window, out var trouble))
            {
                yield return trouble;
            }
        }
    }

    public readonly record struct Answers(long FirstNanos, long FirstTookNanos, bool IsFirstUsual, long LastNanos);

    /// <summary>The requests that were sent in one window, and failed or were slow for their node.</summary>
    public sealed class Trouble
    {
        public int Failed { get; private set; }

        public int Shed { get; private set; }

        /// <summary>The requests that succeeded late, including <see cref="Stuck"/>.</summary>
        public int Slow { get; private set; }

        public int Stuck { get; private set; }

        public long FirstSentNanos { get; private set; } = long.MaxValue;

        public long LastEndNanos { get; private set; }

        /// <summary>
        /// The last time at which the store is known not to have served these requests. For a failed request that is
        /// when it was sent: the store may have dropped it, and have been back long before it timed out.
        /// </summary>
        public long UnservedNanos { get; private set; }

        /// <summary>The time at which the last failed request was sent, or 0 if none failed.</summary>
        public long LastFailedNanos { get; private set; }

        public long Index => FirstSentNanos / WindowNanos;

        public void Add(Outcome outcome, long sentNanos, long tookNanos)
        {
            FirstSentNanos = Math.Min(FirstSentNanos, sentNanos);
            LastEndNanos = Math.Max(LastEndNanos, sentNanos + tookNanos);
            if (outcome == Outcome.Shed)
            {
                Shed++;
            }
            else if (outcome.IsAnswer())
            {
                Slow++;
                Stuck += tookNanos >= StuckNanos ? 1 : 0;
                UnservedNanos = Math.Max(UnservedNanos, sentNanos + tookNanos);
            }
            else
            {
                Failed++;
                UnservedNanos = Math.Max(UnservedNanos, sentNanos);
                LastFailedNanos = Math.Max(LastFailedNanos, sentNanos);
            }
        }
    }

    /// <summary>Times are relative to the window. <c>AfterLast</c> is 0 if no answer arrived.</summary>
    private struct Activity
    {
        public int Sent;
        public int First;
        public uint FirstTookMicros;
        public bool IsFirstUsual;
        public int AfterLast;
        public uint FastestMicros;

        public void AddServed(long tookNanos)
        {
            var micros = (uint)Math.Max(1, tookNanos / 1000);
            FastestMicros = FastestMicros == 0 ? micros : Math.Min(FastestMicros, micros);
        }

        public void AddAnswer(int offset, long tookNanos, bool isUsual)
        {
            if (AfterLast == 0 || offset < First || (offset == First && tookNanos / 1000 > FirstTookMicros))
            {
                First = offset;
                FirstTookMicros = (uint)(tookNanos / 1000);
                IsFirstUsual = isUsual;
            }

            AfterLast = Math.Max(AfterLast, offset + 1);
        }
    }
}
