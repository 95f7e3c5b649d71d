using Testbed.Operations;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Charts;

/// <summary>Draws a band for each node, which shows its role over time.</summary>
internal static class RolesChart
{
    private const int RowHeight = 24;
    private const double HalfBand = 0.4;

    /// <summary>A longer name does not fit left of the plot, so it is written into the band.</summary>
    private const int MaxTickLength = 10;

    /// <summary>A band that takes less of the axis gets no label, which keeps a long run's page small.</summary>
    private const double MinLabelledShare = 0.02;

    private const long SplitShownNanos = 10_000_000_000;
    private const long LossGapNanos = 500_000_000;

    private static readonly Fill Primary = new("primary", Tone.Green, 0.55);
    private static readonly Fill Replica = new("replica", Tone.Sky, 0.25);
    private static readonly Fill Rival = new("split brain", Tone.Vermilion, 0.7);
    private static readonly Fill HarmlessRival = Rival with { Name = "two primaries" };
    private static readonly Fill WritesDown = new("writes down", Tone.Purple, 0.55);
    private static readonly Fill Lost = new("acknowledged, then lost", Tone.Ink, 0.75);
    private static readonly Fill HarnessLost = Lost with { Name = "harness's lost writes" };
    private static readonly Fill AppLost = new("application's lost writes", Tone.Orange, 0.9);
    private static readonly Fill AppDown = new("application down", Tone.Blue, 0.5);
    private static readonly Fill AppPartlyDown = new("partly down", Tone.Blue, 0.2);

    /// <summary>Returns the first chart of a series of failovers. Other runs have the bands in the timeline.</summary>
    public static IEnumerable<Chart> Build(RunAnalysis analysis)
    {
        // A split brain may begin only when the load has ended.
        TimeFrame frame = new(analysis);
        long? lastSplit = analysis.Run.Summary.SplitBrains?
            .Max(split => (long?)Math.Min(split.EndNs, split.StartNs + SplitShownNanos));
        double until = analysis.Clock.Seconds(lastSplit ?? 0);
        if (until > frame.X.Max)
        {
            frame = new TimeFrame(analysis, until);
        }

        if (analysis.Series is not null && Bands(analysis, frame) is { } bands)
        {
            Panel writes = TimelineChart.Goodput(frame, analysis, analysis.Writes, "writes", Tone.Orange);
            yield return new Chart(
                "roles", "Who was the primary", "As each node answered the probes",
                [bands, .. frame.WithFaultNames([writes with { Height = 90 }])]) { OmitsTitleOnPage = true };
        }
    }

    /// <summary>Returns null unless something happened to one of several nodes' roles, or to an application.</summary>
    public static Panel? Bands(RunAnalysis analysis, TimeFrame frame)
    {
        RunData run = analysis.Run;
        RoleTimeline roles = run.Roles();
        bool hasNews = run.Summary.Failovers is not null || run.Summary.SplitBrains is not null || roles.Changes > 0;
        bool showsRoles = hasNews && roles.HasPrimary && roles.Nodes.Count > 1;
        if (!showsRoles && run.Summary.App is not { Recoveries: [_, ..] })
        {
            return null;
        }

        bool doNamesFit = roles.Nodes.All(node => NodeNames.Short(run, node).Length <= MaxTickLength);
        List<Tick> ticks = [];
        List<Band> bands = [];
        foreach (string node in showsRoles ? roles.Nodes : [])
        {
            string name = NodeNames.Short(run, node);
            bands.AddRange(BandsOf(node, roles, analysis, -ticks.Count)
                .Select(band => doNamesFit ? band : band with { Label = $"{name}: {band.Label}" }));
            ticks.Add(new Tick(-ticks.Count, doNamesFit ? name : node));
        }

        List<Mark> labels = [];
        List<Outage> outages = [.. analysis.Outages.Where(outage => outage.WriteNs > 0)];
        if (outages.Count > 0)
        {
            bands.AddRange(outages.Select(outage =>
                new Band(-ticks.Count, new Period(outage.StartNs, outage.EndNs), WritesDown, Label: "")));
            labels.AddRange(OutageLabels(outages, analysis, -ticks.Count, frame.X));
            ticks.Add(new Tick(-ticks.Count, "outages"));
        }

        if (LossesOf(run) is [_, ..] losses)
        {
            Fill fill = run.Summary.App is null ? Lost : HarnessLost;
            bands.AddRange(losses.Select(period => new Band(-ticks.Count, period, fill, Label: "")));
            ticks.Add(new Tick(-ticks.Count, "lost"));
        }

        if (run.Summary.App is { } app)
        {
            bands.AddRange(app.Recoveries.SelectMany(each => each.Outages).Select(outage => new Band(
                -ticks.Count, new Period(outage.StartNs, outage.EndNs), outage.IsPartial ? AppPartlyDown : AppDown, "")));
            labels.AddRange(AppLabels(app, analysis.Clock, -ticks.Count, frame.X));
            ticks.Add(new Tick(-ticks.Count, "app"));
        }

        if (run.Summary.App?.Losses?.Periods is [_, ..] lostByApp)
        {
            var periods = lostByApp.Select(each => new Period(each.StartNs, each.EndNs + WindowSeries.WindowNs));
            bands.AddRange(periods.Select(period => new Band(-ticks.Count, period, AppLost, Label: "")));
            ticks.Add(new Tick(-ticks.Count, "app lost"));
        }

        bands.RemoveAll(band => analysis.Clock.Seconds(band.Time.Until) < frame.X.Min
            || analysis.Clock.Seconds(band.Time.From) > frame.X.Max);
        IEnumerable<Mark> marks = bands.SelectMany(band => Draw(band, analysis.Clock, frame.X));
        IEnumerable<Fill> fills = bands.Select(band => band.Fill).Distinct();
        return new Panel
        {
            Title = "Roles",
            X = frame.X,
            Y = new Axis("", 0.5 - ticks.Count, 0.5, ticks) { Grid = false },
            Height = RowHeight * ticks.Count,
            Marks = [.. marks.OrderBy(mark => mark is TextMark), .. labels],
            Legend =
            [
                .. fills.OrderBy(fill => (fill != Primary, fill != Replica, fill == Lost, fill == WritesDown))
                    .Select(KeyOf),
            ],
        };
    }

    /// <summary>Returns the periods in which lost writes were acknowledged. Short gaps are closed.</summary>
    private static List<Period> LossesOf(RunData run) => Period.Union(run.Anomalies.Where(row => row.LostWrites > 0)
            .Select(row => new Period(row.TNs, row.TNs + WindowSeries.WindowNs + LossGapNanos)))
        .ConvertAll(period => period with { Until = period.Until - LossGapNanos });

    /// <summary>An outage is often too short for its label, which therefore may reach until the next one.</summary>
    private static IEnumerable<Mark> OutageLabels(List<Outage> outages, RunAnalysis analysis, int row, Axis x)
    {
        // In a series only each failover's longest outage has a label, so that a brief one cannot crowd it out.
        List<(Outage Outage, string Text)> labelled = analysis.Series is null
            ? [.. outages.Select(outage => (outage, OutageText.Qualified(outage.WriteNs, outage)))]
            : [.. analysis.Failovers.Where(each => each.WriteOutages.Count > 0)
                .Select(each => (each.WriteOutages[0], IncidentText.Label(each, analysis)))];
        foreach ((int i, (Outage outage, string text)) in labelled.Index())
        {
            double start = Math.Max(x.Min, analysis.Clock.Seconds(outage.StartNs));
            double until = i + 1 < labelled.Count ? analysis.Clock.Seconds(labelled[i + 1].Outage.StartNs) : x.Max;
            if (until - start >= MinLabelledShare * (x.Max - x.Min))
            {
                yield return new TextMark(start, row, text, Tone.Ink, Anchor.Left)
                {
                    Until = until, NeedsRoom = true, Bold = true,
                };
            }
        }
    }

    private static IEnumerable<Mark> AppLabels(AppMetrics app, ReportClock clock, int row, Axis x)
    {
        List<AppRecovery> down = [.. app.Recoveries.Where(each => each.Outages.Count > 0)];
        foreach ((int i, AppRecovery recovery) in down.Index())
        {
            double start = Math.Max(x.Min, clock.Seconds(recovery.Outages[0].StartNs));
            double until = i + 1 < down.Count ? clock.Seconds(down[i + 1].Outages[0].StartNs) : x.Max;
            if (until - start >= MinLabelledShare * (x.Max - x.Min))
            {
                yield return new TextMark(start, row, AppWords.Down(recovery), Tone.Ink, Anchor.Left)
                {
                    Until = until, NeedsRoom = true, Bold = true,
                };
            }
        }
    }

    /// <summary>A role lasts until a probe finds another. A split brain replaces a part of the band.</summary>
    private static List<Band> BandsOf(string node, RoleTimeline roles, RunAnalysis analysis, int row)
    {
        List<Period> splits = Period.Union((analysis.Run.Summary.SplitBrains ?? [])
            .Where(split => split.Nodes.Contains(node)).Select(split => new Period(split.StartNs, split.EndNs)));
        IReadOnlyList<RoleSpan> spans = roles.Of(node);
        Fill rival = analysis.Run.Summary.HasSplitBrain ? Rival : HarmlessRival;
        List<Band> bands = [];
        foreach ((int i, RoleSpan span) in spans.Index())
        {
            Period rest = new(span.FirstNs, i + 1 < spans.Count ? spans[i + 1].FirstNs : span.LastNs);
            List<Period> own = span.Role == NodeRole.Primary ? [.. rest.Among(splits).Select(rest.Within)] : [];
            foreach (Period split in own)
            {
                Add(rest with { Until = split.From }, Primary);
                Add(split, rival);
                rest = rest with { From = split.Until };
            }

            Add(rest, FillOf(span.Role));
        }

        return bands;

        void Add(Period time, Fill fill)
        {
            if (bands is [.., var last] && last.Fill == fill)
            {
                bands[^1] = last with { Time = last.Time with { Until = time.Until } };
            }
            else if (time.Length > 0)
            {
                bands.Add(new Band(row, time, fill, fill == rival ? Primary.Name : fill.Name));
            }
        }
    }

    private static Fill FillOf(NodeRole role) => role switch
    {
        NodeRole.Primary => Primary,
        NodeRole.Replica => Replica,
        NodeRole.Arbiter => Replica with { Name = "arbiter" },
        NodeRole.Router => Replica with { Name = "router" },
        NodeRole.Fenced => Replica with { Name = "read-only" },
        NodeRole.Down => new("down", Tone.Muted, 0.5),
        NodeRole.Paused => new("paused", Tone.Muted, 0.5),
        NodeRole.Starting => new("starting", Tone.Orange, 0.35),
        _ => new("no answer", Tone.Yellow, 0.45),
    };

    private static LegendEntry KeyOf(Fill fill) =>
        new(fill.Name, fill.Tone, fill.Opacity < 0.5 ? LegendShape.Band : LegendShape.Box);

    private static IEnumerable<Mark> Draw(Band band, ReportClock clock, Axis x)
    {
        double start = Math.Max(x.Min, clock.Seconds(band.Time.From));
        double end = Math.Min(x.Max, clock.Seconds(band.Time.Until));
        double pixel = (x.Max - x.Min) / Chart.Width;
        yield return new BoxMark(
            start, Math.Max(end, start + pixel), band.Row - HalfBand, band.Row + HalfBand, band.Fill.Tone)
        {
            Opacity = band.Fill.Opacity, Name = band.Fill.Name,
        };
        if (band.Label.Length > 0 && end - start >= MinLabelledShare * (x.Max - x.Min))
        {
            yield return new TextMark(start, band.Row, band.Label, Tone.Ink, Anchor.Left)
            {
                Until = end, NeedsRoom = true,
            };
        }
    }

    private sealed record Fill(string Name, Tone Tone, double Opacity);

    private sealed record Band(int Row, Period Time, Fill Fill, string Label);
}
