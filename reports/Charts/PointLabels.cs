using System.Drawing;

namespace Testbed.Reports.Charts;

/// <summary>Moves the labels of points to where they cover no line and no other label.</summary>
internal static class PointLabels
{
    /// <summary>The approximate width of the plotting area in a chart with two columns, in CSS pixels.</summary>
    private const float Width = 430;

    private const float CharWidth = 6.5f;
    private const float TextHeight = 11;
    private const float Gap = 6;
    private const int StepsPerSegment = 60;

    /// <summary>The directions in which a label may be moved, best first.</summary>
    private static readonly (float Right, float Up)[] Directions =
        [(0, 1), (-1, 0), (1, 0), (0, -1), (-0.9f, 0.9f), (0.9f, -0.9f), (0.9f, 0.9f), (-0.9f, -0.9f)];

    /// <summary>Places the labels in order, and omits those for which there is no space.</summary>
    /// <param name="labels">The labels, at the coordinates of their points.</param>
    public static IEnumerable<TextMark> Place(
        IEnumerable<TextMark> labels, IEnumerable<LineMark> lines, Axis x, Axis y, int height)
    {
        RectangleF area = new(0, 0, Width, height);
        List<RectangleF> taken = [.. lines.SelectMany(Covered)];
        foreach (TextMark label in labels)
        {
            RectangleF box = Directions.Select(direction => BoxOf(label, direction.Right, direction.Up))
                .FirstOrDefault(each => area.Contains(each) && !taken.Exists(each.IntersectsWith));
            if (!box.IsEmpty)
            {
                taken.Add(RectangleF.Inflate(box, 2, 1));
                yield return label with
                {
                    X = double.Lerp(x.Min, x.Max, (box.X + (box.Width / 2)) / Width),
                    Y = double.Lerp(y.Min, y.Max, (box.Y - 1) / height),
                };
            }
        }

        RectangleF BoxOf(TextMark label, float right, float up)
        {
            RectangleF box = Around(label.X, label.Y, label.Text.Length * CharWidth, TextHeight);
            box.Offset(right * ((box.Width / 2) + Gap), up * ((box.Height / 2) + Gap));
            return box;
        }

        IEnumerable<RectangleF> Covered(LineMark line)
        {
            for (int i = 0; i < line.Xs.Count; i++)
            {
                yield return Around(line.Xs[i], line.Ys[i], Gap, Gap);
                for (double share = 0; i > 0 && share < 1; share += 1.0 / StepsPerSegment)
                {
                    double across = double.Lerp(line.Xs[i - 1], line.Xs[i], share);
                    yield return Around(across, double.Lerp(line.Ys[i - 1], line.Ys[i], share), 2, 2);
                }
            }
        }

        RectangleF Around(double across, double up, float wide, float high) => new(
            (float)((across - x.Min) / (x.Max - x.Min) * Width) - (wide / 2),
            (float)((up - y.Min) / (y.Max - y.Min) * height) - (high / 2), wide, high);
    }
}
