using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using Testbed.Clients.Embedded;
using Testbed.Evaluation;
using Testbed.Harness.Clusters.Disks;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Clusters.Packets;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Stores;
using Testbed.Results;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>Runs nodes, their sidecars and the link proxy as child processes on loopback.</summary>
/// <param name="probe">Replaces the system's probe in tests.</param>
/// <param name="kept">The state of a cluster that outlives the harness. If set, it supplies the ports, and the caller
/// is responsible for stopping the nodes and deleting their data.</param>
internal sealed class ProcessHost(ClusterOptions options, INodeProbe? probe = null, ClusterState? kept = null)
    : INodeHost
{
    /// <summary>
    /// The environment variable that holds the node's name. The link proxy uses it to identify processes whose
    /// <c>ProcessMark</c> has been reset.
    /// </summary>
    private const string NodeVariable = "TESTBED_NODE";

    /// <summary>
    /// The sidecar index assigned to a node's <c>prepare</c> commands. Treating them as a sidecar keeps faults from
    /// affecting them.
    /// </summary>
    private const int Preparation = 99;

    /// <summary>A temporary directory that, unlike /tmp, is on a real disk, so syncs have a realistic cost.</summary>
    public const string SharedTemporary = "/var/tmp";

    private static readonly TimeSpan ProxyTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ConnectStep = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromMilliseconds(100);

    private readonly string _marks = kept?.Marks ?? ProcessMark.NewPrefix();

    // The latest process of each node, sidecar and proxy, keyed by log name.
    private readonly ConcurrentDictionary<string, NodeProcess> _processes = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<int, NodeLaunch> _launches = new();
    private readonly StrayOutput _strayOutput = new(options.System.Redact);
    private readonly Lock _telling = new();
    private readonly PortReservation _reservation = new();
    private readonly SharedSegments _segments = new();
    private readonly ClientProcesses _clients = new();
    private IReadOnlyList<int> _ports = [];
    private NodeUser? _user;
    private string? _movedData;
    private string? _whyMoved;
    private Cluster? _cluster;
    private LinkController? _links;
    private Dictionary<string, ConnectRedirect> _redirects = [];
    private EmbeddedRelay? _relay;
    private Reaper? _reaper;
    private string? _version;

    public IReadOnlyDictionary<string, string> Facts => Launcher.Program is not { } program ? []
        : new Dictionary<string, string>
        {
            ["program"] = WithoutVariables(program), ["version"] = options.System.Redact(_version ?? ""),
        };

    public IReadOnlyList<string> Notes
    {
        get
        {
            List<string> notes = [];
            if (_movedData is not null)
            {
                notes.Add($"the nodes' data was stored in {SharedTemporary}, because {_whyMoved}");
            }

            if (_redirects.Count > 0)
            {
                notes.Add(ConnectRedirect.SignalNote);
            }

            if (_strayOutput.Warning is { } stray)
            {
                notes.Add(stray);
            }

            if (_processes.Values.Any(process => process.Tree is { MayMissChildren: true }))
            {
                notes.Add("WARNING: the nodes' CPU time and disk I/O may be underreported: a process ignores SIGCHLD, "
                    + "so its children's usage after their last sample is lost; make the process wait() for its children");
            }

            return notes;
        }
    }

    public string? Leftover => _ports.FirstOrDefault(port => !Ports.IsFree(port)) is > 0 and var taken
        ? $"port {taken} is still in use: a process started by a node has outlived the node"
        : Directory.Exists(DataDirectory) ? $"{DataDirectory} could not be removed" : null;

    /// <summary>
    /// True if another program took one of the ports. Valid only after all cluster processes have exited.
    /// </summary>
    public bool PortWasTaken => options.BasePort == 0 && (!_ports.All(Ports.IsFree)
        || _processes.Values.Any(process => BuiltIn?.IsPortTaken(process.Ended?.Code) == true));

    /// <summary>The link proxy's process, or null if there is no proxy.</summary>
    public NodeProcess? Proxy => _processes.GetValueOrDefault("links");

    private NodeLauncher Launcher => options.System.Launcher;

    private BuiltInNode? BuiltIn => options.System.BuiltIn;

    private string DataDirectory => _movedData ?? Path.GetFullPath(options.DataDirectory);

    public bool WatchesSyncs => SyncFilter.Refusal is null;

    public IEnumerable<FaultProvider> Faults(Cluster cluster) => [new Starving(cluster).Provider];

    public Func<CpuReading> MeterCpu() => new CpuMeter(stat => stat.Pid == Proxy?.Pid ? ProcessRole.LinkProxy
        : _processes.Any(each => each.Value.Has(stat)) ? ProcessRole.Store : null).Read;

    public Task CheckAsync(Launch launch, CancellationToken cancel)
    {
        using var trial = new PortReservation();
        _ = ChoosePorts(launch, trial);
        _ = NodeProgram.Command(options.System, options.NodeProgram);
        _ = launch.LinkProxy ? LinkProgram.Command() : null;
        return Task.CompletedTask;
    }

    public async Task<ClusterSite> OpenAsync(Cluster cluster, Launch launch, CancellationToken cancel)
    {
        (_cluster, _user) = (cluster, NodeUser.Of(Launcher.User));
        var ports = _ports = kept?.Ports ?? ChoosePorts(launch, _reservation);
        if (kept is null)
        {
            await MakeDirectoriesAsync(cancel);
            options.Tell($"ports {string.Join(", ", ports)} are free");
            _reaper = Reaper.Start(DataDirectory, _marks);
        }

        // Users of --base-port rely on this order: client, metrics, additional, link and control ports.
        var free = new Queue<string>(ports.Select(Ports.Loopback));
        string[] Take(int count) => [.. Enumerable.Range(0, count).Select(_ => free.Dequeue())];
        var direct = Take(options.Nodes);
        var metrics = Take(options.Metrics ? options.Nodes : 0);
        NodePlace[] places = BuiltIn is not null ? []
            : [.. direct.Select((at, node) => PlaceOf(node, at, Take(Launcher.MorePorts.Count)))];
        LinkPlan? plan = null;
        if (launch.LinkProxy)
        {
            var listeners = Take(free.Count);

            // A built-in node is told its own list of peers, so each link gets a port. Otherwise all peers share a
            // node's address, and their sockets show who is calling.
            plan = BuiltIn is not null ? new LinkPlan(direct, i => listeners[i])
                : LinkPlan.Shared(places, Launcher.ReachedPorts, i => listeners[i], redirects: WatchesSyncs);
            places = [.. plan.Places];
            await StartProxyAsync(plan, listeners[^1], cancel);
        }

        return new ClusterSite([.. direct.Select((address, node) => new NodeSite(
            address, plan?.NodeView(node) ?? direct, DataOf(node))
        {
            ClientAddress = plan?.ClientView[node] ?? address,
            Places = places,
            Certificates = options.Certificates,
            Metrics = metrics.ElementAtOrDefault(node),
            EndsWithParent = kept is null,
        })])
        {
            Places = places,
            Links = _links,
            Packets = new LoopbackQueue(
                node => [Ports.Of(direct[node]), .. places.ElementAtOrDefault(node)?.Ports.Values ?? []]),
            Probe = probe,
        };
    }

    public async Task<IRunningNode> LaunchAsync(NodeLaunch node, CancellationToken cancel)
    {
        _launches[node.Node] = node;
        await (_processes.GetValueOrDefault(node.Name)?.DisposeAsync() ?? default);
        await (_relay?.DisposeAsync() ?? default);
        var isNew = !Directory.Exists(node.Start.DataDirectory);
        Directory.CreateDirectory(node.Start.DataDirectory);
        if (options.System.File is { HasGeneratedLogin: true })
        {
            // The node's files hold the password, and a server may rewrite them so that anybody can read them.
            UserDirectories.MakePrivate(node.Start.DataDirectory);
        }

        foreach (var (name, text) in node.Recipe.Files)
        {
            // Do not overwrite files on a restart, because the node may have modified them.
            var file = new FileInfo(Path.Combine(node.Start.DataDirectory, name));
            if (!file.Exists)
            {
                file.Directory?.Create();
                await File.WriteAllTextAsync(file.FullName, text, CancellationToken.None);
            }
        }

        await (isNew ? PrepareAsync(node, cancel) : Task.CompletedTask);
        string[] words =
            [.. NodeProgram.Command(options.System, node.Program ?? options.NodeProgram), .. node.Arguments];
        return Start(node.Name, node.Name, node.Recipe.Shell is { } line ? ["sh", "-c", line, "sh", .. words] : words, node);
    }

    public async Task StartSidecarsAsync(CancellationToken cancel)
    {
        _version = await Launcher.VersionAsync(cancel);
        foreach (var node in _launches.Values.OrderBy(node => node.Node))
        {
            foreach (var (index, (name, words)) in node.Recipe.Sidecars.Index())
            {
                _ = ReportExitAsync(Start($"{name} of {node.Name}", $"{node.Name}-{name}", words, node, index + 1));
            }
        }
    }

    public Task WipeAsync(int node, CancellationToken cancel)
    {
        DataDirectories.RemoveNode(DataDirectory, LinkPlan.NodeName(node));
        return Task.CompletedTask;
    }

    /// <summary>
    /// Returns true if a server responds on the node's port. Always false for an embedded store, whose port belongs to
    /// the relay.
    /// </summary>
    public async Task<bool> StillAnswersAsync(int node, CancellationToken cancel) =>
        _relay is null && await options.Time.WithinAsync(
            SilenceTimeout, token => Ports.AnswersAsync(_cluster!.Site.Nodes[node].Address, token), cancel);

    public async ValueTask DisposeAsync()
    {
        _links?.Dispose();
        if (_cluster is not null && kept is null)
        {
            await Task.WhenAll(_processes.Values.Select(process => process.DisposeAsync().AsTask()));
            DataDirectories.RemoveNodes(DataDirectory);
        }

        await (_relay?.DisposeAsync() ?? default);
        _reaper?.Dispose();
        _reservation.Dispose();
    }

    /// <summary>Hides the parts of a path that come from the environment. Two builds must still differ.</summary>
    private string WithoutVariables(string program)
    {
        var shown = options.System.Redact(program);
        return shown == program ? program : $"{shown} ({Fingerprint.Of("program", program)})";
    }

    private string DataOf(int node) => Path.Combine(DataDirectory, LinkPlan.NodeName(node));

    private SyncWatch? WatchOf(int node) => _cluster!.Launch.Watches.ElementAtOrDefault(node);

    private NodePlace PlaceOf(int node, string address, string[] further)
    {
        var ports = Launcher.MorePorts.Zip(further.Select(Ports.Of)).ToDictionary();
        return new NodePlace
        {
            Address = address,
            DataDirectory = DataOf(node),
            StartCommand = WatchOf(node) is { } watch ? watch.StartBeside : null,
            IsRemoved = kept?.Members[node].Removed == true,
            Ports = ports,
            Reach = ports.TryGetValue(NodePlace.PeerPort, out var peer) ? Ports.Loopback(peer) : address,
        };
    }

    private IReadOnlyList<int> ChoosePorts(Launch launch, PortReservation reservation)
    {
        var nodes = options.Nodes;
        var count = (nodes * ((options.Metrics ? 2 : 1) + Launcher.MorePorts.Count))
            + (!launch.LinkProxy
                ? 0 : 1 + (BuiltIn is not null ? LinkPlan.CountFor(nodes)
                    : LinkPlan.SharedCountFor(nodes, Launcher.ReachedPorts.Count)));
        return options.BasePort == 0 ? reservation.Take(count) : Ports.From(options.BasePort, count);
    }

    private async Task PrepareAsync(NodeLaunch node, CancellationToken cancel)
    {
        var (data, timeout) = (node.Start.DataDirectory, Launcher.StartTimeout);
        try
        {
            if (_user is not null && !await _user.TakeOverAsync(data, cancel))
            {
                throw new ClusterStartException($"the user {_user.Name} cannot write to {data}; choose another directory");
            }

            foreach (var command in node.Recipe.Prepare)
            {
                await using var step = Start(node.Name, node.Name, command, node, Preparation);
                if (await options.Time.WithinAsync(timeout, step.Exit.WaitAsync, cancel)
                    is not { Code: 0 })
                {
                    throw new ClusterStartException(options.System.Redact(
                        $"{node.Name} could not be prepared: {Path.GetFileName(command[0])} "
                        + (step.Ended is { } end ? $"failed with {end}" : $"did not finish within {(int)timeout.TotalSeconds} s")
                        + $"; its log ends with: {await step.LastLogLineAsync()}"))
                    {
                        Node = node.Node,
                    };
                }
            }
        }
        catch
        {
            // Delete the directory, or the next start would treat it as already prepared.
            Directory.Delete(data, recursive: true);
            throw;
        }
    }

    private async Task MakeDirectoriesAsync(CancellationToken cancel)
    {
        try
        {
            Directory.CreateDirectory(options.LogDirectory);
            DataDirectories.Make(DataDirectory);
            _whyMoved = await WhyUnreachableAsync(cancel);
            if (_whyMoved is not null)
            {
                DataDirectories.RemoveNodes(DataDirectory);
                _movedData = Path.Combine(SharedTemporary, $"testbed-{Guid.NewGuid():N}"[..20]);
                DataDirectories.Make(DataDirectory);
                await ProgramRun.RunAsync(["chmod", "711", DataDirectory], null, null, cancel);
            }

            if (options.Certificates is { } certificates)
            {
                CertificateDirectory.Ensure(certificates);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ClusterStartException("cannot create the cluster's directories: " + e.Message);
        }
    }

    /// <summary>Explains why the nodes cannot use the data directory. Returns null if they can.</summary>
    private async Task<string?> WhyUnreachableAsync(CancellationToken cancel)
    {
        if (_user is not null && !await _user.ReachesAsync(DataDirectory, cancel))
        {
            return $"the user {_user.Name} cannot access the run directory";
        }

        // Debian's profile for MariaDB 11.8 allows only the server's own directories and temporary ones.
        var profile = "/etc/apparmor.d/" + Path.GetFileName(Launcher.Program);
        return kept is null && File.Exists(profile) ? $"the AppArmor profile {profile} may confine the nodes" : null;
    }

    private async Task StartProxyAsync(LinkPlan plan, string control, CancellationToken cancel)
    {
        var mirrorsPorts = OperatingSystem.IsLinux();
        string[] mirroring = mirrorsPorts ? [LinkPlan.MirrorPorts] : [];
        var proxy = Start(
            "the link proxy", "links",
            [.. LinkProgram.Command(), .. mirroring,
                .. plan.Arguments(control, exitWithParent: true, options.Certificates)]);
        for (var waited = TimeSpan.Zero; waited <= ProxyTimeout && proxy.Ended is null; waited += ConnectStep)
        {
            if (await LinkControl.ConnectAsync(control, ConnectStep, options.Time, cancel, options.Certificates)
                is { } connection)
            {
                _links = new LinkController(connection, plan.Nodes, options.Time)
                {
                    MirrorsPorts = mirrorsPorts,
                    Bypasses = BuiltIn is not null ? null
                        : new BypassWatch(plan.Places, () => Task.FromResult(Sockets()), options.Time)
                    {
                        WasRedirectDenied = node =>
                            !Launcher.PeersUseProxy && _redirects.GetValueOrDefault(node) is { WasDenied: true },
                    },
                };
                _redirects = await RedirectedLinks.AskAsync(connection, _links, plan, cancel);
                _ = ReportExitAsync(proxy, isProxy: true);
                return;
            }
        }

        throw new ClusterStartException($"{proxy.Name} did not start: " + (proxy.LastWords
            ?? "not ready in time; its log ends with: " + await proxy.LastLogLineAsync()));
    }

    /// <summary>
    /// Returns the sockets of each node, followed by those of the clients. Sidecars are matched to their node by the
    /// prefix of their log name.
    /// </summary>
    private IReadOnlyList<OpenSocket>[] Sockets() => ProcessSockets.Of(Enumerable.Range(0, options.Nodes).Select(
        node => _processes.Where(each => each.Key.Split('-')[0] == LinkPlan.NodeName(node))
            .SelectMany(each => each.Value.Processes, (_, process) => process.Pid)).Append(_clients.Pids));

    private NodeProcess Start(
        string name, string log, IReadOnlyList<string> words, NodeLaunch? node = null, int sidecar = 0)
    {
        var logFile = Path.Combine(options.LogDirectory, log + ".log");
        var mark = node is null ? null : ProcessMark.Of(_marks, node.Node, sidecar);
        var user = node is null ? null : _user;
        var isEmbedded = options.System.Client.IsEmbedded && node is not null && sidecar == 0;
        var info = NodeProgram.StartInfo(
            user?.Command(words) ?? words, logFile, tied: kept is null, kept?.Cluster, mark, answers: isEmbedded);
        if (node is not null)
        {
            options.Tell($"{node.Name}: {string.Join(' ', words.Select(options.System.Redact).Select(ShellWord.Quote))}");

            // An external node may leave files, such as one with its pid, in its working directory.
            if (BuiltIn is null)
            {
                info.WorkingDirectory = node.Start.DataDirectory;
                info.Environment[NodeVariable] = node.Name;
            }

            if (user is not null)
            {
                (info.Environment["HOME"], info.Environment["USER"], info.Environment["LOGNAME"]) =
                    (user.Home, user.Name, user.Name);
            }

            ProgramRun.Apply(node.Recipe.Environment, info.Environment);
        }

        var redirect = node is not null && sidecar == 0 ? _redirects.GetValueOrDefault(node.Name) : null;
        Func<ProcessStartInfo, Process?>? start = redirect is null ? null : redirect.Start;
        FilterErrors? errors = null;
        if (node is not null && sidecar != Preparation && WatchOf(node.Node) is { } watch)
        {
            start = sidecar > 0 ? watch.StartBeside
                : command => watch.Start(command, node.Start.DataDirectory, redirect);
            errors = sidecar > 0 ? null : watch.Errors;
        }

        var process = _processes[log] = new NodeProcess(name, info, logFile, mark, start, () => errors?.ExplainExit())
        {
            Looked = TellReaper,
        };
        TellReaper();
        if (isEmbedded)
        {
            var address = IPEndPoint.Parse(_cluster!.Site.Nodes[0].Address);
            _relay = new EmbeddedRelay(address, process.Input, process.Output, process.Log, _strayOutput, options.Time);
            process.CloseInput = _relay.CloseInput;
        }

        return process;
    }

    private async Task ReportExitAsync(NodeProcess process, bool isProxy = false)
    {
        _ = await process.Exit;
        var what = $"{process.Name} exited unexpectedly with {process.LastWords}";
        _cluster!.Report(new NodeFailure(-1, what) { IsOfInjection = isProxy });
    }

    private void TellReaper()
    {
        lock (_telling)
        {
            var living = _processes.Values.SelectMany(process => process.Processes).ToList();
            _reaper?.Watch(living, _segments.Update(living.Select(process => process.Pid)));
        }
    }
}
