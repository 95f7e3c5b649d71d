using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>A per-operation cost counter that differs between the baseline and the candidate build.</summary>
/// <param name="Operation">The operation type: "put", "get" or "cas".</param>
/// <param name="Baseline">The baseline's count per operation.</param>
/// <param name="IsWorse">True if the counter rose by more than is allowed.</param>
public sealed record CostChange(
    string Strategy, string Operation, int ValueBytes, string Counter, double Baseline, double Candidate,
    bool IsWorse)
{
    /// <summary>A one-line description of the change.</summary>
    public string Sentence =>
        $"{Title}: {Units.Three(Candidate)} {Counter.Replace('-', ' ')} instead of {Units.Three(Baseline)}";

    public string Title => TitleOf(Strategy, Operation, ValueBytes);

    internal static string TitleOf(string strategy, string operation, int valueBytes) =>
        $"{operation} of {Units.Size(valueBytes)}, {SystemFacts.OfName(strategy).Title}";
}

/// <summary>
/// Compares the cost counters of two builds. The counters are deterministic, so any difference is caused by the build.
/// Allocated bytes may vary slightly because the runtime also allocates.
/// </summary>
public static class CostComparison
{
    /// <summary>
    /// The counters, each with its allowed relative increase and an absolute tolerance for baselines near zero.
    /// </summary>
    private static readonly
        (string Name, double Allowed, double Few, Func<OperationCost, long> Of)[] Counters =
    [
        ("messages", 0, 0, c => c.Messages), ("rounds", 0, 0, c => c.Rounds),
        ("log-records", 0, 0, c => c.LogRecords), ("message-bytes", 0.01, 0, c => c.MessageBytes),
        ("log-bytes", 0.01, 0, c => c.LogBytes), ("allocated-bytes", 0.05, 32, c => c.AllocatedBytes),
    ];

    public static IReadOnlyList<string> Names { get; } = [.. Counters.Select(c => c.Name)];

    /// <summary>
    /// Returns the cost counters that differ between the baseline and the candidate, regressions first. Operations that
    /// only one build supports are omitted.
    /// </summary>
    /// <param name="allowed">Overrides for the allowed relative increase, by counter name.</param>
    public static IReadOnlyList<CostChange> Compare(
        CostSheet baseline, CostSheet candidate, IReadOnlyDictionary<string, double> allowed)
    {
        ArgumentNullException.ThrowIfNull(baseline);
        ArgumentNullException.ThrowIfNull(candidate);
        return
        [
            .. (from now in candidate.Costs
                join before in baseline.Costs on KeyOf(now) equals KeyOf(before)
                from counter in Counters
                let old = (double)counter.Of(before) / before.Operations
                let value = (double)counter.Of(now) / now.Operations
                let max = old * (1 + allowed.GetValueOrDefault(counter.Name, counter.Allowed))
                where old != value
                select new CostChange(now.Strategy, now.Operation, now.ValueBytes, counter.Name, old, value,
                    value > max + counter.Few)).OrderByDescending(c => c.IsWorse),
        ];
    }

    private static (string Strategy, string Operation, int ValueBytes) KeyOf(OperationCost cost) =>
        (cost.Strategy, cost.Operation, cost.ValueBytes);
}
