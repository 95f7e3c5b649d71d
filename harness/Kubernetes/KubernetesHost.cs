using System.Security.Cryptography;
using k8s;
using k8s.Models;
using Testbed.Evaluation;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Kubernetes.Pods;
using Testbed.Injectors;
using static Testbed.Harness.Clusters.Containers.ContainerLayout;

namespace Testbed.Harness.Kubernetes;

/// <summary>
/// Runs nodes on Kubernetes. Each start of a node creates a new Pod, behind a Service with a stable address. All
/// objects carry the cluster's label.
/// </summary>
internal sealed class KubernetesHost(ClusterOptions options) : INodeHost
{
    private readonly string _id = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(5));
    private readonly RunningPod?[] _lives = new RunningPod?[options.Nodes];
    private Cluster? _cluster;
    private KubeApi? _api;
    private PodAccess? _access;
    private GeneratorPods? _generators;
    private PodVolumes? _volumes;
    private PodWatch? _watch;
    private PodLinks? _links;
    private LinkController? _controller;
    private NamedPod[] _pods = [];
    private LinkPlan[] _linkPlans = [];
    private string[] _linkControls = [];
    private volatile bool _isRouteChecked;

    public IGeneratorPlaces? Generators => _generators;

    public IReadOnlyDictionary<string, string> Facts => new Dictionary<string, string>
    {
        ["server"] = _api!.Name,
        ["image"] = NodePods.ImageOf(options),
        ["access"] = _access!.IsDirect ? "addresses of the Services" : "through the API server",
        ["figures"] = "what nodes say of themselves",
        ["machines"] = string.Join(", ", Machines.Select(node => $"{node.Name} on {node.Machine}")),
    };

    public IReadOnlyList<string> Notes =>
    [
        .. Machines.Concat(_generators!.Machines).Where(each => each.Machine.Length > 0)
            .GroupBy(each => each.Machine, each => each.Name, StringComparer.Ordinal)
            .Where(shared => shared.Count() > 1).Select(shared =>
                $"{string.Join(", ", shared.SkipLast(1))} and {shared.Last()} share the machine "
                + $"{shared.Key}: they compete for CPU time, and fail together if it goes down"),
        .. _access!.IsDirect || _generators.Machines.Count > 0 ? Array.Empty<string>()
            : ["operations went through the API server, which adds to every latency; to avoid this, use --generators, "
                + "or --node-access direct if Services are reachable from here"],
    ];

    private IEnumerable<(string Name, string Machine)> Machines =>
        _pods.Select((pod, node) => (LinkPlan.NodeName(node), pod.Machine));

    public Task CheckAsync(Launch launch, CancellationToken cancel) =>
        StartingAsync(() => ConnectAsync(cancel));

    public Task<ClusterSite> OpenAsync(Cluster cluster, Launch launch, CancellationToken cancel) =>
        StartingAsync(async () =>
        {
            Directory.CreateDirectory(options.LogDirectory);
            var api = await ConnectAsync(cancel);
            options.Tell($"{api.Name} runs image {NodePods.ImageOf(options)}");
            KubeOwners.OfUser.Add(_id);
            _cluster = cluster;
            _access = new PodAccess(api, options.Kube, options.NodeAccess);
            string[] names = [.. _lives.Select((_, node) => LinkPlan.NodeName(node))];
            var hosts = await MakePartsAsync(api, names, launch);
            _pods = [.. names.Select(name => new NamedPod(
                api, PodSpecs.NameOf(_id, name), PodSpecs.Node,
                Path.Combine(options.LogDirectory, name + ".log")))];
            var entry = launch.LinkProxy ? PodLinks.DoorPort : ClientPort;
            _generators = new GeneratorPods(
                api, options, _id, _access, [.. hosts.Select(host => At(host, entry))]);
            _watch = new PodWatch(
                api, KubeLabels.Selector(_id), Path.Combine(options.LogDirectory, "kubernetes-events.log"), See);
            string[] direct = [.. hosts.Select(host => At(host, ClientPort))];
            var (ways, doors) = (WaysTo(ClientPort), launch.LinkProxy ? WaysTo(entry) : null);
            if (launch.LinkProxy)
            {
                _links = new PodLinks(options.Nodes, options.Certificates);
                _controller = new LinkController(_links, options.Nodes, options.Time);
                _linkPlans = [.. names.Select((_, node) => PodLinks.PlanOf(node, ClientPort, direct))];
                _linkControls = WaysTo(PodLinks.ControlPort);
            }

            return new ClusterSite([.. ways.Select((way, node) =>
                SiteOf(options, way, _linkPlans.ElementAtOrDefault(node)?.NodeView(node) ?? direct)
                    with { ClientAddress = doors?[node] ?? way })])
            {
                Places = [.. Places(options.System, direct).Select((at, node) => _access.ViewOf(_pods[node].Name, at))],
                Links = _controller,
                KeepsData = _volumes is not null,
                IsRemote = true,
            };

            string[] WaysTo(int port) =>
                [.. hosts.Select((host, node) => _access.WayTo(_pods[node].Name, host, port))];
        });

    public Task<IRunningNode> LaunchAsync(NodeLaunch node, CancellationToken cancel) => StartingAsync(
        async Task<IRunningNode> () =>
        {
            var (index, pod) = (node.Node, _pods[node.Node]);
            var plan = NodePods.Of(options, _id, node, _linkPlans.ElementAtOrDefault(index));
            options.Tell($"{plan.Name}: {string.Join(' ', plan.Arguments.Select(ShellWord.Quote))}");
            await RemoveAsync(index);
            await pod.MakeAsync(PodSpecs.Pod(plan), options.Kube.MachineWait, cancel);
            var shell = new PodShell(_api!, pod.Name);
            var life = _lives[index] = new RunningPod(pod, shell, _access!, () => _cluster!.AnswersAsync(index));
            await life.OpenAsync(cancel);
            if (_access!.NeedsRouteCheck && !_isRouteChecked)
            {
                await CheckRouteAsync(index, life, shell, cancel);
            }

            if (_links is not null
                && !await _links.AttachAsync(index, _linkControls[index], cancel))
            {
                throw new KubeException($"the node's link proxy is not responding at {_linkControls[index]}"
                    + (life.Trouble is { } why ? "; " + why : ""));
            }

            return life;
        },
        $"{node.Name} could not be started: ");

    public async Task WipeAsync(int node, CancellationToken cancel)
    {
        try
        {
            await RemoveAsync(node);
            await (_volumes?.RenewAsync(LinkPlan.NodeName(node), cancel) ?? Task.CompletedTask);
        }
        catch (KubeException e)
        {
            throw new NodeControlException(e.Message);
        }
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            // Ignore errors here: the cleanup by label below also deletes any remaining Pod.
            await Task.WhenAll(_pods.Select((_, node) => RemoveAsync(node)))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_cluster is not null)
            {
                await KubeRemoval.ClusterAsync(_api!, _id);
                KubeOwners.OfUser.Remove(_id);
            }
        }
        catch (KubeException e)
        {
            // Only warn, because a failed cleanup does not affect the run's result.
            options.Warn($"Pods may be left behind: {e.Message}; "
                + "remove them with: harness cluster prune --cluster kubernetes");
        }
        finally
        {
            await (_watch?.DisposeAsync() ?? default);
            await (_access?.DisposeAsync() ?? default);
            _controller?.Dispose();
            _api?.Dispose();
        }
    }

    private async Task<KubeApi> ConnectAsync(CancellationToken cancel)
    {
        _api = await KubeApi.ConnectAsync(options.Kube, cancel);
        await KubeRights.RequireAsync(_api, KubeRights.NeededBy(options));
        return _api;
    }

    private async Task CheckRouteAsync(int node, RunningPod life, PodShell shell, CancellationToken cancel)
    {
        var check = new RouteCheck(shell.SocketTablesAsync, ClientPort);
        if (!await check.ListensAsync(life.Exit, options.System.Launcher.StartTimeout, cancel))
        {
            throw new KubeException($"the node is not listening on port {ClientPort}; its log ends with: "
                + options.System.Redact(await life.LastLogLineAsync()));
        }

        await check.RequireAsync(_cluster!.Site.Nodes[node].Address, RouteCheck.Timeout, cancel);
        _isRouteChecked = true;
    }

    /// <summary>
    /// Creates the volumes, Secret and Services, which outlive the Pods. Returns the Services' addresses.
    /// </summary>
    private async Task<string[]> MakePartsAsync(KubeApi api, string[] names, Launch launch)
    {
        var labels = KubeLabels.Of(_id, options.Owner);
        if (NodePods.KeepsData(options))
        {
            _volumes = new PodVolumes(api, _id, labels, options.NodeDiskBytes ?? PodVolumes.DefaultBytes);
            await Task.WhenAll(names.Select(_volumes.MakeAsync));
        }

        if (options.Certificates is { } certificates)
        {
            // A Secret keeps the certificates out of command lines and the image. Only this cluster's Pods mount it.
            var files = Directory.EnumerateFiles(certificates, "*.pem")
                .ToDictionary(file => Path.GetFileName(file), File.ReadAllBytes);
            await KubeApi.CallAsync(c => api.Client.CoreV1.CreateNamespacedSecretAsync(
                PodSpecs.Secret(_id, labels, files), api.Namespace, cancellationToken: c));
        }

        var ports = NodePods.PortsOf(options, launch);
        var hosts = await Task.WhenAll(names.Select(name => _access!.ServeAsync(_id, name, labels, ports)));
        if (options.System.BuiltIn is null)
        {
            await _access!.FenceAsync(_id);
        }

        return hosts;
    }

    private void See(V1Pod pod, bool isGone)
    {
        _generators!.See(pod, isGone);
        for (var node = 0; node < _pods.Length; node++)
        {
            if (_pods[node].See(pod, isGone))
            {
                _lives[node]?.Consider();
            }
        }
    }

    private async Task RemoveAsync(int node)
    {
        await (Interlocked.Exchange(ref _lives[node], null)?.DisposeAsync() ?? default);
        await _pods[node].RemoveAsync();
    }

    private static async Task<T> StartingAsync<T>(Func<Task<T>> step, string before = "")
    {
        try
        {
            return await step();
        }
        catch (Exception e) when (e is KubeException or NodeControlException)
        {
            throw new ClusterStartException(before + e.Message);
        }
    }
}
