using System.Security.Cryptography;
using System.Text;
using Testbed.Evaluation;
using Testbed.Harness.Clusters;
using Testbed.Harness.Load.Workloads;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs.DataSets;
using Testbed.Harness.Runs.EarlyStops;
using Testbed.Harness.Runs.Verdicts;
using Testbed.Reports;
using Testbed.Reports.Runs;
using Testbed.Results;

namespace Testbed.Harness.Runs;

/// <summary>Implements <c>harness run</c>.</summary>
internal static class RunExecutor
{
    /// <summary>Executes one run and returns its exit code.</summary>
    public static async Task<int> ExecuteAsync(RunRequest options, IRunView view, CancellationToken cancel)
    {
        var result = await MakeAsync(options, view, cancel);
        var isText = options.Output.Form == SummaryForm.Text;
        var text = isText && view.IsScreen ? SummaryForms.ForScreen(result.Run, view.Width) : result.Text;
        view.Done(text, isText ? result.DirectoryPath : null, isText ? result.Line : result.Text);
        if (options.Output.JUnitPath is { } path)
        {
            SummaryForms.WriteJUnit(result.Run, path);
        }

        return result.Summary.ExitCode;
    }

    internal static Task<FinishedRun> MakeAsync(
        RunRequest options, IRunView view, CancellationToken cancel) =>
        MakeAsync(options, view, host: null, cancel);

    /// <summary>
    /// Executes a run with the given node host. If the host is null, the request selects it.
    /// </summary>
    internal static async Task<FinishedRun> MakeAsync(
        RunRequest request, IRunView view, Func<ClusterOptions, INodeHost>? host, CancellationToken cancel) =>
        await MakePlannedAsync(await RunPlanner.PlanAsync(request, cancel), view, host, cancel);

    internal static async Task<FinishedRun> MakePlannedAsync(
        RunPlan run, IRunView view, Func<ClusterOptions, INodeHost>? host, CancellationToken cancel)
    {
        var workload = run.Workload;
        foreach (var note in run.Notes)
        {
            view.Note(note);
        }

        var dataSet = run.DataSet is { } set
            ? await DataSetRun.BeginAsync(
                run.ConnectToDataSetAsync, set, workload, run.Store.HasSideWrites, run.Time, cancel)
            : null;
        var started = run.Time.GetUtcNow();
        var directory = RunDirectory.Create(
            run.Output.ResultsRoot, started, run.System.Name, workload.Name, run.FaultWord);
        if (dataSet is not null)
        {
            workload = workload with { DataSetWriter = dataSet.Shared.Writer };
        }
        else if (run.Store.MayHoldOthersKeys)
        {
            workload = workload with { KeyPrefix = KeyPrefix(directory.RunId) };
        }

        var manifest = RunManifest.Build(run, directory.RunId, started, workload.KeyPrefix) with
        {
            CodecKernel = run.System.Facts.Redundancy == Redundancy.ErasureCoding ? CodecKernel.OfClients() : null,
        };
        directory.Write(manifest);
        new PrivateFiles(directory.RunId).Save(run.Request);
        run.System.Source.Save(directory.In(EarlierRun.DescriptionName));
        view.RunBegins(directory, run.Seed);
        if (run.Store.MayHoldOthersKeys)
        {
            view.Note($"the keys of this run begin with '{workload.KeyPrefix}'");
        }

        var clock = run.Context.Slices ?? new RunClock(run.Time);
        var session = new RunSession(run, KnownWorkloads.Of(workload), directory, manifest, view, clock, host, dataSet);
        Summary summary;
        List<string> warnings = [];
        try
        {
            summary = await session.RunAsync(cancel);
            warnings.AddRange(CapacityWatch.WarningsOfLogs(directory.In("logs"), run.Context.RoomOf(directory.FullPath)));
        }
        finally
        {
            warnings.AddRange(run.System.Source.RedactLogs(directory.In("logs")));
        }

        return Report(run.Output, manifest, summary with { Notes = [.. warnings, .. summary.Notes] }, directory, view);
    }

    /// <summary>
    /// Writes the summary and the report. The summary still reaches the terminal if the disk is full or the directory
    /// was deleted.
    /// </summary>
    private static FinishedRun Report(
        OutputSettings output, Manifest manifest, Summary summary, RunDirectory directory, IRunView view)
    {
        var kept = new DiskGuard();
        kept.Try(() => directory.Write(summary));
        var problem = kept.Problem;
        if (problem is not null)
        {
            summary = RunVerdict.NotKept(summary, problem);
        }
        else if (output.Report)
        {
            view.Phase("report");
            kept.Try(() => RunReport.Write(directory.FullPath, view.Painter));
        }

        var run = kept.Try(() => RunData.Load(directory.FullPath)) ?? new RunData
        {
            Manifest = manifest, Summary = summary,
        };
        IReadOnlyList<string> notes = kept.Problem is { } why && problem is null
            ? ["the report is incomplete: " + why, .. summary.Notes] : summary.Notes;
        run = run with { Summary = summary with { Notes = notes } };
        kept.Try(() => directory.WriteSummaryText(SummaryForms.Render(run)));
        return new FinishedRun(
            directory.FullPath, summary, SummaryForms.Render(run, output.Form, view.Width), SummaryLine.Of(run),
            run);
    }

    /// <summary>
    /// Returns a unique key prefix for a cluster that outlives the run, so that the run never reads values from earlier
    /// or concurrent runs. The prefix does not affect which operations are generated.
    /// </summary>
    private static string KeyPrefix(string runId)
    {
        const int prefixBytes = 5;
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(runId));
        return Convert.ToHexStringLower(hash.AsSpan(0, prefixBytes)) + ":";
    }
}

/// <summary>The result of a run. <c>Line</c> is a one-line version of <c>Text</c>.</summary>
internal sealed record FinishedRun(string DirectoryPath, Summary Summary, string Text, string Line, RunData Run);
