using System.Collections.Concurrent;
using Testbed.Faults;
using Testbed.Harness.Runs;
using Testbed.Harness.Series.Shrinking;
using Testbed.Operations;
using Testbed.Reports;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Series.Hunting;

/// <summary>A finished run with what a finding needs besides its files.</summary>
internal sealed record HuntedRun(RunOptions Options, FinishedRun Result, HuntView View);

/// <summary>Carries out <c>harness hunt</c>.</summary>
internal sealed class HuntExecutor : IDisposable
{
    /// <summary>So many different alarms in logs are reported, and their runs kept.</summary>
    private const int MaxAlarms = 5;

    private static readonly TimeSpan MinShrinking = TimeSpan.FromMinutes(2);

    private readonly HuntOptions _options;
    private readonly SeriesHost _host;
    private readonly RunSeries _series;
    private readonly HuntOrder _order;
    private readonly List<HuntRow> _counted = [];
    private readonly List<KeptRun> _unconfirmed = [];
    private readonly Dictionary<string, KeptRun> _alarmsByPattern = [];
    private readonly ConcurrentDictionary<string, HuntedRun> _suspectsByPath = [];
    private readonly Queue<BegunTrial> _begun = [];
    private readonly Lock _learning = new();
    private StoreKnowledge _known = new();
    private int _steps;

    private HuntExecutor(HuntOptions options, SeriesHost host)
    {
        _options = options;
        _host = host;
        _order = new HuntOrder(options.Scope, options.Run.Seed);
        _series = new RunSeries(
            "hunt", options.Run.ResultsRoot, SeriesPurpose.FindingFailures, host with { MakeRun = MakeWatchedAsync })
        {
            DirectorySuffix = Invariant($"-{Environment.ProcessId}"),
        };
    }

    private string FindingPath => Path.Combine(_series.DirectoryPath, "finding");

    /// <summary>Hunts; returns the exit code.</summary>
    public static async Task<int> ExecuteAsync(HuntOptions options, SeriesHost host)
    {
        using var executor = new HuntExecutor(options, host);
        var finding = await executor.HuntAsync().ConfigureAwait(false);
        return executor.Report(finding);
    }

    public void Dispose() => _series.Dispose();

    /// <summary>
    /// No description says whether a client program knows compare-and-set or delete: only a run does. One in which no
    /// write succeeded says nothing, for the store may have been too slow.
    /// </summary>
    internal static IEnumerable<OperationType> Unsupported(IEnumerable<OperationSummary> operations)
    {
        var writes = operations
            .Where(each => each.Phase == PhaseNames.Measured && OperationNames.IsWrite(each.Operation))
            .ToList();
        return writes.Exists(each => each.Ok > 0)
            ? writes.Where(each => each is { Offered: > 0, Ok: 0 })
                .Select(each => OperationNames.Find(each.Operation)!.Value)
            : [];
    }

    private async Task<Finding?> HuntAsync()
    {
        _series.View.Note(Invariant($"hunt in {_options.Run.System.Facts.Title}, seed {_options.Run.Seed}"));
        _series.StartBudget(_options.Run.Spec.Get(HuntOptions.Budget));
        Finding? finding;
        bool isUnusable;
        do
        {
            finding = await TryAsync(Next()).ConfigureAwait(false);

            // A store that cannot even do the first run, which has no faults, would waste the whole budget.
            isUnusable = _counted.Count == 0 && _unconfirmed.Count == 0;
        }
        while (finding is null && !isUnusable && (!_series.IsOver || _begun.Count > 0));

        foreach (var unjudged in _begun)
        {
            _series.Release(await unjudged.Run!.ConfigureAwait(false));
        }

        return finding;
    }

    /// <summary>With several jobs, runs begin ahead of their turn. They are judged in that order.</summary>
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

    private async Task<Finding?> TryAsync(BegunTrial begun)
    {
        var trial = begun.Trial;
        var ahead = begun.Run;
        _steps++;
        var step = new SeriesStep(Invariant($"run {_steps}: {trial}"), attempt => [_options.RunOf(trial, attempt)])
        {
            MakeRuns = async (runs, view, host) =>
            {
                var run = ahead ?? host.MakeRun(runs[0], view, host.Cancel);
                ahead = null;
                return [await run.ConfigureAwait(false)];
            },
            IsConclusive = run => HasPassed(run) || Suspects.In(run).Any() || NewlyUnsupported(trial, run).Count > 0,

            // Another schedule is as good as this one again. Only the first run must succeed.
            MaxAttempts = trial.Faults.Count > 0 ? 1 : SeriesStep.DefaultAttempts,
            EndsWithBudget = true,
        };
        var made = (await _series.MakeAsync(step).ConfigureAwait(false)).Run;
        if (Suspects.In(made.Summary).FirstOrDefault() is { } suspect)
        {
            var finding = await ExamineAsync(made, suspect).ConfigureAwait(false);
            if (finding is null)
            {
                _unconfirmed.Add(new KeptRun(RunSeries.Describe(made.Summary), made.DirectoryPath));
            }
            else
            {
                _counted.Add(RowOf(trial, made));
            }

            return finding;
        }

        if (HasPassed(made.Summary))
        {
            _counted.Add(RowOf(trial, made));
            KeepIfAlarming(made);
        }
        else if (NewlyUnsupported(trial, made.Summary) is [_, ..] types && !_series.Cancel.IsCancellationRequested)
        {
            types.ForEach(type => _options.LeaveOut(type, "none succeeded in a run without faults"));
            return await TryAsync(begun with { Run = null }).ConfigureAwait(false);
        }
        else if (made.Summary.Causes.FirstOrDefault(cause => cause.Kind == CauseKind.ClusterDidNotStart) is { } failure)
        {
            LeaveOutWhatIsNew(trial, failure.Detail);
        }

        return null;
    }

    /// <summary>An older build may not know a level or a setting. What has started before is not to blame.</summary>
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

    /// <summary>A run in which an operation never succeeded has not tested it, even if an outage was allowed.</summary>
    private static bool HasPassed(Summary run) =>
        run.ExitCode == ExitCodes.Ok && run.Causes.All(cause => cause.Kind != CauseKind.AllowedOutage);

    private List<OperationType> NewlyUnsupported(Trial trial, Summary run) =>
        trial.Faults.Count > 0 ? [] : [.. Unsupported(run.Operations).Where(_options.CanLeaveOut)];

    private static HuntRow RowOf(Trial trial, FinishedRun run) =>
        HuntRow.Of(trial.Cluster.Name, trial.Load.Workload, trial.Clients, run.Run);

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

    /// <summary>Repeats the run, shrinks it, and counts anew. Null: it may have been the machine.</summary>
    private async Task<Finding?> ExamineAsync(FinishedRun first, Cause suspect)
    {
        var tries = _options.Run.Spec.Get(HuntOptions.Tries);
        var foundAfter = _series.Elapsed;
        _series.Keep(first);

        // Repeats get the machine to themselves.
        await Task.WhenAll(_begun.Select(each => each.Run!)).ConfigureAwait(false);
        var repeater = new Repeater(_series, _suspectsByPath[first.DirectoryPath].Options, Shows, first);
        var counter = new PlanShrinker(tries, repeater.TryAsync);
        var best = await counter.ConfirmAsync(new TriedPlan(repeater.Whole, 0, 0)).ConfigureAwait(false);
        if (best.Shown == 0 && !Suspects.IsCertain(suspect))
        {
            return null;
        }

        var isSmallest = false;
        if (best.Shown > 0)
        {
            // A symptom that shows every time is ruled out sooner.
            var triesPerPlan = best.Shown == best.Runs ? Math.Min(2, tries) : tries;
            var shrinker = new PlanShrinker(triesPerPlan, repeater.TryWithinBudgetAsync);
            _series.Reserve(MinShrinking);
            var fewer = await shrinker.FewerAsync(best, repeater.Suspected).ConfigureAwait(false);
            isSmallest = !shrinker.WasStopped && !shrinker.HasUntestedPlans;
            if (fewer.Faults.Count < best.Faults.Count)
            {
                // The runs that chose these faults would flatter them, and count only if there are no others.
                var anew = await counter.ConfirmAsync(new TriedPlan(fewer.Faults, 0, 0)).ConfigureAwait(false);
                best = anew.Runs > 0 ? anew : fewer;
            }
        }

        var recurrence = new Recurrence(best.Shown, best.Runs, repeater.Whole.Count, foundAfter)
        {
            IsSmallest = isSmallest || best.Faults.Count == 0,
        };
        var shown = _suspectsByPath[repeater.Shown!.DirectoryPath];
        _series.View.Phase("report");
        var finding = FindingDirectory.Write(FindingPath, shown, recurrence, _series.View.Painter);
        _series.Release(shown.Result);
        return finding;

        bool Shows(Summary run) => Suspects.Confirming(run).Any(cause => Symptom.AreSame(cause, suspect));
    }

    /// <summary>Makes a run, notes when the lines of its logs appear, and learns from it.</summary>
    private async Task<FinishedRun> MakeWatchedAsync(RunOptions run, IRunView? view, CancellationToken cancel)
    {
        var watch = new HuntView(view);
        var directory = Path.Combine(_series.DirectoryPath, "runs");
        var placed = run.With(run.Spec.WithNotes([])).KeptIn(directory).WithoutReport();
        var result = await _host.MakeRun(placed, watch, cancel).ConfigureAwait(false);
        if (Suspects.In(result.Summary).Any())
        {
            _suspectsByPath[result.DirectoryPath] = new HuntedRun(run, result, watch);
        }

        var logs = RunDirectory.Open(result.DirectoryPath).LogDirectory;
        lock (_learning)
        {
            _known = _known.With(result.Run, watch.LinesUnderLoad(logs, run.DurationNanos / 1e9));
        }

        return result;
    }

    private int Report(Finding? finding)
    {
        var hunt = new HuntResult
        {
            Store = _options.Run.System.Facts.Title,
            Seed = _options.Run.Seed,
            Took = finding?.Recurrence.FoundAfter ?? _series.Elapsed,
            Choices = _options.Scope.Choices,
            Refused = [.. _options.Refused, .. _known.Futile.Select(each => (each.Kind, "it had no effect: " + each.Why))],
            Learned = new Learned(
                _known.Goodput, _known.Failovers.MedianNanos, _known.RestartNanos,
                _known.Events.Keys.Count(each => each.Kind == EventKind.LogLine),
                _known.Events.Keys.Count(each => each.Kind.IsOnFile())),
            Counted = _counted,
            Uncounted = [.. _series.Uncounted.Select(run => new KeptRun(run.Verdict, run.DirectoryPath))],
            Unconfirmed = _unconfirmed,
            Alarms = [.. _alarmsByPattern.Values],
            IsInterrupted = _series.Cancel.IsCancellationRequested,
            Finding = finding,
        };
        var text = HuntReport.Write(hunt, _series.DirectoryPath, _series.View.Width);
        _series.View.Done(text, finding is null ? _series.DirectoryPath : FindingPath);
        return hunt.Outcome switch
        {
            HuntOutcome.Finding => ExitCodes.Invalid,
            HuntOutcome.Interrupted => ExitCodes.Interrupted,
            HuntOutcome.NoFinding => ExitCodes.Ok,
            _ => ExitCodes.Void,
        };
    }

    /// <param name="Run">Null: it begins when its turn comes.</param>
    private sealed record BegunTrial(Trial Trial, Task<FinishedRun>? Run);
}
