using System.Globalization;
using Testbed.Checker;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Reports.Charts;

/// <summary>
/// Draws a counterexample as a timeline, with a row per process, a bar per operation, and the offending operation
/// highlighted.
/// </summary>
internal sealed class CounterexampleChart
{
    /// <summary>The maximum number of processes with a dedicated row. The rest share the rows below.</summary>
    private const int MaxOwnRows = 24;
    private const int MaxSharedRows = 24;
    private const int RowHeight = 22;
    private const double Half = 0.34;

    /// <summary>The minimum width of a bar as a fraction of the axis, so that it stays visible.</summary>
    private const double MinShare = 0.0025;

    /// <summary>An upper estimate of the width of one label character, as a fraction of the axis.</summary>
    private const double LabelShare = 0.0068;

    private readonly Counterexample example;
    private readonly HistoryOperation[] others;
    private readonly Axis axis;
    private readonly List<string> rows = [];
    private readonly Dictionary<HistoryOperation, int> rowOf = [];

    public CounterexampleChart(Counterexample example)
    {
        this.example = example;
        Witness = [.. example.Operations.Where(example.Violation.Operations.Contains)];
        others = [.. example.Operations.Except(Witness)];
        double min = Time(example.Operations.Min(o => o.InvokeNanos));
        double max = Time(example.Operations.Max(o => o.CompleteNanos));
        double margin = Math.Max(1e-6, (max - min) * 0.03);
        axis = AxisScales.Linear(CountsEvents ? "events" : example.Texts?.Faults is null ? "seconds"
            : "seconds since measurement began", min - margin, max + margin, 8);
        AssignRows();
    }

    public IReadOnlyList<HistoryOperation> Witness { get; }

    private bool CountsEvents => example.Texts?.CountsEvents == true;

    public Chart Build(string name)
    {
        string key = HistoryTexts.Printable(HistoryTexts.Key(example.Texts, example.Violation.Key));
        string subtitle = $"{Units.Count(Witness.Count, "operation")} with no valid order (highlighted); "
            + $"{Units.Count(others.Length)} others on this key (faded)"
            + (example.Omitted == 0 ? "" : $"; {Units.Count(example.Omitted)} more not shown");
        return new Chart(name, $"Key {key}: {example.Violation.KindText}", subtitle,
        [
            new Panel
            {
                Title = "Operations on the key, from invocation to completion",
                X = axis,
                Y = new Axis("", 0, rows.Count, [.. rows.Select((row, i) => new Tick(Y(i), row))]) { Grid = false },
                Height = Math.Max(60, rows.Count * RowHeight),
                LeftPadding = 110,
                Marks =
                [
                    .. Faults(),
                    .. others.SelectMany(o => Interval(o, 0.3)), .. Witness.SelectMany(o => Interval(o, 1)),
                    .. Witness.Select(Label),
                ],
                Legend =
                [
                    new LegendEntry("wrong answer", Tone.Vermilion, LegendShape.Box),
                    new LegendEntry("write", Tone.Orange, LegendShape.Box),
                    new LegendEntry("read", Tone.Blue, LegendShape.Box),
                    new LegendEntry("delete", Tone.Purple, LegendShape.Box),
                    new LegendEntry("no answer", Tone.Muted, LegendShape.Dashed),
                ],
            },
        ]);
    }

    public string Process(HistoryOperation o) => HistoryTexts.Client(example.Texts, o);

    public string Words(HistoryOperation o) => o.Kind switch
    {
        HistoryKind.Cas => $"cas {Value(o.Expected)} to {Value(o.Value)}",
        HistoryKind.Delete => "delete",
        HistoryKind.Scan => "scan",
        HistoryKind.Read when o.IsOfScan => $"scan: {Value(o.Value)}",
        _ => $"{HistoryNames.Of(o.Kind)} {Value(o.Value)}",
    } + HistoryTexts.Where(o);

    public string Seconds(long nanos) => CountsEvents ? "event " + Units.Count(nanos)
        : string.Create(CultureInfo.InvariantCulture, $"{Time(nanos):F6} s");

    private string Value(ulong value) =>
        HistoryTexts.Printable(HistoryTexts.Spelling(example.Texts, value) ?? "absent");

    private double Time(long nanos) => (nanos - (example.Texts?.OriginNanos ?? 0)) / (CountsEvents ? 1 : 1e9);

    /// <summary>Returns the Y coordinate of a row's centre. Row 0 is at the top.</summary>
    private double Y(int row) => rows.Count - row - 0.5;

    private (double From, double To) Span(HistoryOperation o)
    {
        (double from, double to) = (Time(o.InvokeNanos), Time(o.CompleteNanos));
        double more = Math.Max(0, ((axis.Max - axis.Min) * MinShare) - (to - from)) / 2;
        return (from - more, to + more);
    }

    /// <summary>Shades the fault intervals in the same style as the run's charts.</summary>
    private IEnumerable<Mark> Faults() => (example.Texts?.Faults ?? [])
        .Select(f => (f.Name, From: Math.Max(Time(f.From), axis.Min), To: Math.Min(Time(f.To), axis.Max)))
        .Where(fault => fault.From < fault.To).SelectMany(fault => new Mark[]
        {
            new BoxMark(fault.From, fault.To, 0, rows.Count, Tone.Vermilion) { Opacity = 0.09 },
            new TextMark(fault.From, double.PositiveInfinity, fault.Name, Tone.Ink, Anchor.Left) { Until = fault.To },
        });

    private IEnumerable<Mark> Interval(HistoryOperation o, double opacity)
    {
        (double from, double to) = Span(o);
        double y = Y(rowOf[o]);
        Tone tone = o.Outcome == Outcome.Failed ? Tone.Muted : o == example.Violation.Offending ? Tone.Vermilion
            : o.Kind switch { HistoryKind.Read => Tone.Blue, HistoryKind.Delete => Tone.Purple, _ => Tone.Orange };
        if (o.Outcome == Outcome.Unknown)
        {
            // An operation with an unknown outcome may take effect at any time after its invocation.
            yield return new LineMark([from, axis.Max], [y, y], Tone.Muted) { Dashed = true, Opacity = opacity };
        }

        yield return new BoxMark(from, to, y - Half, y + Half, tone)
        {
            Opacity = opacity,
            Hint = $"{Process(o)}: {Words(o)} ({HistoryNames.Of(o.Outcome)}), "
                + $"{Seconds(o.InvokeNanos)} to {Seconds(o.CompleteNanos)}",
        };
    }

    private TextMark Label(HistoryOperation o)
    {
        string words = o.Outcome == Outcome.Ok ? Words(o) : $"{Words(o)} ({HistoryNames.Of(o.Outcome)})";
        words = words.Length > 40 ? words[..37] + "..." : words;
        (double from, double to) = Span(o);
        double width = axis.Max - axis.Min;
        double gap = width * 0.005;
        bool right = to + gap + (words.Length * LabelShare * width) < axis.Max;
        return new TextMark(right ? to + gap : from - gap, Y(rowOf[o]), words,
            o == example.Violation.Offending ? Tone.Vermilion : Tone.Ink, right ? Anchor.Left : Anchor.Right)
        {
            Bold = true, Size = 12,
        };
    }

    private void AssignRows()
    {
        // Give each counterexample operation its own row so that labels never overlap. Other processes follow.
        HistoryOperation[] own = [.. Witness, .. others.ExceptBy(Witness.Select(Process), Process)
            .Take(Math.Max(0, MaxOwnRows - Witness.Count))];
        rows.AddRange(own.Select(Process));

        // Pack the remaining operations into as few rows as possible. They overlap once the row limit is reached.
        List<double> ends = [];
        foreach (HistoryOperation o in example.Operations)
        {
            rowOf[o] = Array.IndexOf(own, o) is >= 0 and var row ? row : rows.IndexOf(Process(o));
            if (rowOf[o] >= 0)
            {
                continue;
            }

            (double from, double to) = Span(o);
            int lane = ends.FindIndex(end => end <= from);
            if (lane < 0 && ends.Count < MaxSharedRows)
            {
                lane = ends.Count;
                ends.Add(to);
                rows.Add(lane == 0 ? "others" : "");
            }

            lane = lane < 0 ? MaxSharedRows - 1 : lane;
            ends[lane] = Math.Max(ends[lane], to);
            rowOf[o] = own.Length + lane;
        }
    }
}
