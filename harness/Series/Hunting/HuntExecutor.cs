using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Series.Doctor;
using Testbed.Reports.Hunts;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Series.Hunting;

/// <summary>Implements <c>harness hunt</c>.</summary>
internal sealed class HuntExecutor : IDisposable
{
    /// <summary>
    /// The maximum number of distinct panic or assertion messages to report from node logs. The run that produced each
    /// message is kept.
    /// </summary>
    private const int MaxAlarms = 5;

    /// <summary>Roughly the longest delay that a .NET timer supports.</summary>
    private static readonly TimeSpan MaxDeadline = TimeSpan.FromDays(49);

    private readonly SeriesHost _host;
    private readonly RunSeries _series;
    private readonly HuntFindings _findings;
    private readonly bool _expectsFaults;
    private readonly List<HuntRow> _counted = [];
    private readonly List<KeptRun> _uncounted = [];
    private readonly Dictionary<string, KeptRun> _alarmsByPattern = [];
    private readonly Queue<BegunTrial> _begun = [];
    private readonly Lock _learning = new();
    private HuntOptions _options;
    private HuntOrder _order;
    private StoreKnowledge _known = new();
    private int _steps;
    private string? _trialFailure;
    private bool _isAwaitingRun;
    private bool _wasRunInterrupted;

    /// <param name="end">Cancelled when the user interrupts the hunt or its deadline passes.</param>
    private HuntExecutor(HuntOptions options, SeriesHost host, CancellationToken end)
    {
        _options = options;
        _host = host;
        _order = new HuntOrder(options.Scope, options.Run.Seed);
        _expectsFaults = options.Scope.Choices.Faults.Count > 0;
        var watched = host with { MakeRun = MakeWatchedAsync, Cancel = end };
        _series = new RunSeries("hunt", options.Run.Output.ResultsRoot, SeriesPurpose.FindingFailures, watched)
        {
            DirectorySuffix = Invariant($"-{Environment.ProcessId}"),
        };

        // Write a provisional summary after each finding, in case the harness is killed.
        _findings = new HuntFindings(_series, options.Run.Spec, () => Write(Result() with { IsInterrupted = true }));
    }

    /// <summary>Runs a hunt and returns its exit code.</summary>
    public static async Task<int> ExecuteAsync(HuntOptions options, SeriesHost host)
    {
        var time = HuntOptions.DeadlineOf(options.Run.Spec);
        using var deadline = new CancellationTokenSource(time < MaxDeadline ? time : MaxDeadline, host.Time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(host.Cancel, deadline.Token);
        using var executor = new HuntExecutor(options, host, end.Token);
        try
        {
            await executor.HuntAsync();
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // Report the results so far.
        }

        return executor.Report();
    }

    public void Dispose() => _series.Dispose();

    private async Task HuntAsync()
    {
        _series.View.Note(Invariant($"hunting for bugs in {_options.Run.System.Facts.Title}, seed {_options.Run.Seed}"));
        _series.StartBudget(_options.Run.Spec.Get(HuntOptions.Budget));
        if (_options.Run.System.BuiltIn is null)
        {
            await LearnLimitsAsync();
        }

        bool isUnusable;
        do
        {
            await TryAsync(Next());

            // Stop if even the first, fault-free run did not work. Such a store would waste the whole budget.
            isUnusable = _counted.Count == 0 && _findings.All.Count == 0;
        }
        while (!_findings.AreEnough && !isUnusable && (!_series.IsOver || _begun.Count > 0));

        foreach (var unjudged in _begun)
        {
            _series.Release(await unjudged.Run!);
        }
    }

    /// <summary>
    /// Runs a preflight check to find out which requests and faults the store supports. If the check fails, the
    /// report's headline says so, because later runs may not hit the same failure.
    /// </summary>
    private async Task LearnLimitsAsync()
    {
        const string Label = "trial of requests and faults";
        List<Diagnosis> problems = [];
        var trial = new StoreTrial(_options.TrialRun, problems.Add, _series.Cancel)
        {
            IsForHunt = true, Faults = [.. _options.Scope.Clusters.SelectMany(cluster => cluster.Kinds)],
        };
        _host.View.StepBegins(Label);
        await UnlessHungAsync(trial.RunAsync());
        problems.RemoveAll(found => found.Severity < Severity.Warn);
        var steps = string.Join(", ", problems.Select(found => found.StepName));
        _host.View.StepEnds(Label, problems.Count == 0 ? "all passed" : "failed checks: " + steps);
        if (problems.Find(found => found.Severity == Severity.Fail) is { } failure)
        {
            _trialFailure = $"the trial failed at {failure.StepName} ({failure.Text})";
        }

        _options = _options.Within(trial.Limits);
        _order = new HuntOrder(_options.Scope, _options.Run.Seed);
    }

    /// <summary>
    /// Awaits a run's task, but abandons it if it ignores cancellation. The nodes of an abandoned run are stopped when
    /// the harness exits.
    /// </summary>
    private async Task<T> UnlessHungAsync<T>(Task<T> work)
    {
        if (!await _host.Time.EndsWithinAsync(Timeout.InfiniteTimeSpan, work, _series.Cancel))
        {
            _series.View.Note("a run did not stop when cancelled, so it is ignored");
            throw new OperationCanceledException(_series.Cancel);
        }

        return await work;
    }

    /// <summary>
    /// Returns the next run to evaluate. With several jobs, runs execute in parallel and are returned in the order in
    /// which they started.
    /// </summary>
    private BegunTrial Next()
    {
        var jobs = _options.Scope.Jobs;
        while (jobs > 1 && _steps >= HuntOrder.LearningRuns && _begun.Count < jobs && !_series.IsOver)
        {
            var trial = _order.Next(_known);
            var run = _options.RunOf(trial);
            _begun.Enqueue(new BegunTrial(trial, MakeWatchedAsync(run, null, _series.Cancel)));
        }

        return _begun.TryDequeue(out var oldest) ? oldest : new BegunTrial(_order.Next(_known), null);
    }

    private async Task TryAsync(BegunTrial begun)
    {
        var trial = begun.Trial;
        _steps++;
        var step = new SeriesStep(Invariant($"run {_steps}: {trial}"), MakeRunAsync)
        {
            IsConclusive = run => HasPassed(run) || Suspects.In(run).Any(),

            // Retry only fault-free runs, such as the first one. The battery schedules its own retries, and in the
            // search a new schedule is just as useful.
            MaxAttempts = trial.Faults.Count > 0 ? 1 : SeriesStep.DefaultAttempts,
            EndsWithBudget = true,
        };
        var uncountedBefore = _series.Uncounted.Count;
        _isAwaitingRun = true;
        var made = (await _series.MakeAsync(step)).Run;
        _isAwaitingRun = false;
        _wasRunInterrupted |= made.Summary.Causes.Any(cause => cause.Kind == CauseKind.Interrupted);
        _uncounted.AddRange(
            _series.Uncounted.Skip(uncountedBefore).Select(run => new KeptRun(run.Verdict, run.DirectoryPath)));
        var countedBefore = _counted.Count;
        if (Suspects.In(made.Summary).Any())
        {
            _counted.Add(RowOf(trial, made));
            if (!await _findings.AddAsync(made, Task.WhenAll(_begun.Select(each => each.Run!))))
            {
                _counted.RemoveAt(_counted.Count - 1);
            }
        }
        else if (HasPassed(made.Summary))
        {
            _counted.Add(RowOf(trial, made));
            KeepIfAlarming(made);
        }
        else if (made.Summary.Causes.FirstOrDefault(cause => cause.Kind == CauseKind.ClusterDidNotStart) is { } failure)
        {
            LeaveOutWhatIsNew(trial, failure.Detail);
        }

        _order.Battery.Record(trial, made.Summary, _counted.ElementAtOrDefault(countedBefore), _known);

        async Task<IReadOnlyList<FinishedRun>> MakeRunAsync(int attempt) => attempt == 0 && begun.Run is { } ahead
            ? [await ahead] : await _series.Host.MakeInOrderAsync(_options.RunOf(trial, attempt));
    }

    /// <summary>
    /// Handles a cluster that failed to start, by excluding its configuration or settings from later runs if they have
    /// never worked. An older version of the store may not support a durability level or a setting.
    /// </summary>
    private void LeaveOutWhatIsNew(Trial trial, string why)
    {
        if (_counted.Count > 0 && !_counted.Exists(run => run.Cluster == trial.Cluster.Name))
        {
            _order.LeaveOut(trial.Cluster);
            _options.NoteRefusal(trial.Cluster.Name, why);
            return;
        }

        var started = _counted.SelectMany(run => run.Settings).ToHashSet();
        foreach (var setting in trial.Settings.Where(each => !started.Contains(HuntScope.NameOf(each))))
        {
            _options.LeaveOut(setting, why);
        }
    }

    /// <summary>
    /// Returns true if a run counts as passed. A fault that could not be injected is ignored if other faults were. A
    /// run in which some operation type never succeeded does not count, even if an outage was allowed.
    /// </summary>
    private static bool HasPassed(Summary run)
    {
        var hasOtherFaults = HuntRow.WholeFaults(run).Any();
        var causes = run.Causes.Where(cause => cause.Fault is null || !hasOtherFaults).ToList();
        return VerdictTable.ExitCodeOf(causes) == ExitCodes.Ok
            && causes.TrueForAll(cause => cause.Kind != CauseKind.AllowedOutage);
    }

    private static HuntRow RowOf(Trial trial, FinishedRun run) =>
        HuntRow.Of(trial.Cluster.Name, trial.Load.Workload, trial.Clients, run.Run)
            with { Pairs = [.. trial.Pair?.TriedIn(run.Run) ?? []] };

    private void KeepIfAlarming(FinishedRun run)
    {
        foreach (var alarm in LogAlarms.In(run))
        {
            var kept = new KeptRun($"{alarm.Node}: {alarm.Text}", run.DirectoryPath);
            if (_alarmsByPattern.Count < MaxAlarms && _alarmsByPattern.TryAdd(LogFolding.PatternOf(alarm.Text), kept))
            {
                _series.Keep(run);
            }
        }
    }

    /// <summary>
    /// Executes a run, timestamps its log lines, and records the store's observed timings and events for planning later
    /// runs.
    /// </summary>
    private async Task<FinishedRun> MakeWatchedAsync(RunRequest run, IRunView? view, CancellationToken cancel)
    {
        await using var watch = new HuntView(view, _series.Time);
        var directory = Path.Combine(_series.DirectoryPath, "runs");
        var placed = run.With(run.Spec.WithNotes([])).KeptIn(directory).WithoutReport();
        var result = await UnlessHungAsync(_host.MakeRun(placed, watch, cancel));
        watch.Stop();
        if (Suspects.In(result.Summary).Any())
        {
            _findings.Remember(new HuntedRun(run, result, watch));
        }

        var logs = RunDirectory.Open(result.DirectoryPath).LogDirectory;
        lock (_learning)
        {
            _known = _known.With(result.Run, watch.LinesUnderLoad(logs, run.Load.DurationNanos / 1e9));
        }

        return result;
    }

    private HuntResult Result() => new()
    {
        Store = _options.Run.System.Facts.Title,
        Seed = _options.Run.Seed,
        Took = _series.Elapsed,
        Choices = _options.Scope.Choices,
        ExpectsFaults = _expectsFaults,
        Refused = [.. _options.Refused, .. _known.Futile.Select(each => (each.Kind, "it had no effect: " + each.Why))],
        Learned = new Learned(
            _known.Goodput, _known.Failovers.MedianNanos, _known.RestartNanos,
            _known.Events.Keys.Count(each => each.Kind == EventKind.LogLine),
            _known.Events.Keys.Count(each => each.Kind.IsOnFile())),
        Battery = _order.Battery.Results,
        Counted = _counted,
        Uncounted = _uncounted,
        Alarms = [.. _alarmsByPattern.Values],
        IsInterrupted = _host.Cancel.IsCancellationRequested,
        TrialFailure = _trialFailure,
        WasRunCutOff = _isAwaitingRun || _wasRunInterrupted,
        Findings = _findings.All,
        KnownButNotSeen = [.. _findings.KnownButNotSeen.Select(name => name.ToString())],
        EndedAtFinding = _findings.AreEnough,
    };

    private string Write(HuntResult hunt) => HuntReport.Write(hunt, _series.DirectoryPath, _series.View.Width);

    private int Report()
    {
        var hunt = Result();
        var path = hunt.In(FindingState.New) is [var only] ? only.DirectoryPath : _series.DirectoryPath;
        _series.View.Done(Write(hunt), path);
        return hunt.Outcome switch
        {
            HuntOutcome.Finding => ExitCodes.Invalid,
            HuntOutcome.Interrupted => ExitCodes.Interrupted,
            HuntOutcome.NoFinding => ExitCodes.Ok,
            _ => ExitCodes.Void,
        };
    }

    /// <param name="Run">The run's task, or null if it has not started yet.</param>
    private sealed record BegunTrial(Trial Trial, Task<FinishedRun>? Run);
}
