using Testbed.Client;
using Testbed.Clients.Connections;
using Testbed.Faults;
using Testbed.Harness.Attached.Faults;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Clusters;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning.DataSets;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Planning;

/// <summary>
/// A request together with the facts about its store. That is enough to connect to the store, and to fit the request's
/// defaults to it.
/// </summary>
internal record SurveyedRun(RunRequest Request, StoreFacts Store)
{
    /// <summary>The round trips between nodes that an external store may need to answer a probe.</summary>
    private const int ProbeTrips = 4;

    /// <summary>The lines that say how defaults were fitted to the store. The summary repeats them.</summary>
    public IReadOnlyList<string> Adjustments { get; private init; } = [];

    /// <summary>The most operations in flight for which an attached store has space, or null for no limit.</summary>
    public int? MaxInFlight { get; init; }

    public SystemDescription System => Store.System;

    public RunContext Context => Request.Context;

    public TimeProvider Time => Request.Time;

    public Placement Place => Request.Place;

    public LoadSettings Load => Request.Load;

    public DataSettings Data => Request.Data;

    public FaultSettings Faults => Request.Faults;

    public SiteNetwork? Network => Request.Network;

    public OutputSettings Output => Request.Output;

    public Thresholds Thresholds => Request.Thresholds;

    public ulong Seed => Request.Seed;

    public SurveyedRun Noting(string? note) => note is null ? this : this with { Adjustments = [.. Adjustments, note] };

    public SurveyedRun With(Adjustment? adjustment)
    {
        var noted = Noting(adjustment?.Note);
        return adjustment?.Change is { } change ? noted with { Request = Request.With(change(Request.Spec)) } : noted;
    }

    /// <inheritdoc cref="SpaceFit.Admit"/>
    public SurveyedRun Admitting(WritePlan writes, SpaceSurvey space)
    {
        var (maxInFlight, notes) = SpaceFit.Admit(Store, Load, writes, space);
        return this with { MaxInFlight = maxInFlight, Adjustments = [.. Adjustments, .. notes] };
    }

    public Task<SpaceGuard> OpenGuardAsync(CancellationToken cancel) =>
        SpaceFit.OpenGuardAsync(Store, Data.AllowsEvictions, Time, cancel);

    public async Task<DataSetStore> ConnectToDataSetAsync(CancellationToken cancel)
    {
        await using var cluster = await ClusterFactory.StartAsync(Place.Kind, ForCluster(), cancel);
        var spare = Store.Distance?.PoolLimit(pools: 1);
        var settings = ForClient(cluster) with
        {
            MaxValueBytes = Flags.MaxValueBytes,
            MaxConnections = Math.Min(PoolSize.DefaultTotal, spare ?? int.MaxValue),
        };
        var client = System.Client.Connect(settings, Store.Settings, cluster.FurtherAddresses);
        return new DataSetStore(Data.DataSet!, System, Load, client, Time);
    }

    /// <summary>Returns the options for starting the cluster. The caller must set the directories.</summary>
    public ClusterOptions ForCluster(FaultPlan? plan = null) => new()
    {
        Strategy = System.Name,
        System = System,
        AttachTo = Store.AttachTo,
        AttachToContainers = Store.Containers is { } found
            ? (options, cancel) => ContainerCluster.AttachAsync(Request.UserPlatform!, found, options,
                TimeSpan.FromMicroseconds(Faults.Failovers == 0 ? 0 : Faults.FailoverWaitNanos / 1000), cancel)
            : null,
        Nodes = Store.Nodes,
        DataElements = Store.DataElements,
        Settings = Store.Settings,
        NamedSettings = Place.NamedSettings,
        Durability = Store.Level.GetValueOrDefault(),
        Certificates = Place.Certificates,
        BasePort = Place.BasePort,
        LyingNodes = Place.LyingNodes,
        Plant = Place.Plant,
        TestArguments = Context.TestArguments,
        NodeProgram = Place.NodeProgram,
        Seed = Seed,
        Time = Time,
        Faults = [.. (plan?.Faults ?? []).Select(fault => fault.Kind).Except([FailoverPlan.Trigger])],
        Network = Network,
        ProbeTimeout = Network is null || System.BuiltIn is not null ? default
            : System.StatusTimeout + (ProbeTrips * Network.FarthestBetweenNodes),
        Events = [.. (plan?.Faults ?? []).Select(fault => fault.Trigger?.Kind).OfType<EventKind>().Distinct()],
        NodeCpus = Place.NodeCpus,
        NodeMemoryBytes = Place.NodeMemoryBytes,
        NodeDiskBytes = Place.NodeDiskBytes,
        NodeAccess = Place.NodeAccess,
        NodeImage = Place.NodeImage,
        Kube = Place.Kube,
        Platform = Place.Platform,
        LogDirectory = "",
        DataDirectory = "",
    };

    public KvClientOptions ForClient(ICluster cluster) => new()
    {
        CodecKernel = CodecKernel.Forced,
        Strategy = System.Name,
        Nodes = cluster.Addresses,
        Founders = Store.Founders,
        DataElements = Store.DataElements,
        Certificates = Place.Certificates,
        RoundTrip = Store.Distance?.Farthest ?? TimeSpan.Zero,
        NodeRoundTrips = Network is { Distances: not null } network ? network.RoundTripsFrom(Store.Nodes) : [],

        // Attached nodes remember clients from earlier runs, and reusing a client identity would break the uniqueness
        // of versions. The offered operations still depend only on the run's seed.
        Seed = Store.IsAttached ? (ulong)Random.Shared.NextInt64() : Seed,
        TestPlant = Place.Plant,
    };
}
