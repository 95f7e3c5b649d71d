namespace Testbed.Results;

public enum Look
{
    /// <summary>The run is inconclusive, or has a problem other than a consistency violation.</summary>
    Open = 0,

    /// <summary>The run met all requirements.</summary>
    Good = 1,

    Bad = 2,
}

/// <summary>
/// The overall status of a run: good, or the main reason why it is not. The first output line, banners, tiles and lists
/// all show this status, so that they agree with each other and with the exit code.
/// </summary>
/// <param name="Word">The upper-case headline: the verdict and an optional qualifier, such as "VALID, DATA
/// LOST".</param>
/// <param name="Look">The display style, which is <c>Good</c> only for an unqualified VALID.</param>
public sealed record RunStatus(string Word, Look Look)
{
    public static RunStatus Of(Summary summary)
    {
        var word = summary.Verdict.Headline();
        var look = LookOf(summary.Verdict);
        if (Qualifier(summary) is not { } qualifier)
        {
            return new RunStatus(word, look);
        }

        return new RunStatus($"{word}, {qualifier}", look == Look.Bad ? Look.Bad : Look.Open);
    }

    public static Look LookOf(VerdictKind verdict) =>
        verdict switch { VerdictKind.Valid => Look.Good, VerdictKind.Invalid => Look.Bad, _ => Look.Open };

    private static string? Qualifier(Summary summary)
    {
        var isInvalid = summary.Verdict == VerdictKind.Invalid;
        var stop = summary.Reactions?.FirstOrDefault(reaction => reaction.IsStop && reaction.IsUnfair == isInvalid);
        var lacksSuccess = SuccessRule.WhyNoProof(summary.Operations) is not null;
        var isPartlyJudged = Has(CauseKind.PartlyJudged) || Has(CauseKind.NodeLeftDown);
        return summary switch
        {
            { ExitCode: VerdictTable.MissedExitCode } => Miss(),
            { Verdict: not VerdictKind.Found } when stop is not null => stop.Verb.ToUpperInvariant(),
            { Verdict: VerdictKind.Valid, DeclaredLost: not null } => "DATA LOST",
            { Verdict: VerdictKind.Valid, Complete: false } => "NOT COMPLETE",
            { Verdict: VerdictKind.Valid or VerdictKind.Found } when lacksSuccess => "NO SUCCESS",
            { Verdict: VerdictKind.Valid or VerdictKind.Found } when Has(CauseKind.EndedEarly) => "ENDED EARLY",
            { Verdict: VerdictKind.Valid or VerdictKind.Found } when Has(CauseKind.NotShown) => "PARTLY JUDGED",
            { Verdict: VerdictKind.Valid } when isPartlyJudged => "PARTLY JUDGED",
            _ => null,
        };

        string Miss() => summary switch
        {
            _ when Has(CauseKind.ThresholdMissed) => "LIMIT MISSED",
            _ when Has(CauseKind.NoSinglePrimary) => "NO SINGLE PRIMARY",
            _ when Has(CauseKind.AppNotRecovered) => "NOT RECOVERED",
            _ when Has(CauseKind.WritesLost) => "WRITES LOST",
            _ => "LIMIT MISSED",
        };

        bool Has(CauseKind kind) => summary.Causes.Any(cause => cause.Kind == kind);
    }
}
