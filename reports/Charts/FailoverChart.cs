using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Charts;

/// <summary>Lays the failovers of <c>--failovers</c> over each other, aligned at their starts.</summary>
internal static class FailoverChart
{
    private const int MaxPoints = 100;
    private const int MaxRows = 40;
    private const double HalfWindow = WindowSeries.WindowNs / 2e9;

    /// <summary>About the share of the time axis that the radius of a dot takes.</summary>
    private const double DotShare = 0.004;

    private const string Outages = "writes down";
    private const string Takeovers = "successor seen";

    /// <summary>Returns the charts of a series of failovers, beginning with the roles.</summary>
    public static IEnumerable<Chart> Build(RunAnalysis analysis) =>
        RolesChart.Build(analysis).Concat(Aligned(analysis));

    private static IEnumerable<Chart> Aligned(RunAnalysis analysis)
    {
        if (analysis is not { Series: not null, Failovers: [_, ..] attempts, Writes.IsEmpty: false })
        {
            yield break;
        }

        string cause = analysis.Run.Faults is [var first, ..] ? first.Kind : "fault";
        double last = attempts.Max(each => each.WriteOutages.Select(outage => outage.EndNs)
            .Append(each.TakeoverNs ?? each.StartNs).Max() - each.StartNs) / 1e9;
        double margin = Math.Clamp(last / 4, 1, 4);
        Axis time = AxisScales.Linear($"seconds since the {cause}", -margin, last + margin, wanted: 10);
        yield return new Chart(
            "failovers", "Failovers", $"Each is aligned at its {cause}",
            [Bars([.. attempts.Take(MaxRows)], analysis, time), Rates(attempts, analysis, time)]);
    }

    private static Panel Rates(IReadOnlyList<Incident> attempts, RunAnalysis analysis, Axis time)
    {
        // A window holds few writes, so a long axis averages several.
        int windows = (int)Math.Ceiling((time.Max - time.Min) * 1e9 / WindowSeries.WindowNs / MaxPoints);
        (double Second, double Rate)[] all = [.. analysis.Writes.Seconds.Zip(analysis.Writes.DeliveredPerSecond)];
        bool areNamed = attempts.Count <= Palette.Series.Count;
        List<LineMark> lines = [.. attempts.Select(Line)];
        return new Panel
        {
            Title = "Acknowledged writes",
            X = time,
            Y = AxisScales.FromZero("per second", lines.SelectMany(line => line.Ys).DefaultIfEmpty().Max()),
            Height = 200,
            Marks = [new RuleMark(false, 0, Tone.Muted), .. lines],
            Legend = [.. lines.Select(line => new LegendEntry(line.Name!, line.Tone)).Distinct()],
        };

        LineMark Line(Incident failover, int i)
        {
            double start = analysis.Clock.Seconds(failover.StartNs);
            double next = i + 1 < attempts.Count ? analysis.Clock.Seconds(attempts[i + 1].StartNs) : double.MaxValue;
            double until = Math.Min(start + time.Max, next - (2 * HalfWindow));
            var groups = all.Where(point => point.Second >= start + time.Min && point.Second < until)
                .Chunk(windows).ToList();
            return new LineMark(
                [.. groups.Select(group => group.Average(point => point.Second) + HalfWindow - start)],
                [.. groups.Select(group => group.Average(point => point.Rate))], areNamed ? Palette.Of(i) : Tone.Blue)
            {
                Name = areNamed ? "failover " + Units.Count(failover.Number) : "one line for each failover",
                Opacity = areNamed ? 0.9 : 0.4,
            };
        }
    }

    private static Panel Bars(IReadOnlyList<Incident> attempts, RunAnalysis analysis, Axis time)
    {
        List<Mark> marks = [new RuleMark(false, 0, Tone.Muted)];
        List<Tick> ticks = [];
        foreach ((int i, Incident failover) in attempts.Index())
        {
            double y = attempts.Count - i;
            ticks.Add(new Tick(y, Units.Count(failover.Number)));
            marks.AddRange(failover.WriteOutages.Select(outage =>
                new BoxMark(Since(outage.StartNs), Since(outage.EndNs), y - 0.4, y + 0.4, Tone.Purple)
                {
                    Name = Outages, Hint = $"{Outages} for {Units.Nanos(outage.WriteNs)}", Opacity = 0.45,
                }));
            if (failover.TakeoverNs is long takeover)
            {
                marks.Add(new LineMark([Since(takeover)], [y], Tone.Ink) { DotRadius = 3.5, Name = Takeovers });
            }

            if (failover.WritesDownNs is not null)
            {
                double start = failover.WriteOutages.Take(1).Sum(outage => Math.Max(0, Since(outage.StartNs)));
                TextMark label = new(start, y, IncidentText.Label(failover, analysis), Tone.Ink, Anchor.Left)
                {
                    Until = time.Max,
                };
                marks.Add(failover.TakeoverNs is long dot ? Beside(label, Since(dot), time) : label);
            }

            double Since(long nanos) => (nanos - failover.StartNs) / 1e9;
        }

        return new Panel
        {
            Title = "Outages",
            X = time,
            Y = new Axis("failover", 0.4, attempts.Count + 0.6, ticks) { Grid = false },
            Height = Math.Max(40, 20 * attempts.Count),
            Marks = marks,
            Legend = [new(Outages, Tone.Purple, LegendShape.Box), new(Takeovers, Tone.Ink, LegendShape.Dot)],
        };
    }

    /// <summary>Moves a label behind the successor's dot if the dot would cover it.</summary>
    private static TextMark Beside(TextMark label, double dot, Axis time)
    {
        double radius = (time.Max - time.Min) * DotShare;
        bool isClear = dot + radius < label.X || TextRoom.Fits(label with { Until = dot - radius }, time);
        return isClear ? label : label with { X = dot + radius };
    }
}
