using Testbed.Faults;
using Testbed.Harness.Attached;
using Testbed.Harness.Attached.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;

namespace Testbed.Harness.Planning;

/// <summary>Starts a cluster of the requested kind. Throws <see cref="ClusterStartException"/> on failure.</summary>
internal static class ClusterFactory
{
    /// <summary>Starts a cluster and waits until every node responds, or attaches to an existing one.</summary>
    public static async Task<ICluster> StartAsync(
        ClusterKind kind, ClusterOptions options, CancellationToken cancel)
    {
        if (HostOf(kind, options) is { } host)
        {
            return await Cluster.StartAsync(options, host, cancel);
        }

        if (options.AttachToContainers is { } attach)
        {
            return await attach(options, cancel);
        }

        return options.System.BuiltIn is { } builtIn
            && await builtIn.WireMismatchAsync(options.AttachTo, options.Certificates, any: false, cancel)
            is { } mismatch
            ? throw new ClusterStartException(mismatch)
            : new AttachedCluster(
                options.AttachTo, options.Time, system: options.System, certificates: options.Certificates)
            {
                Commands = CommandsOf(options),
            };
    }

    /// <summary>Checks that the cluster could start, without starting anything.</summary>
    public static Task CheckAsync(ClusterKind kind, ClusterOptions options, CancellationToken cancel) =>
        HostOf(kind, options) is { } host ? Cluster.CheckAsync(options, host, cancel)
            : CommandsOf(options)?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    private static CommandFaults? CommandsOf(ClusterOptions options) =>
        options is { System.File: { } file, Faults.Count: > 0, AttachToContainers: null } ? new(options, file) : null;

    /// <summary>Returns the host factory, or null if the cluster is attached or the system has no nodes.</summary>
    private static Func<ClusterOptions, INodeHost>? HostOf(ClusterKind kind, ClusterOptions options) =>
        options.Host ?? kind switch
        {
            ClusterKind.Attach => null,
            _ when options.System.MaxNodes == 0 => null,
            ClusterKind.Process => each => new ProcessHost(each),
            _ => options.Platform is { } platform ? platform.CreateHost
                : throw new ClusterStartException($"no platform is configured for the cluster kind '{kind.Name()}'"),
        };
}
