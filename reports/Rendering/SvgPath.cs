using System.Globalization;
using System.Text;

namespace Testbed.Reports.Rendering;

/// <summary>
/// Builds SVG path data with relative integer coordinates, which take half the space of absolute ones.
/// </summary>
internal sealed class SvgPath
{
    // Off-screen coordinates are clamped, because hand-edited result files may contain any number.
    private const double Farthest = 1e6;

    private readonly StringBuilder text = new();
    private long x;
    private long y;
    private bool isAlone;
    private bool isLine;

    public void Move(double toX, double toY)
    {
        End();
        (x, y) = (Whole(toX), Whole(toY));
        text.Append('M').Append(x);
        Number(y);
        (isAlone, isLine) = (true, false);
    }

    public void Line(double toX, double toY)
    {
        (long nextX, long nextY) = (Whole(toX), Whole(toY));
        if (nextX == x && nextY == y)
        {
            return;
        }

        text.Append(isLine ? "" : "l");
        Number(nextX - x);
        Number(nextY - y);
        (x, y, isAlone, isLine) = (nextX, nextY, false, true);
    }

    public void Box(double left, double top, double right, double bottom)
    {
        text.Append(CultureInfo.InvariantCulture,
            $"M{Whole(left)} {Whole(top)}H{Whole(right)}V{Whole(bottom)}H{Whole(left)}z");
        isAlone = false;
    }

    public override string ToString()
    {
        End();
        return text.ToString();
    }

    /// <summary>
    /// Ends a subpath. An isolated point becomes a zero-length line, which round caps render as a dot.
    /// </summary>
    private void End()
    {
        text.Append(isAlone ? "h0" : "");
        isAlone = false;
    }

    private void Number(long value)
    {
        bool touches = text.Length > 0 && char.IsAsciiDigit(text[^1]);
        text.Append(touches && value >= 0 ? " " : "").Append(value);
    }

    private static long Whole(double value) =>
        double.IsNaN(value) ? 0 : (long)Math.Round(Math.Clamp(value, -Farthest, Farthest));
}
