using System.Globalization;

namespace Testbed.Results;

/// <summary>
/// Formats the interval lines of a histogram log, <c>[Tag=tag,]start,length,max,histogram</c>, and merges in the lines
/// of operations that completed late.
/// </summary>
internal static class HistogramLines
{
    /// <summary>Formats the line for an interval. The tag is empty or includes the <c>Tag=</c> prefix.</summary>
    public static string Of(
        string tag, double second, IntervalHistogram histogram, HistogramText encoding, double seconds = 1)
    {
        var max = histogram.MaxValue / 1e6;
        return string.Create(CultureInfo.InvariantCulture,
            $"{(tag.Length == 0 ? "" : tag + ",")}{second:F3},{seconds:F3},{max:F3},{encoding.Encode(histogram)}");
    }

    /// <summary>
    /// Merges each late line into the line with the same second and tag, or inserts it in order. Only the late lines
    /// and one second of the log are held in memory.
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

                // Keep the untagged line, which holds the total, last within its second.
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

    public static string Tag(string line) => line.StartsWith('T') ? line.Split(',')[0] : "";

    public static string Encoded(string line) => line[(line.LastIndexOf(',') + 1)..];

    /// <summary>Returns the line's start time in seconds, or -1 for a header line.</summary>
    public static double Start(string line) => line[0] is '#' or '"' ? -1
        : double.Parse(line.Split(',')[^4], CultureInfo.InvariantCulture);
}
