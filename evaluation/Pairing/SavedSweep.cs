using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>Reads the plan and the runs of a finished sweep from <c>sweep.csv</c>, and the runs beside it.</summary>
internal static class SavedSweep
{
    private const string NotesFile = "sweep-notes.csv";

    /// <summary>Saves how the rounds were made, which their runs do not tell. Returns the paths.</summary>
    public static string[] WriteRules(ComparisonPlan plan, string directory)
    {
        if (plan.RulesOfCells.Count == 0 || plan.Axes is not [var axis])
        {
            return [];
        }

        string path = Path.Combine(directory, NotesFile);
        CsvRows.Write(path,
            from cell in plan.RulesOfCells.Zip(axis.Values, (rules, value) => (Rules: rules, Value: value))
            from text in cell.Rules.Method.Concat(cell.Rules.Cautions)
            select new SweepNoteRow(cell.Value, cell.Rules.Cautions.Contains(text), text));
        return [path];
    }

    /// <summary>Returns null if the directory holds no comparison with a varied option.</summary>
    public static (ComparisonPlan Plan, ComparedRun[] Runs)? Read(string directory)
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
        IReadOnlyList<SweepNoteRow> notes = CsvRows.Read<SweepNoteRow>(Path.Combine(directory, NotesFile));
        List<string> columns = [.. notes.Select(note => note.Value).Union(rows.Select(row => row.FirstValue ?? ""))];
        List<string> facets = [.. rows.Select(row => row.SecondValue ?? "").Distinct()];
        List<SweepAxis> axes = [AxisOf(first, columns, row => row.FirstValue)];
        if (head.SecondOption is { Length: > 0 } second)
        {
            axes.Add(AxisOf(second, facets, row => row.SecondValue));
        }

        ComparedRun[] runs =
        [
            .. from row in rows
               let run = RunData.Load(Path.GetFullPath(Path.Combine(directory, "..", Path.GetFileName(row.Run))))
               let cell = (facets.IndexOf(row.SecondValue ?? "") * columns.Count) + columns.IndexOf(row.FirstValue ?? "")
               let counts = run.Summary.IsComparable()
               orderby row.Repeat
               select new ComparedRun(cell, Math.Max(0, sides.IndexOf(row.Label)), row.Repeat - 1, run, counts),
        ];
        return (new ComparisonPlan(sides, axes) { RulesOfCells = RulesOf(notes, columns) }, runs);

        SweepAxis AxisOf(string option, List<string> values, Func<SweepCsvRow, string?> value)
        {
            long[] sizes = [.. rows.DistinctBy(value).Select(row => (long?)row.ValueBytes).OfType<long>().Distinct()];
            return new SweepAxis(option, values) { Sizes = option == "value-size" && sizes.Length == values.Count ? sizes : [] };
        }
    }

    private static ComparisonRules[] RulesOf(IReadOnlyList<SweepNoteRow> notes, List<string> values)
    {
        return notes.Count == 0 ? [] :
        [
            .. values.Select(value => new ComparisonRules
            {
                IsJudgedOnce = true, Method = Texts(value, isCaution: false), Cautions = Texts(value, isCaution: true),
            }),
        ];

        string[] Texts(string value, bool isCaution) =>
            [.. notes.Where(note => note.Value == value && note.IsCaution == isCaution).Select(note => note.Text)];
    }
}
