using System.Runtime.InteropServices;
using Testbed.Operations;
using Step = Testbed.Checker.TransactionHistory.Step;

namespace Testbed.Checker;

/// <summary>
/// Infers transaction dependencies from the reads of a list (Kingsbury and Alvaro, VLDB 2021). The longest read gives
/// the order of the appends that it contains, and all other committed appends come after them.
/// </summary>
internal sealed class ListOrder
{
    // Every reader of the longest list gets an edge to every unobserved append. This limit avoids quadratic growth.
    private const int MaxUnseenAppends = 256;

    private readonly TransactionHistory _history;
    private readonly int[] _firstOfKey;
    private readonly int[] _stepsByKey;
    private readonly bool[] _isCommitted;

    // Scratch state for the current key.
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

        // A transaction with an unknown outcome is treated as committed only if a read observed one of its appends.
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

    /// <summary>The reason some dependencies were omitted, or null if none were.</summary>
    public string? Undecided { get; private set; }

    public void Infer(int key, Action<Dependency> depend, Action<IsolationAnomaly> report)
    {
        _isOrdered = Collect(key) && AreReadsSound(key, report);
        if (_isOrdered)
        {
            Order(key, depend, report);
        }
    }

    /// <summary>Counts the stale reads and append outcomes for the key last passed to <c>Infer</c>.</summary>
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

    /// <summary>Counts the reads that miss an append acknowledged before their transaction began.</summary>
    private int StaleReads()
    {
        // For each read length, compute the earliest acknowledgement time of an append that such a read misses.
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
        // Clearing a dictionary takes time proportional to its capacity, so shrink them after a large key.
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

    /// <summary>
    /// Reports invalid reads. Returns false if the reads do not define a consistent order of committed appends.
    /// </summary>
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

    // At this point every read is a prefix of the longest read, so _walk and _writers still describe that read.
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
                // Add edges only for a read that precedes its transaction's own appends. For a later read, the edges of
                // the append already imply the same ordering.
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

        // Adds an edge from the transaction that wrote or read a list of the given length to the transaction that
        // appended the next element.
        void Precedes(int first, DependencyKind kind, ReadOnlySpan<long> order, int length, int maxUnseen)
        {
            long? before = length > 0 ? order[length - 1] : null;
            if (length == order.Length && _unseen.Count > maxUnseen)
            {
                Undecided ??= $"a list has over {maxUnseen} reads and over {maxUnseen} appends that no read observed; "
                    + "use shorter lists, and read each list at the end of the test";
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

    /// <summary>
    /// Checks a read against the appends of its own transaction and of the last writer that it observed. Returns null
    /// if they are consistent.
    /// </summary>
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

    /// <summary>
    /// Creates the anomaly for two transactions that read the same version and missed each other's append.
    /// </summary>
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

    /// <summary>An append to the current key. A transaction's appends are stored consecutively, in order.</summary>
    private record struct Append(int Transaction, long Value)
    {
        public int SeenIn { get; set; }
    }

    /// <summary>A read. The range [FirstOwn, NextOwn) indexes its transaction's earlier appends to the key.</summary>
    private readonly record struct Read(Step Step, int FirstOwn, int NextOwn);
}
