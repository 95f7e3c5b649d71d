using Testbed.Clients;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Runs.Chaos;
using Testbed.Harness.Runs.EarlyStops;
using Testbed.Harness.Runs.Measurements;
using Testbed.Operations;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Runs.Verdicts;

/// <summary>
/// Collects the causes of a run's verdict. The rules are independent of each other; <see cref="VerdictTable"/> ranks
/// the causes.
/// </summary>
internal sealed record RunVerdict(IReadOnlyList<Cause> Causes, string Reason)
{
    /// <summary>
    /// The minimum fraction of the offered operations that must be sent. Below this, the run is VOID.
    /// </summary>
    public const double MinAttemptedShare = 0.99;

    private const string LowerRate = "lower --rate";

    /// <inheritdoc cref="Summary.CheckReason"/>
    public string? CheckReason { get; private init; }

    /// <inheritdoc cref="Summary.ScanReason"/>
    public string? ScanReason { get; private init; }

    public VerdictKind Verdict => VerdictTable.VerdictOf(Causes);

    public int ExitCode => VerdictTable.ExitCodeOf(Causes);

    public static RunVerdict Of(
        StoreSetup store, LoadSettings load, FaultSettings faults, RunFindings found, RunMetrics metrics,
        HistoryCheck check, LossMetrics? loss)
    {
        var title = store.System.Facts.Title;
        var promises = found.Judge(store, check);
        var causes = VerdictTable.Sorted(
        [
            .. PromiseCauses.Of(promises, title, Excuse(store, found, check)),
            .. found.Causes,
            .. found.Reactions.Where(reaction => reaction.IsStop).Select(stop => stop.ToCause()),
            .. OfEnd(found, check, promises),
            .. OfFiles(found, metrics),
            .. OfMissingFaults(faults, found),
            .. FaultEffects.Unmet(metrics.Attempted == 0 ? [] : found.Faults, metrics.LastMeasuredEndNs),
            .. FaultEffects.Unhealed(found.Faults),
            .. store.IsAttached ? FaultEffects.Unobserved(found.Faults, found.Failovers, metrics.Blind) : [],
            .. OfLoad(store, load, faults, found, metrics),
            .. OfSuccess(load, faults, found, metrics),
            .. OfFinalRead(store, faults, found, metrics, loss),
        ]);

        // Whatever stopped the run early normally fails it, but a pass must not depend on that.
        if (found.FinalRead is null && VerdictTable.ExitCodeOf(causes) == VerdictTable.OkExitCode)
        {
            causes = VerdictTable.Sorted([.. causes, new(CauseKind.NotShown, "the final read did not take place")]);
        }

        causes = [.. causes.Select(cause => WithStoresWords(cause, metrics))];
        var reason = VerdictText.Reason(causes, promises, title, metrics.Operations);
        if (VerdictTable.VerdictOf(causes).Counts() && PoolText.Limit(metrics.PoolWait) is { } limit)
        {
            reason += "; " + limit;
        }

        var verdict = VerdictTable.VerdictOf(causes);
        var checkReason = VerdictText.OfCheck(causes, promises, title, metrics.Operations);
        if (found.Reordering is { } reordering && verdict == VerdictKind.Invalid)
        {
            reason += "; " + reordering;
            causes = [causes[0] with { Remedy = store.System.Redact(reordering) }, .. causes.Skip(1)];
        }

        return new RunVerdict(
            [.. causes.Select(cause => cause with { Detail = store.System.Redact(cause.Detail) })],
            store.System.Redact(reason))
        {
            CheckReason = store.System.Redact(checkReason),
            ScanReason = verdict.Counts() ? VerdictText.OfScans(verdict, promises, metrics.Operations) : null,
        };
    }

    /// <summary>
    /// Updates the verdict after a failure to save the summary, because the run cannot be inspected later.
    /// </summary>
    public static Summary NotKept(Summary summary, string problem)
    {
        var cause = FilesIncomplete(problem);
        var judged = summary.WithCauses(cause);
        if (judged.Verdict == summary.Verdict)
        {
            return judged;
        }

        return judged with
        {
            VerdictReason = $"{cause.Detail}; otherwise it would be {summary.Verdict.Word()}: {summary.VerdictReason}",
        };
    }

    /// <summary>
    /// Returns the first fault that is allowed to lose data at the run's durability level, or null if there is none.
    /// </summary>
    public static FaultRecord? BeyondLevel(StoreSetup store, RunFindings found) =>
        found.Faults.Where(record => record.TookEffect
            && store.Level < record.Fault.Kind.SurvivedAt).MinBy(record => record.AppliedNanos);

    private static Cause WithStoresWords(Cause cause, RunMetrics metrics)
    {
        if (cause.Kind is not (CauseKind.RecordsNotLoaded or CauseKind.NeverSucceeded))
        {
            return cause;
        }

        return cause with { Detail = string.Join("; ", MostFrequentError(metrics).Prepend(cause.Detail)) };
    }

    private static IEnumerable<string> MostFrequentError(RunMetrics metrics) =>
        metrics.Reasons.Take(1).Select(reason => "the most frequent error: " + reason.Key);

    /// <summary>
    /// Returns the reason why anomalies are acceptable in this run, or null if the store's guarantees apply.
    /// </summary>
    private static string? Excuse(StoreSetup store, RunFindings found, HistoryCheck check)
    {
        // Lost commits violate every isolation level, so a weaker promise could not allow for them.
        if (check is { Isolation: not null, Result.Counts.LostWrites: > 0 }
            && store.Caveats.FirstOrDefault(each => each.Weakness == Weakness.LosesWrites) is { } caveat)
        {
            return caveat.Why;
        }

        // A cache may restart empty, so its guarantees apply at every durability level.
        if (store.Promises.AllowsMisses || found.WrongBeforeLoss || BeyondLevel(store, found) is not { } beyond)
        {
            return null;
        }

        return $"durability level {store.Level.Word()} does not guarantee that data survives a {beyond.Fault.Kind}";
    }

    private static IEnumerable<Cause> OfEnd(RunFindings found, HistoryCheck check, PromiseCheck promises)
    {
        if (found.Interrupted)
        {
            yield return new Cause(
                CauseKind.Interrupted, "interrupted; the history recorded so far is " + check.Verdict.Word());
        }

        foreach (var node in found.FinalState?.Down ?? [])
        {
            yield return new Cause(CauseKind.NodeLeftDown, $"{node} was still down when the run ended") { Node = node };
        }

        if (found.FinalState is { Leadership: Leadership.TooManyPrimaries or Leadership.NoPrimary } state)
        {
            yield return new Cause(
                CauseKind.NoSinglePrimary, Invariant($"the store had {state.Primaries.Count} primaries when the run ended"));
        }

        if (found.StoppedBy is { } violation && !promises.HasAnomalies)
        {
            yield return new Cause(CauseKind.CheckersDisagree,
                "--fail-fast stopped the run, but the full history check found no violation, "
                + "so one of the two checkers has a bug; " + FailFast.Describe(violation, found.MeasuredFromNanos));
        }
    }

    private static IEnumerable<Cause> OfMissingFaults(FaultSettings faults, RunFindings found)
    {
        // A series of failovers has already said why it stopped.
        var expected = found.FinalRead is null ? found.Faults : found.PlannedFaults;
        return faults.Failovers > 0 ? [] : FaultEffects.Missing(expected);
    }

    private static IEnumerable<Cause> OfFiles(RunFindings found, RunMetrics metrics) =>
        (found.DiskProblem ?? metrics.Problem) is { } problem ? [FilesIncomplete(problem)] : [];

    private static Cause FilesIncomplete(string problem) =>
        new(CauseKind.FilesIncomplete, "the run's files are incomplete: " + problem);

    /// <summary>
    /// Reports whether the generator fell behind or shed operations during the measurement phase, and names the
    /// bottleneck.
    /// </summary>
    private static IEnumerable<Cause> OfLoad(
        StoreSetup store, LoadSettings load, FaultSettings faults, RunFindings found, RunMetrics metrics)
    {
        if (!load.Shape.IsPaced)
        {
            yield break;
        }

        var title = store.System.Facts.Title;
        var isLate = metrics.ScheduleLagP99Ns > load.MaxLagNanos;
        if (isLate && metrics.LongestPauseNs >= Math.Max(RunMetrics.NotablePauseNanos, metrics.ScheduleLagP99Ns ?? 0))
        {
            yield return new Cause(CauseKind.LoadLate,
                $"the generator fell behind because the harness or its machine paused for {Units.Nanos(metrics.LongestPauseNs)}")
            {
                Remedy = "repeat the run, or raise --max-lag",
            };
        }
        else if (isLate)
        {
            var why = found.Cpus?.WhyLate(title) ?? "the generator fell behind";
            yield return new Cause(CauseKind.LoadLate,
                Invariant($"{why}: schedule lag p99 {metrics.ScheduleLagP99Ns / 1e6:F1} ms, ")
                + Invariant($"allowed {load.MaxLagNanos / 1e6:F0} ms")) { Remedy = LowerRate };
        }

        // Stages, and retries after a fault, are meant to cause an overload. It is then a result, and not a mistake.
        var hasFaults = found.Schedule.Count > 0 || faults.UpgradeTo is not null;
        if (load.Shape.HasStages || load.MayOverload || (load.Retries > 0 && hasFaults))
        {
            yield break;
        }

        // An operation is shed only when thousands of others are waiting for responses.
        var share = metrics.Offered == 0 ? 1 : (double)metrics.Attempted / metrics.Offered;
        if (share < MinAttemptedShare)
        {
            var blame = isLate ? "" : $"{title} did not keep up: ";
            yield return new Cause(CauseKind.LoadShed,
                Invariant($"{blame}so many operations were waiting for a response that only {share:P1} of ")
                + "those offered were sent") { Remedy = LowerRate };
        }

        // A pool to nodes on this machine is full only if they are overloaded, which the failures then show.
        if (store.IsAttached && metrics.PoolWait is { } wait
            && wait.GaveUp > (1 - MinAttemptedShare) * wait.Operations)
        {
            yield return new Cause(CauseKind.ClientLimited, PoolText.Unsent(wait)) { Remedy = PoolText.Remedy };
        }
    }

    private static IEnumerable<Cause> OfSuccess(
        LoadSettings load, FaultSettings faults, RunFindings found, RunMetrics metrics)
    {
        var endedEarly = found.MeasuredFromNanos is null && (found.Interrupted || found.Causes.Count > 0);
        if (endedEarly || found.WasGivenUp || SuccessRule.WhyNoProof(metrics.Operations) is not { } why)
        {
            return [];
        }

        var cause = new Cause(CauseKind.AllowedOutage, "during the measurement phase, " + why);
        if (!faults.AllowOutage && !(load.Shape.HasStages && IsOverloaded(found, metrics)))
        {
            cause = new Cause(CauseKind.NeverSucceeded, cause.Detail)
            {
                Remedy = metrics.Offered == 0 ? "raise --rate or --duration"
                    : FutilityWatch.OverloadAdvice + "; if you expected this, add --allow-outage",
            };
        }

        return SuccessRule.NeverSucceeded(metrics.Operations)
            .Select(operation => cause with { Operation = operation }).DefaultIfEmpty(cause);
    }

    /// <summary>
    /// Returns true if the store fell behind before any fault, but had served every type of operation in the warm-up.
    /// </summary>
    private static bool IsOverloaded(RunFindings found, RunMetrics metrics)
    {
        var firstFault = found.Faults.Min(record => record.AppliedNanos) ?? long.MaxValue;
        var served = metrics.Operations.Where(row => row.Phase == PhaseNames.WarmUp && row.Ok > 0);
        return metrics.Stages?.Any(stage => stage.LimitedBy == StageLimits.Store && stage.EndNs <= firstFault) == true
            && !SuccessRule.NeverSucceeded(metrics.Operations).Except(served.Select(row => row.Operation)).Any();
    }

    private static IEnumerable<Cause> OfFinalRead(
        StoreSetup store, FaultSettings faults, RunFindings found, RunMetrics metrics, LossMetrics? loss)
    {
        var unanswered = found.FinalRead?.Unfinished ?? 0;
        if (loss is not null)
        {
            var declared = Invariant($"the cluster declared its data LOST, because {loss.EmptyNodes} of {store.Nodes} ")
                + Invariant($"nodes came back empty and it tolerates {loss.Tolerance}: it refused ")
                + Invariant($"{loss.RefusedKeys:N0} of {loss.RefusedKeys + loss.AnsweredKeys:N0} keys");
            if (unanswered > 0 && !faults.AllowOutage)
            {
                return [new Cause(CauseKind.KeysUnanswered, declared)];
            }

            var rest = loss.AnsweredKeys == 0 ? "" : ", nothing else was lost";
            return [new Cause(CauseKind.AllowedDataLoss, declared + rest)];
        }

        var stoppedOnDamage = found.Reactions.Any(
            reaction => reaction.IsStop && FaultKinds.Find(reaction.Fault)?.Harm == DataHarm.Damages);
        if (unanswered == 0 || found.StoppedBy is not null || (faults.AllowOutage && stoppedOnDamage))
        {
            return [];
        }

        if (found.StuckEntrance is { } stuck)
        {
            const string Remedy = "to test the cluster itself, give the address of each node in --nodes";
            var detail = $"{stuck}, so {Units.Count(unanswered, "key")} could not be read";
            return [new Cause(CauseKind.KeysUnanswered, detail) { Remedy = Remedy }];
        }

        string[] clauses =
        [
            $"{Units.Count(unanswered, "key")} could not be read after all faults were healed", .. found.Losses,
            .. MostFrequentError(metrics),
        ];
        return [new Cause(CauseKind.KeysUnanswered, string.Join("; ", clauses))];
    }
}
