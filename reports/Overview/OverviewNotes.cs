using Testbed.Faults;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Explains the rows of an overview that could be misread.</summary>
internal static class OverviewNotes
{
    public static IEnumerable<string> Of(WorkloadOverview overview, Media media)
    {
        string?[] notes = [Ratios(overview, media), Peak(overview), Memory(overview), Kills(overview)];
        return notes.OfType<string>();
    }

    private static string Ratios(WorkloadOverview overview, Media media)
    {
        string note = $"Each ratio is {overview.Candidate} / {overview.Baseline}, and its verdict is that of "
            + $"{overview.Candidate}.";
        ComparisonModel pair = overview.Pairs[0].Pair;
        if (overview.Figures.All(figure => figure.Outcome.Verdict != MetricVerdict.Inconclusive))
        {
            return note;
        }

        string mark = media == Media.Page ? "" : " (?)";
        string remedy = pair.HowToGet(Math.Max(4, 2 * pair.Pairs));
        return $"{note} An inconclusive ratio{mark} needs more runs: use {remedy}.";
    }

    /// <summary>Says what limited the peak throughput of each side, or why it was not measured.</summary>
    private static string Peak(WorkloadOverview overview)
    {
        RunPair[] pairs =
        [
            .. overview.Figures.Where(figure => figure.Row.Place == OverviewRow.OfPeak)
                .SelectMany(figure => figure.Pair.PairsOf(figure.Pair.MetricOf(figure.Outcome))),
        ];
        if (pairs.Length == 0)
        {
            ComparisonModel first = overview.Pairs[0].Pair;
            bool isAttached = first.Runs.Any(run => run.Run.Manifest.Cluster == ClusterKind.Attach.Name());
            return first.Rules.HasBudget && !isAttached ? "The rounds ended before the peak throughput was measured."
                : "The peak throughput was not measured; for that, add --rate max --clients 256.";
        }

        string baseline = Limit([.. pairs.Select(pair => pair.Baseline)]);
        string candidate = Limit([.. pairs.Select(pair => pair.Candidate)]);
        string clients = pairs[0].Baseline.Run.Manifest.Options.GetValueOrDefault("clients") ?? "several";
        return $"The throughput is that of {clients} clients in a closed loop. "
            + $"With {overview.Baseline}, {baseline}. With {overview.Candidate}, {candidate}.";
    }

    private static string Limit(Findings[] runs)
    {
        double client = Median(run => run.Run.Summary.Instrument?.CpuMicrosPerOperation * run.Goodput / 1e6);
        double nodes = Median(run => run.Run.Summary.Bytes.CpuMicrosPerOperation * run.Goodput / 1e6);
        double others = Median(run => OtherCpus(run.Run.Summary));
        double all = Median(run => run.Run.Summary.Disturbance?.Cpus);
        string usage = !double.IsFinite(client + nodes) ? ""
            : $" (the client used {NoiseText.Cpus(client)} CPUs, and the nodes {NoiseText.Cpus(nodes)})";
        if (client + nodes + others >= DisturbanceRule.BusyShare * all)
        {
            bool isDisturbed = 2 * runs.Count(run => run.Run.Summary.IsDisturbed) > runs.Length;
            return (isDisturbed ? "other programs" : $"the {Units.Three(all)} shared CPUs") + $" set it{usage}";
        }

        if (2 * runs.Count(run => IsLimitedByClient(run.Run.Summary)) > runs.Length)
        {
            return $"the client set it{usage}";
        }

        return usage.Length == 0 ? "its limit is unknown" : $"the CPUs were not full{usage}";

        double Median(Func<Findings, double?> value) =>
            runs.Select(value).OfType<double>().ToArray() is [_, ..] known ? Quantiles.Median(known) : double.NaN;
    }

    private static double OtherCpus(Summary run) =>
        (run.Disturbance?.OtherCpus ?? 0) + (run.Disturbance?.StolenCpus ?? 0);

    private static bool IsLimitedByClient(Summary run) =>
        run.Instrument?.Warning is not null || PoolText.IsLimited(run);

    private static string? Memory(WorkloadOverview overview) =>
        overview.Figures.Any(figure => figure.Outcome.Metric.Key == OverviewRow.DataMemory)
            ? "Memory for the data is the growth of all nodes since they were empty; the rest is mostly their runtime."
            : null;

    private static string? Kills(WorkloadOverview overview)
    {
        ComparisonModel pair = overview.Pairs[0].Pair;
        if (pair.Stalls.Count == 0)
        {
            return null;
        }

        string[] leaderless =
        [
            .. pair.Sides.Where(side => !side.Run.Run.Manifest.SystemFacts.HasLeader)
                .Select(side => side.Side).Distinct(),
        ];
        bool?[] victims = [.. pair.Runs.Select(run => LeaderKills.AreIn(run.Run))];
        bool hasRoles = victims.Any(victim => victim is not null);
        string others = pair.HasKillRounds ? "come from runs without faults" : "include the faults";
        return $"A stall is the longest time without an answer at the faults. The other rows {others}."
            + (hasRoles && leaderless is [var side] ? $" {side} has no primary, so it loses arbitrary nodes." : "")
            + (hasRoles && !victims.Contains(true) ? " No kill hit a primary; for that, add --kill-role primary." : "");
    }
}
