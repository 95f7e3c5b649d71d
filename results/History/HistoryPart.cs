using System.Collections;
using Testbed.Checker;

namespace Testbed.Results;

/// <summary>
/// One on-disk partition of a long history: all operations on a subset of the keys, in insertion order.
/// </summary>
internal sealed class HistoryPart(ScratchFile file) : IEnumerable<HistoryOperation>
{
    private readonly List<int> _pageNumbers = [];
    private readonly OperationPage _lastPage = new(new byte[OperationPage.Length]);
    private long _latestNanos = long.MinValue;

    public long Count { get; private set; }

    /// <summary>
    /// Bounds how far out of order the operations are: the largest gap between an operation's start and the latest
    /// completion time seen up to and including that operation.
    /// </summary>
    public long MaxDelayNanos { get; private set; }

    public void Add(in HistoryOperation operation)
    {
        if (_lastPage.IsFull)
        {
            var offset = file.Append(_lastPage.Bytes);
            _pageNumbers.Add((int)(offset / OperationPage.Length));
            _lastPage.Rewind();
        }

        _lastPage.Write(operation);
        Count++;
        _latestNanos = Math.Max(_latestNanos, operation.CompleteNanos);
        MaxDelayNanos = Math.Max(MaxDelayNanos, _latestNanos - operation.InvokeNanos);
    }

    public IEnumerator<HistoryOperation> GetEnumerator()
    {
        var page = new OperationPage(new byte[OperationPage.Length]);
        for (var i = 0; i <= _pageNumbers.Count; i++)
        {
            if (i < _pageNumbers.Count)
            {
                file.Read((long)_pageNumbers[i] * OperationPage.Length, page.Bytes);
            }
            else
            {
                _lastPage.Bytes.CopyTo(page.Bytes, 0);
            }

            page.Rewind();
            while (page.TryRead(out var operation))
            {
                yield return operation;
            }
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
