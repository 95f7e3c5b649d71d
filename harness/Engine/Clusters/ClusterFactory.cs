using Testbed.Harness.Clusters.Processes;

namespace Testbed.Harness.Clusters;

/// <summary>Starts a cluster of the kind a person named.</summary>
internal static class ClusterFactory
{
    /// <summary>
    /// Starts the cluster and returns once every node answers; throws <see cref="ClusterStartException"/>
    /// with one line.
    /// </summary>
    public static async Task<ICluster> StartAsync(
        string kind, ClusterOptions options, CancellationToken cancel)
    {
        if ((options.Host ?? (kind == "process" && options.System.MostNodes > 0 ? o => new ProcessHost(o) : null))
            is { } host)
        {
            return await Cluster.StartAsync(options, host, cancel).ConfigureAwait(false);
        }

        var cluster = await StartKindAsync(kind, options, cancel).ConfigureAwait(false);
        try
        {
            return await WireCheck.MismatchAsync(
                options.System, cluster.Addresses, options.Certificates, any: false, cancel)
                .ConfigureAwait(false) is { } mismatch ? throw new ClusterStartException(mismatch) : cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Throws <see cref="ClusterStartException"/> for what would keep a cluster from starting, as far as it
    /// shows before anything is started.
    /// </summary>
    public static async Task CheckAsync(string kind, ClusterOptions options, CancellationToken cancel)
    {
        if (kind == "process")
        {
            await Cluster.CheckAsync(options, o => new ProcessHost(o), cancel).ConfigureAwait(false);
        }
        else if (options.Platform is { } platform)
        {
            await platform.CheckAsync(options, cancel).ConfigureAwait(false);
        }
    }

    private static async Task<ICluster> StartKindAsync(
        string kind, ClusterOptions options, CancellationToken cancel) =>
        kind switch
        {
            "attach" => new AttachedCluster(
                options.AttachTo, system: options.System, certificates: options.Certificates),

            // Its client is all there is to start: a store of its own, or the way to one.
            _ when options.System.MostNodes == 0 => new AttachedCluster([], system: options.System),
            _ when options.Platform is { } platform =>
                await platform.StartAsync(options, cancel).ConfigureAwait(false),
            _ => throw new ClusterStartException($"there is no cluster of the kind '{kind}'"),
        };
}
