using Testbed.Reports.Text;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Reports.Charts;

/// <summary>Draws the rate of a load with stages, and for a ramp, goodput and latency over that rate.</summary>
internal static class StageCharts
{
    private const double DotRadius = 2.6;
    private const int RampHeight = 200;

    private static readonly LegendEntry Offered = new("offered", Tone.Ink, LegendShape.Dashed);
    private static readonly LegendEntry Attempts = new("attempts (mean of the stage)", Tone.Vermilion);
    private static readonly LegendEntry Goodput = new("goodput", Tone.Green);
    private static readonly LegendEntry P50 = new("p50", Tone.Blue);
    private static readonly LegendEntry P99 = new("p99", Tone.Orange);

    /// <summary>Returns the timeline's panel of the offered rate, or nothing if the load has no stages.</summary>
    public static IEnumerable<Panel> Load(RunAnalysis analysis, TimeFrame frame)
    {
        if (analysis.Run.Manifest.Load.Stages is not { } stages)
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

        WindowSeries all = WindowSeries.Of(analysis.Run, analysis.Clock, _ => true);
        double[] good = TimelineChart.MovingMean(all.DeliveredPerSecond, new int[all.Seconds.Length]);
        List<(LegendEntry Entry, List<(double X, double Y)> Points)> lines =
            [(Offered, planned), (Goodput, [.. all.Seconds.Zip(good)])];
        if (analysis.Total.Any(each => each.Retries + each.Unsent > 0))
        {
            lines.Add((Attempts,
            [
                .. from step in new StageSteps(analysis.Run.Summary).All
                   from nanos in new[] { step.StartNs, step.EndNs }
                   select (analysis.Clock.Seconds(nanos), step.AttemptsPerSecond),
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

    /// <summary>Returns the chart of the steps up to the highest rate, if they can show a capacity.</summary>
    public static IEnumerable<Chart> Ramp(RunAnalysis analysis)
    {
        StageSteps steps = new(analysis.Run.Summary);
        if (!steps.HasRamp && analysis.Question != RunQuestion.Capacity)
        {
            yield break;
        }

        // After its peak a store may still be working off a backlog, so those steps count only if nothing rises.
        List<StageRow> rising = steps.Within(0, steps.Peak!.EndNs);
        IReadOnlyList<StageRow> shown = rising.Count > 2 ? rising : steps.All;
        Axis rate = AxisScales.FromZero("offered per second", Math.Max(1, shown.Max(step => step.PlannedPerSecond)));
        Panel goodput = Throughput(shown, rate);
        Panel latency = Latency(shown, rate);
        if (StageFigures.CapacityOf(analysis) is double capacity)
        {
            goodput = WithCapacity(goodput, capacity);
            latency = WithCapacity(latency, capacity);
        }

        string subtitle = RunWords.Line(analysis.Run.Manifest);
        yield return new Chart("ramp", StageText.Limit(steps)!, subtitle, [goodput, latency], Columns: 2)
        {
            OmitsTitleOnPage = true,
        };
    }

    private static Panel WithCapacity(Panel panel, double capacity)
    {
        Anchor side = capacity > panel.X.Max / 2 ? Anchor.Right : Anchor.Left;
        TextMark label = new(capacity, double.PositiveInfinity, $"capacity {Units.Rate(capacity)}", Tone.Ink, side)
        {
            Bold = true, Size = 13,
        };
        RuleMark rule = new(false, capacity, Tone.Vermilion) { Width = 1.6 };
        return panel with { Marks = [rule, .. panel.Marks, label] };
    }

    private static Panel Latency(IReadOnlyList<StageRow> steps, Axis rate)
    {
        List<StageRow> answered = [.. steps.Where(step => step.LatencyP50Us > 0)];
        return new Panel
        {
            Title = "Latency of the answered operations",
            X = rate,
            Y = AxisScales.Log("latency",
                answered.SelectMany(step => new[] { step.LatencyP50Us!.Value, step.LatencyP99Us!.Value }),
                Units.LatencyTick),
            Height = RampHeight,
            Marks = [Curve(P99, step => step.LatencyP99Us), Curve(P50, step => step.LatencyP50Us)],
            Legend = [P50, P99],
            Empty = answered.Count == 0 ? "no operation succeeded, so there is no latency to show" : null,
        };

        LineMark Curve(LegendEntry entry, Func<StageRow, double?> micros) =>
            Line(entry, [.. answered.Select(step => (step.PlannedPerSecond, Math.Log10(micros(step)!.Value)))])
                with { DotRadius = DotRadius };
    }

    private static Panel Throughput(IReadOnlyList<StageRow> steps, Axis rate)
    {
        // The planned rate is on the X axis, since random arrivals would make the offered one go back and forth.
        LineMark offered = Line(Offered, [.. steps.Select(step => (step.PlannedPerSecond, step.OfferedPerSecond))]);
        LineMark goodput = Line(Goodput, [.. steps.Select(step => (step.PlannedPerSecond, step.GoodputPerSecond))]);
        return new Panel
        {
            Title = "Goodput",
            X = rate,
            Y = AxisScales.FromZero("per second", offered.Ys.Concat(goodput.Ys).Max()),
            Height = RampHeight,
            Marks = [offered, goodput with { DotRadius = DotRadius }],
            Legend = [Offered, Goodput],
        };
    }

    private static LineMark Line(LegendEntry entry, List<(double X, double Y)> points) =>
        new([.. points.Select(point => point.X)], [.. points.Select(point => point.Y)], entry.Tone)
        {
            Name = entry.Label, Dashed = entry.Shape == LegendShape.Dashed,
        };
}
