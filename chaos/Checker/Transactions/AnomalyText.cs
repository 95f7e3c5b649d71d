using System.Globalization;

namespace Testbed.Checker;

/// <summary>Puts an anomaly into words. Its transactions are called T1, T2 and so on, in the anomaly's order.</summary>
/// <param name="keyName">What the store or the file calls a key.</param>
/// <param name="valueName">The same for a value.</param>
public sealed class AnomalyText(
    TransactionHistory history, Anomaly anomaly, Func<long, string> keyName, Func<long, string> valueName)
{
    private const int MaxShownValues = 12;

    /// <summary>What the anomaly is, for whoever has not read the papers.</summary>
    public string Meaning => anomaly.Kind switch
    {
        AnomalyKind.GarbageRead => "a read has a value that nobody appended",
        AnomalyKind.DuplicateElements => "an append took effect twice",
        AnomalyKind.IncompatibleOrder => "two reads contradict each other",
        AnomalyKind.SkippedAppend => "a transaction's appends are not in its order",
        AnomalyKind.Internal => "a read contradicts its own transaction",
        AnomalyKind.G0 => "transactions overwrote each other",
        AnomalyKind.G1a => "a read saw an aborted transaction",
        AnomalyKind.G1b => "a read saw half of a transaction",
        AnomalyKind.G1c => "transactions saw each other's writes",
        AnomalyKind.LostUpdate => "two transactions updated the same version",
        AnomalyKind.GSingle => "a transaction missed a write of one that it depends on",
        AnomalyKind.GNonadjacent => "transactions saw writes in different orders",
        AnomalyKind.G2Item => "transactions missed each other's writes",
        _ => "every order that explains the reads puts a transaction before one that had ended when it began",
    };

    /// <summary>One sentence for each edge of a cycle; or else the one that says what is wrong.</summary>
    public IReadOnlyList<string> Sentences =>
        anomaly.Cycle.Count > 0 ? [.. anomaly.Cycle.Select(Sentence)] : [Contradiction()];

    public string Name(int transaction) =>
        string.Create(CultureInfo.InvariantCulture, $"T{anomaly.Transactions.TakeWhile(t => t != transaction).Count() + 1}");

    /// <summary>Such as <c>read x [1 2]</c> and <c>append x 3</c>.</summary>
    public IReadOnlyList<string> Steps(int transaction) =>
    [
        .. history.Describe(transaction).Select(step => step.IsRead
            ? $"read {keyName(step.Key)} {List(step.Values)}"
            : $"append {keyName(step.Key)} {valueName(step.Values[0])}"),
    ];

    private string List(IReadOnlyList<long> values) =>
        $"[{(values.Count > MaxShownValues ? "... " : "")}"
        + $"{string.Join(' ', values.TakeLast(MaxShownValues).Select(valueName))}]";

    private string Sentence(Dependency edge)
    {
        var (first, second) = (Name(edge.From), Name(edge.To));
        return $"{first} comes before {second}: " + edge.Kind switch
        {
            DependencyKind.Realtime => $"it had committed when {second} began.",
            DependencyKind.WriteWrite => $"it appended {valueName(edge.Before!.Value)} to {keyName(edge.Key)}, "
                + $"and {second} appended {valueName(edge.After)} after that.",
            DependencyKind.WriteRead =>
                $"it appended {valueName(edge.After)} to {keyName(edge.Key)}, and {second} read that.",
            _ => $"it read {keyName(edge.Key)} without the {valueName(edge.After)} that {second} appended.",
        };
    }

    private string Contradiction()
    {
        var (key, value, other) = (keyName(anomaly.Key), valueName(anomaly.Value), Name(anomaly.Transactions[^1]));
        return anomaly.Kind switch
        {
            AnomalyKind.GarbageRead => $"T1 read {value} in {key}, which no transaction appended.",
            AnomalyKind.DuplicateElements => $"T1 read {value} twice in {key}; {other} appended it once.",
            AnomalyKind.IncompatibleOrder => $"T1 read {value} in {key}, in a place where {other} read another value.",
            AnomalyKind.SkippedAppend =>
                $"T1 read {value} in {key}, but not before it the value that {other} had appended first.",
            AnomalyKind.Internal => $"T1's read of {key} does not agree with its own append of {value}.",
            AnomalyKind.G1a => $"T1 read {value} in {key}, but {other}, which appended it, was aborted.",
            AnomalyKind.G1b => $"T1 read {key} up to {value}, but {other} went on to append more to it.",
            _ => $"T1 and {other} read the same version of {key}, and both then appended to it.",
        };
    }
}
