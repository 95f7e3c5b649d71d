using System.Globalization;
using Docker.DotNet.Models;
using Testbed.Evaluation;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Docker.Images;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Injectors;
using static Testbed.Harness.Clusters.Containers.ContainerLayout;

namespace Testbed.Harness.Docker;

/// <summary>
/// Runs nodes in containers on a dedicated network with fixed addresses. A node's container and data are reused across
/// restarts until the node is wiped. If an external store needs more than one program per node, each node gets a
/// <see cref="Sandbox"/>.
/// </summary>
internal sealed class DockerHost(ClusterOptions options) : INodeHost
{
    private const int LinkControlPort = 7099;
    private const int FirstLinkPort = 7100;
    private const long MaxOpenFiles = 65_536;
    private static readonly TimeSpan ProxyTimeout = TimeSpan.FromSeconds(20);

    // The most recently started container of each node. Null before the first start and after a wipe.
    private readonly RunningContainer?[] _lives = new RunningContainer?[options.Nodes];
    private readonly string?[] _ids = new string?[options.Nodes];
    private readonly NodeLaunch?[] _launches = new NodeLaunch?[options.Nodes];
    private readonly Sandbox?[] _sandboxes = new Sandbox?[options.Nodes];
    private Cluster? _cluster;
    private ClusterContainers? _containers;
    private EngineEvents? _events;
    private string? _pulledImage;
    private NodeImage? _image;
    private NodeImage? _idleImage;
    private DockerNetwork? _network;
    private ContainerAccess? _access;
    private readonly ClientProcesses _clients = new();
    private RunningContainer? _proxy;
    private LinkController? _links;
    private LocalData? _local;
    private bool _hasSidecars;
    private bool _missesBufferedWrites;

    public IReadOnlyDictionary<string, string> Facts => new Dictionary<string, string>
    {
        ["engine"] = Engine.Name,
        ["image"] = _image!.Name,
        ["image_bytes"] = _image.Bytes.ToString(CultureInfo.InvariantCulture),
        ["access"] = _access!.Publishes ? "published ports" : "addresses of the containers",
        ["figures"] = _lives[0]?.MetricSource ?? "",
        ["control_groups"] = $"version {Engine.Info.CgroupVersion}",
    };

    public IReadOnlyList<string> Notes =>
    [
        .. _containers!.Warnings.Select(said => "Docker warning: " + said),
        .. _missesBufferedWrites
            ? ["the nodes' disk bytes come from cgroups, and may omit writes that were not synced"]
            : Array.Empty<string>(),
    ];

    public string? NodeBuild =>
        BuiltIn is not null && _image is { Build.Length: > 0 } ? _image.Build : null;

    public bool PortWasTaken { get; private set; }

    /// <summary>
    /// Whether the harness intercepts the nodes' fsync calls. False for built-in nodes, which inject sync faults
    /// in-process and therefore also work with a remote Docker engine.
    /// </summary>
    public bool WatchesSyncs => BuiltIn is null;

    public Engine Engine => _containers!.Engine;

    /// <summary>The volumes that hold the nodes' data. Null if the disk size is not limited.</summary>
    public DataVolumes? Volumes { get; private set; }

    private BuiltInNode? BuiltIn => options.System.BuiltIn;

    private ProgramFiles Files =>
        ProgramFiles.Of(Launcher.Program ?? options.NodeProgram).With(Launcher.Tools);

    /// <summary>
    /// True if each node gets a sandbox container. When the link proxy is used, every node of an external store needs a
    /// sandbox, because the harness lists the node's open sockets from inside it.
    /// </summary>
    private bool HasSandboxes => !FitsOneContainer || (BuiltIn is null && _cluster!.Launch.LinkProxy);

    /// <summary>An official image may lack the <c>cat</c> that a sandbox runs, so files alone get it none.</summary>
    private bool FitsOneContainer =>
        Launcher.IsOfficialImage ? !Launcher.HasHelperPrograms : Launcher.IsOneProgram;

    /// <summary>The name of the nodes' image, or null if the harness builds it.</summary>
    private string? GivenImage => options.NodeImage ?? Launcher.Image;

    private NodeLauncher Launcher => options.System.Launcher;

    public IEnumerable<FaultProvider> Faults(Cluster cluster) => new ContainerFaults(this, cluster).Providers;

    /// <summary>
    /// Creates a CPU meter. The CPU time of the Docker daemons and their descendants is attributed to the store,
    /// because Docker forwards the nodes' traffic and restarts the nodes.
    /// </summary>
    public Func<CpuReading> MeterCpu() => new CpuMeter(stat => !Engine.IsOnThisMachine ? null
        : _proxy?.Tree?.Known.Any(known => known.Pid == stat.Pid) == true ? ProcessRole.LinkProxy
        : stat.Name is "dockerd" or "containerd" or "containerd-shim" ? ProcessRole.Store : null).Read;

    /// <summary>
    /// Returns the id of a node's container. Throws <see cref="NodeControlException"/> if the node has no container.
    /// </summary>
    public string ContainerOf(int node) =>
        _ids[node] ?? throw new NodeControlException($"{LinkPlan.NodeName(node)} has no container");

    public Task CheckAsync(Launch launch, CancellationToken cancel) => StartingAsync(async () =>
    {
        using var engine = await Engine.ConnectAsync(cancel);
        ContainerFaults.RequireLimits(engine.Info, options);
        LocalData.Require(engine, options, launch);
        if (GivenImage is null)
        {
            NodeImage.RunnableIn(engine, Files);
        }
        else if (!Launcher.PullsImage)
        {
            await NodeImage.GivenAsync(engine, GivenImage);
        }

        return true;
    });

    public Task<ClusterSite> OpenAsync(Cluster cluster, Launch launch, CancellationToken cancel) =>
        StartingAsync(async () =>
        {
            _cluster = cluster;
            Directory.CreateDirectory(options.LogDirectory);
            var containers = _containers = new ClusterContainers(await Engine.ConnectAsync(cancel), options);
            ContainerFaults.RequireLimits(Engine.Info, options);
            if (Launcher.PullsImage)
            {
                _pulledImage = await new ImagePull(GivenImage!, options.Progress).EnsureAsync(Engine, cancel);
            }

            _network = await DockerNetwork.CreateAsync(Engine, containers.Name, containers.Labels, cancel);
            if (_network.HidesRoute)
            {
                options.Warn($"routes cover all subnets for clusters; other hosts in {_network.Prefix}.0/24 may be unreachable during the run");
            }

            LocalData.Require(Engine, options, launch, _network);
            _access = await ContainerAccess.OpenAsync(Engine, _network, options.NodeAccess);

            // Planning refuses this with advice. The guard is for any cluster that starts without a plan.
            if (_access.Publishes && !EngineAddress.IsLoopback(Engine.PublishedHost) && options.Certificates is null)
            {
                throw new ClusterStartException("a remote Docker engine would publish the nodes without TLS");
            }

            if (options.NodeAccess == "published" && !_access.Publishes)
            {
                options.Warn("a container cannot reach ports published on its host's loopback; connecting directly instead");
            }

            _local = launch.DataHere ? new LocalData(Engine, options, launch) : null;
            _events = new EngineEvents(
                Engine, containers.Id, Path.Combine(options.LogDirectory, "engine-events.log"));
            _image = await FindImageAsync(cancel);
            options.Tell($"{Engine.Name} runs image {_image.Name}, "
                + (_image.LoadedIn is null ? "already present" : "just built"));
            if (HasSandboxes || (BuiltIn is null && options.NodeDiskBytes is not null))
            {
                // Idle containers run cat. Build an image with the local cat binary, because the store's image may not
                // include it. Fall back to the store's image if that is not possible.
                _idleImage = NodeImage.CanBeMadeFor(Engine) && ProgramSearch.Find("cat", "/") is { } cat
                    ? await NodeImage.EnsureAsync(Engine, ProgramFiles.Of(cat), "testbed-cat", cancel)
                    : _image;
            }

            if (options.NodeDiskBytes is { } bytes)
            {
                Volumes = new DataVolumes(containers, IdlePlan, options.Nodes, bytes);
                await Volumes.RenewAsync([.. Enumerable.Range(0, options.Nodes)]);
            }

            string[] direct = [.. _ids.Select((_, node) => At(_network.AddressOf(node), ClientPort))];
            var inside = Places(options.System, direct);
            LinkPlan? plan = null;
            if (launch.LinkProxy)
            {
                plan = BuiltIn is null
                    ? LinkPlan.Shared(inside, Launcher.ReachedPorts, LinkAt)
                    : new LinkPlan(direct, LinkAt);
            }

            inside = plan?.Places is [_, ..] reached ? reached : inside;
            _access.Expose(
            [
                .. inside.SelectMany(at => at.Listeners.Values.Concat(at.Ports.Keys.Select(at.ClientAddressOf))),
                .. plan?.ClientView.Append(LinkControlAddress) ?? [],
            ]);
            string[] ways = [.. direct.Select(_access.WayTo)];
            var doors = plan is null ? ways : await StartProxyAsync(cluster, plan, cancel);
            return new ClusterSite([.. ways.Select((way, node) =>
                SiteOf(options, way, plan?.NodeView(node) ?? direct) with
                {
                    ClientAddress = doors[node], DataHere = _local?.DirectoryOf(node), Places = inside,
                })])
            {
                Places = [.. inside.Select(SeenFromHarness)],
                Links = _links,
                Packets = !launch.PacketQueue ? null : await ContainerQueue.CreateAsync(
                    containers,
                    node => cluster[node].State is NodeState.Up or NodeState.Paused ? _ids[node] : null,
                    cancel),
            };
        });

    public Task<IRunningNode> LaunchAsync(NodeLaunch node, CancellationToken cancel) => StartingAsync(
        async Task<IRunningNode> () =>
        {
            cancel.ThrowIfCancellationRequested();
            await RemoveOutdatedAsync(node);
            var id = _ids[node.Node] ??= await CreateAsync(node);
            var life = await (_local?.StartAsync(node.Node, id) ?? RunningContainer.StartAsync(Engine, id));
            if (!life.CountsBufferedWrites)
            {
                life.ReportsOwnDiskBytes = BuiltIn is not null;
                _missesBufferedWrites = !life.ReportsOwnDiskBytes && !options.IsVolatile;
            }

            _launches[node.Node] = node;
            return _lives[node.Node] = life;
        },
        $"{node.Name} could not be started: ");

    public Task StartSidecarsAsync(CancellationToken cancel) => StartingAsync(async () =>
    {
        await Task.WhenAll(_sandboxes.OfType<Sandbox>().Select(sandbox => sandbox.StartSidecarsAsync(_cluster!)));
        return _hasSidecars = true;
    });

    public async Task WipeAsync(int node, CancellationToken cancel)
    {
        if (!await RemoveAsync(node))
        {
            throw new NodeControlException(
                $"Docker failed to remove the container of {LinkPlan.NodeName(node)}");
        }

        _local?.Wipe(node);
        await (Volumes?.RenewAsync([node]) ?? Task.CompletedTask);
    }

    public async ValueTask DisposeAsync()
    {
        _access?.Dispose();
        if (_containers is null)
        {
            return;
        }

        try
        {
            await Task.WhenAll([.. _ids.Select((_, node) => RemoveAsync(node)), RemoveAsync(_proxy, "links")]);
            await Removal.ClusterAsync(Engine, _containers.Id);
        }
        catch (EngineException e)
        {
            // Only warn, because a failed cleanup does not affect the run's result.
            options.Warn($"containers may be left behind: {e.Message}");
        }
        finally
        {
            await (_events?.DisposeAsync() ?? default);
            _links?.Dispose();
            _local?.Dispose();
            Engine.Dispose();
        }
    }

    private Task<NodeImage> FindImageAsync(CancellationToken cancel) =>
        (_pulledImage ?? GivenImage) is { } given
            ? NodeImage.GivenAsync(Engine, given)
            : NodeImage.EnsureAsync(
                Engine, Files, BuiltIn?.Repository ?? "testbed-" + options.System.Name,
                cancel);

    private CreateContainerParameters IdlePlan(string part)
    {
        var plan = _containers!.Plan(part, (_idleImage ?? _image!).Name, _idleImage is null ? ["--hold"] : []);

        // cat blocks forever on its open standard input.
        (plan.Entrypoint, plan.OpenStdin) = _idleImage is null ? (plan.Entrypoint, false) : (["cat"], true);
        return plan;
    }

    /// <summary>
    /// Returns the parameters for a container that runs a command. A host path is reduced to the program's name,
    /// because the program has a different path in the image.
    /// </summary>
    private CreateContainerParameters PlanOf(NodeLaunch node, string part, IReadOnlyList<string> words)
    {
        var plan = _containers!.Plan(part, _image!.Name, []);
        options.Tell($"{plan.Name}: {string.Join(' ', words.Select(ShellWord.Quote))}");
        plan.Env = [.. ContainerCommand.Of(options, node).Environment.Select(each => $"{each.Key}={each.Value}")];
        plan.Entrypoint = [File.Exists(words[0]) ? Path.GetFileName(words[0]) : words[0], .. words.Skip(1)];

        // Images built by the harness have no named users and run under a fixed unprivileged user id.
        plan.User = GivenImage is null ? plan.User : Launcher.User ?? plan.User;
        if (Launcher.IsOfficialImage)
        {
            plan.WorkingDir = DataDirectory;
        }

        _local?.Share(plan, node.Node);
        if (BuiltIn is null)
        {
            // Docker 29 allows only 1,024 open files by default. A rootless engine cannot exceed its user's limit.
            var files = long.TryParse(FileHandles.Allowed, CultureInfo.InvariantCulture, out var own)
                ? Math.Min(own, MaxOpenFiles) : MaxOpenFiles;
            plan.HostConfig!.Ulimits = [new Ulimit { Name = "nofile", Soft = files, Hard = files }];
        }

        return plan;
    }

    private NodePlace SeenFromHarness(NodePlace place, int node)
    {
        var inside = place with { RunInContainer = command => RunBesideAsync(_launches[node]!, command) };
        var seen = _access!.Publishes ? inside.Through(_access.WayTo, ContainerAccess.DialTime) : place;
        return Launcher.IsOfficialImage
            ? seen with { RunInContainer = inside.RunInContainer, DataDirectory = DataDirectory } : seen;
    }

    private Task<ProgramResult> RunBesideAsync(NodeLaunch node, IReadOnlyList<string> command)
    {
        var plan = PlanOf(node, node.Name + "-setup", command);
        plan.HostConfig!.NetworkMode = "container:" + ContainerOf(node.Node);

        // A sandbox also shares the node's data, and keeps its network while the node is down.
        _sandboxes[node.Node]?.Join(plan);
        return StartingAsync(() => _containers!.RunAsync(plan, Launcher.StartTimeout));
    }

    /// <summary>
    /// Removes a node's container if its arguments have changed; the sandbox keeps the data. With the arguments of its
    /// first start, a Galera node would found a second cluster.
    /// </summary>
    private async Task RemoveOutdatedAsync(NodeLaunch node)
    {
        var index = node.Node;
        if (_sandboxes[index] is null || _launches[index]?.Arguments.SequenceEqual(node.Arguments) != false)
        {
            return;
        }

        // If the removal fails, the engine refuses the new container's name.
        await RemoveAsync(_lives[index], node.Name);
        _lives[index] = null;
        _ids[index] = null;
    }

    private async Task<string> CreateAsync(NodeLaunch node)
    {
        var command = ContainerCommand.Of(options, node);
        string[] words = [Path.GetFileName(Launcher.Program) ?? NodeImage.Repository, .. command.Arguments];
        var plan = PlanOf(node, node.Name, node.Recipe.Shell is { } line ? ["sh", "-c", line, "sh", .. words] : words);
        if (command.Program is null && node.Recipe.Shell is null)
        {
            (plan.Entrypoint, plan.Cmd) = (null!, [.. command.Arguments]);
        }

        var host = plan.HostConfig!;
        if (options.NodeCpus is { } cpus)
        {
            // Do not use NanoCPUs: the engine refuses to update the quota of a container created with it.
            (host.CPUPeriod, host.CPUQuota) =
                (ContainerFaults.CpuPeriodMicros, ContainerFaults.QuotaOf(cpus));
        }

        host.Memory = host.MemorySwap = options.NodeMemoryBytes ?? 0;
        host.Mounts = Volumes is null || HasSandboxes ? [] : [Volumes.MountOf(node.Node, DataDirectory)];
        await (_local?.FitAsync(plan, node.Node) ?? Task.CompletedTask);
        if (HasSandboxes)
        {
            var sandbox = _sandboxes[node.Node] ?? await OpenSandboxAsync(node);
            return await _containers!.CreateAsync(sandbox.Join(plan));
        }

        var id = await CreateServerAsync(node, plan);
        if (command.Program is not null && (_local is null || node.Recipe.Files.Count > 0))
        {
            // In the store's own image, the data directory may be missing or belong to another user.
            await _containers!.PutFilesAsync(id, node.Recipe.Files, _local?.Owner ?? UserId);
        }

        return id;
    }

    private async Task<Sandbox> OpenSandboxAsync(NodeLaunch node)
    {
        var plan = IdlePlan(node.Name + "-sandbox");
        plan.HostConfig!.Mounts = [Volumes?.MountOf(node.Node, DataDirectory) ?? _containers!.NewVolume(DataDirectory)];
        _local?.Share(plan, node.Node);
        var holder = await RunningContainer.StartAsync(Engine, await CreateServerAsync(node, plan));
        var sandbox = _sandboxes[node.Node] =
            new Sandbox(_containers!, options, node, holder, (part, words) => PlanOf(node, part, words));
        await sandbox.PrepareAsync(_local?.Owner ?? UserId);

        // Wiping a node also removes its sidecars, so start them again.
        await (_hasSidecars ? sandbox.StartSidecarsAsync(_cluster!) : Task.CompletedTask);
        return sandbox;
    }

    private Task<string> CreateServerAsync(NodeLaunch node, CreateContainerParameters plan)
    {
        plan.Hostname = node.Name;
        return _containers!.CreateServerAsync(plan, _network!, _network!.AddressOf(node.Node), _access!);
    }

    private string LinkControlAddress => At(_network!.AddressOf(options.Nodes), LinkControlPort);

    private string LinkAt(int link) => At(_network!.AddressOf(options.Nodes), FirstLinkPort + link);

    /// <summary>Starts the link proxy and returns the addresses for clients on this machine, in node order.</summary>
    private async Task<string[]> StartProxyAsync(Cluster cluster, LinkPlan links, CancellationToken cancel)
    {
        var image = await NodeImage.EnsureAsync(
            Engine, ProgramFiles.Of(LinkProgram.Command()[^1]), "testbed-linkd", cancel);
        var address = _network!.AddressOf(options.Nodes);
        var plan = _containers!.Plan("links", image.Name,
        [
            LinkPlan.MirrorPorts,
            .. links.Arguments(LinkControlAddress, exitWithParent: false, CertificatesOf(options)),
            .. links.Places.SelectMany((_, node) =>
                new[] { "--party", $"{LinkPlan.NodeName(node)}={_network.AddressOf(node)}" }),
        ]);
        var id = await _containers.CreateServerAsync(plan, _network, address, _access!);
        var proxy = _proxy = await RunningContainer.StartAsync(Engine, id);
        var control = _access!.WayTo(LinkControlAddress);
        _links = new LinkController(
            await LinkControl.ConnectAsync(control, ProxyTimeout, options.Time, cancel, options.Certificates)
                ?? throw new ClusterStartException(
                    "the link proxy's container does not respond; its log ends with: "
                    + await proxy.LastLogLineAsync()),
            options.Nodes, options.Time)
        {
            MirrorsPorts = true,
            Bypasses = !HasSandboxes ? null : new BypassWatch(links.Places, SocketsAsync, options.Time),
        };
        _ = proxy.ReportExitAsync("the link proxy", cluster, isProxy: true);
        return [.. links.ClientView.Select(_access.WayTo)];
    }

    private async Task<IReadOnlyList<OpenSocket>[]> SocketsAsync()
    {
        var none = Task.FromResult<IReadOnlyList<OpenSocket>>([]);
        var nodes = _sandboxes.Select(sandbox => sandbox?.SocketsAsync() ?? none);
        return [.. await Task.WhenAll(nodes), _clients.Sockets()];
    }

    private async Task<bool> RemoveAsync(int node)
    {
        var isGone = await RemoveAsync(_lives[node], LinkPlan.NodeName(node));
        isGone &= _sandboxes[node] is not { } sandbox || await sandbox.RemoveAsync();
        (_lives[node], _ids[node], _sandboxes[node]) = (null, null, null);
        return isGone;
    }

    private async Task<bool> RemoveAsync(RunningContainer? life, string name) => life is null
        || await life.RemoveAsync(Path.Combine(options.LogDirectory, name + ".log"));

    private async Task<T> StartingAsync<T>(Func<Task<T>> step, string before = "")
    {
        try
        {
            return await step();
        }
        catch (EngineException e)
        {
            PortWasTaken |= e.IsPortTaken;
            throw new ClusterStartException(before + e.Message);
        }
    }
}
