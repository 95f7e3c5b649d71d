using System.Runtime.InteropServices;
using Testbed.Operations;

namespace Testbed.Checker;

/// <param name="Outcome">Ok if committed, Failed if aborted, or Unknown if it may commit at any time after its
/// start.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct Transaction(
    int Process, long InvokeNanos, long CompleteNanos, Outcome Outcome, byte? Node = null);

/// <summary>A read of a list, or an append to it.</summary>
/// <param name="Values">The list that was read, or the one value that was appended.</param>
public sealed record TransactionStep(bool IsRead, long Key, IReadOnlyList<long> Values);

/// <summary>
/// A history of list-append transactions, numbered from 0. Nearly every read is a prefix of its key's longest read, in
/// which case only its length is stored.
/// </summary>
public sealed class TransactionHistory
{
    private readonly List<Transaction> _transactions = [];
    private readonly List<int> _firstSteps = [];
    private readonly List<Step> _steps = [];
    private readonly Dictionary<long, int> _keyNumbers = [];
    private readonly List<(long Name, List<long> Longest)> _keys = [];
    private readonly List<long[]> _divergent = [];

    public int Count => _transactions.Count;

    public int KeyCount => _keys.Count;

    /// <summary>False if the history records only completions, so start times are unknown.</summary>
    public bool HasRealTime => _transactions is not [{ InvokeNanos: long.MinValue }, ..];

    /// <summary>Whether any committed transaction read a list.</summary>
    public bool HasReads => _steps.Exists(step => step.IsRead);

    internal ReadOnlySpan<Step> Steps => CollectionsMarshal.AsSpan(_steps);

    public Transaction this[int number] => _transactions[number];

    public int CountOf(Outcome outcome) => _transactions.Count(transaction => transaction.Outcome == outcome);

    /// <summary>
    /// Counts the appends of transactions with the given outcome, or of all transactions if it is null.
    /// </summary>
    public int CountAppends(Outcome? outcome = null) =>
        _steps.Count(step => !step.IsRead && (outcome is null || this[step.Transaction].Outcome == outcome));

    /// <summary>
    /// Adds a transaction. The following calls to <c>Append</c> and <c>Read</c> add its steps in order.
    /// </summary>
    public void Add(in Transaction transaction)
    {
        _transactions.Add(transaction);
        _firstSteps.Add(_steps.Count);
    }

    /// <summary>Adds an append to the current transaction. The value must be unique for the key.</summary>
    public void Append(long key, long value) => _steps.Add(new Step(Count - 1, NumberOf(key), value, isRead: false));

    /// <summary>Adds a read to the current transaction. Reads are ignored unless the transaction committed.</summary>
    public void Read(long key, ReadOnlySpan<long> list)
    {
        if (_transactions[^1].Outcome != Outcome.Ok)
        {
            return;
        }

        var number = NumberOf(key);
        var longest = _keys[number].Longest;
        var shared = list.CommonPrefixLength(CollectionsMarshal.AsSpan(longest));
        if (shared == longest.Count)
        {
            longest.AddRange(list[shared..]);
        }
        else if (shared < list.Length)
        {
            _steps.Add(new Step(Count - 1, number, ~_divergent.Count, isRead: true));
            _divergent.Add(list.ToArray());
            return;
        }

        _steps.Add(new Step(Count - 1, number, list.Length, isRead: true));
    }

    public IReadOnlyList<TransactionStep> Describe(int transaction) =>
    [
        .. StepsOf(transaction).ToArray().Select(step =>
            new TransactionStep(step.IsRead, NameOf(step.Key), step.IsRead ? ListOf(step).ToArray() : [step.Value])),
    ];

    /// <summary>
    /// Returns the history as it was at the given time. Transactions still in flight get an unknown outcome.
    /// </summary>
    public TransactionHistory Before(long nanos)
    {
        var before = new TransactionHistory();
        foreach (var (number, transaction) in _transactions.Index().Where(one => one.Item.InvokeNanos < nanos))
        {
            var hadEnded = transaction.CompleteNanos < nanos;
            before.Add(hadEnded ? transaction : transaction with { Outcome = Outcome.Unknown });
            foreach (var step in StepsOf(number))
            {
                if (step.IsRead)
                {
                    before.Read(NameOf(step.Key), ListOf(step));
                }
                else
                {
                    before.Append(NameOf(step.Key), step.Value);
                }
            }
        }

        return before;
    }

    internal ReadOnlySpan<Step> StepsOf(int transaction) =>
        Steps[_firstSteps[transaction]..(transaction + 1 < Count ? _firstSteps[transaction + 1] : _steps.Count)];

    internal long NameOf(int key) => _keys[key].Name;

    /// <summary>Returns the key's longest read, ignoring reads that diverge from an earlier one.</summary>
    internal ReadOnlySpan<long> Longest(int key) => CollectionsMarshal.AsSpan(_keys[key].Longest);

    internal ReadOnlySpan<long> ListOf(in Step read) =>
        read.Diverges ? _divergent[(int)~read.Value] : Longest(read.Key)[..(int)read.Value];

    private int NumberOf(long key)
    {
        ref var number = ref CollectionsMarshal.GetValueRefOrAddDefault(_keyNumbers, key, out var isKnown);
        if (!isKnown)
        {
            number = _keys.Count;
            _keys.Add((key, []));
        }

        return number;
    }

    internal readonly struct Step(int transaction, int key, long value, bool isRead)
    {
        // Packed into one integer, because steps account for most of a history's memory.
        private readonly int _keyAndKind = (key * 2) + (isRead ? 1 : 0);

        public int Transaction { get; } = transaction;

        /// <summary>
        /// The appended value or the length of the read. For a divergent read, the bitwise complement of its index in
        /// <c>_divergent</c>.
        /// </summary>
        public long Value { get; } = value;

        public int Key => _keyAndKind >> 1;

        public bool IsRead => (_keyAndKind & 1) != 0;

        public bool Diverges => IsRead && Value < 0;
    }
}
