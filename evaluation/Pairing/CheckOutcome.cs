using Testbed.Judging;

namespace Testbed.Evaluation;

/// <summary>Collects a check's samples from pairs of runs, and describes its outcome.</summary>
internal sealed class CheckOutcome
{
    private readonly RunPair[] _leakRounds;

    /// <param name="round">The kind of round that produces the check's samples.</param>
    /// <param name="leakRounds">The pairs of runs of the leak rounds, if there were any.</param>
    public CheckOutcome(
        Metric metric, double margin, string round, IEnumerable<RunPair> pairs,
        IEnumerable<RunPair>? leakRounds = null)
    {
        CheckSpec spec = metric.Check!;
        List<FlooredPair> values = [];
        List<RunPair> measured = [];
        bool lacksCandidate = false;
        foreach (RunPair pair in pairs)
        {
            if (Units.Finite(metric.Value(pair.Baseline)) is not double baseline
                || spec.Floor(new SoakRun(pair.Baseline), new SoakRun(pair.Candidate)) is not double floor)
            {
                continue;
            }

            if (metric.Value(pair.Candidate) is not double candidate)
            {
                lacksCandidate = true;
            }
            else
            {
                double credit = spec.Credit(new SoakRun(pair.Baseline), new SoakRun(pair.Candidate));
                values.Add(new FlooredPair(baseline, candidate, floor) { Credit = credit });
                measured.Add(pair);
            }
        }

        RepeatRule? rule = spec.IsEvent ? null : new(metric.Direction, margin, spec.Repeats)
        {
            RepeatsNearLimit = spec.RepeatsNearLimit, MarginToFail = margin > 0 ? margin : spec.MarginToFail,
            BoundsLeak = spec.BoundsLeak,
        };
        Metric = metric;
        Runs = measured;
        _leakRounds = [.. spec.BoundsLeak ? leakRounds ?? [] : []];
        Samples = new PairedCheck(metric.Name, round, rule, values)
        {
            LacksCandidate = lacksCandidate, IsInAllRounds = spec.Scope == CheckScope.AllRounds,
            Magnified = [.. _leakRounds.Select(pair => Magnify(pair, measured)).OfType<MagnifiedPair>()],
        };
    }

    public Metric Metric { get; }

    public PairedCheck Samples { get; }

    /// <summary>The pair of runs that produced each entry in <see cref="Values"/>.</summary>
    public IReadOnlyList<RunPair> Runs { get; }

    public IReadOnlyList<FlooredPair> Values => Samples.Pairs;

    public FailState? State => Samples.State;

    public bool IsEvent => Samples.Rule is null;

    /// <summary>The last pair in which the candidate was worse than allowed. Throws if there is none.</summary>
    public RunPair Example => LeaksInLeakRounds ? _leakRounds[^1] : WorsePairs.Last();

    /// <summary>True if the candidate grew much more than the baseline in the leak rounds.</summary>
    public bool LeaksInLeakRounds => Samples.Leak is { IsSuspected: true };

    /// <summary>The values of the rounds that show the candidate to be worse.</summary>
    public IReadOnlyList<FlooredPair> Evidence => !LeaksInLeakRounds ? Values
        : [.. Samples.Magnified.Select(pair => new FlooredPair(pair.Baseline.Grown, pair.Candidate.Grown, Floor: 0))];

    /// <summary>The metric's label, which also says when the candidate was worse if all such pairs agree.</summary>
    public string Label
    {
        get
        {
            string?[] labels =
                [.. WorsePairs.Select(pair => Metric.Check!.LabelIn?.Invoke(new SoakRun(pair.Candidate))).Distinct()];
            return labels is [string only] ? only : Metric.Label;
        }
    }

    public double? Baseline => Typical(pair => pair.Baseline);

    public double? Candidate => Typical(pair => pair.Candidate);

    public double? Limit => Samples.Rule is { } rule ? Typical(pair => rule.Limit(pair.Baseline, pair.Floor)) : null;

    /// <summary>
    /// The size of the regression that a pass rules out, such as "+38.0 MB (about 1.20 kB per write)". Only a numeric
    /// check that was measured has one.
    /// </summary>
    public string Allowance => HiddenLeak ?? SizeOf(Allowed);

    /// <summary>The size of the leak that the heap could hide, or null if that is within the limit.</summary>
    public string? HiddenLeak => Samples.Leak?.Most is double most && most > Allowed ? SizeOf(most) : null;

    /// <summary>
    /// The larger leak that only the leak round ruled out, or null. That round adds writes, but hardly any time.
    /// </summary>
    public string? LeakByTime
    {
        get
        {
            double? most = (Samples with { Magnified = [] }).Leak?.Most;
            return most > Samples.Leak?.Most && most > Allowed ? "+" + Metric.Format(most) : null;
        }
    }

    public string Word => State switch
    {
        null => "not measured",
        FailState.Failed => "worse",
        FailState.Open => "inconclusive",
        _ when Samples.IsTooNoisy => "too noisy",
        _ => "within",
    };

    public string Sentence
    {
        get
        {
            if (Values.Count == 0)
            {
                return $"{Metric.Label} could not be measured";
            }

            if (Samples.Rule is not { } rule)
            {
                return $"{Metric.Label} in {Values.Count(pair => pair.Candidate > 0)} of "
                    + $"{Units.Count(Values.Count, "run")} (baseline: {Values.Count(pair => pair.Baseline > 0)})";
            }

            if (LeaksInLeakRounds)
            {
                return $"{Metric.Label} {Metric.Format(Evidence.Average(pair => pair.Candidate))} against "
                    + $"{Metric.Format(Evidence.Average(pair => pair.Baseline))} in {Units.Count(Evidence.Count, "leak round")} "
                    + $"with {Units.Count((long)Samples.Magnified.Average(pair => pair.Candidate.Multiple))} times the writes";
            }

            string change = $"{Label} {Metric.Format(Candidate)} against {Metric.Format(Baseline)}";
            if (State == FailState.Failed)
            {
                return change;
            }

            string pairs = Units.Count(Values.Count, "pair");
            if (Samples.MayHideLeak)
            {
                return $"{change} (after {pairs}, the heap could still hide a leak of {Metric.Format(Samples.Leak?.Most)})";
            }

            // The medians would hide a minority of runs.
            if (rule.FarWorse(Values) is [double worst, ..] far)
            {
                return $"{Label} {Metric.Format(worst)} against {Metric.Format(rule.WorstBaseline(Values))} in each "
                    + $"side's worst run (many times worse in {far.Count} of {pairs})";
            }

            return Samples is { State: FailState.Open, Beyond: 0 }
                ? $"{change} (over halfway to its limit of {Metric.Format(Limit)} after {pairs})"
                : $"{change} (beyond its limit in {Samples.Beyond} of {pairs})";
        }
    }

    private double? Allowed =>
        Typical(pair => Math.Abs(Samples.Rule!.Limit(pair.Baseline, pair.Floor) - pair.Baseline));

    private IEnumerable<RunPair> WorsePairs => Runs.Where((_, i) => (Samples with { Pairs = [Values[i]] }).Beyond > 0);

    /// <summary>Returns null unless both runs made enough writes to say more than a soak round does.</summary>
    private static MagnifiedPair? Magnify(RunPair leakRound, List<RunPair> soaks)
    {
        double? usualWrites = soaks.Average(pair => (double?)new SoakRun(pair.Candidate).WritesUntilLate);
        if (GrowthOf(leakRound.Baseline) is { } baseline && GrowthOf(leakRound.Candidate) is { } candidate)
        {
            return new MagnifiedPair(baseline, candidate);
        }

        return null;

        MagnifiedGrowth? GrowthOf(RunAnalysis analysis)
        {
            SoakRun run = new(analysis);
            double multiple = usualWrites >= 1 ? run.WritesUntilLate / usualWrites.Value : 0;
            bool isMagnified = multiple >= MagnifiedGrowth.MinMultiple;
            return isMagnified && run.MemoryGrowth is { } grown ? new(grown, multiple) : null;
        }
    }

    private string SizeOf(double? amount)
    {
        string size = (Metric.Direction == Direction.LowerIsBetter ? "+" : "-") + Metric.Format(amount);
        double? writes = Runs.Average(pair => Metric.Check!.Writes?.Invoke(new SoakRun(pair.Candidate)));
        return writes >= 1 ? $"{size} (about {Units.Bytes(amount / writes)} per write)" : size;
    }

    /// <summary>
    /// Returns the median of a numeric metric or, for an event, the fraction of runs in which it occurred.
    /// </summary>
    private double? Typical(Func<FlooredPair, double> value)
    {
        if (Values.Count == 0)
        {
            return null;
        }

        return IsEvent ? Values.Average(value) : Quantiles.Median([.. Values.Select(value)]);
    }
}
