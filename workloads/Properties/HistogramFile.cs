using System.Globalization;

namespace Testbed.Workloads.Properties;

/// <summary>
/// Parses YCSB histogram files: <c>BlockSize N</c>, then one <c>bucket weight</c> pair per line, starting at bucket 0.
/// Bucket i has the size (i + 1) x block size, except that YCSB gives the last bucket the size of the previous one.
/// Commas and semicolons are also accepted as separators, and <c>#</c> starts a comment line.
/// </summary>
internal static class HistogramFile
{
    private const int MaxBuckets = 1_000_000;
    private static readonly char[] Whitespace = [' ', '\t', ';', ','];

    /// <summary>Returns the file's length distribution, or adds an error and returns null.</summary>
    public static LengthSpec? Read(WorkloadFile file, List<string> errors, List<string> warnings)
    {
        var lines = file.Text.ReplaceLineEndings("\n").Split('\n');
        var first = Math.Max(0, Array.FindIndex(lines, line => Words(line).Length > 0));
        var head = Words(lines[first]);
        if (head.Length != 2 || !head[0].Equals("BlockSize", StringComparison.OrdinalIgnoreCase)
            || !TryNumber(head[1], 1, out var blockSize))
        {
            errors.Add(string.Create(CultureInfo.InvariantCulture, $"{file.Name}:{first + 1}")
                + ": invalid histogram header; expected 'BlockSize', a tab and a positive integer");
            return null;
        }

        var weights = new List<long>();
        for (var i = first + 1; i < lines.Length; i++)
        {
            var words = Words(lines[i]);
            if (words.Length == 0)
            {
                continue;
            }

            var where = string.Create(CultureInfo.InvariantCulture, $"{file.Name}:{i + 1}");
            if (words.Length != 2
                || !TryNumber(words[0], 0, out var bucket)
                || !TryNumber(words[1], 0, out var weight))
            {
                errors.Add(
                    $"{where}: invalid histogram line '{lines[i].Trim()}'; expected a bucket "
                    + "number, a tab and a weight");
                return null;
            }

            if (bucket != weights.Count || bucket == MaxBuckets)
            {
                var next = weights.Count.ToString(CultureInfo.InvariantCulture);
                errors.Add($"{where}: bucket {words[0]} is out of order; expected bucket {next}");
                return null;
            }

            weights.Add(weight);
        }

        if (weights.Sum() == 0)
        {
            errors.Add($"{file.Name}: the histogram is empty; give at least one bucket a positive weight");
            return null;
        }

        if (weights.Count == 1)
        {
            warnings.Add($"{file.Name}: with a single bucket, YCSB generates empty fields; Testbed uses the bucket's size");
            return new LengthSpec(LengthDistribution.Histogram, blockSize, blockSize, blockSize, weights);
        }

        if (weights[^1] > 0)
        {
            var size = ((weights.Count - 1) * blockSize).ToString(CultureInfo.InvariantCulture);
            warnings.Add($"{file.Name}: as in YCSB, the last bucket uses the previous bucket's size ({size} bytes); "
                + "append a bucket with weight 0 to avoid this");
        }

        var drawn = AsDrawn(weights);
        return new LengthSpec(
            LengthDistribution.Histogram, (drawn.FindIndex(weight => weight > 0) + 1) * blockSize,
            (drawn.FindLastIndex(weight => weight > 0) + 1) * blockSize, blockSize, drawn);
    }

    /// <summary>
    /// Converts the weights to those that YCSB effectively uses. YCSB draws a number from 0 to the total weight - 1 and
    /// picks the first bucket whose cumulative weight is at least that number. The first bucket therefore gains one
    /// draw, and draws for the last bucket get the previous bucket's size.
    /// </summary>
    private static List<long> AsDrawn(List<long> weights)
    {
        var all = weights.Sum();
        var drawn = new List<long>(weights.Count);
        var (sum, taken) = (0L, 0L);
        foreach (var weight in weights.SkipLast(1))
        {
            sum += weight;
            var end = Math.Min(sum + 1, all);
            drawn.Add(end - taken);
            taken = end;
        }

        drawn[^1] += all - taken;
        return drawn;
    }

    private static string[] Words(string line) => line.TrimStart().StartsWith('#') ? []
        : line.Split(Whitespace, StringSplitOptions.RemoveEmptyEntries);

    private static bool TryNumber(string text, long min, out long value) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out value)
        && value >= min && value <= int.MaxValue;
}
