using Testbed.Evaluation;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Runs;
using Testbed.Reports.Text;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Series;

/// <summary>A run that is excluded from the results.</summary>
/// <param name="Verdict">The run's verdict and its reason.</param>
/// <param name="DirectoryPath">The run's directory, or null if it was deleted.</param>
internal sealed record UncountedRun(string Verdict, string? DirectoryPath);

/// <summary>
/// Executes the runs of compare, gate, find-rate, shrink and hunt. Manages their directory, time budget, retries,
/// progress lines and file retention. The commands only choose the next step and when to stop.
/// </summary>
/// <param name="command">The prefix of the directory name.</param>
internal sealed class RunSeries(string command, string resultsRoot, SeriesPurpose purpose, SeriesHost host)
    : IDisposable
{
    /// <summary>The subdirectory of the series for inconclusive runs.</summary>
    public const string VoidDirectory = "void";

    /// <summary>
    /// The directory for disturbed runs that were retried. It is next to the runs that replaced them.
    /// </summary>
    public const string DisturbedDirectory = "disturbed";

    /// <summary>The maximum number of inconclusive runs that a search for failures keeps.</summary>
    private const int MaxKeptVoidRuns = 5;

    private readonly RetryPolicy _retries = new(purpose);
    private readonly List<UncountedRun> _uncounted = [];
    private readonly List<string> _temporaryRuns = [];
    private long _begun = host.Time.GetTimestamp();
    private TimeSpan? _budget;
    private string? _directory;

    /// <summary>The directory of the series. Created on first use, and deleted on disposal if empty.</summary>
    public string DirectoryPath =>
        _directory ??= SeriesDirectory.Create(resultsRoot, command, host.Time.GetUtcNow(), DirectorySuffix);

    public string DirectorySuffix { get; init; } = "";

    /// <summary>The view for runs and reports. It prints phases only with <c>--verbose</c>.</summary>
    public IRunView View { get; } = new SeriesView(host.View);

    /// <summary>Executes the runs of a step, and shows them in <see cref="View"/>.</summary>
    public SeriesHost Host => host with { View = View };

    public CancellationToken Cancel => host.Cancel;

    public TimeSpan Elapsed => host.Time.GetElapsedTime(_begun);

    public TimeProvider Time => host.Time;

    /// <summary>True if the budget is spent or the user has interrupted the command.</summary>
    public bool IsOver => !HasTimeFor(TimeSpan.Zero);

    /// <summary>The runs that were excluded, in order.</summary>
    public IReadOnlyList<UncountedRun> Uncounted => _uncounted;

    /// <summary>Returns a line for the report on each directory with excluded runs.</summary>
    /// <param name="first">The index of the first run in <see cref="Uncounted"/> that the report covers.</param>
    public IEnumerable<string> UncountedCautions(int first = 0) =>
        from place in _uncounted.Skip(first).CountBy(run => Path.GetDirectoryName(run.DirectoryPath) ?? "")
        select $"caution: not counted: {Units.Count(place.Value, "run")} of void or disturbed attempts, in {place.Key}";

    /// <summary>Formats a run's verdict and reason as printable text.</summary>
    public static string Describe(Summary run) =>
        TableLayout.Printable($"{RunStatus.Of(run).Word}: {run.VerdictReason}");

    /// <summary>Continues in the directory of an earlier series.</summary>
    public void Resume(string directory) => _directory = directory;

    /// <summary>
    /// Sets the time budget and restarts the clock, so that builds and other preparation do not count.
    /// </summary>
    public void StartBudget(long nanos)
    {
        _begun = host.Time.GetTimestamp();
        _budget = TimeSpan.FromTicks(nanos / TimeSpan.NanosecondsPerTick);
    }

    public double SecondsLeft => (_budget - Elapsed)?.TotalSeconds ?? double.PositiveInfinity;

    public bool HasTimeFor(TimeSpan time) =>
        !Cancel.IsCancellationRequested && (_budget is null || Elapsed + time < _budget);

    /// <summary>
    /// Executes the runs of a step, and retries all of them if <see cref="RetryPolicy"/> says so. In a search for
    /// failures, their files are deleted at the next step unless the command calls <see cref="Keep"/>.
    /// </summary>
    public async Task<StepResult> MakeAsync(SeriesStep step)
    {
        RemoveTemporaryRuns();
        for (var attempts = 1; ; attempts++)
        {
            var label = _budget is { } budget ? $"{Clock(Elapsed)} of {Clock(budget)}  {step.Label}" : step.Label;
            host.View.StepBegins(label);
            var runs = await step.MakeRuns(attempts - 1);

            var summaries = runs.Select(run => run.Summary).ToList();
            var mustEnd = step.EndsWithBudget ? IsOver : Cancel.IsCancellationRequested;
            var retry = _retries.Decide(summaries, step, mustEnd || attempts >= step.MaxAttempts);
            var givesUp = step.IsOptional && IsOver;
            host.View.StepEnds(label, Outcome(summaries) + (retry is null || givesUp ? "" : "; retrying"));
            if (retry is null)
            {
                return Settle(new StepResult(runs, summaries.All(step.IsConclusive), attempts));
            }

            step.BeforeRetry?.Invoke(runs);
            PutAside(runs, retry.Value);
            if (givesUp)
            {
                return new StepResult([], IsConclusive: false, attempts);
            }
        }
    }

    /// <summary>Prevents a run of the last step from being deleted.</summary>
    public void Keep(FinishedRun run) => _temporaryRuns.Remove(run.DirectoryPath);

    /// <summary>Marks a kept run for deletion at the next step or at the end of the series.</summary>
    public void Release(FinishedRun run) => _temporaryRuns.Add(run.DirectoryPath);

    public void Dispose()
    {
        RemoveTemporaryRuns();
        if (_directory is { } directory)
        {
            new DiskGuard().Try(() => Array.ForEach(Directory.GetDirectories(directory), RemoveIfEmpty));
            RemoveIfEmpty(directory);
        }
    }

    /// <summary>Decides whether the files of a step's last attempt are kept, moved or deleted.</summary>
    private StepResult Settle(StepResult result)
    {
        if (purpose == SeriesPurpose.Measuring)
        {
            return result;
        }

        if (result.IsConclusive || Cancel.IsCancellationRequested)
        {
            _temporaryRuns.AddRange(result.Runs.Select(run => run.DirectoryPath));
        }
        else
        {
            PutAside(result.Runs, RetryReason.Inconclusive);
        }

        return result;
    }

    private void PutAside(IReadOnlyList<FinishedRun> runs, RetryReason reason)
    {
        foreach (var run in runs)
        {
            string? keptAt = null;
            if (reason == RetryReason.Disturbed)
            {
                var beside = Path.GetDirectoryName(run.DirectoryPath)!;
                keptAt = RunDirectory.Move(run.DirectoryPath, Path.Combine(beside, DisturbedDirectory));
            }
            else if (purpose == SeriesPurpose.Measuring || _uncounted.Count < MaxKeptVoidRuns)
            {
                keptAt = RunDirectory.Move(run.DirectoryPath, Path.Combine(DirectoryPath, VoidDirectory));
            }
            else
            {
                RunDirectory.Remove(run.DirectoryPath);
            }

            _uncounted.Add(new UncountedRun(Describe(run.Summary), keptAt));
        }
    }

    private void RemoveTemporaryRuns()
    {
        _temporaryRuns.ForEach(RunDirectory.Remove);
        _temporaryRuns.Clear();
    }

    /// <summary>
    /// Formats the outcome for a step's progress line. Includes reasons only for runs that did not pass.
    /// </summary>
    private string Outcome(List<Summary> runs)
    {
        var parts = runs.ConvertAll(run => run.ExitCode == ExitCodes.Ok ? RunStatus.Of(run).Word : Describe(run));
        if (purpose == SeriesPurpose.Measuring)
        {
            parts.AddRange(runs.Select(NoiseText.Disturbed).OfType<string>().Take(1));
        }

        return string.Join("; ", parts.Distinct());
    }

    private static void RemoveIfEmpty(string directory) => new DiskGuard().Try(() =>
    {
        // Check first, because deleting a symlink such as "latest" succeeds even if its target is not empty.
        if (!Directory.EnumerateFileSystemEntries(directory).Any())
        {
            Directory.Delete(directory);
        }
    });

    private static string Clock(TimeSpan time) => Invariant($"{(int)time.TotalMinutes}:{time.Seconds:00}");
}
