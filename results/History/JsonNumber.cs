using System.Globalization;
using System.Text.RegularExpressions;

namespace Testbed.Results;

/// <summary>Validates and normalizes JSON numbers of any magnitude and precision.</summary>
internal static partial class JsonNumber
{
    /// <summary>The maximum number of padding zeros. Numbers that need more are written with an exponent.</summary>
    private const int MaxZeros = 40;

    public static bool IsNumber(string text) => Form().IsMatch(text);

    /// <summary>
    /// Returns the canonical spelling of a number, without rounding. For example, 1, 1.0 and 10e-1 all become <c>1</c>.
    /// </summary>
    public static string Canonical(string number)
    {
        var sign = number.StartsWith('-') ? "-" : "";
        var parts = number[sign.Length..].Split('e', 'E');
        var point = parts[0].IndexOf('.', StringComparison.Ordinal);
        var digits = parts[0].Replace(".", "", StringComparison.Ordinal);
        var exponent = parts.Length == 1 ? 0
            : long.TryParse(parts[1], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var e)
                && Math.Abs(e) < int.MaxValue ? e
            : throw new FormatException($"the number {number} is out of range");
        exponent -= point < 0 ? 0 : digits.Length - point;
        var significant = digits.TrimStart('0').TrimEnd('0');
        if (significant.Length == 0)
        {
            return "0";
        }

        exponent += digits.Length - digits.TrimEnd('0').Length;
        var beforePoint = significant.Length + exponent;
        return sign + (exponent is >= 0 and <= MaxZeros ? significant + new string('0', (int)exponent)
            : exponent < 0 && beforePoint > 0
                ? significant[..(int)beforePoint] + "." + significant[(int)beforePoint..]
            : exponent < 0 && beforePoint > -MaxZeros
                ? "0." + new string('0', (int)-beforePoint) + significant
            : string.Create(CultureInfo.InvariantCulture, $"{significant}e{exponent}"));
    }

    [GeneratedRegex(@"^-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]+)?\z", RegexOptions.CultureInvariant)]
    private static partial Regex Form();
}
