using System.Globalization;

namespace Testbed.Results;

/// <summary>
/// Interval lines of a histogram log, <c>[Tag=tag,]start,length,max,histogram</c>, and how those of late
/// operations find their place.
/// </summary>
internal static class HistogramLines
{
    /// <summary>The line of one second; the tag with its prefix, or empty.</summary>
    public static string Of(string tag, double second, IntervalHistogram histogram, HistogramText encoding)
    {
        var max = histogram.MaxValue / 1e6;
        return string.Create(CultureInfo.InvariantCulture,
            $"{(tag.Length == 0 ? "" : tag + ",")}{second:F3},1.000,{max:F3},{encoding.Encode(histogram)}");
    }

    /// <summary>
    /// Joins each late line with the one of its second and tag, or puts it in its place. Only the late lines and
    /// one second are in memory.
    /// </summary>
    public static IEnumerable<string> Merge(
        IEnumerable<string> inTime, IEnumerable<string> late, HistogramText encoding)
    {
        var waiting = new Queue<string>(late);
        List<string> open = [];
        foreach (var line in inTime.Append(null))
        {
            var start = line is null ? double.PositiveInfinity : Start(line);
            if (open.Count > 0 && Start(open[0]) < start)
            {
                while (waiting.TryPeek(out var next) && Start(next) < start)
                {
                    open.Add(waiting.Dequeue());
                }

                // The line without a tag, which counts all, stays the last of its second.
                foreach (var same in open.GroupBy(one => (Start: Start(one), Tag: Tag(one)))
                    .OrderBy(same => (same.Key.Start, same.Key.Tag.Length == 0)))
                {
                    yield return same.Key.Start < 0 || same.Count() == 1 ? string.Join('\n', same)
                        : Of(same.Key.Tag, same.Key.Start, HistogramText.Sum(same.Select(Encoded)), encoding);
                }

                open.Clear();
            }

            open.Add(line ?? "");
        }
    }

    private static string Tag(string line) => line.StartsWith('T') ? line.Split(',')[0] : "";

    private static string Encoded(string line) => line[(line.LastIndexOf(',') + 1)..];

    /// <summary>In seconds; below 0 for the lines of the file's head.</summary>
    private static double Start(string line) => line[0] is '#' or '"' ? -1
        : double.Parse(line.Split(',')[^4], CultureInfo.InvariantCulture);
}
