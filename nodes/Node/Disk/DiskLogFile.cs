using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Testbed.Log;

namespace Testbed.Node.Disk;

internal sealed class DiskLogFile(SafeFileHandle handle) : ILogFile
{
    private const int Interrupted = 4;

    public long Length => RandomAccess.GetLength(handle);

    public int Read(long offset, Span<byte> buffer) => RandomAccess.Read(handle, buffer, offset);

    public void Write(long offset, ReadOnlySpan<byte> bytes) => RandomAccess.Write(handle, bytes, offset);

    public void Truncate(long length) => RandomAccess.SetLength(handle, length);

    /// <summary>
    /// Syncs the file's content and length, using fdatasync on Linux. .NET offers only fsync, which also persists the
    /// modification time and so forces an otherwise unnecessary journal commit.
    /// </summary>
    public void Sync()
    {
        if (!OperatingSystem.IsLinux())
        {
            RandomAccess.FlushToDisk(handle);
            return;
        }

        while (SyncData((int)handle.DangerousGetHandle()) != 0)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error != Interrupted)
            {
                throw new IOException(
                    $"cannot sync a log file: {Marshal.GetPInvokeErrorMessage(error)}");
            }
        }

        GC.KeepAlive(handle);
    }

    public void Dispose() => handle.Dispose();

    [DllImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static extern int SyncData(int descriptor);
}
