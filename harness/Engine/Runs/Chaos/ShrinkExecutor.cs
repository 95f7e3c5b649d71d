using System.Diagnostics;
using System.Globalization;
using System.Text;
using Testbed.Faults;
using Testbed.Reports;
using Testbed.Results;
using Testbed.Simulator;

namespace Testbed.Harness.Runs.Chaos;

/// <summary>Carries out <c>harness shrink</c>.</summary>
internal sealed class ShrinkExecutor
{
    private readonly ShrinkOptions _options;
    private readonly IRunView _view;
    private readonly CancellationToken _cancel;
    private readonly IReadOnlyList<PlannedFault> _whole;
    private readonly string _directory;
    private readonly long _begun = Stopwatch.GetTimestamp();
    private int _runs;

    // The newest run that showed it; those before had as many faults or more.
    private string? _kept;

    private ShrinkExecutor(ShrinkOptions options, IRunView view, CancellationToken cancel)
    {
        (_options, _view, _cancel) = (options, view, cancel);
        _whole = options.Run.CompilePlan().Faults;
        _directory = Path.Combine(options.Run.ResultsRoot, string.Create(
            CultureInfo.InvariantCulture, $"shrink-{DateTime.UtcNow:yyyyMMdd'T'HHmmss'Z'}"));
    }

    /// <summary>
    /// Makes runs until the fewest faults are found; returns the exit code: undecided where the run did not
    /// show it again.
    /// </summary>
    public static async Task<int> ExecuteAsync(
        ShrinkOptions options, IRunView view, CancellationToken cancel)
    {
        var command = new ShrinkExecutor(options, view, cancel);
        var shrinker = new PlanShrinker(options.Tries, command.ShowsAsync);
        var best = await shrinker.ShrinkAsync(command._whole).ConfigureAwait(false);
        if (command._kept is not { } kept)
        {
            RunDirectory.Remove(command._directory);
        }
        else if (options.Run.Report)
        {
            view.Phase("report");
            RunReport.Write(kept, view.Painter);
        }

        view.Done(command.Describe(best, shrinker.IsThrough), command._kept);
        return best.Shown > 0 ? ExitCodes.Ok : ExitCodes.Undecided;
    }

    /// <summary>Makes one run with these faults; null: the time is over.</summary>
    private async Task<bool?> ShowsAsync(IReadOnlyList<PlannedFault> faults)
    {
        if (Stopwatch.GetElapsedTime(_begun).TotalNanoseconds > _options.BudgetNanos)
        {
            return null;
        }

        var run = _options.Run with { ResultsRoot = _directory, Report = false, Notes = [] };
        run = _options.Symptom.IsOfAnswers ? run with { FailFast = true } : run;
        _view.Note(string.Create(CultureInfo.InvariantCulture,
            $"run {++_runs}: {faults.Count} of {_whole.Count} faults"));

        // At first nothing but chance may keep it from showing.
        var result = await RunExecutor.MakeAsync(
            faults.Count == _whole.Count ? run : ShortRun.Of(run, faults), _view, _cancel)
            .ConfigureAwait(false);
        _cancel.ThrowIfCancellationRequested();
        var isShown = _options.Symptom.IsIn(result.Summary);
        _view.Note($"{Standing.Of(result.Summary).Word}: {result.Summary.VerdictReason}");
        if ((isShown ? _kept : result.DirectoryPath) is { } needless)
        {
            // Hundreds of histories would fill a disk.
            RunDirectory.Remove(needless);
        }

        _kept = isShown ? result.DirectoryPath : _kept;
        return isShown;
    }

    private string Describe(TriedPlan best, bool isThrough)
    {
        var (text, shown) = (new StringBuilder(), _options.Symptom.Text);
        if (best.Shown == 0)
        {
            return text.Append(CultureInfo.InvariantCulture,
                $"{shown}: not seen again in {best.Runs} runs like {_options.RunId}; ")
                .Append("give more of them with --tries\n").ToString();
        }

        text.Append(CultureInfo.InvariantCulture,
            $"{shown}: seen with {best.Faults.Count} of {_whole.Count} faults, in {best.Shown} of ")
            .Append(CultureInfo.InvariantCulture, $"{best.Runs} runs\n");
        var run = RunDirectory.Open(_kept!);
        var plan = FaultPlan.FromJson(run.ReadManifest().FaultPlan ?? "");
        foreach (var fault in plan.Faults)
        {
            text.Append("  ").Append(FaultText.Of(fault)).Append('\n');
        }

        text.Append(isThrough ? "" : "the time was over before fewer were tried; give more with --budget\n");
        text.Append("again: harness rerun ").Append(ShellWord.Quote(run.FullPath)).Append('\n');
        if (plan.Faults.Count > 0 && _options.Run.System.Simulated is not null && Simulation.Fits(plan))
        {
            text.Append("in virtual time: harness simulate --strategy ").Append(_options.Run.Strategy)
                .Append(" --plan ").Append(ShellWord.Quote(run.FullPath)).Append('\n');
        }

        return text.ToString();
    }
}
