using System.Globalization;
using Testbed.Client;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Packets;
using Testbed.Harness.Generators;
using Testbed.Harness.Load;
using Testbed.Harness.Runs.Budgets;
using Testbed.Harness.Runs.Chaos;
using Testbed.Harness.Runs.Planning;
using Testbed.Harness.Runs.Upgrades;
using Testbed.Harness.Workloads;
using Testbed.Injectors;
using Testbed.Operations;
using Testbed.Reports;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Runs;

/// <summary>
/// One run from start to summary: cluster, load, warm-up, measured time with faults, drain, check. Whatever
/// ends it early (Ctrl-C, a cluster that does not come up, a crash of a node), what was measured until then
/// is kept and judged.
/// </summary>
internal sealed class RunSession(
    RunOptions options, WorkloadSpec workload, FaultPlan plan, RunFolder folder, Manifest manifest,
    DateTimeOffset started,
    IRunView view)
{
    private static readonly TimeSpan CatchUpLimit = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan RestartLimit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan FirstAnswerLimit = TimeSpan.FromSeconds(15);

    // Records loaded or read back at once: as many as hide the way there and back, fewer of large ones, which
    // would overload a small machine and have ECC take nodes for slow.
    private const long LoadedAtOnceBytes = 4L << 20;
    private const long FewestLoaded = 4;
    private const long MostLoaded = 64;

    private readonly RunClock _clock = new();
    private readonly NodeCrashes _crashes = new(options.Tolerance);
    private readonly RunFindings _found = new();
    private readonly CancellationTokenSource _catchUpEnd = new();
    private readonly FailFast? _failFast = options.FailFast ? new FailFast() : null;
    private long _measuredFrom;
    private long _clientBytesBefore;
    private TimeSpan _processorBefore;
    private string? _certificates = options.Certificates;

    /// <summary>Makes the run; returns its summary, also when it was cut short.</summary>
    public async Task<Summary> RunAsync(CancellationToken cancel)
    {
        using var recorder = new RunRecorder(folder, started, () => _clock.NowNanos)
        {
            KeepsOperations = plan.Faults.Count > 0 || options.UpgradeTo is not null,
        };
        using var history = new HistoryWriter(folder.HistoryPath, _failFast);
        using var nodes = new CsvAppender<NodeRow>(folder.NodesPath);
        using var certificates = options.Tls ? new CertificateFolder() : null;
        _certificates ??= certificates?.Path;
        recorder.SetPhase(PhaseNames.Load, 0);
        recorder.Start();
        try
        {
            view.Phase("start");
            await using var cluster = await StartClusterAsync(cancel).ConfigureAwait(false);
            folder.Write(manifest with
            {
                ClusterFacts = cluster.Facts,
                NodeBuild = cluster.NodeBuild ?? manifest.NodeBuild,
                NodeSource = await NodeBuild.SourceAsync(cluster, cancel).ConfigureAwait(false),
                CodecKernel = manifest.CodecKernel is { } ours
                    ? await CodecKernel.DescribeAsync(ours, cluster, cancel).ConfigureAwait(false)
                    : null,
            });
            await DriveAsync(cluster, recorder, history, nodes, cancel).ConfigureAwait(false);
        }
        catch (ClusterStartException e)
        {
            _found.VoidReasons.Add("the cluster did not start: " + e.Message);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            _found.Interrupted = true;
        }
        catch (ResultsException e)
        {
            // Without its history a run cannot be judged, so it ends where that could not be written.
            _found.Keep(() => throw e);
        }

        _catchUpEnd.Dispose();
        _found.Interrupted |= cancel.IsCancellationRequested;
        _found.Keep(nodes.Complete);
        _found.Keep(history.Complete);
        _found.StoppedBy = _failFast?.Found;
        _failFast?.Dispose();
        _found.Figures = recorder.Finish(_clock.NowNanos);
        view.Phase("check");
        var check = _found.Keep(() => HistoryCheck.Run(folder, _found.Figures.Corrupt))
            ?? HistoryCheck.Run([], _found.Figures.Corrupt) with { Missing = "the history cannot be read" };
        if (_found.Generators is { } generators)
        {
            check = ClockDoubt.Settle(
                check, generators.ClockErrorNanos, generators.Count,
                () => HistoryReader.Read(folder.HistoryPath).Operations);
        }

        _found.Check = check;
        if (check.Verdict == VerdictKind.Invalid
            && RunVerdict.BeyondLevel(options, _found)?.AppliedNanos is { } lossAt)
        {
            _found.WrongBeforeLoss = _found.Keep(
                () => check.IsWrongBefore(HistoryReader.Read(folder.HistoryPath), lossAt));
        }

        _found.Keep(() => folder.Write(check.ToFile()));
        _found.VoidReasons.AddRange(_crashes.Told);

        return RunSummary.Build(options, folder, _found);
    }

    private async Task<ICluster> StartClusterAsync(CancellationToken cancel)
    {
        RunNeeds.Require(options, workload);
        _found.LinkProxy = plan.Faults.Any(f => f.Kind.NeedsLinkProxy);
        var cluster = await ClusterFactory.StartAsync(options.Cluster, new ClusterOptions
        {
            Strategy = options.Strategy,
            System = options.System,
            AttachTo = options.AttachTo,
            Nodes = options.Nodes,
            DataElements = options.DataElements,
            Settings = options.Settings,
            Durability = options.Durability,
            Certificates = _certificates,
            LogFolder = folder.LogFolder,
            DataFolder = folder.In("data"),
            BasePort = options.BasePort,
            LyingNodes = options.LyingNodes,
            Plant = options.Plant,
            TestArguments = options.TestArguments,
            NodeProgram = options.NodeProgram,
            Seed = options.Seed,
            LinkProxy = _found.LinkProxy,
            AllowsFaults = plan.Faults.Any(f => f.Kind.AsksNode),
            NodeCpus = options.NodeCpus,
            NodeMemoryBytes = options.NodeMemoryBytes,
            NodeDiskBytes = options.NodeDiskBytes,
            NodeAccess = options.NodeAccess,
            NodeImage = options.NodeImage,
            Kube = options.Kube,
            Platform = options.Platform,
            LosesPackets = plan.Faults.Any(f => f.Kind.ActsOnPackets),
            Owner = folder.RunId,
            Tell = view.Detail,
        }, cancel).ConfigureAwait(false);
        cluster.UnexpectedExit += (_, what) => _crashes.Add(what);
        return cluster;
    }

    private async Task DriveAsync(ICluster cluster, RunRecorder recorder, HistoryWriter history,
        CsvAppender<NodeRow> nodes, CancellationToken cancel)
    {
        var budget = new BudgetWatch(
            options, () => cluster.LastStatuses, () => _found.Tracker?.Records ?? []);
        var sampler = new NodeSampler(cluster, _clock, rows =>
        {
            budget.Add(rows);
            Keep(nodes, rows);
        });
        var watch = new CatchUpWatch(cluster, _clock) { TookAway = TookAway };
        var planned = options.UpgradeTo is null ? plan : RollingUpgrade.PlanOf(options);
        var tracker = new PhaseTracker(planned, view, recorder.SetPhase, folder,
            record => record.Away(options.Nodes).ToList().ForEach(
                node => watch.Begin(record.Fault.Id, node, _catchUpEnd.Token)),
            () => recorder.Live.Ok);
        _found.GarbageCollected = await CollectGarbageAsync(cluster, cancel).ConfigureAwait(false);
        _found.SampleBefore = await sampler.SampleAllAsync(cancel).ConfigureAwait(false);
        _found.Sampler = sampler;
        _found.Watch = watch;
        _found.Tracker = tracker;
        _found.Budget = budget;
        _found.Upgrade = options.UpgradeTo is null ? null
            : new RollingUpgrade(options, cluster, tracker, watch, () => _clock.NowNanos);
        var sink = new RecorderSink(recorder.CreateWorker(), history);
        await using var group = RunGenerators.Of(
            options, cluster, folder, _certificates, _clock, recorder, history);
        _found.Generators = group;
        await using var client = new Connections(options.Connections, ClientOptionsOf(cluster),
            one => options.System.Connect(one, options.Settings, cluster.FurtherAddresses));
        var generator = new LoadGenerator(
            client, KnownWorkloads.Of(workload), LoadOptionsOf(), group?.Over(sink) ?? sink, _clock);
        using var sampling = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var live = new LiveStatusFeed(
            options, view, recorder, sampler, budget, tracker,
            () => generator.InFlight + (group?.InFlight ?? 0), _clock,
            () => _found.MeasuredFromNanos);
        var samples = sampler.RunAsync(live.Update, sampling.Token);
        try
        {
            var meter = new TrafficMeter(sampler, client, _found.Traffic);
            var faults = new PhaseFaults(
                plan, cluster, () => _clock.NowNanos, tracker, options.AllowOutage ? null : GuardOf(watch),
                (fault, node) => watch.Begin(fault, node, _catchUpEnd.Token));
            if (await AreGeneratorsReadyAsync(cluster, generator, cancel).ConfigureAwait(false)
                && await LoadAsync(generator, client, faults, meter, cancel).ConfigureAwait(false)
                && await AgreeAsync(cancel).ConfigureAwait(false) is { } warmupFrom)
            {
                await MeasureAsync(client, recorder, sampler, tracker, faults, generator, warmupFrom, cancel)
                    .ConfigureAwait(false);
                cancel.ThrowIfCancellationRequested();
                if (Stopped)
                {
                    return;
                }

                await DrainAsync(cluster, sampler, watch, faults, generator, meter, cancel)
                    .ConfigureAwait(false);
            }
        }
        finally
        {
            await _catchUpEnd.CancelAsync().ConfigureAwait(false);
            await watch.WaitAsync().ConfigureAwait(false);
            _found.ClientCounters = group?.WithCounters(client.Counters()) ?? client.Counters();
            _found.VoidReasons.AddRange(group?.Problems ?? []);
            _found.VoidReasons.AddRange(client.Fault is { } fault ? [fault] : []);
            (_found.ClusterNotes, _found.Losses) = (cluster.Notes, cluster.Losses);
            await sampling.CancelAsync().ConfigureAwait(false);
            await samples.ConfigureAwait(false);
        }
    }

    private void Keep(CsvAppender<NodeRow> nodes, IReadOnlyList<NodeRow> rows) => _found.Keep(() =>
    {
        foreach (var row in rows)
        {
            nodes.Append(row);
        }

        nodes.Flush();
    });

    /// <summary>False: one of the processes that share the load did not start, and the run is void.</summary>
    private async Task<bool> AreGeneratorsReadyAsync(
        ICluster cluster, LoadGenerator generator, CancellationToken cancel)
    {
        if (_found.Generators is not { } group)
        {
            return true;
        }

        view.Detail(string.Create(CultureInfo.InvariantCulture, $"{group.Count} generators start"));
        group.Written = generator.MarkWritten;
        try
        {
            await group.StartAsync(
                RunGenerators.JobOf(
                    options, workload, cluster, ClientOptionsOf(cluster), LoadOptionsOf()), cancel)
                .ConfigureAwait(false);
            return true;
        }
        catch (ClusterStartException e)
        {
            _found.VoidReasons.Add(e.Message);
            return false;
        }
    }

    /// <summary>False: the records could not be loaded, and the run is void.</summary>
    private async Task<bool> LoadAsync(
        LoadGenerator generator, Connections client, PhaseFaults faults, TrafficMeter meter,
        CancellationToken cancel)
    {
        view.Phase(PhaseNames.Load);
        using (var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel, _crashes.TooMany))
        {
            limit.CancelAfter(FirstAnswerLimit);
            var (answers, why) = await AnswersAsync(client, limit.Token).ConfigureAwait(false);
            if (!answers)
            {
                cancel.ThrowIfCancellationRequested();
                if (client.Fault is null && !_crashes.TooMany.IsCancellationRequested)
                {
                    _found.VoidReasons.Add("the cluster started but answered no read within "
                        + FirstAnswerLimit.TotalSeconds.ToString(CultureInfo.InvariantCulture) + " s"
                        + (why is null ? "" : ": " + why));
                }

                return false;
            }
        }

        view.Detail(string.Create(
            CultureInfo.InvariantCulture, $"the cluster answers; {workload.InsertCount:N0} records are loaded"));
        using var end = CancellationTokenSource.CreateLinkedTokenSource(
            cancel, _crashes.TooMany, _failFast?.Stop ?? CancellationToken.None);
        await meter.BeginAsync(cancel).ConfigureAwait(false);
        var report = await faults.LoadAsync(() => generator.LoadRecordsAsync(end.Token), cancel)
            .ConfigureAwait(false);
        cancel.ThrowIfCancellationRequested();
        if (!faults.AreIn(FaultPhase.Load))
        {
            await meter.EndAsync(PhaseNames.Load, "put", report, cancel).ConfigureAwait(false);
        }

        if (Stopped || _crashes.TooMany.IsCancellationRequested)
        {
            return false;
        }

        if (report.Unfinished > 0)
        {
            _found.VoidReasons.Add(string.Create(CultureInfo.InvariantCulture,
                $"{workload.InsertCount - report.Ok} of {workload.InsertCount} records could not be loaded"));
            return false;
        }

        return true;
    }

    /// <summary>Whether it answers a read, and if not, what the last one failed with.</summary>
    private static async Task<(bool Answers, string? Why)> AnswersAsync(
        Connections client, CancellationToken cancel)
    {
        string? why = null;
        while (!cancel.IsCancellationRequested && client.Fault is null)
        {
            var result = await client.GetAsync("readiness"u8.ToArray()).ConfigureAwait(false);
            if (result.Outcome is Outcome.Ok or Outcome.NotFound)
            {
                return (true, null);
            }

            why = result.Reason;
        }

        return (false, why);
    }

    /// <summary>
    /// When the load begins; null: one of the processes that share it is lost, and the run is void.
    /// </summary>
    private async Task<long?> AgreeAsync(CancellationToken cancel) => _found.Generators is { } group
        ? await group.AgreeAsync(cancel).ConfigureAwait(false) : _clock.NowNanos;

    private async Task MeasureAsync(
        IKvClient client, RunRecorder recorder, NodeSampler sampler, PhaseTracker tracker,
        PhaseFaults phases, LoadGenerator generator, long warmupFrom, CancellationToken cancel)
    {
        var group = _found.Generators;
        recorder.SetPhase(PhaseNames.WarmUp, warmupFrom);
        view.Phase(PhaseNames.WarmUp);
        _measuredFrom = warmupFrom + options.WarmupNanos;
        _found.MeasuredFromNanos = _measuredFrom;
        var executor = phases.Measured(_measuredFrom);
        using var end = EndOrStop(cancel);
        using var faultsEnd = CancellationTokenSource.CreateLinkedTokenSource(end.Token);
        var faults = Task.WhenAll(
            phases.WarmUpAsync(warmupFrom, _measuredFrom, faultsEnd.Token),
            BeginMeasuringAsync(client, tracker, sampler, executor, faultsEnd.Token));
        var nanos = options.WarmupNanos + options.DurationNanos;
        var load = group?.RunAsync(warmupFrom, nanos, _measuredFrom, end.Token)
            ?? generator.RunAsync(TimeSpan.FromMicroseconds(nanos / 1000), _measuredFrom, null, end.Token);

        // What is still in flight when the measured time ends counts for its operation, not for the time.
        await Task.WhenAny(load, Task.Delay(TimeUntil(MeasuredUntil), CancellationToken.None))
            .ConfigureAwait(false);

        // Generators compare their clocks after the last operation, which is no time of the load.
        var report = load.IsCompletedSuccessfully ? await load.ConfigureAwait(false) : null;
        var endNanos = report is { CountReached: true } ? report.EndNanos : _clock.NowNanos;
        tracker.End(load.IsCompleted ? Math.Clamp(endNanos, _measuredFrom, MeasuredUntil) : MeasuredUntil);
        await sampler.SampleAsync(CancellationToken.None).ConfigureAwait(false);
        sampler.Measuring = false;
        _found.ClientSentBytes = client.Counters().TryGetValue("network_tx_bytes", out var bytes)
            ? bytes + (group?.SentBytes ?? 0) - _clientBytesBefore : null;
        _found.Processors = ProcessorsUsed(sampler);
        try
        {
            _found.Load = await load.ConfigureAwait(false);
        }
        finally
        {
            // Every planned time is within the measured time, so this ends as soon as the last node answers
            // again.
            var isCutShort = load.IsFaulted || end.IsCancellationRequested
                || _found.Load?.CountReached == true;
            faultsEnd.CancelAfter(isCutShort ? TimeSpan.Zero : RestartLimit);
            await faults.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (!faults.IsCanceled)
        {
            // What is still in force when it was cancelled is healed next; after Ctrl-C the cluster ends with
            // it.
            await faults.ConfigureAwait(false);
        }

        if (_found.Load.CountReached && phases.IsOneMissing(executor.Records))
        {
            _found.VoidReasons.Add(string.Create(CultureInfo.InvariantCulture,
                $"the run ended after {options.OperationCount} operations, before every fault had come; ")
                + "give more of them, or -p operationcount=0 to let the time end it");
        }

        _found.VoidReasons.AddRange(_found.Upgrade?.Unfinished is { } unfinished ? [unfinished] : []);
        view.Phase(PhaseNames.Drain);
        if (!cancel.IsCancellationRequested)
        {
            await executor.HealAllAsync(cancel).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// To be called when the measured time ends. What generators in other processes take is not known.
    /// </summary>
    private ProcessorUse? ProcessorsUsed(NodeSampler sampler)
    {
        var own = (Environment.CpuUsage.TotalTime - _processorBefore).TotalSeconds;
        var seconds = (_clock.NowNanos - _measuredFrom) / 1e9;
        var nodes = Enumerable.Range(0, options.Nodes)
            .Select(node => sampler.Of(node).Known(NodeFigure.Cpu)).OfType<double>().ToList();
        var areHere = options.Generators == 0 && (options.Cluster == "process"
            || (options.Cluster == "docker" && !PacketRights.IsEngineElsewhere));
        return areHere && seconds > 0 && nodes.Count > 0 && nodes.Count == options.Nodes
            ? new ProcessorUse(Environment.ProcessorCount, nodes.Sum() / seconds, own / seconds) : null;
    }

    private bool TookAway(int faultId) =>
        plan.Faults.FirstOrDefault(fault => fault.Id == faultId)?.Kind.TakesAway != false;

    private ToleranceGuard GuardOf(CatchUpWatch watch) => new(
        options.Tolerance, options.Durability == "memory", fault => watch.CaughtUpNanos(fault) is not null);

    private long MeasuredUntil => _measuredFrom + options.DurationNanos;

    /// <summary>Time from now to a time of the run's clock; zero when that is over.</summary>
    private TimeSpan TimeUntil(long nanos) =>
        TimeSpan.FromMicroseconds(Math.Max(0, nanos - _clock.NowNanos) / 1000);

    private bool Stopped => _failFast is { Stop.IsCancellationRequested: true };

    /// <summary>What ends the load early: Ctrl-C, or a violation seen by <c>--fail-fast</c>.</summary>
    private CancellationTokenSource EndOrStop(CancellationToken cancel) =>
        CancellationTokenSource.CreateLinkedTokenSource(cancel, _failFast?.Stop ?? CancellationToken.None);

    private async Task BeginMeasuringAsync(IKvClient client, PhaseTracker tracker, NodeSampler sampler,
        FaultExecutor executor, CancellationToken cancel)
    {
        await Task.Delay(TimeUntil(_measuredFrom), cancel).ConfigureAwait(false);
        tracker.Begin(_measuredFrom, MeasuredUntil);
        await sampler.SampleAsync(cancel).ConfigureAwait(false);
        sampler.Measuring = true;
        _clientBytesBefore = client.Counters().GetValueOrDefault("network_tx_bytes")
            + (_found.Generators?.SentBytes ?? 0);
        _processorBefore = Environment.CpuUsage.TotalTime;
        await (_found.Upgrade?.RunAsync(_measuredFrom, MeasuredUntil, cancel) ?? executor.RunAsync(cancel))
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Quiet period, catching up, and a read of every key, so that a lost write cannot hide.
    /// </summary>
    private async Task DrainAsync(ICluster cluster, NodeSampler sampler, CatchUpWatch watch,
        PhaseFaults faults, LoadGenerator generator, TrafficMeter meter, CancellationToken cancel)
    {
        _found.FinalRead = await faults.DrainAsync(
            _measuredFrom, () => ReadBackAsync(watch, faults, generator, meter, cancel), cancel)
            .ConfigureAwait(false);
        var caughtUp = await Task.WhenAll(Enumerable.Range(0, cluster.Count)
            .Select(node => watch.IsCaughtUpSoonAsync(node, cancel))).ConfigureAwait(false);
        for (var node = 0; node < caughtUp.Length; node++)
        {
            _found.CaughtUp[node] = caughtUp[node];
        }

        _found.GarbageCollected &= await CollectGarbageAsync(cluster, cancel).ConfigureAwait(false);
        _found.FinalSample = await sampler.SampleAllAsync(cancel).ConfigureAwait(false);
    }

    private async Task<LoadReport> ReadBackAsync(CatchUpWatch watch, PhaseFaults faults,
        LoadGenerator generator, TrafficMeter meter, CancellationToken cancel)
    {
        view.Detail(string.Create(CultureInfo.InvariantCulture,
            $"waits until nodes that were away have caught up, at most {CatchUpLimit.TotalSeconds} s"));
        await Task.Delay(TimeSpan.FromMicroseconds(options.QuietNanos / 1000), cancel).ConfigureAwait(false);
        _catchUpEnd.CancelAfter(CatchUpLimit);
        await watch.WaitAsync().WaitAsync(cancel).ConfigureAwait(false);
        view.Detail("every key is read, so that no lost write can hide");
        using var end = EndOrStop(cancel);
        await meter.BeginAsync(cancel).ConfigureAwait(false);

        // A cluster that is LOST refuses for good, and one with too many nodes that ended by themselves gives
        // no answer: asking again and again would only take time.
        var isInVain = watch.IsLost || _crashes.TooMany.IsCancellationRequested;
        var final = await generator.ReadAllAsync(isInVain ? 1 : null, end.Token).ConfigureAwait(false);
        cancel.ThrowIfCancellationRequested();
        if (!faults.AreIn(FaultPhase.Drain))
        {
            await meter.EndAsync("final-read", "get", final, cancel).ConfigureAwait(false);
        }

        return final;
    }

    /// <summary>Nodes of others are left alone.</summary>
    private async Task<bool> CollectGarbageAsync(ICluster cluster, CancellationToken cancel) =>
        options.Cluster != "attach" && options.System.IsOwn
        && await NodeGarbage.CollectAsync(cluster.Addresses, _certificates, cancel).ConfigureAwait(false);

    /// <summary>
    /// Nodes that outlive the run remember its client: another with the same identity would break what
    /// versions promise. What is offered depends on the run's seed all the same.
    /// </summary>
    private ulong ClientSeed() =>
        options.Cluster == "attach" ? (ulong)Random.Shared.NextInt64() : options.Seed;

    private KvClientOptions ClientOptionsOf(ICluster cluster) => new()
    {
        CodecKernel = CodecKernel.Forced,
        Strategy = options.Strategy,
        Nodes = cluster.Addresses,
        Founders = options.Founders,
        DataElements = options.DataElements,
        Certificates = _certificates,
        Seed = ClientSeed(),
        TestPlant = options.Plant,
    };

    private LoadOptions LoadOptionsOf() => new()
    {
        RatePerSecond = options.RatePerSecond,
        OperationCount = options.OperationCount,
        Arrival = options.Arrival == "constant" ? ArrivalKind.Constant : ArrivalKind.Poisson,
        Clients = options.Clients,
        TimeoutMicros = options.TimeoutNanos / 1000,
        LoadConcurrency = (int)Math.Clamp(
            LoadedAtOnceBytes / workload.MaxValueBytes, FewestLoaded, MostLoaded),
        Seed = options.Seed,
    };
}
