using Testbed.Judging;

namespace Testbed.Benchmarks.Support;

/// <summary>
/// Two rates, each the median of its turns, and the median ratio of turns that followed each other: a machine
/// that changes its speed meanwhile changes both.
/// </summary>
internal sealed record InTurns(double First, double Second, double Ratio)
{
    /// <summary>Turns of each.</summary>
    public const int Pairs = 5;

    /// <summary>Measures both.</summary>
    public static async Task<InTurns> MeasureAsync(Func<Task<double>> first, Func<Task<double>> second)
    {
        var pairs = new List<(double First, double Second)>();
        while (pairs.Count < Pairs)
        {
            pairs.Add((await first(), await second()));
        }

        return new InTurns(
            Quantiles.Median([.. pairs.Select(pair => pair.First)]),
            Quantiles.Median([.. pairs.Select(pair => pair.Second)]),
            Quantiles.Median([.. pairs.Select(pair => pair.First / pair.Second)]));
    }

    /// <summary>For people.</summary>
    public override string ToString() =>
        $"{MetricTable.Number(First)} and {MetricTable.Number(Second)} gets/s in {Pairs} turns, "
        + $"ratio {MetricTable.Number(Ratio, 2)}";
}
