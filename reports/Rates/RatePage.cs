using Testbed.Results;

namespace Testbed.Reports;

/// <summary>The page of a search for a rate.</summary>
internal static class RatePage
{
    /// <summary>Renders the page.</summary>
    public static string Render(RateFindings search, Figure figure)
    {
        Manifest m = search.Manifest;
        string title = $"{ChartNames.SystemAndSize(m)}, {WorkloadTitle.Of(m)}: the highest rate";
        HtmlText html = PageStyle.Start(title);
        html.Title(title, figure.Subtitle).Said(figure.Title);
        Look? look = search.Ended is not null ? Look.Open : search.Met is null ? Look.Bad : Look.Good;
        html.Raw($"<div class=\"{PageStyle.ClassOf(look)}\">")
            .Element("b", search.Met is double met ? Units.Rate(met) : "NOT FOUND")
            .Element("p", figure.Title).Raw("</div>\n").Chart(figure);
        IReadOnlyList<string[]> rows = RateText.Table(search).Rows;
        html.Element("h2", "Runs").JudgedTable(rows[0], rows.Skip(1), 1, rows[0].Length - 1);
        Provenance.FoldedList(html, "How to read this page",
        [
            "Every dot is a run on a fresh cluster, whose whole history was checked; one whose load could not be "
                + "offered in full has none. Where a rate was tried more than once, the line goes through the middle one.",
            "Latency counts from the intended start of an operation and covers all that were offered: one without an "
                + "answer takes for ever.",
            "Two runs kept the limits at the rate that was found, or above it. Other work on the machine makes "
                + "runs worse, never better; so a search is done when a rate 9 % higher is unlikely. Misses "
                + "below the rate that was found show how often that happened here: leave room for it.",
            "Run it again: " + search.Again,
        ]);
        Provenance.Run(html, new RunData { Manifest = m, Summary = search.Runs[0].Summary },
            "Provenance of the first run");
        return PageStyle.End(html);
    }
}
