using System.Runtime.InteropServices;
using Testbed.Operations;
using Step = Testbed.Checker.TransactionHistory.Step;

namespace Testbed.Checker;

/// <summary>
/// What the reads of a list prove (Kingsbury and Alvaro, VLDB 2021). The longest read is the order of the appends
/// that it has, and every other committed append comes after them.
/// </summary>
internal sealed class ListOrder
{
    // Each reader of a whole list precedes each append that nobody saw. One of the two must be few.
    private const int MaxUnseenAppends = 256;

    private readonly TransactionHistory _history;
    private readonly int[] _firstOfKey;
    private readonly int[] _stepsByKey;
    private readonly bool[] _isCommitted;

    // Of the key at hand.
    private readonly List<Append> _appends = [];
    private readonly List<Read> _reads = [];
    private readonly List<int> _writers = [];
    private readonly List<Append> _unseen = [];
    private readonly Dictionary<long, int> _appendOf = [];
    private readonly Dictionary<long, int> _updateAt = [];
    private readonly List<long> _firstMissed = [];
    private bool _isOrdered;
    private int _walk;

    public ListOrder(TransactionHistory history)
    {
        _history = history;
        var steps = history.Steps;
        _firstOfKey = new int[history.KeyCount + 1];
        _isCommitted = new bool[history.Count];
        foreach (var step in steps)
        {
            _firstOfKey[step.Key]++;
        }

        for (var key = 0; key < history.KeyCount; key++)
        {
            _firstOfKey[key + 1] += _firstOfKey[key];
        }

        _stepsByKey = new int[steps.Length];
        for (var step = steps.Length - 1; step >= 0; step--)
        {
            _stepsByKey[--_firstOfKey[steps[step].Key]] = step;
        }

        // A transaction of unknown outcome committed if somebody saw it. If nobody did, it need not have.
        var (sortedKey, sorted) = (-1, Array.Empty<long>());
        foreach (var place in _stepsByKey)
        {
            var step = steps[place];
            var outcome = history[step.Transaction].Outcome;
            if (outcome == Outcome.Unknown && step.Key != sortedKey)
            {
                (sortedKey, sorted) = (step.Key, history.Longest(step.Key).ToArray());
                Array.Sort(sorted);
            }

            _isCommitted[step.Transaction] |= outcome == Outcome.Ok
                || (outcome == Outcome.Unknown && Array.BinarySearch(sorted, step.Value) >= 0);
        }
    }

    /// <summary>Why dependencies were left out; null when none were.</summary>
    public string? Undecided { get; private set; }

    public void Infer(int key, Action<Dependency> depend, Action<IsolationAnomaly> report)
    {
        _isOrdered = Collect(key) && AreReadsSound(key, report);
        if (_isOrdered)
        {
            Order(key, depend, report);
        }
    }

    /// <summary>Adds what became of the appends to the key that was inferred last.</summary>
    public void Count(ref CheckCounts counts)
    {
        counts.StaleReads += _isOrdered ? StaleReads() : 0;
        var (lastBegin, last) = (long.MinValue, default(Step?));
        foreach (var (step, _, _) in _reads)
        {
            if (_history[step.Transaction].InvokeNanos is var begin && begin >= lastBegin)
            {
                (lastBegin, last) = (begin, step);
            }
        }

        _walk++;
        var appends = CollectionsMarshal.AsSpan(_appends);
        foreach (var value in last is { } read ? _history.ListOf(read) : [])
        {
            if (_appendOf.TryGetValue(value, out var index))
            {
                appends[index].SeenIn = _walk;
            }
        }

        foreach (var append in appends)
        {
            var outcome = _history[append.Transaction].Outcome;
            var isLost = append.SeenIn != _walk && Acknowledged(append.Transaction) < lastBegin;
            counts.AcknowledgedWrites += outcome == Outcome.Ok ? 1 : 0;
            if (isLost)
            {
                counts.LostWrites++;
                counts.LastLossSeenNanos = Math.Max(counts.LastLossSeenNanos, lastBegin);
            }

            counts.UnreadWrites += outcome == Outcome.Ok && !isLost && append.SeenIn == 0 ? 1 : 0;
            counts.IndefiniteWrites += outcome == Outcome.Unknown ? 1 : 0;
            counts.IndefiniteSeen += outcome == Outcome.Unknown && append.SeenIn != 0 ? 1 : 0;
        }
    }

    /// <summary>Reads that lack an append which was acknowledged before their transaction began.</summary>
    private int StaleReads()
    {
        // By the length of a read: when the first append that it lacks was acknowledged.
        CollectionsMarshal.SetCount(_firstMissed, _writers.Count + 1);
        _firstMissed[^1] = _unseen.Count == 0 ? long.MaxValue : _unseen.Min(append => Acknowledged(append.Transaction));
        for (var length = _writers.Count - 1; length >= 0; length--)
        {
            _firstMissed[length] = Math.Min(_firstMissed[length + 1], Acknowledged(_writers[length]));
        }

        var stale = 0;
        foreach (var (step, _, _) in _reads)
        {
            stale += _firstMissed[(int)step.Value] < _history[step.Transaction].InvokeNanos ? 1 : 0;
        }

        return stale;
    }

    private long Acknowledged(int transaction) =>
        _history[transaction] is { Outcome: Outcome.Ok } committed ? committed.CompleteNanos : long.MaxValue;

    private bool Collect(int key)
    {
        // Clearing takes as long as the largest key has made them.
        _appendOf.Clear();
        _updateAt.Clear();
        if (_appendOf.Capacity > 1024)
        {
            _appendOf.TrimExcess();
            _updateAt.TrimExcess();
        }

        _appends.Clear();
        _reads.Clear();
        var (transaction, firstOwn) = (-1, 0);
        foreach (var place in _stepsByKey.AsSpan(_firstOfKey[key].._firstOfKey[key + 1]))
        {
            var step = _history.Steps[place];
            if (step.Transaction != transaction)
            {
                (transaction, firstOwn) = (step.Transaction, _appends.Count);
            }

            if (step.IsRead)
            {
                _reads.Add(new Read(step, firstOwn, _appends.Count));
            }
            else if (_appendOf.TryAdd(step.Value, _appends.Count))
            {
                _appends.Add(new Append(transaction, step.Value));
            }
            else
            {
                Undecided ??= "a value is appended to the same key twice, so reads cannot identify its writer";
                return false;
            }
        }

        return true;
    }

    /// <summary>False when the reads tell no order of committed appends.</summary>
    private bool AreReadsSound(int key, Action<IsolationAnomaly> report)
    {
        var longest = _history.Longest(key);
        var flawOfLongest = FirstFlaw(longest);
        var (areSound, readerOfLongest) = (flawOfLongest is null, -1);
        foreach (var (step, _, _) in _reads)
        {
            var list = _history.ListOf(step);
            var flaw = step.Diverges ? FirstFlaw(list) : flawOfLongest;
            if (flaw is var (kind, position, writer) && position < list.Length)
            {
                report(Found(kind, step, writer, list[position]));
            }

            if (step.Diverges)
            {
                var length = longest.Length;
                readerOfLongest = readerOfLongest >= 0 ? readerOfLongest
                    : _reads.Find(read => read.Step.Value == length).Step.Transaction;
                report(Found(
                    AnomalyKind.IncompatibleOrder, step, readerOfLongest, list[list.CommonPrefixLength(longest)]));
                areSound = false;
            }
        }

        return areSound;
    }

    private (AnomalyKind Kind, int Position, int Writer)? FirstFlaw(ReadOnlySpan<long> list)
    {
        var appends = CollectionsMarshal.AsSpan(_appends);
        _walk++;
        _writers.Clear();
        for (var position = 0; position < list.Length; position++)
        {
            if (!_appendOf.TryGetValue(list[position], out var index))
            {
                return (AnomalyKind.GarbageRead, position, -1);
            }

            var writer = appends[index].Transaction;
            AnomalyKind? flaw = appends[index].SeenIn == _walk ? AnomalyKind.DuplicateElements
                : _history[writer].Outcome == Outcome.Failed ? AnomalyKind.G1a
                : IsBy(index - 1, writer) && appends[index - 1].SeenIn != _walk ? AnomalyKind.SkippedAppend
                : null;
            if (flaw is { } kind)
            {
                return (kind, position, writer);
            }

            appends[index].SeenIn = _walk;
            _writers.Add(writer);
        }

        return null;
    }

    // The last walk was that of the longest read, for no read diverges.
    private void Order(int key, Action<Dependency> depend, Action<IsolationAnomaly> report)
    {
        var longest = _history.Longest(key);
        var name = _history.NameOf(key);
        var maxPerRead = _reads.Count > MaxUnseenAppends ? MaxUnseenAppends : int.MaxValue;
        _unseen.Clear();
        foreach (var append in _appends)
        {
            if (append.SeenIn != _walk && _isCommitted[append.Transaction])
            {
                _unseen.Add(append);
            }
        }

        for (var position = 1; position <= longest.Length; position++)
        {
            Precedes(_writers[position - 1], DependencyKind.WriteWrite, longest, position, int.MaxValue);
        }

        foreach (var read in _reads)
        {
            var (reader, length) = (read.Step.Transaction, (int)read.Step.Value);
            if (Contradiction(read) is { } anomaly)
            {
                report(anomaly);
            }
            else if (read.FirstOwn == read.NextOwn)
            {
                // A read behind an append of its own says no more than that append does.
                if (length > 0)
                {
                    var last = longest[length - 1];
                    depend(new Dependency(_writers[length - 1], reader, DependencyKind.WriteRead, name, last, last));
                }

                Precedes(reader, DependencyKind.ReadWrite, longest, length, maxPerRead);
                if (IsBy(read.NextOwn, reader) && !_updateAt.TryAdd(length, read.NextOwn)
                    && _updateAt[length] != read.NextOwn)
                {
                    report(LostUpdate(_appends[_updateAt[length]], _appends[read.NextOwn], name, longest[..length]));
                    _updateAt[length] = read.NextOwn;
                }
            }
        }

        // A transaction that left, or saw, this many values precedes whoever appended next.
        void Precedes(int first, DependencyKind kind, ReadOnlySpan<long> order, int length, int maxUnseen)
        {
            long? before = length > 0 ? order[length - 1] : null;
            if (length == order.Length && _unseen.Count > maxUnseen)
            {
                Undecided ??= $"a list has over {maxUnseen} reads, and as many appends that none of them saw; "
                    + "keep lists shorter, and read them at the end";
            }

            ReadOnlySpan<Append> next = length < order.Length
                ? [new Append(_writers[length], order[length])]
                : CollectionsMarshal.AsSpan(_unseen)[..Math.Min(_unseen.Count, maxUnseen)];
            foreach (var append in next)
            {
                if (append.Transaction != first)
                {
                    depend(new Dependency(first, append.Transaction, kind, name, before, append.Value));
                }
            }
        }
    }

    /// <summary>Between a read and the appends of its own transaction, or of the last one that it saw.</summary>
    private IsolationAnomaly? Contradiction(in Read read)
    {
        var list = _history.ListOf(read.Step);
        for (var own = read.FirstOwn; IsBy(own, read.Step.Transaction); own++)
        {
            var (value, fromEnd) = (_appends[own].Value, read.NextOwn - own);
            if (fromEnd > 0 ? fromEnd > list.Length || list[^fromEnd] != value : list.Contains(value))
            {
                return Found(AnomalyKind.Internal, read.Step, -1, value);
            }
        }

        return read.FirstOwn == read.NextOwn && list is [.., var last]
            && _writers[list.Length - 1] is var writer && IsBy(_appendOf[last] + 1, writer)
            ? Found(AnomalyKind.G1b, read.Step, writer, last)
            : null;
    }

    /// <summary>Both read the same version, so each missed the append of the other.</summary>
    private static IsolationAnomaly LostUpdate(Append first, Append second, long key, ReadOnlySpan<long> version)
    {
        long? last = version.IsEmpty ? null : version[^1];
        return new IsolationAnomaly(AnomalyKind.LostUpdate, [first.Transaction, second.Transaction])
        {
            Cycle =
            [
                new(first.Transaction, second.Transaction, DependencyKind.ReadWrite, key, last, second.Value),
                new(second.Transaction, first.Transaction, DependencyKind.ReadWrite, key, last, first.Value),
            ],
        };
    }

    private bool IsBy(int append, int transaction) =>
        (uint)append < _appends.Count && _appends[append].Transaction == transaction;

    private IsolationAnomaly Found(AnomalyKind kind, in Step read, int other, long value) =>
        new(kind, other < 0 || other == read.Transaction ? [read.Transaction] : [read.Transaction, other])
        {
            Key = _history.NameOf(read.Key), Value = value,
        };

    /// <summary>The appends of a transaction lie side by side, in its order.</summary>
    private record struct Append(int Transaction, long Value)
    {
        public int SeenIn { get; set; }
    }

    /// <summary>Its transaction's earlier appends to the key are those from one index up to the other.</summary>
    private readonly record struct Read(Step Step, int FirstOwn, int NextOwn);
}
