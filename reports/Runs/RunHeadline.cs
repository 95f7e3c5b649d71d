using Testbed.Results;

namespace Testbed.Reports;

/// <summary>The importance of a sentence of the headline, highest first.</summary>
internal enum NewsRank
{
    /// <summary>A split brain, or a store that the user must repair. It precedes the reason for any verdict.</summary>
    Alarm,
    WrongAnswer,
    NotTested,
    MissedLimit,

    /// <summary>The faults that were injected, and that no operation failed.</summary>
    Faults,
    Outage,
    Stall,

    /// <summary>Good news despite an outage, such as the name of a successor.</summary>
    Aftermath,
}

/// <summary>One sentence of the headline, without its full stop.</summary>
internal sealed record News(NewsRank Rank, string Text)
{
    /// <summary>True if the reason for the verdict says this too.</summary>
    public bool IsInReason { get; init; }
}

/// <summary>The text that follows the verdict word on a terminal, on the page, in Markdown and in JUnit.</summary>
/// <param name="Answer">The run's news, most important first.</param>
/// <param name="Reason">A sentence with the reason for the verdict, or null if the answer contains the reason.</param>
internal sealed record RunHeadline(string Answer, string? Reason)
{
    /// <summary>Above this share of failed operations there is no p99, and the banner is no longer green.</summary>
    public const double NotableFailures = 0.01;

    /// <summary>About three lines of the page's largest text.</summary>
    private const int MaxLeadChars = 220;

    /// <summary>The sources of news. Sentences of the same rank keep the order of their sources.</summary>
    private static readonly Func<Findings, IEnumerable<News>>[] Sources =
    [
        AppNews.Alarms,
        FailoverNews.OfSeries,
        AnswerNews.Of,
        Causes,
        MissedLimits,
        OverloadNews.Of,
        OverloadNews.Shedding,
        SiteNews.Of,
        FaultNews.Injected,
        OutageNews.Of,
        ConnectionNews.Of,
        FaultNews.Cost,
        StopNews.Of,
        AppNews.Of,
        FailoverNews.OfKills,
        RoleNews.Of,
        ContainerNews.Effects,
        Failures,
        FailoverNews.OfDeletions,
    ];

    /// <summary>
    /// The first sentences of <see cref="Answer"/>, up to those that answer the run's question. Empty if it has none.
    /// </summary>
    public string Lead { get; private init; } = "";

    public static RunHeadline Of(Findings findings)
    {
        Summary summary = findings.Run.Summary;
        string reason = summary.VerdictReason;
        List<News> news = [.. Sources.SelectMany(source => source(findings)).OrderBy(each => each.Rank)];
        List<News> further = news.FindAll(each => !each.IsInReason);
        if (!summary.Verdict.Counts())
        {
            // Only alarms and wrong answers are more important than the reason why a run proves nothing.
            bool areWrongAnswersFirst = summary.Verdict != VerdictKind.Invalid
                && news is [{ Rank: NewsRank.WrongAnswer }, ..];
            if (!areWrongAnswersFirst && news is not [{ Rank: NewsRank.Alarm }, ..])
            {
                return Leading(reason, further, findings);
            }

            News verdict = new(NewsRank.NotTested, $"The run is {summary.Verdict.Headline()}: {reason}");
            IEnumerable<News> first = (summary.Verdict == VerdictKind.Invalid ? further : news)
                .Where(each => each.Rank <= NewsRank.WrongAnswer);
            IEnumerable<News> all = first.Append(verdict).Union(further);
            return From([.. all], null, findings);
        }

        if (further.TrueForAll(each => each.Rank >= NewsRank.Stall) && !Answers(findings).Any())
        {
            return Leading(reason, further, findings);
        }

        bool isDespiteOutage = summary.ExitCode == 0 && news.Exists(each => each.Rank == NewsRank.Outage)
            && summary.App is not { IsStuck: true };
        string lead = isDespiteOutage ? "The verdict judges the answers, not the downtime" : "The reason for the verdict";
        string rest = WithoutNews(reason, news, findings);
        return From(news, rest.Length == 0 ? null : $"{lead}: {rest}", findings);
    }

    /// <summary>
    /// Returns text such as "46 % of the operations did not succeed". Returns null if few failed, and if the user chose
    /// the share with the pauses between failovers or the length of an overload.
    /// </summary>
    public static string? FailedShare(Findings findings)
    {
        bool isChosen = findings.Series is not null || new StageSteps(findings.Run.Summary).IsOverloadedWithoutFault;
        return !isChosen && findings.Attempted - findings.Good > NotableFailures * findings.Attempted
            ? $"{SuccessRule.FailedPercent(findings.Good, findings.Attempted)} of the operations did not succeed" : null;
    }

    /// <summary>Removes the clauses that the news has already given from the reason for a verdict.</summary>
    private static string WithoutNews(string reason, List<News> news, Findings findings)
    {
        Summary summary = findings.Run.Summary;
        List<string> clauses = [.. reason.Split("; ")];

        // The detail of an allowed anomaly begins with the count of lost writes or stale reads.
        bool isCounted = summary is { Isolation: null, Causes: [{ Kind: CauseKind.AllowedAnomaly }, ..] }
            && (findings.LostWrites > 0 ? summary.Check.LostWrites : summary.Check.StaleReads) > 0
            && news.Exists(each => each.Rank == NewsRank.WrongAnswer);
        if (isCounted && clauses.Count > 1)
        {
            clauses.RemoveAt(0);
        }

        if (FailedShare(findings) is not null)
        {
            clauses.Remove(SuccessRule.Failures(summary.Operations) ?? "");
        }

        clauses.RemoveAll(clause =>
            news.Exists(each => each.Text.Contains(clause, StringComparison.OrdinalIgnoreCase)));
        return string.Join("; ", clauses);
    }

    private static RunHeadline Leading(string reason, List<News> further, Findings findings) =>
        further.Count == 0 ? new(reason, null)
            : From([new News(NewsRank.NotTested, reason), .. further], null, findings);

    private static RunHeadline From(List<News> news, string? reason, Findings findings)
    {
        string[] sentences = [.. news.Select(each => each.Text)];
        if (findings.Question == RunQuestion.None)
        {
            return new RunHeadline(Join(sentences), reason);
        }

        HashSet<News> answers = [.. Answers(findings)];
        answers.UnionWith(ConnectionNews.Of(findings));
        int last = news.FindLastIndex(each => each.Rank == NewsRank.Alarm || answers.Contains(each));
        int count = Math.Max(1, last + 1);
        while (count > 1 && Join(sentences[..count]).Length > MaxLeadChars)
        {
            count--;
        }

        return new RunHeadline(Join(sentences), reason) { Lead = Join(sentences[..count]) };
    }

    /// <summary>Returns the sentences that answer the run's question.</summary>
    private static IEnumerable<News> Answers(Findings findings) => findings.Question switch
    {
        RunQuestion.Failovers => FailoverNews.OfSeries(findings).Concat(AnswerNews.Of(findings))
            .Concat(AppNews.Of(findings).Where(each => each.Rank != NewsRank.Aftermath)),
        RunQuestion.Capacity or RunQuestion.Recovery => OverloadNews.Of(findings),
        RunQuestion.Sites => SiteNews.Of(findings),
        RunQuestion.Faults => FaultNews.Injected(findings).Concat(FaultNews.Cost(findings))
            .Concat(OutageNews.Of(findings).Where(each => each.Rank != NewsRank.Aftermath)),
        _ => [],
    };

    private static string Join(IEnumerable<string> sentences) =>
        string.Join(' ', sentences.Select(sentence => sentence.TrimEnd('"').EndsWith('.') ? sentence : sentence + "."));

    /// <summary>Returns the causes that qualify a verdict without changing it.</summary>
    private static IEnumerable<News> Causes(Findings findings)
    {
        IEnumerable<string> Details(CauseKind kind) =>
            findings.Run.Summary.Causes.Where(cause => cause.Kind == kind).Select(cause => cause.Detail).Distinct();

        if (!findings.Run.Summary.Verdict.Counts())
        {
            return [];
        }

        // The detail of a stop begins with a node's name, which must not be capitalized.
        string[] harm =
        [
            .. Details(CauseKind.AllowedDataLoss).Select(ChartNames.Sentence),
            .. Details(CauseKind.AllowedStop).Take(1).Select(stop => "A node stopped: " + stop),
        ];

        // Data loss or a stopped node already explains why some guarantees could not be checked.
        IEnumerable<string> gaps = (harm.Length > 0 ? [] : Details(CauseKind.PartlyJudged))
            .Concat(Details(CauseKind.EndedEarly)).Concat(Details(CauseKind.AllowedOutage));

        // The reason of a FOUND run lists only the anomalies.
        bool isValid = findings.Run.Summary.Verdict == VerdictKind.Valid;
        return
        [
            .. harm.Select(text => new News(NewsRank.WrongAnswer, text) { IsInReason = isValid }),
            .. gaps.Select(text => new News(NewsRank.NotTested, ChartNames.Sentence(text)) { IsInReason = isValid }),
        ];
    }

    private static IEnumerable<News> MissedLimits(Findings findings)
    {
        string[] missed =
            [.. findings.Run.Summary.Limits.Where(each => each.IsMet == false).Select(each => $"\"{each.Limit}\"")];
        if (missed.Length > 0)
        {
            string names = string.Join(" and ", missed);
            string text = missed.Length == 1 ? $"The limit {names} was missed" : $"The limits {names} were missed";
            yield return new News(NewsRank.MissedLimit, text) { IsInReason = true };
        }
    }

    private static IEnumerable<News> Failures(Findings findings)
    {
        if (FailedShare(findings) is { } share)
        {
            yield return new News(NewsRank.Outage, share) { IsInReason = true };
        }
    }
}
