namespace Testbed.Results;

public enum Look
{
    /// <summary>Neither: the run decides nothing, or something beside its answers went wrong.</summary>
    Open = 0,

    /// <summary>All that was asked of the run holds.</summary>
    Good = 1,

    Bad = 2,
}

/// <summary>
/// How a run stands: good, or the first reason why it is not. First line, banner, tiles and lists all show
/// this one, so that they agree with each other and with the exit code.
/// </summary>
/// <param name="Word">In capitals, for a headline: VALID, or VALID with what spoils it, INVALID, VOID, ...
/// </param>
/// <param name="Look">Good only where the run is.</param>
public sealed record Standing(string Word, Look Look)
{
    /// <summary>The standing of a run, also of one whose summary was written by an earlier release.</summary>
    public static Standing Of(Summary summary)
    {
        var word = summary.Verdict.Headline();
        var look = LookOf(summary.Verdict);
        if (Qualifier(summary) is not { } qualifier)
        {
            return new Standing(word, look);
        }

        return new Standing($"{word}, {qualifier}", look == Look.Bad ? Look.Bad : Look.Open);
    }

    public static Look LookOf(VerdictKind verdict) =>
        verdict switch { VerdictKind.Valid => Look.Good, VerdictKind.Invalid => Look.Bad, _ => Look.Open };

    private static string? Qualifier(Summary summary)
    {
        var isInvalid = summary.Verdict == VerdictKind.Invalid;
        var stop = summary.Reactions?.FirstOrDefault(reaction => reaction.IsStop && reaction.IsUnfair == isInvalid);
        var lacksSuccess = SuccessRule.WhyNoProof(summary.Operations) is not null;
        var isPartlyJudged = summary.Causes.Any(cause => cause.Kind == CauseKind.PartlyJudged);
        var hasEndedEarly = summary.Causes.Any(cause => cause.Kind == CauseKind.EndedEarly);
        return summary switch
        {
            { ExitCode: VerdictTable.MissedExitCode } => "LIMIT MISSED",
            { Verdict: not VerdictKind.Found } when stop is not null => stop.Verb.ToUpperInvariant(),
            { Verdict: VerdictKind.Valid, DeclaredLost: not null } => "DATA LOST",
            { Verdict: VerdictKind.Valid, Complete: false } => "NOT COMPLETE",
            { Verdict: VerdictKind.Valid or VerdictKind.Found } when lacksSuccess => "NO SUCCESS",
            { Verdict: VerdictKind.Valid or VerdictKind.Found } when hasEndedEarly => "ENDED EARLY",
            { Verdict: VerdictKind.Valid } when isPartlyJudged => "PARTLY JUDGED",
            _ => null,
        };
    }
}
