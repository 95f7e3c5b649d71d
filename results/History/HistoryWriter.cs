using Testbed.Checker;

namespace Testbed.Results;

/// <summary>
/// Streams a history to <c>history.jsonl.gz</c>. Any thread may add events, but those of one process must be added by
/// one thread at a time to stay in order. A dedicated thread formats and compresses them.
/// </summary>
/// <remarks>The queue holds at most <see cref="QueueLength"/> events. Compression takes most of the writer's time, so
/// it stores lines uncompressed when it falls behind. If the queue is full, producers block: nothing is dropped, but
/// the load runs late, which shows up as schedule lag.</remarks>
public sealed class HistoryWriter : IDisposable
{
    /// <summary>The maximum number of queued events.</summary>
    public const int QueueLength = 1 << 16;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly DoubleBuffer<HistoryEvent> _queue = new(QueueLength);

    /// <summary>
    /// Prevents events from being added after the last batch. The writer thread never takes this lock.
    /// </summary>
    private readonly Lock _adding = new();
    private readonly AutoResetEvent _work = new(false);
    private readonly IHistoryWatch? _watch;
    private readonly PartialFile _file;
    private readonly byte[] _header;
    private readonly Thread _thread;
    private byte[] _lines = new byte[ushort.MaxValue];
    private volatile bool _closing;
    private bool _disposed;
    private long _written;
    private volatile Exception? _failure;

    /// <summary>
    /// Creates the file, or throws <see cref="ResultsException"/>. The optional observer <c>watch</c> receives every
    /// event within about 50 ms.
    /// </summary>
    public HistoryWriter(
        string path, IHistoryWatch? watch = null, bool hasTransactions = false, SharedRecords? dataSet = null,
        ScanSetup? scans = null)
    {
        _watch = watch;
        _header = hasTransactions ? HistoryLine.TransactionsHeader.ToArray() : HistoryHeader.Line(dataSet, scans);
        _file = new PartialFile(path);
        _thread = new Thread(Run) { IsBackground = true, Name = "history writer" };
        _thread.Start();
    }

    /// <summary>The number of events written to the file so far.</summary>
    public long Written => Volatile.Read(ref _written);

    /// <summary>
    /// Adds an event. Throws <see cref="ResultsException"/> after a write has failed, for example on a full disk,
    /// because a run cannot be checked without its history.
    /// </summary>
    public void Add(in HistoryEvent e) => Add(new ReadOnlySpan<HistoryEvent>(in e));

    /// <inheritdoc cref="Add(in HistoryEvent)"/>
    public void Add(ReadOnlySpan<HistoryEvent> events)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(events.Length, QueueLength);
        lock (_adding)
        {
            ObjectDisposedException.ThrowIf(_closing, this);
            ThrowIfFailed();
            var before = _queue.Count;
            while (!_queue.TryAdd(events))
            {
                _work.Set();
                Thread.Sleep(1);
                ThrowIfFailed();
            }

            // The writer thread polls, and waking it costs more than queuing an event, so wake it only when the queue
            // becomes half full.
            if (before < QueueLength / 2 && before + events.Length >= QueueLength / 2)
            {
                _work.Set();
            }
        }
    }

    /// <summary>Writes the remaining events, closes the file and renames it to its final name.</summary>
    public void Complete()
    {
        Stop();
        ThrowIfFailed();
        _file.Complete();
    }

    /// <summary>Writes the remaining events. The file remains partial unless <c>Complete</c> was called.</summary>
    public void Dispose()
    {
        Stop();
        if (!_disposed)
        {
            _disposed = true;
            _file.Dispose();
            _work.Dispose();
        }
    }

    private void Stop()
    {
        lock (_adding)
        {
            if (_closing)
            {
                return;
            }

            _closing = true;
            _work.Set();
        }

        _thread.Join();
    }

    private void ThrowIfFailed()
    {
        if (_failure is { } failure)
        {
            throw new ResultsException($"Cannot write the history: {failure.Message}", failure);
        }
    }

    private void Run()
    {
        ThreadScheduling.GiveWay();
        try
        {
            using var zip = new GzipPieces(_file.Stream);
            Write(_header, zip);
            while (TakeBatch(out var batch))
            {
                Write(batch, zip);
                _watch?.Take(batch);

                // Flush so that this batch is readable even if the harness is killed.
                _file.Stream.Flush();
            }

            zip.Complete();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ObjectDisposedException)
        {
            _failure = e;
        }
    }

    private bool TakeBatch(out ReadOnlySpan<HistoryEvent> batch)
    {
        var isClosing = _closing;
        if (!isClosing)
        {
            _work.WaitOne(PollInterval);
        }

        batch = _queue.Take();
        return batch.Length > 0 || !isClosing;
    }

    private void Write(ReadOnlySpan<HistoryEvent> batch, GzipPieces zip)
    {
        var length = 0;
        foreach (ref readonly var e in batch)
        {
            var needed = HistoryLine.MaxBytesOf(e);
            if (_lines.Length - length < needed)
            {
                Write(_lines.AsSpan(0, length), zip);
                (_lines, length) = (needed > _lines.Length ? new byte[needed] : _lines, 0);
            }

            length += HistoryLine.Write(e, _lines.AsSpan(length));
        }

        Write(_lines.AsSpan(0, length), zip);
        Volatile.Write(ref _written, _written + batch.Length);
    }

    private void Write(ReadOnlySpan<byte> lines, GzipPieces zip)
    {
        if (lines.IsEmpty)
        {
            return;
        }

        // Compress only while the queue is under 1/8 full. Under heavy load a batch starts at 1/2 full, so compression
        // takes at most a quarter of the time.
        if (_queue.Count >= QueueLength / 8)
        {
            zip.Store(lines);
        }
        else
        {
            zip.Compress(lines);
        }
    }
}
