using Testbed.Reports.Charts;

namespace Testbed.Reports.Rendering;

/// <summary>Gives CSS classes to the labels that do not fit, which hide them on narrow screens or on all.</summary>
internal sealed class TextRow
{
    private const double Narrow = 290;

    private double end = double.NegativeInfinity;

    /// <summary>
    /// Returns the class attribute that hides a label where it does not fit its interval, or an empty string if it
    /// always fits.
    /// </summary>
    public static string ClassOf(TextMark text, Axis axis)
    {
        if (!TextRoom.Fits(text, axis))
        {
            return " class=\"h\"";
        }

        return TextRoom.Fits(text, axis, Narrow) ? "" : " class=\"w\"";
    }

    /// <summary>
    /// Adds a label to the row, from left to right. Returns the class attribute that hides it on narrow screens if it
    /// would overlap the previous label.
    /// </summary>
    /// <param name="share">The label's position, as a fraction of the width.</param>
    /// <param name="isCentred">True if the label is centred on the position, false if it starts there.</param>
    public string ClassOfNext(string text, double share, bool isCentred)
    {
        double start = (share * Narrow) - (isCentred ? TextRoom.Length(text) / 2 : 0);
        if (start < end)
        {
            return " class=\"w\"";
        }

        end = start + TextRoom.Length(text) + TextRoom.Gap;
        return "";
    }
}
