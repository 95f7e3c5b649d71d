using System.Collections;
using Testbed.Checker;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// Keeps all operations of a history with scans in a scratch file, in order of completion. The keys that a scan covered
/// are known only after the whole history has been read.
/// </summary>
/// <remarks>
/// A successful scan is stored with its limit as <c>Expected</c> and its number of records as <c>Value</c>. Each record
/// follows as an operation that has only a key and a value.
/// </remarks>
internal sealed class ScanLog(string? directory) : IEnumerable<LoggedOperation>, IDisposable
{
    private ScratchFile? _file;
    private HistoryPart? _entries;

    public void Add(in HistoryOperation operation, ScanResult? scan)
    {
        _file ??= new ScratchFile(directory);
        _entries ??= new HistoryPart(_file);
        if (scan is null)
        {
            _entries.Add(operation);
            return;
        }

        _entries.Add(operation with { Expected = (ulong)scan.Limit, Value = (ulong)scan.Records.Length });
        foreach (var record in scan.Records)
        {
            _entries.Add(new HistoryOperation { Key = record.Key, Value = record.Value });
        }
    }

    public IEnumerator<LoggedOperation> GetEnumerator()
    {
        using var entries = (_entries ?? Enumerable.Empty<HistoryOperation>()).GetEnumerator();
        while (entries.MoveNext())
        {
            var operation = entries.Current;
            if (operation is not { Kind: HistoryKind.Scan, Outcome: Outcome.Ok })
            {
                yield return new LoggedOperation(operation);
                continue;
            }

            var records = new ScanRecord[operation.Value];
            for (var i = 0; i < records.Length && entries.MoveNext(); i++)
            {
                var record = entries.Current;
                records[i] = new ScanRecord(record.Key, record.Value);
            }

            var scan = new ScanResult((int)operation.Expected, records);
            yield return new LoggedOperation(operation with { Expected = 0, Value = 0 }, scan);
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public void Dispose() => _file?.Dispose();
}
