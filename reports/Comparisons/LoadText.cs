using Testbed.Judging;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Comparisons;

/// <summary>Says how heavy a comparison's load was, and what depends on it.</summary>
internal static class LoadText
{
    /// <summary>The medians of two short stages often differ by less than this factor.</summary>
    private const double ClearFactor = 1.1;

    private const int MaxNamedRates = 3;

    /// <summary>Returns a sentence on each side that could not keep up with a fixed rate, and what to do.</summary>
    public static IEnumerable<string> Overloads(ComparisonModel model)
    {
        ComparedRun[] paced =
            [.. model.AllRuns.Where(run => run is { Counts: true, Run.Manifest.Load.FixedRate: not null })];
        foreach (IGrouping<string, ComparedRun> side in paced.GroupBy(model.Plan.SideOf))
        {
            ComparedRun[] behind = [.. side.Where(run => Overload.IsIn(run.Analysis))];
            string[] rates = [.. behind.Select(RateWords).Distinct()];
            if (rates.Length == 0)
            {
                continue;
            }

            int offered = side.Count(run => rates.Contains(RateWords(run)));
            int withKills = behind.Count(run => run.Analysis.Faults.Count > 0);
            string faults = withKills == 0 ? "" : $" ({(withKills == behind.Length ? "all" : withKills)} with faults)";
            double least = behind.Min(run => Overload.AnsweredShare(run.Analysis))!.Value;
            yield return $"{side.Key} did not keep up with {Units.List(rates.Take(MaxNamedRates))} in {behind.Length} of "
                + $"{Units.Count(offered, "run")}{faults}, and answered as little as {Units.WholePercent(least)}.";
        }

        if (paced.Any(run => run.Run.Summary.WasOnlyOverloaded()))
        {
            yield return "For a load that it can take, lower --rate, or give a share of the peak, such as 50%.";
        }

        string RateWords(ComparedRun run) => Units.Rate(run.Run.Manifest.OfferedRate)
            + (model.Plan.Axes is [] or [{ Option: "rate" }] ? "" : $" ({CellWords(model, run.Cell)})");
    }

    /// <summary>Gives the rate of the table as a share of the lowest peak. Returns null if no peak is known.</summary>
    public static string? ShareOfPeak(ComparisonModel model)
    {
        SweepMetric? peak = PeakOf(model);
        (int Cell, double Rate, double Share)[] loads =
        [
            .. from cell in peak is null ? [] : model.Cells
               let rate = model[cell, 0].Counted.FirstOrDefault()?.Run.Manifest.Load.FixedRate
               let lowest = model.Sides.Min(side => model.ValueOf(model[cell, side], peak!))
               where rate / lowest > 0
               select (cell, rate!.Value, (rate / lowest)!.Value),
        ];
        if (loads.Length == 0)
        {
            return null;
        }

        IEnumerable<string> shares =
            loads.Select(load => $"{Share(load.Share)}{With(model, load.Cell)} ({Units.Rate(load.Rate)})");
        return $"The load, as a share of the {(model.Plan.Sides.Count > 2 ? "slowest" : "slower")} store's peak, was {Units.List(shares)}.";

        static string Share(double share) => share < 0.01 ? "under 1 %" : Units.WholePercent(share);
    }

    /// <summary>
    /// Names the rates at which a median latency has another winner than in the table. The table's verdict must be
    /// significant, and all runs at that rate must agree, so that equal sides get no more false alarms.
    /// </summary>
    public static IEnumerable<string> Reversals(ComparisonModel model) =>
        from point in model.Points
        from row in KeyRows.Headline(model)
        where row.Metric is { Round.IsMain: true, Latency: { } latency } && latency.Point == LatencyPoint.P50
        let verdict = point.Outcome(row)?.Verdict
        where verdict is MetricVerdict.Better or MetricVerdict.Worse
        let baseline = model[point.Cell, 0]
        let sides = verdict == MetricVerdict.Better
            ? (Winner: point, Loser: baseline) : (Winner: baseline, Loser: point)
        let rates = RatesWon(model.Plan, sides.Loser, sides.Winner, row.Metric.Latency!.Operation).ToArray()
        where rates.Length > 0
        let runs = point.Runs.Count(run => run is { Counts: true, Run.Round.Load.IsCurve: true })
        select $"The winner changes with the load: {model.Plan.Sides[sides.Loser.Side]} has the lower median "
            + $"{row.Metric.Latency!.Operation} latency{With(model, point.Cell)} at {Units.List(rates.Select(rate => Units.Rate(rate)))}"
            + $" ({Units.Count(runs, "run")}).";

    /// <summary>Says which sides were faster without some of their nodes. Returns null if none was.</summary>
    public static string? GainsWhileDown(ComparisonModel model)
    {
        SweepMetric? healthy = model.Find(RoundMetrics.BestGoodput);
        SweepMetric? down = model.Find(RoundMetrics.BestGoodputDown);
        string[] inGoodput = Sides(point =>
            Best(point, down) > CpuSharing.MinGain * Best(point, healthy, PeakOf(model))
            || GainsInMostRuns(point, isPaced: false));
        string[] inLatency = Sides(point => GainsInMostRuns(point, isPaced: true));
        return inGoodput.Length + inLatency.Length == 0 ? null : SharedCpuText.Gain(inGoodput, inLatency);

        // One short pass may miss the healthy peak, and so show a gain that is none.
        double? Best(ComparedPoint point, params SweepMetric?[] metrics) =>
            metrics.OfType<SweepMetric>().Max(metric => model.ValueOf(point, metric));

        string[] Sides(Func<ComparedPoint, bool> gains) =>
        [
            .. from point in model.Points
               where point.Runs.Any(run => CpuSharing.IsIn(run.Run)) && gains(point)
               group ComparisonText.CellName(model.Plan, point.Cell) by model.Plan.SideOf(point.Runs[0]) into side
               let isEverywhere = side.Count() == model.Cells.Count() || !model.Plan.VariesOnlyWorkload
               select side.Key + (isEverywhere ? "" : $" ({string.Join(", ", side)})"),
        ];

        static bool GainsInMostRuns(ComparedPoint point, bool isPaced)
        {
            RunAnalysis[] runs =
            [
                .. from run in point.Runs
                   where run is { Counts: true, Analysis.Deepest: not null }
                   where run.Run.Manifest.Load is { HasStages: false } load && load.IsPaced == isPaced
                   select run.Analysis,
            ];
            return 2 * runs.Count(CpuSharing.GainsWhileDown) > runs.Length;
        }
    }

    private static SweepMetric? PeakOf(ComparisonModel model) =>
        KeyRows.Headline(model).FirstOrDefault(row => row.Metric.Round.Load.IsAtPeak);

    private static string With(ComparisonModel model, int cell) =>
        model.Plan.Axes is [] ? "" : $" with {CellWords(model, cell)}";

    private static string CellWords(ComparisonModel model, int cell) =>
        (model.Plan.VariesOnlyWorkload ? "workload " : "") + ComparisonText.CellName(model.Plan, cell);

    /// <summary>Returns the rates at which one healthy side's median was clearly lower in every run.</summary>
    private static IEnumerable<double> RatesWon(
        ComparisonPlan plan, ComparedPoint side, ComparedPoint other, string operation)
    {
        return
            from own in Healthy(side)
            join theirs in Healthy(other) on own.Load equals theirs.Load
            let ours = own.Latencies(operation, LatencyPoint.P50).ToArray()
            let others = theirs.Latencies(operation, LatencyPoint.P50).ToArray()
            where ours.Length > 0 && others.Length > 0 && ClearFactor * ours.Max() < others.Min()
            select own.Load.Rate!.Value;

        IEnumerable<LoadPoint> Healthy(ComparedPoint point) =>
            LoadFigure.CurvesOf(plan, point).Where(curve => curve.NodesDown == 0).SelectMany(curve => curve.Points);
    }
}
