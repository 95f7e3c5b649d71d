using Testbed.Judging;
using Testbed.Operations;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Charts;

/// <summary>
/// Charts the measured and theoretical storage overhead, and the bytes sent per operation. Each side has one group
/// of bars, with the geometric mean of its runs.
/// </summary>
internal static class BytesChart
{
    public static IEnumerable<Chart> Build(RunAnalysis analysis) => Build(
        "bytes", [(analysis.Run.Manifest.SystemFacts.Title, [analysis])],
        RunWords.Line(analysis.Run.Manifest));

    /// <summary>Charts several sides together. Returns no chart if no store reports its stored bytes.</summary>
    public static IEnumerable<Chart> Build(
        string name, IReadOnlyList<(string Label, IReadOnlyList<RunAnalysis> Runs)> sides, string subtitle) =>
        sides.All(side => side.Runs[0].Run.Manifest.SystemFacts.HidesStored) ? []
            : [new Chart(name, Finding(sides), subtitle, [Stored(sides), Sent(sides)], 2)];

    private static string Finding(IReadOnlyList<(string Label, IReadOnlyList<RunAnalysis> Runs)> sides)
    {
        string[] parts =
        [
            .. from side in sides
               let payload = Payload(side.Runs)
               where payload is not null
               select $"{side.Label} stores {Units.Times(payload)} the size of its values "
                   + $"({Units.Times(side.Runs[0].Run.Summary.Bytes.TheoryStoredPerLogical)} by design)",
        ];
        return parts.Length == 0 ? "No stored bytes were measured"
            : ChartNames.Sentence(string.Join("; ", parts));
    }

    private static Panel Stored(IReadOnlyList<(string Label, IReadOnlyList<RunAnalysis> Runs)> sides)
    {
        List<(string, double?, Tone)> bars = [];
        List<Mark> theory = [];
        double largest = 0;
        foreach ((string label, IReadOnlyList<RunAnalysis> runs) in sides)
        {
            int first = bars.Count;
            string whose = sides.Count > 1 ? label + ": " : "";
            bars.Add(($"{whose}values", Payload(runs), Tone.Blue));
            bars.Add(($"{whose}total", Mean(runs, run => run.Summary.Bytes.TotalPerLogical), Tone.Sky));
            if (Payload(runs) is not null && runs[0].Run.Summary.Bytes.TheoryStoredPerLogical is double line)
            {
                theory.Add(new LineMark(
                    [first - 0.46, first + 1.46], [line, line], Tone.Vermilion) { Width = 2.2,
                    Dashed = true });
                largest = Math.Max(largest, line);
            }
        }

        return Bars("Bytes stored per byte of values, at the end", "stored / values", bars, Units.Times,
            theory, largest) with
        {
            Legend = [new LegendEntry("by design", Tone.Vermilion, LegendShape.Dashed)],
            Empty = bars.TrueForAll(b => b.Item2 is null) ? StoredWords.Sentence(sides[0].Runs[0].Run.Summary) : null,
        };
    }

    private static Panel Sent(IReadOnlyList<(string Label, IReadOnlyList<RunAnalysis> Runs)> sides)
    {
        List<(string, double?, Tone)> bars = [];
        foreach ((string label, IReadOnlyList<RunAnalysis> runs) in sides)
        {
            string whose = sides.Count > 1 ? label + ": " : "";
            bars.Add(($"{whose}clients", Mean(runs, run => PerOperation(run.Summary.Bytes.ClientSentBytes, run)), Tone.Green));
            bars.Add(($"{whose}nodes", Mean(runs, run => PerOperation(run.Summary.Bytes.NodeSentBytes, run)), Tone.Purple));
        }

        return Bars("Bytes sent per operation", "bytes / operation", bars, Units.Bytes, [], 0) with
        {
            Empty = bars.TrueForAll(b => b.Item2 is null) ? "network traffic was not measured" : null,
        };
    }

    private static double? Payload(IEnumerable<RunAnalysis> runs) =>
        Mean(runs, run => run.Summary.Bytes.PayloadPerLogical);

    private static double? Mean(IEnumerable<RunAnalysis> runs, Func<RunData, double?> value) =>
        GeometricMean.Of(runs.Select(run => value(run.Run)).OfType<double>());

    private static double? PerOperation(long? bytes, RunData run)
    {
        long operations = run.Summary.Operations.Where(o => o.Phase == PhaseNames.Measured)
            .Where(o => OperationNames.Find(o.Operation) is not null)
            .Sum(o => o.Offered - o.Shed);
        return bytes is long b && operations > 0 ? (double)b / operations : null;
    }

    internal static Panel Bars(
        string title, string axis, IReadOnlyList<(string Label, double? Value, Tone Tone)> bars,
        Func<double?, string> format, IEnumerable<Mark> extra, double atLeast)
    {
        double largest = Math.Max(atLeast, bars.Max(b => b.Value ?? 0));
        Axis y = AxisScales.FromZero(axis, largest * 1.12);
        List<Mark> marks = [];
        for (int i = 0; i < bars.Count; i++)
        {
            double value = bars[i].Value ?? 0;
            marks.Add(new BoxMark(i - 0.32, i + 0.32, 0, value, bars[i].Tone));
            marks.Add(new TextMark(i, value + (y.Max * 0.012), format(bars[i].Value), Tone.Ink,
                Anchor.Above) { Size = 12, Bold = true });
        }

        marks.AddRange(extra);
        return new Panel
        {
            Title = title, Y = y, Height = 270, Marks = marks,
            X = new Axis("", -0.6, bars.Count - 0.4,
                [.. bars.Select((b, i) => new Tick(i, b.Label))]) { Grid = false },
        };
    }
}
