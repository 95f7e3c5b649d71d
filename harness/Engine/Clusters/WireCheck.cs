using Testbed.Harness.Systems;

namespace Testbed.Harness.Clusters;

/// <summary>
/// Finds out whether nodes speak this program's wire version: a client of another one is refused by every
/// node until its time is up.
/// </summary>
internal static class WireCheck
{
    /// <summary>
    /// One line with both versions when the first node that answers, or <paramref name="any"/> of them,
    /// speaks another version; null otherwise.
    /// </summary>
    public static async Task<string?> MismatchAsync(
        SystemDescription system, IEnumerable<string> addresses, string? certificates, bool any,
        CancellationToken cancel)
    {
        if (!system.HasStatusApi)
        {
            return null;
        }

        var probe = system.CreateProbe([], certificates);
        using var connections = probe as IDisposable;
        return await MismatchAsync(probe, addresses, any, cancel).ConfigureAwait(false);
    }

    /// <summary>The same with a probe that is there.</summary>
    public static async Task<string?> MismatchAsync(
        INodeProbe probe, IEnumerable<string> addresses, bool any, CancellationToken cancel)
    {
        foreach (var address in addresses)
        {
            if (!await probe.IsServingAsync(address, cancel).ConfigureAwait(false))
            {
                continue;
            }

            if (await probe.WireRefusalAsync(address, cancel).ConfigureAwait(false) is { } refusal)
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

    /// <summary>Throws <see cref="AttachException"/> with that line.</summary>
    public static async Task RequireAsync(
        SystemDescription system, IEnumerable<string> addresses, string? certificates, bool any,
        CancellationToken cancel)
    {
        if (await MismatchAsync(system, addresses, certificates, any, cancel)
            .ConfigureAwait(false) is { } mismatch)
        {
            throw new AttachException(mismatch);
        }
    }
}
