using System.Diagnostics;
using Testbed.Log;
using Testbed.Node.Server;
using Testbed.Wire;

namespace Testbed.Node.Disk;

/// <summary>
/// Writes the log on a dedicated thread with group commit. The loop appends to an open group and hands it over when the
/// thread is idle. Records that arrive during one write and sync form the next group, so no timer is needed.
/// </summary>
internal sealed class LogWriter : INodeLog
{
    // When more than this many bytes are buffered, the event loop stops taking input until the disk catches up.
    private const int FullBytes = 64 * 1024 * 1024;

    private readonly WriteAheadLog _log;
    private readonly bool _sync;
    private readonly Action _advanced;
    private readonly Action<Exception> _failed;
    private readonly Thread _thread;
    private readonly object _lock = new();

    // Accessed only by the thread that owns the loop.
    private LogGroup _open = new();
    private long _appended;
    private long _released;

    // Guarded by _lock. These fields hold the record group being written, the spare group, and the last appended and
    // released sequence numbers at the time of the handover.
    private LogGroup? _handed;
    private LogGroup? _spare = new();
    private long _handedUpTo;
    private long _handedRelease;
    private bool _stopping;

    // Accessed by the writer thread and, once that thread has exited, by the thread that calls Stop.
    private bool _hasFailed;

    private long _durable;
    private long _logBytes;
    private int _openBytes;

    /// <summary>
    /// Creates a writer that appends to a recovered log. <paramref name="advanced"/> runs on the writer thread after
    /// each group. <paramref name="failed"/> runs once on a disk error, after which no further record becomes durable.
    /// </summary>
    public LogWriter(WriteAheadLog log, bool sync, Action advanced, Action<Exception> failed)
    {
        _log = log;
        _sync = sync;
        _advanced = advanced;
        _failed = failed;
        _appended = (long)log.LastSequence;
        _durable = _appended;
        _logBytes = log.Bytes;
        log.Mark(sync: true);
        _thread = new Thread(Main) { IsBackground = true, Name = "testbed log" };
        _thread.Start();
    }

    public bool IsVolatile => false;

    public LogSequence Appended => new(_appended);

    public LogSequence Durable => new(Volatile.Read(ref _durable));

    public bool IsFull => Volatile.Read(ref _openBytes) > FullBytes;

    // A handover that only truncates the log writes no records and does not advance Durable. The event loop therefore
    // needs this separate check to notice that the writer is idle again.
    public bool IsKeptWaiting => Volatile.Read(ref _openBytes) > 0 && Volatile.Read(ref _spare) is not null;

    public long LogBytes => Volatile.Read(ref _logBytes);

    public TimeBuckets WriteTimes { get; } = new();

    public LogSequence Append(byte recordType, ReadOnlySpan<byte> head, ReadOnlySpan<byte> body)
    {
        _open.Add(recordType, head, body);
        Volatile.Write(ref _openBytes, _open.Bytes);
        return new LogSequence(++_appended);
    }

    public void Release(LogSequence upTo) => _released = Math.Max(_released, upTo.Value);

    // A pending truncation (Release) is passed to the writer thread with the current group, even if that group is
    // empty, so that it runs after all earlier appends.
    public void HandOver()
    {
        // No lock is needed to read _handedRelease, because only the event loop writes it.
        if (_open.Count == 0 && _released == _handedRelease)
        {
            return;
        }

        lock (_lock)
        {
            if (_spare is not { } empty)
            {
                return;
            }

            _handed = _open;
            _handedUpTo = _appended;
            _handedRelease = _released;
            _open = empty;
            _spare = null;
            Volatile.Write(ref _openBytes, 0);
            Monitor.Pulse(_lock);
        }
    }

    public void Stop()
    {
        lock (_lock)
        {
            _stopping = true;
            Monitor.Pulse(_lock);
        }

        _thread.Join();
        try
        {
            if (!_hasFailed)
            {
                Write(_open);
                _log.Mark(sync: true);
            }
        }
        catch (Exception refused)
        {
            _failed(refused);
        }

        _log.Dispose();
    }

    private void Main()
    {
        try
        {
            while (Take() is { } handed)
            {
                Write(handed.Group);
                lock (_lock)
                {
                    _handed = null;
                    _spare = handed.Group;
                }

                Volatile.Write(ref _durable, handed.UpTo);
                _advanced();
                _log.Release((ulong)handed.Release);
                Volatile.Write(ref _logBytes, _log.Bytes);
            }
        }
        catch (Exception refused)
        {
            // After a failed write or sync the disk contents are unknown, so the group is never reported as durable.
            _hasFailed = true;
            _failed(refused);
        }
    }

    // Waits for the next group. Returns null when the writer is stopping.
    private (LogGroup Group, long UpTo, long Release)? Take()
    {
        lock (_lock)
        {
            while (_handed is null && !_stopping)
            {
                Monitor.Wait(_lock);
            }

            return _handed is { } group ? (group, _handedUpTo, _handedRelease) : null;
        }
    }

    private void Write(LogGroup group)
    {
        if (group.Count == 0)
        {
            return;
        }

        var begun = Stopwatch.GetTimestamp();
        _log.Write(group);
        if (_sync)
        {
            _log.Sync();
        }

        // Record the log's extent before acknowledging, so that a later loss of these records is not mistaken for a
        // torn tail.
        _log.Mark(sync: false);
        WriteTimes.Record((long)Stopwatch.GetElapsedTime(begun).TotalMicroseconds);
        group.Clear();
    }
}
