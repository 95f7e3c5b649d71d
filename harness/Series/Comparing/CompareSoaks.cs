using Testbed.Harness.Series.Rounds;
using Testbed.Judging;
using Testbed.Reports;

namespace Testbed.Harness.Series.Comparing;

/// <summary>Uses soak rounds to find out whether the time-sliced results of a comparison can be trusted.</summary>
internal sealed class CompareSoaks(SweepPlan plan, RoundSeries rounds)
{
    private IReadOnlyDictionary<string, string> _suspected = new Dictionary<string, string>();
    private string? _disagreement;

    public IEnumerable<string> Cautions
    {
        get
        {
            if (_disagreement is not null)
            {
                yield return $"caution: {_disagreement}. The real-time result takes precedence, so all figures come from whole runs.";
            }
            else if (_suspected.Count > 0)
            {
                yield return $"caution: {_suspected.Values.First()}; this was not confirmed by a second round.";
            }
            else if (AreSlicesUnchecked)
            {
                yield return "caution: time slices can hide a backlog, and no real-time round has verified them.";
            }
        }
    }

    private bool AreSlicesUnchecked => rounds is { IsSliced: true, Soaks: 0 };

    /// <summary>
    /// Evaluates the latest soak round. Discards the time-sliced runs if two consecutive soak rounds show that time
    /// slicing biases the comparison.
    /// </summary>
    public void Judge(List<SweepRun> runs)
    {
        if (!rounds.IsSliced)
        {
            return;
        }

        var found = SliceCheck.Disagreements(plan.Sides, Last(RoundKind.Main), Last(RoundKind.Soak));
        _disagreement = found.FirstOrDefault(side => _suspected.ContainsKey(side.Key)).Value;
        _suspected = _suspected.Count == 0 ? found : new Dictionary<string, string>();
        if (_suspected.Count > 0)
        {
            rounds.RequestSoak(isRequired: true);
        }

        if (_disagreement is not null)
        {
            rounds.StopSlicing(_disagreement);
            runs.RemoveAll(run => !rounds.IsInRealTime(run.Run.Manifest.Round));
        }

        List<RunData> Last(RoundKind kind) =>
            [.. runs.Select(run => run.Run).Where(run => run.Manifest.Round == kind).TakeLast(plan.Sides.Count)];
    }
}
