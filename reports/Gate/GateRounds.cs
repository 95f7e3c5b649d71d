using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Reports.Gate;

/// <summary>Builds <c>rounds.csv</c>, which holds the samples behind a gate's verdict.</summary>
internal static class GateRounds
{
    /// <summary>
    /// The name of a metric recorded for discarded attempts. Its value is 1 if the load generator fell behind schedule.
    /// </summary>
    public const string Late = "late";

    public static IEnumerable<GateRoundRow> Rows(GateSeries series) =>
        series.Attempts.SelectMany((attempt, index) => Rows(series, attempt, index + 1));

    private static IEnumerable<GateRoundRow> Rows(GateSeries series, GateAttempt attempt, int number)
    {
        if (attempt.IsDiscarded)
        {
            (DiscardedRun baseline, DiscardedRun candidate, _) = attempt.AsDiscarded;
            return
            [
                Row(Late, baseline.IsLate ? 1 : 0, candidate.IsLate ? 1 : 0),
                Row(Metrics.NodeCpu, baseline.CpuMicros, candidate.CpuMicros),
            ];
        }

        return
        [
            .. from metric in series.Deciding.Select(series.Model!.MetricOf)
               from pair in series.Model.PairsOf(metric).Where(IsOwn)
               select Row(metric.Key, metric.Value(pair.Baseline), metric.Value(pair.Candidate)),
            .. from check in series.AllChecks
               from pair in check.Values.Where((_, i) => IsOwn(check.Runs[i]))
               select Row(check.Metric.Name, pair.Baseline, pair.Candidate) with { Floor = Rounded(pair.Floor) },
        ];

        bool IsOwn(RunPair pair) => ReferenceEquals(pair.Baseline.Run, attempt.Baseline);

        GateRoundRow Row(string metric, double? baseline, double? candidate) => new(
            number, attempt.Baseline.Round.Name, attempt.IsDiscarded, Math.Round(attempt.Seconds, 1),
            metric, Rounded(baseline), Rounded(candidate), Floor: null);
    }

    private static double? Rounded(double? value) => Units.Finite(value) is double known ? Math.Round(known, 6) : null;
}
