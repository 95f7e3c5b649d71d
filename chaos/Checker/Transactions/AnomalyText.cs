using System.Globalization;

namespace Testbed.Checker;

/// <summary>Describes an anomaly in prose, naming its transactions T1, T2 and so on in order.</summary>
public sealed class AnomalyText(TransactionHistory history, IsolationAnomaly anomaly, HistoryTexts texts)
{
    private const int MaxShownValues = 12;

    /// <summary>A short explanation of the anomaly for readers who do not know its formal name.</summary>
    public string Meaning => anomaly.Kind switch
    {
        AnomalyKind.GarbageRead => "a read returned a value that was never appended",
        AnomalyKind.DuplicateElements => "an append took effect twice",
        AnomalyKind.IncompatibleOrder => "two reads contradict each other",
        AnomalyKind.SkippedAppend => "a transaction's appends are missing or out of order",
        AnomalyKind.Internal => "a read contradicts its own transaction",
        AnomalyKind.G0 => "transactions wrote in different orders",
        AnomalyKind.G1a => "a read saw an aborted transaction",
        AnomalyKind.G1b => "a read saw only part of a transaction",
        AnomalyKind.G1c => "transactions saw each other's writes",
        AnomalyKind.LostUpdate => "two transactions read the same list, and both appended to it",
        AnomalyKind.GSingle => "a transaction missed a write by a transaction that it depends on",
        AnomalyKind.GNonadjacent => "transactions saw writes in different orders",
        AnomalyKind.G2Item => "transactions missed each other's writes",
        _ => "the order of the transactions contradicts real time",
    };

    /// <summary>One sentence per edge of the cycle, or a single sentence if the anomaly is not a cycle.</summary>
    public IReadOnlyList<string> Sentences =>
        anomaly.Cycle.Count > 0 ? [.. anomaly.Cycle.Select(Sentence)] : [Contradiction()];

    public static string Name(int place) => string.Create(CultureInfo.InvariantCulture, $"T{place + 1}");

    /// <summary>Formats a key or value as it appears in the history.</summary>
    public string Word(long number) =>
        HistoryTexts.Printable(texts.Keys.NameOf(number) ?? number.ToString(CultureInfo.InvariantCulture));

    /// <summary>Formats a transaction's steps, such as <c>read key x: [1 2]</c> and <c>append 3 to key x</c>.</summary>
    public IReadOnlyList<string> Steps(int transaction) =>
    [
        .. history.Describe(transaction).Select(step => step.IsRead
            ? $"read {Key(step.Key)}: {List(step.Values)}" : $"append {Word(step.Values[0])} to {Key(step.Key)}"),
    ];

    /// <summary>
    /// Returns the index of the step in each transaction that causes the edge, or -1 for a real-time edge.
    /// </summary>
    public (int From, int To) StepsOf(Dependency edge)
    {
        return (Find(edge.From, DependencyKind.ReadWrite, edge.Before),
            Find(edge.To, DependencyKind.WriteRead, edge.After));

        int Find(int transaction, DependencyKind reads, long? last) => edge.Kind == DependencyKind.Realtime ? -1
            : history.Describe(transaction).ToList().FindIndex(step => step.Key == edge.Key
                && step.IsRead == (edge.Kind == reads) && (step.Values is [.., var end] ? end == last : last is null));
    }

    private string Key(long key) => "key " + Word(key);

    private string List(IReadOnlyList<long> values) =>
        $"[{(values.Count > MaxShownValues ? "... " : "")}"
        + $"{string.Join(' ', values.TakeLast(MaxShownValues).Select(Word))}]";

    private string Sentence(Dependency edge, int place)
    {
        var (first, second) = (Name(place), Name((place + 1) % anomaly.Cycle.Count));
        var (key, value) = (Key(edge.Key), Word(edge.After));
        return $"{first} comes before {second}: " + edge.Kind switch
        {
            DependencyKind.Realtime => $"it had committed when {second} began.",
            DependencyKind.WriteWrite =>
                $"it appended {Word(edge.Before!.Value)} to {key}, and {second} appended {value} after that.",
            DependencyKind.WriteRead => $"it appended {value} to {key}, and {second} read that.",
            _ => $"it read {key} without the {value} that {second} appended.",
        };
    }

    private string Contradiction()
    {
        var (key, value, other) = (Key(anomaly.Key), Word(anomaly.Value), Name(anomaly.Transactions.Count - 1));
        return anomaly.Kind switch
        {
            AnomalyKind.GarbageRead => $"T1 read {value} in {key}, which no transaction appended.",
            AnomalyKind.DuplicateElements => $"T1 read {value} twice in {key}; {other} appended it once.",
            AnomalyKind.IncompatibleOrder => $"T1 read {value} in {key}, at a position where {other} read a different value.",
            AnomalyKind.SkippedAppend =>
                $"T1 read {value} in {key}, but it is not preceded by the value that {other} appended first.",
            AnomalyKind.Internal => $"T1's read of {key} does not agree with its own append of {value}.",
            AnomalyKind.G1a => $"T1 read {value} in {key}, but {other}, which appended it, was aborted.",
            _ => $"T1 read {key} ending in {value}, an intermediate state: {other} appended more values afterwards.",
        };
    }
}
