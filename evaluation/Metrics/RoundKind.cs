using Testbed.Judging;

namespace Testbed.Evaluation;

/// <summary>How long a round measures. The engine's <c>RoundPlan</c> has the times.</summary>
public enum RoundLength
{
    /// <summary>A few seconds, or as long as the round's kills take.</summary>
    Short,

    /// <summary>As long as <c>--soak</c> says, but at the peak only some seconds.</summary>
    Soak,

    /// <summary>Long enough for many times the writes of a soak round.</summary>
    Leak,
}

/// <summary>The kills of a round. Each takes as many nodes as <c>--kill</c> says.</summary>
public enum RoundFaults
{
    None,

    /// <summary>Replicas are killed once, and the load goes on until they have caught up.</summary>
    Replicas,

    /// <summary>The primary is killed once, and stays down until its successor has been measured.</summary>
    Primary,

    /// <summary>The primary is killed in waves, as often as the cluster can recover. Late rounds spare it.</summary>
    Failovers,

    /// <summary>
    /// The cluster is measured healthy, without its nodes, and while they rebuild. They stay down equally long on all
    /// sides. Every second round spares the primary.
    /// </summary>
    Outages,
}

/// <summary>The load of a round, as far as it differs from the user's.</summary>
public sealed record RoundLoad
{
    public RoundLength Length { get; init; }

    /// <summary>True if later rounds grow until they measure for half of their time.</summary>
    public bool Grows { get; init; }

    /// <summary>True for a closed loop that saturates the store.</summary>
    public bool IsAtPeak { get; init; }

    /// <summary>True if the round has the number of clients with which a search found each side's peak.</summary>
    public bool FollowsSearch { get; init; }

    /// <summary>True for rates that rise beyond the peak, and do so again with the user's kills in force.</summary>
    public bool IsCurve { get; init; }

    public bool HasManyConnections { get; init; }

    /// <summary>True if the load waits until ECC has widened the records that it coded narrower.</summary>
    public bool AwaitsWidening { get; init; }

    /// <summary>True for the user's load for a long time, in which resources are sampled throughout.</summary>
    public bool IsSoak => Length == RoundLength.Soak && !IsAtPeak;
}

/// <summary>
/// Describes a kind of round, for the engine that runs it, the judge that schedules it and the reports on it. A round
/// runs each compared configuration once. <see cref="RoundKinds"/> lists the kinds.
/// </summary>
/// <param name="Share">The name that results store, and the claim on the budget.</param>
/// <param name="Words">The words that follow "round" in a sentence.</param>
public sealed record RoundKind(RoundShare Share, string Words = "")
{
    public string Name => Share.Kind;

    public RoundLoad Load { get; init; } = new();

    public RoundFaults Faults { get; init; }

    /// <summary>False if the sides never take turns in time slices.</summary>
    public bool IsSliced { get; init; } = true;

    /// <summary>True for the round that warms up the harness, and tests whether the sides can be sliced.</summary>
    public bool IsTrial { get; init; }

    /// <summary>True if a trial also finds the warm-up and the rate of the later rounds.</summary>
    public bool Calibrates { get; init; }

    /// <summary>The name of the sliced kind whose results this one checks in real time, or null.</summary>
    public string? Verifies { get; init; }

    /// <summary>True if a baseline that stalls beside the candidate makes the round run again, apart.</summary>
    public bool RepeatsApart { get; init; }

    /// <summary>True if other programs' load does not make the round run again.</summary>
    public bool ToleratesDisturbance { get; init; }

    /// <summary>The topic to omit if the store cannot complete this kind. Null if that ends the series.</summary>
    public string? OptionalTopic { get; init; }

    /// <summary>The name in <c>--allow</c> that switches this kind off, or null.</summary>
    public string? Option { get; init; }

    public bool IsMain => Name == RoundShare.Main;

    public bool HasKills => Faults != RoundFaults.None;

    /// <summary>True if the round is made for its stall, and so waits for a killed primary's successor.</summary>
    public bool MeasuresFailover => Faults is RoundFaults.Failovers or RoundFaults.Outages;

    /// <summary>The checks that only this kind measures, or null if there are none.</summary>
    public CheckScope? Checks { get; init; }

    /// <summary>Returns the metrics that these runs of the kind measure.</summary>
    internal Func<RoundRuns, IEnumerable<Metric>> Metrics { get; init; } = _ => [];

    /// <summary>
    /// Selects the metrics that share the false alarm rate of the result equally. Null leaves that to each metric's
    /// <see cref="Metric.IsPrimary"/>.
    /// </summary>
    internal Func<Metric, RunAnalysis, bool>? Decides { get; init; }
}
