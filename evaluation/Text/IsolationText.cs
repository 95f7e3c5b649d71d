using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>Formats isolation levels and anomalies as text.</summary>
public static class IsolationText
{
    /// <summary>The maximum number of transactions shown for a cycle. The JSON output lists all of them.</summary>
    internal const int MaxShown = 40;

    private const int MaxSteps = 8;

    internal static string Of(Isolation level) => PromiseText.Of(Promises.Of(level));

    public static string Strongest(IsolationFinding found) =>
        found.Strongest is { } level ? "the strongest level that held is " + Of(level)
        : found.Anomalies is [{ Breaks: Isolation.ReadCommitted }, ..] ? "no isolation level held"
        : "no isolation level is known to have held";

    public static string Outcomes(IsolationFinding found) =>
        $"{Units.Count(found.Committed)} committed, {Units.Count(found.Aborted)} aborted, "
        + $"{Units.Count(found.Unknown)} unknown";

    /// <summary>Formats anomaly counts, such as <c>lost-update (3), G2-item (14)</c>.</summary>
    internal static string Counts(IEnumerable<AnomalyEntry> anomalies) =>
        string.Join(", ", anomalies.Select(one => $"{one.Kind} ({Units.Count(one.Count)})"));

    internal static string Title(AnomalyEntry anomaly) => $"{anomaly.Kind}: {anomaly.Meaning}";

    internal static string Client(TransactionEntry transaction) =>
        $"process {transaction.Process}" + (transaction.Node is null ? "" : " at " + transaction.Node)
        + transaction.Type switch { "ok" => "", "fail" => ", aborted", _ => ", outcome unknown" };

    /// <summary>
    /// Returns a transaction's steps with their indexes. When a long transaction is truncated, the steps on the cycle
    /// take priority.
    /// </summary>
    internal static List<(int Index, string Text)> Steps(AnomalyEntry anomaly, int place)
    {
        IReadOnlyList<string> all = anomaly.Transactions[place].Steps;
        List<(int, string)> shown =
            [.. all.Index().OrderBy(step => EdgeAt(anomaly, place, step.Index) is null).Take(MaxSteps).Order()];
        return all.Count <= MaxSteps ? shown : [.. shown, (all.Count, $"and {all.Count - MaxSteps} more")];
    }

    /// <summary>Returns the cycle edge that starts or ends at the given step, or null if there is none.</summary>
    internal static DependencyEntry? EdgeAt(AnomalyEntry anomaly, int place, int step) =>
        anomaly.Cycle.Count == 0 ? null
        : anomaly.Cycle[place] is var leaving && leaving.FromStep == step ? leaving
        : anomaly.Cycle[(place + anomaly.Cycle.Count - 1) % anomaly.Cycle.Count] is var coming && coming.ToStep == step
            ? coming : null;

    internal static IEnumerable<(string Name, string Text)> Transactions(AnomalyEntry anomaly) =>
        anomaly.Transactions.Take(MaxShown).Select((transaction, place) => (
            AnomalyText.Name(place),
            string.Join(", ", Steps(anomaly, place).Select(step => step.Text))
            + $" ({Client(transaction)}, {transaction.When})"));

    internal static IEnumerable<string> Sentences(AnomalyEntry anomaly) =>
    [
        .. anomaly.Explanation.Take(MaxShown),
        .. anomaly.Cycle.Count > MaxShown
            ? [$"The cycle has {Units.Count(anomaly.Cycle.Count)} transactions; see the JSON output for the full list."]
            : Array.Empty<string>(),
        .. anomaly.Faults.Count > 0 ? [$"Active faults: {string.Join(", ", anomaly.Faults)}."] : Array.Empty<string>(),
    ];

    /// <summary>Formats the anomaly's title, transactions and explanation as multi-line text.</summary>
    internal static string Example(AnomalyEntry anomaly) => string.Join('\n',
        [Title(anomaly), .. Transactions(anomaly).Select(one => $"{one.Name}: {one.Text}"), .. Sentences(anomaly)]);
}
