using Testbed.Results;

namespace Testbed.Reports;

/// <summary>The headline's sentences about the rate that a store kept up with, and about its recovery.</summary>
internal static class OverloadNews
{
    /// <summary>Retries are named as a cause if they multiply the load by this factor.</summary>
    private const double NotableLoadFactor = 1.2;

    public static IEnumerable<News> Of(Findings findings)
    {
        StageSteps steps = new(findings.Run.Summary);
        IReadOnlyList<SpikeMetrics> spikes = findings.Run.Summary.Spikes ?? [];

        // The sentence about a spike already says that the store fell behind in it.
        bool isSaid = spikes.Count > 0 && !steps.HasRamp
            && steps is { FirstBehind: null } or { FirstBehind.LimitedBy: StageLimits.Store, LastKeptUp: not null };

        // A store that fell behind during a fault has not shown its capacity.
        bool isFaulted = steps.FirstBehind is { LimitedBy: StageLimits.Store } behind && findings.Run.Summary.Faults
            .Any(fault => fault.AppliedNs < behind.EndNs && (fault.HealedNs ?? long.MaxValue) > behind.StartNs);
        if (!isSaid && !isFaulted && StageText.Limit(steps) is { } limit)
        {
            yield return new News(RankOf(steps.FirstBehind), limit);
        }

        // The worst spike is one without a recovery, or else the one with the slowest.
        SpikeMetrics? worst = spikes.MaxBy(each => (each.IsMeasured, each.RecoveryNs ?? long.MaxValue));
        if (worst is not null)
        {
            yield return Spike(worst, steps, spikes.Count == 1 ? "the spike" : $"the worst of {spikes.Count} spikes");
        }
        else if (AfterFaults(findings) is { } lasting)
        {
            yield return lasting;
        }

        if (RequestText.Shedding(findings.Run.Summary) is { } shedding)
        {
            yield return new News(NewsRank.Outage, shedding);
        }
    }

    private static NewsRank RankOf(StageRow? firstBehind) => firstBehind?.LimitedBy switch
    {
        null => NewsRank.Aftermath,
        StageLimits.Store => NewsRank.Outage,
        _ => NewsRank.NotTested,
    };

    private static News Spike(SpikeMetrics spike, StageSteps steps, string name)
    {
        StageRow top = steps.Within(spike.StartNs, spike.EndNs).MaxBy(step => step.PlannedPerSecond)!;
        string during = $"Goodput was {Units.Rate(top.GoodputPerSecond)} of {Units.Rate(top.OfferedPerSecond)} in {name}";
        if (spike.RecoveryNs is not null)
        {
            return new News(top.KeptUp ? NewsRank.Aftermath : NewsRank.Outage,
                $"{during}, and the store recovered {FaultSentences.WithinWindow(spike.RecoveryNs)} after it");
        }

        if (!spike.IsMeasured)
        {
            return new News(NewsRank.NotTested, $"{during}. To measure the recovery, the store must keep up for more than "
                + $"{Units.Nanos(Availability.BaselineNanos)} before a spike, and the load must go on for {Units.Nanos(Availability.ObservedNanos)} after it");
        }

        string later = $"had not recovered {Units.Nanos(spike.ObservedNs)} later";
        if (spike.IsGoodputBack)
        {
            return new News(NewsRank.Outage, $"{during}. It came back, but latency {later}");
        }

        StageRow last = steps.Within(spike.EndNs, spike.EndNs + spike.ObservedNs)[^1];
        return new News(NewsRank.Outage, $"{during}, and {later}{Retries(last.OfferedPerSecond, last.AttemptsPerSecond)}");
    }

    /// <summary>Reports goodput that stayed down although all faults had been healed.</summary>
    private static News? AfterFaults(Findings findings)
    {
        Summary summary = findings.Run.Summary;
        PhaseSpan? last = summary.Phases.LastOrDefault(phase => PhaseNames.IsMeasured(phase.Name));
        if (last is not { Name: PhaseNames.Recovery } || !findings.Run.Manifest.Load.IsPaced
            || summary.Faults.Any(fault => fault.AppliedNs is not null && fault.HealedNs is null))
        {
            return null;
        }

        long observed = last.EndNs - (summary.Faults.Max(fault => fault.HealedNs) ?? last.EndNs);
        OperationSummary[] operations = [.. findings.Ordered(PhaseNames.Recovery)];
        long offered = operations.Sum(each => each.Offered);
        if (observed < Availability.ObservedNanos
            || operations.Sum(each => each.Answered) >= Availability.RelapseGoodput * offered)
        {
            return null;
        }

        double seconds = findings.Clock.Phases.Where(each => each.Name == last.Name).Sum(each => each.End - each.Start);
        long attempts = operations.Sum(each => each.Attempts);
        return new News(NewsRank.Outage,
            $"Goodput was {Units.Rate(operations.Sum(each => each.GoodputPerSecond))} of {Units.Rate(offered / seconds)} "
            + $"after the fault, and had not recovered {Units.Nanos(observed)} later{Retries(offered / seconds, attempts / seconds)}");
    }

    private static string Retries(double offered, double attempts) =>
        attempts >= NotableLoadFactor * offered ? $". Retries kept the load at {Units.Rate(attempts)}" : "";
}
