using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Facts of a run that text, charts and page all state; computed once so that they agree.</summary>
internal sealed class Findings
{
    /// <summary>Coming back disturbs too: stalls count until so long after the last heal.</summary>
    private const double AfterHealSeconds = 5;

    /// <summary>A disturbance may reach into the windows beside it, which it filled too little to mark.</summary>
    private const double AroundDisturbanceSeconds = 0.25;

    public Findings(RunData run)
    {
        Run = run;
        Standing = Standing.Of(run.Summary);
        Clock = ReportClock.Of(run.Summary);
        Faults = Downtime.Spans(run, Clock);
        Disturbed = [.. (run.Summary.Disturbance?.Spans ?? [])
            .Select(span => (Clock.Seconds(span.FromNs), Clock.Seconds(span.UntilNs)))];
        Func<string, bool> takesAway = Downtime.TakesAway(run.Manifest.FaultPlan);
        Deepest = Downtime.Deepest([.. Faults.Where(span => takesAway(span.Kind))]);
        WhileDown = run.Summary.WhileDown ?? Downtime.WhileDown(
            run.Summary, [.. run.Faults.Where(row => takesAway(row.Kind))], run.Manifest.Nodes,
            () => OperationTimes.Of(run.Windows));
        Total = [.. Ordered(PhaseNames.Measured)];
        Phases = [.. Clock.Phases.Select(p => p.Name).Distinct().Where(HasMetrics)];
        Reads = WindowSeries.Of(run, Clock, OperationNames.IsRead);
        Writes = WindowSeries.Of(run, Clock, OperationNames.IsWrite);
    }

    public RunData Run { get; }

    public Standing Standing { get; }

    /// <summary>What metrics of a run that did not get to its end cover; null for one that did.</summary>
    public string? Shortened => Run.Summary switch
    {
        { Complete: true } => null,
        { ExitCode: VerdictTable.InterruptedExitCode } => "The run was interrupted: metrics cover what was measured until then.",
        _ => "The run did not finish: metrics cover only the completed part.",
    };

    /// <summary>
    /// Acknowledged writes that are gone; null where none was seen to be, but nothing could be read in the
    /// end, and of a cache.
    /// </summary>
    public long? LostWrites => LostWritesOf(Run.Summary);

    public ReportClock Clock { get; }
    public IReadOnlyList<FaultSpan> Faults { get; }

    /// <summary>When other programs or the host took CPUs that the run needed.</summary>
    public IReadOnlyList<(double Start, double End)> Disturbed { get; }

    /// <summary>A stall, and a late recovery, may then be the machine's doing and not the fault's.</summary>
    public bool AreFaultsDisturbed =>
        Faults.Count > 0 && IsDisturbed(Faults.Min(f => f.Start), Faults.Max(f => f.End) + AfterHealSeconds);

    /// <summary>The stretch with most nodes down.</summary>
    public DownSpan? Deepest { get; }

    /// <summary>What clients got in it; where the summary does not say, only the counts hold.</summary>
    public WhileDownMetrics? WhileDown { get; }

    /// <summary>Metrics of the whole measured time, in the order of tables.</summary>
    public IReadOnlyList<OperationSummary> Total { get; }

    /// <summary>Phases that have metrics, in order of time.</summary>
    public IReadOnlyList<string> Phases { get; }

    public WindowSeries Reads { get; }

    public WindowSeries Writes { get; }

    /// <summary>Ok and not found per second over the measured time.</summary>
    public double Goodput => Total.Sum(o => double.IsFinite(o.GoodputPerSecond) ? o.GoodputPerSecond : 0);

    /// <summary>Answered operations of the measured time.</summary>
    public long Good => Total.Sum(o => o.Answered);

    /// <summary>Every operation of the measured time, whatever became of it.</summary>
    public long Attempted => Total.Sum(o => o.Offered);

    /// <summary>
    /// Longest stall of reads from the first fault to five seconds after the last was healed; null without.
    /// </summary>
    public long? ReadStallNs => Stall(Reads, Run.Summary.KeyOutage?.ReadNs);

    public long? WriteStallNs => Stall(Writes, Run.Summary.KeyOutage?.WriteNs);

    /// <summary>The same of a summary alone.</summary>
    internal static long? LostWritesOf(Summary s)
    {
        if (s.Check.AllowsMisses)
        {
            return null;
        }

        bool wasRead = s.ReadBack is { } read ? read.AnsweredKeys > 0
            : s.DeclaredLost is { } lost ? lost.AnsweredKeys > 0
            : s.Complete && (s.Bytes.LogicalBytes > 0 || s.Check.AcknowledgedWrites == 0);
        return s.LostWrites > 0 || wasRead ? s.LostWrites : null;
    }

    /// <summary>
    /// Metrics of one phase in the order of tables; operations that never happened are left out.
    /// </summary>
    public IEnumerable<OperationSummary> Ordered(string phase)
    {
        OperationSummary[] metrics =
        [
            .. Run.Summary.Operations.Where(o =>
                o.Phase == phase && o.Offered > 0 && OperationNames.Find(o.Operation) is not null),
        ];
        IReadOnlyList<string> order = OperationWords.Sorted(metrics.Select(f => f.Operation));
        return order.SelectMany(name => metrics.Where(f => f.Operation == name));
    }

    public OperationSummary? Of(string phase, string operation) =>
        Run.Summary.Operations.FirstOrDefault(o =>
            o.Phase == phase && o.Operation == operation && o.Offered > 0);

    public bool IsDisturbed(string phase) => Clock.Phases.Any(p => p.Name == phase && IsDisturbed(p.Start, p.End));

    public bool IsDisturbed(double from, double until) => Disturbed.Any(
        span => span.Start - AroundDisturbanceSeconds < until && span.End + AroundDisturbanceSeconds > from);

    private long? Stall(WindowSeries series, long? ofOneKey) => Faults.Count > 0
        && series.StallNs(Faults.Min(f => f.Start), Faults.Max(f => f.End) + AfterHealSeconds) is long ofAll
            ? Math.Max(ofAll, ofOneKey ?? 0) : null;

    private bool HasMetrics(string phase) => Ordered(phase).Any();
}
