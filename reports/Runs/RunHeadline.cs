using Testbed.Reports.Charts;
using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>The text that follows the verdict word on a terminal, on the page, in Markdown and in JUnit.</summary>
/// <param name="Answer">The most important message, and as many further ones as fit into the first line.</param>
/// <param name="Facts">The other messages, most important first.</param>
/// <param name="Next">The steps that the user should take.</param>
internal sealed record RunHeadline(string Answer, IReadOnlyList<string> Facts, IReadOnlyList<string> Next)
{
    /// <summary>Above this share of failed operations there is no p99, and the banner is no longer green.</summary>
    public const double NotableFailures = 0.01;

    /// <summary>The limit of the first line, including the verdict.</summary>
    public const int MaxWords = 25;

    private const int MaxSteps = 2;

    /// <summary>The sources of messages. Sentences of the same rank keep the order of their sources.</summary>
    private static readonly Func<RunAnalysis, IEnumerable<RunMessage>>[] Sources =
    [
        AppMessages.Alarms,
        VerdictMessages.Deciding,
        AnswerMessages.Of,
        FailoverMessages.OfSeries,
        VerdictMessages.Qualifying,
        OverloadMessages.Of,
        OverloadMessages.Shedding,
        SiteMessages.Of,
        FaultMessages.Injected,
        OutageMessages.Of,
        ConnectionMessages.Of,
        FaultMessages.Cost,
        StopMessages.Of,
        AppMessages.Of,
        FailoverMessages.OfKills,
        RoleMessages.Of,
        ContainerMessages.Effects,
        VerdictMessages.OfCheck,
        FailoverMessages.OfDeletions,
    ];

    /// <summary>All messages in one paragraph.</summary>
    public string Whole => string.Join(' ', Facts.Prepend(Closed(Answer)));

    public static RunHeadline Of(RunAnalysis analysis)
    {
        List<RunMessage> messages = [.. Sources.SelectMany(source => source(analysis)).OrderBy(each => each.Rank)];
        int room = MaxWords - WordsIn(analysis.Status.Word);
        if (messages
            is [{ IsContext: true } context, { Rank: > MessageRank.Faults and < MessageRank.Aftermath } effect, ..]
            && WordsIn(context.Text) + WordsIn(effect.Text) > room)
        {
            messages.Reverse(0, 2);
        }

        string[] sentences =
            [.. messages.Select(each => Sentence(NodeNames.InText(analysis.Run, each.Text), analysis.Run))];
        IEnumerable<string> steps = messages.Select(each => each.Next).OfType<string>().Distinct().Take(MaxSteps);
        string[] next = [.. steps.Select(step => NodeNames.InText(analysis.Run, step))];
        int count = 0;
        while (count < sentences.Length && sentences.Take(count + 1).Sum(WordsIn) <= room)
        {
            count++;
        }

        // Only a run that is VALID, and in which nothing happened, has no message at all.
        string answer = count > 0 ? string.Join(' ', sentences[..count])
            : Closed(messages.FirstOrDefault()?.Title ?? TitleOf(messages.FirstOrDefault()?.Rank));
        return new RunHeadline(answer, sentences[count..], next);
    }

    public static int WordsIn(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Length;

    /// <summary>
    /// Returns text such as "46 % of the operations did not succeed". Returns null if few failed, and if the user chose
    /// the share with the pauses between failovers or the length of an overload.
    /// </summary>
    public static string? FailedShare(RunAnalysis analysis)
    {
        bool isChosen = analysis.Series is not null || new StageSteps(analysis.Run.Summary).IsOverloadedWithoutFault;
        return !isChosen && analysis.Attempted - analysis.Good > NotableFailures * analysis.Attempted
            ? $"{SuccessRule.FailedPercent(analysis.Good, analysis.Attempted)} of the operations did not succeed" : null;
    }

    private static string TitleOf(MessageRank? rank) => rank switch
    {
        MessageRank.Alarm => "The store needs your attention",
        MessageRank.Violation or MessageRank.WrongAnswer => "The store lost data or gave wrong answers",
        MessageRank.NotTested => "The run did not test all that it should have",
        MessageRank.MissedLimit => "A limit was missed",
        MessageRank.LongerOutage or MessageRank.Outage or MessageRank.Stall => "The store did not serve all requests in time",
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
