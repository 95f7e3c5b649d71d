using System.Text.Json.Serialization;

namespace Testbed.Results;

/// <summary>
/// The failure budget: how many more node failures the cluster could have tolerated during the measurement phase.
/// </summary>
/// <param name="UntilOutage">The number of additional nodes that could fail without causing an outage.</param>
/// <param name="UntilLoss">The number of additional nodes that could fail without causing data loss.</param>
public sealed record BudgetMetrics(BudgetSpan UntilOutage, BudgetSpan UntilLoss)
{
    /// <summary>Computes the metrics for an interval. Returns null if it contains no sample.</summary>
    /// <param name="lastFaultNanos">The time at which the interval's last fault was in effect. The next sample counts,
    /// even if the interval ended before it.</param>
    public static BudgetMetrics? Of(
        IEnumerable<BudgetRow> rows, long fromNanos, long untilNanos, long? lastFaultNanos = null)
    {
        var since = rows.Where(row => row.TNs >= fromNanos).ToList();
        var until = Math.Max(untilNanos, since.Find(row => row.TNs >= lastFaultNanos)?.TNs + 1 ?? 0);
        return !since.Exists(row => row.TNs < untilNanos) ? null : new BudgetMetrics(
            SpanOf(since, row => row.NodesUntilOutage, until), SpanOf(since, row => row.NodesUntilLoss, until));
    }

    /// <summary>
    /// Summarizes one column of budget.csv, treating each sample as valid until the next. A period of reduced budget is
    /// counted to its end, even if a rebuild continues past the measurement phase.
    /// </summary>
    private static BudgetSpan SpanOf(List<BudgetRow> rows, Func<BudgetRow, int> nodes, long untilNanos)
    {
        var measured = rows.FindAll(row => row.TNs < untilNanos);
        var max = measured.Max(nodes);
        var below = 0L;
        var isBelow = false;
        for (var i = 0; i < rows.Count && (i < measured.Count || isBelow); i++)
        {
            var end = i + 1 < rows.Count ? rows[i + 1].TNs : Math.Max(untilNanos, rows[i].TNs);
            isBelow = nodes(rows[i]) < max;
            below += isBelow ? end - rows[i].TNs : 0;
        }

        return new BudgetSpan(max, measured.Min(nodes), below) { EndedBelow = isBelow };
    }
}

/// <summary>Summarizes a failure budget, in nodes, over time.</summary>
/// <param name="Max">The highest budget, which is taken as the normal value.</param>
/// <param name="Min">The lowest budget, or -1 if too many nodes had failed.</param>
/// <param name="BelowMostNs">The total time for which the budget was below its maximum.</param>
public sealed record BudgetSpan(
    [property: JsonPropertyName("most")] int Max, [property: JsonPropertyName("least")] int Min, long BelowMostNs)
{
    /// <summary>True if the budget was still below its maximum when the run ended.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool EndedBelow { get; init; }
}
