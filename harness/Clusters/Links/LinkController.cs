using System.Collections.Concurrent;
using Testbed.Faults;
using Testbed.Injectors;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Clusters.Links;

/// <summary>
/// Injects and heals link faults through a link proxy, and waits until the proxy's counters confirm each change. Throws
/// <see cref="NodeControlException"/> if they do not. Faults may overlap, in which case their rules are combined.
/// Thread-safe.
/// </summary>
internal sealed class LinkController(ILinkControl control, int nodes, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    /// <summary>How long a link must carry no traffic to count as cut.</summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromMilliseconds(300);

    private static readonly TimeSpan HealTimeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<int, LinkRules> _inForce = [];
    private readonly SemaphoreSlim _turn = new(1);
    private IReadOnlyList<LinkRules> _network = [];

    /// <summary>
    /// How long to wait for a fault to take effect. Streams ping at least once per second, so there is always traffic.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>How long a heal waits for traffic in both directions before it accepts one.</summary>
    public TimeSpan OneWayAfter { get; init; } = Quiet;

    /// <summary>The bypass detector, or null if the nodes can only reach each other through the proxy.</summary>
    public BypassWatch? Bypasses { get; init; }

    /// <summary>True if the proxy was started with <see cref="LinkPlan.MirrorPorts"/>.</summary>
    public bool MirrorsPorts { get; init; }

    /// <summary>Returns true if an active fault blocks traffic in either direction between two endpoints.</summary>
    public bool IsCut(string one, string other) => _inForce.Values.Any(rules => rules.Effect.Stalls
        && (rules.Links.All.Contains(new(one, other)) || rules.Links.All.Contains(new(other, one))));

    /// <summary>Ensures that a node which has just become ready is reachable through the proxy too.</summary>
    public async Task RefreshPortsAsync(CancellationToken cancel)
    {
        if (MirrorsPorts)
        {
            // Ignore errors here. If the proxy has exited, the node host reports the failure.
            Task refresh = control.AskAsync("refresh", cancel);
            await refresh.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// Returns the periods in which the proxy did not run, each only once. Their times are relative to now. A proxy
    /// that has exited reports none.
    /// </summary>
    public async Task<IReadOnlyList<Period>> TakePausesAsync()
    {
        List<Period> pauses = [];
        try
        {
            foreach (var line in await control.AskAsync("pauses", CancellationToken.None))
            {
                if (line.Split(' ') is ["pause", "began_us_ago", var began, "ended_us_ago", var ended])
                {
                    pauses.Add(new Period(-1000 * ProxyCounters.Number(began), -1000 * ProxyCounters.Number(ended)));
                }
            }
        }
        catch (NodeControlException)
        {
            // The node host reports the failure of the proxy.
        }

        return pauses;
    }

    /// <summary>Sets the rules that apply beneath all faults.</summary>
    public Task SetNetworkAsync(IReadOnlyList<LinkRules> rules) => ChangeRulesAsync(() => _network = rules);

    public async Task<ProxyCounters> AskAsync(string command, CancellationToken cancel) =>
        new(await control.AskAsync(command, cancel));

    public async Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        var (links, effect) = (LinkSet.Of(fault, node, nodes), LinkEffect.Of(fault));
        Bypasses?.Begin(fault, links);
        try
        {
            await SetAsync(fault, new LinkRules(links, effect));
            if (fault.Kind == FaultKinds.Reset)
            {
                return await ResetAsync(links, cancel);
            }

            var evidence = effect.Stalls ? CutAsync(links, fault, cancel) : SlowAsync(links, effect, fault, cancel);
            return await evidence;
        }
        catch
        {
            // Clean up here, because the executor does not heal a fault whose injection failed.
            await LiftAsync(fault);
            throw;
        }
    }

    /// <summary>
    /// Heals a fault and waits until traffic flows again. One direction is enough if nothing is being sent in the
    /// other.
    /// </summary>
    /// <param name="isNodeUp">False if another fault keeps the node from sending anything.</param>
    public async Task<FaultEvidence> HealAsync(
        PlannedFault fault, int node, CancellationToken cancel, bool isNodeUp = true)
    {
        var links = LinkSet.Of(fault, node, nodes);
        var before = await AskAsync("counters", cancel);
        PairDelays? delays = LinkEffect.Of(fault).Stalls ? null : (await AskAsync("delays", cancel)).Delays(links.All);
        PairCounters? waited = delays is null && fault.Kind != FaultKinds.Reset ? before.Sum(links.All) : null;
        var liftedAt = await LiftAsync(fault);
        links = links.Without([.. _inForce.Values.Where(rules => rules.Effect.Stalls).SelectMany(r => r.Links.All)]);
        if (fault.Kind.SlowsLinks && !isNodeUp)
        {
            links = links.Without(links.All);
        }

        return await UntilAsync(
            HealTimeout,
            async (took, _) =>
            {
                var now = await AskAsync("counters", cancel);
                var silent = links.Directions.Where(pairs => now.Sum(pairs).Bytes == before.Sum(pairs).Bytes)
                    .SelectMany(pairs => pairs).ToList();
                var isOneWay = took > OneWayAfter && silent.Count < links.All.Count && now.Sum(silent).Held == 0;
                return silent.Count == 0 || isOneWay
                    ? new LinksHealed(links.Without(silent), time.GetElapsedTime(liftedAt), waited, delays) : null;
            },
            within => $"traffic on the links of {links.Name} did not resume within {within} after the fault was healed",
            cancel);
    }

    public void Dispose()
    {
        Bypasses?.Dispose();
        control.Dispose();
    }

    /// <summary>
    /// Waits until a partition takes effect: no bytes are forwarded for a while, and traffic is being blocked in every
    /// direction. Once the timeout expires, blocked traffic in one direction is enough, because the other may be idle.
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
                // Bytes read before the rule was set may still be in flight, so the quiet period starts at the last
                // forwarded byte.
                var now = await AskAsync("counters", cancel);
                quietFrom = now.Sum(links.All).Bytes == last.Bytes ? quietFrom : took;
                last = now.Sum(links.All);
                var isQuiet = took - quietFrom >= enoughQuiet || (isLate && timeout < Quiet);
                var isOneEnough = isLate || (timeout < Timeout && took > timeout / 2);
                return isQuiet && links.Show(pairs => now.Sum(pairs).Held > 0, isOneEnough)
                    ? new LinksCut(links.Name, took - quietFrom, now.Sum(links.Towards), now.Sum(links.From)) : null;
            },
            within => last.Held > 0 ? $"the links of {links.Name} still carried traffic {within} after they were cut"
                : $"nothing was sent over the cut links of {links.Name} for {within}, so the cut had no effect; increase the fault's duration or --rate",
            cancel);
    }

    /// <summary>
    /// Waits until the proxy reports the requested delay. If the fault has a rate limit, also waits until some traffic
    /// has been queued.
    /// </summary>
    private async Task<FaultEvidence> SlowAsync(
        LinkSet links, LinkEffect effect, PlannedFault fault, CancellationToken cancel)
    {
        var asked = fault.Asked;
        var delay = TimeSpan.FromMilliseconds(effect.DelayMillis + effect.JitterMillis);

        // Start timing before the first counter reading, so that a slow proxy response cannot inflate the measured
        // rate.
        var counted = time.GetTimestamp();
        var before = await AskAsync("counters", cancel);

        // Wait at least three times the delay: a new connection is delayed twice during the handshake and once more for
        // its first data.
        return await UntilAsync(
            fault.EvidenceTimeout(Timeout + delay, minimum: (delay * 3.25) + Poll),
            async (took, isLate) =>
            {
                var slow = await AskAsync("delays", cancel);
                var now = await AskAsync("counters", cancel);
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
                    (now.Sum(pairs).Bytes - before.Sum(pairs).Bytes) / time.GetElapsedTime(counted).TotalSeconds;
            },
            within => $"no traffic on the links of {links.Name} was delayed or throttled within {within}; requested: {asked}",
            cancel);

        // Require the delay plus half the jitter. About one chunk in four is delayed that long, so a few chunks are
        // enough.
        bool IsSlow(PairDelays delays) =>
            delays.Pieces > 0 && delays.MaxMillis >= effect.DelayMillis + (effect.JitterMillis / 2);
    }

    private Task<FaultEvidence> ResetAsync(LinkSet links, CancellationToken cancel) => UntilAsync(
        Timeout,
        async (_, _) =>
        {
            var answer = await control.AskAsync("reset " + string.Join(' ', links.All), cancel);
            var count = answer.Sum(line => ProxyCounters.Number(line.Split(' ')[^1]));
            return count > 0 ? new LinksReset(links.Name, count) : null;
        },
        within => $"cannot reset the connections of {links.Name}: found no open connection within {within}",
        cancel);

    /// <param name="look">Returns evidence that the change took effect, or null if there is none yet. Its arguments are
    /// the elapsed time and whether this is the last attempt.</param>
    private async Task<FaultEvidence> UntilAsync(
        TimeSpan timeout, Func<TimeSpan, bool, Task<FaultEvidence?>> look, Func<string, string> failure,
        CancellationToken cancel)
    {
        for (var begun = time.GetTimestamp(); ; await Task.Delay(Poll, time, cancel))
        {
            var took = time.GetElapsedTime(begun);
            var seen = await look(took, took > timeout);
            if (seen is not null || took > timeout)
            {
                return seen ?? throw new NodeControlException(failure(Invariant($"{timeout.TotalSeconds} s")));
            }
        }
    }

    /// <summary>
    /// Removes the fault's rules from the proxy. Returns a stopwatch that measures the time since their removal.
    /// </summary>
    private async Task<long> LiftAsync(PlannedFault fault)
    {
        var lastScan = Bypasses?.EndAsync(fault) ?? Task.CompletedTask;
        await SetAsync(fault, null);
        var liftedAt = time.GetTimestamp();
        await lastScan;
        return liftedAt;
    }

    private Task SetAsync(PlannedFault fault, LinkRules? rules)
    {
        // A reset is instantaneous and needs no rule.
        if (fault.Kind == FaultKinds.Reset)
        {
            return Task.CompletedTask;
        }

        return rules is null ? ChangeRulesAsync(() => _inForce.TryRemove(fault.Id, out _))
            : ChangeRulesAsync(() => _inForce.TryAdd(fault.Id, rules));
    }

    private async Task ChangeRulesAsync(Action change)
    {
        await _turn.WaitAsync();
        try
        {
            change();
            await control.AskAsync(LinkFaults.Command([.. _network, .. _inForce.Values]), CancellationToken.None);
        }
        finally
        {
            _turn.Release();
        }
    }
}
