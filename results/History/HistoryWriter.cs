namespace Testbed.Results;

/// <summary>
/// Streams a history to <c>history.jsonl.gz</c>. Any thread may add; the events of one process must come from
/// one thread at a time, so that their lines stay in order. A thread of its own formats and compresses.
/// </summary>
/// <remarks>
/// At most <see cref="QueueLength"/> events wait. Compression takes most of the writer's time, so a writer that falls
/// behind stores lines as they are. When the queue is full the producer waits until there is room: nothing is
/// dropped, but the load then runs late, which shows as schedule lag.
/// </remarks>
public sealed class HistoryWriter : IDisposable
{
    /// <summary>Events that may wait.</summary>
    public const int QueueLength = 1 << 16;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly DoubleBuffer<HistoryEvent> _queue = new(QueueLength);

    /// <summary>Keeps an event from being added behind the last batch. The writer never takes it.</summary>
    private readonly Lock _adding = new();
    private readonly AutoResetEvent _work = new(false);
    private readonly IHistoryWatch? _watch;
    private readonly PartialFile _file;
    private readonly bool _hasTransactions;
    private readonly Thread _thread;
    private byte[] _lines = new byte[ushort.MaxValue];
    private volatile bool _closing;
    private bool _disposed;
    private long _written;
    private volatile Exception? _failure;

    /// <summary>
    /// Begins the file; throws <see cref="ResultsException"/> when it cannot be created. A watch sees every
    /// event within about 50 ms.
    /// </summary>
    public HistoryWriter(string path, IHistoryWatch? watch = null, bool hasTransactions = false)
    {
        (_watch, _hasTransactions) = (watch, hasTransactions);
        _file = new PartialFile(path);
        _thread = new Thread(Run) { IsBackground = true, Name = "history writer" };
        _thread.Start();
    }

    /// <summary>Events written to the file so far.</summary>
    public long Written => Volatile.Read(ref _written);

    /// <summary>
    /// Adds an event. Throws <see cref="ResultsException"/> once the file could not be written (disk full): a
    /// run without its history cannot be judged.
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

            // Below this the writer comes by itself: waking it for every event would cost more than the event.
            if (before < QueueLength / 2 && before + events.Length >= QueueLength / 2)
            {
                _work.Set();
            }
        }
    }

    /// <summary>Writes what is left, ends the file and gives it its name.</summary>
    public void Complete()
    {
        Stop();
        ThrowIfFailed();
        _file.Complete();
    }

    /// <summary>Writes what is left; unless completed the file stays partial.</summary>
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
            Write(_hasTransactions ? HistoryLine.TransactionsHeader : HistoryLine.Header, zip);
            while (TakeBatch(out var batch))
            {
                Write(batch, zip);
                _watch?.Take(batch);

                // A reader gets this far even when the harness is killed.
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

        // A batch begins at half the queue, so compression gets a quarter of the time at most.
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
