using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Harness.Load.Replicas;

/// <summary>
/// Tallies the nodes' responses and finds disagreements. Stores only the keys that differ, and does no I/O.
/// </summary>
/// <param name="gaps">For each node, the reason why it cannot be queried, or null if it can.</param>
/// <param name="shards">The shard of each node, or null if that is unknown.</param>
internal sealed class ReplicaTally(IReadOnlyList<ReplicaGapKind?> gaps, IReadOnlyList<string?>? shards = null)
{
    /// <summary>The nodes that responded for at least one key.</summary>
    private readonly SortedSet<int> _nodes = [];
    private readonly SortedDictionary<long, Holding[]> _unequal = [];
    private readonly HashSet<int> _lackers = [];
    private readonly HashSet<int> _mayForward = [];
    private readonly SortedSet<int> _corrupt = [];

    /// <summary>The number of keys without a response per node, excluding those in <see cref="_unequal"/>.</summary>
    private readonly long[] _unanswered = new long[gaps.Count];
    private readonly ulong[] _lastWrites = new ulong[gaps.Count];
    private long _equalKeys;
    private bool _isAnyHeld;
    private bool _isAnyOnAll;

    public int Count => gaps.Count;

    /// <summary>The number of times that rereading a key gave different responses.</summary>
    public long Changes { get; private set; }

    /// <summary>The keys on which the nodes' latest responses disagree.</summary>
    public List<long> Differing => [.. _unequal.Keys.Where(key => Votes(key).Count > 1)];

    /// <summary>
    /// True if no key is on all nodes and no node has all keys. The nodes are then shards, so missing keys are
    /// expected.
    /// </summary>
    private bool IsSharded => !_isAnyOnAll && _lackers.IsSupersetOf(_nodes);

    public bool CanAsk(int node) => gaps[node] is null;

    /// <summary>
    /// Adds each node's responses for a batch of keys. A key may be added a second time only if the replicas still
    /// disagree on it.
    /// </summary>
    public void Add(long[] keys, ReplicaAnswers[] answers)
    {
        var answering = Enumerable.Range(0, Count)
            .Where(node => answers[node].Holdings.Any(holding => holding != Holding.Unanswered)).ToList();
        _nodes.UnionWith(answering);
        _mayForward.UnionWith(answering.Where(node => answers[node].MayBeForwarded));
        foreach (var (index, key) in keys.Index())
        {
            var said = WithinShard(Array.ConvertAll(answers, ofNode => ofNode.Holdings[index]));
            if (_unequal.TryGetValue(key, out var before))
            {
                // If a responsive node fails on this key, keep its earlier result. Drop the result of a node that
                // stopped responding altogether, since it may only have been lagging.
                foreach (var node in answering.Where(node => said[node] == Holding.Unanswered))
                {
                    said[node] = before[node];
                }

                Changes += said.SequenceEqual(before) ? 0 : 1;
            }

            Add(key, said);
        }
    }

    /// <param name="isSettled">False if the number of differing keys was still decreasing.</param>
    public ReplicaComparison Result(Func<long, string> nameOf, long waitedNanos, bool isSettled)
    {
        var keys = _equalKeys + _unequal.Keys.Count(key => Votes(key).Sum(same => same.Count()) > 1);
        var differences = Differences(nameOf);
        var result = new ReplicaComparison(ReplicaState.NotCompared)
        {
            WhyNot = differences.Count == 0 ? WhyTooFew(keys) : null,
            Gaps = [.. Enumerable.Range(0, Count).Select(GapOf).OfType<ReplicaGap>()],
            Corrupt = [.. _corrupt.Select(Name)],
        };
        if (result.WhyNot is not null)
        {
            return result;
        }

        // If only one node may forward reads, it is the leader, so its responses are local too.
        if (differences.Count == 0 && _mayForward.Count > 1)
        {
            return result with
            {
                WhyNot = "the client does not support local reads, so the primary may have served every read",
                AgreeWithoutLocalReads = true,
            };
        }

        var unequal = isSettled ? ReplicaState.Differ : ReplicaState.Unsettled;
        return result with
        {
            State = differences.Count == 0 ? ReplicaState.Equal : unequal,
            Nodes = [.. _nodes.Select(Name)],
            Unasked = [.. Enumerable.Range(0, Count).Except(_nodes).Select(Name)],
            Keys = keys,
            WaitedNs = waitedNanos,
            Differences = differences,
            LastWrites = differences.Count == 0 || _lastWrites.Max() == 0 ? null
                : _nodes.ToDictionary(Name, node => ValueIdentity.Format(_lastWrites[node])),
        };
    }

    /// <summary>A shard that has no copy of a key is not responsible for it, if another shard has one.</summary>
    private Holding[] WithinShard(Holding[] said)
    {
        var owners = shards?.Where((_, node) => said[node].IsPresent).ToList();
        return owners is not [_, ..] ? said : [.. said.Select((held, node) =>
            held.Kind == HoldingKind.Absent && !owners.Contains(shards![node])
                ? new Holding(HoldingKind.Elsewhere) : held)];
    }

    private void Add(long key, Holding[] said)
    {
        var holders = _nodes.Where(node => said[node].IsKnown).ToList();
        _corrupt.UnionWith(holders.Where(node => said[node].Kind == HoldingKind.Corrupt));
        foreach (var node in holders)
        {
            if (ValueIdentity.Sequence(said[node].Identity) > ValueIdentity.Sequence(_lastWrites[node]))
            {
                _lastWrites[node] = said[node].Identity;
            }
        }

        if (holders.Exists(node => said[node].IsPresent))
        {
            _isAnyHeld = true;
            _isAnyOnAll |= _nodes.All(node => said[node].IsPresent || said[node].Kind == HoldingKind.Elsewhere);
            _lackers.UnionWith(holders.Where(node => !said[node].IsPresent));
        }

        if (holders.Exists(node => said[node] != said[holders[0]]))
        {
            _unequal[key] = said;
            return;
        }

        _unequal.Remove(key);
        _equalKeys += holders.Count > 1 ? 1 : 0;
        for (var node = 0; node < Count; node++)
        {
            _unanswered[node] += said[node] == Holding.Unanswered ? 1 : 0;
        }
    }

    /// <summary>Returns why there were too few responses to compare, or null if there were enough.</summary>
    private string? WhyTooFew(long comparedKeys)
    {
        if (_nodes.Count < 2)
        {
            return "fewer than two nodes responded to direct reads";
        }

        if (!_isAnyHeld)
        {
            return "direct reads found no key on any node";
        }

        return comparedKeys == 0 ? "no key is stored on more than one node" : null;
    }

    private ReplicaGap? GapOf(int node)
    {
        if (gaps[node] is { } kind)
        {
            return new ReplicaGap(Name(node), kind);
        }

        var keys = _unanswered[node] + _unequal.Values.Count(said => said[node] == Holding.Unanswered);
        return keys == 0 ? null : new ReplicaGap(Name(node), ReplicaGapKind.Silent, keys);
    }

    private List<ReplicaDifference> Differences(Func<long, string> nameOf)
    {
        var outvoted =
            from key in Differing
            let votes = Votes(key)
            from minority in votes.Skip(1)
            from node in minority
            group (Key: key, Holds: minority.Key, Others: votes[0].Key) by node into ofNode
            orderby ofNode.Count() descending, ofNode.Key
            let example = ofNode.First()
            select new ReplicaDifference(
                Name(ofNode.Key), ofNode.Count(), nameOf(example.Key), example.Holds.Beside(example.Others),
                example.Others.Beside(example.Holds))
            {
                CorruptKeys = ofNode.Count(each => each.Holds.Kind == HoldingKind.Corrupt),
            };
        return [.. outvoted];
    }

    private static string Name(int node) => FormattableString.Invariant($"n{node}");

    /// <summary>
    /// Groups the nodes by their value for the key. The largest group comes first, ties go to the later write, and
    /// corrupt values come last.
    /// </summary>
    private List<IGrouping<Holding, int>> Votes(long key)
    {
        var said = _unequal[key];
        var isSharded = IsSharded;
        return
        [
            .. _nodes.Where(node => isSharded ? said[node].IsPresent : said[node].IsKnown)
                .GroupBy(node => said[node])
                .OrderBy(same => same.Key.Kind == HoldingKind.Corrupt)
                .ThenByDescending(same => (same.Count(), same.Key.Identity, same.Key.Mark)),
        ];
    }
}
