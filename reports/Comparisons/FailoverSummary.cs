using Testbed.Faults;
using Testbed.Judging;
using Testbed.Reports.Documents;
using Testbed.Results;

namespace Testbed.Reports.Comparisons;

/// <summary>Builds the opening of a comparison whose faults are kills: the stalls, and their circumstances.</summary>
internal sealed class FailoverSummary
{
    private readonly PairedRuns model;
    private readonly Side baseline;
    private readonly Side candidate;

    private FailoverSummary(PairedRuns model, MetricOutcome stall)
    {
        this.model = model;
        Stall = stall;
        Metric metric = model.MetricOf(stall);
        RunPair[] pairs = [.. model.PairsOf(metric)];
        RunPair[] ofAnyRole = [.. model.PairsOf(metric with { KillsLeader = null })];
        baseline = SideOf(model.BaselineLabel, stall.BaselineValue, pair => pair.Baseline);
        candidate = SideOf(model.CandidateLabel, stall.CandidateValue, pair => pair.Candidate);

        Side SideOf(string label, double? micros, Func<RunPair, RunAnalysis> run) =>
            new(label, Units.Micros(micros), [.. pairs.Select(pair => run(pair).Run)], [.. ofAnyRole.Select(run)]);
    }

    /// <summary>States both stalls, their verdict, and any missing failover or lost write.</summary>
    public string Sentences => $"Clients stall for {baseline.Stall} when {baseline.Label} loses {Victims(baseline)}, "
        + $"and for {candidate.Stall} when {candidate.Label} "
        + (Victims(candidate) == Victims(baseline) ? "does" : "loses " + Victims(candidate))
        + $": {Verdict}.{Warnings}";

    /// <summary>States any missing failover or lost write. Each sentence has a space before it.</summary>
    public string Warnings => Alarms(baseline) + Alarms(candidate);

    /// <summary>The row that <see cref="Sentences"/> states.</summary>
    public MetricOutcome Stall { get; }

    public Table Facts
    {
        get
        {
            (string Name, Func<Side, string> Cell)[] rows =
            [
                (new[] { baseline, candidate }.Any(LosesLeader) ? "failover time" : "stall", side => side.Stall),
                ("lost writes", LostWrites),
                ("killed", Victims),
                ("measured", side => $"{Units.Count(side.Runs.Sum(run => KillWave.Of(run).Count()), "time")} on "
                    + Units.Count(side.Runs.Length, "cluster")),
                ("nodes", side => Units.Count(side.Manifest.Nodes)),
                ("version", side => Version(side.Manifest)),
                ("election timeout", side => ElectionTimeout(side.Manifest.SystemFacts)),
            ];
            return Table.Of(rows).Text("with kills", row => row.Name)
                .Text(baseline.Label, row => row.Cell(baseline)).Text(candidate.Label, row => row.Cell(candidate));
        }
    }

    private string Verdict => Stall.Verdict switch
    {
        MetricVerdict.Inconclusive => $"inconclusive after {Units.Count(Stall.Pairs, "pair")}",
        _ => $"in this, {model.CandidateLabel} is {ComparisonText.Word(Stall.Verdict)} ({Units.Times(Stall.Ratio)})",
    };

    /// <summary>Returns null if no stall was measured, or if there were faults other than kills.</summary>
    public static FailoverSummary? Of(PairedRuns model)
    {
        bool areKills = model.Runs.SelectMany(run => run.Faults).All(fault => fault.Kind == FaultKinds.Kill.Name);
        return areKills && model.Stalls is [var first, ..] ? new FailoverSummary(model, first) : null;
    }

    private static bool LosesLeader(Side side) =>
        side.Manifest.SystemFacts.HasLeader && side.Runs.All(run => LeaderKills.AreIn(run) == true);

    private static string Victims(Side side)
    {
        int nodes = side.Runs.SelectMany(KillWave.Of).Select(wave => wave.Kills.Count)
            .DefaultIfEmpty(side.Runs[0].Faults.Count).Max();
        if (LosesLeader(side))
        {
            return nodes <= 1 ? "its primary" : $"its primary and {Units.Count(nodes - 1, "other node")}";
        }

        return Units.Count(nodes, side.Runs.All(run => LeaderKills.AreIn(run) == false) ? "replica" : "node");
    }

    private static string Alarms(Side side)
    {
        string text = "";
        if (side.Runs.Sum(run => LeaderKills.WithoutSuccessor(run).Count()) is > 0 and int kills)
        {
            text += $" With {side.Label}, no successor was seen after {Units.Count(kills, "kill")}, so the stall depends on the restart.";
        }

        return side.Lost > 0 ? $"{text} With {side.Label}, acknowledged writes were lost." : text;
    }

    private static string LostWrites(Side side)
    {
        // The least certain run determines what can be said about all of them.
        RunAnalysis weakest =
            side.OfAnyRole.MinBy(run => (run.LostWrites.HasValue, run.Run.Summary.Check.IsLossExact))!;
        return side.Lost > 0 ? "at least " + Units.Count(side.Lost) : LossText.Count(weakest);
    }

    private static string Version(Manifest run) => RunWords.Version(run)
        ?? (run.KnownNodeSource is { } source ? "commit " + BuildWords.ShortSource(source) : "not known");

    private static string ElectionTimeout(SystemFacts store) =>
        store.ElectionTimeout ?? (store.Redundancy == Redundancy.ErasureCoding ? "no elections" : "not declared");

    /// <param name="Runs">The runs that measure the stall.</param>
    /// <param name="OfAnyRole">All runs with kills.</param>
    private sealed record Side(string Label, string Stall, RunData[] Runs, RunAnalysis[] OfAnyRole)
    {
        public Manifest Manifest => Runs[0].Manifest;

        public long Lost => OfAnyRole.Sum(run => run.LostWrites ?? 0);
    }
}
