using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Holds limits against what a run found.</summary>
public static class LimitCheck
{
    /// <summary>
    /// The summary with its limits. A valid run that misses one says so in exit code and reason. Figures
    /// of others prove nothing, so their limits are not judged.
    /// </summary>
    public static Summary Judge(Summary run, IReadOnlyList<Limit> limits)
    {
        ArgumentNullException.ThrowIfNull(run);
        ArgumentNullException.ThrowIfNull(limits);
        bool isValid = run.Verdict.Counts();
        (LimitFinding Finding, string? Missed)[] held = [.. limits.Select(limit => limit.Hold(run))];
        string missed = string.Join(" and ", held.Select(one => one.Missed).OfType<string>());
        Summary judged = run with
        {
            Limits = [.. run.Limits,
                .. held.Select(one => isValid ? one.Finding : one.Finding with { IsMet = null })],
        };
        return missed.Length == 0 || !isValid ? judged : judged with
        {
            ExitCode = Standing.MissedExitCode, VerdictReason = $"{run.VerdictReason}, but {missed}",
        };
    }
}
