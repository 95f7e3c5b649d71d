using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using Docker.DotNet.Models;
using Testbed.Faults;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Clusters.Docker.Images;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Clusters.Packets;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Systems;
using Testbed.Injectors;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Clusters.Docker;

/// <summary>
/// A cluster of containers in a Docker engine: on a network of its own with fixed addresses, labelled, and
/// gone when it is disposed. Nodes keep container, address and data over restarts.
/// </summary>
internal sealed class DockerCluster : ICluster
{
    private const int GrpcPort = 7000;
    private const int MaxStarts = 3;
    private static readonly TimeSpan SampleLimit = TimeSpan.FromMilliseconds(200);

    private readonly ClusterOptions _options;
    private readonly Engine _engine;
    private readonly string _id;
    private INodeProbe _probe;
    private readonly List<ContainerNode> _nodes = [];
    private readonly NodeGates _gates;
    private readonly IReadOnlyDictionary<string, string>?[] _said;
    private readonly EngineEvents _events;
    private readonly FaultTools _faults;
    private readonly MemberFaults _members;
    private DataVolumes? _volumes;
    private LinkContainer? _links;
    private ContainerQueue? _packets;
    private bool _disposed;

    private DockerCluster(ClusterOptions options, Engine engine)
    {
        _options = options;
        _gates = new NodeGates(options.Nodes);
        _said = new IReadOnlyDictionary<string, string>?[options.Nodes];
        _probe = options.System.CreateProbe(options.Certificates);
        _engine = engine;
        _id = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(5));
        _events = new EngineEvents(engine, _id, Path.Combine(options.LogFolder, "engine-events.log"));
        _members = new MemberFaults(() => Addresses, options.Nodes, options.Certificates);
        _faults = new FaultTools(
            "a container", SignalFaults.Of(this), LinkFaults.Of(() => _links?.Controller),
            [new PacketFaults(() => _packets).Means],
            new ContainerFaults(engine, options).Means(ActAsync, () => _volumes, OnUnexpectedExit),
            new InnerFaults(this, node => _nodes[node].Address, (node, cause, cancel) =>
                ActAsync(node, n => n.EndByAsync(cause, cancel), cancel), OnUnexpectedExit,
                options.Certificates).Means,
            [_members.Transfer]);
    }

    /// <inheritdoc/>
    public event Action<int, string>? UnexpectedExit;

    /// <inheritdoc/>
    public IReadOnlyList<string> Addresses => _links?.ClientView ?? [.. _nodes.Select(n => n.Address)];

    /// <inheritdoc/>
    public int Count => _nodes.Count;

    /// <inheritdoc/>
    public bool TellsStored => _options.System.IsOwn;

    /// <inheritdoc/>
    public IReadOnlyList<IReadOnlyDictionary<string, string>?> LastStatuses => _said;

    /// <inheritdoc/>
    public string? NodeBuild =>
        TellsStored && Image is { Build.Length: > 0 } image ? image.Build : null;

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, string> Facts => new Dictionary<string, string>
    {
        ["engine"] = _engine.Name,
        ["image"] = Image?.Name ?? "",
        ["image_bytes"] = (Image?.Bytes ?? 0).ToString(CultureInfo.InvariantCulture),
        ["access"] = Published ? "published ports" : "addresses of the containers",
        ["figures"] = _nodes.Count == 0 ? "" : _nodes[0].FiguresFrom,
        ["control_groups"] = $"version {_engine.Info.CgroupVersion}",
    };

    /// <summary>The image the nodes run.</summary>
    private NodeImage? Image { get; set; }

    /// <summary>
    /// Starts a cluster and returns once every node answers; throws <see cref="ClusterStartException"/> with
    /// one line, and leaves nothing behind then.
    /// </summary>
    public static async Task<DockerCluster> StartAsync(ClusterOptions options, CancellationToken cancel)
    {
        var full = options with { LogFolder = Path.GetFullPath(options.LogFolder) };
        Directory.CreateDirectory(full.LogFolder);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await StartOnceAsync(full, cancel).ConfigureAwait(false);
            }
            catch (EngineException e)
            {
                throw new ClusterStartException(e.Message);
            }
            catch (ClusterStartException e) when (attempt < MaxStarts && DockerPorts.IsTaken(e.Message))
            {
                // A published port was taken between its choice and its use; others are chosen.
            }
        }
    }

    /// <summary>
    /// Throws <see cref="ClusterStartException"/> when there is no engine, or no image and nothing to make one of.
    /// </summary>
    public static async Task CheckAsync(ClusterOptions options, CancellationToken cancel)
    {
        try
        {
            using var engine = await Engine.ConnectAsync(cancel).ConfigureAwait(false);
            if ((options.NodeImage ?? options.System.Image) is { } given)
            {
                _ = await NodeImage.GivenAsync(engine, given, cancel).ConfigureAwait(false);
            }
            else
            {
                _ = NodeImage.FilesFor(engine, options.System.Program ?? options.NodeProgram);
            }
        }
        catch (EngineException e)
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

    /// <summary>
    /// Undoes a fault; a node that ended of it is started again, also where an earlier try was cut short.
    /// </summary>
    public async Task<string> RelieveAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        var done = await _faults.RelieveAsync(fault, node, cancel).ConfigureAwait(false);
        return node != FaultTarget.NoNode && _nodes[node].State is NodeState.Down or NodeState.Starting
            ? $"{done}, {await StartAsync(node, cancel).ConfigureAwait(false)}" : done;
    }

    /// <inheritdoc/>
    public async Task<int?> LeaderAsync(CancellationToken cancel) => NodeStatus.Leader(
        await Task.WhenAll(_nodes.Select(n => StatusIfUpAsync(n, cancel))).ConfigureAwait(false));

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<string, string>?> StatusAsync(int node, CancellationToken cancel)
    {
        var status = await StatusIfUpAsync(_nodes[node], cancel).ConfigureAwait(false);
        return status is null || TellsStored ? status
            : await NodeStatus.WithReadinessAsync(_probe, _nodes[node].Address, status, SampleLimit, cancel)
                .ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task<NodeRow> SampleAsync(int node, CancellationToken cancel)
    {
        var sampled = _nodes[node];
        var status = await StatusIfUpAsync(sampled, cancel).ConfigureAwait(false);
        _said[node] = status;
        return NodeStatus.Row(
            sampled.Name, sampled.State.ToString().ToLowerInvariant(), sampled.Sample(), status);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_disposed)
        {
            return;
        }

        _disposed = true;
        ContainerNode[] all = _links is { } links ? [.. _nodes, links.Node] : [.. _nodes];
        foreach (var node in all)
        {
            node.EndExpected = true;
        }

        try
        {
            await Task.WhenAll(all.Select(async n =>
            {
                await n.SaveLogAsync(Path.Combine(_options.LogFolder, n.Name + ".log")).ConfigureAwait(false);
                await n.RemoveAsync().ConfigureAwait(false);
            })).ConfigureAwait(false);
            await Removal.ClusterAsync(_engine, _id).ConfigureAwait(false);
        }
        catch (EngineException e)
        {
            // The run's result does not depend on it, and nobody above could do more.
            await Console.Error.WriteLineAsync($"containers may be left: {e.Message}").ConfigureAwait(false);
        }
        finally
        {
            await _events.DisposeAsync().ConfigureAwait(false);
            _links?.Dispose();
            (_probe as IDisposable)?.Dispose();
            await _members.DisposeAsync().ConfigureAwait(false);
            _engine.Dispose();
        }
    }

    private static async Task<DockerCluster> StartOnceAsync(ClusterOptions options, CancellationToken cancel)
    {
        var engine = await Engine.ConnectAsync(cancel).ConfigureAwait(false);
        var cluster = new DockerCluster(options, engine);
        try
        {
            await cluster.StartAllAsync(cancel).ConfigureAwait(false);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private bool Published => _options.NodeAccess == "published"
        || (_options.NodeAccess == "auto" && !_engine.IsThisMachines);

    private async Task StartAllAsync(CancellationToken cancel)
    {
        Image = (_options.NodeImage ?? _options.System.Image) is { } given
            ? await NodeImage.GivenAsync(_engine, given, cancel).ConfigureAwait(false)
            : await NodeImage.EnsureAsync(
                _engine, _options.System.Program ?? _options.NodeProgram, null, cancel,
                _options.System.Program is null ? NodeImage.Repository : "testbed-" + _options.System.Name)
                .ConfigureAwait(false);
        _options.Tell($"{_engine.Name} runs image {Image.Name}, "
            + (Image.LoadedIn is null ? "which it had" : "made now"));
        var labels = ContainerLabels.Of(_id, _options.Owner);
        var network = await DockerNetwork.CreateAsync(_engine, $"testbed-{_id}", labels, cancel)
            .ConfigureAwait(false);
        if (_options.NodeDiskBytes is { } diskBytes)
        {
            _volumes = await DataVolumes.CreateAsync(
                _engine, Image.Name, $"testbed-{_id}", labels, _options.Nodes, diskBytes,
                cancel).ConfigureAwait(false);
        }

        string[] direct = [.. Enumerable.Range(0, _options.Nodes)
            .Select(i => WithPort(network.AddressOf(i), GrpcPort))];
        var ports = Published ? Ports.Choose(_options.Nodes) : [];
        var plan = _options.LinkProxy ? LinkContainer.Plan(direct, network.AddressOf(_options.Nodes)) : null;
        for (var i = 0; i < _options.Nodes; i++)
        {
            var parameters = Parameters(i, network, plan?.NodeView(i) ?? direct, ports.Count > 0
                ? ports[i] : null, labels);
            cancel.ThrowIfCancellationRequested();
            _options.Tell($"{parameters.Name}: {string.Join(' ', parameters.Cmd.Select(ShellWord.Quote))}");
            var made = await Engine.CallAsync(
                c => _engine.Client.Containers.CreateContainerAsync(parameters, c))
                .ConfigureAwait(false);
            await ContainerCertificate.PutAsync(_engine, made.ID, _options.Certificates)
                .ConfigureAwait(false);
            var address = ports.Count > 0 ? WithPort(_engine.PublishedHost, ports[i]) : direct[i];
            _nodes.Add(new ContainerNode(_engine, i, made.ID, direct[i], address));
        }

        if (plan is not null)
        {
            _links = await LinkContainer.StartAsync(
                _engine, network, plan, Published, $"testbed-{_id}", labels, OnUnexpectedExit,
                _options.Certificates, cancel).ConfigureAwait(false);
        }

        if (_options.LosesPackets)
        {
            _packets = await ContainerQueue.CreateAsync(_engine, labels, _nodes, cancel)
                .ConfigureAwait(false);
        }

        if (_options.System.Needs is not null)
        {
            (_probe as IDisposable)?.Dispose();
            _probe = _options.System.CreateProbe(Places());
        }

        await NodeReadiness.StartAllAsync(_nodes, LaunchAndWaitAsync, cancel).ConfigureAwait(false);
        // Nobody listens yet to what happens between one node's start and the last one's.
        if (_nodes.Find(n => n.State != NodeState.Up) is { } gone)
        {
            throw new ClusterStartException(
                $"{gone.Name} came up and ended again: {ContainerNode.ExitText(gone.Ended)}; its log "
                + $"ends with: {await gone.LastLogLineAsync().ConfigureAwait(false)}");
        }

        if (_options.System.Needs is { } needs)
        {
            await FormAsync(needs, cancel).ConfigureAwait(false);
        }
    }

    private IReadOnlyList<NodePlace> Places() =>
        ContainerCommand.Places(_options.System, _nodes.Select(n => n.Address));

    /// <summary>What nodes of others do once after all have started.</summary>
    private async Task FormAsync(INodeNeeds needs, CancellationToken cancel)
    {
        if (await needs.FormAsync(Places(), cancel).ConfigureAwait(false) is { } failure)
        {
            throw new ClusterStartException(failure);
        }
    }

    private void OnUnexpectedExit(int node, string what) => UnexpectedExit?.Invoke(node, what);

    private CreateContainerParameters Parameters(
        int node, DockerNetwork network, IReadOnlyList<string> view, int? published,
        Dictionary<string, string> labels)
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"n{node}");
        var port = DockerPorts.Tcp(GrpcPort);
        var host = new HostConfig
        {
            NetworkMode = network.Id,
            // Killed containers stay down until the plan wants them back.
            RestartPolicy = new RestartPolicy { Name = RestartPolicyKind.No },
            LogConfig = new LogConfig
            {
                Type = "json-file",
                Config = new Dictionary<string, string> { ["max-size"] = "16m", ["max-file"] = "2" },
            },
            CapDrop = ["ALL"],
            SecurityOpt = ["no-new-privileges"],
            // As a quota, not as NanoCPUs: an engine changes no quota of a container that was given NanoCPUs.
            CPUPeriod = ContainerFaults.CpuPeriodMicros,
            CPUQuota = _options.NodeCpus is { } cpus ? (long)(cpus * ContainerFaults.CpuPeriodMicros) : -1,
            Memory = _options.NodeMemoryBytes ?? 0,
            MemorySwap = _options.NodeMemoryBytes ?? 0,
            Mounts = _volumes is { } volumes ? [volumes.MountOf(node)] : [],
        };
        if (published is { } at)
        {
            host.PortBindings = new Dictionary<string, IList<PortBinding>>
            {
                [port] = DockerPorts.Binding(_engine.PublishedHost, at),
            };
        }

        var made = new CreateContainerParameters
        {
            Name = $"testbed-{_id}-{name}",
            Hostname = name,
            Image = Image!.Name,
            // The harness asks the nodes itself, ten times as often as an engine would.
            Healthcheck = new HealthcheckConfig { Test = ["NONE"] },
            Labels = new Dictionary<string, string>(labels) { [ContainerLabels.Node] = name },
            ExposedPorts = new Dictionary<string, EmptyStruct> { [port] = default },
            HostConfig = host,
            NetworkingConfig = network.Endpoint(network.AddressOf(node)),
        };
        var command = ContainerCommand.Of(_options, node, view);
        made.Cmd = [.. command.Arguments];
        made.Env = [.. command.Environment.Select(variable => $"{variable.Key}={variable.Value}")];
        made.Entrypoint = command.Program is { } program ? [program] : made.Entrypoint;
        return made;
    }

    private async Task LaunchAndWaitAsync(ContainerNode node, CancellationToken cancel)
    {
        await node.LaunchAsync(OnUnexpectedExit, cancel).ConfigureAwait(false);
        await ReadyAsync(node, cancel).ConfigureAwait(false);
    }

    private async Task ReadyAsync(ContainerNode node, CancellationToken cancel)
    {
        await NodeReadiness.WaitAsync(
            _probe, node.Address, node.Name,
            () => node.State == NodeState.Down ? ContainerNode.ExitText(node.Ended) : null,
            node.LastLogLineAsync, cancel).ConfigureAwait(false);
        node.MarkUp();
    }

    private async Task<string> StartAgainAsync(ContainerNode node, CancellationToken cancel)
    {
        if (node.State is NodeState.Up or NodeState.Paused)
        {
            throw new NodeControlException($"{node.Name} is already running");
        }

        var begun = Stopwatch.GetTimestamp();
        try
        {
            // A start that was given up half-way is taken up where it is.
            await (node.State == NodeState.Starting
                ? ReadyAsync(node, cancel) : LaunchAndWaitAsync(node, cancel))
                .ConfigureAwait(false);
        }
        catch (ClusterStartException e)
        {
            throw new NodeControlException(e.Message);
        }

        return string.Create(CultureInfo.InvariantCulture,
            $"serving after {Stopwatch.GetElapsedTime(begun).TotalMilliseconds:F0} ms");
    }

    private async Task<IReadOnlyDictionary<string, string>?> StatusIfUpAsync(
        ContainerNode node, CancellationToken cancel) =>
        node.State == NodeState.Up
            ? await NodeStatus.AskAsync(_probe, node.Address, SampleLimit, cancel).ConfigureAwait(false)
            : null;

    private Task<string> ActAsync(
        int node, Func<ContainerNode, Task<string>> act, CancellationToken cancel) =>
        _gates.PassAsync(node, () => act(_nodes[node]), cancel);

    private static string WithPort(string host, int port) =>
        string.Create(CultureInfo.InvariantCulture, $"{host}:{port}");
}
