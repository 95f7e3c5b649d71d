using System.Globalization;

namespace Testbed.Faults;

/// <summary>
/// Parses fractions and percentages. A value with <c>%</c> is always a percentage. A bare number is a fraction
/// (<c>0.2</c>) or a percentage (<c>20</c>), whichever the caller expects. Where a percentage is expected, a bare
/// <c>0.2</c> is rejected as ambiguous.
/// </summary>
public static class ShareText
{
    private const int Whole = 100;

    /// <summary>Parses <c>0.2</c> or <c>20%</c> as a fraction. Returns null if the text is invalid.</summary>
    public static double? Share(string text) =>
        (double?)(text.EndsWith('%') ? Number(text[..^1]) / Whole : Number(text));

    /// <summary>Parses <c>20</c> or <c>20%</c> as a percentage. Returns null if the text is invalid.</summary>
    public static double? Percent(string text) =>
        (double?)(text.EndsWith('%') ? Number(text[..^1]) : Meanings(text).Count > 1 ? null : Number(text));

    /// <summary>
    /// Formats a percentage, such as <c>0.5%</c>. The result round-trips through <see cref="Percent"/>.
    /// </summary>
    public static string PercentText(double percent) => Quantity.Text(percent) + "%";

    /// <summary>
    /// Returns the possible interpretations of a number without a % sign. For example, 0.2 could mean 0.2% or 20%.
    /// </summary>
    public static IReadOnlyList<string> Meanings(string text)
    {
        var sign = text.StartsWith('-') ? "-" : "";
        return Number(text[sign.Length..]) is { } number && number is > 0 and < 1
            ? [text + "%", string.Create(CultureInfo.InvariantCulture, $"{sign}{number * Whole:0.####}%")]
            : [text + "%"];
    }

    /// <summary>Returns a hint if a bare number could mean two percentages, or an empty string otherwise.</summary>
    public static string Doubt(string text) => Meanings(text) is { Count: > 1 } meanings
        ? $": it could mean {string.Join(" or ", meanings)}, so write one of these" : "";

    private static decimal? Number(string text) => decimal.TryParse(
        text.TrimEnd(), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
        ? number : null;
}
