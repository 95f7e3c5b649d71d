using System.Text.Json;
using System.Text.Json.Serialization;
using Testbed.Checker;

namespace Testbed.Results;

/// <summary>What the check of a history of transactions found.</summary>
/// <param name="Strongest">The strongest level that is known to have held; null: none.</param>
/// <param name="Anomalies">One of each kind, the gravest first.</param>
public sealed record IsolationFinding(
    [property: JsonConverter(typeof(IsolationJson))] Isolation? Strongest, long Committed, long Aborted, long Unknown,
    IReadOnlyList<AnomalyEntry> Anomalies);

/// <summary>The smallest example of a kind of anomaly. Its transactions are called T1, T2 and so on.</summary>
/// <param name="Breaks">The weakest level that forbids it.</param>
/// <param name="Count">Reads; or for cycles, groups of transactions that all lie on cycles with each other.</param>
/// <param name="Cycle">The edge from each transaction to the next; empty where the anomaly is no cycle.</param>
/// <param name="Explanation">One sentence for each edge; or else the one that says what is wrong.</param>
/// <param name="Faults">Those that were active while the transactions ran.</param>
public sealed record AnomalyEntry(
    string Kind, [property: JsonConverter(typeof(IsolationJson))] Isolation Breaks, long Count, string Meaning,
    IReadOnlyList<TransactionEntry> Transactions, IReadOnlyList<DependencyEntry> Cycle,
    IReadOnlyList<string> Explanation, IReadOnlyList<string> Faults);

/// <param name="Type">ok, fail or info, as in the history.</param>
/// <param name="When">In words, on the clock of reports.</param>
/// <param name="Steps">Of one that is not known to have committed, only the appends.</param>
public sealed record TransactionEntry(
    string Process, string? Node, string Type, long? InvokeNs, long CompleteNs, string When,
    IReadOnlyList<string> Steps);

/// <param name="Key">Null for real time.</param>
/// <param name="FromStep">Which step of the first transaction makes it, from 0; -1 for real time.</param>
public sealed record DependencyEntry(
    [property: JsonConverter(typeof(DependencyJson))] DependencyKind Kind, string? Key, int FromStep, int ToStep);

internal sealed class IsolationJson()
    : JsonStringEnumConverter<Isolation>(JsonNamingPolicy.KebabCaseLower, allowIntegerValues: false);

internal sealed class DependencyJson()
    : JsonStringEnumConverter<DependencyKind>(JsonNamingPolicy.KebabCaseLower, allowIntegerValues: false);
