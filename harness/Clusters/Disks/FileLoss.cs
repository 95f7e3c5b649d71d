using System.Diagnostics;
using static System.FormattableString;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>A node's most recent operations on a file. Times are <see cref="Stopwatch"/> timestamps.</summary>
internal readonly record struct FileHistory
{
    /// <summary>True if the file had no durable bytes when the harness first saw it.</summary>
    public bool WasEmpty { get; init; }

    public long? SyncedAt { get; init; }

    /// <summary>True if the power-off fault is blocking a sync of this file.</summary>
    public bool IsSyncHeld { get; init; }

    public string? RenamedFrom { get; init; }

    public long RenamedAt { get; init; }

    public long? RemovedAt { get; init; }
}

/// <summary>The effect of a power failure on a file's directory entry.</summary>
internal enum NameFate
{
    Kept,
    Lost,

    /// <summary>The file had been deleted or replaced, and reappears.</summary>
    Back,
}

/// <summary>The changes to one file or directory that were lost in a power failure.</summary>
internal sealed record FileLoss(string Path, long UnsyncedBytes, NameFate Name, FileHistory History)
{
    private const int MaxNamed = 4;

    /// <summary>
    /// True if the file's creation, rename or deletion was rolled back even though a sync followed it.
    /// </summary>
    public bool IsReordered { get; init; }

    /// <summary>True if the node wrote to the file but never started a sync of it.</summary>
    public bool WasNeverSynced => UnsyncedBytes > 0 && History is { WasEmpty: true, SyncedAt: null, IsSyncHeld: false };

    /// <summary>True if the node syncs the file, but had not synced its latest writes.</summary>
    public bool HasLostTail => UnsyncedBytes > 0 && Name == NameFate.Kept && !WasNeverSynced;

    /// <summary>Describes the losses in the first few files, followed by the number of remaining files.</summary>
    public static string Describe(IReadOnlyList<FileLoss> files, long? origin)
    {
        var named = string.Join("; ", files.Take(MaxNamed).Select(file => file.Describe(origin)));
        return files.Count > MaxNamed ? Invariant($"{named}; and {files.Count - MaxNamed} more") : named;
    }

    /// <summary>
    /// Describes the loss, for example <c>snapshot: 48 kB written, never synced, renamed from snapshot.tmp at 3.2
    /// s</c>.
    /// </summary>
    /// <param name="origin">The timestamp at which the measurement phase began, or null if it has not begun.</param>
    public string Describe(long? origin)
    {
        List<string> clauses = [];
        if (UnsyncedBytes > 0)
        {
            clauses.Add($"{Size(UnsyncedBytes)} written");
            clauses.Add(History switch
            {
                { IsSyncHeld: true } => "sync still in progress",
                { SyncedAt: { } synced } => $"last synced {When(synced)}",
                { WasEmpty: true } => "never synced",
                _ => "not synced since startup",
            });
        }

        if (Name == NameFate.Back)
        {
            clauses.Add(History.RemovedAt is { } removed ? $"removed {When(removed)}" : "replaced");
            clauses.Add("restored because its directory was not synced");
        }
        else if (History.RenamedFrom is { } former && former != Path)
        {
            clauses.Add($"renamed from {former} {When(History.RenamedAt)}");
        }

        if (Name == NameFate.Lost)
        {
            clauses.Add("name not synced");
        }

        var text = $"{Path}: {string.Join(", ", clauses.DefaultIfEmpty("length not synced"))}";
        return string.Concat(text.Select(letter => char.IsControl(letter) ? '?' : letter));

        string When(long time) => origin is { } begun && time >= begun
            ? Invariant($"at {Stopwatch.GetElapsedTime(begun, time).TotalSeconds:F1} s")
            : "before the measurement";
    }

    private static string Size(long bytes) => bytes switch
    {
        < 10_000 => Invariant($"{bytes} B"),
        < 10_000_000 => Invariant($"{bytes / 1e3:F0} kB"),
        _ => Invariant($"{bytes / 1e6:F0} MB"),
    };
}

/// <summary>The changes that a power failure rolled back in a data directory.</summary>
/// <param name="Files">The affected files, starting with those most likely to reveal a bug.</param>
/// <param name="TornBytes">The number of unsynced bytes that survived.</param>
internal sealed record Rollback(IReadOnlyList<FileLoss> Files, long TornBytes)
{
    public long LostBytes => Files.Sum(file => file.UnsyncedBytes) - TornBytes;
}
