using Testbed.Reports.Charts;
using Testbed.Reports.Documents;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Runs;

internal static class RunDocument
{
    /// <summary>Limits the number of faults and rebuilds described. The result files list all of them.</summary>
    private const int MaxSentences = 6;
    private const int MaxFaultRows = 100;

    public static Document Of(RunData run, bool withCharts = true)
    {
        RunAnalysis analysis = new(run);
        Manifest m = run.Manifest;
        Summary summary = run.Summary;

        // Without successful operations, every promise holds trivially.
        bool isProof = summary.Causes.All(cause => cause.Kind != CauseKind.NeverSucceeded);
        Section promises = PromiseBlocks.Promises(
            [.. summary.Promises.Where(each => isProof || each.Held != true)
                .Select(each => LossText.Qualified(each, analysis))]);
        bool arePromisesNotable =
            summary.Promises.Any(each => each is { Held: false } or { IsPromised: true, Held: null });
        string?[] subtitle = [RunWords.Version(m), RunWords.Conditions(m), $"seed {m.Seed}", m.StartedUtc];
        RunHeadline headline = RunHeadline.Of(analysis);
        string?[] remarks = [analysis.Shortened, .. NoiseText.Cautions(summary), .. SharedCpuText.OfRun(analysis)];
        Block[] charts = Draw(DetailCharts);
        Block counterexample = Counterexample(run);
        Block reactions = Reactions(summary.Reactions ?? []);
        Block notablePromises = promises with { In = arePromisesNotable ? Media.All : Media.Brief };
        Block tiles = RunTiles.Of(analysis);
        bool hasQuestion = analysis.Question != RunQuestion.None;
        Block[] answer = hasQuestion ? [tiles, .. Draw(AnswerCharts)] : [];
        Block[] figures =
        [
            new Section("Thresholds", Limits(summary)),
            tiles with { In = hasQuestion ? Media.None : Media.Page },
            new Paragraphs(SummaryTerms.Counts(analysis), ParagraphStyle.Notes) { In = Media.Page },
        ];

        // After an outage, the reader wants its length and its losses first, and then the timeline.
        int timelines = analysis.Question == RunQuestion.Faults ? 0 : 1;
        Block[] first = analysis.Outages.Count == 0
            ? [counterexample, reactions, Setting(analysis), notablePromises, .. figures, .. charts]
            :
            [
                Setting(analysis), OutageBlocks.Of(analysis, MaxSentences), reactions, .. figures,
                .. charts.Take(timelines), counterexample, notablePromises, .. charts.Skip(timelines),
            ];
        return new Document($"{RunWords.Store(m)}, {RunWords.Workload(m)}", headline.Answer)
        {
            Subtitle = string.Join(" · ", subtitle.OfType<string>()),
            Word = analysis.Status.Word, Look = analysis.Status.Look, NeedsWord = true,
            IsAnswerLarge = true, Facts = headline.Facts, Next = headline.Next,
            HasReservation = analysis.Status.Look == Look.Good && HasReservation(analysis),
            Remarks = [.. remarks.OfType<string>()],
            Blocks =
            [
                .. answer,
                FailoverBlocks.Of(analysis, MaxFaultRows),
                StageBlocks.Of(analysis) with { In = Media.Page },
                .. first,
                StageBlocks.Of(analysis) with { In = Media.Brief },
                OperationBlocks.Of(analysis),
                PromiseBlocks.Staleness(summary.Staleness),
                new Section("Cache", new LabelledList(Cache(run, MaxSentences))),
                Faults(analysis),
                promises with { In = arePromisesNotable ? Media.None : Media.Page },
                new Section("Correctness and cost", Correctness(analysis)),
                Nodes(analysis, summary, m.SystemFacts),
                new Section("Notes", new LabelledList(new Labelled("note", [.. Notes(run)]))),
                new LabelledList(
                    SummaryTerms.Of(analysis),
                    ReportPath(run),
                    new Labelled(
                        "data", run.DirectoryPath.Length > 0 ? [run.DirectoryPath + Path.DirectorySeparatorChar] : []),
                    Provenance.Again(AgainCommand.Of(m))) { In = Media.Text },
                new Section($"Run {m.RunId}", new LabelledList(Provenance.Again(AgainCommand.Of(m))))
                {
                    In = Media.Markdown, FoldedIn = Media.Markdown,
                },
                Provenance.NotTested([analysis]),
                Provenance.HowToRead([Provenance.Clock(analysis.Clock), .. Provenance.Terms([analysis])]),
                Provenance.Of(m, "Provenance"),
            ],
        };

        Block[] Draw(Func<RunAnalysis, IReadOnlyList<Chart>> build) => !withCharts ? []
            : [.. build(analysis).Select(chart => new ChartBlock(chart) { HasTitle = !chart.OmitsTitleOnPage })];
    }

    public static IReadOnlyList<Chart> Charts(RunAnalysis analysis) =>
        [.. AnswerCharts(analysis), .. DetailCharts(analysis)];

    private static bool HasReservation(RunAnalysis analysis) => RunHeadline.FailedShare(analysis) is not null
        || RoleMessages.IsAlarming(analysis.Run.Summary)
        || StageFigures.RecoveryMicros(analysis) is double.PositiveInfinity;

    /// <summary>Returns the charts that answer the run's question, and therefore open the page.</summary>
    private static IReadOnlyList<Chart> AnswerCharts(RunAnalysis analysis) => analysis.Question switch
    {
        RunQuestion.Failovers => [.. FailoverChart.Build(analysis)],
        RunQuestion.Capacity => [.. StageCharts.Ramp(analysis), .. RecoveryChart.Build(analysis)],
        RunQuestion.Recovery => [.. RecoveryChart.Build(analysis)],
        RunQuestion.Sites => [SiteChart.Build(analysis)],
        RunQuestion.Faults => [TimelineChart.Build(analysis) with { OmitsTitleOnPage = true }],
        _ => [],
    };

    private static IReadOnlyList<Chart> DetailCharts(RunAnalysis analysis) =>
    [
        .. analysis.Question == RunQuestion.Faults ? Array.Empty<Chart>() : [TimelineChart.Build(analysis)],
        .. analysis.Question is RunQuestion.None or RunQuestion.Faults ? StageCharts.Ramp(analysis) : [],
        .. AnomalyCharts.Staleness(analysis), LatencySpectrumChart.Build(analysis),
        .. BytesChart.Build(analysis),
        .. analysis.Run.Manifest.Nodes == 0 ? Array.Empty<Chart>() : [ResourcesChart.Build(analysis)],
    ];

    internal static Section Counterexample(RunData run) => run.Summary.Isolation is { } isolation
        ? AnomalyBlocks.Of(isolation)
        : new Section(
            "Counterexample", new Listing("counterexample", run.Summary.Check.Counterexample ?? ""),
            new LinkList(Has(run, "checks/timeline.html")
                ? [("Counterexamples as timelines", "../checks/timeline.html")] : []));

    internal static Paragraphs Setting(RunAnalysis analysis, bool explains = true)
    {
        Manifest manifest = analysis.Run.Manifest;
        string labels = string.Concat(manifest.Labels.Select(label => "; label " + label));
        string setting = RunWords.Setting(manifest, explains) + labels;
        return new Paragraphs([setting, Rate(analysis)]) { In = Media.Brief };
    }

    internal static Labelled Cache(RunData run, int max) => new("cache", run.Summary.Cache is not { } cache ? [] :
    [
        CacheText.Total(cache),
        .. Few(cache.Recoveries, recovery => CacheText.Recovery(recovery, run.Faults), "summary.json", max),
    ]);

    internal static Labelled ReportPath(RunData run) =>
        new("report", Has(run, "report/index.html") ? [In(run, "report/index.html")] : []);

    private static string In(RunData run, string file) => Path.Combine([run.DirectoryPath, .. file.Split('/')]);

    private static bool Has(RunData run, string file) => run.DirectoryPath.Length > 0 && File.Exists(In(run, file));

    private static string Rate(RunAnalysis analysis)
    {
        Summary summary = analysis.Run.Summary;
        string time = $"for {Units.Seconds(summary.MeasuredNs / 1e9)}";
        string goodput = $"{Units.Rate(analysis.Goodput)} succeeded (the goodput)"
            + (summary.AbortRate is double aborted ? $", and {Units.Percent(aborted)} aborted" : "");
        if (analysis.Run.Manifest.Load is not { IsPaced: true } offered)
        {
            return $"{time}, each client sent its next operation after an answer (a closed loop, whose latencies "
                + $"understate stalls); {goodput}";
        }

        string unsent = summary.AttemptedShare < 1 - RunHeadline.NotableFailures
            ? $"; only {Units.Percent(summary.AttemptedShare)} were sent" : "";
        return $"operations were offered at about {RunWords.Rates(offered)} {time}, and {goodput}{unsent}";
    }

    // Nodes that stop together usually log the same lines, so show the log of only one node. summary.json contains the
    // lines of all nodes.
    internal static Section Reactions(IReadOnlyList<Reaction> reactions) => new("What the store did",
    [
        new LabelledList(new Labelled("reaction", [.. Few(reactions, each => each.ToString(), "summary.json")])),
        .. reactions.Where(each => each.IsStop).DistinctBy(each => each.Kind).Select(each =>
            new Listing($"last lines of {each.Nodes[0]}", string.Join('\n', each.LastLines))),
    ]);

    internal static Table Limits(Summary summary) => Table.Of(summary.Limits).Text("threshold", l => l.Limit)
        .Verdict("result", l => l.IsMet switch { true => "met", false => "MISSED", null => "not judged" },
            l => l.IsMet switch { true => Tone.Green, false => Tone.Vermilion, null => Tone.Muted })
        .Text("found", l => l.Found);

    private static Section Faults(RunAnalysis analysis)
    {
        bool hidesCatchUp = analysis.Run.Manifest.SystemFacts.HidesCatchUp;
        IReadOnlyList<FaultRow> faults = NodeNames.Faults(analysis.Run);
        Summary summary = analysis.Run.Summary;
        FaultMetrics? Of(FaultRow fault) => summary.Faults.FirstOrDefault(f => f.Id == fault.Id);
        string At(long? nanos) => nanos is long ns ? Units.Seconds(analysis.Clock.Seconds(ns)) : Units.None;
        Table<FaultRow> Rows() => Table.Of(faults.Take(MaxFaultRows)).Text("fault", f => $"{f.Kind} {f.Node}")
            with { In = Media.Page };
        bool wasCalm = analysis.Outages.Count == 0 && analysis.Stops.Count == 0;
        return new Section("Faults and availability",
            new LabelledList(
                new Labelled("faults", faults.Count == 0 ? [wasCalm ? "none" : "none injected"] :
                [
                    .. Few(faults, fault => FaultSentences.Sentence(fault, analysis), "faults.csv"),
                    .. FaultSentences.Around(analysis),
                ]),
                StopMessages.Lines(analysis, MaxSentences),
                AppMessages.Lines(analysis, MaxSentences),
                new Labelled("neighbours", [.. ContainerMessages.Neighbours(analysis.Run)]),
                new Labelled("keys", summary.KeyAvailability is { } keys ? [FaultSentences.Keys(keys)] : []),
                new Labelled("rebuilds", [.. Few(summary.Rebuilds, each => FaultSentences.Rebuild(each, analysis.Run.Faults), "summary.json")])),
            Rows().Number("applied", f => f.AppliedNs is null ? "NOT applied" : At(f.AppliedNs))
                .Number("healed", f => At(f.HealedNs))
                .Number("noticed", f => Units.WithinWindow(Of(f)?.DetectNs))
                .Number("no reads for", f => StallText.OfFault(Of(f), isRead: true))
                .Number("no writes for", f => StallText.OfFault(Of(f), isRead: false))
                .Number("full service", f => Units.WithinWindow(Of(f)?.FullRecoveryNs))
                .Number("caught up after", f => Units.Nanos(hidesCatchUp ? null : FaultSentences.CatchUpNs(Of(f))))
                .Number("succeeded while down",
                    f => Of(f) is { } known ? Units.Count(known.OkWhileDown) : Units.None),
            Rows().Number("requested", f => At(f.RequestedNs)).Number("observed", f => At(f.ObservedNs))
                .Text("evidence", f => f.Evidence).Text("evidence of healing", f => f.HealEvidence));
    }

    internal static IEnumerable<string> Few<T>(
        IReadOnlyList<T> all, Func<T, string> sentence, string file, int max = MaxSentences) =>
        all.Take(max).Select(sentence).Concat(all.Count > max ? [$"and {all.Count - max} more in {file}"] : []);

    private static LabelledList Correctness(RunAnalysis analysis)
    {
        Summary summary = analysis.Run.Summary;
        (CheckMetrics check, ByteMetrics bytes) = (summary.Check, summary.Bytes);
        string?[] writes =
        [
            LossText.Sentence(analysis),
            $"stale reads {Units.Count(check.StaleReads)}; corrupt reads {Units.Count(check.CorruptReads)}",
            check.IndefiniteWrites == 0 ? null
                : $"{Units.Count(check.IndefiniteWrites)} got no clear answer: {Units.Count(check.IndefiniteSeen)} took effect, "
                + $"{Units.Count(Math.Max(0, check.IndefiniteWrites - check.IndefiniteSeen))} were never seen",
        ];
        string?[] costs =
        [
            .. NoiseText.Costs(summary),
            bytes.SentPerOperation is double sent ? $"{Units.Bytes(sent)} sent by clients and nodes" : null,
        ];
        return new LabelledList(
            new Labelled("checked",
                Units.Count(check.Operations, summary.Isolation is null ? "operation" : "transaction")
                + $" on {Units.Count(check.Keys, "key")} in {Units.Seconds(check.CheckSeconds)}: "
                + (summary.Isolation is { } found ? IsolationText.Strongest(found)
                    : summary.Promises is [{ Held: false, IsPromised: false }, ..]
                    || summary is { Promises: [], Verdict: VerdictKind.Found } ? "not linearizable" : check.Result)
                + (check.Scans is null ? "" : "; for scans, see the next line")),
            new Labelled("scans", ScanPromise.Clause(summary.Promises, check.Scans) is { } scans ? [scans] : []),
            new Labelled("writes", [.. writes.OfType<string>()]),
            new Labelled("syncs", summary.Syncs is { } syncs ? [Sentence(syncs)] : []),
            new Labelled("replicas", summary.Replicas is { } replicas ? [replicas.Describe()] : []),
            new Labelled("stored", bytes.StoredPayloadBytes is null ? [] :
            [
                bytes.PayloadPerLogical is null ? StoredWords.Sentence(summary)
                    : $"{Units.Times(bytes.PayloadPerLogical)} the {Units.Bytes(bytes.LogicalBytes)} of values "
                    + $"({Units.Times(bytes.TheoryStoredPerLogical)} by design); {Units.Times(bytes.TotalPerLogical)} "
                    + "with keys and metadata",
            ]),
            new Labelled("cost", costs is [null] ? [] : ["per operation, " + string.Join(", ", costs.OfType<string>())]),
            new Labelled("store", summary.Footprint is { } footprint ? [Sentence(footprint)] : []),
            new Labelled("pacing", summary.ScheduleLagP99Ns is not long lag || !analysis.Run.Manifest.Load.IsPaced ? []
                : [$"the harness began 99 % of the operations at most {Units.Nanos(lag)} late (the schedule lag)"]),
            new Labelled("machine", NoiseText.Machine(summary)));
    }

    private static string Sentence(Footprint store) => $"ready after {Units.Nanos(store.StartNs)}"
        + (store.LoadedRssBytes is { } memory ? $", {Units.Bytes(memory)} of memory after loading" : "")
        + (store.PreconditionPerSecond is { } rate ? $", preconditioned at {Units.Rate(rate)}" : "")
        + (store.DataSizes is [.., var last] ? $", {Units.Bytes(last.Bytes)} on disk at the end" : "");

    private static string Sentence(SyncMetrics syncs) =>
        (syncs.PerWrite is double each ? $"{Units.Three(each)} per acknowledged write, " : "")
        + $"{Units.Count(syncs.Count)} across all nodes"
        + (syncs.Timed == 0 ? "" : $"; p50 {Units.Micros(syncs.LatencyP50Us)}, p99 {Units.Micros(syncs.LatencyP99Us)}")
        + (syncs.Uncounted is null ? "" : $"; writes by {syncs.Uncounted} are not counted");

    /// <summary>Only the harness's own restarts are counted, so the count would mislead after others.</summary>
    private static string Restarts(NodeTotals node, RunAnalysis analysis)
    {
        bool mayBeMore = analysis.Run.Summary is { Faults: [], Outages.Count: > 0 }
            || analysis.Stops.Any(stop => stop.Node == node.Node);
        return mayBeMore ? "" : Units.Count(node.Restarts);
    }

    private static Section Nodes(RunAnalysis analysis, Summary summary, SystemFacts facts) => new("Nodes",
        Table.Of(summary.Nodes).Text("node", n => NodeNames.Of(analysis.Run, n.Node)).Text("state", n => n.State)
            .Number("restarts", n => Restarts(n, analysis))
            .Number(facts.HidesCatchUp ? "accepts connections" : "caught up",
                n => n.Restarts == 0 ? "" : n.CaughtUp ? "yes" : "NO")
            .Each(NodeMetric.All.Where(f => f.Header is not null && f.Over(summary.Nodes) is not null),
                (table, chart) => table.Number(chart.Header!, n => Units.Of(chart, n.Of(chart)))),
        Section.Appendix("Client counters",
            Provenance.Pairs(
                summary.ClientCounters.Select(c => KeyValuePair.Create(c.Key, Units.Count(c.Value))))))
    {
        FoldedIn = Media.Markdown,
    };

    private static IEnumerable<string> Notes(RunData run) => run.Summary.Notes
        .Concat(run.Manifest.SystemFacts is { IsLinearizable: false, Notes: { } about } ? [about] : []);
}
