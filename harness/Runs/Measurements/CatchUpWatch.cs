using System.Collections.Concurrent;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>Polls nodes after a fault is healed, until they report that they have caught up.</summary>
internal sealed class CatchUpWatch(ICluster cluster, RunClock clock)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan FirstPoll = TimeSpan.FromMilliseconds(10);
    private const long TimeoutNanos = 5_000_000_000;

    // The value is null until the node has caught up.
    private readonly ConcurrentDictionary<(int Fault, int Node), long?> _caughtUpNanos = new();
    private readonly ConcurrentDictionary<int, bool> _bySnapshot = new();
    private readonly ConcurrentDictionary<int, RebuildStatus> _rebuilds = new();
    private readonly ConcurrentDictionary<int, long> _lastTakenNanos = new();
    private readonly ConcurrentBag<Task> _watches = [];
    private volatile bool _allAreBack;
    private volatile bool _isLost;

    /// <summary>
    /// Returns the time at which the last node affected by the fault caught up, or null if any has not.
    /// </summary>
    public long? CaughtUpNanos(int faultId)
    {
        var nodes = _caughtUpNanos.Where(each => each.Key.Fault == faultId)
            .Select(each => each.Value).ToList();
        return nodes.Contains(null) ? null : nodes.Max();
    }

    /// <summary>
    /// Returns the time at which the last watched node caught up, or null while any is still being watched.
    /// </summary>
    public long? AllCaughtUpNanos() =>
        _watches.All(watch => watch.IsCompleted) ? _caughtUpNanos.Values.Max() ?? 0 : null;

    /// <summary>Returns true if the node's process had installed a snapshot by the time it caught up.</summary>
    public bool IsBySnapshot(int faultId) => _bySnapshot.GetValueOrDefault(faultId);

    /// <summary>
    /// Returns the last known rebuild progress of the node after the given fault, or null if it lost no data.
    /// </summary>
    public RebuildStatus? Rebuild(int faultId) => _rebuilds.GetValueOrDefault(faultId);

    /// <summary>
    /// Returns whether a fault made its node unavailable. If it did not, the node's catch-up from the previous fault
    /// continues.
    /// </summary>
    public Func<int, bool> TookAway { get; init; } = _ => true;

    /// <summary>Returns the injection time of the fault with the given id, or null if it is unknown.</summary>
    public Func<int, long?> AppliedNanos { get; init; } = _ => null;

    /// <summary>True if a node reported the cluster as LOST after all nodes were back up.</summary>
    public bool IsLost => _isLost;

    /// <summary>Begins to watch a node after its fault was healed.</summary>
    public void Begin(int faultId, int node, CancellationToken cancel)
    {
        var backNanos = long.MaxValue;
        if (TookAway(faultId))
        {
            backNanos = clock.NowNanos;
            var taken = AppliedNanos(faultId) ?? backNanos;
            _lastTakenNanos.AddOrUpdate(node, taken, (_, before) => Math.Max(before, taken));
        }

        _caughtUpNanos.TryAdd((faultId, node), null);
        _watches.Add(Task.Run(() => WatchAsync(faultId, node, backNanos, cancel), CancellationToken.None));
    }

    /// <summary>
    /// Waits until every watched node has caught up or the token is cancelled. Does not wait for a LOST cluster: all
    /// nodes are back up by now, so it cannot recover.
    /// </summary>
    public Task WaitAsync()
    {
        _allAreBack = true;
        return Task.WhenAll(_watches);
    }

    /// <summary>
    /// Returns true if the node reports that it has caught up. Retries for a few seconds, because a single probe can
    /// time out on a busy machine.
    /// </summary>
    public async Task<bool> IsCaughtUpSoonAsync(int node, CancellationToken cancel)
    {
        var begun = clock.NowNanos;
        var last = await clock.Time.PollAsync(Poll, TimeSpan.MaxValue, cancel).UntilAsync(
            () => cluster.StatusAsync(node, cancel),
            status => status is { IsCaughtUp: true } or { Rebuild.IsLost: true } || _isLost
                || clock.NowNanos - begun > TimeoutNanos);
        return last is { IsCaughtUp: true };
    }

    /// <summary>
    /// Returns the pause before the next poll: 4 % of the time so far, within limits. A fixed pause would either blur
    /// a short catch-up or disturb a long one. External stores are polled slowly, since a probe may start a program.
    /// </summary>
    private TimeSpan PauseAfter(TimeSpan waited) => cluster.HasStorageMetrics
        ? TimeSpan.FromTicks(Math.Clamp(waited.Ticks / 25, FirstPoll.Ticks, Poll.Ticks)) : Poll;

    private async Task WatchAsync(int faultId, int node, long backNanos, CancellationToken cancel)
    {
        var begun = clock.Time.GetTimestamp();
        try
        {
            // If a later fault takes the node down again, it counts as never having caught up from this fault.
            while (_lastTakenNanos.GetValueOrDefault(node) <= backNanos)
            {
                var status = await cluster.StatusAsync(node, cancel);
                var rebuild = status?.Rebuild;
                if (rebuild is { CameBackEmpty: true })
                {
                    _rebuilds[faultId] = rebuild;
                }

                if (status is { IsCaughtUp: true })
                {
                    _caughtUpNanos.TryUpdate((faultId, node), clock.NowNanos, null);
                    _bySnapshot[faultId] = status.SnapshotsInstalled > 0;
                    await (cluster.Network?.EndCatchUpAsync(faultId) ?? Task.CompletedTask);
                    return;
                }

                if (_allAreBack && rebuild is { IsLost: true })
                {
                    _isLost = true;
                    return;
                }

                var pause = PauseAfter(clock.Time.GetElapsedTime(begun));
                await Task.Delay(pause, clock.Time, cancel);
            }
        }
        catch (OperationCanceledException)
        {
            // The node did not catch up in time. The metric stays empty, and the summary reports that.
        }
    }
}
