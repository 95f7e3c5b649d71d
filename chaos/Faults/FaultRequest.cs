namespace Testbed.Faults;

/// <summary>The fault options given by the user. <see cref="FaultPlanCompiler"/> turns them into a plan.</summary>
public sealed record FaultRequest
{
    public static FaultRequest None { get; } = new();

    public int Kill { get; init; }

    /// <summary>
    /// The role of the nodes to kill: <c>any</c> (chosen at random), <c>primary</c> or <c>replica</c>.
    /// </summary>
    public string KillRole { get; init => field = FaultText.UsualSpelling(value); } = "any";

    /// <summary>The time of the first kill. Defaults to one third of the way through the measurement phase.</summary>
    public long? KillAtNanos { get; init; }

    /// <summary>
    /// The time of the first restart. Defaults to halfway between the first kill and the end of the measurement phase.
    /// </summary>
    public long? RestartAtNanos { get; init; }

    /// <summary>True if killed nodes stay down until the measurement phase ends.</summary>
    public bool NoRestart { get; init; }

    public int Pause { get; init; }

    /// <summary>The time of the first pause. Defaults to one third of the way through the measurement phase.</summary>
    public long? PauseAtNanos { get; init; }

    /// <summary>
    /// The time of the first resume. Defaults to halfway between the first pause and the end of the measurement phase.
    /// </summary>
    public long? ResumeAtNanos { get; init; }

    /// <summary>Individual faults in the syntax of <see cref="FaultText"/>.</summary>
    public IReadOnlyList<string> Faults { get; init; } = [];

    public bool IsEmpty => Kill == 0 && Pause == 0 && Faults.Count == 0;
}

public sealed record FaultLimits
{
    public required string Strategy { get; init; }

    /// <summary>True if the cluster has a leader, so faults can target a role.</summary>
    public required bool HasLeader { get; init; }

    /// <summary>Text to append when a fault targets a role although the cluster has no leader.</summary>
    public string LeaderAdvice { get; init; } = "";

    /// <summary>Returns the reason the cluster does not support a fault kind, or null if it does.</summary>
    public Func<FaultKind, string?> WhyNot { get; init; } = _ => null;

    /// <summary>
    /// The custom fault kinds defined in the store description. They take precedence over built-in kinds.
    /// </summary>
    public IReadOnlyList<FaultKind> Described { get; init; } = [];

    public required int Nodes { get; init; }

    /// <summary>The sites that targets may name, or null if the user named none.</summary>
    public SiteMap? Sites { get; init; }

    /// <summary>The number of nodes that can be down while reads and writes still succeed.</summary>
    public required int Tolerance { get; init; }

    /// <summary>False if <see cref="Tolerance"/> is only the limit that the run allows itself.</summary>
    public bool IsToleranceKnown { get; init; } = true;

    public required long DurationNanos { get; init; }

    /// <summary>The duration of the warm-up that precedes the measurement phase.</summary>
    public long WarmupNanos { get; init; }

    /// <summary>Allows more than <see cref="Tolerance"/> nodes to be down at once.</summary>
    public bool AllowOutage { get; init; }

    /// <summary>True for a simulated cluster, whose size is chosen after the plan is compiled.</summary>
    public bool IsSimulated { get; init; }

    /// <summary>The cluster's name in messages, such as <c>ecc (5,3)</c>.</summary>
    public required string ClusterName { get; init; }
}
