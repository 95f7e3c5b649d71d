using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>The headline's sentences about which faults a run had, and what they cost its operations.</summary>
internal static class FaultNews
{
    private const int MaxKinds = 4;

    /// <summary>Says what was done to the store. A series of failovers has its own sentence.</summary>
    public static IEnumerable<News> Injected(Findings findings)
    {
        News? container = ContainerNews.Target(findings).FirstOrDefault();
        FaultRow[] applied = [.. findings.Run.Faults.Where(fault => fault.AppliedNs is not null)];
        if (applied.Length > 0 && findings.Series is null && findings.Run.Summary.Verdict.Counts())
        {
            string text = container?.Text ?? OfOneKind(applied, findings) ?? Listed(applied, findings.Run);
            yield return new News(NewsRank.Faults, text) { IsContext = true };
        }
        else if (container is not null)
        {
            yield return container;
        }
    }

    /// <summary>Gives the failures and the longest wait, as far as the sentences about outages do not.</summary>
    public static IEnumerable<News> Cost(Findings findings)
    {
        if (findings is not { Question: RunQuestion.Faults or RunQuestion.Sites, Faults.Count: > 0, Good: > 0 }
            || !findings.Run.Summary.Verdict.Counts() || RunHeadline.FailedShare(findings) is not null)
        {
            yield break;
        }

        string? longest = LongestWait(findings);
        if (SuccessRule.Failures(findings.Total) is { } failures)
        {
            string wait = longest is null ? "" : $", and the longest wait for a success {longest}";
            yield return new News(findings.Downs.Count > 0 ? NewsRank.Outage : NewsRank.Stall, failures + wait);
        }
        else if (findings.Downs.Count == 0)
        {
            string wait = longest is null ? "" : $", and the longest wait {longest}";
            yield return new News(NewsRank.Faults, NoneFailed(findings) + wait);
        }
    }

    /// <summary>
    /// Returns text such as "at the kills was 4.35 ms", or null if the wait is unknown or an outage gives it. The run's
    /// slowest operation will not do, because it may have come at any time.
    /// </summary>
    private static string? LongestWait(Findings findings)
    {
        if (findings.Downs.Count > 0 || findings.FaultOutages.Count > 0)
        {
            return null;
        }

        // A fault that leaves its node running, such as a slow link, can delay operations for as long as it lasts.
        IEnumerable<double?> whileActive =
            from fault in findings.Faults
            where FaultKinds.Find(fault.Kind)?.EndsNode != true
            from series in new[] { findings.Reads, findings.Writes }
            from window in series.Seconds.Index()
            where window.Item >= Math.Max(0, fault.Start) && window.Item < fault.End
            select Units.Finite(series.MaxUs[window.Index]);
        if (whileActive.Append(findings.StallNs / 1e3).Max() is not double micros)
        {
            return null;
        }

        string noun = findings.Faults.All(fault => fault.Kind == FaultKinds.Kill.Name) ? "kill" : "fault";
        string plural = findings.Faults.Count > 1 ? "s" : "";
        return $"at the {noun}{plural} was {Units.Micros(micros)}";
    }

    private static string NoneFailed(Findings findings)
    {
        Summary summary = findings.Run.Summary;
        long start = findings.Clock.Nanos(0);
        long end = start + summary.MeasuredNs;
        bool areAllMeasured = !summary.Operations.Any(each => each.Answered < each.Offered)
            && !findings.Run.Faults.Any(fault => fault.AppliedNs < start || fault.AppliedNs > end);
        string noun = summary.AbortRate is null ? "operation" : "transaction";
        string text = areAllMeasured ? $"No {noun} failed" : $"No measured {noun} failed";
        if (summary.AbortRate > 0)
        {
            text += " except by a conflict";
        }

        long retried = findings.Total.Sum(each => each.AnsweredAfterRetry);
        return retried == 0 ? text : $"{text} ({Units.Count(retried)} needed a retry)";
    }

    /// <summary>Returns text such as "2 of 5 nodes were killed", or null unless all faults are of one built-in kind.</summary>
    private static string? OfOneKind(FaultRow[] faults, Findings findings)
    {
        if (faults.DistinctBy(fault => (fault.Kind, IsOfOneNode(fault))).Count() > 1
            || FaultKinds.Find(faults[0].Kind) is not { } kind)
        {
            return null;
        }

        if (!IsOfOneNode(faults[0]))
        {
            string times = faults.Length > 1 ? $", {Units.Count(faults.Length)} times" : "";
            return kind.WordBetween is { } between ? $"Groups of nodes {Predicate(between, isPlural: true)}{times}" : null;
        }

        // The run may not know all nodes of a store that it did not start.
        Manifest manifest = findings.Run.Manifest;
        int nodes = faults.DistinctBy(fault => fault.Node).Count();
        string subject = manifest is { Attached: null, Nodes: > 1 }
            ? $"{Units.Count(nodes)} of {Units.Count(manifest.Nodes, "node")}" : Units.Count(nodes, "node");
        string text = $"{subject} {Predicate(kind.Word, nodes > 1)}";
        if (faults.Length > nodes)
        {
            text += $", {Units.Count(faults.Length)} times in all";
        }

        int atOnce = faults.Max(fault => faults.Count(other => IsActive(other, fault.AppliedNs!.Value)));
        if (atOnce < nodes)
        {
            text += atOnce <= 1 ? ", one at a time" : $", at most {Units.Count(atOnce)} at a time";
        }

        return text;
    }

    private static string Listed(FaultRow[] faults, RunData run)
    {
        string[] kinds = [.. faults.Select(fault => fault.Kind).Distinct()];
        string names = kinds.Length > MaxKinds ? $"of {Units.Count(kinds.Length)} kinds" : string.Join(", ", kinds);
        string verb = faults.Length == 1 ? "was" : "were";
        bool areActions = !kinds.Except(run.PlannedFaults.Where(f => f.Kind.IsAction).Select(f => f.Kind.Name)).Any();
        return areActions ? $"{Units.Count(faults.Length, "action")} {verb} requested ({names})"
            : $"{Units.Count(faults.Length, "fault")} {verb} injected ({names})";
    }

    private static bool IsOfOneNode(FaultRow fault) =>
        FaultText.TryTarget(fault.Node, out FaultTarget target) && target.Kind == TargetKind.Node;

    private static bool IsActive(FaultRow fault, long nanos) => fault.AppliedNs <= nanos && !(fault.HealedNs < nanos);

    /// <summary>Turns a kind's phrase into a predicate: "killed" into "was killed", "with slow links" into "had slow links".</summary>
    private static string Predicate(string phrase, bool isPlural)
    {
        if (phrase.Split(' ', 2) is ["with", var thing])
        {
            return "had " + (isPlural ? thing.Replace("its ", "their ", StringComparison.Ordinal) : thing);
        }

        return (isPlural ? "were " : "was ") + phrase;
    }
}
