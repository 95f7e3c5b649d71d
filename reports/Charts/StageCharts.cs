using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Reports;

/// <summary>Draws a load with stages: its rate over time, and for a ramp, latency over goodput.</summary>
internal static class StageCharts
{
    private const double DotRadius = 2.6;

    private static readonly LegendEntry Offered = new("offered", Tone.Ink, LegendShape.Dashed);
    private static readonly LegendEntry Attempts = new("attempts (mean of the stage)", Tone.Vermilion);
    private static readonly LegendEntry Goodput = new("goodput", Tone.Green);
    private static readonly LegendEntry P50 = new("p50", Tone.Blue);
    private static readonly LegendEntry P99 = new("p99", Tone.Orange);

    /// <summary>Returns the timeline's panel of the offered rate, or nothing if the load has no stages.</summary>
    public static IEnumerable<Panel> Load(Findings findings, TimeFrame frame)
    {
        if (findings.Run.Manifest.Load.Stages is not { } stages)
        {
            yield break;
        }

        List<(double Seconds, double Rate)> planned = [(frame.X.Min, stages[0].FromPerSecond)];
        double start = 0;
        foreach (LoadStage stage in stages)
        {
            planned.Add((start, stage.FromPerSecond));
            start += stage.DurationNs / 1e9;
            planned.Add((start, stage.ToPerSecond));
        }

        WindowSeries all = WindowSeries.Of(findings.Run, findings.Clock, _ => true);
        double[] good = TimelineChart.MovingMean(all.DeliveredPerSecond, new int[all.Seconds.Length]);
        List<(LegendEntry Entry, List<(double X, double Y)> Points)> lines =
            [(Offered, planned), (Goodput, [.. all.Seconds.Zip(good)])];
        if (findings.Total.Any(each => each.Retries + each.Unsent > 0))
        {
            lines.Add((Attempts,
            [
                .. from step in new StageSteps(findings.Run.Summary).All
                   from nanos in new[] { step.StartNs, step.EndNs }
                   select (findings.Clock.Seconds(nanos), step.AttemptsPerSecond),
            ]));
        }

        yield return new Panel
        {
            Title = "Offered load and goodput",
            X = frame.X,
            Y = AxisScales.FromZero("per second", lines.SelectMany(line => line.Points).Max(point => point.Y)),
            Marks = [.. frame.Background(), .. lines.Select(line => Line(line.Entry, line.Points))],
            Legend = [.. lines.Select(line => line.Entry)],
        };
    }

    /// <summary>Returns the chart of the steps up to the highest rate, or nothing if the load has no ramp.</summary>
    public static IEnumerable<Chart> Ramp(Findings findings)
    {
        StageSteps steps = new(findings.Run.Summary);
        if (!steps.HasRamp)
        {
            yield break;
        }

        // After its peak a store may still be working off a backlog, so those steps count only if nothing rises.
        List<StageRow> rising = steps.Within(0, steps.Peak!.EndNs);
        IReadOnlyList<StageRow> shown = rising.Count > 2 ? rising : steps.All;
        yield return new Chart(
            "ramp", StageText.Limit(steps)!, RunWords.Line(findings.Run.Manifest),
            [Latency(shown), Throughput(shown)], Columns: 2);
    }

    private static Panel Latency(IReadOnlyList<StageRow> steps)
    {
        List<StageRow> answered = [.. steps.Where(step => step.LatencyP50Us > 0)];
        return new Panel
        {
            Title = "Latency of the answered operations",
            X = AxisScales.FromZero("goodput per second", Math.Max(1, steps.Max(step => step.GoodputPerSecond))),
            Y = AxisScales.Log("latency from intended start",
                answered.SelectMany(step => new[] { step.LatencyP50Us!.Value, step.LatencyP99Us!.Value }),
                Units.LatencyTick),
            Height = 240,
            Marks = [Curve(P99, step => step.LatencyP99Us), Curve(P50, step => step.LatencyP50Us)],
            Legend = [P50, P99],
            Empty = answered.Count == 0 ? "no operation succeeded, so there is no latency to show" : null,
        };

        LineMark Curve(LegendEntry entry, Func<StageRow, double?> micros) =>
            Line(entry, [.. answered.Select(step => (step.GoodputPerSecond, Math.Log10(micros(step)!.Value)))])
                with { DotRadius = DotRadius };
    }

    private static Panel Throughput(IReadOnlyList<StageRow> steps)
    {
        double top = Math.Max(1, steps.Max(step => Math.Max(step.OfferedPerSecond, step.GoodputPerSecond)));
        LineMark goodput = Line(Goodput, [.. steps.Select(step => (step.OfferedPerSecond, step.GoodputPerSecond))]);
        return new Panel
        {
            Title = "Goodput",
            X = AxisScales.FromZero("offered per second", top),
            Y = AxisScales.FromZero("ok per second", top),
            Height = 240,
            Marks = [Line(Offered, [(0, 0), (top, top)]), goodput with { DotRadius = DotRadius }],
            Legend = [Offered, Goodput],
        };
    }

    private static LineMark Line(LegendEntry entry, List<(double X, double Y)> points) =>
        new([.. points.Select(point => point.X)], [.. points.Select(point => point.Y)], entry.Tone)
        {
            Name = entry.Label, Dashed = entry.Shape == LegendShape.Dashed,
        };
}
