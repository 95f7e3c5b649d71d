using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>Accesses inode flags and extended attributes. Throws <see cref="IOException"/> on failure.</summary>
internal static class InodeAttributes
{
    // XATTR_LIST_MAX and XATTR_SIZE_MAX.
    private const int MaxBytes = 64 * 1024;

    /// <summary>Returns true if the chattr(1) flag S or D is set, so the kernel syncs changes automatically.</summary>
    public static bool IsSynchronous(SafeFileHandle file)
    {
        const uint GetFlags = 0x80086601;
        const int Synchronous = 0x8, DirectorySynchronous = 0x10000;
        using var readable = Linux.Reopen(file, 0);
        var flags = 0L;
        return Ioctl(readable, GetFlags, ref flags) == 0 && (flags & (Synchronous | DirectorySynchronous)) != 0;
    }

    /// <summary>Copies the extended attributes of a file or directory.</summary>
    public static void CopyExtended(SafeFileHandle original, string copy)
    {
        var source = Linux.Text(Linux.LinkTo(original));
        var names = new byte[MaxBytes];
        var value = new byte[MaxBytes];

        // listxattr fails if the file system does not support extended attributes.
        var rest = names.AsSpan(0, (int)Math.Max(0, List(source, names, names.Length)));
        while (!rest.IsEmpty)
        {
            var name = rest[..(rest.IndexOf((byte)0) + 1)].ToArray();
            rest = rest[name.Length..];
            var bytes = Get(source, name, value, value.Length);
            var isCopied = bytes >= 0 && Set(Linux.Text(copy), name, value, bytes, 0) == 0;

            // The OS sets security labels on the copy itself, and may forbid changing them.
            if (!isCopied && !name.AsSpan().StartsWith("security."u8))
            {
                throw Linux.Failure($"an extended attribute of {copy}");
            }
        }
    }

    [DllImport("libc", EntryPoint = "ioctl")]
    private static extern int Ioctl(SafeFileHandle file, nuint request, ref long flags);

    [DllImport("libc", EntryPoint = "listxattr")]
    private static extern nint List(byte[] path, [Out] byte[] names, nint bytes);

    [DllImport("libc", EntryPoint = "getxattr", SetLastError = true)]
    private static extern nint Get(byte[] path, byte[] name, [Out] byte[] value, nint bytes);

    [DllImport("libc", EntryPoint = "lsetxattr", SetLastError = true)]
    private static extern int Set(byte[] path, byte[] name, byte[] value, nint bytes, int flags);
}
