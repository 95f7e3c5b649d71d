using Testbed.Faults;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Machine.Timing;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Harness.Docker.Attached;

/// <summary>The nodes of an attached store that run in a user's Docker containers.</summary>
internal sealed class DockerNodes : IUserNodes
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan StatisticsTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The round trip for which probes allow if they pass through the engine.</summary>
    private static readonly TimeSpan ToolboxRoundTrip = TimeSpan.FromMilliseconds(100);

    private readonly Engine _engine;
    private readonly ClusterOptions _options;
    private readonly Toolbox _toolbox;
    private readonly AttachedFaults _faults;
    private readonly NeighbourWatch _neighbours;
    private readonly List<AttachedNode> _nodes = [];
    private readonly List<NodeTunnel> _tunnels = [];

    private DockerNodes(Engine engine, FoundContainers found, ClusterOptions options)
    {
        _engine = engine;
        _options = options;
        _toolbox = new Toolbox(engine, options);
        _faults = new AttachedFaults(engine, _toolbox, options, _nodes, found.Coordinators);
        _neighbours = new NeighbourWatch(engine, found.Others, options.Time);
    }

    public IReadOnlyList<string> ProbeAddresses => [.. _tunnels.Select(tunnel => tunnel.Address)];

    public TimeSpan ProbeDelay => _tunnels.Exists(tunnel => tunnel.UsesToolbox) ? ToolboxRoundTrip : TimeSpan.Zero;

    public IReadOnlyDictionary<string, string> Facts => new Dictionary<string, string>
    {
        ["engine"] = _engine.Name,
        ["containers"] = string.Join(", ", _nodes.Select(node => $"{node.First.Name} ({node.First.Details.Config?.Image})")),
    };

    public IReadOnlyList<string> Notes =>
    [
        .. _nodes.Where(node => node.HasExitedUnasked)
            .Select(node => $"WARNING: {node.First.Name} exited without a fault; see: docker logs {node.First.Name}"),
        .. _nodes.Where(node => !node.Addresses.SequenceEqual(node.First.Addresses))
            .Select(node => $"WARNING: Docker gave {node.First.Name} another address; restart any proxy that resolved its name only once"),
    ];

    public static async Task<IUserNodes> AttachAsync(
        FoundContainers found, ClusterOptions options, CancellationToken cancel)
    {
        var nodes = new DockerNodes(await Engine.ConnectAsync(cancel), found, options);
        try
        {
            await nodes.OpenAsync(found.Nodes, cancel);
            return nodes;
        }
        catch
        {
            await nodes.DisposeAsync();
            throw;
        }
    }

    public IReadOnlyList<NeighbourEvent>? NeighbourEvents(long nowNanos) => _neighbours.EventsUntil(nowNanos);

    public Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        _faults.InjectAsync(fault, node, cancel);

    public async Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        var undone = await _faults.HealAsync(fault);
        if (fault.Kind.EndsNode && undone.Refutation is null)
        {
            await PrepareForPartitionsAsync(_nodes[node]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return undone;
    }

    public async Task UndoFaultsAsync()
    {
        await _faults.UndoAllAsync();
        foreach (var node in _nodes.Where(node => node.IsHeldDown))
        {
            Task refreshing = node.RefreshAsync();
            await refreshing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            node.IsHeldDown = false;
        }
    }

    public string? HaltedState(int node) => _nodes[node] switch
    {
        { IsDown: true } => NodeRow.Down,
        { Container.State.Paused: true } => "paused",
        _ => null,
    };

    public async Task<NodeUse> SampleAsync(int node)
    {
        // The engine does not respond about a container while it stops or starts it.
        var target = _nodes[node];
        var refreshing = target.IsHeldDown ? Task.CompletedTask : target.RefreshAsync();
        await refreshing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return target.IsDown ? default : target.Running.Sample();
    }

    public string LogCommand(int node) => "docker logs " + _nodes[node].First.Name;

    public async ValueTask DisposeAsync()
    {
        await _faults.DisposeAsync();
        await _neighbours.DisposeAsync();
        await Task.WhenAll(_tunnels.Select(tunnel => tunnel.DisposeAsync().AsTask()));
        await _toolbox.DisposeAsync();
        _engine.Dispose();
    }

    private async Task OpenAsync(IReadOnlyList<FoundNode> members, CancellationToken cancel)
    {
        foreach (var found in members)
        {
            var container = await UserContainer.InspectAsync(_engine, found.Id);
            var node = new AttachedNode(_engine, container);
            _nodes.Add(node);
            _tunnels.Add(new NodeTunnel(_engine, _toolbox, _options.NodeAccess, found, () => node.Container)
            {
                ClientAddress = _options.AttachTo[0],
            });
        }

        await Task.WhenAll(_tunnels.Select(tunnel => tunnel.PrepareAsync()));
        await Task.WhenAll(_nodes.Select(PrepareForPartitionsAsync));
        if (_options.Faults.Contains(FaultKinds.Partition))
        {
            await Detours.RequireNoneAsync(_toolbox, _nodes.ConvertAll(node => node.Container));
        }

        // Without a first reading, all CPU time since the container's start would be charged to the run.
        await TimeProvider.System.PollAsync(Poll, StatisticsTimeout, cancel)
            .UntilAsync(() => _nodes.TrueForAll(node => node.Running.Sample().CpuSeconds is not null));
    }

    /// <summary>Starts a node's helper in advance, so that a partition begins on time.</summary>
    private Task PrepareForPartitionsAsync(AttachedNode node) =>
        _options.Faults.Contains(FaultKinds.Partition) ? _toolbox.BesideAsync(node.Container) : Task.CompletedTask;
}
