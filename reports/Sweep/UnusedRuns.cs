namespace Testbed.Reports;

/// <summary>Names the cells and runs that a sweep's figures do not include.</summary>
internal static class UnusedRuns
{
    private const int MaxNames = 4;

    public static IEnumerable<string> Cautions(SweepModel model)
    {
        int most = model.Points.Max(point => point.Counted.Count());
        ILookup<int, SweepPoint> byRuns = model.Points.ToLookup(point => point.Counted.Count());
        foreach (IGrouping<int, SweepPoint> alike in byRuns.Where(same => same.Key < most).OrderBy(same => same.Key))
        {
            string[] names = [.. alike.Select(point => model.Plan.NameOf(point.Cell, point.Side))];
            string more = names.Length > MaxNames ? $"; and {names.Length - MaxNames} more" : "";
            string runs = alike.Key == 0 ? "no usable run" : $"only {alike.Key} of {most} runs";
            yield return $"caution: {runs} for {string.Join("; ", names.Take(MaxNames))}{more}";
        }

        // The notes of a sweep with several sides already have these.
        if (model.Plan.Sides.Count == 1)
        {
            foreach (string caution in model.Pairs.SelectMany(pair => pair.Rules.Cautions).Distinct())
            {
                yield return caution;
            }
        }
    }
}
