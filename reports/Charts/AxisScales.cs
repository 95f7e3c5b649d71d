using System.Globalization;

namespace Testbed.Reports.Charts;

/// <summary>Builds chart axes with readable limits and ticks.</summary>
internal static class AxisScales
{
    /// <summary>
    /// Builds a linear axis from zero to just above the largest value, with about five round ticks at least
    /// <c>minStep</c> apart.
    /// </summary>
    public static Axis FromZero(string label, double largest, double minStep = 0)
    {
        double top = double.IsFinite(largest) && largest > 0 ? largest * 1.08 : 1;
        return Linear(label, 0, top, minStep: minStep);
    }

    /// <summary>Builds a linear axis with round ticks at least <c>minStep</c> apart.</summary>
    public static Axis Linear(string label, double min, double max, int wanted = 5, double minStep = 0)
    {
        if (!(max > min))
        {
            max = min + 1;
        }

        double step = Math.Max(minStep, RoundStep((max - min) / wanted));
        List<Tick> ticks = [];
        for (long i = (long)Math.Ceiling(min / step); (i * step) <= max + (step * 1e-9); i++)
        {
            double value = i * step;
            ticks.Add(new Tick(value, Plain(value, step)));
        }

        return new Axis(label, min, max, ticks);
    }

    /// <summary>Builds a base-10 logarithmic axis that spans the values and has at least two labelled ticks.</summary>
    public static Axis Log(string label, IEnumerable<double> values, Func<double, string> format)
    {
        double[] shown = [.. values.Where(value => double.IsFinite(value) && value > 0)];
        (double low, double high) = shown.Length == 0 ? (1, 10) : (shown.Min(), shown.Max());
        double min = Math.Log10(low) - 0.08;
        double max = Math.Log10(high) + 0.08;
        if (max - min < 0.6)
        {
            double middle = (min + max) / 2;
            (min, max) = (middle - 0.3, middle + 0.3);
        }

        return LogBetween(label, min, max, format);
    }

    public static Axis LogBetween(string label, double min, double max, Func<double, string> format)
    {
        // A narrow range may contain no power of ten, so label more intermediate ticks as the range shrinks.
        double span = max - min;
        int[] labelled = span > 2.8 ? [1] : span > 2 ? [1, 3] : span > 0.9 ? [1, 2, 5]
            : [1, 2, 3, 4, 5, 6, 8];
        int stride = span > 8 ? 2 : 1;
        List<Tick> ticks = [];
        List<double> minor = [];
        for (int decade = (int)Math.Floor(min); decade <= Math.Ceiling(max); decade++)
        {
            for (int digit = 1; digit <= 9; digit++)
            {
                double position = decade + Math.Log10(digit);
                if (position < min - 1e-9 || position > max + 1e-9)
                {
                    continue;
                }

                if (labelled.Contains(digit) && decade % stride == 0)
                {
                    ticks.Add(new Tick(position, format(digit * Math.Pow(10, decade))));
                }
                else
                {
                    minor.Add(position);
                }
            }
        }

        // Treat the axis as a latency axis if it uses the latency tick formatter.
        return new Axis(label, min, max, ticks)
        {
            Minor = minor, Reading = format == Units.LatencyTick ? Reading.Latency : Reading.Log,
        };
    }

    /// <summary>Builds a percentile axis with coordinate -log10(1 - p), which spaces 90, 99 and 99.9 evenly.</summary>
    public static Axis Percentile(double max)
    {
        double threshold = Math.Clamp(max, 1.1, 6.2);
        (double Share, string Label)[] nines =
        [
            (0, threshold > 4 ? "" : "0 %"), (0.5, "50 %"), (0.9, "90 %"), (0.99, "99 %"), (0.999, "99.9 %"),
            (0.9999, "99.99 %"), (0.99999, "99.999 %"), (0.999999, "99.9999 %"),
        ];
        return new Axis(
            "percentile of operations", 0, threshold,
            [.. nines.Select(n => new Tick(PercentilePosition(n.Share * 100), n.Label))
                .Where(t => t.Position <= threshold)]) { Reading = Reading.Percentile };
    }

    /// <summary>
    /// Returns the axis coordinate of a percentile (0 to 100). The 100th percentile maps to infinity.
    /// </summary>
    public static double PercentilePosition(double percentile)
    {
        double position = percentile >= 100 ? double.PositiveInfinity : -Math.Log10(1 - (percentile / 100));
        return position == 0 ? 0 : position;
    }

    private static double RoundStep(double rough)
    {
        double power = Math.Pow(10, Math.Floor(Math.Log10(rough)));
        double digit = rough / power;
        return power * (digit <= 1 ? 1 : digit <= 2 ? 2 : digit <= 5 ? 5 : 10);
    }

    private static string Plain(double value, double step)
    {
        int decimals = Math.Clamp((int)Math.Ceiling(-Math.Log10(step) - 1e-9), 0, 6);
        string format = "#,0" + (decimals > 0 ? "." + new string('0', decimals) : "");
        return (value == 0 ? 0 : value).ToString(format, CultureInfo.InvariantCulture);
    }
}
