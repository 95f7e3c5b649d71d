namespace Testbed.Reports.Runs;

/// <summary>The headline's sentence about latency and traffic across sites.</summary>
internal static class SiteMessages
{
    public static IEnumerable<RunMessage> Of(RunAnalysis analysis)
    {
        if (analysis.Question == RunQuestion.Sites)
        {
            yield return new RunMessage(MessageRank.Checked, NetworkText.Cost(analysis));
        }
    }
}
