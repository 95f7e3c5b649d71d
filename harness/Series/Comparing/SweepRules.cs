using Testbed.Evaluation;
using Testbed.Harness.Planning;

namespace Testbed.Harness.Series.Comparing;

/// <summary>Refuses a sweep whose table would show only noise under different labels.</summary>
internal static class SweepRules
{
    /// <summary>
    /// Throws <see cref="UsageException"/> if two values of an axis give the same setup. It suffices that they differ
    /// for one side, or beside one value of the other axis.
    /// </summary>
    /// <param name="cells">The runs of each cell, in the order of the plan.</param>
    public static void RequireDistinct(ComparisonPlan plan, IReadOnlyList<IReadOnlyList<RunRequest>> cells)
    {
        var stride = 1;
        foreach (var axis in plan.Axes)
        {
            var runsOf = cells.SelectMany((runs, cell) => runs.Select(run => (Cell: cell, Run: run)))
                .ToLookup(each => each.Cell / stride % axis.Values.Count, each => each.Run);
            var alike = runsOf.GroupBy(value => string.Join('\n', value.SelectMany(ResolvedSetup.WithSubject)))
                .FirstOrDefault(values => values.Count() > 1);
            if (alike?.ToList() is [var one, var other, ..])
            {
                // A workload's warning says why a property has no effect, and often what to use instead.
                var why = other.Concat(one).SelectMany(run => run.Data.Warnings)
                    .FirstOrDefault(warning => warning.Contains(axis.Option, StringComparison.Ordinal));
                throw new UsageException(
                    $"{axis.Option} {axis.Values[one.Key]} and {axis.Values[other.Key]} give the same setup"
                    + (why is null ? "" : $" ({why})") + "; vary something that changes the runs, or use --repeat",
                    CompareFlags.Vary);
            }

            stride *= axis.Values.Count;
        }
    }
}
