using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Reads the plan and the runs of a finished sweep from <c>sweep.csv</c>, and the runs beside it.</summary>
internal static class SavedSweep
{
    /// <summary>Returns null if the directory holds no comparison with a varied option.</summary>
    public static (SweepPlan Plan, SweepRun[] Runs)? Read(string directory)
    {
        // The rows of a metric are in the order of the cells, and then of the sides.
        SweepCsvRow[] rows = [.. CsvRows.Read<SweepCsvRow>(Path.Combine(directory, "sweep.csv")).DistinctBy(row => row.Run)];
        if (rows is not [{ FirstOption: { Length: > 0 } first } head, ..])
        {
            return null;
        }

        // The label of a single side is its store, which may be the varied option.
        List<string> sides = rows.All(row => row.Side == head.Side) ? [head.Label]
            : [.. rows.Select(row => row.Label).Distinct()];
        List<string> columns = [.. rows.Select(row => row.FirstValue ?? "").Distinct()];
        List<string> facets = [.. rows.Select(row => row.SecondValue ?? "").Distinct()];
        List<SweepAxis> axes = [AxisOf(first, columns, row => row.FirstValue)];
        if (head.SecondOption is { Length: > 0 } second)
        {
            axes.Add(AxisOf(second, facets, row => row.SecondValue));
        }

        SweepRun[] runs =
        [
            .. from row in rows
               let run = RunData.Load(Path.GetFullPath(Path.Combine(directory, "..", Path.GetFileName(row.Run))))
               let cell = (facets.IndexOf(row.SecondValue ?? "") * columns.Count) + columns.IndexOf(row.FirstValue ?? "")
               let counts = run.Summary.ExitCode is VerdictTable.OkExitCode or VerdictTable.MissedExitCode
                   && run.Summary.Verdict.Counts()
               select new SweepRun(cell, Math.Max(0, sides.IndexOf(row.Label)), row.Repeat - 1, run, counts),
        ];
        return (new SweepPlan(sides, axes), runs);

        SweepAxis AxisOf(string option, List<string> values, Func<SweepCsvRow, string?> value)
        {
            long[] sizes = [.. rows.DistinctBy(value).Select(row => (long?)row.ValueBytes).OfType<long>().Distinct()];
            return new SweepAxis(option, values) { Sizes = option == "value-size" && sizes.Length == values.Count ? sizes : [] };
        }
    }
}
