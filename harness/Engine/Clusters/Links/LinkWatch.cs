using System.Diagnostics;
using System.Globalization;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Links;

/// <summary>
/// Waits until the proxy's metrics show that a link fault took effect, or that it is gone. Throws
/// <see cref="NodeControlException"/> when that was not seen in time.
/// </summary>
internal sealed class LinkWatch(ILinkControl control, LinkLimits limits)
{
    /// <summary>What has passed so far, and what is held back.</summary>
    public Task<ProxyCounters> CountersAsync(CancellationToken cancel) =>
        AskAsync("counters", ProxyCounters.Parse, cancel);

    /// <summary>How long bytes take over links that are slow.</summary>
    public Task<PairDelays> DelaysAsync(IReadOnlyList<LinkPair> pairs, CancellationToken cancel) =>
        AskAsync("delays", lines => PairDelays.Of(pairs, lines), cancel);

    /// <summary>
    /// Waits for a stretch in which nothing passed while every direction held something back; at the limit
    /// one direction is enough, the others may have had no traffic.
    /// </summary>
    public async Task<string> CutAsync(LinkSet links, CancellationToken cancel)
    {
        var begun = Stopwatch.GetTimestamp();
        var quietFrom = begun;
        long? passed = null;
        while (true)
        {
            var counters = await CountersAsync(cancel).ConfigureAwait(false);
            var (arriving, leaving) = (counters.Sum(links.Towards), counters.Sum(links.From));
            // What was read before the rule came may still be on its way out: silence is counted from the
            // last byte.
            if (arriving.Bytes + leaving.Bytes is var bytes && bytes != passed)
            {
                passed = bytes;
                quietFrom = Stopwatch.GetTimestamp();
            }

            var quiet = Stopwatch.GetElapsedTime(quietFrom);
            var overdue = Stopwatch.GetElapsedTime(begun) > limits.Effect;
            var everyDirection = (links.Towards.Count == 0 || arriving.HoldsBack)
                && (links.From.Count == 0 || leaving.HoldsBack);
            var some = arriving.HoldsBack || leaving.HoldsBack;
            if (quiet >= limits.Quiet && (everyDirection || (some && overdue)))
            {
                return LinkEvidence.Cut(links.Name, quiet, arriving, leaving);
            }

            if (overdue)
            {
                throw new NodeControlException(some
                    ? LinkEvidence.StillPassing(links.Name, limits.Effect)
                    : LinkEvidence.NothingOffered(links.Name, limits.Effect));
            }

            await Task.Delay(limits.Poll, cancel).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Waits until bytes took as long as was asked for, in every direction, and had to wait for each other
    /// where they are limited; at the limit one direction is enough.
    /// </summary>
    public async Task<string> SlowAsync(
        LinkSet links, LinkEffect effect, string asked, CancellationToken cancel)
    {
        var before = await CountersAsync(cancel).ConfigureAwait(false);
        var begun = Stopwatch.GetTimestamp();
        var limit = limits.Effect + TimeSpan.FromMilliseconds(effect.DelayMillis + effect.JitterMillis);
        while (true)
        {
            await Task.Delay(limits.Poll, cancel).ConfigureAwait(false);
            var towards = await DelaysAsync(links.Towards, cancel).ConfigureAwait(false);
            var from = await DelaysAsync(links.From, cancel).ConfigureAwait(false);
            var took = Stopwatch.GetElapsedTime(begun);
            var everyDirection = (links.Towards.Count == 0 || IsSlow(towards))
                && (links.From.Count == 0 || IsSlow(from));
            var isLimited = effect.BytesPerSecond == 0
                || (towards.Queued + from.Queued > 0 && took >= limits.Quiet);
            if (isLimited && (everyDirection || (took > limit && (IsSlow(towards) || IsSlow(from)))))
            {
                var counters = await CountersAsync(cancel).ConfigureAwait(false);
                var busiest = links.All.Max(pair => counters.Sum([pair]).Bytes - before.Sum([pair]).Bytes);
                double? rate = effect.BytesPerSecond == 0 ? null
                    : busiest / Stopwatch.GetElapsedTime(begun).TotalSeconds;
                return LinkEvidence.Slow(links.Name, towards, from, rate, asked);
            }

            if (took > limit)
            {
                throw new NodeControlException(LinkEvidence.NeverSlow(links.Name, limit, asked));
            }
        }

        // Of some pieces every fourth or so takes that much of the jitter.
        bool IsSlow(PairDelays delays) =>
            delays.Pieces > 0 && delays.MaxMillis >= effect.DelayMillis + (effect.JitterMillis / 2);
    }

    /// <summary>Waits until bytes flow in each direction; returns how long that took.</summary>
    public async Task<TimeSpan> BytesAsync(LinkSet links, ProxyCounters before, CancellationToken cancel)
    {
        var begun = Stopwatch.GetTimestamp();
        while (true)
        {
            var counters = await CountersAsync(cancel).ConfigureAwait(false);
            var took = Stopwatch.GetElapsedTime(begun);
            if (Flow(links.Towards) && Flow(links.From))
            {
                return took;
            }

            if (took > limits.Mend)
            {
                throw new NodeControlException(LinkEvidence.StillSilent(links.Name, limits.Mend));
            }

            await Task.Delay(limits.Poll, cancel).ConfigureAwait(false);

            bool Flow(IReadOnlyList<LinkPair> pairs) =>
                pairs.Count == 0 || counters.Sum(pairs).Bytes > before.Sum(pairs).Bytes;
        }
    }

    /// <summary>Resets the connections of these links once there are any.</summary>
    public async Task<string> ResetAsync(LinkSet links, CancellationToken cancel)
    {
        var command = string.Join(' ', links.All.Select(pair => pair.ToString()).Prepend("reset"));
        for (var begun = Stopwatch.GetTimestamp(); ;)
        {
            var count = await AskAsync(
                command, lines => int.Parse(lines[0].Split(' ')[1], CultureInfo.InvariantCulture), cancel)
                .ConfigureAwait(false);
            if (count > 0)
            {
                return LinkEvidence.Reset(links.Name, count);
            }

            if (Stopwatch.GetElapsedTime(begun) > limits.Effect)
            {
                throw new NodeControlException(LinkEvidence.NothingToReset(links.Name, limits.Effect));
            }

            await Task.Delay(limits.Poll, cancel).ConfigureAwait(false);
        }
    }

    private async Task<T> AskAsync<T>(
        string command, Func<IReadOnlyList<string>, T> read, CancellationToken cancel)
    {
        var lines = await control.AskAsync(command, cancel).ConfigureAwait(false);
        try
        {
            return read(lines);
        }
        catch (Exception e) when (e is FormatException or ArgumentException or IndexOutOfRangeException)
        {
            throw new NodeControlException("the link proxy's answer was not understood: " + e.Message);
        }
    }
}

/// <summary>How long evidence is waited for.</summary>
internal sealed record LinkLimits
{
    /// <summary>Between two looks at the counters.</summary>
    public TimeSpan Poll { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>Silence that counts as a cut.</summary>
    public TimeSpan Quiet { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>
    /// Longest wait for a fault to show. Streams ping at least every second, so there is always traffic.
    /// </summary>
    public TimeSpan Effect { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>Longest wait for bytes after a link was mended.</summary>
    public TimeSpan Mend { get; init; } = TimeSpan.FromSeconds(10);
}
