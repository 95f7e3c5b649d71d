using System.Numerics;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// Detects failed nodes and computes hedge delays. A node is excluded as soon as its connection is lost. A node that
/// times out in three separate hedge periods is suspected of failure until it replies to a probe in time. A node that
/// times out only on writes, for example because of a slow disk, is still used for reads. A node that responds in
/// time, but consistently later than its peers, stays live, and operations avoid waiting for it. All delays here
/// are in addition to a distant node's <see cref="AllowanceMicros"/>.
/// </summary>
internal sealed class PeerHealth
{
    internal const long HedgeFloorMicros = 2_000;
    internal const long WriteHedgeFloorMicros = 10_000;
    internal const long InitialHedgeMicros = 20_000;
    private const int WriteHedgeFactor = 3;
    private const long HedgeCeilingMicros = 500_000;
    private const long ProbeIntervalMicros = 50_000;
    private const int AllowedRoundTrips = 2;

    private readonly LatencyWindow[] _reads;
    private readonly LatencyWindow[] _writes;
    private readonly LateNodes _late;
    private readonly LateNodes _lateWriters;
    private readonly SlowNodes _slowWriters;
    private readonly long[] _allowances;
    private readonly long[] _nextProbeAt;
    private readonly ulong[] _probeIds;
    private readonly long[] _recoveringUntil;
    private readonly long[] _scratch;
    private readonly long _minHedgeMicros;
    private readonly NodeDistances _distances;

    /// <summary>Nodes whose last probe was a write.</summary>
    private uint _writeProbes;

    /// <summary>
    /// The nodes recently seen rebuilding. Reads prefer other nodes, and puts do not require their acks.
    /// </summary>
    private uint _recovering;

    /// <summary>True if a percentile has changed since the medians were computed.</summary>
    private bool _stale = true;

    /// <summary>Creates the detector. <c>minHedgeMicros</c> is a lower bound on all hedge delays.</summary>
    internal PeerHealth(int nodes, int quorum, long minHedgeMicros = 0, NodeDistances? distances = null)
    {
        _distances = distances ?? NodeDistances.None;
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
        _allowances = [.. Enumerable.Range(0, nodes).Select(node => AllowedRoundTrips * _distances.MicrosTo(node))];
        SlowReaders = new SlowNodes(_allowances, quorum, minHedgeMicros);
        _slowWriters = new SlowNodes(_allowances, quorum, minHedgeMicros);
        _nextProbeAt = new long[nodes];
        _probeIds = new ulong[nodes];
        _recoveringUntil = new long[nodes];
        _scratch = new long[nodes];
    }

    /// <summary>A bit mask of the connected nodes.</summary>
    internal uint Up { get; private set; }

    /// <summary>
    /// The nodes that have replied since they were connected. Any other may still be starting, and ignore requests.
    /// </summary>
    internal uint Serving { get; private set; }

    /// <summary>A bit mask of the connected nodes that are not suspected of failure.</summary>
    internal uint Live => Up & ~_late.Suspected;

    /// <summary>The live nodes that were not recently seen rebuilding.</summary>
    internal uint LiveVoters => Live & ~_recovering;

    internal bool IsAnyRebuilding => _recovering != 0;

    /// <summary>The live nodes that also acknowledge writes in time.</summary>
    internal uint LiveWriters => Live & ~_lateWriters.Suspected;

    /// <summary>Compares the nodes' response times to reads.</summary>
    internal SlowNodes SlowReaders { get; }

    /// <summary>The live nodes that acknowledge writes consistently later than their peers.</summary>
    internal uint SlowWriters => Live & _slowWriters.Slow;

    /// <summary>The nodes that reads prefer.</summary>
    internal uint PromptVoters => LiveVoters & ~SlowReaders.Slow;

    /// <summary>The nodes whose acks a put plans to wait for.</summary>
    internal uint PromptWriters => LiveWriters & LiveVoters & ~SlowWriters;

    /// <summary>How long a read waits before it asks further nodes.</summary>
    internal long ReadHedgeMicros { get; private set; }

    /// <summary>
    /// How long a put waits before it re-encodes at a narrower width. This costs more than hedging a read, so the delay
    /// is longer.
    /// </summary>
    internal long WriteHedgeMicros { get; private set; }

    /// <summary>
    /// The time that a node may take because of its distance. It exceeds the round trip, since asking another distant
    /// node instead would cost a round trip too.
    /// </summary>
    internal long AllowanceMicros(int node) => _allowances[node];

    internal void LinkUp(int node)
    {
        Up |= 1u << node;
        InTime(node, write: true);
    }

    internal void LinkDown(int node)
    {
        Up &= ~(1u << node);
        Serving &= Up;
        SlowReaders.Forget(node);
        _slowWriters.Forget(node);
    }

    /// <summary>Takes a pre-write that is about to go to all live writers as the next sample, if one is due.</summary>
    internal void SampleWrite(ulong operationId, long now)
    {
        if (!_slowWriters.IsDue(now, WriteHedgeMicros))
        {
            return;
        }

        // No put waits for a slow node, so only samples can time out. Otherwise a node that cannot keep up would never
        // be excluded, and its backlog would keep growing.
        for (var rest = _slowWriters.Slow & _slowWriters.Asked; rest != 0; rest &= rest - 1)
        {
            var node = BitOperations.TrailingZeroCount(rest);
            if (_slowWriters.AnsweredWithin(node, WriteHedgeMicros))
            {
                InTime(node, write: true);
            }
            else
            {
                TimedOut(node, now, write: true);
            }
        }

        _slowWriters.EndSample(now);
        _slowWriters.BeginSample(operationId, LiveWriters & LiveVoters, now);
    }

    /// <summary>Matches a reply with the current samples and probes, even if its operation has completed.</summary>
    internal void Replied(int node, ulong operationId, bool write, long now)
    {
        Serving |= Up & (1u << node);
        var samples = write ? _slowWriters : SlowReaders;
        samples.Answered(node, operationId, now);
        ProbeAnswered(node, operationId, write, now);
    }

    /// <summary>Records a response time. A late reply updates the percentile but does not clear suspicion.</summary>
    internal void Answered(int node, long micros, bool write, long now)
    {
        var window = write ? _writes[node] : _reads[node];
        _stale |= window.Add(Math.Max(0, micros - _distances.MicrosTo(node)), now);
        if (micros - AllowanceMicros(node) <= (write ? WriteHedgeMicros : ReadHedgeMicros))
        {
            InTime(node, write);
        }
    }

    /// <summary>Records that the node is alive, without taking a latency sample.</summary>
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
    /// Marks the node as rebuilding, because it replied without a vote or requested rebuild data. The mark expires
    /// unless it is renewed.
    /// </summary>
    internal void Recovers(int node, long now)
    {
        _recovering |= 1u << node;
        _recoveringUntil[node] = now + ProbeInterval(node);
    }

    /// <summary>
    /// Adds nodes to <c>chosen</c> in round-robin order from <c>first</c> until it has <c>wanted</c> members. Prefers
    /// prompt voters, then slow voters, then other live nodes, then suspected nodes, and among each of those the
    /// nearest.
    /// </summary>
    internal uint Choose(int wanted, int first, uint among, uint avoid, uint chosen)
    {
        ReadOnlySpan<uint> ranks = [PromptVoters & ~avoid, LiveVoters & ~avoid, Live, Up];
        foreach (var rank in ranks)
        {
            foreach (var near in _distances.NearestFirst)
            {
                for (var i = 0; i < _scratch.Length && BitOperations.PopCount(chosen) < wanted; i++)
                {
                    chosen |= rank & near & among & (1u << ((first + i) % _scratch.Length));
                }
            }
        }

        return chosen;
    }

    /// <summary>Records that the node did not reply within the hedge delay.</summary>
    internal void TimedOut(int node, long now, bool write)
    {
        _late.TimedOut(node, now, WriteHedgeMicros);
        if (write)
        {
            _lateWriters.TimedOut(node, now, WriteHedgeMicros);
        }
    }

    /// <summary>
    /// Marks the node as healthy if this is a timely reply to a probe. A write probe requires a reply with
    /// <paramref name="write"/> set. The operation that sent the probe may already have completed, because it does not
    /// wait for suspected nodes.
    /// </summary>
    private void ProbeAnswered(int node, ulong operationId, bool write, long now)
    {
        var isWrite = (_writeProbes & (1u << node)) != 0;
        if (_probeIds[node] != operationId || (isWrite && !write))
        {
            return;
        }

        _probeIds[node] = 0;
        var sentAt = _nextProbeAt[node] - ProbeInterval(node);
        if (now - sentAt <= WriteHedgeMicros + AllowanceMicros(node))
        {
            InTime(node, isWrite);
        }
    }

    /// <summary>
    /// Returns the suspected nodes that this operation should probe to see whether they have recovered.
    /// </summary>
    internal uint TakeProbes(long now, ulong operationId, bool write)
    {
        var probes = 0u;
        for (var rest = Up & ~(write ? LiveWriters : Live); rest != 0; rest &= rest - 1)
        {
            var node = BitOperations.TrailingZeroCount(rest);
            if (now >= _nextProbeAt[node])
            {
                _nextProbeAt[node] = now + ProbeInterval(node);
                _probeIds[node] = operationId;
                probes |= 1u << node;
            }
        }

        _writeProbes = write ? _writeProbes | probes : _writeProbes & ~probes;
        return probes;
    }

    /// <summary>
    /// Recomputes the hedge delays from the median of the nodes' 95th percentiles, so that a slow minority does not
    /// increase them.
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

    // A probe replaces the previous one, so it must leave that one time to return.
    private long ProbeInterval(int node) => ProbeIntervalMicros + AllowanceMicros(node);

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
