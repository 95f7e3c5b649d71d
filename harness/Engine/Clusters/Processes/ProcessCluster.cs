using System.Diagnostics;
using System.Globalization;
using Testbed.Faults;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Clusters.Packets;
using Testbed.Harness.Systems;
using Testbed.Injectors;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>A cluster of child processes on loopback.</summary>
public sealed class ProcessCluster : ICluster
{
    private const int MaxStarts = 3;

    private static readonly TimeSpan SampleLimit = TimeSpan.FromMilliseconds(200);

    private readonly ClusterOptions _options;
    private readonly INodeProbe _probe;
    private readonly IDisposable? _ownProbe;
    private readonly IReadOnlyList<string>[] _commands;
    private readonly NodeProcess[] _nodes;
    private readonly IReadOnlyDictionary<string, string>?[] _said;
    private readonly string[] _metrics;
    private readonly NodeGates _gates;
    private readonly MemberFaults _members;
    private readonly FaultTools _faults;

    /// <summary>
    /// By node: the life whose data were removed; 0 for a node that still has its first ones.
    /// </summary>
    private readonly long[] _wiped;
    private readonly LinkProxy? _links;
    private readonly Surroundings? _around;
    private readonly Reaper? _reaper;
    private bool _disposed;

    private ProcessCluster(ClusterOptions options, INodeProbe? probe, IReadOnlyList<int> ports)
    {
        _options = options;
        var command = NodeProgram.Command(options.System, options.NodeProgram);
        _commands = [.. Enumerable.Repeat(command, options.Nodes)];
        _said = new IReadOnlyDictionary<string, string>?[options.Nodes];
        string[] addresses = [.. ports.Select(Ports.Loopback)];
        string[] direct = addresses[..options.Nodes];
        _metrics = options.Metrics ? addresses[options.Nodes..(options.Nodes * 2)] : [];
        _nodes = [.. direct.Select((address, i) => new NodeProcess(
            i, address,
            Path.Combine(options.LogFolder, string.Create(CultureInfo.InvariantCulture, $"n{i}.log"))))];
        var further = addresses[(options.Nodes + _metrics.Length)..];
        if (options.System.Needs is { } needs)
        {
            var places = Surroundings.PlacesOf(needs, direct, further);
            _links = options.LinkProxy
                ? new LinkProxy(direct, further[(needs.MorePorts.Count * options.Nodes)..], options.LogFolder,
                    [.. places.Select(place => place.Reach)], options.Certificates)
                : null;
            _around = new Surroundings(options, needs, places, _links?.Plan);
            _probe = probe ?? options.System.CreateProbe(_around.Places);
        }
        else
        {
            _links = options.LinkProxy
                ? new LinkProxy(direct, further, options.LogFolder, certificates: options.Certificates)
                : null;
            _probe = probe ?? options.System.CreateProbe(options.Certificates);
        }

        _ownProbe = probe is null ? _probe as IDisposable : null;
        Addresses = _links?.Plan.ClientView ?? direct;
        _gates = new NodeGates(options.Nodes);
        _members = new MemberFaults(() => direct, options.Nodes, options.Certificates);
        _wiped = new long[options.Nodes];
        var packets = new LoopbackQueue(
            node => [Ports.Of(direct[node]), .. _around?.Places[node].Ports.Values ?? []]);
        _faults = new FaultTools(
            "a process", SignalFaults.Of(this), LinkFaults.Of(() => _links?.Controller),
            new InnerFaults(this, node => _nodes[node].Address, (node, cause, cancel) =>
                ActAsync(node, n => n.EndByAsync(cause, cancel), cancel), OnUnexpectedExit,
                options.Certificates).Means,
            [
                new Starving(node => _nodes[node]).Means,
                _members.Transfer, _members.Remove(RestartEmptyAsync),
                new FaultMeans(
                    FaultKinds.Replace, (_, node, cancel) => WipeAsync(node, cancel),
                    (_, node, cancel) => StartReplacedAsync(node, cancel)),
            ],
            [new PacketFaults(() => packets).Means]);
        _reaper = Reaper.Start(options.DataFolder, options.OwnFolder);
    }

    /// <inheritdoc/>
    public event Action<int, string>? UnexpectedExit;

    /// <inheritdoc/>
    public IReadOnlyList<string> Addresses { get; }

    /// <summary>host:port where the nodes really listen, whatever clients and other nodes dial.</summary>
    internal IReadOnlyList<string> DirectAddresses => [.. _nodes.Select(n => n.Address)];

    /// <summary>Kinds of faults for which there are means.</summary>
    internal IReadOnlyCollection<FaultKind> Suffers => _faults.Kinds;

    /// <summary>Process id of the link proxy; 0 when there is none.</summary>
    internal int LinkProxyPid => _links?.Process.Pid ?? 0;

    /// <summary>host:port of every node's <c>/metrics</c>; empty when the cluster has none.</summary>
    public IReadOnlyList<string> MetricsAddresses => _metrics;

    /// <inheritdoc/>
    public int Count => _nodes.Length;

    /// <inheritdoc/>
    public bool TellsStored => _around is null;

    /// <inheritdoc/>
    public IReadOnlyList<IReadOnlyDictionary<string, string>?> LastStatuses => _said;

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> FurtherAddresses =>
        _around?.FurtherAddresses ?? new Dictionary<string, IReadOnlyList<string>>();

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, string> Facts => _around?.Facts ?? new Dictionary<string, string>();

    /// <summary>
    /// Starts a cluster and returns once every node answers; throws <see cref="ClusterStartException"/> with
    /// one line.
    /// </summary>
    public static Task<ProcessCluster> StartAsync(ClusterOptions options, CancellationToken cancel) =>
        StartAsync(options, null, cancel);

    /// <summary>The same with another way to ask the nodes, for tests.</summary>
    internal static async Task<ProcessCluster> StartAsync(
        ClusterOptions options, INodeProbe? probe, CancellationToken cancel)
    {
        var full = options with
        {
            LogFolder = Path.GetFullPath(options.LogFolder),
            DataFolder = Path.GetFullPath(options.DataFolder),
        };
        if (options.LinkProxy && !options.TieToParent)
        {
            throw new ClusterStartException(
                "a cluster that outlives the harness cannot run through the link proxy");
        }

        for (var attempt = 1; ; attempt++)
        {
            // Each time: what was left of a start that failed has gone, and the folders with it.
            MakeFolders(full);
            var ports = ChoosePorts(full);
            full.Tell($"ports {string.Join(", ", ports)} are free");
            var cluster = new ProcessCluster(full, probe, ports);
            try
            {
                await cluster.StartAllAsync(cancel).ConfigureAwait(false);
                return cluster;
            }
            catch (Exception e)
            {
                await cluster.EndAsync(attempt == MaxStarts || !cluster.PortWasTaken).ConfigureAwait(false);
                if (e is not ClusterStartException || !cluster.PortWasTaken || full.BasePort != 0
                    || attempt == MaxStarts)
                {
                    throw;
                }

                full.Tell("another process took a port meanwhile; all nodes are started again on others");
            }
        }
    }

    /// <summary>
    /// Throws <see cref="ClusterStartException"/> for what would keep a cluster from starting, as far as it
    /// shows before anything is started.
    /// </summary>
    public static void Check(ClusterOptions options)
    {
        _ = ChoosePorts(options);
        _ = NodeProgram.Command(options.System, options.NodeProgram);
        if (options.LinkProxy)
        {
            _ = LinkProgram.Command();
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
    public Task<string> StartAsync(int node, CancellationToken cancel) => ActAsync(
        node,
        async n =>
        {
            if (n.State is NodeState.Up or NodeState.Paused)
            {
                throw new NodeControlException($"{n.Name} is already running");
            }

            var begun = Stopwatch.GetTimestamp();
            try
            {
                // A start that was given up half-way is taken up where it is.
                await (n.State == NodeState.Starting ? ReadyAsync(n, cancel) : LaunchAndWaitAsync(n, cancel))
                    .ConfigureAwait(false);
            }
            catch (ClusterStartException e)
            {
                throw new NodeControlException(e.Message);
            }

            var took = Stopwatch.GetElapsedTime(begun).TotalMilliseconds;
            return string.Create(CultureInfo.InvariantCulture, $"serving after {took:F0} ms, pid {n.Pid}");
        },
        cancel);

    /// <inheritdoc/>
    public void UseProgram(int node, string program) => _commands[node] = NodeProgram.Command(program);

    /// <inheritdoc/>
    public Task<string> InflictAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        _faults.InflictAsync(fault, node, cancel);

    /// <inheritdoc/>
    public Task<string> RelieveAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        _faults.RelieveAsync(fault, node, cancel);

    /// <inheritdoc/>
    public async Task<int?> LeaderAsync(CancellationToken cancel)
    {
        var statuses = await Task.WhenAll(_nodes.Select(n => StatusIfUpAsync(n, cancel)))
            .ConfigureAwait(false);
        return NodeStatus.Leader(statuses);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<string, string>?> StatusAsync(int node, CancellationToken cancel)
    {
        var status = await StatusIfUpAsync(_nodes[node], cancel).ConfigureAwait(false);
        return status is null || _around is null ? status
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

    /// <summary>The processes as they are now, for a state file.</summary>
    internal IReadOnlyList<(int Pid, string? StartToken)> Processes() =>
        [.. _nodes.Select(n => (n.Pid, n.StartToken))];

    /// <summary>
    /// Ends every node and removes the data. A cluster that shall outlive its parent is only let go of.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (_disposed)
        {
            return;
        }

        _disposed = true;
        if (_options.TieToParent)
        {
            await EndAsync(removeData: true).ConfigureAwait(false);
            return;
        }

        _reaper?.LetGo();
        _reaper?.Dispose();
        _ownProbe?.Dispose();
        await _members.DisposeAsync().ConfigureAwait(false);
        foreach (var node in _nodes)
        {
            node.Release();
        }
    }

    private bool PortWasTaken => _links is { PortWasTaken: true } || _around is { HasLostPort: true }
        || _nodes.Any(n => _around is null ? n.ExitCode == NodeProgram.PortInUse : Surroundings.LostPort(n));

    /// <summary>Kills a node and removes what it kept; it starts as a new member from now on.</summary>
    private Task<string> WipeAsync(int node, CancellationToken cancel) =>
        ActAsync(node, n => WipeAsync(n, cancel), cancel);

    private async Task<string> WipeAsync(NodeProcess node, CancellationToken cancel)
    {
        _wiped[node.Index] = long.Max(1, _options.System.ChangesMembers
            ? await _members.VoterAsync(node.Index, cancel).ConfigureAwait(false)
            : 0);
        var killed = node.State is NodeState.Up or NodeState.Paused
            ? await node.KillAsync(cancel).ConfigureAwait(false)
            : "it was down";
        DataFolders.RemoveNode(_options.DataFolder, node.Name);
        return killed + ", its data removed";
    }

    private async Task RestartEmptyAsync(int node, CancellationToken cancel)
    {
        _ = await WipeAsync(node, cancel).ConfigureAwait(false);
        _ = await StartAsync(node, cancel).ConfigureAwait(false);
    }

    private async Task<string> StartReplacedAsync(int node, CancellationToken cancel)
    {
        // An undo that was cut short while it waited for the node's vote goes on there.
        var started = _nodes[node].State == NodeState.Up
            ? "it serves already" : await StartAsync(node, cancel).ConfigureAwait(false);
        return _options.System.ChangesMembers
            ? $"{started}; {await _members.ReplacedAsync(node, _wiped[node], cancel).ConfigureAwait(false)}"
            : started;
    }

    private static IReadOnlyList<int> ChoosePorts(ClusterOptions options)
    {
        var needs = options.System.Needs;
        var count = (options.Metrics ? options.Nodes * 2 : options.Nodes)
            + ((needs?.MorePorts.Count ?? 0) * options.Nodes)
            + (options.LinkProxy ? LinkProxy.AddressesFor(options.Nodes, needs is not null) : 0);
        if (options.BasePort == 0)
        {
            return Ports.Choose(count);
        }

        IReadOnlyList<int> ports = [.. Enumerable.Range(options.BasePort, count)];
        var taken = ports.Where(p => !Ports.IsFree(p)).ToList();
        return taken.Count == 0 ? ports : throw new ClusterStartException(string.Create(
            CultureInfo.InvariantCulture,
            $"port {taken[0]} is in use; choose another --base-port or leave it out to get free ports"));
    }

    private static void MakeFolders(ClusterOptions options)
    {
        try
        {
            if (options.OwnFolder is { } own)
            {
                DataFolders.Make(own);
                DataFolders.Make(options.LogFolder);
            }

            Directory.CreateDirectory(options.LogFolder);
            DataFolders.Make(options.DataFolder);
            if (options.Certificates is { } certificates)
            {
                CertificateFolder.Ensure(certificates);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ClusterStartException("cannot write the cluster's folders: " + e.Message);
        }
    }

    private async Task StartAllAsync(CancellationToken cancel)
    {
        if (_links is not null)
        {
            await _links.StartAsync(TellReaper, OnUnexpectedExit, cancel).ConfigureAwait(false);
        }

        await NodeReadiness.StartAllAsync(_nodes, LaunchAndWaitAsync, cancel).ConfigureAwait(false);
        // Nobody listens yet to what happens between one node's start and the last one's.
        if (Array.Find(_nodes, n => n.State != NodeState.Up) is { } gone)
        {
            throw new ClusterStartException($"{gone.Name} came up and ended again: "
                + $"{NodeProcess.ExitText(gone.ExitCode)}; its log ends with: {gone.LastLogLine()}");
        }

        if (_around is not null)
        {
            await _around.BeginAsync(OnUnexpectedExit, cancel).ConfigureAwait(false);
            TellReaper();
            await Task.WhenAll(_nodes.Select(n => ReadyAsync(n, cancel))).ConfigureAwait(false);
            if (_around.Gone() is { } ended)
            {
                throw new ClusterStartException(ended);
            }
        }
    }

    private async Task LaunchAndWaitAsync(NodeProcess node, CancellationToken cancel)
    {
        var data = Path.Combine(_options.DataFolder, node.Name);
        Directory.CreateDirectory(data);
        try
        {
            node.Launch(
                _around?.StartInfo(_commands[node.Index][0], node.Index, node.LogFile)
                    ?? StartInfo(node, data),
                OnUnexpectedExit);
        }
        catch (System.ComponentModel.Win32Exception e)
        {
            throw new ClusterStartException($"{node.Name} could not be started: {e.Message}");
        }

        TellReaper();
        await ReadyAsync(node, cancel).ConfigureAwait(false);
    }

    private ProcessStartInfo StartInfo(NodeProcess node, string data)
    {
        var metrics = _options.Metrics ? _metrics[node.Index] : "off";
        var view = _links?.Plan.NodeView(node.Index) ?? Addresses;
        string[] words =
        [
            .. _commands[node.Index],
            .. NodeProgram.Arguments(_options, node.Index, view, data, metrics),
            .. _wiped[node.Index] > 0 ? ["--join"] : Array.Empty<string>(),
        ];
        _options.Tell($"{node.Name}: {string.Join(' ', words.Select(ShellWord.Quote))}");
        return NodeProgram.StartInfo(words, node.LogFile, _options.TieToParent, _options.ClusterName);
    }

    private async Task ReadyAsync(NodeProcess node, CancellationToken cancel)
    {
        await NodeReadiness.WaitAsync(
            _probe, node.Address, node.Name,
            () => node.State == NodeState.Down ? NodeProcess.ExitText(node.ExitCode) : null,
            () => Task.FromResult(node.LastLogLine()), cancel).ConfigureAwait(false);
        node.MarkUp();
    }

    private async Task<IReadOnlyDictionary<string, string>?> StatusIfUpAsync(
        NodeProcess node, CancellationToken cancel) =>
        node.State == NodeState.Up
            ? await NodeStatus.AskAsync(_probe, node.Address, SampleLimit, cancel).ConfigureAwait(false)
            : null;

    private async Task<string> ActAsync(
        int node, Func<NodeProcess, Task<string>> act, CancellationToken cancel)
    {
        try
        {
            return await _gates.PassAsync(node, () => act(_nodes[node]), cancel).ConfigureAwait(false);
        }
        finally
        {
            TellReaper();
        }
    }

    private void TellReaper()
    {
        var processes = Processes().Concat(_around?.Processes ?? []).Where(p => p.Pid != 0);
        _reaper?.Watch(_links is { Process.Pid: not 0 } ? processes.Append(_links.Process) : processes);
    }

    private void OnUnexpectedExit(int node, string what)
    {
        TellReaper();
        UnexpectedExit?.Invoke(node, what);
    }

    /// <summary>Ends every node, whatever it was meant for; may be called again.</summary>
    internal async Task EndAsync(bool removeData)
    {
        _disposed = true;
        await _members.DisposeAsync().ConfigureAwait(false);
        await Task.WhenAll(_nodes.Select(n => n.DisposeAsync())).ConfigureAwait(false);
        await (_around?.EndAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        await (_links?.EndAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        _ownProbe?.Dispose();
        _reaper?.Watch([]);
        _reaper?.Dispose();
        if (!removeData)
        {
            return;
        }

        if (_options.OwnFolder is { } own)
        {
            DataFolders.Remove(own);
        }
        else
        {
            DataFolders.RemoveNodes(_options.DataFolder);
        }
    }
}
