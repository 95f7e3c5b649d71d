using System.Diagnostics;
using System.Text.RegularExpressions;
using HdrHistogram;
using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>Collects sync statistics from all nodes while they are serving. Thread-safe.</summary>
internal sealed partial class SyncTally
{
    /// <summary>
    /// The maximum number of event counters. Without a limit, every randomly named file would add a counter.
    /// </summary>
    private const int MaxKindsOfEvents = 100;

    private readonly Dictionary<(EventKind Kind, string Path), long> _events = [];
    private readonly LongHistogram _times = new((long)TimeSpan.FromHours(1).TotalNanoseconds, 3);
    private readonly Lock _lock = new();
    private readonly SortedSet<string> _notes = new(StringComparer.Ordinal);
    private string? _neverSynced;
    private string? _emptyReplacement;
    private string? _lostTail;
    private string? _missingFileSync;
    private string? _missingDirectorySync;
    private long _count;

    /// <summary>
    /// The name of a mechanism, such as O_SYNC, that a node uses to persist data but that the sync count does not
    /// include. Null if there is none.
    /// </summary>
    public string? Uncounted { get; set; }

    /// <summary>
    /// The <see cref="Stopwatch"/> timestamp at which the measurement phase began, or null if it has not begun.
    /// </summary>
    public long? MeasuredFrom { get; private set; }

    /// <summary>
    /// The reason why a power-off fault could not determine which data was durable, or null if there was no such
    /// problem.
    /// </summary>
    public string? Doubt { get; private set; }

    /// <summary>
    /// Warnings for the run summary about files that were never synced and errors caused by the seccomp filter.
    /// </summary>
    public IReadOnlyList<string> Notes
    {
        get
        {
            lock (_lock)
            {
                return _neverSynced is null ? [.. _notes] : [_neverSynced, .. _notes];
            }
        }
    }

    /// <summary>
    /// Describes the syncs that the store omitted, for use in the verdict. Null unless a power failure rolled back
    /// a file's tail, the contents of a renamed file, or directory changes out of order.
    /// </summary>
    public string? Reordering
    {
        get
        {
            // A directory sync would not have saved a file that is in place without its contents.
            var directories = _emptyReplacement is null ? _missingDirectorySync : null;
            string?[] clauses = [_emptyReplacement, _lostTail, _missingFileSync, directories];
            return string.Join("; ", clauses.OfType<string>()) is [_, ..] all ? all : null;
        }
    }

    public void BeginMeasuring()
    {
        _ = Take();
        MeasuredFrom = Stopwatch.GetTimestamp();
    }

    public void NoteDoubt(string why) => Doubt ??= why;

    public void Note(string sentence)
    {
        lock (_lock)
        {
            _notes.Add(sentence);
        }
    }

    public void NoteLosses(string node, Rollback undone)
    {
        var suspects = undone.Files;
        if (suspects.MaxBy(file => file.UnsyncedBytes) is { HasLostTail: true } log)
        {
            // A log's lost tail explains lost writes better than a pid file or a temporary file does. A renamed or
            // restored file stays a suspect, because that is how stores replace their data.
            _lostTail = $"{node} lost the most unsynced data in {log.Describe(MeasuredFrom)}";
            suspects = [.. suspects.Where(file => file.History.RenamedFrom is not null || file.Name == NameFate.Back)];
        }

        var files = suspects.Where(file => file.WasNeverSynced).ToList();
        if (files.Count > 0)
        {
            _neverSynced ??= $"{node} lost files that it had never synced ({FileLoss.Describe(files, MeasuredFrom)})";
        }

        var replacements = files.FindAll(file => file is { Name: NameFate.Kept, History.RenamedFrom: not null });
        if (replacements.Count > 0)
        {
            _emptyReplacement = $"{node} renamed files into place without syncing their contents "
                + $"({FileLoss.Describe(replacements, MeasuredFrom)}); sync a file before renaming it";
        }

        var reordered = suspects.Where(file => file.IsReordered).ToList();
        var unsynced = files.FindAll(file => file is { IsReordered: true, Name: NameFate.Lost });
        if (unsynced.Count > 0)
        {
            _missingFileSync = $"{node} lost files that it had never synced ({FileLoss.Describe(unsynced, MeasuredFrom)}); "
                + "only a sync of the file itself makes its contents durable";
        }

        // Exclude files that were never synced: a directory sync would not have saved their contents.
        var unsyncedPaths = unsynced.Select(file => file.Path).ToHashSet();
        reordered.RemoveAll(file => unsyncedPaths.Contains(file.Path));
        if (reordered.Count > 0)
        {
            _missingDirectorySync = "the loss may depend on a reordering that POSIX allows, but that ext4, XFS and btrfs often avoid: "
                + $"{node} lost directory changes despite a later sync ({FileLoss.Describe(reordered, MeasuredFrom)}); "
                + "sync the directory to prevent this";
        }
    }

    public void Count() => Interlocked.Increment(ref _count);

    /// <summary>Counts a file event. File names that differ only in their numbers share a counter.</summary>
    public void Count(ClusterEvent seen)
    {
        var key = (seen.Kind, Number().Replace(seen.Subject, "*"));
        lock (_lock)
        {
            if (_events.TryGetValue(key, out var count) || _events.Count < MaxKindsOfEvents)
            {
                _events[key] = count + 1;
            }
        }
    }

    public void Time(TimeSpan took)
    {
        lock (_lock)
        {
            _times.RecordValue(Math.Min((long)took.TotalNanoseconds, _times.HighestTrackableValue));
        }
    }

    /// <summary>Returns the metrics collected since the last call, and resets them.</summary>
    public SyncMetrics Take()
    {
        lock (_lock)
        {
            var events = _events
                .Select(each => new FileEventCount(EventKinds.WordOf(each.Key.Kind), each.Key.Path, each.Value))
                .ToList();
            var metrics = new SyncMetrics(
                Interlocked.Exchange(ref _count, 0), _times.TotalCount, Micros(50), Micros(99), Uncounted)
            {
                FileEvents = events.Count == 0 ? null : events,
            };
            _times.Reset();
            _events.Clear();
            return metrics;
        }

        double? Micros(double percentile) =>
            _times.TotalCount == 0 ? null : _times.GetValueAtPercentile(percentile) / 1e3;
    }

    // Matches decimal numbers, and hexadecimal numbers that form a whole word.
    [GeneratedRegex(@"(?<![a-z])[a-f]*\d[\da-f]*(?![a-z])|\d+", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Number();
}
