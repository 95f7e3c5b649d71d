using System.Collections.Immutable;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Harness.Series.Hunting;

/// <summary>The measured times that a store took to replace a leader after a fault. Immutable.</summary>
internal sealed record Failovers
{
    /// <summary>
    /// The assumed maximum ratio between a store's longest and shortest randomized election timeouts.
    /// </summary>
    private const int MaxSpread = 3;

    private ImmutableList<long> Times { get; init; } = [];

    /// <summary>The median time until a new leader was observed, or null if none was.</summary>
    public long? MedianNanos => Times.IsEmpty ? null : Times.Sort()[Times.Count / 2];

    /// <summary>
    /// The longest time that a leader was unavailable without a new leader being elected, or null if that never
    /// happened.
    /// </summary>
    public long? LongestVacancyNanos { get; private init; }

    /// <summary>True if the leader was made unavailable, but never for long enough to be replaced.</summary>
    public bool NeedLongerFault => Times.IsEmpty && LongestVacancyNanos is not null;

    public Failovers With(RunData run)
    {
        var roles = run.Roles();
        var absences = run.Faults.Where(fault => FaultKinds.Find(fault.Kind) is { TakesAway: true }).ToList();

        // If other nodes were unavailable too, the election may have had to wait for them.
        return absences
            .Where(fault => !absences.Exists(other =>
                other != fault && other.AppliedNs < fault.HealRequestedNs && other.HealedNs > fault.AppliedNs))
            .Aggregate(this, (known, fault) => known.With(fault, roles));
    }

    private Failovers With(FaultRow fault, RoleTimeline roles)
    {
        if (fault is not { AppliedNs: { } began, HealRequestedNs: { } ended })
        {
            return this;
        }

        if (!roles.WasPrimary(fault.Node, began))
        {
            return this;
        }

        var successor = roles.SuccessorOf(fault.Node, began, ended);
        if (successor is null)
        {
            return this with { LongestVacancyNanos = Math.Max(LongestVacancyNanos ?? 0, ended - began) };
        }

        var nanos = successor.FirstNs - began;
        return IsHandover(nanos) ? this : this with { Times = Times.Add(nanos) };
    }

    /// <summary>
    /// Returns true if the leader was replaced without waiting for an election timeout, as happens when it steps down
    /// or its connections close. Such times are ignored, because fault durations derived from them would be too short
    /// to trigger an election. The first measured failover is the reference, because in that run the leader becomes
    /// unresponsive without closing its connections.
    /// </summary>
    private bool IsHandover(long nanos)
    {
        var yardstick = Times.IsEmpty ? LongestVacancyNanos : Times[0];
        return nanos * MaxSpread < yardstick;
    }
}
