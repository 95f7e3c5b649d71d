using Testbed.Faults;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Options.Parts;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Harness.Runs.Failovers;

/// <summary>Says why a series of failovers stopped.</summary>
/// <param name="shown">Returns the name by which the user knows a node.</param>
internal sealed class FailoverWords(FaultSettings faults, Func<string, string> shown)
{
    public string Takeover(Failover round) => $"{shown(round.Successor!)} took over from {shown(round.Primary)}";

    /// <param name="round">The last round that began, or null if none did or it does not count.</param>
    public string Of(ScheduleStop stop, Failover? round) => stop switch
    {
        ScheduleStop.WaitExpired expired => Of(expired, round),
        ScheduleStop.FaultFailed failed => Of(failed.Record),
        _ => "the run reached its limit (--duration)",
    };

    /// <summary>Explains why a trigger's round does not count.</summary>
    public string Of(TriggerResult result, Failover round, bool isAtEnd)
    {
        var how = result.Failure ?? $"succeeded, but nobody took over from {shown(round.Primary)} {Within(isAtEnd)}";
        var although = round.Successor is null ? "" : $", although {shown(round.Successor)} took over";
        return $"the trigger {how}{although}; {result.Output}";
    }

    private string Of(FaultRecord record)
    {
        if (faults.Trigger is not null)
        {
            return record.Evidence;
        }

        var name = shown(LinkPlan.NodeName(record.Node!.Value));
        var kind = record.Fault.Kind;
        return record.State switch
        {
            FaultState.NotApplied => $"{name} could not be {kind.Word}: {record.Evidence}",
            FaultState.NotHealed => $"the old primary {name} did not come back: {record.HealEvidence}",
            _ => $"the {kind} of {name} had no effect: {record.Evidence}",
        };
    }

    private string Of(ScheduleStop.WaitExpired expired, Failover? round)
    {
        var within = Within(expired.IsAtEnd);
        var obstacle = expired.Obstacle.Words;
        if (expired.Wait.Stage == StepStage.BeforeFault)
        {
            return obstacle ?? $"writes did not succeed steadily {within}";
        }

        var primary = shown(round!.Primary);
        if (expired.Wait.Stage == StepStage.AfterHealing)
        {
            return expired.Missing == Milestone.Service ? $"writes did not succeed steadily again {within}"
                : $"the old primary {primary} did not rejoin {within}: {obstacle}";
        }

        if (round.Successor is not { } successor)
        {
            return $"nobody took over from {primary} {within}";
        }

        var included = faults.FailoverBy.EndsNode ? "restart" : "whole " + faults.FailoverBy;
        return $"writes did not reach the successor {shown(successor)} {within}, "
            + $"so the outage includes the {included} of {primary}";
    }

    /// <summary>Names the limit of a wait that has expired.</summary>
    private string Within(bool isAtEnd) => isAtEnd ? "before the run reached its limit (--duration)"
        : $"within {DurationText.Format(faults.FailoverWaitNanos)} (--failover-wait)";
}
