using Testbed.Faults;
using Testbed.Judging;
using Testbed.Reports.Charts;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Comparisons;

/// <summary>Says what limited the throughput of each side in a closed loop.</summary>
internal static class PeakText
{
    private const int MaxNamedCells = 3;

    /// <summary>Returns null if the comparison has no such row, and was not meant to have one.</summary>
    public static string? Of(ComparisonModel model)
    {
        Metric? goodput = KeyRows.Headline(model).Select(row => row.Metric).FirstOrDefault(metric =>
            metric.Round.Load.IsAtPeak || (metric.Key == Metrics.Goodput && !GoodputScale.For(model.Runs).IsShare));
        ComparedRun[] runs = goodput is null ? [] : [.. model.Points.SelectMany(point => point.RunsOf(goodput))];
        if (runs.Length == 0)
        {
            bool isAttached = model.Runs.Any(run => run.Run.Manifest.Cluster == ClusterKind.Attach.Name());
            return !model.Plan.Kinds.Any(kind => kind.Load.IsAtPeak) ? null
                : model.Plan.RulesOfCells.Count > 0 && !isAttached ? "The rounds ended before the peak throughput was measured."
                : "The peak throughput was not measured; for that, add --rate max --clients 256.";
        }

        // A curve over several numbers of clients has a limit for each.
        if (model.Plan.Axes.Any(axis => axis.Option == "clients"))
        {
            return null;
        }

        IGrouping<string, RunAnalysis>[] sides = [.. runs.GroupBy(model.Plan.SideOf, run => run.Analysis)];
        IEnumerable<string> limits = sides.Select(side => $" With {side.Key} and {Clients(side)} clients, {Limit([.. side])}.");
        return $"The throughput is that of a closed loop.{string.Concat(limits)}{Apart(model, goodput!)}";
    }

    /// <summary>The note on the peak throughput says whether the client set it, which is no flaw there.</summary>
    public static Summary WithoutClientLimit(RunData run) =>
        run.Round.Load is { IsAtPeak: true } or { IsCurve: true }
            ? run.Summary with { Instrument = null, PoolWait = null } : run.Summary;

    private static string Clients(IEnumerable<RunAnalysis> runs)
    {
        IEnumerable<int> counts = runs.Select(run => OfferedLoad.Of(run.Run.Manifest).Clients).OfType<int>();
        return string.Join(" or ", counts.Distinct().Order().Select(count => Units.Count(count)));
    }

    /// <summary>Says what would limit the sides on separate machines, if shared CPUs limit them here.</summary>
    private static string Apart(ComparisonModel model, Metric goodput)
    {
        string[] limits =
        [
            .. from point in model.Points
               let runs = point.RunsOf(goodput).ToArray()
               where model.Cells.Count() <= MaxNamedCells && runs.Any(run => CpuSharing.SetsGoodput(run.Analysis))
               let rate = GeometricMean.Of(runs.Select(run => CpuSharing.RatePerNodeCpu(run.Analysis)).OfType<double>())
               where rate is not null
               let cell = ComparisonText.CellName(model.Plan, point.Cell)
               group SharedCpuText.Roughly(rate.Value) + (cell.Length > 0 ? $" ({cell})" : "")
                   by model.Plan.SideOf(runs[0]) into side
               select $"{side.Key} to about {string.Join(" or ", side)}",
        ];
        return limits.Length == 0 ? "" : " " + SharedCpuText.Apart(limits);
    }

    private static string Limit(RunAnalysis[] runs)
    {
        double client = Median(CpuSharing.ClientCpus);
        double nodes = Median(CpuSharing.NodeCpus);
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

        double Median(Func<RunAnalysis, double?> value) =>
            runs.Select(value).OfType<double>().ToArray() is [_, ..] known ? Quantiles.Median(known) : double.NaN;
    }

    private static double OtherCpus(Summary run) =>
        (run.Disturbance?.OtherCpus ?? 0) + (run.Disturbance?.StolenCpus ?? 0);

    private static bool IsLimitedByClient(Summary run) =>
        run.Instrument?.Warning is not null || PoolText.IsLimited(run);
}
