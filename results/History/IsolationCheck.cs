using System.Diagnostics;
using System.Globalization;
using Testbed.Checker;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>Checks a transaction history and formats its anomalies for reports.</summary>
internal static class IsolationCheck
{
    /// <summary>
    /// Checks the history. The verdict refers to strict serializability, the transactional counterpart of
    /// linearizability.
    /// </summary>
    public static HistoryCheck Run(
        TransactionHistory history, HistoryTexts texts, long corruptReads, CancellationToken cancel)
    {
        var clock = Stopwatch.StartNew();
        var result = IsolationChecker.Check(history, cancel);
        var verdict = result.VerdictFor(Isolation.StrictSerializable);
        var strongest = result.Strongest == Isolation.StrictSerializable && !history.HasRealTime
            ? Isolation.Serializable : result.Strongest;
        return new HistoryCheck(
            new CheckResult(verdict, result.Counts, []), clock.Elapsed.TotalSeconds, corruptReads, Truncated: false)
        {
            Texts = texts,
            HasRealTime = history.HasRealTime,
            Missing = result.Undecided,
            Isolation = new IsolationFinding(
                strongest, history.CountOf(Outcome.Ok), history.CountOf(Outcome.Failed),
                history.CountOf(Outcome.Unknown), [.. result.Anomalies.Select(one => Describe(history, one, texts))]),
        };
    }

    private static AnomalyEntry Describe(TransactionHistory history, AnomalyTally tally, HistoryTexts texts)
    {
        var anomaly = tally.Example;
        var text = new AnomalyText(history, anomaly, texts);
        var from = anomaly.Transactions.Min(number => history[number].InvokeNanos);
        var to = anomaly.Transactions.Max(number => history[number].CompleteNanos);
        var faults = (texts.Faults ?? []).Where(fault => fault.From <= to && fault.To >= from);
        return new AnomalyEntry(
            anomaly.Kind.Name(), anomaly.Kind.Breaks(), tally.Count, text.Meaning,
            [.. anomaly.Transactions.Select(number => Entry(history[number], text.Steps(number)))],
            [.. anomaly.Cycle.Select(Edge)], text.Sentences, [.. faults.Select(fault => fault.Name).Distinct()]);

        TransactionEntry Entry(Transaction one, IReadOnlyList<string> steps) => new(
            HistoryTexts.Printable(HistoryTexts.Process(texts, one.Process)),
            one.Node is null ? null : HistoryNames.OfNode(one.Node), HistoryNames.Of(one.Outcome),
            history.HasRealTime ? one.InvokeNanos : null, one.CompleteNanos,
            (history.HasRealTime ? Moment(one.InvokeNanos) + " to " : "at ") + Moment(one.CompleteNanos), steps);

        DependencyEntry Edge(Dependency edge)
        {
            var (first, second) = text.StepsOf(edge);
            return new(edge.Kind, edge.Kind == DependencyKind.Realtime ? null : text.Word(edge.Key), first, second);
        }

        string Moment(long nanos) => texts.CountsEvents
            ? string.Create(CultureInfo.InvariantCulture, $"event {nanos}")
            : string.Create(CultureInfo.InvariantCulture, $"{(nanos - texts.OriginNanos) / 1e9:F6} s");
    }
}
