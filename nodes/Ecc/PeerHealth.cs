using System.Numerics;

namespace Testbed.Ecc;

/// <summary>
/// The failure detector and the hedge timers. A node whose link is down is suspected at once; a node that
/// let three hedge timers pass, each in a new hedge period, is suspected until an answer to a probe comes in
/// time. On a slow disk a node answers reads at once and writes late: then it is left out of writes alone.
/// </summary>
internal sealed class PeerHealth
{
    internal const long HedgeFloorMicros = 2_000;
    internal const long WriteHedgeFloorMicros = 10_000;
    internal const long InitialHedgeMicros = 20_000;
    private const int WriteHedgeFactor = 3;
    private const long HedgeCeilingMicros = 500_000;
    private const long ProbeIntervalMicros = 50_000;

    private readonly LatencyWindow[] _reads;
    private readonly LatencyWindow[] _writes;
    private readonly LateNodes _late;
    private readonly LateNodes _lateWriters;
    private readonly long[] _nextProbeAt;
    private readonly ulong[] _probeIds;
    private readonly long[] _recoveringUntil;
    private readonly long[] _scratch;
    private readonly long _minHedgeMicros;

    /// <summary>Nodes whose last probe was a write.</summary>
    private uint _writeProbes;

    /// <summary>Nodes that were lately seen to rebuild: reads ask others first, and puts do not need them.</summary>
    private uint _recovering;

    /// <summary>A percentile has moved since the medians were taken.</summary>
    private bool _stale = true;

    /// <summary>No hedge comes sooner than after that time, whatever the response times say.</summary>
    internal PeerHealth(int nodes, long minHedgeMicros = 0)
    {
        _minHedgeMicros = minHedgeMicros;
        ReadHedgeMicros = WriteHedgeMicros = Math.Max(InitialHedgeMicros, minHedgeMicros);
        _reads = new LatencyWindow[nodes];
        _writes = new LatencyWindow[nodes];
        for (var i = 0; i < nodes; i++)
        {
            _reads[i] = new LatencyWindow(InitialHedgeMicros);
            _writes[i] = new LatencyWindow(InitialHedgeMicros / WriteHedgeFactor);
        }

        _late = new LateNodes(nodes);
        _lateWriters = new LateNodes(nodes);
        _nextProbeAt = new long[nodes];
        _probeIds = new ulong[nodes];
        _recoveringUntil = new long[nodes];
        _scratch = new long[nodes];
    }

    /// <summary>Nodes that messages can be sent to now.</summary>
    internal uint Up { get; private set; }

    /// <summary>Nodes that are up and not suspected.</summary>
    internal uint Live => Up & ~_late.Suspected;

    /// <summary>Those of them that were not lately seen to rebuild.</summary>
    internal uint LiveVoters => Live & ~_recovering;

    /// <summary>Live nodes whose writes are not late either.</summary>
    internal uint LiveWriters => Live & ~_lateWriters.Suspected;

    /// <summary>How long a read waits before it asks further nodes.</summary>
    internal long ReadHedgeMicros { get; private set; }

    /// <summary>
    /// How long a pre-write waits before it steps to a narrower width. That costs more than a read's hedge,
    /// so the wait is longer.
    /// </summary>
    internal long WriteHedgeMicros { get; private set; }

    internal void LinkUp(int node)
    {
        Up |= 1u << node;
        InTime(node, write: true);
    }

    internal void LinkDown(int node) => Up &= ~(1u << node);

    /// <summary>
    /// An answer came after that time. Late ones move the percentile but do not clear suspicion.
    /// </summary>
    internal void Answered(int node, long micros, bool write, long now)
    {
        var window = write ? _writes[node] : _reads[node];
        _stale |= window.Add(micros, now);
        if (micros <= (write ? WriteHedgeMicros : ReadHedgeMicros))
        {
            InTime(node, write);
        }
    }

    /// <summary>The node answered something whose time says nothing about operations: it lives.</summary>
    internal void Heard(int node) => _late.Clear(node);

    private void InTime(int node, bool write)
    {
        _late.Clear(node);
        if (write)
        {
            _lateWriters.Clear(node);
        }
    }

    /// <summary>
    /// The node is rebuilding what it lost: it answered without a vote, or asked for keys. After a while without
    /// such a sign it counts as a voter again.
    /// </summary>
    internal void Recovers(int node, long now)
    {
        _recovering |= 1u << node;
        _recoveringUntil[node] = now + ProbeIntervalMicros;
    }

    /// <summary>
    /// Adds nodes to those chosen until there are as many as wanted, in turn from the first one on: live ones
    /// that vote, then other live ones, then suspected ones.
    /// </summary>
    internal uint Choose(int wanted, int first, uint among, uint avoid, uint chosen)
    {
        ReadOnlySpan<uint> ranks = [LiveVoters & ~avoid, Live, Up];
        foreach (var rank in ranks)
        {
            for (var i = 0; i < _scratch.Length && BitOperations.PopCount(chosen) < wanted; i++)
            {
                chosen |= rank & among & (1u << ((first + i) % _scratch.Length));
            }
        }

        return chosen;
    }

    /// <summary>A hedge timer passed without the node's answer.</summary>
    internal void TimedOut(int node, long now, bool write)
    {
        _late.TimedOut(node, now, WriteHedgeMicros);
        if (write)
        {
            _lateWriters.TimedOut(node, now, WriteHedgeMicros);
        }
    }

    /// <summary>
    /// The node is no longer suspected if this answers a probe in time; one that wrote is answered by
    /// <paramref name="write"/> alone. The operation may have ended before, since it does not wait for
    /// suspected nodes.
    /// </summary>
    internal void ProbeAnswered(int node, ulong operationId, bool write, long now)
    {
        var isWrite = (_writeProbes & (1u << node)) != 0;
        if (_probeIds[node] != operationId || (isWrite && !write))
        {
            return;
        }

        _probeIds[node] = 0;
        if (now - (_nextProbeAt[node] - ProbeIntervalMicros) <= WriteHedgeMicros)
        {
            InTime(node, isWrite);
        }
    }

    /// <summary>
    /// Suspected nodes that shall take part in this operation to see whether they answer again.
    /// </summary>
    internal uint TakeProbes(long now, ulong operationId, bool write)
    {
        var probes = 0u;
        for (var rest = Up & ~(write ? LiveWriters : Live); rest != 0; rest &= rest - 1)
        {
            var node = BitOperations.TrailingZeroCount(rest);
            if (now >= _nextProbeAt[node])
            {
                _nextProbeAt[node] = now + ProbeIntervalMicros;
                _probeIds[node] = operationId;
                probes |= 1u << node;
            }
        }

        _writeProbes = write ? _writeProbes | probes : _writeProbes & ~probes;
        return probes;
    }

    /// <summary>
    /// Brings the hedge times up to date: the median over the nodes of their 95th percentiles, so that a slow
    /// minority does not lengthen everybody's wait.
    /// </summary>
    internal void Refresh(long now)
    {
        for (var rest = _recovering; rest != 0; rest &= rest - 1)
        {
            var node = BitOperations.TrailingZeroCount(rest);
            _recovering &= now < _recoveringUntil[node] ? uint.MaxValue : ~(1u << node);
        }

        if (!_stale)
        {
            return;
        }

        _stale = false;
        ReadHedgeMicros = Clamp(Median(_reads), HedgeFloorMicros);
        WriteHedgeMicros = Clamp(WriteHedgeFactor * Median(_writes), WriteHedgeFloorMicros);
    }

    private long Clamp(long micros, long floorMicros) =>
        Math.Max(_minHedgeMicros, Math.Clamp(micros, floorMicros, HedgeCeilingMicros));

    private long Median(LatencyWindow[] windows)
    {
        for (var i = 0; i < windows.Length; i++)
        {
            _scratch[i] = windows[i].P95Micros;
        }

        _scratch.AsSpan().Sort();
        return _scratch[_scratch.Length / 2];
    }
}
