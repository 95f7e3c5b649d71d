using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>
/// Facts about a run that are not in its history but affect how the store's guarantees are evaluated.
/// </summary>
public sealed record PromiseScope
{
    /// <summary>
    /// True if the user specified the guarantees to check; false if they come from the store description.
    /// </summary>
    public bool ArePromisesRequested { get; init; }

    /// <summary>True if the run has a single node, so there are no replicas to compare.</summary>
    public bool IsUnreplicated { get; init; }

    /// <summary>The start time of the final read, or null if there was none.</summary>
    public long? FinalReadFromNanos { get; init; }

    /// <summary>
    /// The reason why a simulated power failure could not determine which data was durable, or null if there was no
    /// such problem.
    /// </summary>
    public string? DurabilityDoubt { get; init; }

    /// <summary>The settings for which the store promises less than it could, or null if there are none.</summary>
    public string? WeakSettings { get; init; }
}

/// <summary>
/// Evaluates the checker's results against every supported guarantee (<c>Promise</c>), whether or not the store
/// declares it. Used for both runs and standalone histories.
/// </summary>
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

    /// <param name="replicas">The replica comparison, or null if replicas were not compared.</param>
    /// <param name="whyNotReadBack">The reason why some keys lack a final read, or null if every key has one.</param>
    public PromiseCheck(
        HistoryCheck check, Promises promises, ReplicaComparison? replicas, string? whyNotReadBack,
        PromiseScope? scope = null)
    {
        this.check = check;
        this.promises = promises;
        this.whyNotReadBack = whyNotReadBack;
        Replicas = replicas;
        Scope = scope ?? new PromiseScope();

        // The cache guarantee needs a separate check, which runs only if the store declares that guarantee.
        IEnumerable<Promise> checkable = Isolation is null ? OfKeys.Except([Promise.Cache]) : OfTransactions;
        checkable = checkable.Union(promises.All);

        // Few workloads have scans, so the others mention that guarantee only if the user asked for it.
        if (check.Scans is null && !(Scope.ArePromisesRequested && promises.Has(Promise.LinearizableScans)))
        {
            checkable = checkable.Except([Promise.LinearizableScans]);
        }

        Findings = [.. checkable.Select(Judge)];

        // If the store guarantees linearizability, do not separately report the weaker guarantees that it implies.
        bool isImpliedNews = Isolation is not null || !promises.Has(Promise.Linearizable);
        Broken = [.. Findings.Where(finding =>
            finding is { IsPromised: true, Held: false } && (isImpliedNews || promises.Has(finding.Promise)))];
    }

    /// <summary>
    /// The result for each guarantee that the store declares or that can be checked on this type of history.
    /// </summary>
    public IReadOnlyList<PromiseFinding> Findings { get; }

    /// <summary>The result of the isolation check, or null if there are no transactions.</summary>
    public IsolationFinding? Isolation => check.Isolation;

    /// <summary>The declared guarantees that the store violated.</summary>
    public IReadOnlyList<PromiseFinding> Broken { get; }

    /// <summary>True if any anomaly was found, even one that the store's guarantees permit.</summary>
    public bool HasAnomalies => Findings.Any(finding => finding.Held == false);

    /// <summary>The result for scans as a clause, or null if the history has none.</summary>
    public string? Scans => ScanPromise.Clause(Findings, check.Scans?.Counts);

    internal HistoryCheck Check => check;

    internal Promises Promises => promises;

    internal ReplicaComparison? Replicas { get; }

    internal PromiseScope Scope { get; }

    internal string CorruptReads => $"{Units.Count(check.CorruptReads, "read")} returned corrupt values";

    internal string WhyUndecided => check.Missing ?? "the checker reached its limit before it could decide";

    private bool LacksHits => check is { AllowsMisses: true, Result.Counts.Hits: 0 };

    /// <summary>The result for linearizability, or for strict serializability if there are transactions.</summary>
    private PromiseFinding Strongest => Findings.First(finding =>
        finding.Promise == (Isolation is null ? Promise.Linearizable : Promise.StrictSerializable));

    /// <summary>
    /// The counterexamples, starting with violations of declared guarantees. The rest follow in order of severity.
    /// </summary>
    public IReadOnlyList<Counterexample> Counterexamples =>
    [
        .. Broken.Select(finding => finding.Promise)
            .Concat([Promise.NoLostWrites, Promise.Staleness, Promise.ReadYourWrites, Promise.MonotonicReads])
            .Concat([Promise.Linearizable, Promise.LinearizableScans])
            .SelectMany(CounterexamplesOf)
            .DistinctBy(one => one.Violation.Offending ?? one.Violation.Operations[0]),
    ];

    /// <summary>The counterexample to show in the run summary, or null if there is none.</summary>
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

    /// <summary>
    /// Returns a counterexample for the guarantee, or null if it was not violated or no response demonstrates the
    /// violation.
    /// </summary>
    public Counterexample? CounterexampleOf(Promise promise)
    {
        if (!Findings.Any(finding => finding.Promise == promise && finding.Held == false))
        {
            return null;
        }

        string? explanation = ExampleOf(promise)?.Explanation;
        return check.Examples.Values.Concat(check.Counterexamples).Concat(CounterexamplesOf(Promise.LinearizableScans))
            .FirstOrDefault(each => each.Violation.Explanation == explanation);
    }

    /// <summary>Describes the most severe kind of anomaly found and how often it occurred.</summary>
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

    /// <param name="store">The store's display name.</param>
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

    /// <summary>Explains why the anomalies do not violate any of the store's declared guarantees.</summary>
    public string WhyNotBroken(string store)
    {
        if (Isolation is not null)
        {
            return $"{store} promises " + (promises.Isolation is { } level ? IsolationText.Of(level) : "none");
        }

        string subject = Scope.WeakSettings is { } settings ? $"as it is configured ({settings}), {store}" : store;
        if (check.Result.Counts.LostWrites > 0 && !check.AllowsMisses)
        {
            return $"{subject} does not promise to keep every write";
        }

        string kept = string.Join(
            ", ", Findings.Where(one => one.Held == true && promises.Has(one.Promise)).Select(PromiseText.Of));
        string promise = check.Verdict == VerdictKind.Invalid ? "linearizability" : "that replicas converge";
        if (Findings.First(finding => finding.Held == false).Promise == Promise.LinearizableScans)
        {
            promise = PromiseText.Of(Promise.LinearizableScans);
        }

        return $"{subject} does not promise {promise}"
            + (kept.Length == 0 ? "" : $", and kept its promises: {kept}");
    }

    /// <summary>Describes the guarantee that a history without anomalies satisfies.</summary>
    public string WhyValid(string store, bool hasScans)
    {
        if (check.AllowsMisses)
        {
            return $"all {Units.Count(check.Result.Counts.Hits)} hits returned the current value";
        }

        PromiseFinding strongest = Strongest;
        string operations = hasScans ? "reads and writes" : "operations";
        string things = Isolation is null ? operations : "transactions";
        if (check.ContestedKeys > 0)
        {
            return $"no anomaly was found in {Units.Count(check.Result.Counts.Operations)} {things}";
        }

        return $"all {Units.Count(check.Result.Counts.Operations)} {things} are {PromiseText.Of(strongest)}"
            + (strongest.IsPromised ? "" : $", which is more than {store} promises");
    }

    private IReadOnlyList<Counterexample> CounterexamplesOf(Promise promise) => promise switch
    {
        Promise.Linearizable => check.Counterexamples,
        Promise.LinearizableScans => check.Scans?.Counterexamples ?? [],
        _ => check.Examples.TryGetValue(promise, out Counterexample? one) ? [one] : [],
    };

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

        long? bound = promise == Promise.Staleness ? promises.MaxStalenessNanos : null;
        (bool? held, string found) = promise switch
        {
            Promise.Linearizable when check.Verdict == VerdictKind.Invalid => Linearizable(),
            Promise.Linearizable or Promise.NoLostWrites when check.AllowsMisses => (null, "a cache may miss"),
            Promise.Linearizable => Linearizable(),
            Promise.Cache => Cache(),
            Promise.LinearizableScans => ScanPromise.Judge(check, check.Scans!),
            Promise.Converges => Converges(),
            Promise.NoLostWrites => NoLostWrites(),
            _ => Weaker(promise),
        };
        if (held == true && promise != Promise.Converges && check.ContestedKeys > 0)
        {
            return new PromiseFinding(promise, IsPromised(promise), Held: null, LossText.Contested(check.ContestedKeys))
            {
                BoundNs = bound,
            };
        }

        return new PromiseFinding(promise, IsPromised(promise), held, found)
        {
            BoundNs = bound,
            Example = held == false ? ExampleOf(promise)?.Explanation : null,
        };
    }

    /// <summary>Explains why a declared guarantee does not apply to this run. Returns null if it applies.</summary>
    private string? WhyOutOfScope(Promise promise)
    {
        if (!promises.Has(promise))
        {
            return null;
        }

        if (promise == Promise.Converges)
        {
            return Scope is { IsUnreplicated: true, ArePromisesRequested: false } ? "the run knows only one node" : null;
        }

        if (promise == Promise.LinearizableScans && check.Scans is null)
        {
            return "the run had no scans";
        }

        if (Isolation is null)
        {
            return OfKeys.Contains(promise) ? null : "the workload has no transactions";
        }

        return OfTransactions.Contains(promise) ? null : "the workload has only transactions";
    }

    /// <summary>Returns true if the store declares the guarantee, or a stronger one that implies it.</summary>
    private bool IsPromised(Promise promise)
    {
        if (promises.Has(promise))
        {
            return true;
        }

        bool isStrict = promises.Has(Promise.Linearizable)
            || (Isolation is not null && promises.Has(Promise.StrictSerializable));
        return isStrict && promise is not (Promise.Converges or Promise.LinearizableScans);
    }

    /// <summary>
    /// Evaluates an isolation level. Declaring a level implies all weaker levels. If the level was violated, the result
    /// lists only the least severe class of violating anomalies, since the others are listed under weaker levels. The
    /// most severe anomaly is used as the example.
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

    /// <summary>Evaluates the cache guarantee. The checker ignored misses, so its results cover only hits.</summary>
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
        { State: ReplicaState.NotCompared } => (null, "the replicas were not compared, because " + Replicas.WhyNot),
        _ => (null, "replicas " + Replicas.Describe()),
    };

    /// <summary>
    /// Evaluates the <c>no-lost-writes</c> guarantee. Lost writes on readable keys are reported even if other keys
    /// could not be read back.
    /// </summary>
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
            Promise.LinearizableScans => CounterexamplesOf(promise) is [var first, ..] ? first.Violation : null,
            Promise.Cache => ExampleOf(Promise.Staleness),
            Promise.Linearizable => check.CorruptReads > 0 ? wrong : smallest,
            Promise.Staleness when breaches.MaxAgeNanos <= promises.MaxStalenessNanos => wrong ?? smallest,
            _ => breaches.Example(promise) ?? wrong ?? smallest,
        };
    }
}
