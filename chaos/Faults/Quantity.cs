using System.Globalization;
using System.Text.RegularExpressions;

namespace Testbed.Faults;

/// <summary>
/// Parses numbers with an optional, case-insensitive unit: <c>2000</c>, <c>2,000</c>, <c>2 000</c>, <c>1.5k</c>, <c>1
/// KiB</c>. Counts and rates use decimal prefixes (1k is 1,000). Sizes use binary prefixes (1k is 1 KiB) unless the
/// unit is explicitly decimal (1 kB is 1,000 bytes).
/// </summary>
public static partial class Quantity
{
    private static readonly Dictionary<string, decimal> CountUnits = new(StringComparer.OrdinalIgnoreCase)
    {
        [""] = 1, ["k"] = 1_000, ["M"] = 1_000_000, ["G"] = 1_000_000_000,
    };

    private static readonly Dictionary<string, decimal> SizeUnits = new(StringComparer.OrdinalIgnoreCase)
    {
        [""] = 1, ["B"] = 1, ["byte"] = 1, ["bytes"] = 1,
        ["K"] = 1L << 10, ["KiB"] = 1L << 10, ["kB"] = 1_000,
        ["M"] = 1L << 20, ["MiB"] = 1L << 20, ["MB"] = 1_000_000,
        ["G"] = 1L << 30, ["GiB"] = 1L << 30, ["GB"] = 1_000_000_000,
        ["T"] = 1L << 40, ["TiB"] = 1L << 40, ["TB"] = 1_000_000_000_000,
    };

    private static readonly string[] PerSecond = ["ops/s", "op/s", "/s", "ops/sec", "/sec", "ops"];

    /// <summary>Parses an integer with an optional sign. The caller checks the range.</summary>
    public static bool TryCount(string text, out long count)
    {
        var isBelow = text.StartsWith('-');
        var isRead = TryWhole(isBelow || text.StartsWith('+') ? text[1..] : text, CountUnits, out count);
        count = isBelow ? -count : count;
        return isRead;
    }

    /// <summary>Parses a size, rounding down to whole bytes.</summary>
    public static bool TrySize(string text, out long bytes)
    {
        bytes = 0;
        if (IsAmbiguous(text) || !TryNumber(text, SizeUnits, out var value) || value > long.MaxValue)
        {
            return false;
        }

        bytes = (long)value;
        return true;
    }

    /// <summary>
    /// Parses a rate in operations per second. A '.' is always treated as a decimal point, never as a thousands
    /// separator, because scripts print rates such as 250.000.
    /// </summary>
    public static bool TryRate(string text, out double rate)
    {
        var unit = Array.Find(PerSecond, u => text.EndsWith(u, StringComparison.OrdinalIgnoreCase)) ?? "";
        var number = text[..^unit.Length];
        rate = 0;
        if (!TryNumber(number, CountUnits, out var value))
        {
            return false;
        }

        rate = (double)value;
        return true;
    }

    /// <summary>
    /// Returns a hint for the error message if the meaning of a comma or point depends on the locale, as in 1,5 or
    /// 2.000. Otherwise returns an empty string.
    /// </summary>
    public static string Doubt(string text) =>
        IsAmbiguous(text) || CommaDecimal().IsMatch(text)
            ? ", and its comma or point is ambiguous: write 2000 or 2,000 for thousands, 1.5 for a fraction"
            : "";

    /// <summary>Formats a number with up to 15 significant digits and no exponent, so that it parses back.</summary>
    internal static string Text(double value)
    {
        // A cast would keep the error of the binary fraction, and print 0.1 as 0.1000000000000000055511151231.
        var digits = value.ToString("G15", CultureInfo.InvariantCulture);
        var number = decimal.Parse(digits, NumberStyles.Float, CultureInfo.InvariantCulture);
        return number.ToString(CultureInfo.InvariantCulture);
    }

    private static bool TryWhole(string text, Dictionary<string, decimal> units, out long whole)
    {
        whole = 0;
        if (IsAmbiguous(text) || !TryNumber(text, units, out var value)
            || value > long.MaxValue || value != decimal.Truncate(value))
        {
            return false;
        }

        whole = (long)value;
        return true;
    }

    private static bool TryNumber(string text, Dictionary<string, decimal> units, out decimal value)
    {
        value = 0;
        var match = Form().Match(text.Trim());
        if (!match.Success || !units.TryGetValue(match.Groups["unit"].Value, out var unit))
        {
            return false;
        }

        var digits = string.Concat(match.Groups["number"].Value.Where(c => char.IsAsciiDigit(c) || c == '.'));
        if (!decimal.TryParse(
                digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
            || number > decimal.MaxValue / unit)
        {
            return false;
        }

        value = number * unit;
        return true;
    }

    /// <summary>Returns true for a unitless number such as 2.000, which means two thousand in much of Europe.</summary>
    private static bool IsAmbiguous(string text) => PointThousands().IsMatch(text);

    [GeneratedRegex(@"^(?<number>[1-9][0-9]{0,2}([,_' \u00A0\u202F\u2019][0-9]{3})+(\.[0-9]+)?|[0-9]+\.?[0-9]*|\.[0-9]+)"
        + @"[ \u00A0\u202F]*(?<unit>[A-Za-z]*)$", RegexOptions.ExplicitCapture)]
    private static partial Regex Form();

    [GeneratedRegex(@"^\s*[1-9][0-9]{0,2}(\.[0-9]{3})+\s*$", RegexOptions.ExplicitCapture)]
    private static partial Regex PointThousands();

    [GeneratedRegex(@"^\s*[0-9]+,[0-9]+\s*[A-Za-z]*$", RegexOptions.ExplicitCapture)]
    private static partial Regex CommaDecimal();
}
