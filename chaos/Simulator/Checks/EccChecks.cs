using System.Globalization;
using System.Text;
using Testbed.Ecc;
using Testbed.Erasure;
using Testbed.Wire;

namespace Testbed.Simulator;

/// <summary>
/// Checks the cluster-wide ECC invariants against both the running replicas and the durable state on the disks.
/// Whenever an operation completes, every possible quorum must know its version and be able to decode the key's latest
/// finalised version. For the disk check, a shadow replica per node replays each record as it becomes durable. A
/// restarting node must recover the same records first. This is checked, so the shadow replica can be kept across
/// restarts.
/// </summary>
internal sealed class EccChecks : IClusterChecks
{
    private readonly SimCluster _cluster;
    private readonly Func<int, EccOptions> _optionsOf;
    private readonly EccCode _code;
    private readonly Replica[] _disks;

    /// <summary>The checksums of the records that each shadow replica has replayed, oldest first.</summary>
    private readonly List<ulong>[] _records;

    /// <summary>For each disk, the sequence number of the last record reported since its node last started.</summary>
    private readonly int[] _shown;
    private readonly DurableReadiness[] _standings;
    private readonly Replica?[] _voting;
    private readonly int[] _readySlots;
    private readonly (long Life, uint Incarnation)[] _registered;
    private string? _reused;
    private readonly EccVersion[] _completed;
    private readonly EccVersion[] _fins;

    /// <summary>For each node that has not caught up yet, the versions that were complete when it started.</summary>
    private readonly EccVersion[]?[] _owed;

    public EccChecks(SimCluster cluster, Func<int, EccOptions> optionsOf)
    {
        (_cluster, _optionsOf) = (cluster, optionsOf);
        var shape = cluster.Shape;
        _code = new EccCode(shape.Nodes, shape.DataElements);
        _disks = [.. Enumerable.Range(0, shape.Nodes).Select(NewReplica)];
        _records = [.. Enumerable.Range(0, shape.Nodes).Select(_ => new List<ulong>())];
        _shown = new int[shape.Nodes];
        _standings = [.. Enumerable.Range(0, shape.Nodes).Select(_ => new DurableReadiness())];
        _voting = new Replica?[shape.Nodes];
        _readySlots = new int[shape.Nodes];
        _registered = new (long, uint)[shape.Nodes];
        _completed = new EccVersion[shape.Keys];
        _fins = new EccVersion[shape.Nodes];
        _owed = new EccVersion[]?[shape.Nodes];
    }

    public void Forget(int node, ulong firstSequence) => _shown[node] = (int)firstSequence - 1;

    public void Wiped(int node)
    {
        _disks[node] = NewReplica(node);
        _standings[node].Wiped();
        _records[node].Clear();
    }

    public void Durable(int node, byte type, ReadOnlyMemory<byte> payload)
    {
        var record = Checksum.Of(payload.Span) + type;
        var place = _shown[node]++;
        if (place < _records[node].Count)
        {
            if (_records[node][place] != record)
            {
                throw new SimulationViolation(
                    $"E5: durable record {place + 1} on n{node} has changed");
            }

            return;
        }

        _records[node].Add(record);
        if (!_standings[node].Takes(type, payload.Span))
        {
            _disks[node].Recover(type, payload);
        }
    }

    public void Recovered(SimNode node)
    {
        _readySlots[node.Index] = 0;
        CheckAll();
        _owed[node.Index] = [.. _completed];
    }

    private void CheckAll()
    {
        for (var key = 0; key < _completed.Length; key++)
        {
            CheckKey(key);
        }
    }

    public void Batch(SimNode node)
    {
        CheckIncarnation(node);

        // Checking all keys after every batch would be too slow. Check them only when the node has finished rebuilding
        // another hash slot. Otherwise each completed operation checks its own key.
        var slots = node.Ecc!.Readiness.ReadySlots;
        if (slots > _readySlots[node.Index])
        {
            CheckAll();
        }

        _readySlots[node.Index] = slots;
        CheckCaughtUp(node);
    }

    // Invariant E12: a node that reports having caught up knows every operation that completed before it started.
    private void CheckCaughtUp(SimNode node)
    {
        if (_cluster.CountsSince == long.MaxValue)
        {
            // A reset discards all data.
            Array.Clear(_owed);
        }

        if (_owed[node.Index] is not { } owed || !node.Ecc!.IsCaughtUp)
        {
            return;
        }

        _owed[node.Index] = null;
        for (var key = 0; key < owed.Length; key++)
        {
            if (node.Ecc.Replica.FinOf(_cluster.Key(key).Span) < owed[key])
            {
                throw new SimulationViolation(
                    $"E12: n{node.Index} reports that it has caught up, but lacks version {owed[key]} of key {key}");
            }
        }
    }

    // Invariant E7: at durability level "memory", every process that acknowledges a request has a unique incarnation
    // number.
    private void CheckIncarnation(SimNode node)
    {
        var readiness = node.Ecc!.Readiness;
        if (readiness.IsStarting || !_cluster.Shape.Volatile)
        {
            return;
        }

        ref var last = ref _registered[node.Index];
        if (last.Life != node.Life && last.Life != 0 && readiness.Incarnation <= last.Incarnation)
        {
            _reused ??= $"E7: incarnation {readiness.Incarnation} of "
                + $"n{node.Index} had been registered before";
        }

        last = (node.Life, readiness.Incarnation);
    }

    public void Completed(KvKind kind, int key, ulong identity, EccVersion version)
    {
        _completed[key] = version > _completed[key] ? version : _completed[key];
        CheckKey(key);
    }

    public bool SurvivesLoss(int node, bool all, bool ofDisk) =>
        _cluster.Nodes.Count(other => all || other.Index == node || other.HasForgotten)
        <= _cluster.Shape.Tolerated;

    public bool IsLost()
    {
        var (lost, refused, empty) = (0, 0, 0);
        foreach (var node in _cluster.Nodes)
        {
            lost += node.Ecc is { IsLost: true } ? 1 : 0;

            // Count the nodes whose incarnation was rejected by their peers. A newer incarnation of such a node may
            // exist, so its data cannot be used for recovery.
            refused += node.Ecc is { IsRefused: true } ? 1 : 0;
            empty += node.Ecc is null or { Readiness.IsStarting: true } ? 1 : 0;
        }

        if (lost > 0 && !_cluster.MayBeLost
            && (refused == 0 || refused + empty <= _cluster.Shape.Tolerated))
        {
            throw new SimulationViolation(
                $"{lost} nodes report LOST, but the number of empty nodes never exceeded the tolerance; {Describe()}");
        }

        if (lost > 0)
        {
            _cluster.Note("lost", "the cluster reports LOST");
        }

        return lost > 0;
    }

    public bool IsAtRest()
    {
        foreach (var node in _cluster.Nodes)
        {
            // Invariant E9: pre-writes left behind by crashed writers must also be cleaned up.
            if (node.Ecc is not { IsIdle: true } core || core.Replica.NarrowKeys > 0
                || core.Replica.Held.Count > core.Replica.Held.PinnedCount)
            {
                return false;
            }
        }

        for (var key = 0; key < _completed.Length; key++)
        {
            var name = _cluster.Key(key).Span;
            var fin = _cluster.Nodes[0].Ecc!.Replica.FinOf(name);
            foreach (var node in _cluster.Nodes)
            {
                if (node.Ecc!.Replica.FinOf(name) != fin)
                {
                    return false;
                }
            }
        }

        return true;
    }

    public void AtRest()
    {
        // Incarnation reuse is reported last, so that any violation it causes is reported first.
        if (_reused is not null)
        {
            throw new SimulationViolation(_reused);
        }

        for (var key = 0; key < _completed.Length; key++)
        {
            CheckKey(key);
            foreach (var node in _cluster.Nodes)
            {
                CheckWhole(node, key);
            }
        }
    }

    /// <summary>Returns a node that has finalised a version that no other node has, or null if there is none.</summary>
    public int? KnowsAlone()
    {
        for (var key = 0; key < _completed.Length; key++)
        {
            var name = _cluster.Key(key).Span;
            var (first, second, node) = (EccVersion.None, EccVersion.None, -1);
            foreach (var other in _cluster.Nodes)
            {
                var fin = other.Ecc?.Replica.FinOf(name) ?? EccVersion.None;
                second = fin > first ? first : fin > second ? fin : second;
                (first, node) = fin > first ? (fin, other.Index) : (first, node);
            }

            if (first > second)
            {
                return node;
            }
        }

        return null;
    }

    public string Describe()
    {
        var text = new StringBuilder();
        foreach (var node in _cluster.Nodes)
        {
            text.Append(CultureInfo.InvariantCulture, $"n{node.Index} ");
            if (node.Ecc is not { } core)
            {
                text.Append("down; ");
                continue;
            }

            text.Append(CultureInfo.InvariantCulture,
                $"{core.Readiness.Standing} as {core.Readiness.Incarnation} in ");
            text.Append(CultureInfo.InvariantCulture, $"{core.Readiness.ReadySlots} slots ");
            var known = Enumerable.Range(0, _cluster.Nodes.Count).Select(other => core.Known[other]);
            text.Append(CultureInfo.InvariantCulture,
                $"knows {string.Join('/', known)} idle {core.IsIdle} caught up {core.IsCaughtUp}");
            text.Append(CultureInfo.InvariantCulture, $" missing {core.Replica.MissingElements}");
            text.Append(CultureInfo.InvariantCulture,
                $" narrow {core.Replica.NarrowKeys} held {core.Replica.Held.Count} fins");
            var gauges = new GaugeSink();
            core.Report(gauges);
            text.Append(CultureInfo.InvariantCulture, $" of {gauges.LiveNodes} live nodes");
            for (var key = 0; key < Math.Min(3, _completed.Length); key++)
            {
                text.Append(CultureInfo.InvariantCulture, $" {core.Replica.FinOf(_cluster.Key(key).Span)}");
            }

            text.Append("; ");
        }

        return text.ToString();
    }

    public void GiveBack()
    {
        foreach (var disk in _disks)
        {
            _cluster.Memory.GiveBack(disk.Store, _cluster.Keys);
        }
    }

    public void Collect()
    {
        var sink = new CountSink(_cluster);
        foreach (var node in _cluster.Nodes)
        {
            node.Ecc?.Report(sink);
        }
    }

    private Replica NewReplica(int node) =>
        new(_code, _cluster.Memory.TakeStore(), _optionsOf(node));

    private void CheckKey(int key)
    {
        var hash = EccCode.HashOf(_cluster.Key(key).Span);
        foreach (var node in _cluster.Nodes)
        {
            _voting[node.Index] = node.Ecc is { } core && core.Readiness.Votes(hash) ? core.Replica : null;
            if (node.Ecc is { } running)
            {
                CheckHeld(running.Replica, node.Index, key);
            }
        }

        if (_cluster.CountsSince == long.MaxValue)
        {
            // The cluster was reset and has not bootstrapped again, so no guarantees apply.
            _completed[key] = EccVersion.None;
            return;
        }

        CheckQuorums(_voting, key, "checked in memory");
        if (!_cluster.Shape.Volatile)
        {
            for (var i = 0; i < _disks.Length; i++)
            {
                _voting[i] = _standings[i].Votes(hash) ? _disks[i] : null;
            }

            CheckQuorums(_voting, key, "checked on disk");
        }
    }

    // Invariant E3: every extra version that a replica holds is either newer than its finalised version or pinned by a
    // reader.
    private void CheckHeld(Replica replica, int node, int key)
    {
        var name = _cluster.Key(key).Span;
        var hash = EccCode.HashOf(name);
        var fin = replica.FinOf(name);
        for (var i = replica.Held.First(name, hash); i >= 0; i = replica.Held.Next(i, name, hash))
        {
            if (replica.Held.VersionAt(i) <= fin && !replica.Held.IsPinnedAt(i))
            {
                throw new SimulationViolation(
                    $"E3: n{node} holds an unpinned version of key {key} that is not newer than the finalised version");
            }
        }
    }

    // E5: every quorum of q replicas knows of every completed operation, that is, at most q - 1 replicas are behind.
    // E4: every quorum can decode its highest finalised version. This is checked for each replica's finalised version.
    private void CheckQuorums(Replica?[] replicas, int key, string by)
    {
        var name = _cluster.Key(key).Span;
        var hash = EccCode.HashOf(name);
        var behind = 0;
        for (var i = 0; i < replicas.Length; i++)
        {
            _fins[i] = replicas[i]?.FinOf(name) ?? EccVersion.None;
            behind += replicas[i] is not null && _fins[i] < _completed[key] ? 1 : 0;
        }

        if (behind >= _code.Quorum)
        {
            throw new SimulationViolation(
                $"E5: {behind} nodes are missing completed version {_completed[key]} of key {key} ({by})");
        }

        for (var i = 0; i < replicas.Length; i++)
        {
            if (_fins[i].Width > 0 && Array.IndexOf(_fins, _fins[i]) == i)
            {
                CheckDecodes(replicas, name, hash, _fins[i], key, by);
            }
        }
    }

    // Checks that the version "fin" can be decoded from the worst-case quorum. That quorum contains one replica that
    // has finalised the version, and as many replicas as possible that lack their coded element of it.
    private void CheckDecodes(
        Replica?[] replicas, ReadOnlySpan<byte> name, ulong hash, EccVersion fin, int key, string by)
    {
        var (candidates, holders, knowsWithout) = (0, 0, false);
        for (var i = 0; i < replicas.Length; i++)
        {
            if (replicas[i] is not { } replica || _fins[i] > fin)
            {
                continue;
            }

            var holds = Holds(replica, name, hash, fin);
            candidates++;
            holders += holds ? 1 : 0;
            knowsWithout |= !holds && _fins[i] == fin;
        }

        var without = candidates - holders;
        var min = Math.Max(knowsWithout ? 0 : 1, _code.Quorum - without);
        if (candidates >= _code.Quorum && min < fin.Width)
        {
            throw new SimulationViolation(
                $"E4: a quorum of {_code.Quorum} nodes can report version {fin} of key {key} but "
                    + $"holds only {min} of its elements ({by})");
        }
    }

    private static bool Holds(Replica replica, ReadOnlySpan<byte> key, ulong hash, EccVersion version) =>
        replica.Held.Find(key, hash, version) >= 0
        || (replica.Store.TryGet(key, out var header, out _) && header.Version == version.Value
            && !Replica.IsMissing(header));

    // Invariant E10: once the cluster is idle, each node holds one coded element per key, encoded with the full number
    // of data elements.
    private void CheckWhole(SimNode node, int key)
    {
        var replica = node.Ecc!.Replica;
        if (replica.Store.TryGet(_cluster.Key(key).Span, out var header, out _)
            && (Replica.IsMissing(header) || replica.IsNarrow(header)))
        {
            throw new SimulationViolation($"E10: after quiescence, n{node.Index} has no full-width element of key {key}");
        }
    }

    private sealed class GaugeSink : IStatusSink
    {
        public long LiveNodes { get; private set; }

        public void Gauge(string name, long value) => LiveNodes = name == "live_nodes" ? value : LiveNodes;

        public void Counter(string name, long value)
        {
            // Counters are not needed to describe the current state.
        }

        public void Text(string name, string value)
        {
            // Text values are not needed, because all ECC nodes have the same role.
        }
    }

    private sealed class CountSink(SimCluster cluster) : IStatusSink
    {
        private static readonly string[] Names = 
        [
            "fills", "widens", "adopted_fins", "rebuild_keys", "rebuilt_bytes", "checkpoints",
            "lost_refusals",
            "orphans_dropped", "finalises_refused", "renewals",
        ];

        // Tombstones are never removed, so their gauge can be treated as a counter. All other gauges are ignored.
        public void Gauge(string name, long value) =>
            cluster.Count(name, name == "tombstone_keys" ? value : 0);

        public void Counter(string name, long value)
        {
            if (Names.Contains(name))
            {
                cluster.Count(name, value);
            }
        }

        public void Text(string name, string value)
        {
            // Text values are not counted.
        }
    }
}
