using System.Collections.Concurrent;
using Testbed.Client;
using Testbed.Faults;
using Testbed.Harness.Clusters.Disks;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Clusters.Packets;
using Testbed.Harness.Clusters.Providers;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Stores;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Harness.Clusters;

/// <summary>A cluster whose nodes the harness starts and controls through an <see cref="INodeHost"/>.</summary>
internal sealed class Cluster : IStartedCluster
{
    private const int MaxStarts = 3;

    // A busy node may miss several probes.
    private const int MaxProbes = 8;

    private readonly ClusterNode[] _nodes;
    private readonly NodeStatus?[] _said;
    private readonly Dictionary<FaultKind, FaultProvider> _providers;
    private readonly ConcurrentQueue<string> _crashes = new();
    private readonly List<string> _setupNotes = [];

    // Never disposed: nodes may exit at any time, and a source without a timer holds no resources.
    private readonly CancellationTokenSource _closing = new();
    private IDisposable? _ownProbe;
    private Task _followingLogs = Task.CompletedTask;

    private Cluster(ClusterOptions options, INodeHost host)
    {
        (Options, Host) = (options, host);
        _nodes = [.. Enumerable.Range(0, options.Nodes).Select(node => new ClusterNode(this, node))];
        _said = new NodeStatus?[options.Nodes];
        Members = new MemberFaults(this);
        Bootstrap = new ClusterBootstrap(this);
        var disks = new DiskFaults(this);
        FaultProvider[] providers =
        [
            .. SignalFaults.Of(this),
            .. LinkFaults.Of(() => Site.Links, node => _nodes[node].State == NodeState.Up),
            .. disks.Providers, new CorruptFault(this).Provider,
            new PacketFaults(() => Site.Packets, options.Time).Provider, .. Members.Providers, .. host.Faults(this),
        ];
        _providers = providers.ToDictionary(provider => provider.Kind);
        var plain = new Launch { LinkProxy = options.Network is not null };
        Launch = providers.Where(provider => options.Faults.Contains(provider.Kind))
            .Aggregate(plain, (launch, provider) => provider.Prepare(launch));
        if (options.Events.Any(EventKinds.IsOnFile))
        {
            Launch = disks.Watch(Launch);
        }
    }

    public event Action<NodeFailure>? UnexpectedExit;

    public ClusterOptions Options { get; }

    public INodeHost Host { get; }

    public Launch Launch { get; }

    public MemberFaults Members { get; }

    public ClusterBootstrap Bootstrap { get; }

    public EventHub Events { get; } = new();

    /// <summary>The addresses and resources that the host has set up. Empty until the host is opened.</summary>
    public ClusterSite Site { get; private set; } = new([]);

    /// <summary>The probe that queries the nodes. Set when the host is opened.</summary>
    public INodeProbe Probe { get; private set; } = null!;

    /// <summary>Cancelled when shutdown begins. Later node exits are not reported as crashes.</summary>
    public CancellationToken Closing => _closing.Token;

    public IReadOnlyCollection<FaultKind> Provided => _providers.Keys;

    public int Count => _nodes.Length;

    public IReadOnlyList<string> Addresses => [.. Site.Nodes.Select(node => node.ClientAddress)];

    public IReadOnlyDictionary<string, IReadOnlyList<string>> FurtherAddresses =>
        Options.System.Launcher.MorePorts.ToDictionary(
            port => port,
            IReadOnlyList<string> (port) => [.. Site.Places.Where(at => at.Ports.ContainsKey(port)).Select(place =>
                place.ClientAddressOf(port))])
        .Concat(NodePlace.ClientAliases(Site.Nodes is [var first, ..] ? first.Places : []))
        .Concat(Launch.LinkProxy ? [new(NodePlace.DirectName, [.. Site.Places.Select(place => place.Address)])] : [])
        .Append(new(NodePlace.ReachName, [.. Site.Places.Select(place => place.Reach)])).ToDictionary();

    public IReadOnlyDictionary<string, string> Facts => Host.Facts;

    public IReadOnlyList<string> Notes =>
        [.. Host.Notes, .. _setupNotes, .. Syncs?.Notes ?? [], .. InstrumentationNotes()];

    public string? WhyNoLeader => Array.Find(_nodes, node => node.State == NodeState.Up) is { } asked
        && Probe.LeaderFailureAt(Site.Nodes[asked.Index].Address) is { } failure ? $"on {asked.Name}, {failure.Why}" : null;

    public IReadOnlyList<string> Losses => [.. _nodes.Select(node => node.Loss).OfType<string>()];

    public IReadOnlyList<Cause> Flaws => Site.Links?.Bypasses?.Found ?? [];

    public string? NodeBuild { get => Host.NodeBuild ?? field; private set; }

    public SyncTally? Syncs => Launch.Syncs;

    public SiteLinks? Network { get; private set; }

    public IGeneratorPlaces? Generators => Host.Generators;

    public TimeSpan? StartTime { get; private set; }

    public IReadOnlyList<string> DataPaths => [.. Site.Nodes.Select(node => node.DataDirectory)];

    public IReadOnlyList<ProcessStat> ProcessesOf(int node) => _nodes[node].Running?.Tree?.Known ?? [];

    public bool HasStorageMetrics => Options.System.BuiltIn is not null;

    public IReadOnlyList<NodeStatus?> LastStatuses => _said;

    public bool HasTooFewLeft => _nodes.Count(node => node.HasFailed)
        > Options.System.Tolerates(new ClusterLayout(Count, Options.DataElements, Options.Settings));

    public ClusterNode this[int node] => _nodes[node];

    public Func<CpuReading> MeterCpu() => Host.MeterCpu();

    /// <summary>
    /// Starts the cluster and waits until every node is ready. On failure, cleans up and throws
    /// <see cref="ClusterStartException"/>.
    /// </summary>
    public static async Task<Cluster> StartAsync(
        ClusterOptions options, Func<ClusterOptions, INodeHost> host, CancellationToken cancel)
    {
        var (tell, system) = (options.Tell, options.System);
        options = options with
        {
            LogDirectory = Path.GetFullPath(options.LogDirectory), Tell = text => tell(system.Redact(text)),
        };
        for (var attempt = 1; ; attempt++)
        {
            var cluster = new Cluster(options, host(options));
            try
            {
                await cluster.StartAllAsync(cancel);
                return cluster;
            }
            catch (Exception e)
            {
                await cluster.DisposeAsync();
                if (e is not ClusterStartException failure || !cluster.Host.PortWasTaken)
                {
                    throw;
                }

                if (attempt == MaxStarts)
                {
                    failure.IsPortTaken = true;
                    throw;
                }

                options.Tell("another process took one of the ports; restarting all nodes on different ports");
            }
        }
    }

    /// <summary>Adopts the nodes that are already running on the host, without starting any.</summary>
    public static async Task<Cluster> OpenAsync(ClusterOptions options, INodeHost host, CancellationToken cancel)
    {
        var cluster = new Cluster(options, host);
        await cluster.OpenAsync(cancel);
        return cluster;
    }

    /// <summary>
    /// Runs the preflight checks without starting anything. Throws <see cref="ClusterStartException"/> on failure.
    /// </summary>
    public static async Task CheckAsync(
        ClusterOptions options, Func<ClusterOptions, INodeHost> host, CancellationToken cancel)
    {
        await using var cluster = new Cluster(options, host(options));
        await cluster.Host.CheckAsync(cluster.Launch, cancel);
    }

    public Task<FaultEvidence> KillAsync(int node, CancellationToken cancel) => this[node].KillAsync(cancel);

    public Task<FaultEvidence> StopAsync(int node, CancellationToken cancel) => this[node].StopAsync(cancel);

    public Task<FaultEvidence> StartAsync(int node, CancellationToken cancel) =>
        this[node].StartAsync(cancel);

    public Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        ProviderOf(fault).Inject(fault, node, cancel);

    public async Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        if (Network is not null && fault.Kind.EndsNode)
        {
            await Network.BeginCatchUpAsync(fault.Id, node);
        }

        return await ProviderOf(fault).Heal(fault, node, cancel);
    }

    public Task<IReadOnlyList<Period>> TakeProxyPausesAsync() =>
        Site.Links?.TakePausesAsync() ?? Task.FromResult<IReadOnlyList<Period>>([]);

    public void UseProgram(int node, string program) => _nodes[node].Program = program;

    public async Task<int?> LeaderAsync(CancellationToken cancel) =>
        NodeStatus.Leader(await Task.WhenAll(_nodes.Select(node => QuickStatusAsync(node.Index, cancel))));

    public async Task<NodeStatus?> QuickStatusAsync(int node, CancellationToken cancel) =>
        _nodes[node].State == NodeState.Up ? await AskAsync(node, cancel) : null;

    public async Task<NodeStatus?> StatusAsync(int node, CancellationToken cancel)
    {
        var status = await QuickStatusAsync(node, cancel);
        return status is null || Options.System.BuiltIn is not null ? status
            : await status.WithReadinessAsync(
                Probe, Site.Nodes[node].Address, Options.ProbeTimeout, Options.Time, cancel);
    }

    public async Task<NodeRow> SampleAsync(int node, CancellationToken cancel)
    {
        var sampled = _nodes[node];
        await sampled.CheckSilenceAsync(cancel);
        var status = _said[node] = await QuickStatusAsync(node, cancel);
        var use = Site.IsRemote ? status?.Use ?? default : sampled.Running?.Sample() ?? default;
        if (sampled.Running is { HasOldSamples: true } && Options.System.BuiltIn is not null)
        {
            // The host's figure is no substitute if the node is silent, since a lower one would look like a restart.
            use = use with { CpuSeconds = status?.Use.CpuSeconds };
        }

        if (use.DiskWriteBytes is null && status?.Use is { } reported)
        {
            use = use with { DiskReadBytes = reported.DiskReadBytes, DiskWriteBytes = reported.DiskWriteBytes };
        }

        return NodeStatus.Row(sampled.Name, sampled.State.ToString().ToLowerInvariant(), use, status);
    }

    public async Task<bool> CollectGarbageAsync(CancellationToken cancel) =>
        Probe is GrpcNodeProbe && (await Task.WhenAll(Site.Nodes.Select(async node =>
        {
            using var admin = new NodeProbe(node.Address, Options.Certificates);
            return await admin.CollectGarbageAsync(cancel);
        }))).All(collected => collected);

    /// <summary>Returns true if the node responds to any of several probes, regardless of its recorded state.</summary>
    public async Task<bool> AnswersAsync(int node) => await InsistAsync(node, CancellationToken.None) is not null;

    /// <summary>Voids the run because the store failed. A node of -1 means no particular node.</summary>
    public void ReportCrash(string what, int node = -1) => Report(new NodeFailure(node, what));

    /// <summary>Voids the run because a fault was not injected as planned.</summary>
    public void ReportFlaw(string what, int node = -1) => Report(new NodeFailure(node, what) { IsOfInjection = true });

    public void Report(NodeFailure failure)
    {
        if (!Closing.IsCancellationRequested)
        {
            failure = failure with { What = Options.System.Redact(failure.What) };
            _crashes.Enqueue(failure.What);
            UnexpectedExit?.Invoke(failure);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (Closing.IsCancellationRequested)
        {
            return;
        }

        await _closing.CancelAsync();
        await Task.WhenAll(_nodes.Select(node => node.Returning).Append(_followingLogs))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Members.DisposeAsync();
        await Host.DisposeAsync();
        _ownProbe?.Dispose();
        foreach (var watch in Launch.Watches)
        {
            watch.Disk?.Dispose();
        }
    }

    /// <summary>Names the effects of fault injection on the store that cannot be hidden on this platform.</summary>
    private IEnumerable<string> InstrumentationNotes()
    {
        if (Site.Links is { MirrorsPorts: false })
        {
            yield return "on this platform the link proxy resets connections to a closed port instead of refusing them, "
                + "which can prolong a failover";
        }

        if (Syncs is not null)
        {
            yield return "the nodes' syncs ran through a seccomp filter: latencies include its overhead";
        }

        if (Options.System.Client.Kind is { IsInProcess: true }
            && (Network is not null || Options.Faults.Any(kind => kind.Links is { Clients: true })))
        {
            yield return "WARNING: the client runs inside the harness, so connections that bypass a link fault cannot be detected; "
                + "make sure that it uses only the addresses that it is given";
        }
    }

    private async Task OpenAsync(CancellationToken cancel)
    {
        Site = await Host.OpenAsync(this, Launch, cancel);
        Network = Options.Network is { } network ? new SiteLinks(Site.Links!, network) : null;
        Probe = Site.Probe ?? Options.System.CreateProbe(Site.Places, Options.Certificates);
        _ownProbe = Site.Probe is null ? Probe as IDisposable : null;
        Array.ForEach(_nodes, node => node.Adopt(Site.Nodes[node.Index]));
    }

    private async Task StartAllAsync(CancellationToken cancel)
    {
        var system = Options.System;
        await OpenAsync(cancel);

        var begun = Options.Time.GetTimestamp();
        var members = _nodes.Where(node => !Site.Nodes[node.Index].IsRemoved).ToList();
        var bootstraps = Site.IsFormed && system.Launcher.NeedsBootstrap;
        if (bootstraps)
        {
            await Bootstrap.ChooseAsync(preferred: 0, cancel);
        }

        var stages = members.GroupBy(StageOf).OrderBy(each => each.Key).ToList();
        foreach (var stage in stages)
        {
            // Launch the whole stage before waiting, because some stores are only ready once their peers are up.
            await ForAllAsync(stage, (node, token) => node.LaunchAsync(token), cancel);
            var formsCluster = stage == stages[^1] && !Site.IsFormed;
            await (formsCluster ? SetUpAsync(stage, cancel) : ReadyAsync(stage, cancel));
        }

        await Host.StartSidecarsAsync(cancel);

        // An external node can cease to be ready while the rest of its cluster starts.
        if (system.BuiltIn is null)
        {
            await ReadyAsync(members, cancel);
        }

        StartTime = Options.Time.GetElapsedTime(begun);
        if (system.BuiltIn is { } builtIn)
        {
            ThrowIf(await builtIn.WireMismatchAsync(Probe, [Site.Nodes[0].Address], any: false, cancel));

            // Remote nodes may run a different build from the one installed with the harness.
            var status = Site.IsRemote ? await InsistAsync(0, cancel) : null;
            NodeBuild = status?.Build is { Length: > 0 } build ? build : null;
        }

        // UnexpectedExit has no subscribers yet, so crashes during startup must be thrown here.
        ThrowIf(_crashes.FirstOrDefault());
        if (Options.Events.Contains(EventKind.LogLine))
        {
            _followingLogs = Task.WhenAll(_nodes.Select(node => LogEvents.FollowAsync(this, node)));
        }

        int StageOf(ClusterNode node) =>
            bootstraps && Bootstrap.IsFounder(node.Index) ? -1 : system.Launcher.StageOf(node.Index, Count);
    }

    /// <summary>Waits until the last nodes to be launched are ready, and runs the setup steps around that.</summary>
    private async Task SetUpAsync(IEnumerable<ClusterNode> nodes, CancellationToken cancel)
    {
        var system = Options.System;
        await SetUpEarlyAsync(nodes, cancel);
        try
        {
            await ReadyAsync(nodes, cancel);
        }
        catch (ClusterStartException e) when (e.Stage == StartStage.Ready && system.Launcher.HasOnlyLateSetup)
        {
            // The nodes may be waiting for the setup, while the setup waits for them.
            if (await system.Launcher.SetUpAsync(Site.Places, beforeReady: false, cancel) is not null)
            {
                throw;
            }

            await ReadyAsync(nodes, cancel);
            _setupNotes.Add("the nodes became ready only after the setup steps; to skip the wait, give those steps \"before_ready\": true");
            return;
        }

        ThrowIf(await system.Launcher.SetUpAsync(Site.Places, beforeReady: false, cancel));
    }

    /// <summary>
    /// Runs the steps that precede readiness. Returns early if a node exits, which the wait for readiness then reports.
    /// </summary>
    private async Task SetUpEarlyAsync(IEnumerable<ClusterNode> nodes, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var setup = Options.System.Launcher.SetUpAsync(Site.Places, beforeReady: true, stop.Token);
        var exits = nodes.Select(node => node.Running?.Exit ?? Task.CompletedTask);
        if (await Task.WhenAny(exits.Prepend(setup)) == setup)
        {
            ThrowIf(await setup);
            return;
        }

        await stop.CancelAsync();
        await ((Task)setup).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static Task ReadyAsync(IEnumerable<ClusterNode> nodes, CancellationToken cancel) =>
        ForAllAsync(nodes, (node, token) => node.ReadyAsync(token), cancel);

    private static void ThrowIf(string? failure)
    {
        if (failure is not null)
        {
            throw new ClusterStartException(failure) { Stage = StartStage.Setup };
        }
    }

    /// <summary>
    /// Runs a startup step on the nodes in parallel. The first failure cancels the rest and is rethrown.
    /// </summary>
    private static async Task ForAllAsync(
        IEnumerable<ClusterNode> nodes, Func<ClusterNode, CancellationToken, Task> start, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        ClusterStartException? failure = null;
        await Task.WhenAll(nodes.Select(async node =>
        {
            try
            {
                await start(node, stop.Token);
            }
            catch (ClusterStartException e)
            {
                failure ??= e;
                await stop.CancelAsync();
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                // The user pressed Ctrl-C, or another node failed.
            }
        }));
        cancel.ThrowIfCancellationRequested();
        if (failure is not null)
        {
            throw failure;
        }
    }

    private FaultProvider ProviderOf(PlannedFault fault)
    {
        if (fault.Kind.IsAction)
        {
            return new DescribedActions(this).ProviderOf(fault.Kind);
        }

        return _providers.GetValueOrDefault(fault.Kind)
            ?? throw new NodeControlException($"{fault.Kind} is not supported on this cluster");
    }

    private async Task<NodeStatus?> InsistAsync(int node, CancellationToken cancel)
    {
        NodeStatus? status = null;
        for (var asked = 0; asked < MaxProbes && status is null; asked++)
        {
            status = await AskAsync(node, cancel);
        }

        return status;
    }

    private Task<NodeStatus?> AskAsync(int node, CancellationToken cancel) =>
        NodeStatus.AskAsync(Probe, Site.Nodes[node].Address, Options.ProbeTimeout, Options.Time, cancel);
}
