using Testbed.Judging;

namespace Testbed.Evaluation;

/// <summary>Selects the rounds that provide a check's samples.</summary>
public enum CheckScope
{
    Soak,
    AllRounds,
    FollowerKill,
    LeaderKill,

    /// <summary>
    /// Judges each kind of round separately, because a regression may show in only one kind.
    /// </summary>
    EachKind,
}

/// <summary>The settings of a check, which counts the pairs of runs in which the candidate exceeds a limit.</summary>
/// <param name="Margin">The default allowed regression, as a fraction of the baseline. Zero means that only the floor
/// is allowed, whatever the margin of the other metrics.</param>
/// <param name="Repeats">See <see cref="RepeatRule.Repeats"/>.</param>
/// <param name="Floor">Computes the largest difference that is always ignored, given the baseline and candidate runs.
/// Returns null if the pair cannot be judged.</param>
/// <param name="Curve">Gets the time series to chart. Null if the metric has only one value per run.</param>
internal sealed record CheckSpec(
    double Margin, int Repeats, Func<SoakRun, SoakRun, double?> Floor,
    Func<SoakRun, IEnumerable<TimedValue>>? Curve = null)
{
    public CheckScope Scope { get; init; }

    /// <summary>The <see cref="RepeatRule.MarginToFail"/> that applies while the check has no margin.</summary>
    public double MarginToFail { get; init; }

    /// <inheritdoc cref="RepeatRule.RepeatsNearLimit"/>
    public bool RepeatsNearLimit { get; init; } = true;

    /// <inheritdoc cref="RepeatRule.BoundsLeak"/>
    public bool BoundsLeak { get; init; }

    /// <summary>Computes the <see cref="FlooredPair.Credit"/>, given the baseline and candidate runs.</summary>
    public Func<SoakRun, SoakRun, double> Credit { get; init; } = (_, _) => 0;

    /// <summary>Gets the number of writes over which an amount of bytes accumulates. Null for other metrics.</summary>
    public Func<SoakRun, double>? Writes { get; init; }

    /// <summary>
    /// Gets the label that says when a run showed the regression. Null if the check covers only one such time.
    /// </summary>
    public Func<SoakRun, string>? LabelIn { get; init; }

    /// <summary>True for a yes-or-no event, which a sign test judges without a margin.</summary>
    public bool IsEvent { get; init; }

    /// <summary>True for a leak: any round can show one, but only a soak round is long enough to rule it out.</summary>
    public bool IsLeak { get; init; }
}
