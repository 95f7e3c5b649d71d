namespace Testbed.Judging;

/// <summary>The reasons to run another round of some kind, from least to most urgent.</summary>
internal enum Urgency
{
    None,

    /// <summary>An interval is wider than it should be.</summary>
    Precision,

    /// <summary>A metric may be worse, or a pass depends on its interval.</summary>
    Doubt,

    /// <summary>There are too few pairs for an interval.</summary>
    FewPairs,

    /// <summary>A long round is missing. It runs early enough to be repeated within the budget.</summary>
    LongRound,

    /// <summary>There are too few main rounds for a pass.</summary>
    FewMainRounds,

    /// <summary>A metric looks clearly worse, so a few more pairs may end the series.</summary>
    Suspicion,

    /// <summary>No round of this kind has run yet.</summary>
    FirstRound,
}
