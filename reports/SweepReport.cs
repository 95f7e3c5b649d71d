using Testbed.Results;

namespace Testbed.Reports;

/// <summary>
/// Compares runs over several sizes of values: each size by itself, and all together against what the design
/// predicts.
/// </summary>
internal static class SweepReport
{
    /// <summary>
    /// The sizes of a sweep, ascending; empty when the runs are none: both sides must have the same sizes,
    /// two or more.
    /// </summary>
    public static IReadOnlyList<int> Sizes(IReadOnlyList<RunData> baseline, IReadOnlyList<RunData> candidate)
    {
        int?[] left = Of(baseline);
        int?[] right = Of(candidate);
        return left.Length > 1 && left.All(s => s is not null) && left.SequenceEqual(right)
            ? [.. left.OfType<int>()] : [];

        static int?[] Of(IReadOnlyList<RunData> runs) =>
            [.. runs.Select(r => BytePrediction.ValueBytes(r.Manifest)).Distinct().Order()];
    }

    /// <summary>
    /// Writes the sweep, and the comparison of each size into a directory below. Refused like a comparison.
    /// </summary>
    public static ComparisonResult Write(
        IReadOnlyList<RunData> baseline, IReadOnlyList<RunData> candidate, string outDirectory, bool force,
        ChartPainter? painter = null)
    {
        Comparability together = Comparability.Of(baseline, candidate);
        if (together.Refusals.Count > 0 && !force)
        {
            return ComparisonReport.RefuseFor(together);
        }

        SweepModel model = new(Sizes(baseline, candidate).Select(size => new SweepCell(
            size, new ComparisonModel(Of(baseline, size), Of(candidate, size), new ComparisonRules()))));
        ComparisonResult result = new(SweepDocument.Of(model), outDirectory, "sweep", painter);
        string csv = Path.Combine(outDirectory, "sweep.csv");
        CsvRows.Write(csv, SweepDocument.Rows(model));
        return result with
        {
            Files = [.. result.Files, csv, .. model.Cells.SelectMany(cell =>
                ComparisonReport.Write(cell.Model, Path.Combine(outDirectory, cell.DirectoryPath), painter).Files)],
        };

        static RunData[] Of(IReadOnlyList<RunData> runs, int size) =>
            [.. runs.Where(run => BytePrediction.ValueBytes(run.Manifest) == size)];
    }
}
