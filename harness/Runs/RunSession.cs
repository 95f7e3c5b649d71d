using Testbed.Evaluation;
using Testbed.Harness.Clusters;
using Testbed.Harness.Load;
using Testbed.Harness.Load.Generators;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Planning.DataSets;
using Testbed.Harness.Runs.Chaos;
using Testbed.Harness.Runs.DataSets;
using Testbed.Harness.Runs.Measurements;
using Testbed.Harness.Runs.Steps;
using Testbed.Harness.Runs.Verdicts;
using Testbed.Results;

namespace Testbed.Harness.Runs;

/// <summary>
/// Executes one run, from cluster startup to summary. If the run ends early (Ctrl-C, a failed startup or a node crash),
/// the data recorded so far is still saved and checked.
/// </summary>
internal sealed class RunSession(
    RunPlan run, IWorkload workload, RunDirectory directory, Manifest manifest,
    IRunView view, RunClock clock, Func<ClusterOptions, INodeHost>? host, DataSetRun? dataSet)
{
    private readonly NodeCrashes _crashes = new(run.Store.Tolerance ?? run.Store.MaxDown);
    private readonly DiskGuard _disk = new();

    /// <summary>Executes the run and returns its summary, even if it ended early.</summary>
    public async Task<Summary> RunAsync(CancellationToken ctrlC)
    {
        using var recording = new RunRecording(
            run.Load, workload, directory, clock, _disk, run.Store.Promises.AllowsMisses, run.HasFaults,
            dataSet?.Shared);
        using var interruption = new Interruption(
            () => run.Load.UntilInterrupted && PhaseNames.IsMeasured(recording.Recorder.Phase), ctrlC);
        var outages = new OutageWatch(run.Load, run.Context.Argv is not null, recording, view);
        await using var app = run.App is null ? null : new AppWatch(run, run.App, clock, view);
        var found = await DriveAsync(recording, outages, app, interruption);
        if (found.LoweredRate is { } rate)
        {
            _disk.Try(() => directory.Write(RunManifest.WithRate(directory.ReadManifest(), rate)));
        }

        found = found with { Interrupted = interruption.OfRun.IsCancellationRequested && !IsSettled(found) };
        var metrics = recording.Finish();
        found = WithKeptOutages(WithFreshOutages(found, metrics), metrics);
        found = app?.AddTo(found, metrics.Outages, metrics.ProxyPauses) ?? found;
        view.Phase("check");
        using var history = _disk.Try(() => HistoryReader.Read(directory.HistoryPath));
        found = found with { History = history };
        if (dataSet is not null)
        {
            found = await dataSet.EndAsync(found, view);
        }
        else if (DataSetRules.OwnKeysNote(run.Data, workload.Spec) is { } note)
        {
            found = found with { Notes = [note, .. found.Notes] };
        }

        found = Check(found with
        {
            Metrics = metrics with { Outages = [.. metrics.Outages.Select(outages.Describe)] },
            FillsMisses = workload.Spec.FillsMisses,
            Schedule = run.Schedule.Faults,
            StoppedBy = recording.FailFast?.Found,
            LinkProxy = run.Network is not null
                || (run.Place.Containers is null && run.Schedule.Faults.Any(fault => fault.Kind.NeedsLinkProxy)),
        }, metrics.Corrupt);
        found = CleanUp.AddNote(found, run.Store.Shown);
        var summary = new RunSummary(run.Store, run.Place, run.Load, run.Faults)
        {
            Adjustments = run.Adjustments,
            IsSideBySide = run.Context.SideBySide is not null,
            OffersNativeNodes = run.Context.OffersNativeNodes,
        };
        return summary.Build(directory, Reactions.Add(run.Store, found, _crashes.All), run.Thresholds, _disk);
    }

    /// <summary>
    /// Returns true if the run has seen all that its verdict needs, so that Ctrl-C changes nothing. It could still be
    /// the cause of a crash, or have cut short the time that a user's store gets to repair itself.
    /// </summary>
    private bool IsSettled(RunFindings found) =>
        found is { FinalRead: not null, Replicas: not null, FinalState: not { NeedsAttention: true } }
        && _crashes.All.Count == 0;

    private static RunFindings WithFreshOutages(RunFindings found, RunMetrics metrics)
    {
        if (found.FreshLog?.Outages(metrics.Pauses) is not [_, ..] outages)
        {
            return found;
        }

        var (error, count) = found.FreshLog.UsualError;
        return found with
        {
            FreshWrites = found.FreshWrites! with { Outages = outages },
            Notes = [.. found.Notes, $"{Units.Count(count, "error")} over new connections: {error}"],
        };
    }

    private RunFindings WithKeptOutages(RunFindings found, RunMetrics metrics)
    {
        // A test of failovers undoes a pause or a partition as soon as the load is served again.
        var healings = found.Faults.Where(record => run.Faults is { Failovers: > 0, Trigger: null }
            && !record.Fault.Kind.EndsNode).Select(record => record.HealRequestedNanos).OfType<long>();
        if (found.KeptLog is not { } log
            || (log with { Healings = [.. healings] }).Outages(metrics.Pauses) is not [_, ..] outages)
        {
            return found;
        }

        string[] notes = log.UsualRefusal is { } why ? [$"the kept connection's writes were refused: {why}"] : [];
        return found with
        {
            KeptWrites = found.KeptWrites! with { Outages = outages }, Notes = [.. found.Notes, .. notes],
        };
    }

    /// <summary>Starts the cluster, runs all phases and tears the cluster down.</summary>
    private async Task<RunFindings> DriveAsync(
        RunRecording recording, OutageWatch outages, AppWatch? app, Interruption interruption)
    {
        var cancel = interruption.OfRun;
        using var ownCertificates = run.Place.Tls ? new CertificateDirectory() : null;
        var certificates = run.Place.Certificates ?? ownCertificates?.Path;
        RunPhases? phases = null;
        try
        {
            view.Phase("start");
            await using var cluster = await StartClusterAsync(certificates, cancel);
            await DescribeAsync(cluster, cancel);
            var client = run.ForClient(cluster) with { Certificates = certificates };
            await using var load = LoadSource.Of(
                run.Store, run.Load, workload, cluster, client, run.ForLoad(cluster), recording);
            using var watch = new ClusterWatch(run, cluster, recording, outages, app, view);
            phases = new RunPhases(run, cluster, load, watch, recording, _crashes, view)
            {
                EndOfLoad = interruption.OfLoad, App = app,
            };
            await phases.RunAsync(cancel);
        }
        catch (ClusterStartException e)
        {
            var kind = e.IsPortTaken ? CauseKind.PortTaken : CauseKind.ClusterDidNotStart;
            return (phases?.Found ?? new()).With(kind, "the cluster did not start: " + e.Message);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            // The user pressed Ctrl-C. Keep the results collected so far.
        }
        catch (Exception e) when (FileHandles.AreExhausted(e))
        {
            var found = phases?.Found ?? new();
            var cause = new Cause(CauseKind.ClientFailed, "the harness reached its limit on open files")
            {
                Remedy = "raise it with ulimit -n",
            };
            return found with { Causes = [.. found.Causes, cause] };
        }
        catch (ResultsException e)
        {
            // A run cannot be checked without its history, so a write error ends the run.
            _disk.Note(e);
        }

        return phases?.Found ?? new();
    }

    private RunFindings Check(RunFindings found, long corruptReads)
    {
        var history = found.History;
        var check = HistoryCheck.Run([], corruptReads) with { Missing = "the history cannot be read" };
        var wrongBeforeLoss = false;
        if (found.Causes.Any(cause => cause.Kind == CauseKind.DataSetRemoved))
        {
            // The history lacks the removal's deletes, so any check would report them as lost writes.
            const string why = "the data set was removed";
            check = check with { Missing = why };
            found = found with { StoppedBy = null, Replicas = ReplicaComparison.NotCompared(why) };
        }
        else if (history is not null)
        {
            history = history.InRun(
                workload.Spec.CreateKeyFormat(), found.Metrics!.Phases, found.FaultRows ?? [], found.Metrics.Outages);
            history = history with { AllowsMisses = run.Store.Promises.AllowsMisses };

            // A scan may have seen writes that a lost generator never reported.
            var isWhole = found.FinalRead is not null && found.Causes.All(one => one.Kind != CauseKind.GeneratorFailed);
            history = history.WithClockError(isWhole ? found.ClockErrorNanos : null);
            check = _disk.Try(() => ClockUncertainty.Settle(
                workload.Check(history) with { CorruptReads = corruptReads }, found.ClockErrorNanos,
                run.Load.Generators, history, workload)) ?? check;
            wrongBeforeLoss = check.HasViolations
                && RunVerdict.BeyondLevel(run.Store, found)?.AppliedNanos is { } lossAt
                && _disk.Try(() => workload.Check(check.Before(history, lossAt))) is { } before
                && new PromiseCheck(before, run.Store.Promises, null, "the run went on").Broken.Count > 0;
        }

        _disk.Try(() =>
        {
            directory.Write(check.ToFile() with { Promises = found.Judge(run.Store, check).Findings });
            CsvRows.Write(directory.StalenessPath, check.Staleness);
            CsvRows.Write(directory.AnomaliesPath, check.Anomalies);
        });
        return found with { Check = check, WrongBeforeLoss = wrongBeforeLoss };
    }

    /// <summary>Adds details reported by the running cluster, such as versions, to the manifest.</summary>
    private async Task DescribeAsync(ICluster cluster, CancellationToken cancel)
    {
        var facts = cluster.Facts.ToDictionary();
        if (await run.System.IdentifyAsync(cluster.Addresses, facts.GetValueOrDefault("version"), cancel)
             is var (system, version))
        {
            // The server's own name replaces the title in messages. Nothing that was planned depends on it.
            run = run with { Store = run.Store with { System = system } };
            facts["store"] = version;
        }

        directory.Write(manifest with
        {
            SystemFacts = run.System.Facts,
            ClusterFacts = facts,
            NodeBuild = cluster.NodeBuild ?? manifest.NodeBuild,
            NodeSource = await NodeBuild.SourceAsync(cluster, cancel),
            CodecKernel = manifest.CodecKernel is { } ours
                ? await CodecKernel.DescribeAsync(ours, cluster, cancel)
                : null,
        });
    }

    private async Task<ICluster> StartClusterAsync(string? certificates, CancellationToken cancel)
    {
        run.RequireRoom();
        var cluster = await ClusterFactory.StartAsync(run.Place.Kind, run.ForCluster(run.Schedule) with
        {
            Certificates = certificates,
            LogDirectory = directory.LogDirectory,
            MakePrivateDirectory = new PrivateFiles(directory.RunId).MakeDirectory,
            DataDirectory = directory.In("data"),
            Owner = directory.RunId,
            Tell = view.Detail,
            Progress = view.Note,
            Warn = view.Note,
            Host = host,
        }, cancel);
        cluster.UnexpectedExit += failure => _crashes.Add(failure with { AtNanos = clock.NowNanos });
        return cluster;
    }
}
