using Testbed.Harness.Clusters;

namespace Testbed.Harness.Options;

/// <summary>The running containers that the user named.</summary>
/// <param name="Project">The Compose project, or null.</param>
/// <param name="Names">Containers, services of the project, or Pods, each with an optional <c>:port</c>.</param>
/// <param name="Service">Null unless the containers are in Kubernetes.</param>
internal sealed record ContainerChoice(string? Project, IReadOnlyList<string> Names, ServiceChoice? Service = null);

/// <summary>The Kubernetes Service through which the user's application reaches its database.</summary>
/// <param name="Partitions">True if the options ask for a partition, which needs more permissions.</param>
internal sealed record ServiceChoice(string Name, KubePlace Place, string RelayImage, bool Partitions);
