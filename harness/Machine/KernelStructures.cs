using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Testbed.Harness.Machine;

// These layouts are valid for both x64 and arm64. Pointers are represented as 64-bit integers.

internal enum FileKind
{
    Directory = 0x4000,
    Regular = 0x8000,
    Link = 0xA000,
}

/// <summary>
/// Mirrors <c>struct timespec</c>. Also matches <c>struct statx_timestamp</c>, because that struct's padding is zero.
/// </summary>
internal readonly record struct FileTime(long Seconds, long Nanoseconds);

/// <summary><c>struct statx</c>.</summary>
[StructLayout(LayoutKind.Explicit, Size = 256)]
internal readonly record struct FileStat(
    [field: FieldOffset(8)] ulong AttributeFlags,
    [field: FieldOffset(16)] uint Links,
    [field: FieldOffset(20)] uint User,
    [field: FieldOffset(24)] uint Group,
    [field: FieldOffset(28)] ushort Mode,
    [field: FieldOffset(32)] ulong Inode,
    [field: FieldOffset(40)] long Length,
    [field: FieldOffset(80)] FileTime Born,
    [field: FieldOffset(112)] FileTime Modified,
    [field: FieldOffset(136)] ulong Device)
{
    public FileKind Kind => (FileKind)(Mode & 0xF000);

    /// <summary>True if the file is in persistent memory that is mapped directly (STATX_ATTR_DAX).</summary>
    public bool IsDax => (AttributeFlags & 0x200000) != 0;

    /// <summary>Identifies the file. Includes the birth time, because file systems reuse inode numbers.</summary>
    public (ulong, FileTime) Identity => (Inode, Born);
}

/// <summary>The fixed part of <c>struct linux_dirent64</c>, which is followed by the name.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 1)]
internal readonly record struct DirectoryRecord(ulong Inode, long NextOffset, ushort RecordBytes, byte Type);

/// <summary><c>struct pollfd</c>.</summary>
internal readonly record struct PollRequest(int Descriptor, short Events, short ReturnedEvents = 0);

/// <summary><c>struct iovec</c>.</summary>
internal readonly record struct IoVector(long Address, long Length);

/// <summary><c>struct msghdr</c>.</summary>
internal readonly record struct MessageHeader(
    long Name, long NameBytes, long Vectors, long VectorCount, long Control, long ControlBytes, long Flags)
{
    /// <summary>
    /// Creates a header from the addresses of one <see cref="IoVector"/> and one <see cref="PassedDescriptor"/>.
    /// </summary>
    public static MessageHeader Of(long vector, long passed) => new()
    {
        Vectors = vector, VectorCount = 1, Control = passed, ControlBytes = Unsafe.SizeOf<PassedDescriptor>(),
    };
}

/// <summary><c>struct cmsghdr</c> with one descriptor.</summary>
internal readonly record struct PassedDescriptor(long Bytes, int Level, int Type, int Descriptor, int Padding = 0);

/// <summary><c>struct sock_filter</c>: a classic BPF instruction. Jump offsets count instructions to skip.</summary>
internal readonly record struct FilterStep(ushort Code, byte SkipIfTrue, byte SkipIfFalse, uint Operand);

/// <summary><c>struct sock_fprog</c>.</summary>
internal readonly record struct FilterProgram(long StepCount, long Steps);

[InlineArray(6)]
internal struct CallArguments
{
    private long _first;
}

/// <summary><c>struct seccomp_notif</c>, which ends with <c>struct seccomp_data</c>.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct Notification
{
    public long Id;
    public int Thread;
    public uint Flags;
    public int Number;
    public uint Architecture;
    public long InstructionPointer;
    public CallArguments Arguments;
}

/// <summary><c>struct seccomp_notif_resp</c>.</summary>
internal readonly record struct NotificationResponse(long Id, long Value, int NegatedError, uint Flags);
