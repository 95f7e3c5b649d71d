using System.Security.Cryptography;
using System.Text;
using Testbed.Harness.Clusters;
using Testbed.Harness.Runs.DataSets;
using Testbed.Harness.Runs.Planning;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Workloads;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Runs;

/// <summary>Implements <c>harness run</c>.</summary>
internal static class RunExecutor
{
    /// <summary>Executes one run and returns its exit code.</summary>
    public static async Task<int> ExecuteAsync(RunOptions options, IRunView view, CancellationToken cancel)
    {
        var result = await MakeAsync(options, view, cancel);
        var isText = options.Form == SummaryForm.Text;
        var text = isText && view.IsScreen ? SummaryForms.ForScreen(result.Run, view.Width) : result.Text;
        view.Done(text, isText ? result.DirectoryPath : null, isText ? result.Line : result.Text);
        if (options.JUnitPath is { } path)
        {
            SummaryForms.WriteJUnit(result.Run, path);
        }

        return result.Summary.ExitCode;
    }

    internal static Task<FinishedRun> MakeAsync(
        RunOptions options, IRunView view, CancellationToken cancel) =>
        MakeAsync(options, view, TimeProvider.System, host: null, cancel);

    /// <summary>
    /// Executes a run with the given clock and node host. If the host is null, the options select it.
    /// </summary>
    internal static async Task<FinishedRun> MakeAsync(
        RunOptions options, IRunView view, TimeProvider time, Func<ClusterOptions, INodeHost>? host,
        CancellationToken cancel)
    {
        var run = await PreparedRun.OfAsync(options, cancel);
        (options, var workload, var plan) = (run.Options, run.Workload, run.Plan);
        foreach (var note in run.Notes)
        {
            view.Note(note);
        }

        var dataSet = run.DataSet is { } set ? await DataSetRun.BeginAsync(options, set, workload, cancel) : null;
        var started = DateTimeOffset.UtcNow;
        var directory = RunDirectory.Create(
            options.ResultsRoot, started, options.Strategy, workload.Name, run.FaultWord);
        if (dataSet is not null)
        {
            workload = workload with { DataSetWriter = dataSet.Shared.Writer };
        }
        else if (options.MayHoldOthersKeys)
        {
            workload = workload with { KeyPrefix = KeyPrefix(directory.RunId) };
        }

        var manifest = RunManifest.Build(options, directory.RunId, started, workload, plan.ToJson()) with
        {
            CodecKernel = run.CodecKernel,
        };
        directory.Write(manifest);
        options.System.File?.Save(directory.In(RunManifest.DescriptionName));
        view.RunBegins(directory, options.Seed);
        if (options.MayHoldOthersKeys)
        {
            view.Note($"the keys of this run begin with '{workload.KeyPrefix}'");
        }

        var clock = options.Slices ?? new RunClock(time);
        var session = new RunSession(
            options, KnownWorkloads.Of(workload), plan, directory, manifest, view, clock, host, dataSet);
        Summary summary;
        List<string> warnings = [];
        try
        {
            summary = await session.RunAsync(cancel);
            warnings.AddRange(CapacityWatch.WarningsOfLogs(directory.In("logs"), options.RoomOf(directory.FullPath)));
        }
        finally
        {
            warnings.AddRange(options.System.File?.Secrets.RedactLogs(directory.In("logs")) ?? []);
        }

        return Report(options, manifest, summary with { Notes = [.. warnings, .. summary.Notes] }, directory, view);
    }

    /// <summary>
    /// Writes the summary and the report. The summary still reaches the terminal if the disk is full or the directory
    /// was deleted.
    /// </summary>
    private static FinishedRun Report(
        RunOptions options, Manifest manifest, Summary summary, RunDirectory directory, IRunView view)
    {
        var kept = new DiskGuard();
        kept.Try(() => directory.Write(summary));
        var problem = kept.Problem;
        if (problem is not null)
        {
            summary = RunVerdict.NotKept(summary, problem);
        }
        else if (options.Report)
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
            directory.FullPath, summary, SummaryForms.Render(run, options.Form, view.Width), SummaryLine.Of(run),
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
