using System.Globalization;
using Testbed.Clients.Connections;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs.Chaos;
using Testbed.Harness.Runs.Measurements;
using Testbed.Operations;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Runs.Verdicts;

/// <summary>Turns the findings of a run into <c>summary.json</c>.</summary>
internal sealed class RunSummary(StoreFacts store, Placement place, LoadSettings load, FaultSettings asked)
{
    /// <summary>The lines that say how defaults were fitted to the store.</summary>
    public required IReadOnlyList<string> Adjustments { get; init; }

    /// <summary>True if another run's load executed at the same time.</summary>
    public required bool IsSideBySide { get; init; }

    public required bool OffersNativeNodes { get; init; }

    /// <summary>Builds the summary of a complete or aborted run.</summary>
    public Summary Build(RunDirectory directory, RunFindings found, Thresholds thresholds, DiskGuard disk)
    {
        var metrics = found.Metrics ?? throw new InvalidOperationException("the recorder was not finished");

        // An overloaded store fills the pool too. Stages show which of the two was the limit.
        if (metrics.Stages?.Any(stage => stage.LimitedBy == StageLimits.Pool) != false)
        {
            var waitsAtLimit = found.ClientCounters.GetValueOrDefault(ConnectionUse.WaitsCounter);
            metrics = metrics with { PoolWait = metrics.PoolWait?.Judged(waitsAtLimit) };
        }

        var check = found.Check ?? throw new InvalidOperationException("the history was not checked");
        var rows = found.FaultRows ?? [];
        var outages = Incidents.Attribute(metrics.Outages, found.AppliedFaults);

        // With concurrent runs, the CPU time of the harness and of other programs cannot be attributed to one run.
        var cpus = IsSideBySide ? null : found.Cpus;
        var conditions = metrics.Conditions(found.MeasuredFromNanos, cpus?.Disturbance);
        var splits = RunFailovers.SplitBrainsOf(store.RoleRules(), found, directory, disk);
        var (faults, recoveries) = FaultsAndRecoveries(directory, disk, found, conditions, splits ?? [], outages);
        List<SpikeMetrics> spikes = [.. recoveries.Where(each => each.FaultId is null).Select(each => each.ToSpike())];
        var outsideOutages = OutsideOutages(directory, disk, found, metrics);
        var budget = Budget(directory, disk, found, metrics);
        disk.Try(() => CsvRows.Write(directory.CpuPath, found.CpuRows));
        if (metrics.Stages is { } stages)
        {
            disk.Try(() => CsvRows.Write(directory.StagesPath, stages));
        }

        var syncs = Syncs(found, metrics);
        var notes = Notes(found with { Syncs = syncs }, metrics);
        var stored = Stored(directory, disk, found, metrics);
        var bytes = RunBytes.Of(store, found, metrics) with { PeakStoredPerLogical = stored?.PeakPerLogical };
        if (stored?.NarrowNote(bytes.TheoryStoredPerLogical) is { } narrow)
        {
            notes.Add(narrow);
        }

        var loss = Loss(found, check);
        var judged = RunVerdict.Of(
            store, load, asked, found with { DiskProblem = disk.Problem }, metrics, check, loss);
        var promises = found.Judge(store, check);
        if (promises.Counterexamples.Count > 0 || check.Isolation is { Anomalies.Count: > 0 })
        {
            disk.Try(() => CounterexampleReport.Write(
                directory.RunId, judged.Verdict, promises.Counterexamples, directory.TimelinePath, check.Isolation));
        }

        var summary = new Summary
        {
            RunId = directory.RunId,
            Complete = !found.Interrupted && found.FinalRead is not null,
            Verdict = judged.Verdict,
            VerdictReason = judged.Reason,
            CheckReason = judged.CheckReason,
            ScanReason = judged.ScanReason,
            ExitCode = judged.ExitCode,
            Causes = judged.Causes,
            MeasuredNs = metrics.MeasuredNs,
            Downtime = metrics.Downtime,
            Outages = outages,
            OutsideOutages = outsideOutages,
            Phases = metrics.Phases,
            Operations = metrics.Operations,
            Stages = metrics.Stages,
            Spikes = spikes.Count == 0 ? null : spikes,
            Recoveries = recoveries,
            ScheduleLagP99Ns = load.Shape.IsPaced ? metrics.ScheduleLagP99Ns : null,
            AttemptedShare = !load.Shape.IsPaced || metrics.Offered == 0
                ? null : (double)metrics.Attempted / metrics.Offered,
            Cache = found.FillsMisses || check.AllowsMisses ? Cache(directory, disk, found, metrics) : null,
            Check = check.ToMetrics() with { Counterexample = promises.Example },
            Promises = promises.Findings,
            Staleness = check.Staleness,
            Isolation = check.Isolation,
            ReadBack = found.ReadBack,
            FreshWrites = SideLosses.AddTo(found.FreshWrites, isKept: false, found, disk),
            KeptWrites = SideLosses.AddTo(found.KeptWrites, isKept: true, found, disk),
            Blind = store.IsAttached && metrics.Blind is [_, ..] blind ? blind : null,
            Replicas = found.Replicas,
            Bytes = bytes,
            Instrument = cpus?.Of(load, store, metrics),
            RoundTripNs = store.IsAttached ? (long?)store.Distance?.RoundTrip.TotalNanoseconds : null,
            Network = found.Network,
            PoolWait = metrics.PoolWait,
            Disturbance = cpus?.Disturbance,
            IncompleteResources = OsSupport.WhyIncomplete(store, place),
            Slices = found.Slices,
            Footprint = found.Footprint,
            Load = found.Loaded,
            Memory = RunBytes.Memory(found),
            Traffic = found.Traffic.Count == 0 ? null : found.Traffic,
            Faults = faults,
            Reactions = found.Reactions.Count == 0 ? null : found.Reactions,
            KeyOutage = rows.Min(row => row.AppliedNs) is { } first ? KeyOutageMetrics.Of(outages, first) : null,
            KeyAvailability = store.System.Facts.IsSharded && found.MeasuredFromNanos is { } from
                ? disk.Try(() => KeyShares.Of(found.History?.Parts ?? [], from, from + metrics.MeasuredNs))
                : null,
            Budget = budget,
            Syncs = syncs,
            Upgrade = found.Upgrade,
            Rebuilds = Rebuilds(found),
            DeclaredLost = loss,
            Nodes = Nodes(found),
            Neighbours = found.Neighbours,
            SplitBrains = splits,
            FinalState = found.FinalState,
            App = found.App,
            ClientCounters = found.ClientCounters,
            Notes = [.. notes.Select(store.NameTunnels).Select(store.System.Redact)],
        };
        summary = summary with
        {
            Failovers = RunFailovers.Of(asked.Failovers, store.RoleRules(), summary, found, directory, disk),
            Judgements = [.. RunJudgements.Of(summary, found.PlannedFaults, store.Nodes)
                .Select(judgement => judgement with { Because = store.System.Redact(judgement.Because) })],
            Outages = Downtime.WithLosses(summary, check),
            WhileDown = metrics.Times is { } times
                ? Downtime.WhileDown(summary, [.. rows.Where(TakesAway)], store.Nodes, () => times) : null,
        };
        summary = ThresholdCheck.JudgeLosses(summary, thresholds.All);
        return ThresholdCheck.Judge(summary, thresholds.All);

        bool TakesAway(FaultRow row) => !store.System.Actions.Contains(row.Kind)
            && asked.Trigger is null
            && store.System.FaultCommands.GetValueOrDefault(row.Kind)?.Away != false;
    }

    private static IReadOnlyList<CalmLatency>? OutsideOutages(
        RunDirectory directory, DiskGuard disk, RunFindings found, RunMetrics metrics) =>
        metrics is { Outages.Count: > 0, Problem: null } && found.MeasuredFromNanos is { } from
            ? disk.Try(() => CalmLatencies.Of(File.ReadLines(directory.HistogramsPath), metrics, from))
            : null;

    private StoredSamples? Stored(
        RunDirectory directory, DiskGuard disk, RunFindings found, RunMetrics metrics)
    {
        if (store.System.BuiltIn is null || found.MeasuredFromNanos is not { } from)
        {
            return null;
        }

        // The final read does not show the size of values that were there before the run.
        var isAllOwn = !found.SampleBefore.Any(row => row.StoreKeys > 0);
        double? valueBytes = isAllOwn && found.FinalRead is { ReadBytes: > 0, Ok: > 0 } read
            ? (double)read.ReadBytes / read.Ok : null;
        return new StoredSamples(disk.Try(directory.ReadNodes) ?? [], from, from + metrics.MeasuredNs, valueBytes);
    }

    private static CacheMetrics Cache(RunDirectory directory, DiskGuard disk, RunFindings found, RunMetrics metrics)
    {
        var cache = CacheMetrics.Of(metrics.Operations);
        if (found is not { FaultRows: [_, ..] faults, MeasuredFromNanos: { } from })
        {
            return cache;
        }

        var ratios = new HitRatios(disk.Try(directory.ReadWindows) ?? []);
        return cache with { Recoveries = ratios.Recoveries(faults, from, from + metrics.MeasuredNs) };
    }

    private (IReadOnlyList<FaultMetrics> Faults, IReadOnlyList<RecoveryMetrics> Recoveries) FaultsAndRecoveries(
        RunDirectory directory, DiskGuard disk, RunFindings found, RunConditions conditions,
        IReadOnlyList<SplitBrain> splits, IReadOnlyList<Outage> outages)
    {
        if (found.FaultRows is not { } rows)
        {
            return ([], []);
        }

        disk.Try(() => CsvRows.Write(directory.FaultsPath, rows));
        var (faults, recoveries) = Availability.Compute(
            disk.Try(directory.ReadWindows) ?? [], rows,
            row => FaultKinds.AwayFrom(row.Kind, row.AppliedNs, row.ObservedNs), found.Metrics?.Times,
            row => found.CatchUps.GetValueOrDefault(row.Id).AtNanos, outages, conditions, found.AppliedFaults);
        return ([.. faults.Select(Completed)], recoveries);

        FaultMetrics Completed(FaultMetrics fault) => fault with
        {
            CaughtUpNs = SplitBrains.CaughtUpAt(fault.Node, fault.CaughtUpNs, splits, found.Roles),

            // Attribute the snapshot to this fault only if the node restarted. Otherwise it may predate the fault.
            BySnapshot = FaultKinds.Find(fault.Kind) is { EndsNode: true }
                && found.CatchUps.GetValueOrDefault(fault.Id).BySnapshot,
            Deviation = FaultEffects.Deviation(
                found.Faults.FirstOrDefault(record => record.Fault.Id == fault.Id), place.Kind,
                found.Metrics?.ProxyPauses),
        };
    }

    /// <summary>
    /// Writes and summarizes the fault budget. Returns null if the nodes do not report which data they hold, or if
    /// nothing was measured.
    /// </summary>
    private static BudgetMetrics? Budget(
        RunDirectory directory, DiskGuard disk, RunFindings found, RunMetrics metrics)
    {
        if (found.Budget is not { Count: > 0 } budget)
        {
            return null;
        }

        disk.Try(() => CsvRows.Write(directory.BudgetPath, budget));

        // While the link proxy pauses, the nodes report that they could serve, although no client reaches them.
        if (found.MeasuredFromNanos is not { } from || LongestProxyPause(metrics) is not null)
        {
            return null;
        }

        var lastFault = found.Faults.Where(record => record.Fault.Phase == FaultPhase.Measured)
            .Max(record => record.ObservedNanos);
        return BudgetMetrics.Of(budget, from, from + metrics.MeasuredNs, lastFault);
    }

    private static SyncMetrics? Syncs(RunFindings found, RunMetrics metrics) => found.Syncs is null ? null
        : found.Syncs with
        {
            AcknowledgedWrites = metrics.Operations
                .Where(row => row.Phase == PhaseNames.Measured && OperationNames.IsWrite(row.Operation))
                .Sum(row => row.Ok),
        };

    private static List<RebuildMetrics> Rebuilds(RunFindings found)
    {
        var list = new List<RebuildMetrics>();
        foreach (var record in found.Faults.Where(r => r.Fault.Kind.EndsNode))
        {
            if (record.Node is { } node && found.CatchUps[record.Fault.Id].Rebuild is { } rebuild)
            {
                list.Add(new RebuildMetrics(
                    record.Fault.Id, string.Create(CultureInfo.InvariantCulture, $"n{node}"),
                    rebuild.Standing,
                    rebuild.SlotsReady, rebuild.Slots,
                    rebuild.IsReady ? rebuild.TookMillis * 1_000_000 : null,
                    rebuild.RebuiltBytes, rebuild.ReadBytes,
                    rebuild.RebuiltBytes == 0 ? null : (double)rebuild.ReadBytes / rebuild.RebuiltBytes));
            }
        }

        return list;
    }

    /// <summary>
    /// Returns the data loss that the cluster declared, or null if it declared none. The tolerance here is the number
    /// of node losses that the data survives, regardless of the write quorum.
    /// </summary>
    private LossMetrics? Loss(RunFindings found, HistoryCheck check) =>
        found is { IsLost: true, FinalRead: { } final }
            ? new LossMetrics(
                found.FinalSample.Count(r => r.IsEmpty),
                store.System.Survives(store.Nodes, store.DataElements),
                final.Unfinished, final.Ok + final.NotFound,
                final.Ok + final.NotFound == 0 ? check.Result.Counts.AcknowledgedWrites : 0)
            : null;

    private List<NodeTotals> Nodes(RunFindings found)
    {
        var list = new List<NodeTotals>();
        for (var i = 0; i < store.Nodes; i++)
        {
            var usage = found.Usage.ElementAtOrDefault(i);
            var restarts = found.Faults.Count(r =>
                r.Node == i && r.Fault.Kind.EndsNode && r.State == FaultState.Healed);
            list.Add(new NodeTotals(
                string.Create(CultureInfo.InvariantCulture, $"n{i}"), usage?.Known(NodeMetric.Cpu),
                (long?)usage?.Known(NodeMetric.Rss), (long?)usage?.Known(NodeMetric.Received),
                (long?)usage?.Known(NodeMetric.Sent), (long?)usage?.Known(NodeMetric.DiskWritten), restarts,
                found.CaughtUp.ElementAtOrDefault(i),
                found.FinalSample.Count > i ? found.FinalSample[i].State : "unknown")
            {
                More = usage?.More,
            });
        }

        return list;
    }

    private List<string> Notes(RunFindings found, RunMetrics metrics)
    {
        var notes = store.Notes.Concat(Adjustments).Concat(found.Notes).ToList();
        if (found.StoppedBy is { } violation)
        {
            notes.Add("stopped by --fail-fast: " + FailFast.Describe(violation, found.MeasuredFromNanos));
        }

        if (store.Level == Durability.Fsync && found.Syncs is { } syncs && syncs.AreMissing(metrics.MeasuredNs))
        {
            notes.Add(string.Create(CultureInfo.InvariantCulture,
                $"WARNING: {store.System.Name} does not honor level fsync: it acknowledged "
                + $"{syncs.AcknowledgedWrites:N0} writes with {syncs.Count:N0} syncs"));
        }

        if (NodeBuild.Advice(place.StartsBundledProgram, OffersNativeNodes) is { } advice)
        {
            notes.Add(advice);
        }

        if (OsSupport.WhyIncomplete(store, place) is { } incomplete)
        {
            notes.Add(incomplete);
        }

        if (metrics.Problem is { } problem)
        {
            notes.Add(problem);
        }

        if (metrics.LongestPauseNs >= RunMetrics.NotablePauseNanos)
        {
            notes.Add($"the harness or its machine paused for {Units.Nanos(metrics.LongestPauseNs)}, which is not "
                + "counted as downtime");
        }

        if (place.HasService && LongestProxyPause(metrics) is { } stall)
        {
            notes.Add($"the way through the API server and the relay paused, and disturbed the load for {Units.Nanos(stall)}; "
                + "that is not counted as downtime, but latencies and failed operations include it");
        }
        else if (LongestProxyPause(metrics) is { } proxyPause)
        {
            notes.Add($"the harness's own link proxy paused for {Units.Nanos(proxyPause)}, which is not counted as "
                + "downtime; no traffic passed meanwhile, so latencies include it, and nodes may have held an election");
        }

        if (metrics.Clamped > 0)
        {
            notes.Add(string.Create(CultureInfo.InvariantCulture,
                $"{metrics.Clamped} timings were outside 1 ns .. 1 h and were clamped"));
        }

        if (!load.Shape.IsPaced)
        {
            var kind = metrics.PoolWait is { ClientLimited: true }
                ? "include the wait for a connection" : "are service times, without queueing";
            notes.Add($"closed loop: latencies {kind}; do not compare them with an open loop");
            notes.AddRange(ConnectionsNote(found) is { } connections ? [connections] : []);
        }

        notes.AddRange(found.GeneratorNote is { } generators ? [generators] : []);
        if (found.Slices is { } slices)
        {
            notes.Add($"this run alternated with other runs in {Units.Count(slices.Count, "time slice")}: timings exclude the "
                + "pauses, but the nodes' resource usage includes them");
        }

        if (found.LinkProxy)
        {
            notes.Add(
                "all traffic passed through the link proxy for the whole run, so latencies include its overhead");
        }

        notes.AddRange(found.Losses);
        notes.AddRange(found.ClusterNotes);
        notes.AddRange(FaultEffects.Note(found.Faults) is { } faults ? [faults] : []);
        var late = found.CaughtUp.Index().Where(p => !p.Item)
            .Select(p => string.Create(CultureInfo.InvariantCulture, $"n{p.Index}"));
        if (string.Join(", ", late) is { Length: > 0 } names)
        {
            notes.Add("not caught up when the run ended: " + names);
        }

        foreach (var reason in metrics.Reasons.Take(5))
        {
            notes.Add($"{Units.Count(reason.Value, "error")}: {reason.Key}");
        }

        return notes;
    }

    private static long? LongestProxyPause(RunMetrics metrics) => metrics.Blind.Max(pause => (long?)pause.LengthNs);

    /// <summary>Says how many connections carried the load, since YCSB's users expect one for each client.</summary>
    private string? ConnectionsNote(RunFindings found)
    {
        var clients = Units.Count(load.Clients, "client");
        if (found.ClientCounters.TryGetValue(ConnectionUse.Counter, out var peak))
        {
            return $"{clients} used up to {Units.Count(peak, "connection")} at once";
        }

        var each = store.System.Client.SharedConnections;
        var connections = Units.Count(each * load.Connections * Math.Max(1, load.Generators), "connection");
        return each > 0 ? $"{clients} used {connections} per node; --connections changes that" : null;
    }
}
