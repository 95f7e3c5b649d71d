using Testbed.Judging;

namespace Testbed.Reports.Gate;

/// <summary>Lists the regressions that a gate ruled out, could not rule out, and did not look for.</summary>
internal sealed record GateCoverage(
    IReadOnlyList<string> RuledOut, IReadOnlyList<string> NotRuledOut, IReadOnlyList<string> NotMeasured)
{
    /// <summary>
    /// The largest upper bound on a regression factor that is printed. Larger bounds are uninformative.
    /// </summary>
    private const double MaxBound = 10;

    private const int ChecksPerLine = 3;

    public static GateCoverage From(GateResult gate)
    {
        if (gate.Verdict == GateVerdict.Void)
        {
            return new([], ["any regression, since the gate could not finish"], []);
        }

        if (gate.Verdict is GateVerdict.Regression or GateVerdict.Invalid)
        {
            return new([], ["other regressions, since the gate stops at its first finding"], []);
        }

        if (gate.Series.Model is not { } model)
        {
            return new([], [], gate.Unmeasured);
        }

        ILookup<bool, MetricGroup> isRuledOut =
            Groups(gate.Deciding, model).ToLookup(same => same.Outcomes.All(o => o.RulesOutRegression));
        CheckOutcome[] checks = [.. gate.Series.Checks.Where(check => check.State is not null)];
        IEnumerable<string> leaks = checks.Where(check => check.State == FailState.Kept).SelectMany(HiddenLeaks);
        return new(
            [.. Bounded(isRuledOut[true]), .. Passed(checks)],
            [.. Unbounded(isRuledOut[false]), .. checks.Where(check => !IsClean(check)).Select(Doubt), .. leaks],
            [.. Missing(gate.Series, model), .. gate.Unmeasured]);
    }

    /// <summary>Groups metrics by topic. A latency names its operations, unless it holds for all of them.</summary>
    private static IEnumerable<MetricGroup> Groups(IEnumerable<MetricOutcome> outcomes, PairedRuns model)
    {
        int kinds = model.Baseline.SelectMany(run => run.Total).DistinctBy(each => each.Operation).Count();
        return
            from outcome in outcomes
            let metric = model.MetricOf(outcome)
            let isApart = metric.Latency is not null && outcome.RulesOutRegression
            group outcome by (metric.Topic, Condition: ConditionOf(metric), isApart) into same
            let operations = OperationsOf(same.Select(model.MetricOf))
            let scope = operations.Length == 0 || operations.Length >= kinds ? "" : $" of {Units.List(operations)}"
            select new MetricGroup(same.Key.Topic + scope, same.Key.Condition, [.. same]);
    }

    private static string[] OperationsOf(IEnumerable<Metric> metrics) =>
    [
        .. OperationWords.Sorted(metrics.Select(metric => metric.Latency?.Operation).OfType<string>())
            .Select(OperationWords.Plural),
    ];

    private static string ConditionOf(Metric metric) => metric.IsDegraded ? " with a node down" : metric.Round.Words;

    private static IEnumerable<string> Bounded(IEnumerable<MetricGroup> groups) =>
        from each in groups
        group each.Topic by (each.Condition, Margin: each.Outcomes.Max(o => o.Margin)) into topics
        select $"{Units.Percent(topics.Key.Margin)} worse {Units.List(topics)}{topics.Key.Condition}";

    private static IEnumerable<string> Unbounded(IEnumerable<MetricGroup> groups) =>
        from each in groups
        let bound = each.Outcomes.Max(o => o.Worsening * Math.Exp(o.HalfWidth) ?? double.PositiveInfinity)
        select (bound < MaxBound ? $"up to {Units.Times(bound)} " : "") + $"worse {each.Topic}{each.Condition}";

    /// <summary>Lists the topics whose checks are all clean: events by name, and other checks with a size.</summary>
    private static IEnumerable<string> Passed(CheckOutcome[] checks)
    {
        ILookup<bool, CheckOutcome> isOfEvent = checks.GroupBy(check => check.Metric.Topic)
            .Where(topic => topic.All(IsClean))
            .SelectMany(topic => topic, (topic, check) => (topic.First().IsEvent, Check: check))
            .ToLookup(each => each.IsEvent, each => each.Check);
        IEnumerable<string> events = Topics(isOfEvent[true].Select(check => check.Metric.Name));
        IEnumerable<string> sizes = isOfEvent[false].Select(check => $"{check.Metric.Label} {check.Allowance}");
        return events.Chunk(ChecksPerLine).Concat(sizes.Chunk(ChecksPerLine)).Select(few => Units.List(few));
    }

    private static bool IsClean(CheckOutcome check) =>
        check.Samples is { State: FailState.Kept, IsTooNoisy: false, Beyond: 0 };

    private static IEnumerable<string> HiddenLeaks(CheckOutcome check)
    {
        if (check.HiddenLeak is { } size)
        {
            yield return $"a leak of up to {size}, which the heap's own growth could hide";
        }

        if (check.LeakByTime is { } sizeByTime)
        {
            yield return $"a leak of up to {sizeByTime} that grows with time, and not with the writes";
        }
    }

    private static string Doubt(CheckOutcome check)
    {
        if (check.IsEvent || check.State == FailState.Open)
        {
            return check.Sentence;
        }

        return check.Samples.IsTooNoisy ? $"{check.Metric.Label} (too noisy)"
            : $"{check.Label} (worse in {check.Samples.Beyond} of {Units.Count(check.Values.Count, "pair")})";
    }

    private static IEnumerable<string> Missing(GateSeries series, PairedRuns model)
    {
        string[] off =
            [.. MetricOptions.OfGate.Where(name => !double.IsFinite(series.Margins.GetValueOrDefault(name)))];
        List<CheckOutcome> missing = [.. series.Checks.Where(check => check.State is null)];
        if (!model.Soaks.Any() && missing.Exists(IsOfSoak))
        {
            yield return $"the soak round ({Words(missing.Where(IsOfSoak).Select(check => check.Metric.Name))})";
            missing.RemoveAll(IsOfSoak);
        }

        if (Lacks(MetricOptions.Degraded, metric => metric is { IsDegraded: true, Latency: not null }))
        {
            if (series.Checks.Where(IsOfKill).All(check => check.State is null))
            {
                yield return "the rounds with a node down";
                missing.RemoveAll(IsOfKill);
            }
            else
            {
                yield return "median latency with a node down";
            }
        }

        if (missing.Count > 0)
        {
            yield return Words(missing.Select(check => check.Metric.Name));
        }

        if (model.Candidate[0].Run.Manifest.SystemFacts.HidesCatchUp)
        {
            yield return "catching up after a node accepts connections (its ready probe shows no more)";
        }

        // In a closed loop, the main rounds are already at saturation.
        if (model.Candidate[0].Run.Manifest.Load.IsPaced && !series.Deciding.Select(model.MetricOf)
            .Any(metric => metric.Round.Load is { IsAtPeak: true, HasManyConnections: false }))
        {
            yield return "saturation";
        }

        if (Lacks(MetricOptions.Connections, metric => metric.Round.Load.HasManyConnections))
        {
            yield return "many connections";
        }

        foreach (IGrouping<string, Metric> rare in model.Metrics.Where(GateMetrics.IsOfRarerKind).GroupBy(m => m.Topic))
        {
            yield return $"{rare.Key} of {Units.List(OperationsOf(rare))} (too few operations; raise --rate)";
        }

        if (series.Unanswered.Any())
        {
            yield return Units.List(series.Unanswered.Select(metric => metric.Label)) + " (too many operations failed)";
        }

        IEnumerable<string> judged = series.Limits.Select(each => each.Limit);
        foreach (Threshold unjudged in series.Thresholds.ExceptBy(judged, each => each.Text))
        {
            yield return $"the limit \"{unjudged.Text}\", which no run could judge";
        }

        if (off.Length > 0)
        {
            yield return $"{Words(off)} (switched off)";
        }

        RunAnalysis longest = model.Soaks.FirstOrDefault()?.Candidate ?? model.Candidate[0];
        yield return $"anything beyond {Units.Seconds(longest.Run.Summary.MeasuredNs / 1e9)} of load and "
            + Units.Count(longest.Run.Summary.Check.AcknowledgedWrites, "write");

        bool Lacks(string option, Func<Metric, bool> isCovered) =>
            !off.Contains(option) && !series.Deciding.Select(model.MetricOf).Any(isCovered);

        bool IsOfSoak(CheckOutcome check) => check.Samples.Round == model.KindFor(CheckScope.Soak).Name;

        static bool IsOfKill(CheckOutcome check) => check.Metric.Check!.Scope == CheckScope.FollowerKill;
    }

    private static string Words(IEnumerable<string> names) => Units.List(Topics(names));

    /// <summary>Describes checks by topic if all of its checks are named, and by label otherwise.</summary>
    private static IEnumerable<string> Topics(IEnumerable<string> names)
    {
        string[] all = [.. names];
        IEnumerable<string> words =
            from topic in GateChecks.All.GroupBy(check => check.Topic)
            let isWhole = topic.All(check => all.Contains(check.Name))
            from check in topic
            where all.Contains(check.Name)
            select isWhole ? topic.Key : check.Label;
        return words.Union(all.Except(GateChecks.Names));
    }

    /// <summary>Metrics that the gate's summary lists under one label, such as median read and write latency.</summary>
    private sealed record MetricGroup(string Topic, string Condition, MetricOutcome[] Outcomes);
}
