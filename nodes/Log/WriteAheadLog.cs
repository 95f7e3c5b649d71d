using System.Diagnostics.CodeAnalysis;

namespace Testbed.Log;

/// <summary>
/// An append-only log of typed records, written in groups (see <see cref="GroupFormat"/>) to segment files. The oldest
/// segments can be released. Not thread-safe. After an <see cref="IOException"/> the state of the disk is unknown, so
/// every later call throws and the process must stop.
/// </summary>
public sealed class WriteAheadLog : IDisposable
{
    public const string ExtentFile = LogExtent.FileName;

    // Above this group size, prefilling (which writes every byte twice) costs more than syncing a growing file.
    private const int LargeGroupBytes = 32 * 1024;

    // Prefill one page at a time. On some systems larger writes create larger pages in the cache, and each small group
    // is then counted at several times its size in /proc/<pid>/io.
    private static readonly byte[] Zeros = new byte[4096];

    private readonly ILogDirectory _directory;
    private readonly LogOptions _options;
    private readonly SegmentFiles _files;
    private ILogFile _file;
    private long _segment;
    private long _position;
    private ulong _nextSequence;

    // A lower bound on the length of the current file. See Prefill.
    private long _filled;

    // An exponential moving average of the group size, over about the last eight groups.
    private int _meanGroupBytes;

    // The sequence number of the last record that has reached the node's durability level. It is stored in each group
    // header; see LogOptions.WriteIsDurable.
    private ulong _durable;
    private uint _chain;
    private uint _salt;
    private bool _broken;

    // The open extent file, or null until Mark is first called.
    private ILogFile? _extentFile;
    private LogExtent _extent;

    private WriteAheadLog(
        ILogDirectory directory, LogOptions options, SegmentFiles files, LogRecovery recovery)
    {
        _directory = directory;
        _options = options;
        _files = files;
        FirstSequence = recovery.FirstSequence;
        Cuts = recovery.Cuts;
        _extent = new LogExtent(FirstSequence, 0, recovery.Adopted);
        _nextSequence = recovery.NextSequence;
        _chain = recovery.Chain;
        _salt = recovery.Salt;
        _segment = recovery.LastSegment;
        _position = recovery.Position;
        if (_segment == 0)
        {
            Begin(1);
        }
        else
        {
            // The recovered data may exist only in the page cache. Sync it before the node relies on it.
            _file = directory.Open(SegmentFormat.Name(_segment));
            SyncUnlessWriteIsDurable();
            _files.SyncDirectory();
        }

        _durable = LastSequence;
    }

    /// <summary>The format version stored in each segment. It covers headers, groups and record framing.</summary>
    public static int Format => (int)SegmentFormat.Format;

    /// <summary>
    /// The sequence number of the first recovered record, or of the next record if the log was empty.
    /// </summary>
    public ulong FirstSequence { get; }

    /// <summary>The sequence number of the last record written, or 0 if there is none. Numbering starts at 1.</summary>
    public ulong LastSequence => _nextSequence - 1;

    /// <summary>The torn tails that recovery truncated.</summary>
    public IReadOnlyList<TornTail> Cuts { get; }

    public long Bytes => _files.Bytes + _position;

    public static bool IsFile(string name) =>
        SegmentFormat.TryNumber(name, out _) || SegmentFormat.IsSpare(name) || name == ExtentFile;

    /// <summary>Throws if the log has an unsupported format. Modifies nothing.</summary>
    /// <exception cref="LogFormatException">The log has another release's format.</exception>
    public static void CheckFormat(ILogDirectory directory) => LogRecovery.CheckFormat(directory);

    /// <summary>
    /// Opens the log and passes every record, oldest first, to <paramref name="recovered"/>. The callback may keep the
    /// payloads.
    /// </summary>
    /// <exception cref="LogCorruptException">Durable data is corrupt or missing.</exception>
    /// <exception cref="LogFormatException">The log has another release's format.</exception>
    public static WriteAheadLog Open(ILogDirectory directory, LogOptions options,
        Action<byte, ReadOnlyMemory<byte>> recovered)
    {
        options.Validate();
        var files = new SegmentFiles(directory, options);
        var recovery = new LogRecovery(directory, options, files, recovered);
        recovery.Run();
        return new WriteAheadLog(directory, options, files, recovery);
    }

    public void Write(LogGroup group)
    {
        ThrowIfBroken();
        if (group.Count == 0)
        {
            return;
        }

        _broken = true;
        if (_position + group.Bytes > _options.SegmentBytes && _position > SegmentFormat.HeaderBytes)
        {
            Roll();
        }

        var bytes = group.Seal(_nextSequence, _durable, _chain, _salt, _extentFile is not null, out var crc);
        _meanGroupBytes += (bytes.Length - _meanGroupBytes) / 8;
        if (_meanGroupBytes < LargeGroupBytes)
        {
            Prefill(_position + bytes.Length);
        }

        _file.Write(_position, bytes);
        _position += bytes.Length;
        _nextSequence += (ulong)group.Count;
        _chain = crc;
        if (_options.WriteIsDurable)
        {
            _durable = LastSequence;
        }

        _broken = false;
    }

    /// <summary>Makes everything written durable.</summary>
    public void Sync()
    {
        ThrowIfBroken();
        _broken = true;
        _file.Sync();
        _durable = LastSequence;
        _broken = false;
    }

    /// <summary>
    /// Writes the range of durable records to the extent file, so that recovery rejects a shorter log. This costs one
    /// small write. The host sets <paramref name="sync"/> only after opening and before closing the log. In between, a
    /// power failure that loses an update just leaves the previous range.
    /// </summary>
    public void Mark(bool sync)
    {
        ThrowIfBroken();
        _broken = true;
        var isFirst = _extentFile is null;
        _extentFile ??= _directory.Open(ExtentFile);
        _extent = _extent with { Last = _durable };
        _extent.Write(_extentFile);
        if ((sync || isFirst) && !_options.WriteIsDurable)
        {
            _extentFile.Sync();
        }

        if (isFirst)
        {
            _files.SyncDirectory();
        }

        _broken = false;
    }

    /// <summary>
    /// Releases, oldest first, the closed segments whose records are all at or below the given sequence number.
    /// Everything written must already be synced, so that the superseding records are durable.
    /// </summary>
    public void Release(ulong upTo)
    {
        ThrowIfBroken();
        if (_durable != LastSequence)
        {
            throw new InvalidOperationException(
                "cannot release records until all writes are durable");
        }

        if (_files.LastReleased(upTo) is > 0 and var last)
        {
            _extent = _extent with { First = last + 1 };
            if (_extentFile is not null)
            {
                Mark(sync: true);
            }
        }

        _broken = true;
        _files.Release(upTo);
        _broken = false;
    }

    public void Dispose()
    {
        _broken = true;
        _file.Dispose();
        _extentFile?.Dispose();
    }

    // Starts a new segment. Recovery relies on two orderings: the old segment is durable before the new one is created,
    // and the new header is durable before the first group is written.
    private void Roll()
    {
        SyncUnlessWriteIsDurable();
        _durable = LastSequence;
        _file.Dispose();
        _files.Add(new Segment(_segment, LastSequence, _position));
        Begin(_segment + 1);
    }

    [MemberNotNull(nameof(_file))]
    private void Begin(long number)
    {
        _file = _files.Begin(number, _nextSequence, _chain, out _salt);
        _segment = number;
        _position = SegmentFormat.HeaderBytes;
        _filled = 0;
    }

    private void SyncUnlessWriteIsDurable()
    {
        if (!_options.WriteIsDurable)
        {
            _file.Sync();
        }
    }

    private void Prefill(long needed)
    {
        if (_options.PrefillBytes == 0 || needed <= _filled)
        {
            return;
        }

        _filled = _file.Length;
        if (needed <= _filled)
        {
            return;
        }

        var end = Math.Max(needed, Math.Min(needed + _options.PrefillBytes, _options.SegmentBytes));
        for (var at = _filled; at < end;)
        {
            var bytes = (int)Math.Min(Zeros.Length, end - at);
            _file.Write(at, Zeros.AsSpan(0, bytes));
            at += bytes;
        }

        _filled = end;
    }

    private void ThrowIfBroken()
    {
        if (_broken)
        {
            throw new InvalidOperationException("the log is closed, or an earlier write or sync failed");
        }
    }
}
