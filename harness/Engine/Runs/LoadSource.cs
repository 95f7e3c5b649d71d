using Testbed.Client;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Generators;
using Testbed.Harness.Load;
using Testbed.Harness.Slices;
using Testbed.Harness.Systems;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Runs;

/// <summary>
/// Where the load of a run comes from: the harness itself, or generators that share it. The harness's own
/// client loads the records and reads them back in either case.
/// </summary>
internal class LoadSource : IAsyncDisposable
{
    // Records loaded or read back at once: as many as hide the round trip, fewer of large ones, which would
    // overload a small machine and have ECC take nodes for slow.
    private const long LoadedAtOnceBytes = 4L << 20;
    private const long MinLoadedAtOnce = 4;
    private const long MaxLoadedAtOnce = 64;

    private const long InsertPatienceNanos = 20_000_000_000;

    private readonly RunClock _clock;

    private LoadSource(Connections client, LoadGenerator own, RunClock clock) =>
        (Client, Own, _clock) = (client, own, clock);

    public Connections Client { get; }

    public LoadGenerator Own { get; }

    /// <summary>Directory with the certificate that clients show; null: no TLS.</summary>
    public string? Certificates { get; private init; }

    public virtual int InFlight => Own.InFlight;

    /// <summary>Bytes that all clients have sent; null: they do not count them.</summary>
    public virtual long? SentBytes =>
        Client.Counters().TryGetValue("network_tx_bytes", out var bytes) ? bytes : null;

    public static LoadSource Of(
        RunOptions options, IWorkload workload, ICluster cluster, string? certificates,
        RunRecording recording)
    {
        var clientOptions = ClientOptionsOf(options, cluster, certificates) with
        {
            Isolation = workload.Spec.HasTransactions ? options.Promises.Isolation.ToString() : null,
            MaxValueBytes = workload.Spec.MaxValueBytes,
        };
        var load = LoadOptionsOf(options, workload, cluster);
        var (clock, recorder) = (recording.Clock, recording.Recorder);
        var client = new Connections(options.Connections, clientOptions,
            one => options.System.Connect(one, options.Settings, cluster.FurtherAddresses), options.PinsClients);
        var sink = new RecorderSink(recorder.CreateWorker(), recording.History);
        if (options.Generators == 0)
        {
            return new LoadSource(client, new LoadGenerator(client, workload, load, sink, clock), clock)
            {
                Certificates = certificates,
            };
        }

        var places = cluster.Generators
            ?? new GeneratorProcesses(options.Generators, recording.DirectoryPath.LogDirectory, certificates);
        var group = new GeneratorGroup(
            options.Generators, places, () => clock.NowNanos, recorder.CreateWorker(), recording.History);
        var own = new LoadGenerator(client, workload, load, group.Over(sink), clock);
        group.Written = own.MarkWritten;
        var job = JobOf(options, workload.Spec, cluster, clientOptions, load);
        return new Shared(client, own, clock, group, job) { Certificates = certificates };
    }

    /// <summary>Why it did not start; null: it did.</summary>
    public virtual Task<string?> StartAsync(IRunView view, CancellationToken cancel) =>
        Task.FromResult<string?>(null);

    /// <summary>When the load can begin; null: never, and <see cref="Report"/> says why.</summary>
    public virtual Task<long?> AgreeAsync(CancellationToken cancel) =>
        Task.FromResult<long?>(_clock.NowNanos);

    /// <summary>Runs warm-up and measured time, and waits for what is in flight.</summary>
    public virtual Task<LoadReport> RunAsync(
        long startNanos, long durationNanos, long countFromNanos, CancellationToken cancel)
    {
        // The sides of a round measure the same operations, however late their threads start.
        return Own.RunAsync(durationNanos, countFromNanos, _clock is SliceClock ? startNanos : null, cancel);
    }

    /// <summary>Adds what it has to say once the load is over.</summary>
    public virtual RunFindings Report(RunFindings found) =>
        found.With(CauseKind.ClientFailed, Client.Fault) with { ClientCounters = Client.Counters() };

    public virtual ValueTask DisposeAsync() => Client.DisposeAsync();

    public static KvClientOptions ClientOptionsOf(
        RunOptions options, ICluster cluster, string? certificates) => new()
    {
        CodecKernel = CodecKernel.Forced,
        Strategy = options.Strategy,
        Nodes = cluster.Addresses,
        Founders = options.Founders,
        DataElements = options.DataElements,
        Certificates = certificates,

        // Nodes that outlive the run remember its client: another with the same identity would break what
        // versions promise. What is offered depends on the run's seed all the same.
        Seed = options.Kind == ClusterKind.Attach ? (ulong)Random.Shared.NextInt64() : options.Seed,
        TestPlant = options.Plant,
    };

    private static LoadOptions LoadOptionsOf(RunOptions options, IWorkload workload, ICluster cluster) => new()
    {
        RatePerSecond = options.RatePerSecond,
        OperationCount = options.OperationCount,
        Arrival = options.Arrival == "constant" ? ArrivalKind.Constant : ArrivalKind.Poisson,
        Clients = options.Clients,
        Connections = options.Connections,
        PinnedNodes = options.PinsClients ? cluster.Addresses.Count : 0,
        ReadsReplicas = options.System.ReadsReplicas,
        TimeoutMicros = options.TimeoutNanos / 1000,
        LoadConcurrency = (int)Math.Clamp(
            LoadedAtOnceBytes / workload.Spec.MaxValueBytes, MinLoadedAtOnce, MaxLoadedAtOnce),
        MaxInsertsAtOnce = options.Clients,
        InsertPatienceNanos = options.CompilePlan().Faults.Any(fault => fault.Phase == FaultPhase.Load)
            ? null : InsertPatienceNanos,
        Seed = options.Seed,
    };

    private static GeneratorJob JobOf(
        RunOptions options, WorkloadSpec workload, ICluster cluster, KvClientOptions client, LoadOptions load) => new()
    {
        SystemName = options.System.SourceFile is { } file ? Path.GetFullPath(file) : options.Strategy,
        Description = options.System is { SourceFile: not null, HasSecrets: false } described
            ? described.SourceText : null,
        Settings = KnownSystems.Options.Where(option => options.Settings.Said(option) is not null)
            .ToDictionary(option => option.Key, option => options.Settings.Said(option)!),
        Client = client,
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
                await group.StartAsync(job, cancel).ConfigureAwait(false);
                return null;
            }
            catch (ClusterStartException e)
            {
                return e.Message;
            }
        }

        public override Task<long?> AgreeAsync(CancellationToken cancel) => group.AgreeAsync(cancel);

        public override Task<LoadReport> RunAsync(
            long startNanos, long durationNanos, long countFromNanos, CancellationToken cancel) =>
            group.RunAsync(startNanos, durationNanos, countFromNanos, cancel);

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
            await base.DisposeAsync().ConfigureAwait(false);
            await group.DisposeAsync().ConfigureAwait(false);
        }
    }
}
