using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// Rebuilds the state of a node that restarted empty, while the node serves requests. The hash space is divided into
/// slots. Several ranges of slots are recovered concurrently (<see cref="RebuildLane"/>), and the node votes in each
/// slot as soon as it is recovered. Concurrency and read rate are limited. Slots that clients request are recovered
/// first.
/// </summary>
internal sealed class Rebuild
{
    /// <summary>
    /// The burst allowance of the rate limit, so that a page does not have to wait for the next tick.
    /// </summary>
    private const long BurstMicros = 10_000;
    private const long StuckAfterMicros = 1_000_000;

    /// <summary>The most by which the number of busy lanes grows if the peers are distant.</summary>
    private const int MaxWindowFactor = 16;

    private readonly EccCode _code;
    private readonly EccOptions _options;
    private readonly Replica _replica;
    private readonly Readiness _readiness;
    private readonly IncarnationTracker _tracker;
    private readonly IncarnationLog _log;
    private readonly RebuildLane[] _lanes;
    private ulong _exchange;
    private long _now;
    private long _mayGoOnAt;
    private long _emptyAt = -1;
    private long _beganAt;
    private long _endedAt;
    private int? _slotsAtBegin;
    private long _progressAt;

    internal Rebuild(EccCode code, EccOptions options, Replica replica, NodePort port, CrashVector known,
        Readiness readiness, IncarnationTracker tracker, IncarnationLog log, PeerHealth health)
    {
        (_code, _options, _readiness) = (code, options, readiness);
        (_tracker, _log) = (tracker, log);
        _replica = replica;

        // Start exchange IDs at the nonce, so that they do not match late replies meant for an earlier process.
        _exchange = options.Nonce;
        var lanes = options.RebuildPagesAtOnce * (options.Distances.LongestMicros > 0 ? MaxWindowFactor : 1);
        Window = new CatchUpWindow(options.RebuildPagesAtOnce, lanes);
        _lanes = [.. Enumerable.Range(0, lanes)
            .Select(_ => new RebuildLane(code, options, replica, port, this, known, readiness, health))];
    }

    /// <summary>The number of lanes that may wait for responses at once.</summary>
    internal CatchUpWindow Window { get; }

    /// <summary>The peers that can add their elements to a listing.</summary>
    internal uint Offering { get; private set; }

    internal long RebuiltBytes => _lanes.Sum(l => l.RebuiltBytes);

    internal long ReadBytes { get; private set; }

    /// <summary>
    /// True if the rebuild has stalled because too few peers have the data for the missing hash slots.
    /// </summary>
    internal bool IsLost => IsRunning && _now - _progressAt >= _options.Distances.Fit(StuckAfterMicros)
        && _lanes.Any(l => l.IsHopeless);

    /// <summary>
    /// True if this process has listed every hash slot on q peers. A rebuild that resumed from a log has not, and the
    /// slots in its log may have missed writes while the node was down.
    /// </summary>
    internal bool HasListedAllKeys => _slotsAtBegin == 0 && _readiness.IsReady;

    /// <summary>True if slots are still missing and both the rate limit and the window allow another read.</summary>
    internal bool MayGoOn => IsRunning && _now + BurstMicros >= _mayGoOnAt && BusyLanes < Window.Size;

    private int BusyLanes => _lanes.Count(static lane => !lane.IsIdle);

    private bool IsRunning => _readiness.Standing == EccStanding.Recovering;

    /// <summary>
    /// Records the time at which the node started without its data. Also called when an interrupted rebuild resumes.
    /// </summary>
    internal void CameBackEmpty(long now) => (_emptyAt, _now, _slotsAtBegin) = (now, now, null);

    /// <summary>Records that the cluster is new, so no data was lost.</summary>
    internal void NothingToRebuild() => _emptyAt = -1;

    internal void Begin(long now)
    {
        (_beganAt, _progressAt, _mayGoOnAt) = (now, now, now);
        _slotsAtBegin = _readiness.ReadySlots;

        // Keys arrive in hash order. Sorting them once, at the first scan, is far cheaper than inserting each in order.
        _replica.Store.BeginLoad();
        Abandon();
        Tick(now);
    }

    /// <summary>Abandons the work in progress in all lanes.</summary>
    internal void Abandon()
    {
        foreach (var lane in _lanes)
        {
            lane.Clear();
        }
    }

    internal void Tick(long now)
    {
        _now = now;
        for (var i = 0; i < _lanes.Length && IsRunning; i++)
        {
            _lanes[i].Tick(now);
        }
    }

    /// <summary>Returns a new exchange ID, which matches a reply to its lane and request.</summary>
    internal ulong NextExchange() => ++_exchange;

    /// <summary>
    /// Chooses a range of missing hash slots that no other lane is rebuilding, starting at a slot that a client is
    /// waiting for, if any. Fetching many small slots takes little longer than fetching one, so the range covers up to
    /// an equal share of the unassigned slots.
    /// </summary>
    internal bool TryChoose(RebuildLane lane, out uint first, out uint end)
    {
        var (free, begin) = (0, FirstRequested(lane));
        for (var slot = 0; slot < Readiness.Slots; slot++)
        {
            if (IsFree(slot, lane))
            {
                free++;
                begin = begin < 0 ? slot : begin;
            }
        }

        if (free == 0)
        {
            (first, end) = (0, 0);
            return false;
        }

        var behind = begin;
        var max = Math.Min(begin + ((free + Window.Size - 1) / Window.Size), Readiness.Slots);
        while (behind < max && IsFree(behind, lane))
        {
            behind++;
        }

        (first, end) = ((uint)begin * EccSlotScan.GroupsPerSlot, (uint)behind * EccSlotScan.GroupsPerSlot);
        return true;
    }

    /// <summary>
    /// Returns the first requested slot that is missing and not assigned to another lane, or -1 if there is none.
    /// </summary>
    internal int FirstRequested(RebuildLane lane)
    {
        for (var slot = 0; slot < Readiness.Slots; slot++)
        {
            if (_readiness.IsRequested(slot) && IsFree(slot, lane))
            {
                return slot;
            }
        }

        return -1;
    }

    private bool IsFree(int slot, RebuildLane lane)
    {
        var isFree = !_readiness.IsSlotReady(slot);
        for (var i = 0; isFree && i < _lanes.Length; i++)
        {
            isFree = _lanes[i] == lane || !_lanes[i].Has(slot);
        }

        return isFree;
    }

    /// <summary>
    /// Forgets the peer's offer. A listing with elements is awaited without asking other peers, so it must not be
    /// requested from a peer that may be down or empty.
    /// </summary>
    internal void LinkDown(int node) => Offering &= ~(1u << node);

    internal void OnScanReply(int node, in EccSlotScanReply reply, int messageBytes)
    {
        Offering |= reply.OffersElements ? 1u << node : 0;
        Take(reply.Head, messageBytes);
        foreach (var lane in _lanes)
        {
            lane.OnScanReply(node, reply);
        }
    }

    internal void OnPullReply(int node, in EccPullReply reply, int messageBytes)
    {
        Take(reply.Head, messageBytes);
        foreach (var lane in _lanes)
        {
            lane.OnPullReply(node, reply);
        }
    }

    // The rate limit applies to received bytes.
    private void Take(in EccReplyHead head, int messageBytes)
    {
        ReadBytes += messageBytes;
        _mayGoOnAt = Math.Max(_mayGoOnAt, _now)
            + (long)((double)messageBytes * 1_000_000 / _options.RebuildBytesPerSecond);
        _tracker.HearAll(head, _code.Nodes);
    }

    /// <summary>
    /// Returns true if the peer knows a newer incarnation of this node. Its reply then carries no information about
    /// slots.
    /// </summary>
    internal bool IsOutbidFor(in EccReplyHead head) =>
        head.KnownCount > _options.Self.Index && head.KnownOf(_options.Self.Index) > _readiness.Incarnation;

    /// <summary>Records a lane's progress and enables voting in the given range of slots, which may be empty.</summary>
    internal void Recovered(int first, int behind)
    {
        _progressAt = _now;
        for (var slot = first; slot < behind; slot++)
        {
            _readiness.SlotRecovered(slot);
            _log.AppendSlot(slot);
        }

        _endedAt = _now;
    }

    internal void Report(IStatusSink sink)
    {
        var rebuiltBytes = RebuiltBytes;
        sink.Gauge("slots", Readiness.Slots);
        sink.Gauge("slots_ready", _readiness.ReadySlots);
        sink.Counter("rebuilt_bytes", rebuiltBytes);
        sink.Counter("rebuild_read_bytes", ReadBytes);
        sink.Counter("rebuild_keys", _lanes.Sum(l => l.RebuiltKeys));
        sink.Gauge("rebuild_read_percent_of_lost", rebuiltBytes == 0 ? 0 : 100 * ReadBytes / rebuiltBytes);
        sink.Gauge("came_back_empty", _emptyAt >= 0 ? 1 : 0);
        sink.Gauge("rebuild_ms", _emptyAt < 0
            ? 0 : ((_readiness.IsReady ? _endedAt : _now) - _emptyAt) / 1_000);
        sink.Gauge("rebuild_left_ms", LeftMillis());
    }

    /// <summary>
    /// Estimates the remaining time from this process's progress. Returns 0 if there is no progress yet or the rebuild
    /// is complete.
    /// </summary>
    private long LeftMillis()
    {
        var parts = _lanes.Sum(l => l.PartOfSlot);
        var done = _readiness.ReadySlots - (_slotsAtBegin ?? 0) + parts;
        return IsRunning && done > 0
            ? (long)((_now - _beganAt) / done * (Readiness.Slots - _readiness.ReadySlots - parts) / 1_000)
            : 0;
    }
}
