using Testbed.Evaluation;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Runs;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Harness.Series.Gate;

/// <summary>Runs the rounds that <see cref="SeriesJudge"/> asks for, until it gives a verdict.</summary>
internal sealed class GateRuns(GateOptions options, GateResult gate, RunSeries series)
{
    private readonly LagLimit _lag = new(options.Run.Load);
    private TimeSpan _attemptBegan;

    public async Task<GateResult> MakeAsync()
    {
        var rounds = options.RoundsOf([gate.Baseline, gate.Candidate], _lag, series, Discard);
        if (await rounds.MakeTrialAsync() is [_, ..] trial && Take(trial) is { } failed)
        {
            return failed;
        }

        while (true)
        {
            series.Cancel.ThrowIfCancellationRequested();
            var decision = SeriesJudge.DecideGate(rounds.StateWith(gate.Series.Rules, [gate.Series.Samples]));
            if (decision.Next is not { } name)
            {
                return gate with { Verdict = decision.Verdict!.Value, Doubt = decision.Doubt };
            }

            _attemptBegan = series.Elapsed;
            var kind = rounds.KindOf(name);
            var runs = await rounds.MakeAsync(kind, decision.IsRequired);
            if (runs.Count == 0)
            {
                continue;
            }

            if (rounds.CountOf(kind) == 1 && IsTooHardForBaseline(kind, runs))
            {
                rounds.Drop(kind);
                var why = $"{kind.OptionalTopic} (the baseline's run was {RunSeries.Describe(runs[0].Summary)})";
                gate = gate with { Unmeasured = [.. gate.Unmeasured, why] };
                continue;
            }

            if (Take(runs) is { } ended)
            {
                return ended;
            }

            gate.Series.Method = rounds.Method;
            Record(runs, isDiscarded: false);
            series.View.Detail(FormattableString.Invariant($"after {gate.Series.Pairs} pairs: {gate.Series.Progress}"));
        }
    }

    /// <summary>
    /// Returns true if the baseline cannot complete this kind of round, for example because it has no failover or
    /// limits connections. The gate then skips such rounds, unless the store violated a guarantee.
    /// </summary>
    private static bool IsTooHardForBaseline(RoundKind kind, IReadOnlyList<FinishedRun> runs) =>
        kind.OptionalTopic is not null
        && VerdictOf(runs[0].Summary) is not null
        && runs.All(run => run.Summary.ExitCode != ExitCodes.Invalid);

    private void Discard(IReadOnlyList<FinishedRun> runs)
    {
        _lag.Add(runs);
        Record(runs, isDiscarded: true);
    }

    private void Record(IReadOnlyList<FinishedRun> runs, bool isDiscarded)
    {
        var seconds = (series.Elapsed - _attemptBegan).TotalSeconds;
        _attemptBegan = series.Elapsed;
        gate.Series.Add(new GateAttempt(runs[0].Run, runs[1].Run, seconds, isDiscarded));
    }

    /// <summary>
    /// Records the versions that ran. Returns the gate's final result if a run is unusable, and null otherwise.
    /// </summary>
    private GateResult? Take(IReadOnlyList<FinishedRun> round)
    {
        series.Cancel.ThrowIfCancellationRequested();
        gate = gate.Ran(isBaseline: true, round[0].Run.Manifest).Ran(isBaseline: false, round[1].Run.Manifest);
        var wrongFirst = round.Select(run => run.Summary).Zip(GateOptions.Sides)
            .OrderBy(each => each.First.ExitCode != ExitCodes.Invalid);
        foreach (var (run, side) in wrongFirst)
        {
            if (VerdictOf(run) is { } end)
            {
                var reason = $"run {run.RunId} of the {side} is {RunStatus.Of(run).Word}";
                return gate with { Verdict = end, Reason = reason, Cause = TableLayout.Printable(run.VerdictReason) };
            }
        }

        return null;
    }

    /// <summary>Returns the verdict with which an unusable run ends the gate, or null if the run is usable.</summary>
    private static GateVerdict? VerdictOf(Summary summary) => summary.ExitCode switch
    {
        _ when summary.HasUsableMetrics() => null,
        ExitCodes.Invalid => GateVerdict.Invalid,
        ExitCodes.Missed or ExitCodes.Undecided => GateVerdict.Undecided,
        _ => GateVerdict.Void,
    };
}
