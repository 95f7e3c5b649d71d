using System.Globalization;
using Testbed.Checker;

namespace Testbed.Results;

/// <summary>
/// Checks a history a second time, with each scan as reads of single keys. The first check has no scans, so they affect
/// no promise but their own.
/// </summary>
internal sealed class ScanChecker(History history, ScanHistory scans, CheckOptions options, CheckResult withoutScans)
{
    private const long MaxKeys = 50_000_000;

    /// <summary>The keys that are wrong without scans. Their gets are left out, so that no scan is blamed.</summary>
    private readonly HashSet<long> _invalidKeys = [.. withoutScans.Violations.Select(violation => violation.Key)];
    private readonly Dictionary<long, long> _firstWriteNanos = [];
    private readonly long[] _flawsByOrder = new long[scans.Orders.Count];
    private readonly long _loaded = history.DataSet?.Records ?? 0;
    private readonly long? _clockErrorNanos = scans.Setup.Generators == 0 ? 0 : scans.ClockErrorNanos;
    private long _attempted;
    private long _answered;
    private long _corrupt;

    /// <summary>Returns null if the history has no scans.</summary>
    public ScanCheck? Run()
    {
        Survey();
        if (_attempted == 0)
        {
            return null;
        }

        var blank = new ScanCheck(new ScanMetrics(_answered, 0, 0, 0, _clockErrorNanos)) { CorruptScans = _corrupt };
        if (WhyImpossible() is { } why)
        {
            return blank with { Missing = why };
        }

        // The store's collation is unknown, so it is wrong only if it is wrong in each order that fits its responses.
        ScanCheck? best = null;
        var fewestFlaws = _flawsByOrder.Min();
        foreach (var order in scans.Orders.Where((_, index) => _flawsByOrder[index] == fewestFlaws))
        {
            var check = CheckIn(order, blank);
            if (!check.IsViolated)
            {
                return check;
            }

            if (best is null || check.Counts.InvalidKeys < best.Counts.InvalidKeys)
            {
                best = check;
            }
        }

        return best;
    }

    /// <summary>Extends each operation by the clock error, because a scan reads the keys of all generators.</summary>
    private IEnumerable<LoggedOperation> Log()
    {
        var error = _clockErrorNanos ?? 0;
        foreach (var (operation, scan) in scans.Log)
        {
            options.Cancel.ThrowIfCancellationRequested();
            var widened = operation with
            {
                InvokeNanos = operation.InvokeNanos - error, CompleteNanos = operation.CompleteNanos + error,
            };
            yield return new LoggedOperation(widened, scan);
        }
    }

    private void Survey()
    {
        foreach (var logged in Log())
        {
            var operation = logged.Operation;
            if (operation.Kind == HistoryKind.Scan)
            {
                _attempted++;
                _answered += logged.Scan is null ? 0 : 1;
                _corrupt += operation.IsCorrupt ? 1 : 0;
                for (var i = 0; i < _flawsByOrder.Length; i++)
                {
                    _flawsByOrder[i] += ScanShape.FlawOf(logged, scans.Orders[i]) is null ? 0 : 1;
                }
            }
            else if (operation.Kind != HistoryKind.Read && operation.Key >= _loaded)
            {
                var earliest = _firstWriteNanos.GetValueOrDefault(operation.Key, long.MaxValue);
                _firstWriteNanos[operation.Key] = Math.Min(earliest, operation.InvokeNanos);
            }
        }
    }

    private string? WhyImpossible()
    {
        if (_answered + _corrupt == 0)
        {
            return "no scan succeeded";
        }

        if (_clockErrorNanos is null)
        {
            return "not every load generator reported all of its writes and its clock";
        }

        if (scans.Orders.Count == 0 || _loaded < 0 || history.InitialForAll != 0 || history.InitialValues.Count > 0)
        {
            return "the store's keys or their order are unknown";
        }

        if (_firstWriteNanos.Keys.Any(key => key > scans.MaxKey))
        {
            return string.Create(CultureInfo.InvariantCulture, $"a record's number is above {scans.MaxKey:N0}");
        }

        var capacity = Math.Min(MaxKeys, history.Limits.MemoryBytes / 2 / ScanReads.BytesPerKey);
        return _loaded <= capacity - _firstWriteNanos.Count
            ? null : string.Create(CultureInfo.InvariantCulture, $"there are more than {capacity:N0} keys to sort");
    }

    private ScanCheck CheckIn(Func<long, UInt128> order, ScanCheck blank)
    {
        using var operations = new OperationStore(history.Limits);
        var reads = new ScanReads(_loaded, _firstWriteNanos, order) { IsByteOrder = order == scans.Orders[0] };
        var flaws = new List<Counterexample>();
        long readCount = 0, malformed = 0;
        foreach (var logged in Log())
        {
            var operation = logged.Operation;
            if (ScanShape.FlawOf(logged, order) is { } flaw)
            {
                malformed++;
                if (!flaws.Exists(known => known.Violation.Kind == flaw))
                {
                    var violation = ScanShape.Describe(logged, flaw, order, options.Texts);
                    flaws.Add(new Counterexample(violation, [operation], 0, options.Texts));
                }
            }
            else if (logged.Scan is { } scan)
            {
                foreach (var read in reads.Of(operation, scan))
                {
                    operations.Add(read);
                    readCount++;
                }
            }
            else if (IsEvidence(operation))
            {
                operations.Add(operation);
            }
        }

        var check = HistoryCheck.Run(operations, 0, options, null, history.Limits, history.DataSet);
        var invalidKeys = check.Result.Counts.InvalidKeys;
        return blank with
        {
            Counts = blank.Counts with { Reads = readCount, InvalidKeys = invalidKeys, Malformed = malformed },
            Counterexamples = [.. flaws.Concat(check.Counterexamples).Select(WithExtent)],
            ContestedKeys = check.ContestedKeys,
            Missing = WhyIncomplete(check, reads, readCount),
        };
    }

    private bool IsEvidence(in HistoryOperation operation) => operation.Kind switch
    {
        HistoryKind.Scan => false,
        HistoryKind.Read => !_invalidKeys.Contains(operation.Key),
        _ => true,
    };

    private static string? WhyIncomplete(HistoryCheck check, ScanReads reads, long readCount)
    {
        if (check.Missing is not null || check.Result.Verdict == Verdict.Unknown)
        {
            return check.Missing ?? "the checker reached its limit before it could decide";
        }

        if (readCount == 0)
        {
            return "no scan covered a key of this run";
        }

        return reads.IsComplete ? null : "the scans passed over too many absent keys";
    }

    /// <summary>Adds the range of the scan to a counterexample, which otherwise shows only one key.</summary>
    private Counterexample WithExtent(Counterexample example)
    {
        var violation = example.Violation;
        var shown = violation.Offending is { IsOfScan: true } wrong
            ? wrong : violation.Operations.LastOrDefault(each => each.IsOfScan || each.Kind == HistoryKind.Scan);
        foreach (var (operation, scan) in Log())
        {
            if (scan is not null && operation.Process == shown.Process && operation.InvokeNanos == shown.InvokeNanos)
            {
                var text = $"{violation.Explanation} {ScanShape.Extent(operation.Key, scan, options.Texts)}";
                return example with { Violation = violation with { Explanation = text } };
            }
        }

        return example;
    }
}
