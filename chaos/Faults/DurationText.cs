using System.Globalization;
using System.Text.RegularExpressions;

namespace Testbed.Faults;

/// <summary>
/// Parses and formats durations such as <c>500ms</c>, <c>30s</c>, <c>30 sec</c>, <c>1.5m</c>, <c>1m30s</c> and <c>2
/// hours</c>.
/// </summary>
public static partial class DurationText
{
    private const decimal MaxNanos = 1_000_000_000m * 3600 * 24 * 30;

    private static readonly (string Suffix, long Nanos)[] Units =
    [
        ("ns", 1), ("us", 1_000), ("ms", 1_000_000), ("s", 1_000_000_000), ("m", 60_000_000_000),
        ("h", 3_600_000_000_000),
    ];

    private static readonly Dictionary<string, string> LongNames = new(StringComparer.Ordinal)
    {
        ["µs"] = "us", ["μs"] = "us", ["msec"] = "ms", ["millis"] = "ms",
        ["sec"] = "s", ["secs"] = "s", ["second"] = "s", ["seconds"] = "s",
        ["min"] = "m", ["mins"] = "m", ["minute"] = "m", ["minutes"] = "m",
        ["hr"] = "h", ["hour"] = "h", ["hours"] = "h",
    };

    /// <summary>Parses a duration of at most 30 days. A number without a unit is rejected.</summary>
    public static bool TryParse(string text, out long nanos)
    {
        var sum = NanosOf(text);
        nanos = sum <= MaxNanos ? (long)sum : 0;
        return sum <= MaxNanos;
    }

    /// <summary>Returns true for a duration, or a number of seconds, that is rejected only for its length.</summary>
    public static bool IsTooLong(string text) => NanosOf(WithUnit(text)) > MaxNanos;

    /// <summary>Parses a duration, treating a number without a unit as seconds.</summary>
    public static bool TryParseOrSeconds(string text, out long nanos) => TryParse(WithUnit(text), out nanos);

    /// <summary>
    /// Formats a duration in the largest unit that gives a whole number. The result round-trips through
    /// <see cref="TryParse"/>.
    /// </summary>
    public static string Format(long nanos)
    {
        for (var i = Units.Length - 1; i > 0; i--)
        {
            var (suffix, unit) = Units[i];
            // "90s" reads better than "1.5m", and "60s" better than "1m", so minutes and hours are used only for whole
            // values of 2 or more.
            if (nanos != 0 && nanos % unit == 0 && (unit < 60_000_000_000 || nanos / unit >= 2))
            {
                return (nanos / unit).ToString(CultureInfo.InvariantCulture) + suffix;
            }
        }

        return nanos == 0 ? "0s" : nanos.ToString(CultureInfo.InvariantCulture) + "ns";
    }

    private static string WithUnit(string text) => BareSeconds().IsMatch(text) ? text + "s" : text;

    /// <summary>Returns null if the text is no duration.</summary>
    private static decimal? NanosOf(string text)
    {
        var match = Form().Match(text.Trim());
        var sum = 0m;
        var before = long.MaxValue;
        for (var i = 0; i < match.Groups["number"].Captures.Count; i++)
        {
            var name = match.Groups["unit"].Captures[i].Value.ToLowerInvariant();
            var unit = Array.Find(Units, u => u.Suffix == LongNames.GetValueOrDefault(name, name)).Nanos;
            if (unit == 0 || unit >= before
                || !decimal.TryParse(
                    match.Groups["number"].Captures[i].Value, NumberStyles.AllowDecimalPoint,
                    CultureInfo.InvariantCulture, out var value))
            {
                return null;
            }

            // The cap keeps the product from overflowing.
            sum += Math.Min(value, MaxNanos + 1) * unit;
            before = unit;
        }

        return match.Success ? sum : null;
    }

    [GeneratedRegex(@"^((?<number>[0-9]+\.?[0-9]*|\.[0-9]+) *(?<unit>[a-zµμA-Z]+) *)+$",
        RegexOptions.ExplicitCapture)]
    private static partial Regex Form();

    // Three decimals are rejected as ambiguous: in much of Europe, 3.600 means 3600.
    [GeneratedRegex(@"^\s*[0-9]+(\.[0-9]{1,2})?\s*$", RegexOptions.ExplicitCapture)]
    private static partial Regex BareSeconds();
}
