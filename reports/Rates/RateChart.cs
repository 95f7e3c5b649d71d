using Testbed.Reports.Charts;
using Testbed.Results;

namespace Testbed.Reports.Rates;

/// <summary>Charts latency against offered rate, marking the thresholds and the highest passing rate.</summary>
internal static class RateChart
{
    private const double DotRadius = 2.6;

    private static readonly LegendEntry Bound = new("threshold", Tone.Vermilion, LegendShape.Dashed);
    private static readonly LegendEntry Found = new("highest passing rate", Tone.Green, LegendShape.Dashed);

    private static readonly (string Metric, LegendEntry Entry)[] Curves =
    [
        ("reads.p50", new LegendEntry("reads p50", Tone.Blue, LegendShape.Pale)),
        ("writes.p50", new LegendEntry("writes p50", Tone.Orange, LegendShape.Pale)),
        ("reads.p99", new LegendEntry("reads p99", Tone.Blue)),
        ("writes.p99", new LegendEntry("writes p99", Tone.Orange)),
    ];

    /// <summary>Builds the chart, with one panel for each phase that has a threshold.</summary>
    public static Chart Build(RateSearchResult search) => new(
        "find-rate", ChartNames.Sentence(RateDocument.Headline(search)), RunWords.Setting(search.Manifest),
        [.. search.Phases.Select(phase => Over(search, phase))]);

    private static Panel Over(RateSearchResult search, string phase)
    {
        double[] bounds =
        [
            .. search.Limits
                .Where(threshold => threshold.Phase == phase && !threshold.IsRelative)
                .Where(threshold => threshold.Metric.Unit == ThresholdUnit.Latency)
                .Select(threshold => threshold.Bound).Distinct(),
        ];
        var curves = Curves.Select(curve => (curve.Entry, Points: PointsOf(search, phase, curve.Metric)))
            .Where(curve => curve.Points.Length > 0).ToList();
        List<Mark> marks = [.. bounds.Select(us =>
            new RuleMark(true, Math.Log10(us), Bound.Tone) { Width = 1.6, Name = Bound.Label })];
        if (search.Met is double met)
        {
            marks.Add(new RuleMark(false, Math.Log10(met), Found.Tone) { Width = 1.6, Name = Found.Label });
        }

        foreach ((LegendEntry entry, (double Rate, double Micros)[] points) in curves)
        {
            marks.AddRange(Curve(entry, points));
        }

        return new Panel
        {
            Title = phase == PhaseNames.Measured ? "Latency" : $"Latency in {phase}",
            X = AxisScales.Log("operations offered per second", search.Runs.Select(run => run.Rate), Units.Three),
            Y = AxisScales.Log("latency from intended start",
                curves.SelectMany(curve => curve.Points.Select(point => point.Micros)).Concat(bounds),
                Units.LatencyTick),
            Height = 240,
            Marks = marks,
            Legend =
            [
                .. curves.Select(curve => curve.Entry),
                .. bounds.Length > 0 ? [Bound] : Array.Empty<LegendEntry>(),
                .. search.Met is null ? Array.Empty<LegendEntry>() : [Found],
            ],
            Empty = curves.Count == 0 ? "no latency data is available" : null,
        };
    }

    /// <summary>
    /// Returns each run's latency, sorted by rate. Omits infinite latencies and runs that could not offer the full
    /// load.
    /// </summary>
    private static (double Rate, double Micros)[] PointsOf(RateSearchResult search, string phase, string chart)
    {
        IEnumerable<(double Rate, double Micros)> points = search.Runs
            .Where(run => run.Result != RateResult.Overloaded)
            .Select(run => (run.Rate, RateDocument.LatencyOf(run.Summary, phase, chart) ?? double.NaN));
        return [.. points.Where(point => double.IsFinite(point.Micros)).OrderBy(point => point.Rate)];
    }

    /// <summary>Draws a dot for each run and a line through the median at each rate.</summary>
    private static IEnumerable<LineMark> Curve(LegendEntry entry, (double Rate, double Micros)[] points)
    {
        double opacity = entry.Shape == LegendShape.Pale ? 0.45 : 1;
        (double Rate, double Micros)[] middles =
        [
            .. points.GroupBy(point => point.Rate, point => point.Micros)
                .Select(rate => (rate.Key, rate.Order().ElementAt((rate.Count() - 1) / 2))),
        ];
        yield return Line(points) with { Width = 0, DotRadius = DotRadius };
        yield return Line(middles) with { Width = 1.8 };

        LineMark Line((double Rate, double Micros)[] of) => new(
            [.. of.Select(point => Math.Log10(point.Rate))],
            [.. of.Select(point => Math.Log10(point.Micros))], entry.Tone)
        { Opacity = opacity, Name = entry.Label };
    }
}
