using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>
/// Computes metrics for one phase of a run. Latencies cover every offered operation, and an unsuccessful operation
/// counts as infinitely slow.
/// </summary>
internal static class PhaseValues
{
    private const string Hidden = "a pause of the harness or its relay may have hidden an outage, or a part of one";
    private const string Unended = "an outage lasted until the end of the run";

    public static MetricValue Latency(
        Summary run, string phase, string thing, Func<string, bool> isAbout, LatencyPoint point)
    {
        List<OperationSummary> offered = Offered(run, phase, isAbout);
        if (offered.Count == 0)
        {
            return MetricValue.Without(thing);
        }

        OperationSummary slowest = offered.MaxBy(point.Of)!;
        double micros = point.Of(slowest);
        return double.IsFinite(micros) ? new MetricValue(micros, $"{thing} {point.Name}")
            : new MetricValue(micros, $"their {point.Name}", SuccessRule.Failures(slowest));
    }

    public static MetricValue Stale(Summary run, string phase, string words, Func<StalenessRow, double> value) =>
        run.Staleness.FirstOrDefault(row => row.Phase == phase && row.Node == StalenessRow.AllNodes) is { } all
            ? new MetricValue(value(all), words) : MetricValue.Without("answered read");

    public static MetricValue HitRatio(Summary run, string phase) =>
        CacheMetrics.Of(run.Operations, phase).HitRatio is double ratio
            ? new MetricValue(ratio, "the hit ratio") : MetricValue.Without("answered read");

    public static MetricValue Lost(Summary run) =>
        run.Check.AcknowledgedWrites > 0 && RunAnalysis.LostWritesOf(run) is long lost
            ? new MetricValue(
                (double)(lost + (run.Check.SuspectWrites ?? 0)) / run.Check.AcknowledgedWrites,
                run.Check.SuspectWrites > 0 ? "possibly lost" : "lost")
            {
                AtLeast = run.Check.IsLossExact ? null
                    : string.Join("; ", LossText.Doubts(run).Prepend($"{Units.Count(lost)} gone")),
            }
            : MetricValue.Without("count of lost writes");

    public static MetricValue Goodput(Summary run, string phase) =>
        phase != PhaseNames.Measured && run.Phases.All(span => span.Name != phase)
            ? MetricValue.Without("operation")
            : new MetricValue(Offered(run, phase, _ => true).Sum(o => Units.Finite(o.GoodputPerSecond)), "goodput");

    public static MetricValue Down(
        Summary run, string phase, string? thing, Func<string, bool> isAbout,
        Func<DowntimeMetrics, long> nanos)
    {
        if (Offered(run, phase, isAbout).Count == 0)
        {
            return MetricValue.Without(thing ?? "operation");
        }

        if (run.Downtime?.FirstOrDefault(d => d.Phase == phase) is not { } down)
        {
            return MetricValue.Without("downtime measurement");
        }

        var value = new MetricValue(nanos(down), thing is null ? "downtime" : $"downtime of {thing}s");
        if (run.Outages?.LastOrDefault() is { HasEnded: false } last && IsDown(last) && Meets(last))
        {
            return LowerBound(value, double.PositiveInfinity, Unended);
        }

        long hidden = nanos(down) == 0 ? 0 : run.Outages?.Sum(outage => outage.HiddenNs) ?? 0;
        long blind = run.Blind?.Sum(period => period.LengthNs) ?? 0;
        return LowerBound(value, nanos(down) + Math.Max(hidden, blind), Hidden);

        bool IsDown(Outage outage) => thing is null || (thing == "read" ? outage.ReadNs : outage.WriteNs) > 0;

        bool Meets(Outage outage) =>
            phase == PhaseNames.Measured || run.Phases.Any(span => span.Name == phase && span.EndNs > outage.StartNs);
    }

    public static MetricValue WorstOutage(Summary run)
    {
        if (run.Outages is not { } outages)
        {
            return MetricValue.Without("downtime measurement");
        }

        long longest = outages.Select(outage => outage.LengthNs).Append(run.Failovers?.WorstWritesDownNs ?? 0).Max();
        List<SideOutage> fresh = OutageCauses.BeyondLoad(run.FreshWrites, run);
        List<SideOutage> beside = [.. fresh, .. OutageCauses.BeyondLoad(run.KeptWrites, run)];
        var value = new MetricValue(longest, "the longest outage");
        if (beside.MaxBy(outage => outage.LengthNs) is { } worst && worst.LengthNs > longest)
        {
            string whose = fresh.Contains(worst) ? "new connections" : "a kept connection";
            value = new MetricValue(worst.LengthNs, "the longest outage of " + whose);
        }

        if (outages.Any(outage => !outage.HasEnded) || beside.Exists(outage => !outage.HasEnded))
        {
            return LowerBound(value, double.PositiveInfinity, Unended);
        }

        if (beside.Exists(outage => outage.WasCutShort))
        {
            return LowerBound(value, double.PositiveInfinity, "a kept connection stayed down for as long as the run let it");
        }

        IEnumerable<long> possible =
        [
            .. (run.Blind ?? []).Select(period => period.LengthNs),
            .. outages.Select(outage => outage.LengthNs + outage.HiddenNs),
            .. beside.Select(outage => outage.LengthNs + outage.HiddenNs),
            .. Incidents.Of(run, []).Where(each => each.IsCompletedFailover).Select(each => each.MaxWritesDownNs),
        ];
        return LowerBound(value, possible.DefaultIfEmpty().Max(), Hidden);
    }

    public static MetricValue Recovery(Summary run)
    {
        const string Words = "the time to recover";
        IReadOnlyList<RecoveryMetrics> all = run.Recoveries;
        if (RecoveryMetrics.Worst(all) is not { } worst)
        {
            return MetricValue.Without("fault or spike");
        }

        MetricValue value = worst switch
        {
            { HasFailed: true } => new MetricValue(
                double.PositiveInfinity, Words, $"no {Units.Nanos(ServiceRules.RecoveryNanos)} of normal service followed"
                + (worst.Shortfall is { } shortfall ? $" ({ShortfallText.Figures(shortfall)})" : "")),
            { State: RecoveryState.Disturbed } => new MetricValue(null, Words, "latency did not return to normal"),
            { TookNs: null } => new MetricValue(null, Words, $"the recovery was not measured: it needs more than {Units.Nanos(RecoveryMetrics.MinBaselineNanos)} "
                + $"of normal service before a fault or spike, and {Units.Nanos(RecoveryMetrics.MinObservedNanos)} of load after its end"),
            _ => Recovered(all, worst.TookNs.Value, Words),
        };
        double undisturbed = all.Max(each => each.UndisturbedNs ?? each.TookNs ?? double.PositiveInfinity);
        return value with { Undisturbed = all.Any(each => each.UndisturbedNs is not null) ? undisturbed : null };
    }

    public static MetricValue Part(
        Summary run, string phase, string what, Func<OperationSummary, long> count)
    {
        List<OperationSummary> offered = Offered(run, phase, _ => true);
        return offered.Count == 0 ? MetricValue.Without("operation")
            : new MetricValue((double)offered.Sum(count) / offered.Sum(o => o.Offered), "the share of " + what);
    }

    public static double? NotOkShare(RunAnalysis run) =>
        run.Attempted > 0 ? 1 - ((double)run.Good / run.Attempted) : null;

    /// <summary>Marks a value that may be as high as <paramref name="most"/>. It meets no limit below that.</summary>
    private static MetricValue LowerBound(MetricValue value, double most, string why) =>
        value.Value is double least && least < most ? value with { AtLeast = why, Range = (least, most) } : value;

    private static MetricValue Recovered(IReadOnlyList<RecoveryMetrics> all, long longest, string words)
    {
        long least = all.Max(each => each.AtLeastNs ?? each.TookNs ?? 0);
        if (all.Any(each => each.MayBeLonger))
        {
            var value = new MetricValue(least, words);
            return LowerBound(value, double.PositiveInfinity, "an overload may have ended earlier");
        }

        return new MetricValue(longest, words) { Range = least < longest ? (least, longest) : null };
    }

    private static List<OperationSummary> Offered(Summary run, string phase, Func<string, bool> isAbout) =>
        [.. run.Operations.Where(o => o.Phase == phase && o.Offered > 0 && isAbout(o.Operation))];
}
