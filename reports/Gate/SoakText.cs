namespace Testbed.Reports;

/// <summary>Describes the soak rounds in a gate report.</summary>
internal static class SoakText
{
    /// <summary>
    /// Returns the closing clauses of a passing verdict: which regressions the soak checks did and did not rule out,
    /// and how long the store ran.
    /// </summary>
    public static string RuledOut(GateSeries series)
    {
        if (series.Model is not { } model)
        {
            return "";
        }

        if (model.Soaks.FirstOrDefault() is not { } soak)
        {
            return $"; without a soak round, the store was observed for only {Life(model.Candidate[0])}";
        }

        SoakOutcome[] kept = [.. series.Checks.Where(each => each is { State: FailState.Kept, IsTooNoisy: false })];
        string[] topics = [.. kept.Select(each => WordOf(each.Check.Topic)).Distinct()];

        // On a busy machine the baseline also stalls, so report the longest stall that was tolerated.
        SoakOutcome? stall = Array.Find(kept, each => each is { Check.Name: SoakChecks.Stall, Beyond: 0 });
        return (topics.Length > 0 ? $"; no large regression in {PlainAnswer.List(topics)}" : "; the store was observed")
            + $" over {Life(soak.Candidate)}"
            + (stall is null ? "" : $", with stalls of up to {Units.Micros(stall.Values.Max(pair => pair.Candidate))}")
            + Clause("exceeded too rarely to count", Names(each => each is { Beyond: > 0, IsTooNoisy: false }))
            + Clause("too noisy to judge", Names(each => each.IsTooNoisy))
            + Clause("not measured", Names(each => each.State is null))
            + Clause("switched off", [.. SoakChecks.Names.Except(Names(_ => true))]);

        string[] Names(Func<SoakOutcome, bool> wanted) => [.. series.Checks.Where(wanted).Select(o => o.Check.Name)];
    }

    /// <summary>Returns a note if the slowdown appeared only in real-time rounds and not in time-sliced ones.</summary>
    public static IEnumerable<string> Disagreement(GateSeries series)
    {
        if (series.Checks.Any(each => each is { State: FailState.Failed, Check.Topic: SoakTopic.Speed })
            && series.Model!.Example.IsSliced && series.Deciding.All(each => each.Verdict != MetricVerdict.Worse))
        {
            yield return "The short time-sliced rounds did not show this. The soak rounds ran in real time and take precedence.";
        }
    }

    public static Table TableOf(GateSeries series) => Table.Of(series.Checks.Where(each => each.State is not null))
        .Text("check", each => each.Check.Name)
        .Number("baseline", each => each.Check.Format(each.Baseline))
        .Number("candidate", each => each.Check.Format(each.Candidate))
        .Number("limit", each => each.Check.Format(each.Limit))
        .Number("pairs beyond", each => $"{each.Beyond} of {each.Values.Count}")
        .Verdict("verdict", each => each.Word, ToneOf);

    private static Tone ToneOf(SoakOutcome outcome) => outcome switch
    {
        { State: FailState.Failed } => Tone.Vermilion,
        { State: FailState.Kept, IsTooNoisy: false } => Tone.Blue,
        _ => Tone.Muted,
    };

    private static string Life(Findings run) => $"{Units.Seconds(new SoakRun(run).Seconds)} of load and "
        + Units.Count(run.Run.Summary.Check.AcknowledgedWrites, "write");

    private static string Clause(string what, string[] names) =>
        names.Length == 0 ? "" : $"; {what}: {string.Join(", ", names)}";

    private static string WordOf(SoakTopic topic) => topic switch
    {
        SoakTopic.Memory => "memory",
        SoakTopic.Disk => "disk use",
        SoakTopic.Failures => "failures",
        SoakTopic.Start => "startup",
        SoakTopic.Recovery => "recovery",
        _ => "speed in real time",
    };
}
