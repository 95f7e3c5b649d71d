using Testbed.Evaluation;
using Testbed.Harness.Clusters;
using Testbed.Harness.Kubernetes;
using Testbed.Harness.Machine.Usage;

namespace Testbed.Harness.Cli.Kube;

/// <summary>Implements the diagnostic and cleanup commands for Kubernetes.</summary>
internal static class KubeChecks
{
    /// <summary>
    /// The result of one diagnostic check. A failed check prevents runs only if <c>IsFatal</c> is true.
    /// </summary>
    public sealed record Found(bool IsOk, string Text, bool IsFatal = true);

    /// <summary>Implements <c>cluster prune --cluster kubernetes</c>.</summary>
    public static async Task<int> PruneAsync(
        CliContext context, KubePlace place, bool all, CancellationToken cancel)
    {
        using var api = await KubeApi.ConnectAsync(place, cancel);
        var removed = await KubeRemoval.LeftoversAsync(api, all);
        var left = KubeOwners.OfUser.WhyLeft(removed.Left);
        if (removed.Clusters > 0)
        {
            context.Out.WriteLine(FormattableString.Invariant(
                $"removed {removed.Clusters} clusters: {removed.Pods} Pods, {removed.Others} Services, volumes and Secrets"));
        }

        if (removed.Clusters == 0 || left is not null)
        {
            context.Out.WriteLine(
                TableLayout.Printable(left ?? $"nothing was left behind in namespace {api.Namespace}"));
        }

        return ExitCodes.Ok;
    }

    /// <summary>Runs the checks of <c>doctor --cluster kubernetes</c>.</summary>
    public static async Task<IReadOnlyList<Found>> FindAsync(KubePlace place, CancellationToken cancel)
    {
        try
        {
            using var api = await KubeApi.ConnectAsync(place, cancel);
            var missing = await KubeRights.MissingAsync(api);
            if (missing.Count > 0)
            {
                return [new Found(true, api.Name), new Found(false, KubeRights.Refusal(api, missing))];
            }

            var orphans = await KubeRemoval.OrphansAsync(api);
            return
            [
                new Found(true, api.Name),
                new Found(true, "you have all the permissions that a run needs"),
                orphans.Count == 0 ? new Found(true, "no leftovers from earlier runs")
                    : new Found(false, FormattableString.Invariant(
                        $"{orphans.Count} orphaned clusters; remove them with: harness cluster prune --cluster kubernetes"),
                        IsFatal: false),
            ];
        }
        catch (KubeException e)
        {
            return [new Found(false, e.Message)];
        }
    }
}
