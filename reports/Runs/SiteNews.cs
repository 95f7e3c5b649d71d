namespace Testbed.Reports;

/// <summary>The headline's sentence about latency and traffic across sites.</summary>
internal static class SiteNews
{
    public static IEnumerable<News> Of(Findings findings)
    {
        if (findings.Question == RunQuestion.Sites)
        {
            yield return new News(NewsRank.Checked, NetworkText.Cost(findings));
        }
    }
}
