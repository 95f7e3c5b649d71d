using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using k8s;
using Testbed.Faults;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Clusters.Kubernetes.Pods;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Systems;
using Testbed.Injectors;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Clusters.Kubernetes;

/// <summary>
/// A cluster on Kubernetes: a Pod for each node, with a Service whose address stays when the Pod comes back.
/// Everything carries the cluster's label, and is gone when it is disposed.
/// </summary>
internal sealed class KubernetesCluster : ICluster
{
    // Through the API server an answer takes its time.
    private static readonly TimeSpan SampleLimit = TimeSpan.FromMilliseconds(250);

    /// <summary>A busy node may leave some of them without an answer.</summary>
    private const int MostQuestions = 8;

    private readonly ClusterOptions _options;
    private readonly KubeApi _api;
    private readonly string _id = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(5));
    private readonly IReadOnlyDictionary<string, string> _labels;
    private readonly IReadOnlyDictionary<string, string>?[] _said;
    private readonly NodeGates _gates;
    private readonly PodAccess _access;
    private readonly GeneratorPods _generators;
    private readonly LostNodes _lost;
    private readonly PodVolumes? _volumes;
    private readonly PodLinks? _links;
    private readonly LinkController? _controller;
    private readonly MemberFaults _members;
    private readonly FaultTools _faults;

    /// <summary>By node: the life whose data are gone; 0 for a node that still has its first ones.</summary>
    private readonly long[] _wiped;

    private INodeProbe _probe;
    private PodNode[] _nodes = [];
    private string[] _hosts = [];
    private string[] _ways = [];
    private string[] _doors = [];
    private string[] _controls = [];
    private PodWatch? _watch;
    private bool _disposed;

    private KubernetesCluster(ClusterOptions options, KubeApi api)
    {
        (_options, _api) = (options, api);
        _labels = KubeLabels.Of(_id, options.Owner);
        _said = new IReadOnlyDictionary<string, string>?[options.Nodes];
        _gates = new NodeGates(options.Nodes);
        _wiped = new long[options.Nodes];
        _probe = options.System.CreateProbe(options.Certificates);
        _access = new PodAccess(api, options.NodeAccess);
        var entry = options.LinkProxy ? PodLinks.DoorPort : NodePods.GrpcPort;
        _generators = new GeneratorPods(
            api, options, _id, _access, () => [.. _hosts.Select(host => PodAccess.At(host, entry))]);
        _lost = new LostNodes(options.Nodes, StartAsync);
        _volumes = NodePods.KeepsData(options)
            ? new PodVolumes(api, _id, _labels, options.NodeDiskBytes ?? PodVolumes.UsualBytes) : null;
        _links = options.LinkProxy ? new PodLinks(options.Nodes, options.Certificates) : null;
        _controller = _links is null ? null : new LinkController(_links, options.Nodes);
        _members = new MemberFaults(() => Addresses, options.Nodes, options.Certificates);
        _faults = new FaultTools(
            "a Pod", SignalFaults.Of(this), LinkFaults.Of(() => _controller),
            new InnerFaults(this, node => _ways[node], (node, cause, cancel) =>
                ActAsync(node, n => n.EndByAsync(cause, cancel), cancel), OnUnexpectedExit,
                options.Certificates).Means,
            [
                _members.Transfer,
                new FaultMeans(
                    FaultKinds.Replace,
                    (_, node, cancel) => ActAsync(node, n => WipeAsync(n, cancel), cancel),
                    (_, node, cancel) => StartReplacedAsync(node, cancel)),
            ]);
    }

    /// <inheritdoc/>
    public event Action<int, string>? UnexpectedExit;

    /// <inheritdoc/>
    public IReadOnlyList<string> Addresses => _links is null ? _ways : _doors;

    /// <inheritdoc/>
    public int Count => _nodes.Length;

    /// <inheritdoc/>
    public IGeneratorPlaces Generators => _generators;

    /// <inheritdoc/>
    public bool TellsStored => _options.System.IsOwn;

    /// <inheritdoc/>
    public IReadOnlyList<IReadOnlyDictionary<string, string>?> LastStatuses => _said;

    /// <inheritdoc/>
    public string? NodeBuild =>
        NodeStatus.Text(_said.FirstOrDefault(s => s is not null), "build") is { Length: > 0 } build ? build : null;

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, string> Facts => new Dictionary<string, string>
    {
        ["server"] = _api.Name,
        ["image"] = NodePods.ImageOf(_options),
        ["access"] = _access.IsDirect ? "addresses of the Services" : "through the API server",
        ["figures"] = "what nodes say of themselves",
        ["machines"] = string.Join(", ", _nodes.Select(n => $"{n.Name} on {n.Machine}")),
    };

    /// <inheritdoc/>
    public IReadOnlyList<string> Notes =>
    [
        .. _nodes.Select(n => (n.Name, n.Machine)).Concat(_generators.Machines)
            .Where(each => each.Machine.Length > 0)
            .GroupBy(each => each.Machine, each => each.Name, StringComparer.Ordinal)
            .Where(shared => shared.Count() > 1).Select(shared =>
                $"{string.Join(", ", shared.SkipLast(1))} and {shared.Last()} share the machine {shared.Key}: they take processor time from each "
                + "other, and go down together with it"),
        .. _access.IsDirect || _generators.Machines.Count > 0 ? Array.Empty<string>()
            : ["operations went through the API server, whose speed is in every latency; with --generators they do "
                + "not, nor with --node-access direct where Services can be reached from here"],
    ];

    /// <inheritdoc/>
    public IReadOnlyList<string> Losses => _lost.Losses;

    /// <summary>
    /// Starts a cluster and returns once every node answers; throws <see cref="ClusterStartException"/> with one
    /// line, and leaves nothing behind then.
    /// </summary>
    public static async Task<KubernetesCluster> StartAsync(ClusterOptions options, CancellationToken cancel)
    {
        Directory.CreateDirectory(options.LogFolder);
        KubernetesCluster? cluster = null;
        try
        {
            cluster = new KubernetesCluster(
                options, await ConnectAsync(options, cancel).ConfigureAwait(false));
            await cluster.StartAllAsync(cancel).ConfigureAwait(false);
            return cluster;
        }
        catch (Exception e)
        {
            await (cluster?.DisposeAsync() ?? ValueTask.CompletedTask).ConfigureAwait(false);
            if (e is KubeException)
            {
                throw new ClusterStartException(e.Message);
            }

            throw;
        }
    }

    /// <summary>
    /// Throws <see cref="ClusterStartException"/> when there is no Kubernetes, or it does not allow what is needed.
    /// </summary>
    public static async Task CheckAsync(ClusterOptions options, CancellationToken cancel)
    {
        try
        {
            (await ConnectAsync(options, cancel).ConfigureAwait(false)).Dispose();
        }
        catch (KubeException e)
        {
            throw new ClusterStartException(e.Message);
        }
    }

    /// <inheritdoc/>
    public Task<string> KillAsync(int node, CancellationToken cancel) =>
        ActAsync(node, n => n.KillAsync(cancel), cancel);

    /// <inheritdoc/>
    public Task<string> StopAsync(int node, CancellationToken cancel) =>
        ActAsync(node, n => n.StopAsync(cancel), cancel);

    /// <inheritdoc/>
    public Task<string> PauseAsync(int node, CancellationToken cancel) =>
        ActAsync(node, n => n.PauseAsync(cancel), cancel);

    /// <inheritdoc/>
    public Task<string> ResumeAsync(int node, CancellationToken cancel) =>
        ActAsync(node, n => n.ResumeAsync(cancel), cancel);

    /// <inheritdoc/>
    public Task<string> StartAsync(int node, CancellationToken cancel) =>
        ActAsync(node, n => StartAgainAsync(n, cancel), cancel);

    /// <inheritdoc/>
    public Task<string> InflictAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        _faults.InflictAsync(fault, node, cancel);

    /// <inheritdoc/>
    public Task<string> RelieveAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        _faults.RelieveAsync(fault, node, cancel);

    /// <inheritdoc/>
    public async Task<int?> LeaderAsync(CancellationToken cancel) => NodeStatus.Leader(
        await Task.WhenAll(_nodes.Select(n => StatusIfUpAsync(n, cancel))).ConfigureAwait(false));

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<string, string>?> StatusAsync(int node, CancellationToken cancel)
    {
        var status = await StatusIfUpAsync(_nodes[node], cancel).ConfigureAwait(false);
        return status is null || TellsStored ? status
            : await NodeStatus.WithReadinessAsync(_probe, _ways[node], status, SampleLimit, cancel)
                .ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task<NodeRow> SampleAsync(int node, CancellationToken cancel)
    {
        var pod = _nodes[node];
        var status = await StatusIfUpAsync(pod, cancel).ConfigureAwait(false);
        _said[node] = status;
        return NodeStatus.Row(
            pod.Name, pod.State.ToString().ToLowerInvariant(), NodeStatus.Use(status), status);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_disposed)
        {
            return;
        }

        _disposed = true;
        await _lost.DisposeAsync().ConfigureAwait(false);
        foreach (var node in _nodes)
        {
            node.EndExpected = true;
        }

        try
        {
            await _members.DisposeAsync().ConfigureAwait(false);

            // A Pod that did not go is found again by its label, with everything else.
            await Task.WhenAll(_nodes.Select(n => n.RemoveAsync()))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await KubeRemoval.ClusterAsync(_api, _id).ConfigureAwait(false);
            KubeOwners.OfUser.Remove(_id);
        }
        catch (KubeException e)
        {
            // The run's result does not depend on it, and nobody above could do more.
            await Console.Error.WriteLineAsync(
                $"Pods may be left: {e.Message}; remove them with: harness cluster prune --cluster kubernetes")
                .ConfigureAwait(false);
        }
        finally
        {
            await (_watch?.DisposeAsync() ?? ValueTask.CompletedTask).ConfigureAwait(false);
            await _access.DisposeAsync().ConfigureAwait(false);
            _controller?.Dispose();
            (_probe as IDisposable)?.Dispose();
            _api.Dispose();
        }
    }

    private static async Task<KubeApi> ConnectAsync(ClusterOptions options, CancellationToken cancel)
    {
        var api = await KubeApi.ConnectAsync(options.Kube, cancel).ConfigureAwait(false);
        try
        {
            await KubeRights.RequireAsync(api, options).ConfigureAwait(false);
            return api;
        }
        catch
        {
            api.Dispose();
            throw;
        }
    }

    private async Task StartAllAsync(CancellationToken cancel)
    {
        _options.Tell($"{_api.Name} runs image {NodePods.ImageOf(_options)}");
        var ports = NodePods.PortsOf(_options);
        var names = Enumerable.Range(0, _options.Nodes).Select(LinkPlan.NodeName).ToList();
        KubeOwners.OfUser.Add(_id);
        _hosts = await Task.WhenAll(names.Select(name => _access.ServeAsync(_id, name, _labels, ports)))
            .ConfigureAwait(false);
        await Task.WhenAll(names.Select(name => _volumes?.MakeAsync(name) ?? Task.CompletedTask))
            .ConfigureAwait(false);
        if (_options.Certificates is { } certificates)
        {
            // Neither on command lines nor in the image: only the cluster's own Pods get it.
            await KubeApi.CallAsync(c => _api.Client.CoreV1.CreateNamespacedSecretAsync(
                PodSpecs.Secret(_id, _labels, Directory.EnumerateFiles(certificates, "*.pem").ToDictionary(
                    file => Path.GetFileName(file), File.ReadAllBytes)),
                _api.Namespace, cancellationToken: c)).ConfigureAwait(false);
        }

        cancel.ThrowIfCancellationRequested();
        _nodes = [.. names.Select((_, node) => NodeOf(node))];
        _ways = WaysTo(NodePods.GrpcPort);
        (_doors, _controls) = _links is null
            ? ([], []) : (WaysTo(PodLinks.DoorPort), WaysTo(PodLinks.ControlPort));
        _watch = new PodWatch(
            _api, KubeLabels.Selector(_id), Path.Combine(_options.LogFolder, "kubernetes-events.log"),
            (pod, isGone) =>
            {
                Array.ForEach(_nodes, node => node.See(pod, isGone));
                _generators.See(pod, isGone);
            });
        if (_options.System.Needs is not null)
        {
            (_probe as IDisposable)?.Dispose();
            _probe = _options.System.CreateProbe(ContainerCommand.Places(_options.System, _ways));
        }

        // All have machines before any is waited for: nodes of others may serve only together.
        await NodeReadiness.StartAllAsync(_nodes, LaunchAsync, cancel).ConfigureAwait(false);
        await NodeReadiness.StartAllAsync(_nodes, ServeAsync, cancel).ConfigureAwait(false);
        // Nobody listens yet to what happens between one node's start and the last one's.
        if (Array.Find(_nodes, n => n.State != NodeState.Up) is { } gone)
        {
            throw new ClusterStartException($"{gone.Name} came up and ended again: {gone.EndText()}; its log "
                + $"ends with: {await gone.LastLogLineAsync().ConfigureAwait(false)}");
        }

        if (_options.System.Needs is { } needs && await needs.FormAsync(
            ContainerCommand.Places(_options.System, _ways), cancel).ConfigureAwait(false) is { } failure)
        {
            throw new ClusterStartException(failure);
        }

        // Of which build they are: what is beside the harness here is not what runs there.
        for (var asked = 0; asked < (_options.System.IsOwn ? MostQuestions : 1) && NodeBuild is null; asked++)
        {
            _ = await this.SampleAsync(cancel).ConfigureAwait(false);
        }
    }

    private PodNode NodeOf(int node)
    {
        var name = LinkPlan.NodeName(node);
        return new PodNode(
            _api, node, name, _id, PodAccess.At(_hosts[node], NodePods.GrpcPort),
            Path.Combine(_options.LogFolder, name + ".log"))
        {
            Crashed = what => OnUnexpectedExit(node, what),
            Lost = what => _lost.Add(node, what),
            Answers = () => AnswersAsync(node),
        };
    }

    private void OnUnexpectedExit(int node, string what) => UnexpectedExit?.Invoke(node, what);

    private async Task LaunchAsync(PodNode node, CancellationToken cancel)
    {
        var pod = NodePods.Of(
            _options, _id, node.Index, [.. _nodes.Select(n => n.DirectAddress)], _wiped[node.Index] > 0);
        _options.Tell($"{pod.Name}: {string.Join(' ', pod.Arguments.Select(ShellWord.Quote))}");
        await node.LaunchAsync(PodSpecs.Pod(pod), _options.Kube.MachineWait, cancel).ConfigureAwait(false);
    }

    private async Task ServeAsync(PodNode node, CancellationToken cancel)
    {
        try
        {
            await (_links?.AttachAsync(node.Index, _controls[node.Index], cancel) ?? Task.CompletedTask)
                .ConfigureAwait(false);
            await NodeReadiness.WaitAsync(
                _probe, _ways[node.Index], node.Name, node.EndText, node.LastLogLineAsync, cancel)
                .ConfigureAwait(false);
        }
        catch (ClusterStartException e) when (_options.NodeAccess == "direct" && node.EndText() is null)
        {
            throw new ClusterStartException(
                e.Message + "; where Services cannot be reached from here, leave out --node-access direct");
        }

        node.MarkUp();
    }

    private async Task<string> StartAgainAsync(PodNode node, CancellationToken cancel)
    {
        if (node.State is NodeState.Up or NodeState.Paused)
        {
            // Its machine went away, and whoever brought it back was quicker; or an undo goes on.
            return "it runs already";
        }

        var begun = Stopwatch.GetTimestamp();
        try
        {
            // Without a volume of its own the data went with the former Pod.
            _wiped[node.Index] = _volumes is null ? long.Max(1, _wiped[node.Index]) : _wiped[node.Index];
            await LaunchAsync(node, cancel).ConfigureAwait(false);
            await ServeAsync(node, cancel).ConfigureAwait(false);
        }
        catch (ClusterStartException e)
        {
            throw new NodeControlException(e.Message);
        }

        return string.Create(CultureInfo.InvariantCulture,
            $"serving after {Stopwatch.GetElapsedTime(begun).TotalMilliseconds:F0} ms in a new Pod on {node.Machine}");
    }

    private async Task<string> WipeAsync(PodNode node, CancellationToken cancel)
    {
        _wiped[node.Index] = long.Max(1, _options.System.ChangesMembers
            ? await _members.VoterAsync(node.Index, cancel).ConfigureAwait(false) : 0);
        var killed = node.State is NodeState.Up or NodeState.Paused
            ? await node.KillAsync(cancel).ConfigureAwait(false) : "it was down";
        try
        {
            await node.RemoveAsync().ConfigureAwait(false);
            await (_volumes?.RenewAsync(node.Name, cancel) ?? Task.CompletedTask).ConfigureAwait(false);
        }
        catch (KubeException e)
        {
            throw new NodeControlException(e.Message);
        }

        return killed + ", its data removed";
    }

    private async Task<string> StartReplacedAsync(int node, CancellationToken cancel)
    {
        var started = await StartAsync(node, cancel).ConfigureAwait(false);
        return _options.System.ChangesMembers
            ? $"{started}; {await _members.ReplacedAsync(node, _wiped[node], cancel).ConfigureAwait(false)}" : started;
    }

    private async Task<bool> AnswersAsync(int node)
    {
        for (var asked = 0; asked < MostQuestions; asked++)
        {
            if (await NodeStatus.AskAsync(_probe, _ways[node], SampleLimit, CancellationToken.None)
                .ConfigureAwait(false) is not null)
            {
                return true;
            }
        }

        return false;
    }

    private async Task<IReadOnlyDictionary<string, string>?> StatusIfUpAsync(
        PodNode node, CancellationToken cancel) =>
        node.State == NodeState.Up
            ? await NodeStatus.AskAsync(_probe, _ways[node.Index], SampleLimit, cancel).ConfigureAwait(false)
            : null;

    private Task<string> ActAsync(int node, Func<PodNode, Task<string>> act, CancellationToken cancel) =>
        _gates.PassAsync(node, () => act(_nodes[node]), cancel);

    /// <summary>host:port at which this process reaches a port of every node.</summary>
    private string[] WaysTo(int port) =>
        [.. _hosts.Select((host, node) => _access.WayTo(_nodes[node].Pod, host, port))];
}
