using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>
/// The interval of a fault, in seconds since measurement began. If the fault was never healed, <c>End</c> is the end of
/// the run.
/// </summary>
internal readonly record struct FaultSpan(
    int Id, string Kind, string Node, double Start, double End, bool Healed)
{
    /// <summary>The time from which the node was definitely unavailable.</summary>
    public double Gone { get; init; } = Start;

    /// <summary>The time when healing was requested. The node was definitely unavailable until then.</summary>
    public double Back { get; init; } = End;

    /// <summary>The nodes that the fault made unavailable.</summary>
    public IReadOnlyList<string> Away { get; init; } = [Node];

    /// <summary>The target as a reader knows it, with its container and role if it has any.</summary>
    public string Target { get; init; } = Node;
}

/// <summary>An interval during which the given number of nodes were unavailable.</summary>
internal readonly record struct DownSpan(int Nodes, double Start, double End);

/// <summary>Computes when nodes were unavailable from the times at which faults were applied and healed.</summary>
public static class Downtime
{
    /// <summary>
    /// Returns the word that reports use for unavailable nodes: "away" if any fault only cuts network links or is a
    /// custom fault from a store description, and otherwise "down", for stopped or paused processes.
    /// </summary>
    internal static string Word(IReadOnlyList<FaultSpan> spans) =>
        spans.Any(s => FaultKinds.Find(s.Kind)?.Fate is null or NodeFate.CutOff) ? "away" : "down";

    /// <summary>
    /// Returns the applied faults in chronological order, excluding any that ended before warm-up or began after
    /// measurement.
    /// </summary>
    internal static IReadOnlyList<FaultSpan> Spans(RunData run, ReportClock clock) =>
        Spans(run.Faults, run.Manifest.Nodes, clock, fault => NodeNames.InChart(run, fault));

    /// <summary>
    /// Returns a predicate that tests whether a fault kind makes its node unavailable, according to the given JSON
    /// fault plan.
    /// </summary>
    public static Func<string, bool> TakesAway(string? plan)
    {
        try
        {
            HashSet<string> mild = [.. FaultPlan.FromJson(plan ?? "").Faults.Select(f => f.Kind)
                .Where(kind => !kind.TakesAway).Select(kind => kind.Name)];
            return kind => !mild.Contains(kind);
        }
        catch (FaultPlanException)
        {
            return _ => true;
        }
    }

    /// <summary>
    /// Computes client metrics for the interval with the most nodes down, clipped to the measurement period.
    /// </summary>
    public static WhileDownMetrics? WhileDown(
        Summary summary, IReadOnlyList<FaultRow> faults, int nodes, Func<OperationTimes> times)
    {
        ReportClock clock = ReportClock.Of(summary);

        // A deleted Pod serves for an unknown part of its grace period.
        faults = [.. faults.Where(fault => fault.Kind != FaultKinds.Delete.Name)];
        if (Deepest(Spans(faults, nodes, clock)) is not DownSpan down)
        {
            return null;
        }

        long from = clock.Nanos(Math.Max(0, down.Start));
        long until = Math.Min(clock.Nanos(down.End), clock.Nanos(0) + summary.MeasuredNs);
        return until > from ? new WhileDownMetrics(down.Nodes, from, until, times().Within(from, until))
            : null;
    }

    /// <inheritdoc cref="RunAnalysis.LostWrites"/>
    public static long? LostWrites(Summary summary) => RunAnalysis.LostWritesOf(summary);

    /// <summary>Adds the lost writes to a summary's outages, if the run could count them.</summary>
    public static IReadOnlyList<Outage> WithLosses(Summary summary, HistoryCheck check)
    {
        IReadOnlyList<Outage> outages = OutageCauses.WithLosses(
            summary.Outages ?? [], check.Anomalies, check.Losses, RunAnalysis.LostWritesOf(summary));
        if (check.ContestedKeys == 0)
        {
            return outages;
        }

        // Another writer can hide a loss, so a count of zero becomes unknown.
        return [.. outages.Select(outage => outage.LostWrites == 0 ? outage with { LostWrites = null } : outage)];
    }

    private static List<FaultSpan> Spans(
        IReadOnlyList<FaultRow> faults, int nodes, ReportClock clock, Func<FaultRow, string>? nameOf = null)
    {
        double end = clock.Phases.Count == 0 ? 0 : clock.Phases.Max(p => p.End);
        double from = clock.Phases.Select(p => p.Start).DefaultIfEmpty(double.NegativeInfinity).Min();
        double until = clock.Phases.Where(p => p.Name == PhaseNames.Drain).Select(p => p.Start)
            .DefaultIfEmpty(double.PositiveInfinity).Min();
        List<FaultSpan> spans = [];
        foreach (FaultRow fault in faults)
        {
            if (fault.AppliedNs is long applied)
            {
                double start = clock.Seconds(applied);
                double healed = fault.HealedNs is long h ? clock.Seconds(h) : Math.Max(end, start);
                double back = Math.Clamp(
                    fault.HealRequestedNs is long r ? clock.Seconds(r) : healed, start, healed);
                double gone = clock.Seconds(
                    FaultKinds.AwayFrom(fault.Kind, applied, fault.ObservedNs) ?? applied);
                spans.Add(new FaultSpan(
                    fault.Id, fault.Kind, fault.Node, start, healed, fault.HealedNs is not null)
                {
                    // For a restart, healing is requested as soon as the node is down.
                    Gone = gone < back ? gone : start,
                    Back = back,
                    Away = Away(fault.Node, nodes),
                    Target = nameOf?.Invoke(fault) ?? fault.Node,
                });
            }
        }

        return [.. spans.Where(s => s.End > from && s.Start < until).OrderBy(s => s.Start).ThenBy(s => s.Id)];
    }

    /// <summary>
    /// Returns the longest interval with the most nodes unavailable at once, or null if no fault made a node
    /// unavailable.
    /// </summary>
    internal static DownSpan? Deepest(IReadOnlyList<FaultSpan> all)
    {
        // Metrics cover only the measurement period, which begins at 0.
        FaultSpan[] spans = [.. all.Where(s => s.Back > 0 && FaultKinds.Find(s.Kind)?.TakesAway != false)];
        double[] edges = [.. spans.SelectMany(s => new[] { s.Gone, s.Back }).Distinct().Order()];
        DownSpan? best = null;
        DownSpan current = default;
        for (int i = 0; i + 1 < edges.Length; i++)
        {
            double middle = (edges[i] + edges[i + 1]) / 2;
            int down = spans.Where(s => s.Gone <= middle && middle < s.Back).SelectMany(s => s.Away)
                .Distinct().Count();
            bool continues = i > 0 && current.Nodes == down;
            current = new DownSpan(down, continues ? current.Start : edges[i], edges[i + 1]);
            bool deeper = best is null || current.Nodes > best.Value.Nodes;
            bool longer = best is DownSpan b && current.Nodes == b.Nodes && Length(current) > Length(b);
            best = down > 0 && (deeper || longer) ? current : best;
        }

        return best;
    }

    private static IReadOnlyList<string> Away(string node, int nodes) =>
        FaultText.TryTarget(node, out FaultTarget target) && target.IsGroup
            ? [.. target.Away(nodes).Select(n => FaultTarget.Node(n).ToString())] : [node];

    private static double Length(DownSpan span) => span.End - span.Start;
}
