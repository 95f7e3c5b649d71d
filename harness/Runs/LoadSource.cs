using Testbed.Client;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Clusters;
using Testbed.Harness.Load;
using Testbed.Harness.Load.Generators;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs.Measurements;
using Testbed.Harness.Stores;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Runs;

/// <summary>
/// Generates the load of a run, either in the harness or in separate generator processes. In both cases the harness's
/// own client loads the records and reads them back.
/// </summary>
internal class LoadSource : IAsyncDisposable
{
    // Limits on how many records are loaded or read back concurrently: enough to hide the round-trip time, but fewer
    // for large records, which would overload a small machine and make ECC treat nodes as slow.
    private const long LoadedAtOnceBytes = 4L << 20;
    private const long MinLoadedAtOnce = 4;
    private const long MaxLoadedAtOnce = 64;

    private readonly RunClock _clock;

    private LoadSource(Connections client, LoadGenerator own, RunClock clock) =>
        (Client, Own, _clock) = (client, own, clock);

    public Connections Client { get; }

    public LoadGenerator Own { get; }

    /// <summary>The writers beside the load, or null if the run has none.</summary>
    public SideLoad? Side { get; private init; }

    /// <summary>The directory of the client certificate, or null without TLS.</summary>
    public string? Certificates { get; private init; }

    public virtual int InFlight => Own.InFlight;

    /// <summary>The total bytes sent by all clients, or null if they do not count bytes.</summary>
    public virtual long? SentBytes =>
        Client.Counters().TryGetValue("network_tx_bytes", out var bytes) ? bytes : null;

    public static LoadSource Of(
        StoreFacts store, LoadSettings settings, IWorkload workload, ICluster cluster, KvClientOptions clientOptions,
        LoadOptions load, RunRecording recording)
    {
        var certificates = clientOptions.Certificates;
        var plan = ConnectionPlan.Of(settings, store, workload.Spec);
        clientOptions = clientOptions with
        {
            MaxConnections = plan.Limit,
            Isolation = workload.Spec.HasTransactions ? store.Promises.Isolation.ToString() : null,
            MaxValueBytes = workload.Spec.MaxValueBytes,
        };
        load = WithConnections(load, workload, plan);
        var (clock, recorder) = (recording.Clock, recording.Recorder);
        var client = new Connections(settings.Connections, clientOptions, clock.Time, Connect, settings.PinsClients)
        {
            KeyPrefix = workload.Spec.KeyPrefix,
        };
        var writes = new SideWrites(workload.Spec, each => recording.History.Add(each), clock);
        var side = SideLoad.Of(store, plan.Fresh, writes, clientOptions, Connect, clock);
        var sink = new RecorderSink(recorder.CreateWorker(), recording.History);
        if (settings.Generators == 0)
        {
            return new LoadSource(client, new LoadGenerator(client, workload, load, sink, clock), clock)
            {
                Certificates = certificates, Side = side,
            };
        }

        var places = cluster.Generators
            ?? new GeneratorProcesses(settings.Generators, recording.DirectoryPath.LogDirectory, certificates);
        var group = new GeneratorGroup(
            settings.Generators, places, () => clock.NowNanos, clock.Time, recorder.CreateWorker(), recording.History,
            workload.Spec.DataSetWriter);
        var own = new LoadGenerator(client, workload, load, group.Over(sink), clock);
        group.Written = own.MarkWritten;
        var job = JobOf(store, workload.Spec, cluster, clientOptions, load);
        return new Shared(client, own, clock, group, job) { Certificates = certificates, Side = side };

        IKvClient Connect(KvClientOptions options) =>
            store.System.Client.Connect(options, store.Settings, cluster.FurtherAddresses);
    }

    /// <summary>Opens the connections for loading the records.</summary>
    public Task OpenForLoadingAsync(CancellationToken cancel)
    {
        var concurrency = Math.Min(Own.Options.LoadConcurrency, Own.Options.MaxInsertsAtOnce);

        // Nearby, a few records are loaded sooner than more connections are opened.
        var recordsPerConnection = Client.IsDistant ? 1 : 8;
        var worthwhile = Math.Max(1, Own.Spec.InsertCount / recordsPerConnection);
        return Client.OpenForLoadingAsync((int)Math.Min(concurrency, worthwhile), cancel);
    }

    /// <summary>Opens the connections for the measurement. Generators in other processes open their own.</summary>
    public virtual Task OpenForMeasuringAsync(CancellationToken cancel) =>
        Client.OpenForMeasuringAsync(Own.Options, cancel);

    /// <summary>Starts the generators, if any. Returns an error message, or null on success.</summary>
    public virtual Task<string?> StartAsync(IRunView view, CancellationToken cancel) =>
        Task.FromResult<string?>(null);

    /// <summary>
    /// Agrees on a start time for the load. Returns null on failure; <see cref="Report"/> then gives the cause.
    /// </summary>
    public virtual Task<long?> AgreeAsync(CancellationToken cancel) =>
        Task.FromResult<long?>(_clock.NowNanos);

    /// <summary>
    /// Starts the warm-up and the measurement. Returns their start time, and a task that ends with the last operation.
    /// On a busy machine, the harness's own generator may start much later than agreed.
    /// </summary>
    public virtual async Task<(long StartNanos, Task<LoadReport> Running)> BeginAsync(
        long agreedNanos, long durationNanos, long warmupNanos, CancellationToken cancel)
    {
        // Time-sliced runs get a fixed start time, so that all compared configurations measure the same operations even
        // if their threads start late.
        long? fixedNanos = _clock is SliceClock ? agreedNanos : null;
        var running = Own.RunAsync(durationNanos, warmupNanos, fixedNanos, cancel);
        return (fixedNanos ?? await Own.Started, running);
    }

    /// <summary>Adds client failures and counters to the findings after the load ends.</summary>
    public virtual RunFindings Report(RunFindings found) =>
        found.With(CauseKind.ClientFailed, Client.Fault) with
        {
            ClientCounters = Client.Counters(), Notes = [.. found.Notes, .. Client.Warnings],
            FreshWrites = Side?.Fresh?.Metrics, FreshLog = Side?.Fresh?.Log,
            KeptWrites = Side?.Kept?.Metrics, KeptLog = Side?.Kept?.Log,
        };

    public virtual ValueTask DisposeAsync() => Client.DisposeAsync();

    private static LoadOptions WithConnections(LoadOptions load, IWorkload workload, ConnectionPlan plan) => load with
    {
        OpenConnections = plan.Open,
        ConnectionsForReads = plan.ForReads,
        LoadConcurrency = (int)Math.Min(
            plan.MaxAtOnce,
            Math.Clamp(LoadedAtOnceBytes / workload.Spec.MaxValueBytes, MinLoadedAtOnce, MaxLoadedAtOnce)),
    };

    private static GeneratorJob JobOf(
        StoreFacts store, WorkloadSpec workload, ICluster cluster, KvClientOptions client, LoadOptions load) => new()
    {
        SystemName = store.System.Source.Path is { } file ? Path.GetFullPath(file) : store.System.Name,
        Description = store.System.Source.PortableText,
        ProgramWithClient = store.System.ProgramWithClient,
        Settings = KnownSystems.Options.Where(option => store.Settings.Said(option) is not null)
            .ToDictionary(option => option.Key, option => store.Settings.Said(option)!),
        Client = client,

        // A generator cannot know the password that this process has generated.
        ClientSettings = store.System.Client.GeneratedSettings ?? store.ClientSettings,
        Further = cluster.FurtherAddresses,
        Workload = workload,
        Load = load,
    };

    private sealed class Shared(
        Connections client, LoadGenerator own, RunClock clock, GeneratorGroup group, GeneratorJob job)
        : LoadSource(client, own, clock)
    {
        public override int InFlight => base.InFlight + group.InFlight;

        public override long? SentBytes => base.SentBytes + group.SentBytes;

        public override async Task<string?> StartAsync(IRunView view, CancellationToken cancel)
        {
            view.Detail(FormattableString.Invariant($"starting {group.Count} generators"));
            try
            {
                await group.StartAsync(job, cancel);
                return null;
            }
            catch (ClusterStartException e)
            {
                return e.Message;
            }
        }

        public override Task OpenForMeasuringAsync(CancellationToken cancel) => Task.CompletedTask;

        public override Task<long?> AgreeAsync(CancellationToken cancel) => group.AgreeAsync(cancel);

        public override Task<(long StartNanos, Task<LoadReport> Running)> BeginAsync(
            long agreedNanos, long durationNanos, long warmupNanos, CancellationToken cancel)
        {
            var running = group.RunAsync(agreedNanos, durationNanos, agreedNanos + warmupNanos, cancel);
            return Task.FromResult((agreedNanos, running));
        }

        public override RunFindings Report(RunFindings found) =>
            base.Report(found.With(CauseKind.GeneratorFailed, group.Problems)) with
            {
                ClientCounters = group.WithCounters(Client.Counters()),
                GeneratorCpuSeconds = group.CpuSeconds,
                ClockErrorNanos = group.ClockErrorNanos,
                GeneratorNote = group.ClockErrorNanos > 0 ? group.Note : null,
            };

        public override async ValueTask DisposeAsync()
        {
            await base.DisposeAsync();
            await group.DisposeAsync();
        }
    }
}
