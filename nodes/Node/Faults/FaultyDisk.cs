using Testbed.Log;
using Testbed.Protos.V1;
using Testbed.Wire;

namespace Testbed.Node.Faults;

/// <summary>The effect of a simulated power failure on a log.</summary>
/// <param name="LostBytes">The number of unsynced bytes that were lost.</param>
/// <param name="TornBytes">The number of bytes of torn writes that reached the disk.</param>
internal readonly record struct PowerLoss(long LostBytes, long TornBytes);

/// <summary>
/// Wraps a log directory to inject slow syncs, I/O errors and power failures. Only the log thread writes, but any
/// thread may inject faults.
/// </summary>
/// <param name="isSynced">False if the durability level never syncs.</param>
/// <param name="random">Chooses the point at which a write is torn.</param>
/// <param name="timeout">How long I/O blocks after a power failure. The process is expected to be killed within this
/// time.</param>
internal sealed class FaultyDisk(
    ILogDirectory disk, bool isSynced, SplitMix64 random, TimeSpan timeout, TimeProvider time) : ILogDirectory
{
    private readonly object _gate = new();

    // _gate guards all fields below. _files holds the files that are open or have unsynced data.
    private readonly Dictionary<string, FaultyFile> _files = new(StringComparer.Ordinal);
    private TimeSpan _syncTime;
    private uint _syncsPerSecond;
    private uint _failingWrites;
    private uint _failingSyncs;
    private long _lastSync;
    private long _heldSyncs;

    // A power failure has two stages: first syncs block (_isDying), then writes do too (_isOff).
    private bool _isDying;
    private bool _isOff;

    /// <summary>The number of syncs that an injected fault has delayed.</summary>
    public long HeldSyncs
    {
        get
        {
            lock (_gate)
            {
                return _heldSyncs;
            }
        }
    }

    /// <summary>Applies the disk faults in the request, leaving unspecified settings unchanged.</summary>
    public void Obey(HarmRequest request)
    {
        lock (_gate)
        {
            _syncTime = request.HasSyncMicros ? TimeSpan.FromMicroseconds(request.SyncMicros) : _syncTime;
            _syncsPerSecond = request.HasSyncsPerSecond ? request.SyncsPerSecond : _syncsPerSecond;
            _failingWrites = request.HasFailingWrites ? request.FailingWrites : _failingWrites;
            _failingSyncs = request.HasFailingSyncs ? request.FailingSyncs : _failingSyncs;
            Monitor.PulseAll(_gate);
        }
    }

    /// <summary>
    /// Starts a simulated power failure by blocking all syncs, so any write that the node still acknowledges will be
    /// lost. If the durability level never syncs, earlier writes are assumed to have been flushed by the OS.
    /// </summary>
    public void BeginPowerFailure()
    {
        lock (_gate)
        {
            _isDying = true;
            if (isSynced)
            {
                return;
            }

            foreach (var file in _files.Values)
            {
                file.Unsynced.Clear();
            }
        }
    }

    /// <summary>Discards unsynced data and blocks all further writes.</summary>
    public PowerLoss LosePower()
    {
        lock (_gate)
        {
            _isOff = true;
            var (written, torn) = (0L, 0L);
            foreach (var file in _files.Values.Where(file => file.Unsynced.Bytes > 0))
            {
                written += file.Unsynced.Bytes;
                torn += file.Lose(random);
            }

            Monitor.PulseAll(_gate);
            return new PowerLoss(written - torn, torn);
        }
    }

    public IReadOnlyList<string> List() => disk.List();

    public ILogFile Open(string name)
    {
        lock (_gate)
        {
            StopIfOff();
            return _files[name] = new FaultyFile(this, disk, name);
        }
    }

    public void Delete(string name)
    {
        lock (_gate)
        {
            StopIfOff();
            disk.Delete(name);
            _files.Remove(name);
        }
    }

    public void Rename(string name, string newName)
    {
        lock (_gate)
        {
            StopIfOff();
            disk.Rename(name, newName);
            _files.Remove(name);
        }
    }

    public void Sync()
    {
        lock (_gate)
        {
            BeginSync();
            disk.Sync();
        }
    }

    /// <summary>Applies any injected delay or error before a sync.</summary>
    private void BeginSync()
    {
        var asked = time.GetTimestamp();
        var isHeld = false;
        while (MillisLeft(asked) is not 0 and var left)
        {
            isHeld = true;
            Monitor.Wait(_gate, left);
        }

        StopIfOff();
        _heldSyncs += isHeld ? 1 : 0;
        _lastSync = time.GetTimestamp();
        Fail(ref _failingSyncs, "sync");
    }

    private int MillisLeft(long asked)
    {
        if (_isOff || _isDying)
        {
            return _isOff ? 0 : Timeout.Infinite;
        }

        var left = _syncTime - time.GetElapsedTime(asked);
        var turn = _syncsPerSecond == 0 ? TimeSpan.Zero
            : TimeSpan.FromSeconds(1.0 / _syncsPerSecond) - time.GetElapsedTime(_lastSync);
        return (int)Math.Ceiling(Math.Max(0, Math.Max(left.TotalMilliseconds, turn.TotalMilliseconds)));
    }

    // After injecting a power failure, the harness should kill the process. If it does not, this exception stops the
    // node.
    private void StopIfOff()
    {
        if (_isOff)
        {
            Monitor.Wait(_gate, timeout);
            throw new IOException("the disk lost power (injected fault)");
        }
    }

    private static void Fail(ref uint left, string what)
    {
        if (left > 0)
        {
            left--;
            throw new IOException($"a {what} failed (injected fault)");
        }
    }

    private sealed class FaultyFile(FaultyDisk owner, ILogDirectory disk, string name) : ILogFile
    {
        private readonly ILogFile _file = disk.Open(name);
        private bool _isOpen = true;

        public UnsyncedPart Unsynced { get; } = new();

        public long Length => _file.Length;

        public int Read(long offset, Span<byte> buffer) => _file.Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            lock (owner._gate)
            {
                owner.StopIfOff();
                Fail(ref owner._failingWrites, "write");
                if (name != WriteAheadLog.ExtentFile)
                {
                    Unsynced.Add(offset, bytes);
                }
                else if (owner._isDying)
                {
                    // The extent file is overwritten in place, so a lost write leaves the old content rather than
                    // zeros.
                    return;
                }

                _file.Write(offset, bytes);
            }
        }

        public void Truncate(long length)
        {
            lock (owner._gate)
            {
                owner.StopIfOff();
                _file.Truncate(length);
            }
        }

        public void Sync()
        {
            lock (owner._gate)
            {
                owner.BeginSync();
                _file.Sync();
                Unsynced.Clear();
            }
        }

        /// <summary>Discards unsynced data and returns the number of bytes that survive as a torn write.</summary>
        public long Lose(SplitMix64 random)
        {
            using var again = _isOpen ? null : disk.Open(name);
            return Unsynced.Lose(again ?? _file, random);
        }

        public void Dispose()
        {
            lock (owner._gate)
            {
                _file.Dispose();
                _isOpen = false;
                if (Unsynced.Bytes == 0 && owner._files.GetValueOrDefault(name) == this)
                {
                    owner._files.Remove(name);
                }
            }
        }
    }
}
