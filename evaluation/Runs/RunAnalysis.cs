using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>Values derived from a run. They are computed once so that text, charts and HTML agree.</summary>
internal sealed class RunAnalysis
{
    private const double AfterHealSeconds = Incident.AfterHealNanos / 1e9;

    private const double AroundDisturbanceSeconds = DisturbanceRule.MarginNanos / 1e9;

    private readonly Estimates estimates;

    public RunAnalysis(RunData run)
    {
        Run = run;
        estimates = RunUpgrade.EstimatesOf(run);
        Status = RunStatus.Of(run.Summary);
        Clock = ReportClock.Of(run.Summary);
        Faults = Downtime.Spans(run, Clock);
        Disturbed = [.. (run.Summary.Disturbance?.Spans ?? [])
            .Select(span => (Clock.Seconds(span.FromNs), Clock.Seconds(span.UntilNs)))];
        Func<string, bool> takesAway = Downtime.TakesAway(run.Manifest.FaultPlan);
        Deepest = Downtime.Deepest([.. Faults.Where(span => takesAway(span.Kind))]);
        DeepestFaults =
            [.. Faults.Where(span => takesAway(span.Kind) && span.Gone < Deepest?.End && span.Back > Deepest?.Start)];
        Incidents = Results.Incidents.Of(run.Summary, run.Faults);
        FaultOutages = Incidents.SelectMany(each => each.Outages).ToHashSet();
        Stops = OutsideStops.Of(run);
        Total = [.. Ordered(PhaseNames.Measured)];
        Phases = [.. Clock.Phases.Select(p => p.Name).Distinct().Where(HasMetrics)];
        Reads = WindowSeries.Of(run, Clock, OperationNames.IsRead);
        Writes = WindowSeries.Of(run, Clock, OperationNames.IsWrite);
    }

    public RunData Run { get; }

    public RunStatus Status { get; }

    /// <summary>A warning that the metrics cover only part of the run, or null if the run finished.</summary>
    public string? Shortened => Run.Summary switch
    {
        { Complete: true } => null,
        { ExitCode: VerdictTable.InterruptedExitCode } => "The run was interrupted: metrics cover what was measured until then.",
        _ => "The run did not finish: metrics cover only the completed part.",
    };

    /// <summary>
    /// The number of acknowledged writes that were lost. Null for a cache, or if no loss was observed but no key could
    /// be read back or other writers could hide one.
    /// </summary>
    public long? LostWrites => LostWritesOf(Run.Summary);

    /// <summary>The further writes that no read saw, and after which a read returned an older value.</summary>
    public long PossiblyLostWrites => Run.Summary.Check.AllowsMisses ? 0 : Run.Summary.Check.SuspectWrites ?? 0;

    /// <summary>All periods without service: <see cref="Downs"/> and <see cref="Stalls"/>.</summary>
    public IReadOnlyList<Outage> Outages => Run.Summary.Outages ?? [];

    /// <summary>The outages in which operations failed.</summary>
    public IReadOnlyList<Outage> Downs => [.. Outages.Where(outage => !outage.IsStall)];

    public IReadOnlyList<Outage> Stalls => [.. Outages.Where(outage => outage.IsStall)];

    /// <summary>The results of <c>--failovers</c>, or null if the run did not have that option.</summary>
    public FailoverMetrics? Series => Run.Summary.Failovers is { Planned: > 0 } series ? series : null;

    public IReadOnlyList<Incident> Incidents { get; }

    /// <summary>The outages that belong to an incident, and so may be the work of a fault.</summary>
    public IReadOnlySet<Outage> FaultOutages { get; }

    /// <summary>The incidents in which a primary was taken away, in a series or by a scheduled kill.</summary>
    public IReadOnlyList<Incident> Failovers => [.. Incidents.Where(each => each.Outcome is not null)];

    public IReadOnlyList<Incident> CompletedFailovers => [.. Incidents.Where(each => each.IsCompletedFailover)];

    public RunQuestion Question => Run.Summary switch
    {
        _ when Series is not null => RunQuestion.Failovers,
        { Spikes.Count: > 0 } when !new StageSteps(Run.Summary).RampsToLimit => RunQuestion.Recovery,
        { Stages.Count: > 0 } when Faults.All(fault => fault.End <= 0) => RunQuestion.Capacity,
        { Stages: null, Network: not null } when Outages.Count == 0 && Good > 0 => RunQuestion.Sites,
        _ when Faults.Count > 0 && Run.Summary.Verdict.Counts() => RunQuestion.Faults,
        _ => RunQuestion.None,
    };

    /// <summary>The outages that the table of failovers does not show.</summary>
    public IReadOnlyList<Outage> OtherOutages =>
        Series is null ? Outages : [.. Outages.Except(CompletedFailovers.SelectMany(each => each.WriteOutages))];

    public ReportClock Clock { get; }
    public IReadOnlyList<FaultSpan> Faults { get; }

    public IReadOnlyList<OutsideStop> Stops { get; }

    /// <summary>The intervals in which other programs or the host took CPU time that the run needed.</summary>
    public IReadOnlyList<(double Start, double End)> Disturbed { get; }

    /// <summary>
    /// True if external CPU contention overlapped the faults, and so may have caused a stall or slow recovery.
    /// </summary>
    public bool AreFaultsDisturbed =>
        Faults.Count > 0 && IsDisturbed(Faults.Min(f => f.Start), Faults.Max(f => f.End) + AfterHealSeconds);

    /// <summary>The interval with the most nodes down.</summary>
    public DownSpan? Deepest { get; }

    /// <summary>The faults that took the nodes down in <see cref="Deepest"/>.</summary>
    public IReadOnlyList<FaultSpan> DeepestFaults { get; }

    /// <summary>Client metrics for the interval with the most nodes down.</summary>
    public WhileDownMetrics? WhileDown => Run.Summary.WhileDown ?? estimates.WhileDown;

    /// <summary>Per-operation metrics for the whole measurement, in display order.</summary>
    public IReadOnlyList<OperationSummary> Total { get; }

    /// <summary>The phases that have metrics, in chronological order.</summary>
    public IReadOnlyList<string> Phases { get; }

    public WindowSeries Reads { get; }

    public WindowSeries Writes { get; }

    /// <summary>Operations per second that returned ok or not found during measurement.</summary>
    public double Goodput => Total.Sum(o => double.IsFinite(o.GoodputPerSecond) ? o.GoodputPerSecond : 0);

    /// <summary>The number of operations answered during measurement.</summary>
    public long Good => Total.Sum(o => o.Answered);

    /// <summary>The number of operations offered during measurement, regardless of outcome.</summary>
    public long Attempted => Total.Sum(o => o.Offered);

    /// <summary>
    /// The failover time of reads: the longest stall at a fault, or outage after one. Null if there were no faults, or
    /// if no read met one of them.
    /// </summary>
    public long? ReadStallNs => Stall(isRead: true);

    public long? WriteStallNs => Stall(isRead: false);

    /// <summary>The longest stall of reads or writes. A fault needs to have been met by only one of the two.</summary>
    public long? StallNs => new[] { ReadStallNs, WriteStallNs, LongestAtFaults(fault => fault.StallNs) }.Max();

    /// <summary>Computes <c>LostWrites</c> from a summary.</summary>
    internal static long? LostWritesOf(Summary s)
    {
        if (s.Check.AllowsMisses)
        {
            return null;
        }

        bool wasRead = s.ReadBack is { } read ? read.AnsweredKeys > 0
            : s.DeclaredLost is { } lost ? lost.AnsweredKeys > 0
            : s.Complete && (s.Bytes.LogicalBytes > 0 || s.Check.AcknowledgedWrites == 0);
        return s.LostWrites > 0 || (wasRead && s.Check.ContestedKeys == 0) ? s.LostWrites : null;
    }

    /// <summary>Returns the outages of a fault's incident.</summary>
    public IReadOnlyList<Outage> OutagesOf(int faultId) =>
        Incidents.FirstOrDefault(each => each.Fault?.Id == faultId)?.Outages ?? [];

    /// <summary>Returns the metrics of one phase in display order, omitting operations that never ran.</summary>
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

    /// <summary>
    /// Returns the longest stall at any fault. If that of one fault is unknown, the others cannot stand in for it, and
    /// only one as long as an outage is still worth stating.
    /// </summary>
    private long? LongestAtFaults(Func<FaultMetrics, long?> ofFault)
    {
        // A fault in the warm-up counts only through an outage that lasted into the measurement.
        List<long?> stalls =
        [
            .. Run.Summary.Faults.Where(fault => Faults.Any(shown => shown.Id == fault.Id && shown.Start >= 0))
                .Select(ofFault),
        ];
        if (stalls.Contains(null))
        {
            stalls.RemoveAll(stall => stall < WindowSeries.WindowNs);
        }

        return stalls.Max();
    }

    private long? Stall(bool isRead)
    {
        if (Faults.Count == 0)
        {
            return null;
        }

        return FaultOutages.Where(outage => outage.LengthOf(isRead) > 0)
            .Select(outage => (long?)outage.LengthOf(isRead))
            .Append(LongestAtFaults(fault => isRead ? fault.ReadStallNs : fault.WriteStallNs))
            .Append(isRead ? estimates.ReadStallNs : estimates.WriteStallNs)
            .Max();
    }

    private bool HasMetrics(string phase) => Ordered(phase).Any();
}
