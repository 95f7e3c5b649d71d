using System.Globalization;
using Testbed.Faults;
using Testbed.Harness.Runs.Chaos;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Runs;

/// <summary>Decides verdict, reason and exit code of a run.</summary>
internal static class RunVerdict
{
    /// <summary>Where a smaller share of the operations was sent, the load was not the one offered.</summary>
    public const double MinAttemptedShare = 0.99;

    /// <summary>
    /// The worst finding decides: invalid, interrupted, void, undecided, valid. Limits come after that.
    /// What a system, or its level of durability, never promised to keep away does not make a run invalid; it
    /// is what the run found.
    /// </summary>
    public static (VerdictKind Verdict, string Reason, int ExitCode) Of(
        RunOptions options, RunFindings found, RunMetrics metrics, HistoryCheck check, LossMetrics? loss)
    {
        var facts = options.System.Facts;
        var beyond = found.WrongBeforeLoss ? null : BeyondLevel(options, found)?.Fault.Kind;
        var promises = found.Judge(options, check);
        var isFound = promises.HasAnomalies && check.CorruptReads == 0
            && (promises.Broken.Count == 0 || beyond is not null);
        if (promises.HasAnomalies && !isFound)
        {
            var why = check.CorruptReads > 0 ? promises.Findings[0].Found : promises.WhyBroken(facts.Title);
            return (VerdictKind.Invalid, why, found.Interrupted ? ExitCodes.Interrupted : ExitCodes.Invalid);
        }

        if (found.Interrupted)
        {
            return (VerdictKind.Unchecked, "interrupted; what was recorded until then is "
                + check.Verdict.Word(), ExitCodes.Interrupted);
        }

        if (found.Reactions.FirstOrDefault(reaction => reaction.IsUnfair) is { } unfair)
        {
            return (VerdictKind.Invalid, unfair.ToString(), ExitCodes.Invalid);
        }

        if (VoidReasons(options, found, metrics, isFound) is { Count: > 0 } reasons)
        {
            return (VerdictKind.Void, string.Join("; ", reasons), ExitCodes.Void);
        }

        var failures = SuccessRule.Failures(metrics.Operations) is { } failed ? "; " + failed : "";
        var noProof = options.AllowOutage ? null : SuccessRule.WhyNoProof(metrics.Operations);
        var noSuccess = $"in the measured time {noProof}"
            + (metrics.Offered == 0 ? "; raise --rate or --duration" : ", and no outage was allowed");
        if (isFound && noProof is not null)
        {
            return (VerdictKind.Void, $"{noSuccess}; {promises.Anomalies()}", ExitCodes.Void);
        }

        if (isFound && beyond is null && check.Verdict != VerdictKind.Valid && promises.Undecided is { } undecided)
        {
            return (VerdictKind.Unknown, $"{promises.Anomalies()}; {undecided}", ExitCodes.Undecided);
        }

        // Replicas that differ do not hide an undecided check, or keys that gave no answer.
        if (isFound && (check.Verdict == VerdictKind.Invalid || (check.Verdict == VerdictKind.Valid
            && (found.FinalRead is not { Unfinished: > 0 } || options.AllowOutage))))
        {
            var promise = beyond is null ? promises.WhyNotBroken(facts.Title)
                : $"level {options.Level.Word()} does not promise to survive a {beyond}";
            return (VerdictKind.Found, $"{promises.Anomalies()}; {promise}{failures}",
                ExitCodes.Ok);
        }

        var stop = found.Reactions.FirstOrDefault(reaction => reaction.IsStop);
        var isExpectedLoss = options.AllowOutage
            && (loss is not null || (stop is not null && FaultKinds.Find(stop.Fault)?.Harm == DataHarm.Damages));
        if (found.FinalRead is { Unfinished: > 0 } final && !isExpectedLoss)
        {
            var why = loss is not null
                ? Declared(loss, options)
                : string.Create(CultureInfo.InvariantCulture,
                    $"{final.Unfinished} keys gave no answer after all faults were healed")
                    + string.Concat(found.Losses.Select(lost => "; " + lost));
            return (VerdictKind.Unknown, why, ExitCodes.Undecided);
        }

        if (check.Verdict != VerdictKind.Valid)
        {
            return (VerdictKind.Unknown, promises.Findings[0].Found, ExitCodes.Undecided);
        }

        if (noProof is not null)
        {
            return (VerdictKind.Void, noSuccess, ExitCodes.Void);
        }

        var reason = promises.WhyValid(facts.Title)
            + (loss is null ? "" : "; " + Declared(loss, options)
                + (loss.AnsweredKeys == 0 ? "" : ", nothing else was lost"));
        return (VerdictKind.Valid, reason + (stop is null ? "" : $"; {stop}") + failures, ExitCodes.Ok);
    }

    /// <summary>
    /// What is left of a run whose summary cannot be kept: nobody can look at it again. Wrong answers stay
    /// what they are.
    /// </summary>
    public static Summary NotKept(Summary summary, string problem) =>
        summary.ExitCode is ExitCodes.Invalid or ExitCodes.Interrupted or ExitCodes.Void ? summary
            : summary with
            {
                Verdict = VerdictKind.Void, ExitCode = ExitCodes.Void,
                VerdictReason = $"the run's files are not whole: {problem}; else it would be "
                    + $"{summary.Verdict.Word()}: {summary.VerdictReason}",
            };

    /// <summary>
    /// The first fault that the run's level of durability does not promise to survive; null: none.
    /// </summary>
    public static FaultRecord? BeyondLevel(RunOptions options, RunFindings found) =>
        found.Faults.Where(record => record.TookEffect
            && options.Level < record.Fault.Kind.SurvivedAt).MinBy(record => record.AppliedNanos);

    /// <summary>The reasons that were found on the way, and what only the whole run shows.</summary>
    private static List<string> VoidReasons(
        RunOptions options, RunFindings found, RunMetrics metrics, bool isWrongExpected)
    {
        List<string> reasons = [.. found.VoidReasons];
        if (found.StoppedBy is { } wrong && !isWrongExpected)
        {
            reasons.Add(
                "--fail-fast stopped the run, but the check of the whole history found nothing wrong: "
                + "one of the two is mistaken; " + FailFast.Describe(wrong, found.MeasuredFromNanos));
        }

        if ((found.DiskProblem ?? metrics.Problem) is { } problem)
        {
            reasons.Add("the run's files are not whole: " + problem);
        }

        reasons.AddRange(FaultEffects.Missing(found.Faults));
        if (options.RatePerSecond is not null)
        {
            reasons.AddRange(LoadLimits(options, found.Cpus, metrics));
        }

        return reasons;
    }

    /// <summary>What the cluster said it had lost, in words that stand in a sentence.</summary>
    private static string Declared(LossMetrics loss, RunOptions options) => string.Create(
        CultureInfo.InvariantCulture,
        $"the cluster declared its data LOST, for {loss.EmptyNodes} of {options.Nodes} nodes came back "
        + $"empty and it survives {loss.Tolerance}: it refused {loss.RefusedKeys:N0} of "
        + $"{loss.RefusedKeys + loss.AnsweredKeys:N0} keys");

    /// <summary>
    /// Whether the load came as it was offered, over the measured time alone; if not, who was the limit.
    /// </summary>
    private static IEnumerable<string> LoadLimits(
        RunOptions options, CpuUsage? cpus, RunMetrics metrics)
    {
        var system = options.System.Facts.Title;
        var isLate = metrics.ScheduleLagP99Ns > options.MaxLagNanos;
        if (isLate)
        {
            yield return (cpus?.WhyLate(system) ?? "the load generator was late")
                + string.Create(CultureInfo.InvariantCulture,
                    $": schedule lag p99 {metrics.ScheduleLagP99Ns / 1e6:F1} ms, allowed ")
                + string.Create(
                    CultureInfo.InvariantCulture, $"{options.MaxLagNanos / 1e6:F0} ms; lower --rate");
        }

        var share = metrics.Offered == 0 ? 1 : (double)metrics.Attempted / metrics.Offered;
        if (share < MinAttemptedShare)
        {
            // An operation is left out only while thousands of others wait for their answers.
            yield return (isLate ? "" : $"{system} did not keep up: ") + string.Create(
                CultureInfo.InvariantCulture, $"so many operations waited for an answer that only {share:P1} of ")
                + "those offered were sent; lower --rate";
        }
    }
}
