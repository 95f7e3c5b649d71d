using System.Text.Json.Serialization;
using Testbed.Checker;

namespace Testbed.Results;

/// <summary>The contents of <c>checks/verdict.json</c>: the checker's result, with counterexamples.</summary>
public sealed record VerdictFile
{
    public string Schema { get; init; } = "testbed.verdict/1";

    /// <summary>The checker's result: "valid", "invalid" or "unknown".</summary>
    public required string Result { get; init; }

    /// <summary>
    /// The verdict with respect to the store's declared guarantees, set by <c>harness check</c>. In contrast,
    /// <c>Result</c> covers only linearizability.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public VerdictKind? Verdict { get; init; }

    /// <summary>The causes of the verdict, set by <c>harness check</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Cause>? Causes { get; init; }

    public required CheckMetrics Counts { get; init; }

    /// <summary>The number of keys whose history is not linearizable.</summary>
    public required long InvalidKeys { get; init; }

    /// <summary>The number of keys for which the search exhausted its budget.</summary>
    public required long UnknownKeys { get; init; }

    /// <summary>The total number of violations. At most a few per key are described in detail.</summary>
    public required long ViolationCount { get; init; }

    /// <summary>Describes the part of the history that was not checked. Null if all of it was checked.</summary>
    public string? Missing { get; init; }

    public required IReadOnlyList<ViolationEntry> Violations { get; init; }

    /// <summary>A few examples of wrong scans. Null if the history has no scans.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ViolationEntry>? ScanViolations { get; init; }

    public IReadOnlyList<PromiseFinding> Promises { get => field ?? []; init; }

    public IReadOnlyList<StalenessRow> Staleness { get => field ?? []; init; }

    /// <summary>
    /// The result of the isolation check. Set only for transactions, in which case <c>Result</c> refers to strict
    /// serializability.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IsolationFinding? Isolation { get; init; }
}

public sealed record ViolationEntry(
    long Key, string Kind, long? StalenessNs, long? StalenessVersions, string Explanation,
    IReadOnlyList<OperationEntry> Operations)
{
    /// <summary>The key's name in the history, or null if the key is an integer.</summary>
    public string? KeyName { get; init; }

    public static ViolationEntry From(Violation violation, HistoryTexts? texts = null) => new(
        violation.Key, violation.KindText, violation.StalenessNanos, violation.StalenessVersions,
        violation.Explanation, [.. violation.Operations.Select(o => OperationEntry.From(o, texts))])
    {
        KeyName = texts?.Keys.NameOf(violation.Key),
    };
}

/// <summary>
/// One operation of a counterexample. Values are written as <c>writer.sequence</c> or as they appear in the history,
/// and are null if absent. <c>Expected</c> is the value that a compare-and-set expects.
/// </summary>
public sealed record OperationEntry(
    int Process, string F, long Key, string? Value, long InvokeNs, long CompleteNs, string Type,
    string? Expected = null, string? Node = null, int? Session = null)
{
    public static OperationEntry From(HistoryOperation operation, HistoryTexts? texts = null) => new(
        operation.Process, HistoryNames.Of(operation.IsOfScan ? HistoryKind.Scan : operation.Kind), operation.Key,
        HistoryTexts.Spelling(texts, operation.Value),
        operation.InvokeNanos, operation.CompleteNanos, HistoryNames.Of(operation.Outcome),
        operation.Kind == HistoryKind.Cas ? HistoryTexts.Spelling(texts, operation.Expected) : null,
        operation.Node is null ? null : HistoryNames.OfNode(operation.Node), operation.Session);
}
