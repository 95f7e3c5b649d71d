using System.Globalization;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>
/// Formats numbers for display: three significant digits, a unit, thousands separators, and the invariant culture.
/// </summary>
public static class Units
{
    /// <summary>The placeholder for a missing value.</summary>
    public const string None = "-";

    /// <summary>The text shown for the infinite latency of operations that did not succeed.</summary>
    public const string NoAnswer = "no answer";

    /// <summary>Converts non-finite values to null, because files and charts cannot represent them.</summary>
    public static double? Finite(double? value) =>
        value is double known && double.IsFinite(known) ? known : null;

    /// <summary>Rounds an estimated rate to two digits, and to a whole number of at least 1.</summary>
    public static double RoughRate(double rate)
    {
        double unit = Math.Max(1, Math.Pow(10, Math.Floor(Math.Log10(rate)) - 1));
        return Math.Max(1, Math.Round(rate / unit) * unit);
    }

    /// <summary>Formats a count with thousands separators, such as "1,234,567".</summary>
    public static string Count(long value) => value.ToString("#,0", CultureInfo.InvariantCulture);

    /// <summary>Formats a count with a noun, such as "1 key" or "2 keys".</summary>
    public static string Count(long value, string thing) =>
        $"{Count(value)} {thing}{(value == 1 ? "" : "s")}";

    /// <summary>Joins items as in <c>a, b and c</c>.</summary>
    public static string List(IEnumerable<string> items) => items.ToArray() switch
    {
        [_, .., var last] all => $"{string.Join(", ", all.SkipLast(1))} and {last}",
        var few => string.Concat(few),
    };

    public static string Of(NodeMetric metric, double? value) =>
        value is not double known ? None : metric.Unit switch
    {
        MetricUnit.Bytes => Bytes(known),
        MetricUnit.CpuSeconds => Seconds(known),
        _ => Count((long)known),
    };

    /// <summary>Formats a duration given in microseconds, such as "85.0 us" or "1.23 ms".</summary>
    public static string Micros(double? micros) =>
        micros is double.PositiveInfinity ? NoAnswer : micros is double us ? Duration(us * 1e3) : None;

    /// <summary>Formats a p99 for a sentence, which has no list of terms to explain <see cref="NoAnswer"/>.</summary>
    internal static string P99InWords(double micros) =>
        double.IsFinite(micros) ? Micros(micros) : "undefined (over 1 % failed)";

    /// <summary>Formats a duration given in nanoseconds, such as "85.0 us" or "1.23 ms".</summary>
    public static string Nanos(long? nanos) => nanos is long ns ? Duration(ns) : None;

    /// <summary>Formats a time rounded up to the end of its window, such as "within 100 ms".</summary>
    public static string WithinWindow(long? nanos) => nanos is long ns
        ? "within " + Nanos(((ns / WindowSeries.WindowNs) + 1) * WindowSeries.WindowNs)
        : None;

    /// <summary>Formats seconds with one decimal place, such as "11.7 s".</summary>
    public static string Seconds(double seconds) =>
        seconds.ToString("0.0", CultureInfo.InvariantCulture) + " s";

    /// <summary>Formats a tick label for a latency axis, such as "100 us" or "1 ms".</summary>
    public static string LatencyTick(double micros) => Duration(micros * 1e3, Three);

    /// <summary>Formats a size in powers of 1,000, such as "512 B" or "10.5 MB".</summary>
    public static string Bytes(double? bytes)
    {
        if (bytes is not double value || !double.IsFinite(value))
        {
            return None;
        }

        string[] units = ["B", "kB", "MB", "GB", "TB"];
        int unit = 0;
        while (Math.Abs(value) >= 999.5 && unit < units.Length - 1)
        {
            value /= 1000;
            unit++;
        }

        return (unit == 0 ? value.ToString("0", CultureInfo.InvariantCulture) : Fixed(value)) + " "
            + units[unit];
    }

    /// <summary>Formats a configured size in powers of 1,024, such as "1 KiB" or "1.5 MiB".</summary>
    public static string Size(long bytes)
    {
        string[] units = ["B", "KiB", "MiB", "GiB"];
        double value = bytes;
        int unit = 0;
        while (value >= 1024 && unit < units.Length - 1)
        {
            value /= 1024;
            unit++;
        }

        return value.ToString("0.##", CultureInfo.InvariantCulture) + " " + units[unit];
    }

    /// <summary>Formats a ratio, such as "1.67x".</summary>
    public static string Times(double? ratio) =>
        ratio is double r && double.IsFinite(r)
            ? r.ToString(r switch { >= 99.95 => "#,0", >= 0.1 or 0 => "0.00", >= 0.01 => "0.000", _ => "0.0000" },
                CultureInfo.InvariantCulture) + "x"
            : None;

    /// <summary>Formats a fraction as a percentage, such as "99.97 %".</summary>
    public static string Percent(double? share) =>
        share is double s && double.IsFinite(s) ? (s * 100).ToString("0.##", CultureInfo.InvariantCulture)
            + " %" : None;

    /// <summary>Formats a fraction as a whole percentage, rounded up, such as "6 %".</summary>
    public static string WholePercent(double share) =>
        Percent(Math.Ceiling(Math.Round(share * 100, 6)) / 100);

    /// <summary>Formats a rate, such as "1,998/s". Rates below ten get one decimal place.</summary>
    public static string Rate(double? perSecond) => perSecond is double r && double.IsFinite(r)
        ? r.ToString(Math.Abs(r) is > 0 and < 9.95 ? "0.0" : "#,0", CultureInfo.InvariantCulture) + "/s"
        : None;

    /// <summary>Formats a number with three significant digits and no exponent.</summary>
    public static string Three(double value)
    {
        double size = Math.Abs(value);
        string format = size >= 99.95 || size == 0 ? "#,0" : size >= 9.995 ? "0.#" : size >= 0.9995 ? "0.##"
            : "0.###";
        return value.ToString(format, CultureInfo.InvariantCulture);
    }

    /// <summary>
    /// Formats three significant digits and keeps trailing zeros so that columns line up: 2.00, 10.0, 494.
    /// </summary>
    private static string Fixed(double value)
    {
        double size = Math.Abs(value);
        return value.ToString(size >= 99.95 || size == 0 ? "#,0" : size >= 9.995 ? "0.0" : "0.00",
            CultureInfo.InvariantCulture);
    }

    private static string Duration(double nanos, Func<double, string>? digits = null)
    {
        digits ??= Fixed;
        if (!double.IsFinite(nanos))
        {
            return None;
        }

        double size = Math.Abs(nanos);
        return size < 999.5 ? digits(nanos) + (size == 0 ? " s" : " ns")
            : size < 999_500 ? digits(nanos / 1e3) + " us"
            : size < 999_500_000 ? digits(nanos / 1e6) + " ms"
            : digits(nanos / 1e9) + " s";
    }
}
