using System.Globalization;
using System.Text;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>A comparison as plain text, Markdown and CSV.</summary>
internal static class CompareText
{
    /// <summary>Plain text, at most <paramref name="width"/> columns where tables allow.</summary>
    public static string Render(ComparisonModel model, int width = 100)
    {
        TextLines lines = new(width);
        lines.Wrap(Headline(model), 2);
        foreach (FailFinding rule in model.Fails)
        {
            lines.Wrap(rule.Sentence, 2);
        }

        lines.Blank();
        TextTable table = Table(model, isParted: true);
        if (table.Count == 0)
        {
            lines.Wrap("no metric has a value in both runs of a pair");
        }
        else
        {
            lines.Add(table);
        }

        lines.Blank();
        foreach (string note in Notes(model))
        {
            lines.Wrap(note, 2);
        }

        return lines.ToString();
    }

    /// <summary>The same as Markdown.</summary>
    public static string Markdown(ComparisonModel model)
    {
        StringBuilder text = new();
        text.Append("**").Append(MarkdownText.Escape(Headline(model))).Append("**\n\n");
        foreach (FailFinding rule in model.Fails)
        {
            text.Append("- ").Append(MarkdownText.Line(rule.Sentence)).Append('\n');
        }

        text.Append(model.Fails.Count > 0 ? "\n" : "");
        text.Append(MarkdownText.Table(Table(model, isParted: false)));
        foreach (string note in Notes(model))
        {
            text.Append("- ").Append(MarkdownText.Line(note)).Append('\n');
        }

        return text.ToString();
    }

    /// <summary>The figures; an empty row may part those of first sight from the others.</summary>
    private static TextTable Table(ComparisonModel model, bool isParted)
    {
        TextTable table = new TextTable("metric", model.BaselineLabel, model.CandidateLabel, "ratio",
            IntervalHeader(model), "noise", "lower in", "verdict").Left(7);
        int first = model.FirstSight.Count;
        foreach ((int place, MetricOutcome outcome) in model.Outcomes.Index())
        {
            if (isParted && place == first && first > 0)
            {
                table.Add("", "", "", "", "", "", "", "");
            }

            table.Add(Cells(model, outcome));
        }

        return table;
    }

    /// <summary>One row per metric and pair, in base units: the raw data behind every claim.</summary>
    public static string Csv(ComparisonModel model)
    {
        StringBuilder text = new("metric,pair,baseline_run,candidate_run,baseline,candidate\n");
        foreach (Metric metric in model.Metrics)
        {
            for (int pair = 0; pair < model.Pairs; pair++)
            {
                Findings baseline = model.Baseline[pair];
                Findings candidate = model.Candidate[pair];
                text.Append(CultureInfo.InvariantCulture,
                    $"{metric.Key},{pair + 1},{Field(baseline.Run.Manifest.RunId)},")
                    .Append(CultureInfo.InvariantCulture, $"{Field(candidate.Run.Manifest.RunId)},")
                    .Append(CultureInfo.InvariantCulture,
                        $"{Units.Finite(metric.Value(baseline))},{Units.Finite(metric.Value(candidate))}\n");
            }
        }

        return text.ToString();
    }

    /// <summary>Who against whom, what changed, and the rules that the exit code is about.</summary>
    public static string Headline(ComparisonModel model)
    {
        int spoiled = model.Runs.Count(r => r.Standing.Look != Look.Good);
        string[] unanswered = [.. model.FirstSight
            .Where(o => o is { HasNoAnswer: true, Verdict: MetricVerdict.Inconclusive }).Select(NameOf)];
        return Finding(model)
            + (unanswered.Length == 0 ? ""
                : $"; too many operations failed for {string.Join(", ", unanswered)}")
            + Rules(model)
            + (spoiled == 0 ? "" : $"; {spoiled} of {model.Runs.Count()} runs not good, see the cautions");
    }

    /// <summary>A figure's name where others follow after commas.</summary>
    public static string NameOf(MetricOutcome outcome) =>
        outcome.Metric.Label.Replace(",", "", StringComparison.Ordinal);

    /// <summary>What became of a metric, in words that stand in a sentence.</summary>
    public static string Change(MetricOutcome outcome)
    {
        static string Runs(IReadOnlyList<double?> side) =>
            $"{side.Count(value => value is double.PositiveInfinity)} of {side.Count}";
        PairedMetric metric = outcome.Metric;
        return outcome.HasNoAnswer
            ? $"so many operations failed that {metric.Label} is \"{Units.NoAnswer}\" in {Runs(metric.Candidate)} "
                + $"runs of the candidate and {Runs(metric.Baseline)} of the baseline"
            : outcome.Ratio is null ? $"{metric.Label} rose in {outcome.Higher} of {outcome.Pairs} pairs"
            : $"{metric.Label} changed to {Units.Times(outcome.Ratio)}";
    }

    private static string Finding(ComparisonModel model)
    {
        string pairs = model.Pairs == 1 ? "one pair" : $"{model.Pairs} pairs";
        string who = $"{model.CandidateLabel} against {model.BaselineLabel}, {pairs}";
        if (model.Pairs < PairedComparison.LeastPairs)
        {
            string facts = Facts(model);
            MetricVerdict stored = model.Outcomes
                .FirstOrDefault(o => o.Metric.Key == "stored_payload_per_logical")?.Verdict
                ?? MetricVerdict.Inconclusive;
            return $"{who}, no verdict"
                + (facts.Length == 0 ? "" : ": " + facts)
                + (stored == MetricVerdict.Inconclusive ? "" : $"; stored bytes, which are counted: {Word(stored)}");
        }

        string[] changes =
        [
            .. new[]
            {
                FirstSight(model, "worse in", o => o.Verdict == MetricVerdict.Worse),
                FirstSight(model, "better in", o => o.Verdict == MetricVerdict.Better),
                FirstSight(model, $"inconclusive with fewer than {model.PairsNeeded} pairs:",
                    o => o.PairsNeeded is not null),
            }.OfType<string>(),
        ];
        return $"{who}: " + (changes.Length > 0 ? string.Join("; ", changes) : Unchanged(model));
    }

    /// <summary>Some figures of first sight with their ratios; null for none.</summary>
    private static string? FirstSight(ComparisonModel model, string how, Func<MetricOutcome, bool> wanted)
    {
        string[] names =
            [.. model.FirstSight.Where(wanted)
                .Select(o => $"{NameOf(o)} ({(o.HasNoAnswer ? Units.NoAnswer : Units.Times(o.Ratio))})")];
        return names.Length == 0 ? null : $"{how} {string.Join(", ", names)}";
    }

    /// <summary>Nothing of first sight changed, and what the steadiest figure would have shown.</summary>
    private static string Unchanged(ComparisonModel model)
    {
        bool others = model.Outcomes.Any(o =>
            o.PairsNeeded is not null || o.Verdict is MetricVerdict.Better or MetricVerdict.Worse);
        string text = "no change shown" + (others ? " in the figures that decide" : "");
        return model.Outcomes.FirstOrDefault(o => o.Metric.IsPrimary) is { Detectable: double least } first
            ? text + (least < 1
                ? $"; {Units.WholePercent(least)} more or less {first.Metric.Label} would have been"
                : $"; {first.Metric.Label} would have shown one from {Units.Times(1 + least)} on")
            : text;
    }

    /// <summary>The rules that the exit code is about.</summary>
    private static string Rules(ComparisonModel model)
    {
        string Those(FailState state) =>
            string.Join(", ", model.Fails.Where(f => f.State == state).Select(f => f.Rule.ToString()));
        return Those(FailState.Failed) is { Length: > 0 } failed ? $"; FAILED: {failed}"
            : Those(FailState.Open) is { Length: > 0 } open ? $"; not decided: {open}" : "";
    }

    /// <summary>The ratios people ask for first.</summary>
    public static string Facts(ComparisonModel model)
    {
        (string Key, string Name)[] wanted =
        [
            ("stored_payload_per_logical", "stored bytes"), ("cpu_us_per_op", "CPU per operation"),
            ("read_latency_p99_us", "read p99"), ("update_latency_p99_us", "update p99"),
        ];
        return string.Join(", ",
            wanted.Select(w => (w.Name, model.Outcomes.FirstOrDefault(o => o.Metric.Key == w.Key)?.Ratio))
            .Where(w => w.Ratio is not null).Select(w => $"{Units.Times(w.Ratio)} {w.Name}"));
    }

    /// <summary>The lines under the table.</summary>
    public static IEnumerable<string> Notes(ComparisonModel model)
    {
        yield return $"ratio = {model.CandidateLabel} / {model.BaselineLabel}; below "
            + "1 the candidate has less. lower in 2/3: it has less in 2 of 3 pairs.";
        yield return model.IntervalNote;
        foreach (string doubt in Doubts.Of(model))
        {
            yield return doubt;
        }

        yield return model.NoiseNote;
        foreach (string expectation in Expectations.Of(model))
        {
            yield return expectation;
        }

        foreach (string refusal in model.Comparability.Refusals)
        {
            yield return $"FORCED although {refusal}.";
        }

        foreach (string caution in model.Comparability.Cautions)
        {
            yield return $"caution: {caution}";
        }
    }

    /// <summary>The cells of one row.</summary>
    public static string[] Cells(ComparisonModel model, MetricOutcome outcome)
    {
        Metric metric = model.MetricOf(outcome);
        return
        [
            metric.Label, metric.Format(outcome.BaselineMedian), metric.Format(outcome.CandidateMedian),
            Units.Times(outcome.Ratio), IntervalText(outcome.RatioInterval),
                Units.Times(outcome.Metric.NoiseRatio),
            $"{outcome.Lower}/{outcome.Pairs}", Word(outcome.Verdict),
        ];
    }

    /// <summary>The heading over intervals.</summary>
    public static string IntervalHeader(ComparisonModel model) =>
        model.Pairs >= PairedComparison.LeastPairs ? "95 % interval" : "range";

    /// <summary>A verdict as a word.</summary>
    public static string Word(MetricVerdict verdict) => verdict switch
    {
        MetricVerdict.Better => "better",
        MetricVerdict.Worse => "worse",
        MetricVerdict.Equivalent => "equivalent",
        _ => "inconclusive",
    };

    private static string IntervalText(Interval? interval) =>
        interval is Interval i ? $"{Units.Times(i.Low)} .. {Units.Times(i.High)}" : "";

    private static string Field(string text) =>
        text.AsSpan().IndexOfAny(",\"\r\n") < 0 ? text : "\""
            + text.Replace("\"", "\"\"", StringComparison.Ordinal) + "\"";
}
