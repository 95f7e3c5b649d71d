namespace Testbed.Log;

/// <summary>
/// An in-memory disk that distinguishes cached from durable data. <see cref="Kill"/> simulates a process crash, which
/// the cache survives. <see cref="Crash(Func{bool})"/> simulates a power failure: any subset of the unsynced sector
/// writes, file creations, deletions and renames survives, applied in the original order. Not thread-safe.
/// </summary>
public sealed class MemoryLogDirectory : ILogDirectory
{
    /// <summary>The size of an atomic disk write.</summary>
    public const int SectorBytes = 512;

    private readonly SortedDictionary<string, MemoryLogFile> _cached = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, MemoryLogFile> _durable = new(StringComparer.Ordinal);
    private readonly List<Change> _changes = [];

    /// <summary>Every write throws <see cref="IOException"/> while true.</summary>
    public bool FailWrites { get; set; }

    /// <summary>While true, every sync throws <see cref="IOException"/> and makes nothing durable.</summary>
    public bool FailSyncs { get; set; }

    /// <summary>The disk's capacity. A write that would exceed it throws <see cref="IOException"/>.</summary>
    public long CapacityBytes { get; set; } = long.MaxValue;

    /// <summary>
    /// The number of changes and syncs that will still succeed. Later ones throw <see cref="IOException"/>, which lets
    /// tests interrupt a log at every step.
    /// </summary>
    public long StepsLeft { get; set; } = long.MaxValue;

    public long Writes { get; internal set; }

    /// <summary>The number of file and directory syncs so far.</summary>
    public long Syncs { get; internal set; }

    /// <summary>
    /// A generation number that <see cref="Kill"/> and <see cref="Crash(Func{bool})"/> increment to invalidate open
    /// files.
    /// </summary>
    internal long Life { get; private set; }

    internal long Bytes => _cached.Values.Sum(file => (long)file.Cached.Length);

    public IReadOnlyList<string> List() => [.. _cached.Keys];

    public ILogFile Open(string name)
    {
        if (!_cached.TryGetValue(name, out var file))
        {
            ThrowIfFailing(FailWrites);
            file = new MemoryLogFile();
            _cached.Add(name, file);
            _changes.Add(new Change(name, file));
        }

        return new MemoryLogHandle(this, file);
    }

    public void Delete(string name)
    {
        ThrowIfFailing(FailWrites);
        if (_cached.Remove(name))
        {
            _changes.Add(new Change(name, null));
        }
    }

    public void Rename(string name, string newName)
    {
        ThrowIfFailing(FailWrites);
        if (!_cached.Remove(name, out var file) || !_cached.TryAdd(newName, file))
        {
            throw new IOException($"cannot rename '{name}' to '{newName}'");
        }

        _changes.Add(new Change(newName, file, name));
    }

    public void Sync()
    {
        ThrowIfFailing(FailSyncs);
        Syncs++;
        foreach (var change in _changes)
        {
            Apply(change);
        }

        _changes.Clear();
    }

    /// <summary>Simulates a process crash. Unsynced writes stay in the cache.</summary>
    public void Kill() => Life++;

    /// <summary>
    /// Simulates a power failure. <paramref name="keep"/> decides for each unsynced change, sector by sector, whether
    /// it reached the disk. Use a seeded random generator.
    /// </summary>
    public void Crash(Func<bool> keep)
    {
        Life++;
        foreach (var change in _changes)
        {
            if (keep())
            {
                Apply(change);
            }
        }

        _changes.Clear();
        _cached.Clear();
        foreach (var (name, file) in _durable)
        {
            file.Crash(keep);
            _cached.Add(name, file);
        }
    }

    /// <summary>Returns a file's current contents, including unsynced writes.</summary>
    public byte[] Content(string name) => _cached[name].Cached.ToArray();

    /// <summary>Replaces a file's cached and durable contents, so that tests can corrupt it.</summary>
    public void SetContent(string name, ReadOnlySpan<byte> bytes)
    {
        var file = new MemoryLogFile();
        file.Write(0, bytes);
        file.Sync();
        _cached[name] = file;
        _durable[name] = file;
        _changes.RemoveAll(change => change.Name == name);
    }

    internal void ThrowIfFailing(bool failing)
    {
        if (failing || --StepsLeft < 0)
        {
            throw new IOException("simulated disk failure");
        }
    }

    internal void ThrowIfFull(long moreBytes)
    {
        if (CapacityBytes != long.MaxValue && Bytes + moreBytes > CapacityBytes)
        {
            throw new IOException("the simulated disk is full");
        }
    }

    private void Apply(in Change change)
    {
        if (change.FormerName is { } former)
        {
            _durable.Remove(former);
        }

        if (change.File is null)
        {
            _durable.Remove(change.Name);
        }
        else
        {
            _durable[change.Name] = change.File;
        }
    }

    // A null File represents a deletion.
    private readonly record struct Change(string Name, MemoryLogFile? File, string? FormerName = null);
}
