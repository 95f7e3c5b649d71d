namespace Testbed.Reports.Charts;

/// <summary>Estimates the room for a label in CSS pixels, using conservative sans-serif character widths.</summary>
internal static class TextRoom
{
    public const double Gap = 5;

    private const double Wide = 960;
    private const double Character = 6.2;

    /// <summary>Returns true if a label fits inside its interval, by default on a wide screen.</summary>
    public static bool Fits(TextMark text, Axis axis, double width = Wide)
    {
        double share = (Math.Min(text.Until ?? text.X, axis.Max) - text.X) / (axis.Max - axis.Min);
        return Length(text.Text) + Gap <= share * width;
    }

    public static double Length(string text) => text.Length * Character;
}
