using System.Numerics;
using Testbed.Erasure;
using Testbed.Operations;
using Testbed.Store;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// Runs two types of background repair. <c>Fill</c> restores an element that this node lacks. <c>Widen</c> re-encodes a
/// value with all k data elements if it was written with fewer while nodes were down. Both start with a normal get and
/// have a concurrency limit. <c>Widen</c> is also rate-limited.
/// </summary>
internal sealed class RepairQueue : IOperationOwner
{
    private const long RetryDelayMicros = 500_000;

    /// <summary>The time allowed for each half of a repair, the get and the put.</summary>
    private const long StepTimeoutMicros = 1_000_000;
    private const long AllLiveForMicros = 1_000_000;
    private const long SweepGapMicros = 5_000;
    private const long SweepPauseMicros = 1_000_000;
    private const int KeysPerSweep = 1024;
    private const int MaxWidens = 65_536;
    private const int WidensPerSecondWhileSlow = 20;
    private readonly EccCode _code;
    private readonly EccOptions _options;
    private readonly Replica _replica;
    private readonly OperationEngine _engine;
    private readonly Stack<int> _fillSlots = new();
    private readonly Stack<int> _widenSlots = new();
    private readonly Queue<ReadOnlyMemory<byte>> _widens = new();
    private readonly ScanVisitor _visitor;
    private byte[] _after = [];
    private byte[] _lastSeen = [];
    private int _swept;
    private bool _sweepFoundWork;
    private long _nextSweepAt;
    private long _allLiveSince = long.MaxValue;
    private long _widenTokensAt;

    internal RepairQueue(EccCode code, EccOptions options, Replica replica, OperationEngine engine,
        int firstSlot)
    {
        _code = code;
        _options = options;
        _replica = replica;
        _engine = engine;
        var fills = options.Distances.Scale(options.FillsInFlight);
        for (var i = 0; i < fills; i++)
        {
            _fillSlots.Push(firstSlot + i);
        }

        for (var i = 0; i < options.Distances.Scale(options.WidensInFlight); i++)
        {
            _widenSlots.Push(firstSlot + fills + i);
        }

        _visitor = Visit;
    }

    internal static int SlotsFor(EccOptions options) =>
        options.Distances.Scale(options.FillsInFlight + options.WidensInFlight);

    internal long Fills { get; private set; }

    internal long Widens { get; private set; }

    // While a node is slow, every put is narrow, and widening them all would double the load. A few values are still
    // widened, because their pre-writes show when the node has recovered.
    private int WidensPerSecond =>
        _engine.Health.SlowWriters == 0 ? _options.WidensPerSecond : WidensPerSecondWhileSlow;

    /// <summary>Discards all queued repairs when the node is reset.</summary>
    internal void Clear()
    {
        _replica.Missing.Clear();
        _widens.Clear();
        _after = [];
    }

    internal void Tick(long now, bool isReady)
    {
        while (_fillSlots.Count > 0 && _replica.HasRoomFor(0)
            && _replica.Missing.TryTake(now, out var missing))
        {
            if (_replica.Store.TryGet(missing.Span, out var header, out _) && Replica.IsMissing(header))
            {
                _engine.Submit(_fillSlots.Pop(), OperationKind.Fill, GetOf(missing, now), this);
            }
        }

        // Re-encoding at full width only saves memory, so pause it during rebuilds, which restore fault tolerance.
        var allLive = isReady && _engine.Health.LiveVoters == _code.AllNodes;
        _allLiveSince = allLive ? Math.Min(_allLiveSince, now) : long.MaxValue;
        var mayWiden = allLive && now - _allLiveSince >= AllLiveForMicros;
        while (mayWiden && _widenSlots.Count > 0 && now >= _widenTokensAt && _widens.TryDequeue(out var key))
        {
            _widenTokensAt = Math.Max(_widenTokensAt, now - SweepGapMicros) + (1_000_000 / WidensPerSecond);
            if (_replica.Store.TryGet(key.Span, out var header, out _) && _replica.IsNarrow(header))
            {
                _engine.Submit(_widenSlots.Pop(), OperationKind.Widen, GetOf(key, now), this);
            }
        }

        // A scan would end the bulk load of a rebuild.
        if (isReady)
        {
            Sweep(now, mayWiden);
        }
    }

    private ClientOperation GetOf(ReadOnlyMemory<byte> key, long now) =>
        new(KvKind.Get, key, default, 0, now + (2 * _options.Distances.Fit(StepTimeoutMicros)));

    /// <summary>
    /// Scans the store for keys that need repair but are not queued, as happens after a restart, a queue overflow or a
    /// failed attempt.
    /// </summary>
    private void Sweep(long now, bool mayWiden)
    {
        var forFills = _replica.MissingElements > 0 && _replica.Missing.Count == 0;
        var forWidens = mayWiden && _replica.NarrowKeys > 0 && _widens.Count == 0
            && _options.WidensInFlight > 0;
        if (now < _nextSweepAt || (!forFills && !forWidens))
        {
            return;
        }

        _nextSweepAt = now + SweepGapMicros;
        _swept = 0;
        _lastSeen = [];
        _replica.Store.Scan(_after, _visitor);
        if (_swept > KeysPerSweep)
        {
            _after = _lastSeen;
            return;
        }

        // The pass is complete. Start the next one sooner if this one found work.
        _after = [];
        _nextSweepAt = now + (_sweepFoundWork ? RetryDelayMicros : SweepPauseMicros);
        _sweepFoundWork = false;
    }

    private bool Visit(ReadOnlySpan<byte> key, in RecordHeader header, ReadOnlySpan<byte> payload)
    {
        if (++_swept > KeysPerSweep)
        {
            _lastSeen = key.ToArray();
            return false;
        }

        if (Replica.IsMissing(header))
        {
            _sweepFoundWork |= _replica.Missing.Add(key.ToArray(), _engine.NowMicros);
        }
        else if (_replica.IsNarrow(header) && _widens.Count < MaxWidens && _options.WidensInFlight > 0
            && _code.ElementIndex(_options.Self.Index, EccCode.HashOf(key)) == 0)
        {
            // Only the node that stores element 0 re-encodes a value, so that nodes do not duplicate the work.
            _sweepFoundWork = true;
            _widens.Enqueue(key.ToArray());
        }

        return true;
    }

    public void Completed(OperationSlot slot, in ClientResult result)
    {
        if (slot.Kind == OperationKind.Widen)
        {
            _widenSlots.Push(slot.Index);
            Widens += result.Outcome == Outcome.Ok ? 1 : 0;
            return;
        }

        _fillSlots.Push(slot.Index);
        if (slot.Target.IsNone || result.Outcome is not (Outcome.Ok or Outcome.NotFound))
        {
            _replica.Missing.Add(slot.Key, _engine.NowMicros + RetryDelayMicros);
            return;
        }

        var hash = EccCode.HashOf(slot.Key.Span);
        _replica.Finalize(slot.Key.Span, hash, slot.Target);
        if (result.Outcome == Outcome.Ok
            && _replica.Fill(slot.Key.Span, hash, ElementOf(slot, hash, result)))
        {
            Fills++;
        }
        else if (_replica.Store.TryGet(slot.Key.Span, out var header, out _) && Replica.IsMissing(header))
        {
            _replica.Missing.Add(slot.Key, _engine.NowMicros + RetryDelayMicros);
        }
    }

    private EccElement ElementOf(OperationSlot slot, ulong hash, in ClientResult result)
    {
        var value = result.Value.Span;
        var width = slot.Target.Width;
        var blob = new byte[EccElement.BlobBytes(width, value.Length)];
        _code.Encode(value, Checksum.Of(value), width, _code.ElementIndex(_options.Self.Index, hash), blob);
        return new EccElement(slot.Target, value.Length, Checksum.Of(blob), blob);
    }

    internal void Report(IStatusSink sink)
    {
        sink.Counter("fills", Fills);
        sink.Counter("widens", Widens);
        sink.Gauge("missing_elements", _replica.MissingElements);
        sink.Gauge("narrow_keys", _replica.NarrowKeys);
        sink.Gauge("live_nodes", BitOperations.PopCount(_engine.Health.Live));
    }
}
