using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>The messages that a run's causes, limits and check give.</summary>
internal static class VerdictMessages
{
    /// <summary>Says why a run is INVALID, or proves nothing.</summary>
    public static IEnumerable<RunMessage> Deciding(RunAnalysis analysis)
    {
        Summary summary = analysis.Run.Summary;
        if (summary.Verdict.Counts())
        {
            return [];
        }

        MessageRank rank = summary.Verdict == VerdictKind.Invalid ? MessageRank.Violation : MessageRank.NotTested;
        IReadOnlyList<Cause> causes = VerdictTable.Deciding(summary.Causes);
        string? title = causes is [var first, ..] ? TitleOf(first.Kind) : null;
        IEnumerable<string> texts =
            causes is [{ Kind: CauseKind.PromiseBroken }, ..] && summary.CheckReason is { } broken ? [broken]
            : causes.Take(rank == MessageRank.Violation ? 1 : causes.Count).Select(cause => cause.Detail).Distinct();
        string? next = causes.Select(cause => cause.Remedy).OfType<string>().FirstOrDefault();
        if (summary.Check.Counterexample is not null && rank == MessageRank.Violation)
        {
            next ??= "read the counterexample below";
        }

        return texts.Select(text => new RunMessage(rank, text) { Title = title, Next = next });
    }

    /// <summary>Returns the causes that qualify a verdict without changing it.</summary>
    public static IEnumerable<RunMessage> Qualifying(RunAnalysis analysis)
    {
        Summary summary = analysis.Run.Summary;
        if (!summary.Verdict.Counts())
        {
            return MissedLimits(summary);
        }

        RunMessage[] harm =
        [
            .. Of(MessageRank.WrongAnswer, CauseKind.AllowedDataLoss),
            .. Of(MessageRank.WrongAnswer, CauseKind.AllowedStop).Take(1)
                .Select(stop => stop with { Text = "A node stopped: " + stop.Text }),
        ];

        // Data loss or a stopped node already explains why some guarantees could not be checked.
        return
        [
            .. harm, .. Of(MessageRank.NotTested, CauseKind.NotShown),
            .. harm.Length > 0 ? [] : Of(MessageRank.NotTested, CauseKind.PartlyJudged),
            .. Of(MessageRank.NotTested, CauseKind.EndedEarly), .. Of(MessageRank.NotTested, CauseKind.AllowedOutage),
            .. MissedLimits(summary),
        ];

        IEnumerable<RunMessage> Of(MessageRank rank, CauseKind kind) => summary.Causes
            .Where(cause => cause.Kind == kind && !RoleMessages.LeavesDown(analysis.Run, cause.Fault))
            .Select(cause => new RunMessage(rank, cause.Detail) { Title = TitleOf(kind) }).Distinct();
    }

    /// <summary>Gives the result of the check, as far as the messages about wrong answers do not.</summary>
    public static IEnumerable<RunMessage> OfCheck(RunAnalysis analysis)
    {
        Summary summary = analysis.Run.Summary;
        if (RunHeadline.FailedShare(analysis) is { } share)
        {
            yield return new RunMessage(MessageRank.Outage, share);
        }

        if (!summary.Verdict.Counts())
        {
            yield break;
        }

        // A test of failovers asks about lost writes, and consistency that a store does not promise is luck.
        bool isAsked = analysis.Question == RunQuestion.None;
        bool isPromised = summary.Promises.FirstOrDefault(each => each.Held == true)?.IsPromised != false;
        bool matters = isAsked || (isPromised && analysis.Question != RunQuestion.Failovers);
        if (summary.Verdict == VerdictKind.Valid && matters && summary.CheckReason is { } held)
        {
            yield return new RunMessage(isAsked ? MessageRank.Checked : MessageRank.Aftermath, held);
        }

        foreach (string text in Allowances(summary).Concat(Gaps(analysis)))
        {
            yield return new RunMessage(MessageRank.Aftermath, text);
        }
    }

    /// <summary>Says why anomalies do not make the run INVALID.</summary>
    private static IEnumerable<string> Allowances(Summary summary)
    {
        foreach (Cause cause in summary.Causes.Where(cause => cause.Kind == CauseKind.AllowedAnomaly))
        {
            yield return cause.Excuse is { } excuse ? "No promise was broken: " + excuse : cause.Detail;
            if (summary.Isolation is { } isolation && cause.Excuse is not null)
            {
                yield return IsolationText.Strongest(isolation);
            }
        }
    }

    /// <summary>Lists the operations that the check or the latencies do not cover.</summary>
    private static IEnumerable<string> Gaps(RunAnalysis analysis)
    {
        Summary summary = analysis.Run.Summary;
        bool areFailuresTold = analysis.Question != RunQuestion.None || RunHeadline.FailedShare(analysis) is not null;
        string?[] gaps =
        [
            summary.ScanReason, areFailuresTold ? null : SuccessRule.Failures(summary.Operations),
            PoolText.Limit(summary.PoolWait),
        ];
        return gaps.OfType<string>();
    }

    private static IEnumerable<RunMessage> MissedLimits(Summary summary) =>
        from limit in summary.Limits
        where limit.IsMet == false
        let title = $"The limit \"{limit.Limit}\" was missed"
        let why = summary.Causes.FirstOrDefault(
            cause => cause.Kind == CauseKind.ThresholdMissed && cause.Threshold == limit.Limit)?.Detail
        select new RunMessage(MessageRank.MissedLimit, why is null ? title : $"{title}: {why}");

    private static string? TitleOf(CauseKind kind) => kind switch
    {
        CauseKind.CorruptRead => "The store returned corrupt data",
        CauseKind.PromiseBroken => "The store broke a promise",
        CauseKind.Crashed or CauseKind.NodeEnded or CauseKind.AllowedStop => "A node crashed or stopped",
        CauseKind.RefusedToStart => "A node did not start again",
        CauseKind.PortTaken or CauseKind.ClusterDidNotStart => "The store did not become ready, so nothing was tested",
        CauseKind.RecordsNotLoaded or CauseKind.RecordsNotReadBack => "The records could not be loaded, so nothing was tested",
        CauseKind.OutOfMemory => "A node ran out of memory",
        CauseKind.NodeKilled or CauseKind.HarnessInterfered => "A node was lost through no fault of the store",
        CauseKind.ClientFailed or CauseKind.GeneratorFailed => "The client failed, so the run proves nothing",
        CauseKind.FaultHadNoEffect or CauseKind.FaultNotAsPlanned => "A fault did not go as planned, so the run proves nothing",
        CauseKind.LoadLate or CauseKind.ClientLimited => "The harness could not send the load in time",
        CauseKind.LoadShed => "The store did not keep up with the load",
        CauseKind.KeysUnanswered => "Some keys could not be read at the end, so they may be lost",
        CauseKind.NeverSucceeded or CauseKind.AllowedOutage => "A kind of operation never succeeded",
        CauseKind.AllowedDataLoss => "The cluster lost its data",
        CauseKind.StoreFull => "The store was nearly full, so the run stopped",
        CauseKind.NoFailover => "A failover did not complete",
        CauseKind.AppNotTested => "The application could not be tested",
        _ => null,
    };
}
