using System.Text.Json.Serialization;

namespace Testbed.Results;

/// <summary>How many more nodes could have failed, over the measured time.</summary>
/// <param name="UntilOutage">Before clients got no answers.</param>
/// <param name="UntilLoss">Before data were lost.</param>
public sealed record BudgetMetrics(BudgetSpan UntilOutage, BudgetSpan UntilLoss)
{
    /// <summary>The metrics of a stretch of time; null when no sample lies in it.</summary>
    public static BudgetMetrics? Of(IEnumerable<BudgetRow> rows, long fromNanos, long untilNanos)
    {
        var within = rows.Where(row => row.TNs >= fromNanos && row.TNs < untilNanos).ToList();
        return within.Count == 0 ? null : new BudgetMetrics(
            SpanOf(within, row => row.NodesUntilOutage, untilNanos),
            SpanOf(within, row => row.NodesUntilLoss, untilNanos));
    }

    /// <summary>What a sample shows holds until the next one.</summary>
    private static BudgetSpan SpanOf(
        IReadOnlyList<BudgetRow> rows, Func<BudgetRow, int> nodes, long untilNanos)
    {
        var max = rows.Max(nodes);
        var below = 0L;
        for (var i = 0; i < rows.Count; i++)
        {
            var end = i + 1 < rows.Count ? rows[i + 1].TNs : untilNanos;
            below += nodes(rows[i]) < max ? end - rows[i].TNs : 0;
        }

        return new BudgetSpan(max, rows.Min(nodes), below);
    }
}

/// <summary>A number of nodes over time.</summary>
/// <param name="Max">The highest; it is the usual one.</param>
/// <param name="Min">The lowest; -1: too many had failed.</param>
/// <param name="BelowMostNs">How long it was lower than the highest.</param>
public sealed record BudgetSpan(
    [property: JsonPropertyName("most")] int Max, [property: JsonPropertyName("least")] int Min, long BelowMostNs);
