using Testbed.Results;

namespace Testbed.Reports.Charts;

/// <summary>Draws the latency of each operation beside the round trips, and the traffic between sites.</summary>
internal static class SiteChart
{
    private const int Height = 230;

    private static readonly LegendEntry RoundTrips = new("multiples of the longest round trip", Tone.Muted, LegendShape.Dashed);

    public static Chart Build(RunAnalysis analysis)
    {
        NetworkMetrics network = analysis.Run.Summary.Network!;
        Panel[] panels = [Latency(analysis, network), Traffic(analysis.Run.Summary, network)];
        return new Chart("sites", NetworkText.Cost(analysis), RunWords.Line(analysis.Run.Manifest), panels, Columns: 2)
        {
            OmitsTitleOnPage = true,
        };
    }

    private static Panel Latency(RunAnalysis analysis, NetworkMetrics network)
    {
        List<(string Label, double? Millis, Tone Tone)> bars = [];
        foreach (OperationSummary operation in analysis.Total)
        {
            string name = OperationWords.Plural(operation.Operation);
            bars.Add(($"{name}: p50", Units.Finite(LatencyPoint.P50.Of(operation)) / 1e3, Tone.Blue));
            bars.Add(($"{name}: p99", Units.Finite(LatencyPoint.P99.Of(operation)) / 1e3, Tone.Sky));
        }

        double? trip = network.RoundTrips.Max(each => each.MeasuredNs) / 1e6;
        Panel panel = BytesChart.Bars("Latency in ms", "ms", bars, millis => Units.Micros(millis * 1e3), [], trip ?? 0);
        if (trip is not double step)
        {
            return panel with { Height = Height };
        }

        // The first few multiples show how many round trips an operation takes. More lines would only be a grid.
        IEnumerable<Mark> multiples = Enumerable.Range(1, 4).Where(count => count * step < panel.Y.Max)
            .Select(count => new RuleMark(true, count * step, RoundTrips.Tone) { Name = RoundTrips.Label });
        return panel with
        {
            Height = Height, Y = panel.Y with { Grid = false }, Marks = [.. multiples, .. panel.Marks],
            Legend = [RoundTrips],
        };
    }

    private static Panel Traffic(Summary summary, NetworkMetrics network)
    {
        List<(string Label, double? Bytes, Tone Tone)> bars =
        [
            ("operation: of the workload", network.CrossSiteBytesPerOperation, Tone.Green),
            .. from phase in summary.Traffic ?? []
               where phase is { CrossSiteBytes: not null, Operations: > 0 }
               let when = phase.Phase == PhaseNames.Load ? "while loading" : "in the final read"
               select ($"{phase.Operation}: {when}", (double?)phase.CrossSiteBytes / phase.Operations, Tone.Muted),
        ];
        return BytesChart.Bars("Bytes between sites per operation", "bytes", bars, Units.Bytes, [], 0) with
        {
            Height = Height,
            Empty = bars.TrueForAll(bar => bar.Bytes is null) ? "the traffic between sites was not measured" : null,
        };
    }
}
