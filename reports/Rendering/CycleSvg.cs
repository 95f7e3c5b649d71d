using System.Globalization;
using System.Net;
using System.Text;
using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Reports.Rendering;

/// <summary>
/// Draws a cycle of transactions as SVG boxes in two columns, clockwise from the top left. The steps that form an edge
/// are drawn in that edge's colour.
/// </summary>
internal sealed class CycleSvg
{
    private const int BoxWidth = 290;
    private const int GapX = 170;
    private const int GapY = 76;
    private const int HeadHeight = 50;
    private const int LineHeight = 19;
    private const int Padding = 12;
    private const int MaxLetters = 34;
    private const int MaxKeyLetters = 18;

    private readonly StringBuilder svg = new();
    private readonly AnomalyEntry anomaly;
    private readonly int count;
    private readonly int boxHeight;

    private CycleSvg(AnomalyEntry anomaly)
    {
        (this.anomaly, count) = (anomaly, anomaly.Cycle.Count);
        boxHeight = HeadHeight + Padding
            + (LineHeight * Enumerable.Range(0, count).Max(place => IsolationText.Steps(anomaly, place).Count));
    }

    public static string Render(AnomalyEntry anomaly)
    {
        CycleSvg picture = new(anomaly);
        int width = (2 * BoxWidth) + GapX + 2;
        int height = ((picture.count + 1) / 2 * (picture.boxHeight + GapY)) - GapY + 2;
        picture.svg.Append(CultureInfo.InvariantCulture,
            $"<svg class=\"cycle\" viewBox=\"-1 -1 {width} {height}\" width=\"{width}\" role=\"img\" ")
            .Append(CultureInfo.InvariantCulture, $"aria-label=\"A cycle of {picture.count} transactions\">");
        for (int place = 0; place < picture.count; place++)
        {
            picture.Box(place);
            picture.Arrow(place);
        }

        return picture.svg.Append("</svg>").ToString();
    }

    private static (string Tone, string Name) LookOf(DependencyKind kind) => kind switch
    {
        DependencyKind.ReadWrite => ("vermilion", "read-write"),
        DependencyKind.WriteRead => ("blue", "write-read"),
        DependencyKind.WriteWrite => ("green", "write-write"),
        _ => ("muted", "real time"),
    };

    /// <summary>Returns the centre of a box. If the number of boxes is odd, the bottom one is centred.</summary>
    private (double X, double Y) Centre(int place)
    {
        int rows = (count + 1) / 2;
        (double column, int row) = place == 0 ? (0, 0)
            : place < rows ? (1, place - 1)
            : place == rows ? (count % 2 == 1 ? 0.5 : 1, rows - 1)
            : (0.0, count - place);
        return ((column * (BoxWidth + GapX)) + (BoxWidth / 2.0), (row * (boxHeight + GapY)) + (boxHeight / 2.0));
    }

    private void Box(int place)
    {
        TransactionEntry transaction = anomaly.Transactions[place];
        (double x, double y) = (Centre(place).X - (BoxWidth / 2.0), Centre(place).Y - (boxHeight / 2.0));
        svg.Append(CultureInfo.InvariantCulture,
            $"<rect x=\"{x}\" y=\"{y}\" width=\"{BoxWidth}\" height=\"{boxHeight}\" rx=\"8\"/>");
        Text(x + Padding, y + 28, "name", AnomalyText.Name(place));
        Text(x + BoxWidth - Padding, y + 20, "muted end", IsolationText.Client(transaction), MaxLetters + 3);
        Text(x + BoxWidth - Padding, y + 35, "muted end", transaction.When, MaxLetters + 8);
        foreach ((int line, (int index, string step)) in IsolationText.Steps(anomaly, place).Index())
        {
            string look = IsolationText.EdgeAt(anomaly, place, index) is { } edge ? " b " + LookOf(edge.Kind).Tone : "";
            Text(x + Padding, y + HeadHeight + 14 + (line * LineHeight), "step" + look, step);
        }
    }

    private void Arrow(int place)
    {
        ((double x1, double y1), (double x2, double y2)) = (Centre(place), Centre((place + 1) % count));
        (double dx, double dy) = (x2 - x1, y2 - y1);

        // Draw from border to border. In a cycle of two, offset the arrows so that they do not overlap.
        double inside = Math.Min(((BoxWidth / 2.0) + 5) / Math.Abs(dx), ((boxHeight / 2.0) + 5) / Math.Abs(dy));
        double length = Math.Sqrt((dx * dx) + (dy * dy)) * (1 - (2 * inside));
        double y = y1 - (count == 2 ? 8 * Math.Sign(dx) : 0);
        DependencyEntry edge = anomaly.Cycle[place];
        (string tone, string name) = LookOf(edge.Kind);
        svg.Append(CultureInfo.InvariantCulture,
            $"<g class=\"{tone}\" transform=\"translate({x1 + (dx * inside):0.#} {y + (dy * inside):0.#}) ")
            .Append(CultureInfo.InvariantCulture,
                $"rotate({double.RadiansToDegrees(Math.Atan2(dy, dx)):0.#})\"><path class=\"edge\" ")
            .Append(CultureInfo.InvariantCulture,
                $"d=\"M0 0H{length - 9:0.#}\"/><path d=\"M{length:0.#} 0l-11 -5.5v11z\"/></g>");

        // Place the label on the outer side of a horizontal arrow, and beside any other arrow.
        (double middleX, double middleY) = (x1 + (dx / 2), y + (dy / 2));
        (double atX, double atY, string anchor) = dy == 0 ? (middleX, middleY + (dx > 0 ? -23 : 17), "middle")
            : dy > 0 ? (middleX + (dx == 0 ? 12 : 30), middleY - 2, "start")
            : (middleX - (dx == 0 ? 12 : 30), middleY - 2, "end");
        Text(atX, atY + (edge.Key is null && dx >= 0 ? 10 : 0), $"b {tone} {anchor}", name);
        Text(atX, atY + 15, $"muted {anchor}", edge.Key is null ? "" : "key " + edge.Key, MaxKeyLetters);
    }

    /// <summary>
    /// Draws text. Long text is elided in the middle, because the end of a list matters most, and shown in full in a
    /// tooltip.
    /// </summary>
    private void Text(double x, double y, string look, string text, int max = MaxLetters)
    {
        string shown = text.Length <= max ? WebUtility.HtmlEncode(text)
            : WebUtility.HtmlEncode(text[..(max / 2)].TrimEnd('.', ' ') + "…" + text[^((max / 2) - 1)..])
                + $"<title>{WebUtility.HtmlEncode(text)}</title>";
        svg.Append(CultureInfo.InvariantCulture, $"<text x=\"{x:0.#}\" y=\"{y:0.#}\" class=\"{look}\">{shown}</text>");
    }
}
