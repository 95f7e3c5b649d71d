using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>
/// Charts the measured and theoretical storage overhead, and the bytes sent per operation. Each run has one group of
/// bars.
/// </summary>
internal static class BytesChart
{
    public static IEnumerable<Chart> Build(Findings findings) => Build(
        "bytes", [(findings.Run.Manifest.SystemFacts.Title, findings.Run)],
        RunWords.Line(findings.Run.Manifest));

    /// <summary>Charts several runs side by side. Returns no chart if no store reports its stored bytes.</summary>
    public static IEnumerable<Chart> Build(
        string name, IReadOnlyList<(string Label, RunData Run)> runs, string subtitle) =>
        runs.All(r => r.Run.Manifest.SystemFacts.HidesStored) ? []
            : [new Chart(name, Finding(runs), subtitle, [Stored(runs), Sent(runs)], 2)];

    private static string Finding(IReadOnlyList<(string Label, RunData Run)> runs)
    {
        string[] parts =
        [
            .. runs.Select(r => (r.Label, r.Run.Summary.Bytes))
                .Where(r => r.Bytes.PayloadPerLogical is not null)
                .Select(r =>
                $"{r.Label} stores {Units.Times(r.Bytes.PayloadPerLogical)} the logical bytes "
                + $"(theory {Units.Times(r.Bytes.TheoryStoredPerLogical)})"),
        ];
        return parts.Length == 0 ? "No stored bytes were measured"
            : ChartNames.Sentence(string.Join("; ", parts));
    }

    private static Panel Stored(IReadOnlyList<(string Label, RunData Run)> runs)
    {
        List<(string, double?, Tone)> bars = [];
        List<Mark> theory = [];
        double largest = 0;
        foreach ((string label, RunData run) in runs)
        {
            ByteMetrics bytes = run.Summary.Bytes;
            int first = bars.Count;
            string whose = runs.Count > 1 ? label + ": " : "";
            bars.Add(($"{whose}payload", bytes.PayloadPerLogical, Tone.Blue));
            bars.Add(($"{whose}total", bytes.TotalPerLogical, Tone.Sky));
            if (bytes.PayloadPerLogical is not null && bytes.TheoryStoredPerLogical is double line)
            {
                theory.Add(new LineMark(
                    [first - 0.46, first + 1.46], [line, line], Tone.Vermilion) { Width = 2.2,
                    Dashed = true });
                largest = Math.Max(largest, line);
            }
        }

        return Bars("Stored bytes per logical byte, at the end", "stored / logical", bars, Units.Times,
            theory, largest) with
        {
            Legend = [new LegendEntry("theory", Tone.Vermilion, LegendShape.Dashed)],
            Empty = bars.TrueForAll(b => b.Item2 is null) ? StoredWords.Sentence(runs[0].Run.Summary) : null,
        };
    }

    private static Panel Sent(IReadOnlyList<(string Label, RunData Run)> runs)
    {
        List<(string, double?, Tone)> bars = [];
        foreach ((string label, RunData run) in runs)
        {
            ByteMetrics bytes = run.Summary.Bytes;
            string whose = runs.Count > 1 ? label + ": " : "";
            bars.Add(($"{whose}clients", PerOperation(bytes.ClientSentBytes, run), Tone.Green));
            bars.Add(($"{whose}nodes", PerOperation(bytes.NodeSentBytes, run), Tone.Purple));
        }

        return Bars("Bytes sent per operation", "bytes / operation", bars, Units.Bytes, [], 0) with
        {
            Empty = bars.TrueForAll(b => b.Item2 is null) ? "network traffic was not measured" : null,
        };
    }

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
