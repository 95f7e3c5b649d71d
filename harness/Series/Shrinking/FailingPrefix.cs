using Testbed.Checker;
using Testbed.Faults;
using Testbed.Harness.Runs;
using Testbed.Results;

namespace Testbed.Harness.Series.Shrinking;

/// <summary>The part of a failed run up to its first wrong answer or lost write.</summary>
/// <param name="Faults">The faults that took effect before the wrong answer.</param>
/// <param name="DurationNanos">The duration that a repeat needs, or null if the failure has no known time.</param>
internal sealed record FailingPrefix(IReadOnlyList<PlannedFault> Faults, long? DurationNanos)
{
    /// <summary>A repeat continues for this long after the wrong answer, because its timing will differ.</summary>
    private const long MarginNanos = 2_000_000_000;
    private const long RoundingNanos = 100_000_000;

    public static FailingPrefix Of(FinishedRun run, IReadOnlyList<PlannedFault> plan, Cause failure)
    {
        var wrongAt = new[] { FirstWrongAnswer(run, failure), FirstLoss(run, failure) }.Min();
        var applied = run.Summary.Faults.Where(fault => fault.AppliedNs < (wrongAt ?? long.MaxValue));
        List<PlannedFault> faults = [.. plan.IntersectBy(applied.Select(fault => fault.Id), fault => fault.Id)];
        var origin = run.Summary.Phases.FirstOrDefault(phase => PhaseNames.IsMeasured(phase.Name))?.StartNs;
        if (wrongAt - origin is not { } nanos)
        {
            return new FailingPrefix(faults, null);
        }

        return new FailingPrefix(faults, (Math.Max(0, nanos) / RoundingNanos * RoundingNanos) + MarginNanos);
    }

    /// <summary>
    /// Estimates when the first write was lost, because often only the final read shows a loss. Returns the first time
    /// after that write at which a fault was healed, or null if the failure is not about lost writes.
    /// </summary>
    private static long? FirstLoss(FinishedRun run, Cause failure)
    {
        if (failure.Promise is not (Promise.Linearizable or Promise.NoLostWrites))
        {
            return null;
        }

        var written = run.Run.Anomalies.FirstOrDefault(window => window.LostWrites > 0)?.TNs;
        return run.Summary.Faults.Select(fault => fault.HealedNs).Where(healed => healed > written).Min();
    }

    /// <summary>
    /// Returns the time at which the first counterexample was complete. Returns null for other failures, including
    /// violations of weaker promises, because the checker's counterexamples may then show allowed anomalies.
    /// </summary>
    private static long? FirstWrongAnswer(FinishedRun run, Cause failure)
    {
        if (failure is not { Kind: CauseKind.PromiseBroken, Promise: { } broken })
        {
            return null;
        }

        if (broken != Promise.Linearizable)
        {
            return run.Summary.Isolation?.Anomalies.Where(anomaly => anomaly.Breaks <= Promises.LevelOf(broken))
                .Min(anomaly => anomaly.Transactions.Max(transaction => (long?)transaction.CompleteNs));
        }

        return RunDirectory.Open(run.DirectoryPath).ReadVerdict()?.Violations
            .Min(violation => violation.Operations.Max(operation => (long?)operation.CompleteNs));
    }
}
