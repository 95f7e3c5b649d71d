using System.Collections.Concurrent;
using Testbed.Faults;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Clusters.Packets;
using Testbed.Harness.Systems;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Harness.Clusters;

/// <summary>The nodes that a run starts, on any <see cref="INodeHost"/>.</summary>
internal sealed class Cluster : ICluster
{
    private const int MaxStarts = 3;

    // A busy node may leave some probes without an answer.
    private const int MaxProbes = 8;
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromMilliseconds(250);

    private readonly ClusterNode[] _nodes;
    private readonly IReadOnlyDictionary<string, string>?[] _said;
    private readonly MemberFaults _members;
    private readonly Dictionary<FaultKind, FaultProvider> _providers;
    private readonly ConcurrentQueue<string> _crashes = new();

    // Never disposed: nodes may end at any time, and without a timer there is nothing to free.
    private readonly CancellationTokenSource _closing = new();
    private IDisposable? _ownProbe;

    private Cluster(ClusterOptions options, INodeHost host)
    {
        (Options, Host) = (options, host);
        _nodes = [.. Enumerable.Range(0, options.Nodes).Select(node => new ClusterNode(this, node))];
        _said = new IReadOnlyDictionary<string, string>?[options.Nodes];
        _members = new MemberFaults(
            () => [.. Site.Nodes.Select(node => node.Address)], options.Nodes, options.Certificates);
        _providers = Providers().Concat(host.Faults(this)).ToDictionary(provider => provider.Kind);
        Launch = _providers.Values.Where(provider => options.Faults.Contains(provider.Kind))
            .Aggregate(
                new Launch
                {
                    LinkProxy = options.LinkProxy, PacketQueue = options.LosesPackets,
                    Arguments = options.AllowsFaults ? ["--allow-faults"] : [],
                },
                (launch, provider) => provider.Prepare(launch));
    }

    public event Action<int, string>? UnexpectedExit;

    public ClusterOptions Options { get; }

    public INodeHost Host { get; }

    public Launch Launch { get; }

    /// <summary>Empty until the host is open.</summary>
    public ClusterSite Site { get; private set; } = new([]);

    /// <summary>There once the host is open.</summary>
    public INodeProbe Probe { get; private set; } = null!;

    /// <summary>Cancelled when the cluster begins to end: no exit is a crash from then on.</summary>
    public CancellationToken Closing => _closing.Token;

    /// <summary>Kinds of faults that have a provider here.</summary>
    public IReadOnlyCollection<FaultKind> Provided => _providers.Keys;

    public int Count => _nodes.Length;

    public IReadOnlyList<string> Addresses => [.. Site.Nodes.Select(node => node.ClientAddress)];

    public IReadOnlyDictionary<string, IReadOnlyList<string>> FurtherAddresses =>
        (Options.System.Needs?.MorePorts ?? []).ToDictionary(
            port => port,
            IReadOnlyList<string> (port) => [.. Site.Places.Select(place =>
                FormattableString.Invariant($"{NodePlace.HostOf(place.Address)}:{place.Ports[port]}"))]);

    public IReadOnlyDictionary<string, string> Facts => Host.Facts;

    public IReadOnlyList<string> Notes => Host.Notes;

    public IReadOnlyList<string> Losses => [.. _nodes.Select(node => node.Loss).OfType<string>()];

    public string? NodeBuild { get => Host.NodeBuild ?? field; private set; }

    public IGeneratorPlaces? Generators => Host.Generators;

    public bool TellsStored => Options.System.HasStorageMetrics;

    public IReadOnlyList<IReadOnlyDictionary<string, string>?> LastStatuses => _said;

    public ClusterNode this[int node] => _nodes[node];

    /// <summary>
    /// Returns once every node serves. Throws <see cref="ClusterStartException"/> with one line, and leaves
    /// nothing behind then.
    /// </summary>
    public static async Task<Cluster> StartAsync(
        ClusterOptions options, Func<ClusterOptions, INodeHost> host, CancellationToken cancel)
    {
        var (tell, system) = (options.Tell, options.System);
        options = options with
        {
            LogFolder = Path.GetFullPath(options.LogFolder), Tell = text => tell(system.Redact(text)),
        };
        for (var attempt = 1; ; attempt++)
        {
            var cluster = new Cluster(options, host(options));
            try
            {
                await cluster.StartAllAsync(cancel).ConfigureAwait(false);
                return cluster;
            }
            catch (Exception e)
            {
                var triesAgain = e is ClusterStartException && attempt < MaxStarts
                    && cluster.Host.PortWasTaken;
                await cluster.DisposeAsync().ConfigureAwait(false);
                if (!triesAgain)
                {
                    throw;
                }

                options.Tell("another process took a port meanwhile; all nodes are started again on others");
            }
        }
    }

    /// <summary>
    /// Throws <see cref="ClusterStartException"/> for what shows without starting anything.
    /// </summary>
    public static async Task CheckAsync(
        ClusterOptions options, Func<ClusterOptions, INodeHost> host, CancellationToken cancel)
    {
        await using var cluster = new Cluster(options, host(options));
        await cluster.Host.CheckAsync(cluster.Launch, cancel).ConfigureAwait(false);
    }

    public Task<string> KillAsync(int node, CancellationToken cancel) => Worded(this[node].KillAsync(cancel));

    public Task<string> StopAsync(int node, CancellationToken cancel) => Worded(this[node].StopAsync(cancel));

    public Task<string> PauseAsync(int node, CancellationToken cancel) =>
        Worded(this[node].PauseAsync(cancel));

    public Task<string> ResumeAsync(int node, CancellationToken cancel) =>
        Worded(this[node].ResumeAsync(cancel));

    public Task<string> StartAsync(int node, CancellationToken cancel) =>
        Worded(this[node].StartAsync(cancel));

    public Task<string> InflictAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        Worded(ProviderOf(fault).Inject(fault, node, cancel));

    public Task<string> RelieveAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        Worded(ProviderOf(fault).Heal(fault, node, cancel));

    public void UseProgram(int node, string program) => _nodes[node].Program = program;

    public async Task<int?> LeaderAsync(CancellationToken cancel) => NodeStatus.Leader(
        await Task.WhenAll(_nodes.Select(node => StatusIfUpAsync(node.Index, cancel))).ConfigureAwait(false));

    public async Task<IReadOnlyDictionary<string, string>?> StatusAsync(int node, CancellationToken cancel)
    {
        var status = await StatusIfUpAsync(node, cancel).ConfigureAwait(false);
        return status is null || Options.System.HasStatusApi ? status
            : await NodeStatus.WithReadinessAsync(
                Probe, Site.Nodes[node].Address, status, ProbeTimeout, cancel, Options.Time)
                    .ConfigureAwait(false);
    }

    public async Task<NodeRow> SampleAsync(int node, CancellationToken cancel)
    {
        var sampled = _nodes[node];
        await sampled.CheckSilenceAsync(cancel).ConfigureAwait(false);
        var status = _said[node] = await StatusIfUpAsync(node, cancel).ConfigureAwait(false);
        var use = Site.IsRemote ? NodeStatus.Use(status) : sampled.Running?.Sample() ?? default;
        return NodeStatus.Row(sampled.Name, sampled.State.ToString().ToLowerInvariant(), use, status);
    }

    public async Task<bool> CollectGarbageAsync(CancellationToken cancel) =>
        Probe is GrpcNodeProbe
        && await NodeGarbage.CollectAsync(
            Site.Nodes.Select(node => node.Address), Options.Certificates, cancel).ConfigureAwait(false);

    /// <summary>True when a node answers one of several probes, whatever its state is said to be.</summary>
    public async Task<bool> AnswersAsync(int node) =>
        await InsistAsync(node, CancellationToken.None).ConfigureAwait(false) is not null;

    /// <summary>Something that voids the run, in a sentence; of no node where none is named.</summary>
    public void ReportCrash(string what, int node = -1)
    {
        if (!Closing.IsCancellationRequested)
        {
            what = Options.System.Redact(what);
            _crashes.Enqueue(what);
            UnexpectedExit?.Invoke(node, what);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (Closing.IsCancellationRequested)
        {
            return;
        }

        await _closing.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_nodes.Select(node => node.Returning))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _members.DisposeAsync().ConfigureAwait(false);
        await Host.DisposeAsync().ConfigureAwait(false);
        _ownProbe?.Dispose();
    }

    private async Task StartAllAsync(CancellationToken cancel)
    {
        var system = Options.System;
        Site = await Host.OpenAsync(this, Launch, cancel).ConfigureAwait(false);
        Probe = Site.Probe ?? system.CreateProbe(Site.Places, Options.Certificates);
        _ownProbe = Site.Probe is null ? Probe as IDisposable : null;

        // All run before any is waited for: some stores serve only together.
        await ForAllAsync((node, token) => node.LaunchAsync(token)).ConfigureAwait(false);
        await ForAllAsync((node, token) => node.ReadyAsync(token)).ConfigureAwait(false);
        if (system.Needs is { } needs)
        {
            ThrowIf(await needs.FormAsync(Site.Places, cancel).ConfigureAwait(false));
            await Host.StartSidecarsAsync(cancel).ConfigureAwait(false);
            await ForAllAsync((node, token) => node.ReadyAsync(token)).ConfigureAwait(false);
        }

        if (system.HasStatusApi)
        {
            ThrowIf(await WireCheck.MismatchAsync(Probe, [Site.Nodes[0].Address], any: false, cancel)
                .ConfigureAwait(false));

            // What lies beside the harness is not what runs on other machines.
            var status = Site.IsRemote ? await InsistAsync(0, cancel).ConfigureAwait(false) : null;
            NodeBuild = NodeStatus.Text(status, "build") is { Length: > 0 } build ? build : null;
        }

        // Nobody listens to crashes yet.
        ThrowIf(_crashes.FirstOrDefault());

        Task ForAllAsync(Func<ClusterNode, CancellationToken, Task> step) =>
            NodeReadiness.StartAllAsync(_nodes, step, cancel);

        static void ThrowIf(string? failure)
        {
            if (failure is not null)
            {
                throw new ClusterStartException(failure);
            }
        }
    }

    private IEnumerable<FaultProvider> Providers()
    {
        FaultAction stop = (_, node, cancel) => this[node].StopAsync(cancel);
        FaultAction start = (_, node, cancel) => this[node].EnsureRunningAsync(cancel);
        var formerLives = new long[Count];
        var changesMembers = Options.System.ChangesMembers;
        var inner = new InnerFaults(
            this, node => Site.Nodes[node].Address,
            async (node, cause, cancel) => this[node].Running?.Where is var where
                && await this[node].EndByAsync(cause, cancel).ConfigureAwait(false) is { } end
                ? new NodeKilled(end, where ?? "").ToString() : "",
            (node, what) => ReportCrash(what, node), Options.Certificates);
        return
        [
            new(FaultKinds.Kill, (_, node, cancel) => this[node].KillAsync(cancel), start),
            new(FaultKinds.Stop, stop, start),
            new(FaultKinds.Restart, stop, start),
            new(
                FaultKinds.Pause, (_, node, cancel) => this[node].PauseAsync(cancel),
                (_, node, cancel) => this[node].ResumeAsync(cancel)),
            .. LinkFaults.Of(() => Site.Links).Select(m => Of(m, launch => launch with { LinkProxy = true })),
            Of(new PacketFaults(() => Site.Packets).Means, launch => launch with { PacketQueue = true }),
            .. inner.Means.Select(m => Of(
                m, launch => launch with { Arguments = [.. launch.Arguments.Union(["--allow-faults"])] })),
            Of(_members.Transfer, launch => launch),
            Of(
                _members.Remove(async (node, cancel) =>
                {
                    _ = await this[node].WipeAsync(cancel).ConfigureAwait(false);
                    _ = await this[node].StartAsync(cancel).ConfigureAwait(false);
                }),
                launch => launch),
            new(
                FaultKinds.Replace,
                async (_, node, cancel) =>
                {
                    formerLives[node] = changesMembers
                        ? long.Max(1, await _members.VoterAsync(node, cancel).ConfigureAwait(false)) : 1;
                    return await this[node].WipeAsync(cancel).ConfigureAwait(false);
                },
                async (_, node, cancel) =>
                {
                    var started = await this[node].EnsureRunningAsync(cancel).ConfigureAwait(false);
                    return !changesMembers ? started : started.Then(
                        await _members.ReplacedAsync(node, formerLives[node], cancel).ConfigureAwait(false));
                }),
        ];

        static FaultProvider Of(FaultMeans means, Func<Launch, Launch> prepare) => new(
            means.Kind, async (fault, node, cancel) => await means.Inflict(fault, node, cancel)
                .ConfigureAwait(false),
            async (fault, node, cancel) => await means.Relieve(fault, node, cancel).ConfigureAwait(false))
        {
            Prepare = prepare,
        };
    }

    private static async Task<string> Worded<T>(Task<T> evidence)
        where T : FaultEvidence => (await evidence.ConfigureAwait(false)).ToString();

    private FaultProvider ProviderOf(PlannedFault fault) => _providers.GetValueOrDefault(fault.Kind)
        ?? throw new NodeControlException($"{fault.Kind} is not supported on this cluster");

    private async Task<IReadOnlyDictionary<string, string>?> InsistAsync(int node, CancellationToken cancel)
    {
        IReadOnlyDictionary<string, string>? status = null;
        for (var asked = 0; asked < MaxProbes && status is null; asked++)
        {
            status = await AskAsync(node, cancel).ConfigureAwait(false);
        }

        return status;
    }

    private async Task<IReadOnlyDictionary<string, string>?> StatusIfUpAsync(
        int node, CancellationToken cancel) =>
        _nodes[node].State == NodeState.Up ? await AskAsync(node, cancel).ConfigureAwait(false) : null;

    private Task<IReadOnlyDictionary<string, string>?> AskAsync(int node, CancellationToken cancel) =>
        NodeStatus.AskAsync(Probe, Site.Nodes[node].Address, ProbeTimeout, cancel, Options.Time);
}
