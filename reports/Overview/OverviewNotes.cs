using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Explains the rows of an overview that could be misread.</summary>
internal static class OverviewNotes
{
    public static IEnumerable<string> Of(Overview overview)
    {
        string?[] notes = [Ratios(overview), Peak(overview), Memory(overview), Kills(overview)];
        return notes.OfType<string>();
    }

    private static string Ratios(Overview overview)
    {
        string note = $"Each ratio is {overview.Candidate} / {overview.Baseline}, and its verdict is that of {overview.Candidate}.";
        ComparisonModel pair = overview.Pairs[0].Pair;
        if (overview.Figures.All(figure => figure.Outcome.Verdict != MetricVerdict.Inconclusive))
        {
            return note;
        }

        return $"{note} An inconclusive ratio (?) needs more runs: use {pair.HowToGet(Math.Max(4, 2 * pair.Pairs))}.";
    }

    /// <summary>Says what limited the peak throughput of each side, or why it was not measured.</summary>
    private static string Peak(Overview overview)
    {
        RunPair[] pairs =
        [
            .. overview.Figures.Where(figure => figure.Row.Label == OverviewRow.Peak)
                .SelectMany(figure => figure.Pair.PairsOf(figure.Pair.MetricOf(figure.Outcome))),
        ];
        if (pairs.Length == 0)
        {
            return "The peak throughput was not measured; for that, add --rate max.";
        }

        string baseline = Limit([.. pairs.Select(pair => pair.Baseline.Run.Summary)]);
        string candidate = Limit([.. pairs.Select(pair => pair.Candidate.Run.Summary)]);
        string clients = pairs[0].Baseline.Run.Manifest.Options.GetValueOrDefault("clients") ?? "several";
        return $"The peak throughput is that of {clients} clients in a closed loop. With {overview.Baseline}, {baseline}. "
            + $"With {overview.Candidate}, {candidate}.";
    }

    private static string Limit(Summary[] runs)
    {
        double client = Median(run => run.Instrument?.CpuMicrosPerOperation * Goodput(run) / 1e6);
        double nodes = Median(run => run.Bytes.CpuMicrosPerOperation * Goodput(run) / 1e6);
        double all = Median(run => run.Disturbance?.Cpus);
        string usage = !double.IsFinite(client + nodes) ? ""
            : $" (the client used {NoiseText.Cpus(client)} CPUs, and the nodes {NoiseText.Cpus(nodes)})";
        double full = DisturbanceRule.BusyShare * all;
        if (client + nodes >= full)
        {
            return $"the {Units.Three(all)} shared CPUs set it{usage}";
        }

        if (client + nodes + Median(run => run.Disturbance?.OtherCpus + run.Disturbance?.StolenCpus) >= full)
        {
            return $"other programs on the same CPUs set it{usage}";
        }

        if (2 * runs.Count(run => run.Instrument?.Warning is not null || PoolText.IsLimited(run)) > runs.Length)
        {
            return $"the client set it{usage}";
        }

        return usage.Length == 0 ? "its limit is unknown" : $"the CPUs were not full, so more --clients may raise it{usage}";

        double Median(Func<Summary, double?> value) =>
            runs.Select(value).OfType<double>().ToArray() is [_, ..] known ? Quantiles.Median(known) : double.NaN;

        static double Goodput(Summary run) =>
            run.Operations.Where(each => each.Phase == PhaseNames.Measured).Sum(each => each.GoodputPerSecond);
    }

    private static string? Memory(Overview overview) =>
        overview.Figures.Any(figure => figure.Outcome.Metric.Key == OverviewRow.DataMemory)
            ? "Memory for the data is the growth of all nodes since they were empty; the rest of the total is their runtime."
            : null;

    private static string? Kills(Overview overview)
    {
        ComparisonModel pair = overview.Pairs[0].Pair;
        if (pair.Stalls.Count == 0)
        {
            return null;
        }

        string[] leaderless =
            [.. pair.Sides.Where(side => !side.Run.Run.Manifest.SystemFacts.HasLeader).Select(side => side.Side).Distinct()];
        bool hasRoles = pair.Stalls.Any(stall => pair.MetricOf(stall).KillsLeader is not null);
        return "A stall is the longest wait of a request at the faults. "
            + (pair.HasKillRounds ? "The other rows come from runs without faults." : "The other rows include the faults.")
            + (hasRoles && leaderless is [var side] ? $" {side} has no primary, so it loses arbitrary nodes." : "");
    }
}
