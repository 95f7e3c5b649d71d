using System.Collections.Concurrent;
using System.Diagnostics;
using Testbed.Faults;
using Testbed.Injectors;
using static System.FormattableString;

namespace Testbed.Harness.Clusters.Links;

/// <summary>
/// Applies link faults through a link proxy, and waits until its counters show that they took effect and that
/// they are gone; else it throws <see cref="NodeControlException"/>. Faults may overlap: the rules are always the
/// union of those in force. Calls may come at the same time.
/// </summary>
internal sealed class LinkController(ILinkControl control, int nodes) : IDisposable
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    /// <summary>Silence that counts as a cut.</summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromMilliseconds(300);

    private static readonly TimeSpan HealTimeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<int, LinkRules> _inForce = [];
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>For a fault to show. Streams ping at least every second, so there is always traffic.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>Null where nodes know no other way to each other than the proxy.</summary>
    public BypassWatch? Bypasses { get; init; }

    /// <summary>True if the proxy was started with <see cref="LinkPlan.MirrorPorts"/>.</summary>
    public bool MirrorsPorts { get; init; }

    /// <summary>Returns true if a fault currently stalls either direction between two parties.</summary>
    public bool IsCut(string one, string other) => _inForce.Values.Any(rules => rules.Effect.Stalls
        && (rules.Links.All.Contains(new(one, other)) || rules.Links.All.Contains(new(other, one))));

    /// <summary>Ensures that a node which has just become ready is reachable through the proxy too.</summary>
    public async Task RefreshPortsAsync(CancellationToken cancel)
    {
        if (MirrorsPorts)
        {
            // If the proxy has exited, its host reports that.
            Task refresh = control.AskAsync("refresh", cancel);
            await refresh.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public async Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        var (links, effect) = (LinkSet.Of(fault, node, nodes), LinkEffect.Of(fault));
        Bypasses?.Begin(fault, links);
        try
        {
            await SetAsync(fault, new LinkRules(links, effect)).ConfigureAwait(false);
            if (fault.Kind == FaultKinds.Reset)
            {
                return await ResetAsync(links, cancel).ConfigureAwait(false);
            }

            var evidence = effect.Stalls ? CutAsync(links, fault, cancel) : SlowAsync(links, effect, fault, cancel);
            return await evidence.ConfigureAwait(false);
        }
        catch
        {
            // Its executor will not undo a fault that was not applied.
            await LiftAsync(fault).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Returns once bytes flow in each direction, or in one while nobody sends in the other.</summary>
    public async Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        var links = LinkSet.Of(fault, node, nodes);
        var before = await AskAsync("counters", cancel).ConfigureAwait(false);
        PairDelays? delays = LinkEffect.Of(fault).Stalls ? null
            : (await AskAsync("delays", cancel).ConfigureAwait(false)).Delays(links.All);
        PairCounters? waited = delays is null && fault.Kind != FaultKinds.Reset ? before.Sum(links.All) : null;
        await LiftAsync(fault).ConfigureAwait(false);
        links = links.Without([.. _inForce.Values.Where(rules => rules.Effect.Stalls).SelectMany(r => r.Links.All)]);
        return await UntilAsync(
            HealTimeout,
            async (took, _) =>
            {
                var now = await AskAsync("counters", cancel).ConfigureAwait(false);
                var silent = links.Directions.Where(pairs => now.Sum(pairs).Bytes == before.Sum(pairs).Bytes)
                    .SelectMany(pairs => pairs).ToList();
                var isOneWay = took > Quiet && silent.Count < links.All.Count && now.Sum(silent).Held == 0;
                return silent.Count == 0 || isOneWay
                    ? new LinksHealed(links.Without(silent), took, waited, delays) : null;
            },
            within => $"no bytes flowed over the links of {links.Name} for {within} after they were healed",
            cancel).ConfigureAwait(false);
    }

    public void Dispose()
    {
        Bypasses?.Dispose();
        control.Dispose();
    }

    /// <summary>
    /// Waits for a stretch in which nothing passed while every direction held something back; at the timeout
    /// one direction is enough, the others may have had no traffic.
    /// </summary>
    private Task<FaultEvidence> CutAsync(LinkSet links, PlannedFault fault, CancellationToken cancel)
    {
        var timeout = fault.EvidenceTimeout(Timeout, minimum: Poll);
        var enoughQuiet = timeout < 2 * Quiet ? timeout / 2 : Quiet;
        var last = new PairCounters(-1, 0, 0);
        var quietFrom = TimeSpan.Zero;
        return UntilAsync(
            timeout,
            async (took, isLate) =>
            {
                // What was read before the rule came may still be on its way out: silence is counted from the
                // last byte.
                var now = await AskAsync("counters", cancel).ConfigureAwait(false);
                quietFrom = now.Sum(links.All).Bytes == last.Bytes ? quietFrom : took;
                last = now.Sum(links.All);
                var isQuiet = took - quietFrom >= enoughQuiet || (isLate && timeout < Quiet);
                return isQuiet && links.Show(pairs => now.Sum(pairs).Held > 0, isLate)
                    ? new LinksCut(links.Name, took - quietFrom, now.Sum(links.Towards), now.Sum(links.From)) : null;
            },
            within => last.Held > 0 ? $"bytes still passed on the links of {links.Name} {within} after they were cut"
                : $"nothing was sent over the cut links of {links.Name} for {within}, so the cut had no effect",
            cancel);
    }

    /// <summary>
    /// Waits until bytes took as long as was asked for, and had to wait for each other where they are limited.
    /// </summary>
    private async Task<FaultEvidence> SlowAsync(
        LinkSet links, LinkEffect effect, PlannedFault fault, CancellationToken cancel)
    {
        var asked = fault.Asked;
        var delay = TimeSpan.FromMilliseconds(effect.DelayMillis + effect.JitterMillis);

        // Both readings of the counters lie within this time, so slow answers cannot inflate a rate.
        var counted = Stopwatch.StartNew();
        var before = await AskAsync("counters", cancel).ConfigureAwait(false);
        return await UntilAsync(
            fault.EvidenceTimeout(Timeout + delay, minimum: (delay * 1.25) + Poll),
            async (took, isLate) =>
            {
                var slow = await AskAsync("delays", cancel).ConfigureAwait(false);
                var now = await AskAsync("counters", cancel).ConfigureAwait(false);
                var isLimited = effect.BytesPerSecond > 0 || effect.Egress > 0;
                var hasWaited = took >= Quiet || isLate;
                var hasSeenEnough = isLimited
                    ? slow.Delays(links.All).Queued > 0 && hasWaited
                    : links.Show(pairs => slow.Delays(pairs).AreEnough, isOneEnough: false) || hasWaited;
                if (!hasSeenEnough || !links.Show(pairs => IsSlow(slow.Delays(pairs)), isLate))
                {
                    return null;
                }

                return new LinksSlow(links.Name, slow.Delays(links.Towards), slow.Delays(links.From), asked)
                {
                    LinkRate = effect.BytesPerSecond > 0 ? links.All.Max(pair => RateOf([pair])) : null,
                    NodeRate = effect.Egress > 0 ? links.Directions.Max(RateOf) : null,
                };

                double RateOf(IReadOnlyList<LinkPair> pairs) =>
                    (now.Sum(pairs).Bytes - before.Sum(pairs).Bytes) / counted.Elapsed.TotalSeconds;
            },
            within => $"no traffic on the links of {links.Name} was delayed or throttled within {within}; requested: {asked}",
            cancel).ConfigureAwait(false);

        // Of some pieces every fourth or so takes that much of the jitter.
        bool IsSlow(PairDelays delays) =>
            delays.Pieces > 0 && delays.MaxMillis >= effect.DelayMillis + (effect.JitterMillis / 2);
    }

    private Task<FaultEvidence> ResetAsync(LinkSet links, CancellationToken cancel) => UntilAsync(
        Timeout,
        async (_, _) =>
        {
            var answer = await control.AskAsync("reset " + string.Join(' ', links.All), cancel).ConfigureAwait(false);
            var count = answer.Sum(line => ProxyCounters.Number(line.Split(' ')[^1]));
            return count > 0 ? new LinksReset(links.Name, count) : null;
        },
        within => $"{links.Name} had no connection to reset for {within}",
        cancel);

    /// <param name="look">Gets the time so far, and whether this is the last look.</param>
    private static async Task<FaultEvidence> UntilAsync(
        TimeSpan timeout, Func<TimeSpan, bool, Task<FaultEvidence?>> look, Func<string, string> failure,
        CancellationToken cancel)
    {
        for (var begun = Stopwatch.GetTimestamp(); ; await Task.Delay(Poll, cancel).ConfigureAwait(false))
        {
            var took = Stopwatch.GetElapsedTime(begun);
            var seen = await look(took, took > timeout).ConfigureAwait(false);
            if (seen is not null || took > timeout)
            {
                return seen ?? throw new NodeControlException(failure(Invariant($"{timeout.TotalSeconds} s")));
            }
        }
    }

    private async Task<ProxyCounters> AskAsync(string command, CancellationToken cancel) =>
        new(await control.AskAsync(command, cancel).ConfigureAwait(false));

    private Task LiftAsync(PlannedFault fault) =>
        Task.WhenAll(Bypasses?.EndAsync(fault) ?? Task.CompletedTask, SetAsync(fault, null));

    private async Task SetAsync(PlannedFault fault, LinkRules? rules)
    {
        // It is over at once, and takes no rule.
        if (fault.Kind == FaultKinds.Reset)
        {
            return;
        }

        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            _ = rules is null ? _inForce.TryRemove(fault.Id, out _) : _inForce.TryAdd(fault.Id, rules);
            await control.AskAsync(LinkFaults.Command(_inForce.Values), CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }
}
