using System.Globalization;
using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>Creates violations with human-readable explanations.</summary>
internal sealed class Explain(HistoryTexts? texts)
{
    /// <summary>
    /// Returns the value that an operation observed: the result of a read, or the expected value of a compare-and-set.
    /// </summary>
    public static ulong ValueSeenBy(in HistoryOperation operation) =>
        operation.Kind == HistoryKind.Cas ? operation.Expected : operation.Value;

    public Violation Phantom(in HistoryOperation read) => Make(
        ViolationKind.Phantom, read, [read], null, null,
        $"{Sentence(read)} No client ever wrote that value.");

    public Violation WrongKey(in HistoryOperation read, in HistoryOperation write) => Make(
        ViolationKind.WrongKey, read, [read], null, null,
        $"{Sentence(read)} That value was written to key {Key(write.Key)}, "
        + $"by process {Process(write.Process)}.");

    public Violation FutureRead(in HistoryOperation read, in HistoryOperation write) => Make(
        ViolationKind.FutureRead, read, [read, write], null, null,
        $"{Sentence(read)} The write of that value began only afterwards: {Clause(write)}.");

    public Violation FailedWriteVisible(
        in HistoryOperation read, in HistoryOperation failed,
        IReadOnlyList<HistoryOperation> witness) => Make(
        ViolationKind.FailedWriteVisible, read, [read, failed, .. witness], null, null,
        $"{Sentence(read)} The only operation that could have produced this result was reported as failed: "
        + $"{Clause(failed)}.");

    public Violation Overwritten(
        ViolationKind kind, in HistoryOperation read, in HistoryOperation? olderWrite,
        in HistoryOperation newerDone, in HistoryOperation? newerWrite,
        IReadOnlyList<HistoryOperation> witness, long staleNanos, long versions, string fate)
    {
        var older = olderWrite is { } write ? $" (written earlier: {Clause(write)})" : " (the initial value)";
        var newer = newerWrite is { } overwrite && overwrite != newerDone
            ? $"{Clause(newerDone)}, the value of {Clause(overwrite)}"
            : Clause(newerDone);
        var seen = read.Kind == HistoryKind.Cas ? "The value it replaced" : "That result";
        return Make(kind, read, witness, staleNanos, versions,
            $"{Sentence(read)} {seen}{older} had been overwritten {Span(staleNanos)} before the {Noun(read)} "
            + $"began, and is {Count(versions, "version")} old: {newer} had already ended. "
            + $"The newer value {fate}.", newerDone.InvokeNanos);
    }

    public Violation MissingDelete(
        ViolationKind kind, in HistoryOperation read, in HistoryOperation? present,
        IReadOnlyList<HistoryOperation> witness, long? staleNanos, int deletes)
    {
        var why = present is { } seen
            ? $"the key held a value: {Clause(seen)}" : "the key had an initial value";
        var other = deletes == 0
            ? "there is no delete of this key"
            : $"no delete of this key ({Number(deletes)} in total) could have occurred in between";
        return Make(kind, read, witness, staleNanos, null,
            $"{Sentence(read)} Before that {why}; {other}.",
            present?.InvokeNanos);
    }

    public Violation DeleteUndone(
        ViolationKind kind, in HistoryOperation delete, in HistoryOperation before, in HistoryOperation after,
        IReadOnlyList<HistoryOperation> witness, long staleNanos) => Make(
        kind, after, witness, staleNanos, 1,
        $"{Sentence(after)} But before it began, the key had been "
        + $"deleted: {Clause(delete)}; and the value"
        + (before.Value == ValueSeenBy(after) ? "" : ", or an earlier one in its compare-and-set chain,")
        + $" was there before the delete began: {Clause(before)}. The delete "
        + $"ended {Span(staleNanos)} before the {Noun(after)} began"
        + (kind == ViolationKind.ResurrectedValue ? ", and its effect had been seen." : "."));

    public Violation DeadExpectation(
        in HistoryOperation cas, IReadOnlyList<HistoryOperation> witness) => Make(
        ViolationKind.Phantom, cas, witness, null, null,
        $"{Sentence(cas)} No client ever wrote the value it replaced.");

    public Violation FailedExpectation(
        in HistoryOperation cas, in HistoryOperation failed, IReadOnlyList<HistoryOperation> witness) => Make(
        ViolationKind.FailedWriteVisible, cas, [.. witness, failed], null, null,
        $"{Sentence(cas)} The value it replaced came from an operation that was "
        + "reported as failed: "
        + $"{Clause(failed)}.");

    public Violation LostUpdate(
        in HistoryOperation first, in HistoryOperation second,
        IReadOnlyList<HistoryOperation> witness) => Make(
        ViolationKind.LostUpdate, second, witness, null, null,
        $"{Sentence(second)} But the same value had been replaced by "
        + $"another operation: {Clause(first)}. A value can be replaced only "
        + "once, so only one of the two can have succeeded.");

    public Violation Circular(IReadOnlyList<HistoryOperation> circle) => Make(
        ViolationKind.FutureRead, circle[0], circle, null, null,
        $"{Sentence(circle[0])} The value it replaced derives from the value it wrote: the "
        + "compare-and-sets form a cycle.");

    public Violation ChainBroken(
        ViolationKind kind, in HistoryOperation early, in HistoryOperation late,
        IReadOnlyList<HistoryOperation> witness) => Make(
        kind, kind == ViolationKind.FutureRead ? early : late, witness,
        kind == ViolationKind.FutureRead ? null : late.InvokeNanos - early.CompleteNanos, null,
        kind == ViolationKind.FutureRead
            ? $"{Sentence(early)} But an operation that this value depends on began only afterwards: {Clause(late)}."
            : $"{Sentence(late)} That value had been replaced by then: {Clause(early)}, "
            + $"{Span(late.InvokeNanos - early.CompleteNanos)} before it began.");

    public Violation Corrupt(in HistoryOperation read) => Make(
        ViolationKind.CorruptRead, read, [read], null, null, $"{Sentence(read)} The value fails its checksum.");

    public Violation MalformedScan(ViolationKind kind, in HistoryOperation scan, string returned) =>
        Make(kind, scan, [scan], null, null, $"{Sentence(scan)} It returned {returned}.");

    public string ScanExtent(long start, ScanResult scan)
    {
        var text = $"The scan asked for {Count(scan.Limit, "record")} from key {Key(start)} and got "
            + Number(scan.Records.Length);
        if (scan.Records.Length < scan.Limit)
        {
            return text + ", so it covered all later keys.";
        }

        if (scan.HasLeftPrefix)
        {
            return text + ", and went on into other people's keys.";
        }

        var last = Array.FindLastIndex(scan.Records, record => !record.IsForeign);
        return last < 0 ? text + "." : $"{text}, up to key {Key(scan.Records[last].Key)}.";
    }

    /// <summary>Describes a read that violates a guarantee weaker than linearizability.</summary>
    /// <param name="origin">The write or delete that the read observed, or null for the initial value.</param>
    /// <param name="newer">The operation that proves a newer version existed, or null if that is the initial
    /// value.</param>
    public Violation Weaker(
        Promise promise, HistoryOperation read, HistoryOperation? origin, HistoryOperation? newer,
        IReadOnlyList<HistoryOperation> witness, long? ageNanos)
    {
        var proof = newer is { } shown ? Clause(shown) : "the key had an initial value";
        var (kind, why) = promise switch
        {
            Promise.ReadYourWrites => (ViolationKind.OwnWriteMissing, "The same client had already written a newer value"),
            Promise.MonotonicReads => (ViolationKind.NonMonotonicRead, "The same client had already read a newer value"),
            Promise.Staleness => (ViolationKind.StaleRead,
                $"That result had been overwritten {Span(ageNanos ?? 0)} before the read began"),
            _ => (ViolationKind.LostAcknowledgedWrite, "That was the key's last read, and it does not reflect a newer write"),
        };
        var unwritten = newer?.Process == SharedRecords.OtherProcess ? "No run deletes records." : "The result is the initial value.";
        return Make(kind, read, witness, ageNanos, null, $"{Sentence(read)} {why}: {proof}. "
            + (origin is { } write ? $"The result comes from an earlier operation: {Clause(write)}." : unwritten),
            newer?.InvokeNanos);
    }

    public Violation NoOrder(long key, IReadOnlyList<HistoryOperation> stuck) => new(
        key, ViolationKind.NoOrder, stuck, null, null,
        $"Key {Key(key)}: {Violation.Describe(ViolationKind.NoOrder)}. Every order was "
        + "tried, and none explains all results. The longest linearizable prefix ends before: "
        + string.Join("; ", stuck.Select(operation => Clause(operation))) + "."
        + (stuck is [var first, ..] ? Faults(first) : ""));

    private Violation Make(
        ViolationKind kind, in HistoryOperation offending, IReadOnlyList<HistoryOperation> operations,
        long? staleNanos, long? versions, string text, long? since = null)
    {
        var distinct = new List<HistoryOperation>(6);
        foreach (var operation in operations)
        {
            if (!distinct.Contains(operation))
            {
                distinct.Add(operation);
            }
        }

        distinct.Sort((a, b) => a.InvokeNanos.CompareTo(b.InvokeNanos));
        var key = operations[0].Key;
        return new Violation(
            key, kind, distinct, staleNanos, versions,
            $"Key {Key(key)}: {Violation.Describe(kind)}. {text}"
            + Faults(offending, since))
        {
            Offending = offending,
        };
    }

    /// <summary>
    /// Returns a sentence naming the faults that were active during an operation. If there were none, it names the
    /// faults since the missed write or, failing that, the most recent outage or fault.
    /// </summary>
    private string Faults(HistoryOperation operation, long? since = null)
    {
        const int MaxNamed = 3;
        if (texts?.Faults is not { } faults)
        {
            return "";
        }

        string Time(long nanos) =>
            string.Create(CultureInfo.InvariantCulture, $"{(nanos - texts.OriginNanos) / 1e9:F1} s");
        string Named((string Name, long From, long To) fault) => $"{HistoryTexts.Printable(fault.Name)} from "
            + Time(fault.From) + (fault.To == long.MaxValue ? " on" : " to " + Time(fault.To));
        var begun = faults.Where(fault => fault.From <= operation.CompleteNanos).ToList();
        var (when, active) = begun.FindAll(fault => fault.To >= operation.InvokeNanos) is [_, ..] during
            ? ("then", during) : ("between write and read", begun.FindAll(fault => fault.To >= since));
        var outages = texts.Outages.Where(each => each.From <= operation.CompleteNanos).ToList();
        if (active.Count == 0 && outages is [.., var outage])
        {
            return $" The store's last outage was from {Time(outage.From)} to {Time(outage.To)}"
                + (begun.Count == 0 ? "." : $", and the last fault was {Named(begun.MaxBy(f => f.To))}.");
        }

        return active.Count == 0
            ? " No fault was active" + (begun.Count == 0 ? "." : $"; the last was {Named(begun.MaxBy(f => f.To))}.")
            : $" Active {when}: " + string.Join(", ", active.Take(MaxNamed).Select(Named))
                + (active.Count > MaxNamed ? $" and {Number(active.Count - MaxNamed)} more." : ".");
    }

    private static string Noun(in HistoryOperation operation) => operation switch
    {
        { Kind: HistoryKind.Cas } => "compare-and-set",
        { IsOfScan: true } => "scan",
        _ => "read",
    };

    private string Sentence(in HistoryOperation operation)
    {
        var clause = Clause(operation);
        return char.ToUpperInvariant(clause[0]) + clause[1..] + ".";
    }

    private string Clause(in HistoryOperation operation)
    {
        if (operation.Process == SharedRecords.OtherProcess)
        {
            return operation switch
            {
                { Value: SharedRecords.LoadedValue } => "the record was loaded with the data set",
                { Outcome: Outcome.Ok } => $"the load or an earlier run wrote {Value(operation.Value)}",
                _ => $"another load or run wrote {Value(operation.Value)} at an unknown time",
            };
        }

        var what = operation.Kind switch
        {
            HistoryKind.Scan => "ran a scan",
            HistoryKind.Read when operation is { IsOfScan: true, Value: 0 } => "did not get the key in a scan",
            HistoryKind.Read when operation.IsOfScan => $"read {Value(operation.Value)} in a scan",
            HistoryKind.Read when operation.IsCorrupt => "read",
            HistoryKind.Read when operation.Value == 0 => "read absent",
            HistoryKind.Read => "read " + Value(operation.Value),
            HistoryKind.Write => "wrote " + Value(operation.Value),
            HistoryKind.Cas => $"replaced {Value(operation.Expected)} by {Value(operation.Value)}",
            HistoryKind.Append => "appended " + Value(operation.Value),
            _ => "deleted the key",
        };
        var until = operation.Outcome == Outcome.Unknown ? "with no response by" : "to";
        return $"{HistoryTexts.Client(texts, operation)} {what}{HistoryTexts.Where(operation)} "
            + $"from {Moment(operation.InvokeNanos)} {until} "
            + $"{Moment(operation.CompleteNanos)} ({HistoryNames.Of(operation.Outcome)})";
    }

    private string Value(ulong value)
    {
        var text = HistoryTexts.Printable(HistoryTexts.Spelling(texts, value) ?? "absent");
        return texts?.IsText(value) == true ? $"\"{text}\"" : text;
    }

    public string Key(long key) => HistoryTexts.Printable(HistoryTexts.Key(texts, key));

    private string Process(int process) => HistoryTexts.Printable(HistoryTexts.Process(texts, process));

    private string Moment(long nanos) => texts?.CountsEvents == true
        ? "event " + Number(nanos)
        : string.Create(CultureInfo.InvariantCulture, $"{(nanos - (texts?.OriginNanos ?? 0)) / 1e9:F6} s");

    private string Span(long nanos) => texts?.CountsEvents == true
        ? Count(nanos, "event")
        : nanos < 1_000_000_000 ? string.Create(CultureInfo.InvariantCulture, $"{nanos / 1e6:F3} ms")
        : string.Create(CultureInfo.InvariantCulture, $"{nanos / 1e9:F3} s");

    private static string Count(long value, string thing) => $"{Number(value)} {thing}{(value == 1 ? "" : "s")}";

    private static string Number(long value) => value.ToString(CultureInfo.InvariantCulture);
}
