using System.Text.Json;
using System.Text.RegularExpressions;
using Testbed.Checker;
using Testbed.Evaluation;
using Testbed.Harness.Load.Workloads;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Measurements;
using Testbed.Harness.Stores.External;
using Testbed.Reports.Charts;
using Testbed.Reports.Hunts;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Series.Hunting;

/// <summary>Exports a run as a directory for the store's maintainers, without secrets or local paths.</summary>
internal sealed partial class FindingDirectory(
    StoreSetup store, WorkloadSpec workload, FinishedRun result, HuntView view)
{
    /// <summary>Writes the directory, and returns the finding for the hunt's summary.</summary>
    /// <param name="argumentsIn">Returns the run's arguments, and adds the files that they name.</param>
    public Finding Write(
        string directory, Func<StoreFiles, string[]> argumentsIn, FindingName name, Examination examination,
        ChartPainter? painter)
    {
        var description = store.System.File;
        var files = new StoreFiles(Path.Combine(directory, StoreFiles.Name), description);
        var arguments = argumentsIn(files);
        var run = CopyOf(RunDirectory.Open(result.DirectoryPath), Path.Combine(directory, "run"), description);
        run.Write(run.ReadManifest() with
        {
            Argv = arguments, Arguments = null, Spec = null, Environment = new Dictionary<string, string>(),
            OptionSources = new Dictionary<string, string>(),
        });

        var data = RunData.Load(run.FullPath) with { DirectoryPath = "" };
        using var history = HistoryReader.Read(run.HistoryPath);

        // Read the failure details from the copied run, because local paths have been removed from it.
        var cause = data.Summary.Causes[result.Summary.Causes.ToList().IndexOf(examination.Cause)];
        var command = string.Join(' ', arguments.Select(ShellWord.Quote).Prepend("harness"));
        var finding = new Finding(name.ToString(), cause, data, examination.Recurrence, command)
        {
            Example = ExampleOf(cause, history.InRun(run, data.Summary), data),
            Stop = Suspects.StopOf(cause, data.Summary),
            LastWrites = FindingEvidence.LastWrites(data.Summary.Replicas, history.Operations),
            Needs =
            [
                .. Variables().Matches(description?.Text ?? "").Select(use => "the environment variable " + use.Groups[1].Value)
                    .Distinct(),
                .. files.LeftOut,
            ],
            Install = description?.Install,
            Logs =
            [
                .. from log in Directory.GetFiles(run.LogDirectory, "n*.log").Order(StringComparer.Ordinal)
                   from line in LogFile.Lines(log).Index()
                   where !string.IsNullOrWhiteSpace(line.Item)
                   select new LogLine(
                       Path.GetFileNameWithoutExtension(log),
                       view.SecondsOf(Path.GetFileName(log), line.Index), line.Item),
            ],
        };
        FindingReport.Write(finding, directory, painter);
        return finding;
    }

    /// <summary>Returns true if the finding would be reported as a lost write. Checks the history again.</summary>
    public bool ShowsLostWrite(Cause cause)
    {
        var summary = result.Summary;
        if (cause is not { Kind: CauseKind.PromiseBroken, Promise: { } broken })
        {
            return false;
        }

        if (Promises.LevelOf(broken) is not null)
        {
            return summary.Check.LostWrites > 0;
        }

        var run = RunDirectory.Open(result.DirectoryPath);
        using var history = HistoryReader.Read(run.HistoryPath);
        var example = ExampleOf(cause, history.InRun(run, summary), result.Run);
        return example?.Violation.Kind is ViolationKind.LostAcknowledgedWrite or ViolationKind.LostDelete;
    }

    private Counterexample? ExampleOf(Cause cause, History history, RunData data)
    {
        var check = KnownWorkloads.Of(workload).Check(history) with { CorruptReads = data.Summary.Check.CorruptReads };
        var promises = new PromiseCheck(
            check, store.Promises, data.Summary.Replicas,
            PromiseCheck.WhyNotReadBack(data.Summary.ReadBack));
        if (FindingEvidence.ExampleOf(cause, promises) is not { } example)
        {
            return null;
        }

        var violation = FindingEvidence.AsLossIfGone(
            example.Violation, history.Operations, data.Faults, store.Nodes);
        return example with { Violation = violation };
    }

    /// <summary>Copies a run and removes local paths. A run's files are already free of secrets.</summary>
    private static RunDirectory CopyOf(RunDirectory run, string to, SystemFile? description)
    {
        string[] known = [run.FullPath, description?.Here ?? Environment.CurrentDirectory, AppContext.BaseDirectory];
        string[] skipped = [run.SummaryTextPath, run.In(EarlierRun.DescriptionName)];

        // Create the log directory explicitly, because a run that starts no nodes has no logs to copy.
        Directory.CreateDirectory(Path.Combine(to, Path.GetRelativePath(run.FullPath, run.LogDirectory)));
        foreach (var file in new[] { run.FullPath, run.LogDirectory, run.In("checks") }.Where(Directory.Exists)
            .SelectMany(Directory.GetFiles).Except(skipped))
        {
            var copy = Path.Combine(to, Path.GetRelativePath(run.FullPath, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            if (file == run.HistoryPath)
            {
                File.Copy(file, copy);
            }
            else if (Path.GetDirectoryName(file) == run.LogDirectory)
            {
                File.WriteAllLines(copy, LogFile.Lines(file).Select(line => WithoutPaths(line, known)));
            }
            else
            {
                File.WriteAllText(copy, WithoutPaths(File.ReadAllText(file), known));
            }
        }

        return RunDirectory.Open(to);
    }

    /// <summary>
    /// Shortens each local path to the part after a known directory, or otherwise to its last component.
    /// </summary>
    internal static string WithoutPaths(string text, IEnumerable<string> known)
    {
        text = known.Select(Path.TrimEndingDirectorySeparator).Where(path => path.Length > 1)
            .SelectMany(path => new[] { path, JsonEncodedText.Encode(path).Value })
            .Aggregate(text, (all, path) => Regex.Replace(all, $@"(?<![\w.]){Regex.Escape(path)}(?![\w-])", "..."));
        return Directories().Replace(text, found =>
            Directory.Exists(found.Groups[1].Value) && !StoreFiles.IsCommon(found.Value + "x") ? ".../" : found.Value);
    }

    [GeneratedRegex(@"(?<![\w.])(/[\w.+@-]+/)(?:[\w.+@-]+/)*")]
    private static partial Regex Directories();

    [GeneratedRegex(@"(?<!\{)\{env:(\w+)\}")]
    private static partial Regex Variables();
}
