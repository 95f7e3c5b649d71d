using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>What a run knows beyond its history that bears on its promises.</summary>
public sealed record PromiseScope
{
    /// <summary>The promises were named for this run or check, and are not merely the description's.</summary>
    public bool ArePromisesRequested { get; init; }

    /// <summary>The run started a single node, so the store has no replicas.</summary>
    public bool IsUnreplicated { get; init; }

    /// <summary>When the final read began; null: it did not.</summary>
    public long? FinalReadFromNanos { get; init; }

    /// <summary>Why a power failure could not tell which data were durable; null: there was no such doubt.</summary>
    public string? DurabilityDoubt { get; init; }
}

/// <summary>Holds what the checks found against all promises, made or not: for runs and for histories alike.</summary>
public sealed class PromiseCheck
{
    private const string NoRealTime = "the history has no invocations, so the real-time order is unknown";
    private const string NoHits = "no read was a hit";

    private static readonly Promise[] OfKeys = [.. Enum.GetValues<Promise>().Where(p => Promises.LevelOf(p) is null)];

    private static readonly Promise[] OfTransactions =
        [.. Enum.GetValues<Isolation>().Select(Promises.Of), Promise.NoLostWrites];

    private readonly HistoryCheck check;
    private readonly Promises promises;
    private readonly string? whyNotReadBack;

    /// <param name="replicas">Null: they were not compared.</param>
    /// <param name="whyNotReadBack">Why the last reads of some keys may be no final ones; null: all are.</param>
    public PromiseCheck(
        HistoryCheck check, Promises promises, ReplicaComparison? replicas, string? whyNotReadBack,
        PromiseScope? scope = null)
    {
        this.check = check;
        this.promises = promises;
        this.whyNotReadBack = whyNotReadBack;
        Replicas = replicas;
        Scope = scope ?? new PromiseScope();

        // Whether a store is a cache takes a check of its own, which is made only where that is promised.
        IEnumerable<Promise> checkable = Isolation is null ? OfKeys.Except([Promise.Cache]) : OfTransactions;
        Findings = [.. checkable.Union(promises.All).Select(Judge)];

        // What linearizability implies breaks with it, and is no news of its own.
        bool isImpliedNews = Isolation is not null || !promises.Has(Promise.Linearizable);
        Broken = [.. Findings.Where(finding =>
            finding is { IsPromised: true, Held: false } && (isImpliedNews || promises.Has(finding.Promise)))];
    }

    /// <summary>Every promise that this kind of history can show, and every other one that was made.</summary>
    public IReadOnlyList<PromiseFinding> Findings { get; }

    /// <summary>Null where there are no transactions.</summary>
    public IsolationFinding? Isolation => check.Isolation;

    /// <summary>The promises that were made and broken.</summary>
    public IReadOnlyList<PromiseFinding> Broken { get; }

    /// <summary>Something is wrong, whether that breaks a promise or not.</summary>
    public bool HasAnomalies => Findings.Any(finding => finding.Held == false);

    internal HistoryCheck Check => check;

    internal Promises Promises => promises;

    internal ReplicaComparison? Replicas { get; }

    internal PromiseScope Scope { get; }

    internal string CorruptReads => $"{Units.Count(check.CorruptReads, "read")} returned corrupt values";

    internal string WhyUndecided => check.Missing ?? "the checker reached its limit before it could decide";

    private bool LacksHits => check is { AllowsMisses: true, Result.Counts.Hits: 0 };

    /// <summary>The promise that a valid history keeps.</summary>
    private PromiseFinding Strongest => Findings.First(finding =>
        finding.Promise == (Isolation is null ? Promise.Linearizable : Promise.StrictSerializable));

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
    public string? Example
    {
        get
        {
            if (Isolation is not null)
            {
                return Strongest.Example;
            }

            if (check.CorruptReads > 0 && ExampleOf(Promise.Linearizable) is { } corrupt)
            {
                return corrupt.Explanation;
            }

            return Broken is [var first, ..] ? first.Example : Counterexamples.FirstOrDefault()?.Violation.Explanation;
        }
    }

    public static string? WhyNotReadBack(ReadBackMetrics? read) => read switch
    {
        null => "the keys were not read back",
        { UnansweredKeys: > 0 and var keys } => $"{Units.Count(keys, "key")} could not be read back",
        _ => null,
    };

    /// <summary>Null where the promise was not broken, or no wrong answer shows that.</summary>
    public Counterexample? CounterexampleOf(Promise promise)
    {
        if (!Findings.Any(finding => finding.Promise == promise && finding.Held == false))
        {
            return null;
        }

        string? explanation = ExampleOf(promise)?.Explanation;
        return check.Examples.Values.Concat(check.Counterexamples)
            .FirstOrDefault(each => each.Violation.Explanation == explanation);
    }

    /// <summary>The gravest kind of anomaly that there is, with its number.</summary>
    public string Anomalies()
    {
        CheckCounts counts = check.Result.Counts;
        string first = Findings.First(finding => finding.Held == false).Found;
        if (Isolation is not null)
        {
            string[] clauses = [counts.LostWrites > 0 ? Lost() : first, first, IsolationText.Strongest(Isolation)];
            return string.Join("; ", clauses.Distinct());
        }

        if (counts.LostWrites > 0)
        {
            return Lost();
        }

        return counts.StaleReads > 0 ? Stale() : first;
    }

    /// <param name="store">What the sentence calls the store.</param>
    public string WhyBroken(string store)
    {
        if (Broken[0].Promise == Promise.Linearizable)
        {
            return "the history is not linearizable";
        }

        if (Isolation is not null)
        {
            return $"{store} broke its promise of {PromiseText.Of(Broken[^1])}: {Anomalies()}";
        }

        IEnumerable<string> broken = Broken.Select(one => $"{PromiseText.Of(one)} ({one.Found})");
        return $"{store} broke its promise of {string.Join(" and of ", broken)}";
    }

    /// <summary>Why the anomalies break no promise.</summary>
    public string WhyNotBroken(string store)
    {
        if (Isolation is not null)
        {
            return $"{store} promises " + (promises.Isolation is { } level ? IsolationText.Of(level) : "none");
        }

        string kept = string.Join(
            ", ", Findings.Where(one => one.Held == true && promises.Has(one.Promise)).Select(PromiseText.Of));
        return $"{store} does not promise "
            + (check.Verdict == VerdictKind.Invalid ? "linearizability" : "that replicas converge")
            + (kept.Length == 0 ? "" : $", and kept its promises: {kept}");
    }

    /// <summary>What holds of a history without anomalies.</summary>
    public string WhyValid(string store)
    {
        if (check.AllowsMisses)
        {
            return $"all {Units.Count(check.Result.Counts.Hits)} hits returned the current value";
        }

        PromiseFinding strongest = Strongest;
        string things = Isolation is null ? "operations" : "transactions";
        return $"all {Units.Count(check.Result.Counts.Operations)} {things} are {PromiseText.Of(strongest)}"
            + (strongest.IsPromised ? "" : $", which {store} does not promise");
    }

    private PromiseFinding Judge(Promise promise)
    {
        if (WhyOutOfScope(promise) is { } why)
        {
            return new PromiseFinding(promise, IsPromised: false, Held: null, why) { IsOutOfScope = true };
        }

        if (Promises.LevelOf(promise) is { } level)
        {
            return Level(level, Isolation!);
        }

        (bool? held, string found) = promise switch
        {
            Promise.Linearizable when check.Verdict == VerdictKind.Invalid => Linearizable(),
            Promise.Linearizable or Promise.NoLostWrites when check.AllowsMisses => (null, "a cache may miss"),
            Promise.Linearizable => Linearizable(),
            Promise.Cache => Cache(),
            Promise.Converges => Converges(),
            Promise.NoLostWrites => NoLostWrites(),
            _ => Weaker(promise),
        };
        return new PromiseFinding(promise, IsPromised(promise), held, found)
        {
            BoundNs = promise == Promise.Staleness ? promises.MaxStalenessNanos : null,
            Example = held == false ? ExampleOf(promise)?.Explanation : null,
        };
    }

    /// <summary>Why a promise that was made says nothing about this run; null: it applies.</summary>
    private string? WhyOutOfScope(Promise promise)
    {
        if (!promises.Has(promise))
        {
            return null;
        }

        if (promise == Promise.Converges)
        {
            return Scope is { IsUnreplicated: true, ArePromisesRequested: false } ? "there is only one node" : null;
        }

        if (Isolation is null)
        {
            return OfKeys.Contains(promise) ? null : "the workload has no transactions";
        }

        return OfTransactions.Contains(promise) ? null : "the workload has only transactions";
    }

    /// <summary>Named, or implied by a stronger promise.</summary>
    private bool IsPromised(Promise promise)
    {
        if (promises.Has(promise))
        {
            return true;
        }

        bool isStrict = promises.Has(Promise.Linearizable)
            || (Isolation is not null && promises.Has(Promise.StrictSerializable));
        return isStrict && promise != Promise.Converges;
    }

    /// <summary>
    /// A level is promised with any stronger one. It names only the kinds that the levels before it have not, where
    /// there are such; its example is the gravest.
    /// </summary>
    private PromiseFinding Level(Isolation level, IsolationFinding found)
    {
        AnomalyEntry[] breaking = [.. found.Anomalies.Where(anomaly => anomaly.Breaks <= level)];
        IEnumerable<AnomalyEntry> mildest = breaking.Where(anomaly => anomaly.Breaks == breaking[^1].Breaks);
        PromiseFinding held = new(Promises.Of(level), promises.Isolation >= level, Held: true, "");
        if (breaking is [var gravest, ..])
        {
            string example = IsolationText.Example(gravest);
            return held with { Held = false, Found = IsolationText.Counts(mildest), Example = example };
        }

        return found.Strongest >= level ? held : held with { Held = null, Found = check.Missing ?? NoRealTime };
    }

    private (bool?, string) Linearizable() => check.Verdict switch
    {
        VerdictKind.Valid => (true, ""),
        VerdictKind.Invalid when check.CorruptReads > 0 => (false, CorruptReads),
        VerdictKind.Invalid =>
            (false, "no valid order of operations on " + Units.Count(check.Result.Counts.InvalidKeys, "key")),
        _ => (null, WhyUndecided),
    };

    /// <summary>The check has left the misses out, so what it found is about hits.</summary>
    private (bool?, string) Cache()
    {
        if (promises.Has(Promise.Staleness) && check.CorruptReads == 0)
        {
            return Weaker(Promise.Staleness);
        }

        if (check.Result.Counts.StaleReads > 0)
        {
            return (false, Stale());
        }

        return check.Verdict == VerdictKind.Valid && LacksHits ? (null, NoHits) : Linearizable();
    }

    private (bool?, string) Converges() => Replicas switch
    {
        null => (null, "replicas were not compared"),
        { State: ReplicaState.Differ } => (false, "replicas " + Replicas.Describe()),
        { State: ReplicaState.Equal, IsComplete: true } => (true, ""),
        _ => (null, "replicas " + Replicas.Describe()),
    };

    /// <summary>A key that cannot be read back does not excuse the losses of keys that can.</summary>
    private (bool?, string) NoLostWrites()
    {
        if (!check.HasRealTime)
        {
            return (null, NoRealTime);
        }

        CheckCounts counts = check.Result.Counts;
        long lost = Isolation is null ? check.Result.Breaches.Count(Promise.NoLostWrites) : counts.LostWrites;
        bool isFinal = whyNotReadBack is null || counts.LastLossSeenNanos >= Scope.FinalReadFromNanos;
        if (lost > 0 && isFinal && !check.Truncated)
        {
            return (false, Lost());
        }

        if (check.CorruptReads > 0)
        {
            return (null, "a corrupt value cannot be traced to a write");
        }

        string? whyNotJudged = Scope.DurabilityDoubt ?? whyNotReadBack;
        return whyNotJudged is null ? Weaker(Promise.NoLostWrites) : (null, whyNotJudged);
    }

    private (bool?, string) Weaker(Promise promise)
    {
        Breaches breaches = check.Result.Breaches;
        long count = breaches.Count(promise);
        bool hasTimes = check.Texts?.CountsEvents != true;
        return promise switch
        {
            Promise.ReadYourWrites when count > 0 => (false, $"{Units.Count(count, "read")} missed the client's own write"),
            Promise.MonotonicReads when count > 0 => (false, $"{Units.Count(count, "read")} went back in time"),
            Promise.Staleness when hasTimes && breaches.MaxAgeNanos > promises.MaxStalenessNanos => (false, Stale()),
            Promise.Staleness when count > 0 && !promises.Has(promise) && IsPromised(promise) => (false, Stale()),
            not Promise.NoLostWrites when breaches.ImpossibleKeys > 0 =>
                (false, "reads of unwritten values on " + Units.Count(breaches.ImpossibleKeys, "key")),
            _ when check.Missing is { } missing => (null, missing),
            _ when LacksHits => (null, NoHits),
            _ when breaches.UntracedKeys > 0 =>
                (null, $"on {Units.Count(breaches.UntracedKeys, "key")}, a read cannot be traced to a single write"),
            Promise.Staleness when count > 0 && !hasTimes => (null, Stale() + "; the history has no timestamps"),
            Promise.Staleness when count > 0 && !promises.Has(promise) => (null, Stale() + "; no bound was given"),
            Promise.Staleness when count > 0 => (true, Stale()),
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
            Promise.Cache => ExampleOf(Promise.Staleness),
            Promise.Linearizable => check.CorruptReads > 0 ? wrong : smallest,
            Promise.Staleness when breaches.MaxAgeNanos <= promises.MaxStalenessNanos => wrong ?? smallest,
            _ => breaches.Example(promise) ?? wrong ?? smallest,
        };
    }
}
