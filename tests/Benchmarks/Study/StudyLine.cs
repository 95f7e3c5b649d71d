namespace Testbed.Benchmarks.Study;

/// <summary>One placement or workload in which a line was measured: the key of a row of <c>ratios.csv</c>.</summary>
internal sealed record StudyCase(string Cell, string Sides = RatioRow.MainSides, string Label = "");

/// <summary>One line of a table: a metric in all the cases that a claim about it must cover.</summary>
internal sealed record StudyLine(string Label, string Metric, params StudyCase[] Cases)
{
    public StudyLine(string label, string metric, string cell)
        : this(label, metric, new StudyCase(cell))
    {
    }

    /// <summary>Returns the cases by their ratio, the lowest first, or none if one has no usable pair.</summary>
    public List<(StudyCase Case, RatioRow Row)> Find(IReadOnlyList<RatioRow> rows)
    {
        var found = from each in Cases
                    from row in rows
                    where row.Cell == each.Cell && row.Metric == Metric && row.Sides == each.Sides
                    orderby row.Ratio
                    select (each, row);
        return found.Count() == Cases.Length ? [.. found] : [];
    }
}
