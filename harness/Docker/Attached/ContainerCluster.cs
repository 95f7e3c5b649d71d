using System.Diagnostics;
using Testbed.Faults;
using Testbed.Injectors;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Clusters.Docker.Attached;

/// <summary>
/// An attached store whose nodes are a user's containers. Clients keep the user's addresses, which may be a single
/// proxy, while probes go to each node.
/// </summary>
internal sealed class ContainerCluster : ICluster
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan StatisticsTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The round trip for which probes allow if they pass through the engine.</summary>
    private static readonly TimeSpan ToolboxRoundTrip = TimeSpan.FromMilliseconds(100);

    private readonly Engine _engine;
    private readonly ClusterOptions _options;
    private readonly Toolbox _toolbox;
    private readonly AttachedFaults _faults;
    private readonly List<AttachedNode> _nodes = [];
    private readonly List<NodeTunnel> _tunnels = [];
    private readonly LeaderClaims _claims = new();
    private AttachedCluster? _probes;

    private ContainerCluster(Engine engine, ClusterOptions options)
    {
        _engine = engine;
        _options = options;
        _toolbox = new Toolbox(engine, options);
        _faults = new AttachedFaults(engine, _toolbox, options, _nodes);
    }

    /// <summary>Never raised: the user may stop a container too, so an exit is only noted.</summary>
    public event Action<NodeFailure>? UnexpectedExit
    {
        add { }
        remove { }
    }

    public IReadOnlyList<string> Addresses => _options.AttachTo;

    public int Count => _nodes.Count;

    public bool HasStorageMetrics => false;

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

    public static async Task<ICluster> AttachAsync(ClusterOptions options, CancellationToken cancel)
    {
        var cluster = new ContainerCluster(await Engine.ConnectAsync(cancel), options);
        try
        {
            await cluster.OpenAsync(cancel);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        _faults.InjectAsync(fault, node, cancel);

    public async Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        var begun = Stopwatch.GetTimestamp();
        var undone = await _faults.HealAsync(fault);
        if (!fault.Kind.EndsNode || undone.Refutation is not null)
        {
            return undone;
        }

        await PrepareForPartitionsAsync(_nodes[node]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var timeout = _options.System.Launcher.StartTimeout;
        while (await StatusAsync(node, cancel) is not { IsCaughtUp: true })
        {
            if (Stopwatch.GetElapsedTime(begun) > timeout)
            {
                var name = _nodes[node].First.Name;
                throw new NodeControlException(
                    Invariant($"{name} was started, but not ready within {timeout.TotalSeconds} s; see: docker logs {name}"));
            }

            await Task.Delay(Poll, cancel);
        }

        return undone.Then(Invariant($"ready after {Stopwatch.GetElapsedTime(begun).TotalMilliseconds:F0} ms"));
    }

    public async Task<int?> LeaderAsync(CancellationToken cancel) => _claims.Observe(
        await Task.WhenAll(Enumerable.Range(0, Count).Select(node => StatusAsync(node, cancel))));

    public Task<NodeStatus?> StatusAsync(int node, CancellationToken cancel) =>
        _nodes[node] is { IsDown: false, Container.State.Paused: false }
            ? _probes!.StatusAsync(node, cancel) : Task.FromResult<NodeStatus?>(null);

    public async Task<NodeRow> SampleAsync(int node, CancellationToken cancel)
    {
        // The engine does not respond about a container while it stops or starts it.
        var target = _nodes[node];
        var refreshing = target.IsHeldDown ? Task.CompletedTask : target.RefreshAsync();
        await refreshing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var name = Invariant($"n{node}");
        if (target.IsDown)
        {
            return NodeStatus.Row(name, NodeRow.Down, default, null);
        }

        if (target.Container.State.Paused)
        {
            return NodeStatus.Row(name, "paused", target.Running.Sample(), null);
        }

        // A running container is never reported as down, which would mean that its counters start again from zero.
        await _probes!.SampleAsync(node, cancel);
        var status = _probes.LastStatuses[node];
        return NodeStatus.Row(name, status is null ? "unknown" : "up", target.Running.Sample(), status);
    }

    public async ValueTask DisposeAsync()
    {
        await _faults.DisposeAsync();
        await (_probes?.DisposeAsync() ?? default);
        await Task.WhenAll(_tunnels.Select(tunnel => tunnel.DisposeAsync().AsTask()));
        await _toolbox.DisposeAsync();
        _engine.Dispose();
    }

    private async Task OpenAsync(CancellationToken cancel)
    {
        foreach (var found in _options.Containers!.Nodes)
        {
            var container = await UserContainer.InspectAsync(_engine, found.Id);
            var node = new AttachedNode(_engine, container);
            _nodes.Add(node);
            _tunnels.Add(new NodeTunnel(_engine, _toolbox, _options, found, () => node.Container));
        }

        await Task.WhenAll(_tunnels.Select(tunnel => tunnel.PrepareAsync()));
        await Task.WhenAll(_nodes.Select(PrepareForPartitionsAsync));
        var system = _options.System;
        if (_tunnels.Exists(tunnel => tunnel.UsesToolbox))
        {
            system = system.WithRoundTrip(system.RoundTrip + ToolboxRoundTrip);
        }

        _probes = new AttachedCluster([.. _tunnels.Select(tunnel => tunnel.Address)], system: system);

        // Without a first reading, all CPU time since the container's start would be charged to the run.
        var begun = Stopwatch.GetTimestamp();
        while (_nodes.Exists(node => node.Running.Sample().CpuSeconds is null)
            && Stopwatch.GetElapsedTime(begun) < StatisticsTimeout)
        {
            await Task.Delay(Poll, cancel);
        }
    }

    /// <summary>Starts a node's helper in advance, so that a partition begins on time.</summary>
    private Task PrepareForPartitionsAsync(AttachedNode node) =>
        _options.Faults.Contains(FaultKinds.Partition) ? _toolbox.BesideAsync(node.Container) : Task.CompletedTask;
}
