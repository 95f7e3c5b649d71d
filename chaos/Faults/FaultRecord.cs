namespace Testbed.Faults;

public enum FaultState : byte
{
    /// <summary>The fault is due and is being applied.</summary>
    Requested = 0,

    /// <summary>The fault is active, and its effect has been confirmed.</summary>
    Applied = 1,

    /// <summary>The fault was applied and then healed, and the recovery has been confirmed.</summary>
    Healed = 2,

    /// <summary>The fault could not be applied, so the run did not test it.</summary>
    NotApplied = 3,

    /// <summary>The fault was applied but could not be healed.</summary>
    NotHealed = 4,
}

/// <summary>The outcome of a planned fault. Times are nanoseconds on the run's clock.</summary>
public sealed record FaultRecord
{
    public required PlannedFault Fault { get; init; }

    /// <summary>The affected node. Null if it is not known yet, or if the fault targets a group.</summary>
    public int? Node { get; init; }

    public required FaultState State { get; init; }

    /// <summary>The time at which the fault was due.</summary>
    public required long RequestedNanos { get; init; }

    /// <summary>The time at which the fault was applied, for example by sending a signal.</summary>
    public long? AppliedNanos { get; init; }

    /// <summary>The main reason for any time between the request and the injection, as a clause.</summary>
    public string? WhyLate { get; init; }

    /// <summary>The time at which the fault's effect was observed.</summary>
    public long? ObservedNanos { get; init; }

    /// <summary>The time at which healing was requested, by the plan or because the run ended.</summary>
    public long? HealRequestedNanos { get; init; }

    /// <summary>The time at which the fault would have been healed if nothing had delayed it.</summary>
    public long? PlannedHealNanos { get; init; }

    /// <summary>The time at which the node responded again.</summary>
    public long? HealedNanos { get; init; }

    /// <summary>The time at which the injection or the healing was given up.</summary>
    public long? FailedNanos { get; init; }

    /// <summary>
    /// The observed effect, such as an exit code or process state, or the reason the fault was not applied.
    /// </summary>
    public string Evidence { get; init; } = "";

    /// <summary>The evidence that the fault was healed, or the reason healing failed.</summary>
    public string HealEvidence { get; init; } = "";

    /// <summary>True if the fault had the planned effect.</summary>
    public bool TookEffect => !IsRefuted && State is FaultState.Applied or FaultState.Healed or FaultState.NotHealed;

    /// <summary>
    /// True if healing revealed that the fault did not have the requested effect. The evidence gives the reason.
    /// </summary>
    public bool IsRefuted { get; init; }

    /// <summary>Returns the nodes that may be unavailable during the fault, given the cluster size.</summary>
    public IReadOnlyList<int> Away(int nodes) => Node is { } node ? [node] : Fault.Target.Away(nodes);
}
