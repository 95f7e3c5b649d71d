using System.Diagnostics;
using static System.FormattableString;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>What a node last did to a file. Times are <see cref="Stopwatch"/> timestamps.</summary>
internal readonly record struct FileHistory
{
    /// <summary>It had no durable bytes when the harness first saw it.</summary>
    public bool WasEmpty { get; init; }

    public long? SyncedAt { get; init; }

    /// <summary>The node waits for a sync of it, which the power failure holds.</summary>
    public bool IsSyncHeld { get; init; }

    public string? RenamedFrom { get; init; }

    public long RenamedAt { get; init; }

    public long? RemovedAt { get; init; }
}

/// <summary>What a power failure does to the name of a file.</summary>
internal enum NameFate
{
    Kept,
    Lost,

    /// <summary>The file was removed or replaced, and is back.</summary>
    Back,
}

/// <summary>What a power failure took from one file or directory.</summary>
internal sealed record FileLoss(string Path, long UnsyncedBytes, NameFate Name, FileHistory History)
{
    private const int MaxNamed = 4;

    /// <summary>A change of its name is undone, although a sync of something else came after it.</summary>
    public bool IsReordered { get; init; }

    /// <summary>The node wrote to the file, and did not even begin to sync it.</summary>
    public bool WasNeverSynced => UnsyncedBytes > 0 && History is { WasEmpty: true, SyncedAt: null, IsSyncHeld: false };

    /// <summary>Describes the first few files, and counts the others.</summary>
    public static string Describe(IReadOnlyList<FileLoss> files, long? origin)
    {
        var named = string.Join("; ", files.Take(MaxNamed).Select(file => file.Describe(origin)));
        return files.Count > MaxNamed ? Invariant($"{named}; and {files.Count - MaxNamed} more") : named;
    }

    /// <summary>Such as <c>snapshot: 48 kB written, never synced, renamed from snapshot.tmp at 3.2 s</c>.</summary>
    /// <param name="origin">When the measured time began; null: it has not.</param>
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
                _ => "not synced since the start",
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

/// <summary>What a power failure undid in a data directory.</summary>
/// <param name="Files">Those that are likeliest to show a bug come first.</param>
/// <param name="TornBytes">Bytes that were not synced, and are left all the same.</param>
internal sealed record Rollback(IReadOnlyList<FileLoss> Files, long TornBytes)
{
    public long LostBytes => Files.Sum(file => file.UnsyncedBytes) - TornBytes;
}
