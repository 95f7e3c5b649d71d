using Testbed.Harness.Machine;
using static Testbed.Harness.Clusters.Disks.Parameter;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>Classifies system calls by their effect on durability.</summary>
internal enum CallKind
{
    FileSync,
    DataSync,
    MapSync,
    SystemSync,
    Open,
    Write,
    Truncate,
    Allocate,
    Map,
    Rename,
    Removal,

    /// <summary>A <c>connect</c> call. Intercepted only when a <see cref="ConnectRedirect"/> is in use.</summary>
    Connect,

    /// <summary>Installs a signal handler, whose flags determine whether an interrupted call fails.</summary>
    SignalAction,

    /// <summary>
    /// <c>io_uring_setup</c>. io_uring bypasses the filter, but libraries fall back if it is unavailable.
    /// </summary>
    Ring,

    /// <summary>Enables a mechanism that can make data durable without any intercepted system call.</summary>
    Bypass,
}

/// <summary>
/// The meaning of a system call argument. For a call that involves two files, the values describe the file being
/// modified.
/// </summary>
internal enum Parameter
{
    Other,
    Descriptor,
    Directory,
    Path,
    NewDirectory,
    NewPath,
    Address,
    Vectors,
    Count,
    Offset,
    OffsetPointer,
    Protection,
    Flags,
    FlagsPointer,
    Request,
    Signal,
}

/// <summary>A system call that the filter intercepts, with its numbers on x64 and arm64.</summary>
internal sealed record WatchedCall(string Name, int? X64, int? Arm64, CallKind Kind, params Parameter[] Parameters)
{
    /// <summary>RWF_DSYNC and RWF_SYNC.</summary>
    public const uint DurableWriteFlags = 2 | 4;

    private const Parameter At = Parameter.Directory;
    private const Parameter PathName = Parameter.Path;

    private static readonly WatchedCall Open = new("open", 2, null, CallKind.Open, PathName, Flags);
    private static readonly WatchedCall OpenAt = new("openat", 257, 56, CallKind.Open, At, PathName, Flags);
    private static readonly WatchedCall WriteWithFlags =
        new("pwritev2", 328, 287, CallKind.Write, Descriptor, Vectors, Count, Offset, Other, Flags);

    // sync_file_range is omitted: it writes no metadata and flushes no cache, so it makes nothing durable.
    private static readonly WatchedCall[] Always =
    [
        new("fsync", 74, 82, CallKind.FileSync, Descriptor),
        new("fdatasync", 75, 83, CallKind.DataSync, Descriptor),
        new("msync", 26, 227, CallKind.MapSync, Address, Count, Flags) { AnyFlag = 4 }, // MS_SYNC
        new("syncfs", 306, 267, CallKind.SystemSync, Descriptor),
        new("sync", 162, 81, CallKind.SystemSync),
        new("openat2", 437, 437, CallKind.Open, At, PathName, FlagsPointer),
        new("sigaction", 13, 134, CallKind.SignalAction, Signal, Address),
        new("io_uring", 425, 425, CallKind.Ring),
        new("kernel AIO", 206, 0, CallKind.Bypass),
    ];

    private static readonly WatchedCall[] OnNames =
    [
        new("rename", 82, null, CallKind.Rename, PathName, NewPath),
        new("renameat", 264, 38, CallKind.Rename, At, PathName, NewDirectory, NewPath),
        new("renameat2", 316, 276, CallKind.Rename, At, PathName, NewDirectory, NewPath, Flags),
        new("unlink", 87, null, CallKind.Removal, PathName),
        new("rmdir", 84, null, CallKind.Removal, PathName),
        new("unlinkat", 263, 35, CallKind.Removal, At, PathName),
    ];

    public static WatchedCall Connect { get; } = new("connect", 42, 203, CallKind.Connect, Descriptor, Address, Count);

    public static WatchedCall Foreign { get; } = new("32-bit system calls", null, null, CallKind.Bypass);

    /// <summary>The calls that can make data durable. These suffice to simulate a slow or failing disk.</summary>
    public static IReadOnlyList<WatchedCall> Syncs { get; } =
    [
        .. Always,
        Open with { AnyFlag = Linux.DataSync },
        OpenAt with { AnyFlag = Linux.DataSync },
        WriteWithFlags with { AnyFlag = DurableWriteFlags },
    ];

    /// <summary>The calls that can trigger a fault.</summary>
    public static IReadOnlyList<WatchedCall> SyncsAndNames { get; } = [.. Syncs, .. OnNames];

    /// <summary>The calls that must be tracked to simulate a power failure.</summary>
    public static IReadOnlyList<WatchedCall> SyncsAndChanges { get; } =
    [
        new("write", 1, 64, CallKind.Write, Descriptor, Other, Count),
        new("pwrite", 18, 68, CallKind.Write, Descriptor, Other, Count, Offset),
        new("writev", 20, 66, CallKind.Write, Descriptor, Vectors, Count),
        new("pwritev", 296, 70, CallKind.Write, Descriptor, Vectors, Count, Offset),
        WriteWithFlags,
        .. Always,
        new("sendfile", 40, 71, CallKind.Write, Descriptor, Other, Other, Count),
        new("splice", 275, 76, CallKind.Write, Other, Other, Descriptor, OffsetPointer, Count),
        new("copy_file_range", 326, 285, CallKind.Write, Other, Other, Descriptor, OffsetPointer, Count),
        new("ioctl", 16, 29, CallKind.Write, Descriptor, Request) { OnlyRequest = 0x40049409 }, // FICLONE
        Open with { AnyFlag = Linux.Truncate },
        OpenAt with { AnyFlag = Linux.Truncate },
        new("creat", 85, null, CallKind.Truncate, PathName),
        new("truncate", 76, 45, CallKind.Truncate, PathName, Count),
        new("ftruncate", 77, 46, CallKind.Truncate, Descriptor, Count),
        new("fallocate", 285, 47, CallKind.Allocate, Descriptor, Flags, Offset, Count),
        new("mmap", 9, 222, CallKind.Map, Other, Other, Protection, Flags, Descriptor) { AnyFlag = 1 }, // MAP_SHARED
        .. OnNames,
    ];

    /// <summary>If set, the call is intercepted only when it has at least one of these flags.</summary>
    public uint? AnyFlag { get; init; }

    /// <summary>If set, an <c>ioctl</c> is intercepted only when it has this request code.</summary>
    public uint? OnlyRequest { get; init; }

    public int? Number => Linux.IsArm ? Arm64 : X64;

    /// <summary>Returns the parameter's position, or -1 if the call has no such parameter.</summary>
    public int IndexOf(Parameter parameter) => Array.IndexOf(Parameters, parameter);
}
