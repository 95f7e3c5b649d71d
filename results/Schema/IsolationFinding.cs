using System.Text.Json;
using System.Text.Json.Serialization;
using Testbed.Checker;

namespace Testbed.Results;

/// <summary>The result of checking a transaction history.</summary>
/// <param name="Strongest">The strongest isolation level known to have held, or null if there is none.</param>
/// <param name="Anomalies">One example of each kind of anomaly, most severe first.</param>
public sealed record IsolationFinding(
    [property: JsonConverter(typeof(IsolationJson))] Isolation? Strongest, long Committed, long Aborted, long Unknown,
    IReadOnlyList<AnomalyEntry> Anomalies);

/// <summary>The smallest example of a kind of anomaly. Its transactions are called T1, T2 and so on.</summary>
/// <param name="Breaks">The weakest isolation level that forbids the anomaly.</param>
/// <param name="Count">The number of affected reads or, for cycles, of strongly connected components.</param>
/// <param name="Cycle">The edge from each transaction to the next. Empty if the anomaly is not a cycle.</param>
/// <param name="Explanation">One sentence per edge, or a single sentence if the anomaly is not a cycle.</param>
/// <param name="Faults">The faults that were active while the transactions ran.</param>
public sealed record AnomalyEntry(
    string Kind, [property: JsonConverter(typeof(IsolationJson))] Isolation Breaks, long Count, string Meaning,
    IReadOnlyList<TransactionEntry> Transactions, IReadOnlyList<DependencyEntry> Cycle,
    IReadOnlyList<string> Explanation, IReadOnlyList<string> Faults);

/// <param name="Type">The type of the completion event: "ok", "fail" or "info".</param>
/// <param name="When">The time of the transaction as text, on the time axis that reports use.</param>
/// <param name="Steps">The reads and appends. Only appends are listed unless the transaction is known to have
/// committed.</param>
public sealed record TransactionEntry(
    string Process, string? Node, string Type, long? InvokeNs, long CompleteNs, string When,
    IReadOnlyList<string> Steps);

/// <param name="Key">The key that causes the dependency, or null for a real-time edge.</param>
/// <param name="FromStep">The zero-based index of the step in the source transaction, or -1 for a real-time
/// edge.</param>
public sealed record DependencyEntry(
    [property: JsonConverter(typeof(DependencyJson))] DependencyKind Kind, string? Key, int FromStep, int ToStep);

internal sealed class IsolationJson()
    : JsonStringEnumConverter<Isolation>(JsonNamingPolicy.KebabCaseLower, allowIntegerValues: false);

internal sealed class DependencyJson()
    : JsonStringEnumConverter<DependencyKind>(JsonNamingPolicy.KebabCaseLower, allowIntegerValues: false);
