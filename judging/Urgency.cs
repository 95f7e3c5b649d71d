namespace Testbed.Judging;

/// <summary>The reasons to run another round of some kind, from least to most urgent.</summary>
internal enum Urgency
{
    None,

    /// <summary>A confidence interval has not reached its target precision.</summary>
    Precision,

    /// <summary>A metric may have regressed, or its confidence interval is too wide for a useful pass.</summary>
    Doubt,

    /// <summary>There are too few pairs for an interval.</summary>
    FewPairs,

    /// <summary>A soak or leader-kill round is still due. It runs early so that there is time to repeat it.</summary>
    LongRound,

    /// <summary>There are too few main rounds for a pass.</summary>
    FewMainRounds,

    /// <summary>A comparison has not made the rounds that come early.</summary>
    Early,

    /// <summary>This kind of round has not been tried yet.</summary>
    FirstRound,

    /// <summary>A metric looks clearly worse, so a few more pairs may end the series.</summary>
    Suspicion,
}
