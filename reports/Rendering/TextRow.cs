namespace Testbed.Reports;

/// <summary>
/// Determines which labels do not fit, using conservative sans-serif character widths. CSS classes then hide them on
/// narrow screens or on all screens.
/// </summary>
internal sealed class TextRow
{
    private const double Wide = 960;
    private const double Narrow = 290;
    private const double Character = 6.2;
    private const double Gap = 5;

    private double end = double.NegativeInfinity;

    /// <summary>Returns true if a label fits inside its interval on a wide screen.</summary>
    public static bool HasRoom(TextMark text, Axis axis) =>
        Length(text.Text) + Gap <= Stretch(text, axis) * Wide;

    /// <summary>
    /// Returns the class attribute that hides a label where it does not fit its interval, or an empty string if it
    /// always fits.
    /// </summary>
    public static string ClassOf(TextMark text, Axis axis) => !HasRoom(text, axis) ? " class=\"h\""
        : Length(text.Text) + Gap > Stretch(text, axis) * Narrow ? " class=\"w\"" : "";

    /// <summary>
    /// Adds a label to the row, from left to right. Returns the class attribute that hides it on narrow screens if it
    /// would overlap the previous label.
    /// </summary>
    /// <param name="share">The label's position, as a fraction of the width.</param>
    /// <param name="isCentred">True if the label is centred on the position, false if it starts there.</param>
    public string ClassOfNext(string text, double share, bool isCentred)
    {
        double start = (share * Narrow) - (isCentred ? Length(text) / 2 : 0);
        if (start < end)
        {
            return " class=\"w\"";
        }

        end = start + Length(text) + Gap;
        return "";
    }

    private static double Stretch(TextMark text, Axis axis) =>
        (Math.Min(text.Until ?? text.X, axis.Max) - text.X) / (axis.Max - axis.Min);

    private static double Length(string text) => text.Length * Character;
}
