using System.Globalization;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Runs.Chaos;
using Testbed.Results;

namespace Testbed.Harness.Runs.Verdicts;

/// <summary>
/// Reports an outcome for every guarantee, planned fault and replica. Items that the run never reached are listed as
/// not evaluated, so that nothing is silently omitted.
/// </summary>
internal static class RunJudgements
{
    public static IReadOnlyList<Judgement> Of(Summary run, IReadOnlyList<FaultRecord> planned, int nodes) =>
    [
        .. run.Promises.Where(finding => finding.IsPromised || finding.IsOutOfScope).Select(OfPromise),
        .. planned.Select(fault => OfFault(fault, run)),
        .. Enumerable.Range(0, nodes).Select(node => OfReplica(LinkPlan.NodeName(node), run.Replicas)),
    ];

    private static Judgement OfPromise(PromiseFinding finding)
    {
        var name = PromiseText.Of(finding.Promise);
        return finding.Held switch
        {
            true => new(JudgedSubject.Promise, name, JudgedResult.Held, ""),
            false => new(JudgedSubject.Promise, name, JudgedResult.Broken, finding.Found),
            null => new(JudgedSubject.Promise, name, JudgedResult.NotJudged, finding.Found),
        };
    }

    /// <summary>
    /// Reports whether the store's guarantees held in the run that included this fault. Only shrinking the fault
    /// schedule can determine which fault caused a violation.
    /// </summary>
    private static Judgement OfFault(FaultRecord record, Summary run)
    {
        var id = record.Fault.Id.ToString(CultureInfo.InvariantCulture);
        if (!record.TookEffect)
        {
            return new(JudgedSubject.Fault, id, JudgedResult.NotJudged, FaultEffects.WhyNoEffect(record));
        }

        if (run.Verdict.Counts())
        {
            return run.Causes.FirstOrDefault(cause => cause.Fault == record.Fault.Id) is { } open
                ? new(JudgedSubject.Fault, id, JudgedResult.NotJudged, open.Detail)
                : new(JudgedSubject.Fault, id, JudgedResult.Held, "");
        }

        var result = run.Verdict == VerdictKind.Invalid ? JudgedResult.Broken : JudgedResult.NotJudged;
        return new(JudgedSubject.Fault, id, result, $"the run is {run.Verdict.Headline()}");
    }

    private static Judgement OfReplica(string node, ReplicaComparison? replicas)
    {
        Judgement Ended(JudgedResult result, string because) => new(JudgedSubject.Replica, node, result, because);

        if (replicas is null)
        {
            return Ended(JudgedResult.NotJudged, "the run ended before replicas were compared");
        }

        if (replicas.Corrupt.Contains(node))
        {
            return Ended(JudgedResult.Broken, "the replica holds corrupt values");
        }

        if (replicas.Differences.FirstOrDefault(each => each.Node == node) is { } difference)
        {
            return replicas.State == ReplicaState.Differ
                ? Ended(JudgedResult.Broken, $"the replica differs on {Units.Count(difference.Keys, "key")}")
                : Ended(JudgedResult.NotJudged, "the replica was still catching up");
        }

        if (replicas.Gaps.FirstOrDefault(each => each.Node == node) is { } gap)
        {
            return Ended(JudgedResult.NotJudged, gap.ToString());
        }

        return replicas.WhyNot is { } why ? Ended(JudgedResult.NotJudged, why) : Ended(JudgedResult.Held, "");
    }
}
