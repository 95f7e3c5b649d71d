using Testbed.Evaluation;
using Testbed.Harness.Series.Rounds;

namespace Testbed.Harness.Series.Comparing;

/// <summary>Uses rounds in real time to find out whether the time-sliced results of a comparison hold.</summary>
internal sealed class RealTimeChecks(ComparisonPlan plan, RoundSeries rounds)
{
    /// <summary>
    /// For each kind of round in real time, the sides that its last round found worse than in slices.
    /// </summary>
    private readonly Dictionary<RoundKind, IReadOnlyDictionary<string, string>> _suspected = [];

    private readonly List<string> _confirmed = [];

    public IEnumerable<string> Cautions =>
    [
        .. _confirmed,
        .. from sides in _suspected.Values
           select $"caution: {sides.Values.First()}; this was not confirmed by a second round.",
        .. from check in Checks
           let sliced = rounds.KindOf(check.Verifies!)
           where rounds.CountOf(sliced) > 0 && rounds.CountOf(check) == 0
           select $"caution: time slices{sliced.Words} can hide a backlog, and no real-time round has verified them.",
    ];

    /// <summary>The kinds of rounds that verify a kind which is still sliced.</summary>
    private IEnumerable<RoundKind> Checks =>
        rounds.Plan.Listed.Where(kind => kind.Verifies is { } name && rounds.Plan.IsSliced(rounds.KindOf(name)));

    /// <summary>Asks for the check of a kind's first round, or evaluates a round that was such a check.</summary>
    public void After(RoundKind kind, List<ComparedRun> runs)
    {
        if (Checks.Contains(kind))
        {
            Judge(kind, rounds.KindOf(kind.Verifies!), runs);
        }
        else if (rounds.CountOf(kind) == 1 && Checks.FirstOrDefault(each => each.Verifies == kind.Name) is { } check)
        {
            rounds.Request(check, isRequired: false);
        }
    }

    /// <summary>
    /// Discards the sliced runs if two consecutive rounds in real time show that slicing biases them.
    /// </summary>
    private void Judge(RoundKind check, RoundKind sliced, List<ComparedRun> runs)
    {
        var found = SliceCheck.Disagreements(plan.Sides, Last(sliced), Last(check));
        if (check.Load.IsAtPeak)
        {
            rounds.NoteChange(SliceCheck.Peaks(plan.Sides, Last(sliced), Last(check)));
        }

        if (!_suspected.Remove(check, out var before))
        {
            if (found.Count > 0)
            {
                _suspected[check] = found;
                rounds.Request(check, isRequired: true);
            }
        }
        else if (found.FirstOrDefault(side => before.ContainsKey(side.Key)).Value is { } why)
        {
            var discarded = rounds.StopSlicing(sliced, why);
            runs.RemoveAll(run => discarded.Any(kind => kind.Name == run.Run.Round.Name));
            _confirmed.Add(
                $"caution: {why}. The real-time result takes precedence, so all figures{sliced.Words} come from whole runs.");
        }

        List<RunData> Last(RoundKind kind) =>
            [.. runs.Select(run => run.Run).Where(run => run.Round.Name == kind.Name).TakeLast(plan.Sides.Count)];
    }
}
