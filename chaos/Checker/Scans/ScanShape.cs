namespace Testbed.Checker;

/// <summary>Checks the rules that a scan's response must follow whatever the store holds.</summary>
public static class ScanShape
{
    /// <summary>Returns the first rule that the operation breaks, or null if it breaks none.</summary>
    /// <param name="rankOf">Gives each key a different number, which increases in the store's order.</param>
    public static ViolationKind? FlawOf(in LoggedOperation logged, Func<long, UInt128> rankOf)
    {
        if (logged.Scan is not { } scan)
        {
            return logged.Operation is { Kind: HistoryKind.Scan, IsCorrupt: true } ? ViolationKind.CorruptRead : null;
        }

        if (scan.Records.Length > scan.Limit)
        {
            return ViolationKind.TooManyRecords;
        }

        var index = FirstMisplaced(logged.Operation.Key, scan, rankOf);
        if (index < 0)
        {
            return null;
        }

        return IsRepeated(scan, index) ? ViolationKind.DuplicateKey : ViolationKind.KeysOutOfOrder;
    }

    /// <summary>Explains a flaw that <see cref="FlawOf"/> found.</summary>
    public static Violation Describe(
        in LoggedOperation logged, ViolationKind flaw, Func<long, UInt128> rankOf, HistoryTexts? texts)
    {
        var explain = new Explain(texts);
        if (logged.Scan is not { } scan)
        {
            return explain.MalformedScan(flaw, logged.Operation, "a value that is corrupt or belongs to another key");
        }

        if (flaw == ViolationKind.TooManyRecords)
        {
            return explain.MalformedScan(flaw, logged.Operation, "more records than its limit");
        }

        var index = FirstMisplaced(logged.Operation.Key, scan, rankOf);
        var previous = Array.FindLastIndex(scan.Records[..index], record => !record.IsForeign);
        var place = "although it precedes the start key";
        if (flaw == ViolationKind.DuplicateKey)
        {
            place = "twice";
        }
        else if (previous >= 0)
        {
            place = "after key " + explain.Key(scan.Records[previous].Key);
        }

        return explain.MalformedScan(flaw, logged.Operation, $"key {explain.Key(scan.Records[index].Key)} {place}");
    }

    /// <summary>Returns a sentence about the request and the range of a successful scan.</summary>
    public static string Extent(long start, ScanResult scan, HistoryTexts? texts) =>
        new Explain(texts).ScanExtent(start, scan);

    private static bool IsRepeated(ScanResult scan, int index) =>
        Array.FindIndex(scan.Records, record => record.Key == scan.Records[index].Key) < index;

    private static int FirstMisplaced(long start, ScanResult scan, Func<long, UInt128> rankOf)
    {
        var lowest = rankOf(start);
        for (var i = 0; i < scan.Records.Length; i++)
        {
            if (scan.Records[i].IsForeign)
            {
                continue;
            }

            var rank = rankOf(scan.Records[i].Key);
            if (rank < lowest)
            {
                return i;
            }

            lowest = rank + 1;
        }

        return -1;
    }
}
