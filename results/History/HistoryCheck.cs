using System.Diagnostics;
using Testbed.Checker;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// Checks a history and holds the result. Linearizability is compositional, so the history is split by key and the keys
/// are checked in parallel. A history too large for memory is checked one partition at a time. Transaction histories go
/// to the isolation checker instead.
/// </summary>
/// <param name="CorruptReads">The number of reads that returned corrupt data. Any such read makes the history
/// invalid.</param>
/// <param name="Truncated">True if the history file was truncated.</param>
public sealed record HistoryCheck(CheckResult Result, double Seconds, long CorruptReads, bool Truncated)
{
    /// <summary>The display text of the history's values.</summary>
    public HistoryTexts? Texts { get; init; }

    /// <summary>The first few counterexamples, with the surrounding operations on their keys.</summary>
    public IReadOnlyList<Counterexample> Counterexamples { get; init; } = [];

    /// <summary>A counterexample for each violated consistency guarantee that is weaker than linearizability.</summary>
    public IReadOnlyDictionary<Promise, Counterexample> Examples { get; init; } =
        new Dictionary<Promise, Counterexample>();

    public IReadOnlyList<StalenessRow> Staleness { get; init; } = [];

    /// <summary>The windows in which stale reads and lost writes occurred.</summary>
    public IReadOnlyList<AnomalyRow> Anomalies { get; init; } = [];

    /// <inheritdoc cref="StalenessMeter.Losses"/>
    public IReadOnlyDictionary<LossPeriod, long> Losses { get; init; } = new Dictionary<LossPeriod, long>();

    /// <summary>
    /// For each node, the first read that returned a corrupt value or a value never written to that key.
    /// </summary>
    public IReadOnlyList<Violation> WrongData { get; init; } = [];

    /// <summary>
    /// The result of the isolation check, or null if the history has no transactions. No isolation level is reported if
    /// part of the history was not checked.
    /// </summary>
    public IsolationFinding? Isolation
    {
        get => field is not null && Missing is not null ? field with { Strongest = null } : field;
        init;
    }

    /// <summary>The result for scans, or null if there were none. <see cref="Verdict"/> does not cover them.</summary>
    public ScanCheck? Scans { get; init; }

    /// <summary>True if any response, including that of a scan, is not linearizable.</summary>
    public bool HasViolations => Verdict == VerdictKind.Invalid || Scans is { IsViolated: true };

    /// <summary>False if the transactions have no invoke events, so that their real-time order is unknown.</summary>
    public bool HasRealTime { get; init; } = true;

    /// <summary>
    /// True if the history was checked with cache semantics, under which a miss is never a violation.
    /// </summary>
    public bool AllowsMisses { get; init; }

    /// <summary>The number of keys of a data set on which another writer's value could hide a lost write.</summary>
    public long ContestedKeys { get; init; }

    public string? Form { get; init; }

    /// <summary>The number of nemesis events, which were skipped.</summary>
    public long PassedOver { get; init; }

    /// <summary>Describes the part of the history that was not checked. Null if all of it was checked.</summary>
    public string? Missing { get; init; }

    /// <summary>
    /// The verdict: valid, invalid or unknown. Corrupt reads make it invalid. It is never valid if part of the history
    /// was not checked.
    /// </summary>
    public VerdictKind Verdict => CorruptReads > 0 ? VerdictKind.Invalid : Result.Verdict switch
    {
        Checker.Verdict.Valid when Missing is not null => VerdictKind.Unknown,
        Checker.Verdict.Valid => VerdictKind.Valid,
        Checker.Verdict.Invalid => VerdictKind.Invalid,
        _ => VerdictKind.Unknown,
    };

    public static HistoryCheck Run(History history, long corruptReads = 0, CancellationToken cancel = default)
    {
        var options = new CheckOptions
        {
            Texts = history.Texts, InitialValues = history.InitialValues, InitialForAll = history.InitialForAll,
            AllowsMisses = history.AllowsMisses, Cancel = cancel,
        };
        try
        {
            var check = history.Transactions is { } transactions
                ? IsolationCheck.Run(transactions, history.Texts, corruptReads, cancel)
                : Run(history.Operations, corruptReads, options, history.Phases, history.Limits, history.DataSet);
            return check.WithScans(history, options) with
            {
                Truncated = history.Truncated,
                Form = history.Form,
                PassedOver = history.PassedOver,
                Missing = check.Result.Counts.Operations == 0
                    ? "the history has no operations" + (history.Truncated ? " and is truncated" : "")
                    : history.Truncated ? "the history is truncated; only the readable part was checked"
                    : check.Missing,
            };
        }
        catch (Exception e) when (e is OutOfMemoryException or AggregateException
            {
                InnerException: OutOfMemoryException,
            })
        {
            var count = history.Operations.LongCount();
            throw new ResultsException(
                OperationList.DoesNotFit("The history", count, share: 1, history.Transactions), e);
        }
    }

    public static HistoryCheck Run(
        IEnumerable<HistoryOperation> operations, long corruptReads = 0, CheckOptions? options = null,
        IReadOnlyList<PhaseSpan>? phases = null, HistoryLimits? limits = null, SharedRecords? dataSet = null)
    {
        var clock = Stopwatch.StartNew();
        options ??= CheckOptions.Default;
        limits ??= HistoryLimits.Default;
        var checks = new KeyChecks(options, phases ?? [], dataSet);
        Func<long, IEnumerable<HistoryOperation>> ofKey;
        switch (operations)
        {
            case IReadOnlyList<HistoryOperation> list:
                ofKey = checks.CheckAtOnce(list).Of;
                break;
            case OperationStore { InMemory: { } list }:
                ofKey = checks.CheckAtOnce(list).Of;
                break;
            case OperationStore store:
                checks.CheckInParts(store, limits);
                ofKey = key => checks.OperationsOf(store, key);
                break;
            default:
                using (var copy = new OperationStore(limits))
                {
                    foreach (var operation in operations)
                    {
                        copy.Add(operation);
                    }

                    return Run(copy, corruptReads, options, phases, limits, dataSet);
                }
        }

        var breaches = checks.Breaches;
        var result = LinearizabilityChecker.Combine(operations, checks.Tallies, options) with { Breaches = breaches };
        result = result with { Counts = checks.WithoutInferred(result.Counts) };
        var corrupt = checks.FirstCorruptReads.Select(read => Violation.OfCorrupt(read, options.Texts));
        var wrongData = corrupt.Concat(result.Violations.Where(violation => violation.IsWrongData));
        return new HistoryCheck(result, clock.Elapsed.TotalSeconds, Math.Max(corruptReads, checks.CorruptReads), false)
        {
            Texts = options.Texts,
            AllowsMisses = options.AllowsMisses,
            Counterexamples = Counterexample.From(ofKey, result.Violations, options.Texts),
            Examples = Enum.GetValues<Promise>().Where(promise => breaches.Count(promise) > 0).ToDictionary(
                promise => promise, promise => Counterexample.Around(breaches.Example(promise)!, ofKey, options.Texts)),
            Staleness = checks.Staleness.Rows(),
            Anomalies = checks.Staleness.Windows(),
            Losses = checks.Staleness.Losses,
            WrongData = [.. wrongData.DistinctBy(violation => violation.Offending?.Node)],
            Missing = checks.Missing,
            ContestedKeys = options.AllowsMisses ? 0 : checks.ContestedKeys,
        };
    }

    /// <summary>
    /// Returns the history of the violating keys up to a time. Writes still in flight at that time get an unknown
    /// outcome.
    /// </summary>
    public History Before(History history, long nanos)
    {
        var keys = Result.Violations.Select(violation => violation.Key).ToHashSet();
        var before = history.Operations.Where(o => keys.Contains(o.Key) && IsKept(o)).Select(Cut);
        if (history.Scans is { } scans)
        {
            // With a clock error, a scan may have seen a write that seems to begin after the cut. So all writes stay.
            var log = scans.Log.Where(each => IsKept(each.Operation) || IsWrite(each.Operation))
                .Select(each => each with { Operation = Cut(each.Operation) });
            history = history with { Scans = scans with { Log = log } };
        }

        return history with { Operations = before, Transactions = history.Transactions?.Before(nanos) };

        static bool IsWrite(HistoryOperation o) => o.Kind is not (HistoryKind.Read or HistoryKind.Scan);
        bool IsKept(HistoryOperation o) => o.InvokeNanos < nanos && (o.CompleteNanos < nanos || IsWrite(o));
        HistoryOperation Cut(HistoryOperation o) => o.CompleteNanos < nanos ? o : o with { Outcome = Outcome.Unknown };
    }

    public CheckMetrics ToMetrics() => new(
        Verdict.Word(), Result.Counts.Operations, Result.Counts.Keys, Result.Counts.AcknowledgedWrites,
        Result.Counts.LostWrites, Result.Counts.StaleReads, CorruptReads, Result.Counts.IndefiniteWrites,
        Result.Counts.IndefiniteSeen, Math.Round(Seconds, 3),
        Result.Violations is [var first, ..] ? first.Explanation : null)
    {
        SuspectWrites = Result.Counts.SuspectWrites,
        UnreadWrites = Result.Counts.UnreadWrites,
        RewrittenKeys = Result.Counts.RewrittenKeys,
        ContestedKeys = ContestedKeys,
        Scans = Scans?.Counts,
        Hits = AllowsMisses ? Result.Counts.Hits : null,
    };

    public VerdictFile ToFile() => new()
    {
        Result = Verdict.Word(),
        Counts = ToMetrics(),
        InvalidKeys = Result.Counts.InvalidKeys,
        UnknownKeys = Result.Counts.UnknownKeys,
        ViolationCount = Result.Counts.Violations,
        Missing = Missing,
        Staleness = Staleness,
        Isolation = Isolation,
        Violations = [.. Result.Violations.Select(v => ViolationEntry.From(v, Texts))],
        ScanViolations = Scans?.Counterexamples.Select(each => ViolationEntry.From(each.Violation, Texts)).ToList(),
    };

    private HistoryCheck WithScans(History history, CheckOptions options)
    {
        var clock = Stopwatch.StartNew();
        if (history.Scans is null || new ScanChecker(history, history.Scans, options, Result).Run() is not { } scans)
        {
            return this;
        }

        return this with
        {
            Scans = scans,
            Seconds = Seconds + clock.Elapsed.TotalSeconds,
            CorruptReads = Math.Max(CorruptReads, scans.CorruptScans),
        };
    }
}
