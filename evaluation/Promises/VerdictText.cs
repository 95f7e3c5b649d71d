using Testbed.Checker;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>Combines the causes of a verdict into the sentence that explains it.</summary>
public static class VerdictText
{
    public static string Reason(
        IReadOnlyList<Cause> causes, PromiseCheck promises, string store, IReadOnlyList<OperationSummary> operations)
    {
        VerdictKind verdict = VerdictTable.VerdictOf(causes);
        IEnumerable<string> Details(CauseKind kind) =>
            causes.Where(cause => cause.Kind == kind).Select(cause => cause.Detail);

        List<string?> clauses = [];
        if (verdict == VerdictKind.Valid)
        {
            string[] allowed = [.. Details(CauseKind.AllowedDataLoss), .. Details(CauseKind.AllowedStop).Take(1)];
            clauses.Add(OfCheck(causes, promises, store, operations));

            // Data loss or a stopped node already explains why some guarantees could not be checked.
            clauses.AddRange(allowed.Length > 0 ? allowed : Details(CauseKind.PartlyJudged).Distinct());
            clauses.AddRange(Details(CauseKind.NotShown));
        }
        else if (verdict == VerdictKind.Invalid)
        {
            clauses.Add(causes[0].Kind == CauseKind.PromiseBroken ? promises.WhyBroken(store) : causes[0].Detail);
        }
        else
        {
            clauses.AddRange(VerdictTable.Deciding(causes).Select(cause => cause.Detail).Distinct());
            clauses.AddRange(VerdictTable.Deciding(causes).Select(cause => cause.Remedy).Distinct());
        }

        if (verdict == VerdictKind.Found)
        {
            clauses.AddRange(Details(CauseKind.AllowedStop).Take(1));

            // After anomalous reads, also report whether the replicas eventually converged.
            clauses.AddRange(causes.Where(cause => cause.Promise == Promise.Converges).Select(cause => cause.Detail));
        }

        if (verdict.Counts())
        {
            clauses.Add(OfScans(verdict, promises, operations));
            clauses.AddRange(Details(CauseKind.EndedEarly));
            clauses.Add(SuccessRule.Failures(operations));
        }
        else if (verdict != VerdictKind.Invalid && promises.HasAnomalies)
        {
            clauses.Add(promises.Anomalies());
        }

        return string.Join("; ", clauses.OfType<string>());
    }

    /// <summary>Says which promise was broken, or else what held. It is empty if no promise decides the run.</summary>
    public static string OfCheck(
        IReadOnlyList<Cause> causes, PromiseCheck promises, string store, IReadOnlyList<OperationSummary> operations)
    {
        if (VerdictTable.Deciding(causes) is [{ Kind: CauseKind.PromiseBroken }, ..])
        {
            return promises.WhyBroken(store);
        }

        bool hasScans = (promises.Scans ?? UncheckedScans(operations)) is not null;
        return VerdictTable.VerdictOf(causes) == VerdictKind.Valid ? promises.WhyValid(store, hasScans) : "";
    }

    /// <summary>Gives the result for scans. Returns null if there were none, or if a cause gives it.</summary>
    public static string? OfScans(
        VerdictKind verdict, PromiseCheck promises, IReadOnlyList<OperationSummary> operations) =>
        IsScanResultTold(promises, verdict) ? null : promises.Scans ?? UncheckedScans(operations);

    /// <summary>Returns true if the detail of a cause already gives the result for scans.</summary>
    private static bool IsScanResultTold(PromiseCheck promises, VerdictKind verdict) =>
        ScanPromise.In(promises.Findings) switch
        {
            { Held: false } scans => promises.Findings.First(finding => finding.Held == false) == scans,
            { Held: null, IsPromised: true } => verdict == VerdictKind.Valid,
            _ => false,
        };

    /// <summary>Says that the measured scans were not checked. Returns null if there were none.</summary>
    internal static string? UncheckedScans(IEnumerable<OperationSummary> operations)
    {
        long scans = operations
            .Where(o => o.Phase == PhaseNames.Measured && OperationNames.Find(o.Operation) == OperationType.Scan)
            .Sum(o => o.Answered);
        string verb = scans == 1 ? "was" : "were";
        return scans == 0 ? null : $"{Units.Count(scans, "scan")} {verb} not checked for consistency";
    }
}
