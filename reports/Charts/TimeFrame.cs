using System.Globalization;
using Testbed.Reports.Text;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Reports.Charts;

/// <summary>The time axis, fault shading and phase boundaries shared by all timeline panels.</summary>
internal sealed class TimeFrame
{
    /// <summary>
    /// The maximum number of fault rows, which keeps this panel from growing taller than the data panels.
    /// </summary>
    public const int MaxFaultRows = 8;

    public static readonly LegendEntry Disturbed = new("machine disturbed", Tone.Muted, LegendShape.Band);

    private static readonly LegendEntry Applied = new("fault", Tone.Vermilion, LegendShape.Band);
    private static readonly LegendEntry Unserved = new("outage", Tone.Purple, LegendShape.Band);
    private static readonly LegendEntry Planned = new("as planned", Tone.Sky, LegendShape.Band);

    /// <summary>Phase boundaries are omitted above this many phases, because the lines would hide spikes.</summary>
    private const int MaxRuledPhases = 50;

    /// <summary>Above this many faults, overlapping shaded areas are merged to keep the page small.</summary>
    private const int MaxApart = 20;

    /// <summary>More bars than this would not be distinguishable.</summary>
    private const int MaxOutageBars = 400;

    /// <summary>The maximum length of a combined fault label, in characters.</summary>
    private const int MaxNames = 34;

    private readonly RunAnalysis analysis;

    /// <summary>Creates a frame that spans the run's phases, or its windows if it has no phases.</summary>
    public TimeFrame(RunAnalysis analysis, double? until = null)
    {
        this.analysis = analysis;
        ReportPhase[] shown = [.. analysis.Clock.Phases.Where(p => PhaseNames.IsShown(p.Name))];
        double start = shown.Length == 0 ? First(analysis) : shown.Min(p => p.Start);
        double end = shown.Length == 0 ? Last(analysis) : shown.Max(p => p.End);
        // Clip a long warm-up so that it does not squeeze the measurement period.
        double from = Math.Max(start, -0.25 * Math.Max(end, 1));
        from = Math.Min(from, analysis.Outages.Select(o => analysis.Clock.Seconds(o.StartNs)).FirstOrDefault(from));
        X = AxisScales.Linear("seconds since measurement began", from, Math.Max(until ?? end, from + 1), 12) with
        {
            Reading = Reading.Time, ZeroUtc = ZeroUtc(analysis),
        };
    }

    public Axis X { get; }

    /// <summary>Shades the intervals in which the machine was disturbed, between two heights.</summary>
    public IEnumerable<Mark> Disturbances(double bottom, double top) => analysis.Disturbed.Select(span =>
        new BoxMark(span.Start, span.End, bottom, top, Disturbed.Tone) { Opacity = 0.2, Name = Disturbed.Label });

    /// <summary>Returns the marks drawn behind the data: fault shading and phase boundaries.</summary>
    public IReadOnlyList<Mark> Background()
    {
        List<Mark> marks = [];
        foreach ((double start, double end) in Shaded())
        {
            marks.Add(new BoxMark(start, end, double.NegativeInfinity, double.PositiveInfinity, Tone.Vermilion)
            {
                Opacity = 0.09, Name = analysis.Faults.Count > MaxApart ? "faults" : null,
            });
        }

        if (analysis.Clock.Phases.Count <= MaxRuledPhases)
        {
            marks.AddRange(Periods().Where(p => p.Start > X.Min)
                .Select(phase => new RuleMark(false, phase.Start, Tone.Muted) { Dashed = false, Opacity = 0.5 }));
        }

        return marks;
    }

    /// <summary>Names the faults in the first panel with data. The shading carries them through the others.</summary>
    public Panel[] WithFaultNames(IEnumerable<Panel> panels)
    {
        Panel[] all = [.. panels];
        if (Array.FindIndex(all, panel => panel.Empty is null) is >= 0 and int first)
        {
            all[first] = all[first] with { Marks = [.. all[first].Marks, .. Names()] };
        }

        return all;
    }

    /// <summary>Builds a panel with rows for the phases, faults, missed plans and disturbances.</summary>
    public Panel Lane()
    {
        FaultSpan[] faults = [.. analysis.Faults.Take(MaxFaultRows)];
        int rows = 1;
        List<LegendEntry> legend = [];
        List<Mark> marks = [.. Background().OfType<RuleMark>()];
        foreach (ReportPhase phase in Periods().Where(p => p.End > X.Min))
        {
            marks.Add(new TextMark(
                Math.Max(phase.Start, X.Min), 0, phase.Name, Tone.Muted, Anchor.Left)
            {
                Until = phase.End, NeedsRoom = true,
            });
        }

        foreach (FaultSpan fault in faults)
        {
            AddRow(Applied, fault.Start, fault.End, ChartNames.FaultLabel(fault));
            if (analysis.Run.Summary.Faults.FirstOrDefault(f => f.Id == fault.Id)?.Deviation is { } deviation)
            {
                double from = analysis.Clock.Seconds(deviation.PlannedAtNs);
                double until = from + (deviation.PlannedForNs / 1e9) ?? fault.End;
                AddRow(Planned, from, until, FaultSentences.Planned(deviation, analysis.Clock));
            }
        }

        if (analysis.Outages.Count > 0)
        {
            marks.AddRange(analysis.Outages.OrderByDescending(outage => outage.LengthNs).Take(MaxOutageBars)
                .SelectMany(outage => Bar(outage, -rows)));
            legend.Add(analysis.Stalls.Count == 0 ? Unserved : Unserved with { Label = "outage or stall" });
            rows++;
        }

        if (analysis.Disturbed.Count > 0)
        {
            marks.AddRange(Disturbances(-rows - 0.2, -rows + 0.2));
            legend.Add(Disturbed);
            rows++;
        }

        int hidden = analysis.Faults.Count - faults.Length;
        return new Panel
        {
            Title = hidden > 0 ? $"Phases and faults (first {faults.Length} of {analysis.Faults.Count})"
                : "Phases and faults",
            X = X,
            Y = new Axis("", 0.5 - rows, 0.5, []) { Grid = false },
            Height = 19 * rows,
            Marks = marks,
            Legend = [.. legend.Distinct()],
        };

        void AddRow(LegendEntry kind, double start, double end, string label)
        {
            marks.Add(new BoxMark(start, end, -rows - 0.38, -rows + 0.38, kind.Tone) { Opacity = 0.28 });
            marks.Add(new TextMark(start, -rows, label, Tone.Ink, Side(start, label)) { Until = end });
            legend.Add(kind);
            rows++;
        }
    }

    /// <summary>Returns the phases to label. A load with stages is not steady, so they replace that phase.</summary>
    private IEnumerable<ReportPhase> Periods()
    {
        foreach (ReportPhase phase in analysis.Clock.Phases.Where(p => PhaseNames.IsShown(p.Name)))
        {
            if (phase.Name != PhaseNames.Steady || analysis.Run.Manifest.Load.Stages is not { } stages)
            {
                yield return phase;
                continue;
            }

            double start = 0;
            foreach (LoadStage stage in stages)
            {
                double end = start + (stage.DurationNs / 1e9);
                if (start < phase.End && end > phase.Start)
                {
                    yield return new(RunWords.Rates(stage), Math.Max(start, phase.Start), Math.Min(end, phase.End));
                }

                start = end;
            }
        }
    }

    private IEnumerable<Mark> Bar(Outage outage, int row)
    {
        double start = analysis.Clock.Seconds(outage.StartNs);
        double end = Math.Max(analysis.Clock.Seconds(outage.EndNs), start + (2 * (X.Max - X.Min) / Chart.Width));
        yield return new BoxMark(start, end, row - 0.38, row + 0.38, Unserved.Tone) { Opacity = 0.4 };
        yield return new TextMark(start, row, Units.Nanos(outage.LengthNs), Tone.Ink, Anchor.Left)
        {
            Until = end, NeedsRoom = true,
        };
    }

    /// <summary>
    /// Returns the intervals to shade. If there are many faults, intervals less than a pixel apart are merged.
    /// </summary>
    private List<(double Start, double End)> Shaded()
    {
        double pixel = (X.Max - X.Min) / Chart.Width;
        List<(double Start, double End)> spans = [];
        foreach (FaultSpan fault in analysis.Faults)
        {
            if (analysis.Faults.Count > MaxApart && spans.Count > 0 && fault.Start < spans[^1].End + pixel)
            {
                spans[^1] = (spans[^1].Start, Math.Max(spans[^1].End, fault.End));
            }
            else
            {
                spans.Add((fault.Start, fault.End));
            }
        }

        return spans;
    }

    /// <summary>
    /// Labels each fault at its start. Faults that start close together share a label, which ends with "and N more" if
    /// it gets too long.
    /// </summary>
    private IEnumerable<TextMark> Names()
    {
        List<(FaultSpan First, string Names, int More)> labels = [];
        foreach (FaultSpan fault in analysis.Faults.Where(f => f.End > X.Min && f.Start < X.Max))
        {
            string name = ChartNames.FaultName(fault);
            if (labels.Count == 0 || fault.Start > labels[^1].First.Start + Seconds(Text(labels[^1]) + "  "))
            {
                labels.Add((fault, name, 0));
                continue;
            }

            (FaultSpan first, string names, int more) = labels[^1];
            labels[^1] = more == 0 && names.Length + name.Length < MaxNames
                ? (first, $"{names}, {name}", 0) : (first, names, more + 1);
        }

        return labels.Select(l => new TextMark(
            Math.Max(l.First.Start, X.Min), double.PositiveInfinity, Text(l), Tone.Ink,
            Side(l.First.Start, Text(l))) { Until = l.First.End });

        static string Text((FaultSpan First, string Names, int More) label) =>
            label.More == 0 ? label.Names : $"{label.Names} and {label.More} more";
    }

    /// <summary>Places a label to the right of its position, or to the left if it would run off the axis.</summary>
    private Anchor Side(double start, string text) =>
        start + Seconds(text) > X.Max ? Anchor.Right : Anchor.Left;

    /// <summary>Estimates the width of a label in seconds on the time axis.</summary>
    private double Seconds(string text) =>
        (TextRoom.Length(text) + 6) * (X.Max - X.Min) / (Chart.Width - 100);

    /// <summary>Returns the time of day at which the measurement began, or null if the run's clock has gaps.</summary>
    private static DateTimeOffset? ZeroUtc(RunAnalysis analysis)
    {
        if (analysis.Run.Summary.Slices is not null)
        {
            return null;
        }

        // An outage has the exact time. The manifest's is that of the run's directory, a few milliseconds earlier.
        if (analysis.Outages is [var outage, ..] && outage.StartUtc > DateTime.UnixEpoch)
        {
            DateTimeOffset start = DateTime.SpecifyKind(outage.StartUtc, DateTimeKind.Utc);
            return start.AddSeconds(-analysis.Clock.Seconds(outage.StartNs));
        }

        return DateTimeOffset.TryParse(analysis.Run.Manifest.StartedUtc, CultureInfo.InvariantCulture, out var started)
            ? started.AddSeconds(analysis.Clock.OriginSeconds) : null;
    }

    private static double First(RunAnalysis analysis) =>
        analysis.Reads.Seconds.Concat(analysis.Writes.Seconds).DefaultIfEmpty(0).Min();

    private static double Last(RunAnalysis analysis) =>
        analysis.Reads.Seconds.Concat(analysis.Writes.Seconds).DefaultIfEmpty(1).Max() + 0.1;
}
