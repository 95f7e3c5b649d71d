using Testbed.Benchmarks.Support;
using Testbed.Evaluation;

namespace Testbed.Benchmarks.Commands;

/// <summary><c>trends</c>: counts the misses and false alarms of <c>trend check</c> on generated series.</summary>
internal static class TrendsCommand
{
    private const int Trials = 1_000;
    private const int Runs = 100;

    /// <summary>A change that is found this close to a true one counts as that one.</summary>
    private const int Nearby = 2;

    private static readonly Shape[] Shapes =
    [
        new("no change", _ => 1),
        new("drift of 10 % over all runs", run => 1 + (0.1 * run / Runs)),
        new("10 % more for good", run => run < 60 ? 1 : 1.1, 60),
        new("3x for good", run => run < 60 ? 1 : 3, 60),
        new("3x in the last 3 runs", run => run < 97 ? 1 : 3, 97),
        new("20 % more for 10 runs", run => run is >= 45 and < 55 ? 1.2 : 1, 45, 55),
        new("3x for 10 runs", run => run is >= 45 and < 55 ? 3 : 1, 45, 55),
        new("3x for 4 runs", run => run is >= 45 and < 49 ? 3 : 1, 45, 49),
    ];

    public static void Run(TextWriter output)
    {
        var random = new Random(1);
        var table = new MetricTable(2, "series", "outliers", "missed, %", "other changes, %");
        foreach (var shape in Shapes)
        {
            foreach (var outliers in (double[])[0, 0.05])
            {
                var found = Enumerable.Range(0, Trials)
                    .Select(_ => ChangePoints.Find(Generate(shape, outliers, random)))
                    .Select(changes => changes.Select(each => each.Index).ToArray())
                    .ToList();
                var missed = found.Count(cuts => HasStray(shape.Changes, cuts));
                var other = found.Count(cuts => HasStray(cuts, shape.Changes));
                table.Add(shape.Name, $"{100 * outliers} %", Share(missed), Share(other));
            }
        }

        output.WriteLine($"{Trials} series of {Runs} runs for each row, with 3 % noise. An outlier is up to 100 times too high.");
        table.Print(output);

        static string Share(int series) => MetricTable.Number(100.0 * series / Trials, 1);
    }

    private static bool HasStray(int[] cuts, int[] others) =>
        cuts.Any(cut => !others.Any(other => Math.Abs(other - cut) <= Nearby));

    private static double[] Generate(Shape shape, double outliers, Random random)
    {
        return [.. Enumerable.Range(0, Runs).Select(run => shape.Level(run) * (1 + (0.03 * Normal())) * Outlier())];

        double Normal() => Math.Sqrt(-2 * Math.Log(1 - random.NextDouble())) * Math.Cos(Math.Tau * random.NextDouble());

        double Outlier() => random.NextDouble() < outliers ? Math.Pow(100, random.NextDouble()) : 1;
    }

    private sealed record Shape(string Name, Func<int, double> Level, params int[] Changes);
}
