using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>The headline's sentences about the rate that a store kept up with, and about its recovery.</summary>
internal static class OverloadMessages
{
    /// <summary>Retries are named as a cause if they multiply the load by this factor.</summary>
    private const double NotableLoadFactor = 1.2;

    /// <summary>At a constant load, a recovery is news if it came this long after the node and the service.</summary>
    private const long NotableDelayNanos = 2_000_000_000;

    public static IEnumerable<RunMessage> Of(RunAnalysis analysis)
    {
        Summary summary = analysis.Run.Summary;
        StageSteps steps = new(summary);
        IReadOnlyList<RecoveryMetrics> all = summary.Recoveries;
        RecoveryMetrics? worst = RecoveryMetrics.Worst(all);
        bool isOfSpike = worst is { FaultId: null };

        // The sentence about a spike already says whether the store fell behind in it, but not what happened later.
        bool isBehindLater = steps.FirstBehind is not null
            && all.All(each => each.FaultId is not null || each.FromNs <= steps.Peak!.StartNs);
        bool isSaid = isOfSpike && !steps.RampsToLimit && !isBehindLater
            && (steps.FirstBehind?.LimitedBy is null or StageLimits.Store)
            && (steps.FirstBehind is null || steps.LastKeptUp is not null);
        if (!isSaid && !steps.IsFaulted && StageText.Limit(steps) is { } limit)
        {
            yield return new RunMessage(RankOf(steps.FirstBehind), limit) { Title = TitleOf(steps) };
        }

        if (worst is not null && isOfSpike)
        {
            RunMessage spike = Spike(worst, steps, all.Count(each => each.FaultId is null));
            yield return spike with { Title = TitleOf(worst, "spike") };
        }
        else if (worst is not null
            && Fault(worst, analysis, all.Count(each => each.FaultId is not null)) is { } message)
        {
            yield return message with { Title = TitleOf(worst, "fault") };
        }
    }

    public static IEnumerable<RunMessage> Shedding(RunAnalysis analysis)
    {
        if (RequestText.Shedding(analysis.Run.Summary) is { } shedding)
        {
            yield return new RunMessage(MessageRank.Outage, shedding);
        }
    }

    private static string TitleOf(StageSteps steps) => steps.FirstBehind is { LimitedBy: StageLimits.Store } behind
        ? $"The store fell behind at {Units.Rate(behind.PlannedPerSecond)}" : "The store's limit was not reached";

    private static string TitleOf(RecoveryMetrics recovery, string incident) => recovery.State switch
    {
        RecoveryState.Recovered or RecoveryState.Unnoticed => $"The store recovered from the {incident}",
        RecoveryState.GoodputDown => $"The store did not recover from the {incident}",
        RecoveryState.LatencyHigh => $"Latency did not recover from the {incident}",
        _ => $"It is not known whether the store recovered from the {incident}",
    };

    private static MessageRank RankOf(StageRow? firstBehind) => firstBehind?.LimitedBy switch
    {
        null => MessageRank.Aftermath,
        StageLimits.Store => MessageRank.Outage,
        _ => MessageRank.NotTested,
    };

    private static RunMessage Spike(RecoveryMetrics spike, StageSteps steps, int count)
    {
        StageRow top = steps.Within(spike.StartNs, spike.FromNs).MaxBy(step => step.PlannedPerSecond)!;
        if (spike.State == RecoveryState.Unnoticed)
        {
            string which = count == 1 ? $"the spike of {Units.Rate(top.PlannedPerSecond)}" : $"all {count} spikes";
            return new RunMessage(MessageRank.Aftermath, $"The store kept up with {which}, so there was nothing to recover from");
        }

        string name = count == 1 ? "the spike" : $"the worst of {count} spikes";
        string during = top.KeptUp ? $"The store kept up with {Units.Rate(top.PlannedPerSecond)} in {name}"
            : $"{Goodput(top)} in {name}";
        string doubt = NoiseText.Doubt(spike.UndisturbedNs is not null);
        string later = $"had not recovered {Units.Nanos(spike.ObservedNs)} later{ShortfallText.Suffix(spike)}{doubt}";
        StageRow last = steps.Within(spike.StartNs, spike.FromNs + spike.ObservedNs)[^1];
        return spike.State switch
        {
            RecoveryState.Recovered => new RunMessage(top.KeptUp ? MessageRank.Aftermath : MessageRank.Outage,
                $"{during}, and {(top.LimitedBy == StageLimits.Store ? "the store" : "latency")} recovered {Units.WithinWindow(spike.TookNs)} after {EndOf(spike, top, steps)}{doubt}"
                + (spike.MayBeLonger ? ". The overload may have ended earlier, at a higher rate" : "")
                + (spike.AtLeastNs is null ? "" : ". The load paused or the next incident came early, so it may have recovered much sooner")),
            RecoveryState.GoodputDown => new RunMessage(MessageRank.Outage,
                $"{during}, and {later}{Retries(last.OfferedPerSecond, last.AttemptsPerSecond)}"),
            RecoveryState.LatencyHigh when top.KeptUp => new RunMessage(MessageRank.Outage, $"{during}, but latency {later}"),
            RecoveryState.LatencyHigh => new RunMessage(MessageRank.Outage, $"{during}. It came back, but latency {later}"),
            _ => new RunMessage(MessageRank.NotTested, $"{during}. {WhyUnknown(spike, "spike")}"),
        };
    }

    private static string Goodput(StageRow step)
    {
        LimitingKind limiting = LimitingKind.Of([step]);
        return step.Behind.Length == 0
            ? $"Goodput was {Units.Rate(step.GoodputPerSecond)} of {Units.Rate(step.OfferedPerSecond)}"
            : $"The goodput of {step.Behind} was {Units.Rate(limiting.GoodputOf(step))} of {Units.Rate(limiting.Share * step.PlannedPerSecond)}";
    }

    private static string EndOf(RecoveryMetrics spike, StageRow top, StageSteps steps)
    {
        StageRow relief = steps.All.First(step => step.StartNs >= spike.FromNs);
        return relief.StartNs == top.EndNs ? "it" : $"the rate fell to {Units.Rate(relief.PlannedPerSecond)}";
    }

    private static string WhyUnknown(RecoveryMetrics recovery, string incident) => recovery.State switch
    {
        RecoveryState.TooShort when recovery.ObservedNs >= RecoveryMetrics.MinObservedNanos =>
            $"Whether the store recovered is unknown, because the load ended before service had been normal for {Units.Nanos(ServiceRules.RecoveryNanos)}",
        RecoveryState.Disturbed => "Whether latency recovered is unknown, because the machine was disturbed",
        RecoveryState.NoBaseline => $"To measure the recovery, the store must keep up for more than {Units.Nanos(RecoveryMetrics.MinBaselineNanos)} before a {incident}",
        _ => $"To measure the recovery, the load must go on for {Units.Nanos(RecoveryMetrics.MinObservedNanos)} after a {incident}",
    };

    /// <summary>Describes the recovery from a fault. Returns null if the sentence about its outage is enough.</summary>
    private static RunMessage? Fault(RecoveryMetrics recovery, RunAnalysis analysis, int count)
    {
        Summary summary = analysis.Run.Summary;
        FaultMetrics? fault = summary.Faults.FirstOrDefault(each => each.Id == recovery.FaultId);
        bool hasStages = summary.Stages is not null;

        // A closed loop has no backlog, and its goodput varies by itself.
        if (!analysis.Run.Manifest.Load.IsPaced || fault is null || (fault.HealedNs is null && !hasStages))
        {
            return null;
        }

        string name = count == 1 ? "the fault" : $"fault {fault.Id} ({fault.Kind})";
        string doubt = NoiseText.Doubt(recovery.UndisturbedNs is not null);
        string later = $"had not recovered {Units.Nanos(recovery.ObservedNs)} later{ShortfallText.Suffix(recovery)}{doubt}";
        long back = analysis.OutagesOf(fault.Id).Select(outage => outage.EndNs)
            .Append(fault.CaughtUpNs ?? fault.HealedNs ?? 0).Max();
        bool isLate = recovery.FromNs + (recovery.UndisturbedNs ?? recovery.TookNs) > back + NotableDelayNanos;

        // Latency that is only somewhat higher, as while a restarted node warms up, is no news at a constant load.
        bool endsRecovered = summary.Phases.LastOrDefault(each => PhaseNames.IsMeasured(each.Name))
            is { Name: PhaseNames.Recovered };
        return recovery.State switch
        {
            RecoveryState.LatencyHigh when endsRecovered && !hasStages => null,
            RecoveryState.GoodputDown => new RunMessage(MessageRank.Outage, $"Goodput fell after {name}, and {later}{LastRetries(analysis)}"),
            RecoveryState.LatencyHigh => new RunMessage(MessageRank.Aftermath, $"Goodput came back after {name}, but latency {later}"),
            RecoveryState.Recovered when hasStages || isLate => new RunMessage(MessageRank.Aftermath,
                $"The store recovered {Units.WithinWindow(recovery.TookNs)} of {name}{doubt}"),
            _ when hasStages && !recovery.IsKnown => new RunMessage(MessageRank.NotTested, WhyUnknown(recovery, "fault")),
            _ => null,
        };
    }

    /// <summary>Names the retries of the last phase of the measurement, if they multiplied the load.</summary>
    private static string LastRetries(RunAnalysis analysis)
    {
        string phase = analysis.Run.Summary.Phases.Last(each => PhaseNames.IsMeasured(each.Name)).Name;
        OperationSummary[] operations = [.. analysis.Ordered(phase)];
        double seconds = analysis.Clock.Phases.Where(each => each.Name == phase).Sum(each => each.End - each.Start);
        double offered = operations.Sum(each => each.Offered) / seconds;
        double attempts = operations.Sum(each => each.Attempts) / seconds;
        return Retries(offered, attempts);
    }

    private static string Retries(double offered, double attempts) =>
        attempts > NotableLoadFactor * offered ? $". Retries kept the load at {Units.Rate(attempts)}" : "";
}
