using Testbed.Evaluation;
using Testbed.Harness.Planning;
using Testbed.Harness.Series.Rounds;
using Testbed.Judging;
using Testbed.Results;
using Testbed.Tests.Unit.Reports;
using Testbed.Tests.Unit.Runs;

namespace Testbed.Tests.Unit.Judging;

/// <param name="Check">The check that failed or stayed open, or null if there is none.</param>
internal sealed record SimulatedEnd(GateVerdict Verdict, double Seconds, string? Check);

/// <summary>
/// Drives the judge as a gate does, with the real plan of rounds and the real metrics, margins and checks. Only the
/// measurements are supplied, as rows of <c>rounds.csv</c>.
/// </summary>
internal static class SimulatedGate
{
    private static readonly RoundShare[] Shares = PlanRounds();
    private static readonly GateSeries Declared = DeclareMetrics();

    /// <summary>The deciding metrics and checks of a default gate.</summary>
    public static PairedSamples Template { get; } = Declared.Samples;

    /// <param name="measure">Returns the rows of one attempt at a round.</param>
    /// <param name="hasRounds">Selects the kinds of rounds that the store has. Null selects all.</param>
    public static SimulatedEnd Run(
        double budgetSeconds, Func<string, IReadOnlyList<GateRoundRow>> measure,
        Predicate<string>? hasRounds = null)
    {
        const double trialSeconds = 10;
        RoundShare[] shares = Array.FindAll(Shares, share => hasRounds?.Invoke(share.Kind) ?? true);
        PairedSamples samples = new(
            [.. Template.Metrics.Select(each => each with { Baseline = [], Candidate = [], IsSliced = true })],
            [.. Template.Checks.Select(each => each with { Pairs = [] })]);
        while (true)
        {
            double seconds = trialSeconds + shares.Sum(each => each.Seconds);
            Decision decision = SeriesJudge.DecideGate(new(Declared.Rules, shares, [samples], budgetSeconds - seconds));
            if (decision.Next is not { } kind)
            {
                PairedCheck? worst = samples.Checks.Where(check => check.State > FailState.Kept).MaxBy(c => c.State);
                return new SimulatedEnd(decision.Verdict!.Value, seconds, worst?.Name);
            }

            IReadOnlyList<GateRoundRow> rows = measure(kind);
            bool isDiscarded = rows[0].IsDiscarded;
            samples = isDiscarded ? Discard(samples, kind, rows[0], rows[1]) : Add(samples, kind, rows);
            ref RoundShare share = ref shares[Array.FindIndex(shares, each => each.Kind == kind)];
            share = share with { Done = share.Done + (isDiscarded ? 0 : 1), Seconds = share.Seconds + rows[0].Seconds };
        }
    }

    private static PairedSamples Discard(PairedSamples samples, string kind, GateRoundRow late, GateRoundRow cpu)
    {
        DiscardedPair pair = new(new(late.Baseline > 0, cpu.Baseline), new(late.Candidate > 0, cpu.Candidate), kind);
        return samples with { Discarded = [.. samples.Discarded, pair] };
    }

    private static PairedSamples Add(PairedSamples samples, string kind, IReadOnlyList<GateRoundRow> rows)
    {
        Dictionary<string, GateRoundRow> byName = rows.ToDictionary(row => row.Metric);
        return samples with
        {
            Metrics = [.. samples.Metrics.Select(ExtendMetric)], Checks = [.. samples.Checks.Select(ExtendCheck)],
        };

        PairedMetric ExtendMetric(PairedMetric metric) => !byName.TryGetValue(metric.Key, out GateRoundRow? row)
            ? metric : metric with
            {
                Baseline = [.. metric.Baseline, row.Baseline], Candidate = [.. metric.Candidate, row.Candidate],
            };

        PairedCheck ExtendCheck(PairedCheck check)
        {
            // An empty value is infinite, and an infinite baseline gives no sample.
            if (byName.GetValueOrDefault(check.Name) is not { Baseline: double baseline } row
                || (check.Round != kind && !check.IsInAllRounds))
            {
                return check;
            }

            FlooredPair pair = new(baseline, row.Candidate ?? double.PositiveInfinity, row.Floor!.Value);
            return check with { Pairs = [.. check.Pairs, pair] };
        }
    }

    private static RoundShare[] PlanRounds()
    {
        RunRequest run = new TestRun { Strategy = "raft", Faults = new() { Kill = 1 } };
        RoundPlan plan = new([run, run], ["baseline", "candidate"], RoundKinds.OfGate)
        {
            Connections = 16, Soak = new SoakPlan(SoakPlan.DefaultNanos),
        };
        return [.. plan.Kinds.Select(plan.ShareOf)];
    }

    private static GateSeries DeclareMetrics()
    {
        GateSeries series = new(margin: 0.1);
        foreach (string kind in Shares.Select(share => share.Kind))
        {
            RunData run = new FakeRun { Seconds = 6, Kills = kind == "kill" ? 1 : 0 }.Build();
            run = run with
            {
                Manifest = run.Manifest with { Round = kind },
                Summary = run.Summary with { Instrument = new(1, null, null), Cache = new(1, 1) },
            };
            series.Add(new GateAttempt(run, run));
        }

        return series;
    }
}
