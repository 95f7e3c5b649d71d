using System.Globalization;
using k8s.Models;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Kubernetes.Pods;

namespace Testbed.Harness.Kubernetes;

/// <summary>
/// Runs each load generator in its own Pod, preferably on a machine that hosts no store node. Generators always use the
/// nodes' in-cluster addresses, even if the harness does not.
/// </summary>
/// <param name="options">The options of the cluster under load.</param>
/// <param name="nodes">The in-cluster client address (host:port) of each node.</param>
internal sealed class GeneratorPods(
    KubeApi api, ClusterOptions options, string cluster, PodAccess access, IReadOnlyList<string> nodes)
    : IGeneratorPlaces
{
    private const int Port = 7200;

    private readonly List<(string Name, NamedPod Pod)> _pods = [];

    public IReadOnlyList<(string Name, string Machine)> Machines
    {
        get
        {
            lock (_pods)
            {
                return [.. _pods.Select(each => (each.Name, each.Pod.Machine))];
            }
        }
    }

    public async Task<GeneratorPlace> StartAsync(int generator, string key, CancellationToken cancel)
    {
        var plan = PlanOf(options, cluster, generator, key);
        var log = string.Create(CultureInfo.InvariantCulture, $"generator-{generator}.log");
        var pod = new NamedPod(
            api, PodSpecs.NameOf(cluster, plan.Name), plan.Container, Path.Combine(options.LogDirectory, log));
        lock (_pods)
        {
            _pods.Add((string.Create(CultureInfo.InvariantCulture, $"generator {generator}"), pod));
        }

        try
        {
            var host = await access.ServeAsync(cluster, plan.Name, plan.Labels, [Port]);
            await pod.MakeAsync(PodSpecs.Pod(plan), options.Kube.MachineWait, cancel);
            return new GeneratorPlace(access.WayTo(pod.Name, host, Port))
            {
                Nodes = nodes,
                Certificates = plan.HasCertificates ? ContainerLayout.CertificateDirectory : null,
                Ended = pod.EndText,
            };
        }
        catch (KubeException e)
        {
            throw new ClusterStartException(e.Message);
        }
    }

    /// <summary>Forwards a Pod watch event to the generators' Pods.</summary>
    public void See(V1Pod pod, bool isGone)
    {
        lock (_pods)
        {
            _pods.ForEach(each => each.Pod.See(pod, isGone));
        }
    }

    /// <summary>Deletes the generators' Pods. Their other objects are deleted with the cluster.</summary>
    public async ValueTask DisposeAsync()
    {
        List<NamedPod> pods;
        lock (_pods)
        {
            pods = [.. _pods.Select(each => each.Pod)];
        }

        try
        {
            await Task.WhenAll(pods.Select(pod => pod.RemoveAsync()));
        }
        catch (KubeException)
        {
            // The cluster's cleanup tries again and reports any failure.
        }
    }

    /// <summary>
    /// Returns the plan for a generator's Pod, which runs the harness image with its default entry point.
    /// </summary>
    internal static PodPlan PlanOf(ClusterOptions options, string cluster, int generator, string key) => new()
    {
        Cluster = cluster,
        Name = string.Create(CultureInfo.InvariantCulture, $"g{generator}"),
        Container = PodSpecs.Generator,
        Labels = KubeLabels.Of(cluster, options.Owner),
        Image = options.Kube.Image,
        Arguments =
        [
            "generator", "--listen", ContainerLayout.At("0.0.0.0", Port),
            .. options.Certificates is null ? Array.Empty<string>()
                : ["--certificates", ContainerLayout.CertificateDirectory],
        ],
        Environment = new Dictionary<string, string> { [IGeneratorPlaces.KeyVariable] = key },
        NodeSelector = options.Kube.NodeSelector,
        Cpus = options.NodeCpus,
        MemoryBytes = options.NodeMemoryBytes,
        HasCertificates = options.Certificates is not null,
    };
}
