using Testbed.Judging;
using Testbed.Reports.Documents;
using Testbed.Reports.Runs;
using Testbed.Results;

namespace Testbed.Reports.Comparisons;

/// <summary>
/// Builds the report on any comparison: its answer, its figure of ratios, its table, and the details.
/// </summary>
internal static class ComparisonDocument
{
    /// <summary>
    /// With more cells, the figure of ratios would not fit a screen, and the charts by axis say more.
    /// </summary>
    private const int MaxRatioCells = 6;

    /// <summary>Counters for the ECC client's extra work outside the fast path, which predictions exclude.</summary>
    private static readonly (string Key, string Label)[] Efforts =
    [
        ("hedges", "hedges"), ("width_steps", "width steps"), ("retags", "retags"),
        ("restarts", "read restarts"), ("resends", "resends"),
    ];

    /// <param name="isShort">True for the version that a terminal shows without <c>--verbose</c>.</param>
    public static Document Of(ComparisonModel model, bool isShort = false)
    {
        Contrast[] contrasts = Contrast.Of(model);
        string conditions = Conditions.Of(model);
        (string Word, Look? Look)? spoiled =
            ComparisonText.Spoiled(model.Pairs, model.AllRuns.Select(run => run.Analysis));
        (string word, Look? look) = spoiled ?? Banner(model);
        Block[] opening =
        [
            new Paragraphs([conditions]) { In = Media.Brief },
            new Paragraphs([.. NetworkText.OfRuns(ComparisonNotes.Summaries(model))], ParagraphStyle.Notes),
            .. model.OnlyPair is { } pair && FailoverSummary.Of(pair) is { } failover ? [failover.Facts] : (Block[])[],
        ];
        return new Document(ComparisonText.Title(model), ComparisonAnswer.Of(model, contrasts.FirstOrDefault()))
        {
            Subtitle = conditions, Word = word, Look = look, NeedsWord = spoiled is not null,
            Remarks =
            [
                .. contrasts.Skip(1).Select(each => $"{each.Candidate} against {each.Baseline}: {ComparisonAnswer.Of(each)}"),
                .. ComparisonNotes.Warnings(model),
            ],
            Blocks = [.. opening, .. isShort ? Short(model) : Whole(model, contrasts, conditions)],
        };
    }

    /// <summary>Returns the part of a page that follows the verdicts.</summary>
    public static IEnumerable<Block> Details(ComparisonModel model)
    {
        RunAnalysis[] runs = [.. model.AllRuns.Select(run => run.Analysis)];
        return
        [
            .. CellFigures.Of(model).Concat(SweepCharts.All(model)).Select(chart => new ChartBlock(chart)),
            Section.Appendix("Where the predictions come from",
                new Paragraphs(model.Plan.HasSizes ? [.. PredictionText.Lines(model)] : [], ParagraphStyle.Bullets)),
            Section.Appendix("Client retries and other extra work", Effort(model)),
            Provenance.NotTested(runs),
            Provenance.Runs(model.AllRuns.Select(run => (model.Plan.NameOf(run.Cell, run.Side), run.Analysis)))
                with { FoldedIn = Media.Page },
            Provenance.HowToRead([.. ComparisonNotes.HowToRead(model), .. Provenance.Terms(runs)]),
            .. from run in model.AllRuns.Where(run => run.IsMain).DistinctBy(run => run.Side)
               select Provenance.Of(run.Run.Manifest, "Provenance of the first run of " + model.Plan.NameOf(run.Cell, run.Side)),
        ];
    }

    /// <summary>A completed comparison is neither good nor bad, so its banner is neutral and has no word.</summary>
    private static (string Word, Look? Look) Banner(ComparisonModel model)
    {
        FailState[] rules = [.. model.Pairs.SelectMany(pair => pair.Fails).Select(rule => rule.State)];
        bool isOpen = model.Pairs.SelectMany(pair => pair.Outcomes).All(o => o.Verdict == MetricVerdict.Inconclusive);
        return model.Plan.Sides.Count == 1 ? ("MEASURED", null)
            : rules.Contains(FailState.Failed) ? ("FAILED", Look.Bad)
            : rules.Contains(FailState.Open) || isOpen ? ("INCONCLUSIVE", Look.Open)
            : ("", null);
    }

    private static Block[] Short(ComparisonModel model)
    {
        ILookup<bool, SweepMetric> isVague = KeyRows.OfTable(model).ToLookup(row => IsVague(model, row));
        string[] vague = isVague[true].Any() ? ["undecided: " + string.Join("; ", isVague[true].Select(row => row.Label))] : [];
        return
        [
            ComparisonTable.OfRuns(model),
            LoadPoints(model, ofStages: false),
            ComparisonTable.Of(model, isVague[false]),
            new Paragraphs([.. vague, .. ComparisonNotes.OfTable(model), "See the page or --verbose for more."]),
        ];
    }

    private static Block[] Whole(ComparisonModel model, Contrast[] contrasts, string conditions)
    {
        bool isOnePair = model.Plan.IsOnePair;
        SweepMetric[] all = [.. model.Metrics.Where(row => !row.Metric.IsMixture)];
        string name = isOnePair ? "compare-ratios" : "sweep-ratios";
        return
        [
            new Paragraphs(all.Length > 0 ? [] : ["no metric has a value in both runs of a pair"]),
            .. LoadFigure.Of(model) is { } curves ? [new ChartBlock(curves.Draw())] : (Block[])[],
            .. from each in model.Cells.Count() <= MaxRatioCells ? contrasts.Index() : []
               let chart = RatioChart.Of(each.Item, each.Index == 0 ? name : $"{name}-{each.Index + 1}", conditions)
               select new ChartBlock(chart) { HasTitle = contrasts.Length > 1 },
            ComparisonTable.OfRuns(model),
            LoadPoints(model, ofStages: false),

            // The figure of a single pair has its numbers, and its text has space for all metrics.
            isOnePair ? ComparisonTable.Of(model, all, hasStatistics: true) with { In = Media.Brief }
                : ComparisonTable.Of(model, KeyRows.OfTable(model)),
            new Paragraphs([.. ComparisonNotes.OfTable(model)], ParagraphStyle.Notes),
            new Section("What the failures cost", States(model)),
            LoadPoints(model, ofStages: true) with { FoldedIn = Media.Page },
            new Section(
                $"All {all.Length} metrics, and the method",
                ComparisonTable.Of(model, all, hasStatistics: true) with { In = Media.Page },
                new Paragraphs([.. ComparisonNotes.Method(model)], ParagraphStyle.Notes)) { FoldedIn = Media.Page },
            new Section("Each pair, with its charts", Links(model)) { In = Media.Page },
            .. Details(model),
        ];
    }

    /// <summary>
    /// Returns true if a row of a single pair is inconclusive with a wide interval, and so would mislead.
    /// </summary>
    private static bool IsVague(ComparisonModel model, SweepMetric row) =>
        row.Metric is { IsOfStages: false } and not { IsStall: true, KillsLeader: not false }
        && model.OnlyPair?.Find(row.Key) is { Verdict: MetricVerdict.Inconclusive, Ratio: not null } outcome
        && outcome.Pairs >= PairedComparison.MinPairs && outcome.HalfWidth > Math.Log(1 + Metrics.TailPrecision);

    /// <summary>The points of whole runs are a sweep's main result. Those of stages are too many for that.</summary>
    private static Section LoadPoints(ComparisonModel model, bool ofStages) => new(
        "Points of the curves", LoadFigure.Of(model) is { } curves && curves.IsOfStages == ofStages ? [curves.PointTable()] : []);

    private static Block[] States(ComparisonModel model)
    {
        const string Meaning = "All stores lose their nodes for the same time, under the load of the table. Nodes count as down "
            + "from 1.5 s after the kills, and as rebuilding from their restart until they have caught up. Stored bytes are "
            + "those of the running nodes at the end of each state.";
        string?[] notes = [Meaning, LoadText.GainsWhileDown(model)];
        return KeyRows.OfStates(model).Any()
            ? [ComparisonTable.OfStates(model), new Paragraphs([.. notes.OfType<string>()], ParagraphStyle.Notes)] : [];
    }

    private static LinkList Links(ComparisonModel model) => new(
    [
        .. from link in ComparisonFiles.Subdirectories(model)
           let name = model.Plan.NameOf(link.Point.Cell, link.Point.Side)
           select ($"{name} against {link.Point.Pair!.BaselineLabel}", link.Name + "/index.html"),
    ]);

    private static Table Effort(ComparisonModel model) =>
        Table.Of(model.AllRuns.Where(r => Efforts.Any(e => r.Run.Summary.ClientCounters.ContainsKey(e.Key))))
            .Text("run", r => r.Run.Manifest.RunId).Text("side", r => model.Plan.NameOf(r.Cell, r.Side))
            .Number("operations", r => Units.Count(r.Run.Summary.Check.Operations))
            .Each(Efforts, (table, effort) => table.Number(effort.Label,
                r => r.Run.Summary.ClientCounters.TryGetValue(effort.Key, out long count) ? Units.Count(count) : ""));
}
