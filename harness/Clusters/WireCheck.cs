using Testbed.Harness.Stores;

namespace Testbed.Harness.Clusters;

/// <summary>
/// Checks that the nodes use the same wire protocol version as the harness. With a mismatch, every node would reject
/// the client until it times out.
/// </summary>
internal static class WireCheck
{
    /// <summary>
    /// Returns an error message if a node's wire protocol version differs from the harness's, otherwise null. Checks
    /// all responding nodes if <paramref name="any"/> is true, and otherwise only the first.
    /// </summary>
    public static async Task<string?> MismatchAsync(
        SystemDescription system, IEnumerable<string> addresses, string? certificates, bool any,
        CancellationToken cancel)
    {
        if (!system.Admin.ReportsBuild)
        {
            return null;
        }

        var probe = system.CreateProbe([], certificates);
        using var connections = probe as IDisposable;
        return await MismatchAsync(probe, addresses, any, cancel);
    }

    /// <summary>Checks for a version mismatch using an existing probe.</summary>
    public static async Task<string?> MismatchAsync(
        INodeProbe probe, IEnumerable<string> addresses, bool any, CancellationToken cancel)
    {
        foreach (var address in addresses)
        {
            if (!await probe.IsServingAsync(address, cancel))
            {
                continue;
            }

            if (await probe.WireRefusalAsync(address, cancel) is { } refusal)
            {
                return $"{address}: {refusal}; use the same version for the harness and the nodes";
            }

            if (!any)
            {
                return null;
            }
        }

        return null;
    }

    /// <summary>Throws <see cref="AttachException"/> if the versions do not match.</summary>
    public static async Task RequireAsync(
        SystemDescription system, IEnumerable<string> addresses, string? certificates, bool any,
        CancellationToken cancel)
    {
        if (await MismatchAsync(system, addresses, certificates, any, cancel) is { } mismatch)
        {
            throw new AttachException(mismatch);
        }
    }
}
