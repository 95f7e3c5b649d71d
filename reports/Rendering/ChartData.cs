using System.Globalization;
using Testbed.Reports.Charts;

namespace Testbed.Reports.Rendering;

/// <summary>
/// Serializes the plotted values of a chart's lines and bars as JSON for the page script. The JSON contains no labels;
/// each series refers to its legend entry by index.
/// </summary>
internal sealed class ChartData
{

    private readonly LegendNames names;
    private readonly int pointsPerLine;
    private readonly List<string> places = [];

    private ChartData(Chart chart)
    {
        names = new LegendNames(chart);
        pointsPerLine = Decimation.PointsPerLine(chart);
    }

    /// <summary>Returns the chart's data as JSON, or null if no panel is interactive.</summary>
    public static string? Json(Chart chart)
    {
        ChartData data = new(chart);
        string?[] panels = [.. chart.Panels.Select(data.Panel)];
        return Array.TrueForAll(panels, p => p is null) ? null
            : $"{{\"panels\":[{string.Join(',', panels.Select(p => p ?? "null"))}],\"xs\":[{string.Join(',', data.places)}]}}";
    }

    private string? Panel(Panel panel)
    {
        if (panel.Empty is not null
            || panel.X.Reading is not (Reading.Time or Reading.Size or Reading.Percentile))
        {
            return null;
        }

        string series = string.Join(',', Series(panel));
        return string.Create(CultureInfo.InvariantCulture,
            $"{{\"x\":\"{Lower(panel.X.Reading)}\",\"min\":{Place(panel.X.Min)},\"max\":{Place(panel.X.Max)},")
            + (panel.X.ZeroUtc is { } zero ? FormattableString.Invariant($"\"utc\":{zero.ToUnixTimeMilliseconds()},") : "")
            + $"\"y\":\"{Lower(panel.Y.Reading)}\",\"series\":[{series}]}}";
    }

    private IEnumerable<string> Series(Panel panel)
    {
        // Three decimals suffice for time, but logarithms need more, or 1 KiB would display as 1,023 B.
        int decimals = panel.X.Reading == Reading.Time ? 3 : 5;
        foreach (IGrouping<int?, Mark> one in panel.Marks.GroupBy(m => names.Of(m, panel))
            .Where(g => g.Key is not null).OrderBy(g => g.Key))
        {
            BoxMark[] bars = [.. one.OfType<BoxMark>().Where(b => b.Value is not null)];
            if (bars.Length > 0)
            {
                int at = Places([.. bars.Select(b => b.X1)], decimals);
                yield return $"{{\"k\":{one.Key},\"x\":{at},\"w\":{Place(bars[0].X2 - bars[0].X1)},"
                    + $"\"v\":[{Values(bars.Select(b => b.Value!.Value), 4)}]}}";
            }
            else if (one.OfType<LineMark>().LastOrDefault(l => IsRead(l, panel.X)) is { } line)
            {
                // If several lines share a name, use the one drawn on top.
                (IReadOnlyList<double> xs, IReadOnlyList<double> ys) =
                    Decimation.MinMax(line.Xs, line.Ys, pointsPerLine);
                string values = panel.Y.Reading == Reading.Plain ? Values(ys, 4)
                    : Values(ys.Select(y => Math.Pow(10, y)), 3);
                yield return $"{{\"k\":{one.Key},\"x\":{Places(xs, decimals)},\"v\":[{values}]}}";
            }
        }
    }

    /// <summary>
    /// Returns true if the line's values are exported. On a size axis this excludes prediction curves, which have many
    /// points between the measured sizes.
    /// </summary>
    private static bool IsRead(LineMark line, Axis x) =>
        line.Xs.Count > 0 && (x.Reading != Reading.Size || line.Xs.Count <= x.Ticks.Count);

    /// <summary>Interns a list of X coordinates and returns its index. Most lines in a chart share one list.</summary>
    private int Places(IReadOnlyList<double> xs, int decimals)
    {
        double step = xs.Count > 2 ? xs[1] - xs[0] : 0;
        bool isEven = step > 0 && !xs.Where((x, i) => Math.Abs(x - xs[0] - (i * step)) > 1e-6).Any();
        string text = isEven ? $"{{\"from\":{Place(xs[0])},\"by\":{Place(step)},\"count\":{xs.Count}}}"
            : $"[{string.Join(',', xs.Select(x => Place(x, decimals)))}]";
        int index = places.IndexOf(text);
        if (index < 0)
        {
            index = places.Count;
            places.Add(text);
        }

        return index;
    }

    private static string Place(double x, int decimals = 5) =>
        double.IsFinite(x) ? Math.Round(x, decimals).ToString("R", CultureInfo.InvariantCulture) : "0";

    /// <summary>Formats values to the given number of significant digits, keeping all integer digits.</summary>
    private static string Values(IEnumerable<double> values, int digits) =>
        string.Join(',', values.Select(value => Value(value, digits)));

    private static string Value(double value, int digits)
    {
        if (!double.IsFinite(value))
        {
            return "null";
        }

        int decimals = value == 0 ? 0 : digits - 1 - (int)Math.Floor(Math.Log10(Math.Abs(value)));
        return Math.Round(value, Math.Clamp(decimals, 0, 9)).ToString("R", CultureInfo.InvariantCulture);
    }

    private static string Lower(Reading reading) => reading.ToString().ToLowerInvariant();
}
