namespace Testbed.Reports;

/// <summary>The outcome of a soak check over a set of run pairs.</summary>
internal sealed class SoakOutcome
{
    private readonly RepeatRule rule;

    public SoakOutcome(SoakCheck check, double margin, IEnumerable<RunPair> pairs)
    {
        Check = check;
        rule = new RepeatRule(check.Direction, margin);
        List<FlooredPair> values = [];
        bool isOneSided = false;
        foreach (RunPair pair in pairs)
        {
            SoakRun baseline = new(pair.Baseline);
            SoakRun candidate = new(pair.Candidate);
            if (Units.Finite(check.Value(baseline)) is not double before)
            {
                continue;
            }

            if (check.Value(candidate) is not double now)
            {
                isOneSided = true;
                continue;
            }

            values.Add(new FlooredPair(before, now, check.Floor(baseline, candidate)));
            if (rule.CountBeyond([values[^1]]) > 0)
            {
                Example = pair;
            }
        }

        Values = values;
        if (values.Count == 0)
        {
            State = isOneSided ? FailState.Open : null;
        }
        else if (check.Topic == SoakTopic.Start)
        {
            State = rule.JudgeAgainstChance(values);
        }
        else
        {
            Values = RepeatRule.WithNoise(values);
            State = rule.Judge(Values);
        }
    }

    public SoakCheck Check { get; }

    public double Margin => rule.Margin;

    public IReadOnlyList<FlooredPair> Values { get; }

    /// <summary>The verdict, or null if the metric was not measured.</summary>
    public FailState? State { get; }

    /// <summary>The last pair whose candidate exceeded the limit, or null if there is none.</summary>
    public RunPair? Example { get; }

    /// <summary>True if the check is undecided and needs another soak round.</summary>
    public bool WantsSoak => State == FailState.Open && Check.Topic != SoakTopic.Start;

    /// <summary>
    /// True if many pairs exceeded the limit but chance could explain it, so that a regression is neither shown nor
    /// ruled out.
    /// </summary>
    public bool IsTooNoisy => State == FailState.Kept && rule.Judge(Values) != FailState.Kept;

    public int Beyond => rule.CountBeyond(Values);

    public double? Baseline => Median(pair => pair.Baseline);

    public double? Candidate => Median(pair => pair.Candidate);

    public double? Limit => Median(pair => rule.Limit(pair.Baseline, pair.Floor));

    public string Word => State switch
    {
        null => "not measured",
        FailState.Failed => "worse",
        FailState.Open => "inconclusive",
        _ when IsTooNoisy => "too noisy",
        _ => "within",
    };

    public string Sentence => Values.Count == 0 ? $"{Check.Label} could not be measured"
        : $"{Check.Label} {Check.Format(Candidate)} against {Check.Format(Baseline)}"
            + (State == FailState.Failed ? "" : $" (beyond its limit in {Beyond} of {Units.Count(Values.Count, "pair")})");

    private double? Median(Func<FlooredPair, double> value)
    {
        // Interpolation would turn an infinite value into NaN.
        double[] sorted = [.. Values.Select(value).Order()];
        return sorted.Length == 0 ? null : (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }
}
