using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Series.Rounds;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Series.Gate;

/// <summary>Runs a gate's rounds until the result is conclusive or the budget is spent.</summary>
internal sealed class GateRuns(GateOptions options, GateFindings gate, RunSeries series)
{
    private static readonly string[] Sides = ["baseline", "candidate"];

    private readonly LagLimit _lag = new(options.Run);

    public async Task<GateFindings> MakeAsync()
    {
        var plan = options.RoundsOf(RunOf(0, 0), RunOf(1, 0));
        var rounds = new RoundSeries(plan, RunOf, series) { MaxAttempts = LagLimit.Attempts, BeforeRetry = _lag.Add };
        if (await rounds.MakeTrialAsync().ConfigureAwait(false) is [_, ..] trial && Take(trial) is { } failed)
        {
            return failed;
        }

        while (Next(rounds) is { } kind)
        {
            var runs = await rounds.MakeAsync(kind).ConfigureAwait(false);
            if (runs.Count == 0)
            {
                break;
            }

            if (Take(runs) is { } ended)
            {
                return ended;
            }

            gate.Series.Method = rounds.Method;
            gate.Series.Add([runs[0].DirectoryPath], [runs[1].DirectoryPath]);
            series.View.Detail(FormattableString.Invariant($"after {gate.Series.Pairs} pairs: {gate.Series.Standing}"));
            if (gate.Series.Judge(isLast: false) == SeriesVerdict.Worse)
            {
                return Conclude(SeriesVerdict.Worse);
            }
        }

        series.Cancel.ThrowIfCancellationRequested();
        return Conclude(gate.Series.Judge(isLast: true));
    }

    /// <summary>
    /// Chooses the next kind of round. Short rounds find most regressions sooner, so the first soak round waits until
    /// there are enough of them for a pass. A pass requires the soak round, so it runs even if the budget is spent.
    /// </summary>
    private RoundKind? Next(RoundSeries rounds)
    {
        var isNeeded = rounds.CanSoak && rounds.Soaks < rounds.MinSoaks && gate.Series.Pairs >= SeriesRule.MinPairs;
        var isRepeatDue = gate.Series.WantsSoak && !series.IsOver;
        return isNeeded || isRepeatDue ? RoundKind.Soak : rounds.NextExcept(gate.Series.Settled);
    }

    private GateFindings Conclude(SeriesVerdict verdict)
    {
        if (verdict == SeriesVerdict.Worse)
        {
            return gate with { Verdict = GateVerdict.Regression };
        }

        if (gate.Series.Limits.Any(limit => limit.IsMissed))
        {
            return gate with { Verdict = GateVerdict.Missed };
        }

        if (verdict == SeriesVerdict.NotWorse)
        {
            return gate.Series.IncompleteResources is { } why
                ? gate with { Verdict = GateVerdict.Undecided, Reason = "no regression was seen, but " + why }
                : gate with { Verdict = GateVerdict.Passed };
        }

        return gate with
        {
            Verdict = GateVerdict.Undecided,
            Reason = gate.Series.Pairs >= SeriesRule.MinPairs ? null
                : $"time ran out after {Units.Count(gate.Series.Pairs, "pair")} of runs, and a verdict needs "
                    + $"{SeriesRule.MinPairs}; increase --budget",
        };
    }

    /// <summary>
    /// Records the versions that ran. Returns the gate's final result if a run is unusable, and null otherwise.
    /// </summary>
    private GateFindings? Take(IReadOnlyList<FinishedRun> round)
    {
        series.Cancel.ThrowIfCancellationRequested();
        gate = gate.Ran(isBaseline: true, round[0].Run.Manifest).Ran(isBaseline: false, round[1].Run.Manifest);
        var wrongFirst = round.Select(run => run.Summary).Zip(Sides)
            .OrderBy(each => each.First.ExitCode != ExitCodes.Invalid);
        foreach (var (run, side) in wrongFirst)
        {
            if (VerdictOf(run) is { } end)
            {
                var reason = $"run {run.RunId} of the {side} is {RunSeries.Describe(run)}";
                return gate with { Verdict = end, Reason = reason };
            }
        }

        return null;
    }

    /// <summary>Returns the verdict with which an unusable run ends the gate, or null if the run is usable.</summary>
    private static GateVerdict? VerdictOf(Summary summary) => summary.ExitCode switch
    {
        ExitCodes.Missed when summary.Verdict == VerdictKind.Unknown => GateVerdict.Undecided,
        ExitCodes.Ok or ExitCodes.Missed => null,
        ExitCodes.Invalid => GateVerdict.Invalid,
        ExitCodes.Undecided => GateVerdict.Undecided,
        _ => GateVerdict.Void,
    };

    private RunOptions RunOf(int side, int round)
    {
        var program = side == 0 ? gate.Baseline.Program : gate.Candidate.Program;
        var spec = options.Run.Spec.With(Flags.NodeProgram, program)
            .With(Flags.MaxLag, _lag.Nanos, options.Run.Spec.OriginOf(Flags.MaxLag));
        var context = options.Run.Context with { TestArguments = side == 0 ? [] : options.TestCandidate };
        return new RunOptions(spec, context)
            .WithSeed(options.Run.Seed + (ulong)round)
            .KeptIn(Path.Combine(series.DirectoryPath, Sides[side]));
    }
}
