using System.Collections.Concurrent;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Machine.Timing;
using Testbed.Results;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>Measures the network between sites: its round trips, its traffic, and who leads where.</summary>
/// <param name="successes">Returns the number of successful operations so far.</param>
/// <param name="steadyNanos">The time from the start of the measurement to the first planned disturbance.</param>
internal sealed class NetworkMeter(
    SiteLinks links, RunClock clock, Func<long> successes, long steadyNanos, bool isSharded)
{
    /// <summary>A reading precedes its moment by this time, so that it ends before a fault changes the links.</summary>
    private const long LeadNanos = 30_000_000;

    private const long NotableQueueNanos = 20_000_000;

    private readonly ConcurrentQueue<SiteLeader> _leaders = new();
    private volatile bool _isMeasuring;
    private Reading? _first;
    private Reading? _lastSteady;
    private Reading? _last;

    private SiteMap Sites => links.Network.Sites;

    /// <summary>Takes readings at the start of the measurement, before its first fault, and at its end.</summary>
    /// <param name="running">The load, with which the measurement ends.</param>
    public async Task WatchAsync(long measuredFromNanos, Task running)
    {
        using var ended = new CancellationTokenSource();
        await Task.WhenAny(running, clock.DelayUntilAsync(measuredFromNanos - LeadNanos, ended.Token));
        _isMeasuring = true;
        _first = await ReadAsync();
        await Task.WhenAny(running, clock.DelayUntilAsync(measuredFromNanos + steadyNanos - LeadNanos, ended.Token));
        _lastSteady = await ReadAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ended.CancelAsync();
        _last = await ReadAsync();
        _isMeasuring = false;
        await links.FindBypassesAsync();
    }

    /// <summary>Notes a new leader in the latest sample of the nodes.</summary>
    public void AddSample(RoleTimeline roles)
    {
        var leader = _isMeasuring && !isSharded ? roles.ServingPrimaryAt(clock.NowNanos) : null;
        if (leader is not null && _leaders.LastOrDefault()?.Node != leader)
        {
            var site = Sites.SiteOf(roles.Nodes.ToList().IndexOf(leader));
            _leaders.Enqueue(new SiteLeader(leader, Sites.NameOf(site), clock.NowNanos));
        }
    }

    public RunFindings AddTo(RunFindings found)
    {
        var sites = Enumerable.Range(0, Sites.Count)
            .Select(site => new SiteMembers(Sites.NameOf(site), Sites.MembersAt(site)));
        var roundTrips = links.Network.Distances is null ? [] : Sites.Pairs.Select(RoundTripOf);
        double? steadyBytes = _lastSteady?.Bytes - _first?.Bytes;
        var operations = _lastSteady?.Successes - _first?.Successes;
        var metrics = new NetworkMetrics([.. sites], [.. roundTrips], [.. _leaders])
        {
            CrossSiteBytes = _last?.Bytes - _first?.Bytes,
            CrossSiteBytesPerOperation = steadyNanos > 0 && operations > 0 ? steadyBytes / operations : null,
            CatchUps = links.CatchUps,
        };
        return found.With(CauseKind.FaultNotAsPlanned, _lastSteady?.Delays?.WhyTooLate) with
        {
            Network = metrics, Notes = [.. found.Notes, .. FullLinks().Take(1)],
        };
    }

    /// <summary>Names the links whose queue added much to their round trip before the first fault.</summary>
    private IEnumerable<string> FullLinks()
    {
        if (links.Network.BytesPerSecond is not { } limit || _lastSteady?.Delays is not { WhyTooLate: null } delays)
        {
            yield break;
        }

        foreach (var (one, other) in Sites.Pairs)
        {
            var requested = (long)links.Network.RoundTripBetween(one, other).TotalNanoseconds;
            var queued = delays.RoundTripNanos(one, other) - requested;
            if (queued > Math.Max(requested / 2, NotableQueueNanos))
            {
                yield return $"the bandwidth of {Bandwidth.Format(limit)} was a limit: traffic between {Sites.NameOf(one)} "
                    + $"and {Sites.NameOf(other)} waited {Units.Nanos(queued)} for it";
            }
        }
    }

    private SiteRoundTrip RoundTripOf((int One, int Other) pair)
    {
        var (one, other) = pair;
        var requested = (long)links.Network.RoundTripBetween(one, other).TotalNanoseconds;
        var measured = _lastSteady?.Delays?.RoundTripNanos(one, other) ?? _last?.Delays?.RoundTripNanos(one, other);
        return new SiteRoundTrip(Sites.NameOf(one), Sites.NameOf(other), requested, measured);
    }

    private async Task<Reading> ReadAsync() =>
        new(await links.CrossedBytesAsync(), successes(), await links.DelaysAsync());

    private sealed record Reading(long? Bytes, long Successes, SiteDelays? Delays);
}
