using Testbed.Results;

namespace Testbed.Reports;

/// <summary>The text that follows the verdict word on a terminal, on the page, in Markdown and in JUnit.</summary>
/// <param name="Answer">The worst news, and as much further news as fits into the first line.</param>
/// <param name="Facts">The other news, most important first.</param>
/// <param name="Next">The steps that the user should take.</param>
internal sealed record RunHeadline(string Answer, IReadOnlyList<string> Facts, IReadOnlyList<string> Next)
{
    /// <summary>Above this share of failed operations there is no p99, and the banner is no longer green.</summary>
    public const double NotableFailures = 0.01;

    /// <summary>The limit of the first line, including the verdict.</summary>
    public const int MaxWords = 25;

    private const int MaxSteps = 2;

    /// <summary>The sources of news. Sentences of the same rank keep the order of their sources.</summary>
    private static readonly Func<Findings, IEnumerable<News>>[] Sources =
    [
        AppNews.Alarms,
        VerdictNews.Deciding,
        AnswerNews.Of,
        FailoverNews.OfSeries,
        VerdictNews.Qualifying,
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
        VerdictNews.OfCheck,
        FailoverNews.OfDeletions,
    ];

    /// <summary>All news in one paragraph.</summary>
    public string Whole => string.Join(' ', Facts.Prepend(Closed(Answer)));

    public static RunHeadline Of(Findings findings)
    {
        List<News> news = [.. Sources.SelectMany(source => source(findings)).OrderBy(each => each.Rank)];
        int room = MaxWords - WordsIn(findings.Standing.Word);
        if (news is [{ IsContext: true } context, { Rank: > NewsRank.Faults and < NewsRank.Aftermath } effect, ..]
            && WordsIn(context.Text) + WordsIn(effect.Text) > room)
        {
            news.Reverse(0, 2);
        }

        string[] sentences =
            [.. news.Select(each => Sentence(NodeNames.InText(findings.Run, each.Text), findings.Run))];
        IEnumerable<string> steps = news.Select(each => each.Next).OfType<string>().Distinct().Take(MaxSteps);
        string[] next = [.. steps.Select(step => NodeNames.InText(findings.Run, step))];
        int count = 0;
        while (count < sentences.Length && sentences.Take(count + 1).Sum(WordsIn) <= room)
        {
            count++;
        }

        // Only a run that is VALID, and in which nothing happened, has no news at all.
        string answer = count > 0 ? string.Join(' ', sentences[..count])
            : Closed(news.FirstOrDefault()?.Title ?? TitleOf(news.FirstOrDefault()?.Rank));
        return new RunHeadline(answer, sentences[count..], next);
    }

    public static int WordsIn(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Length;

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

    private static string TitleOf(NewsRank? rank) => rank switch
    {
        NewsRank.Alarm => "The store needs your attention",
        NewsRank.Violation or NewsRank.WrongAnswer => "The store lost data or gave wrong answers",
        NewsRank.NotTested => "The run did not test all that it should have",
        NewsRank.MissedLimit => "A limit was missed",
        NewsRank.LongerOutage or NewsRank.Outage or NewsRank.Stall => "The store did not serve all requests in time",
        null => "No anomaly was found",
        _ => "The result is as follows",
    };

    /// <summary>Capitalizes a clause unless it begins with a name, and gives it a full stop.</summary>
    private static string Sentence(string text, RunData run)
    {
        string first = new([.. text.TakeWhile(letter => letter is not (' ' or ',' or ';'))]);
        bool isName = !first.All(char.IsLetter) || run.Manifest.SystemFacts.Title == first
            || run.Manifest.Containers?.Any(each => each.Service == first) == true
            || run.Summary.Neighbours?.Any(each => each.Service == first) == true;
        return Closed(isName ? text : ChartNames.Sentence(text));
    }

    private static string Closed(string text) => text.TrimEnd('"').EndsWith('.') ? text : text + ".";
}
