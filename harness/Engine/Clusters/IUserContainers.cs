namespace Testbed.Harness.Clusters;

/// <summary>A platform that can inject faults into containers that the harness did not create.</summary>
internal interface IUserContainers
{
    /// <summary>Finds the nodes of an attached store. Throws <see cref="UsageException"/> if in doubt.</summary>
    Task<FoundContainers> FindAsync(ContainerChoice choice, ClusterOptions options, CancellationToken cancel);

    /// <summary>Throws <see cref="UsageException"/> if a planned fault could not be undone.</summary>
    Task CheckAsync(ClusterOptions options, CancellationToken cancel);

    Task<ICluster> AttachAsync(ClusterOptions options, CancellationToken cancel);
}
