using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Holds what the checks found against all promises, made or not: for runs and for histories alike.</summary>
public sealed class PromiseCheck
{
    private readonly HistoryCheck check;
    private readonly Promises promises;

    /// <param name="replicas">Null: they were not compared.</param>
    /// <param name="whyNotReadBack">Why the last reads of keys may be no final ones; null: they are.</param>
    public PromiseCheck(HistoryCheck check, Promises promises, ReplicaComparison? replicas, string? whyNotReadBack)
    {
        (this.check, this.promises) = (check, promises);
        IEnumerable<Promise> fitting =
            Enum.GetValues<Promise>().Where(promise => Promises.LevelOf(promise).HasValue == (Isolation is not null));
        Findings = [.. fitting.Select(promise =>
        {
            if (Promises.LevelOf(promise) is { } level)
            {
                return Level(level, Isolation!);
            }

            (bool? held, string found) = promise switch
            {
                Promise.Linearizable => Linearizable(),
                Promise.Converges => Converges(replicas),
                Promise.NoLostWrites when whyNotReadBack is not null => (null, whyNotReadBack),
                _ => Weaker(promise),
            };
            return new PromiseFinding(promise, promises.Has(promise), held, found)
            {
                BoundNs = promise == Promise.Staleness ? promises.MaxStalenessNanos : null,
                Example = held == false ? ExampleOf(promise)?.Explanation : null,
            };
        })];
        Broken = [.. Findings.Where(finding => finding is { IsPromised: true, Held: false })];
    }

    public IReadOnlyList<PromiseFinding> Findings { get; }

    /// <summary>Null where there are no transactions. With them only the isolation levels are judged.</summary>
    public IsolationFinding? Isolation => check.Isolation;

    /// <summary>The promises that were made and broken.</summary>
    public IReadOnlyList<PromiseFinding> Broken { get; }

    /// <summary>Something is wrong, whether that breaks a promise or not.</summary>
    public bool HasAnomalies => Findings.Any(finding => finding.Held == false);

    /// <summary>Which promise was made but not judged, and why; null: none.</summary>
    public string? Undecided =>
        Findings.FirstOrDefault(finding => finding is { IsPromised: true, Held: null }) is { } open
        ? $"{PromiseText.Of(open)} could not be judged: {open.Found}" : null;

    /// <summary>First those of broken promises, then the gravest.</summary>
    public IReadOnlyList<Counterexample> Counterexamples =>
    [
        .. Broken.Select(finding => finding.Promise)
            .Concat([Promise.NoLostWrites, Promise.Staleness, Promise.ReadYourWrites, Promise.MonotonicReads])
            .Append(Promise.Linearizable)
            .SelectMany(promise => promise == Promise.Linearizable ? check.Counterexamples
                : check.Examples.TryGetValue(promise, out Counterexample? one) ? [one] : [])
            .DistinctBy(one => one.Violation.Offending ?? one.Violation.Operations[0]),
    ];

    /// <summary>The one example that a summary shows.</summary>
    public string? Example => Isolation is not null ? Findings[^1].Example
        : (check.CorruptReads > 0 ? ExampleOf(Promise.Linearizable)?.Explanation : null)
        ?? (Broken is [var first, ..] ? first.Example : Counterexamples.FirstOrDefault()?.Violation.Explanation);

    public static string? WhyNotReadBack(ReadBackMetrics? read) => read switch
    {
        null => "the keys were not read back",
        { UnansweredKeys: > 0 and var keys } => $"{Units.Count(keys, "key")} could not be read back",
        _ => null,
    };

    /// <summary>The gravest kind of anomaly that there is, with its number.</summary>
    public string Anomalies() =>
        Isolation is not null
        ? $"{Findings.First(finding => finding.Held == false).Found}; {IsolationText.Strongest(Isolation)}"
        : check.Result.Counts.LostWrites > 0 ? Lost()
        : check.Result.Counts.StaleReads > 0 ? Stale()
        : Findings.First(finding => finding.Held == false).Found;

    /// <param name="store">What the sentence calls it.</param>
    public string WhyBroken(string store) => Broken[0].Promise == Promise.Linearizable
        ? "the history is not linearizable"
        : Isolation is not null ? $"{store} broke its promise of {PromiseText.Of(Broken[^1])}: {Anomalies()}"
        : $"{store} broke its promise of "
            + string.Join(" and of ", Broken.Select(one => $"{PromiseText.Of(one)} ({one.Found})"));

    /// <summary>Why the anomalies break no promise.</summary>
    public string WhyNotBroken(string store)
    {
        if (Isolation is not null)
        {
            return $"{store} promises " + (promises.Isolation is { } level ? IsolationText.Of(level) : "none");
        }

        string kept = string.Join(", ", Findings.Where(one => one is { IsPromised: true, Held: true }).Select(PromiseText.Of));
        return $"{store} does not promise "
            + (check.Verdict == VerdictKind.Invalid ? "linearizability" : "that replicas converge")
            + (kept.Length == 0 ? "" : $", and kept what it promises: {kept}");
    }

    /// <summary>What holds of a history without anomalies.</summary>
    public string WhyValid(string store)
    {
        PromiseFinding strongest = Isolation is null ? Findings[0] : Findings[^1];
        string things = Isolation is null ? "operations" : "transactions";
        return $"all {Units.Count(check.Result.Counts.Operations)} {things} are {PromiseText.Of(strongest)}"
            + (strongest.IsPromised ? "" : $", which {store} does not promise");
    }

    /// <summary>
    /// A level is promised with any stronger one. It names only the kinds that the levels before it have not, where
    /// there are such; its example is the gravest.
    /// </summary>
    private PromiseFinding Level(Isolation level, IsolationFinding found)
    {
        AnomalyEntry[] breaking = [.. found.Anomalies.Where(anomaly => anomaly.Breaks <= level)];
        IEnumerable<AnomalyEntry> mildest = breaking.Where(anomaly => anomaly.Breaks == breaking[^1].Breaks);
        (bool? held, string why) = breaking.Length > 0 ? (false, IsolationText.Counts(mildest))
            : found.Strongest >= level ? (true, "")
            : ((bool?)null, check.Missing ?? "the history has no invocations, so nothing is known of real time");
        return new PromiseFinding(Promises.Of(level), promises.Isolation >= level, held, why)
        {
            Example = breaking is [var gravest, ..] ? IsolationText.Example(gravest) : null,
        };
    }

    private (bool?, string) Linearizable() => check.Verdict switch
    {
        VerdictKind.Valid => (true, ""),
        VerdictKind.Invalid when check.CorruptReads > 0 =>
            (false, $"{Units.Count(check.CorruptReads, "read")} returned corrupt values"),
        VerdictKind.Invalid =>
            (false, "answers that no order explains on " + Units.Count(check.Result.Counts.InvalidKeys, "key")),
        _ => (null, check.Missing ?? "the checker reached its limit before it could decide"),
    };

    private static (bool?, string) Converges(ReplicaComparison? replicas) => replicas?.State switch
    {
        null => (null, "replicas were not compared"),
        ReplicaState.Equal => (true, ""),
        var state => (state == ReplicaState.Differ ? false : null, "replicas " + replicas.Describe()),
    };

    private (bool?, string) Weaker(Promise promise)
    {
        Breaches breaches = check.Result.Breaches;
        long count = breaches.Count(promise);
        bool hasTimes = check.Texts?.CountsEvents != true;
        return promise switch
        {
            Promise.NoLostWrites when count > 0 && !check.Truncated => (false, Lost()),
            Promise.ReadYourWrites when count > 0 => (false, $"{Units.Count(count, "read")} missed an own write"),
            Promise.MonotonicReads when count > 0 => (false, $"{Units.Count(count, "read")} went back in time"),
            Promise.Staleness when hasTimes && breaches.MaxAgeNanos > promises.MaxStalenessNanos => (false, Stale()),
            not Promise.NoLostWrites when breaches.ImpossibleKeys > 0 =>
                (false, "answers that nobody had written on " + Units.Count(breaches.ImpossibleKeys, "key")),
            _ when check.Missing is { } missing => (null, missing),
            _ when breaches.UntracedKeys > 0 =>
                (null, $"on {Units.Count(breaches.UntracedKeys, "key")}, a read does not tell which write it saw"),
            Promise.Staleness when count > 0 => !hasTimes ? (null, Stale() + "; the history has no times")
                : promises.Has(promise) ? (true, Stale()) : (null, Stale() + "; no bound was given"),
            _ => (true, ""),
        };
    }

    private string Lost() => (check.ToMetrics().IsLossExact ? "lost " : "lost at least ")
        + Units.Count(check.Result.Counts.LostWrites, "acknowledged write");

    private string Stale() => Units.Count(check.Result.Counts.StaleReads, "stale read")
        + (check.Texts?.CountsEvents == true ? "" : $", up to {Units.Nanos(check.Result.Breaches.MaxAgeNanos)} old");

    private Violation? ExampleOf(Promise promise)
    {
        Breaches breaches = check.Result.Breaches;
        Violation? wrong = check.WrongData.FirstOrDefault();
        Violation? smallest = check.Counterexamples.Select(one => one.Violation).MinBy(v => v.Operations.Count);
        return promise switch
        {
            Promise.Converges => null,
            Promise.Linearizable => check.CorruptReads > 0 ? wrong : smallest,
            Promise.Staleness when !(breaches.MaxAgeNanos > promises.MaxStalenessNanos) => wrong ?? smallest,
            _ => breaches.Example(promise) ?? wrong ?? smallest,
        };
    }
}
