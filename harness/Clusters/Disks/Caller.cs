using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Testbed.Harness.Machine;
using static System.FormattableString;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>A line of <c>/proc/PID/maps</c>: an address range that maps a file at the given offset.</summary>
internal readonly record struct Mapping(long Start, long End, long Offset, ulong Inode, string Path);

/// <summary>
/// Inspects the thread that made a system call, through /proc. Throws <see cref="IOException"/> on failure.
/// </summary>
internal readonly struct Caller(int thread)
{
    private const int MaxPathBytes = 4096;
    private const int MaxVectors = 1024;

    /// <summary>The thread's user-mode CPU time, in ticks of 10 ms.</summary>
    public long UserTicks => Activity().UserTicks;

    /// <summary>
    /// Returns true if the thread may still be inside a file write: it is running or in uninterruptible sleep, and has
    /// used no user time since the write began.
    /// </summary>
    /// <param name="userTicks">The thread's user-mode CPU time before the write, in clock ticks. An increase of one
    /// tick is ignored, because rounding alone can cause it.</param>
    public bool MayBeWritingSince(long userTicks)
    {
        var now = Activity();
        return now.State is 'R' or 'D' && now.UserTicks <= userTicks + 1;
    }

    public string LinkTo(string fullPath) => Path.Join(Proc("root"), fullPath);

    public string LinkTo(int descriptor) =>
        descriptor == Linux.CurrentDirectory ? Proc("cwd") : Proc(Invariant($"fd/{descriptor}"));

    /// <summary>Returns a descriptor's file position and open flags.</summary>
    public (long Position, int Flags) StateOf(int descriptor)
    {
        if (Head(Invariant($"fdinfo/{descriptor}")).Split('\t', '\n') is not ["pos:", var at, "flags:", var flags, ..])
        {
            throw new IOException("cannot read a file descriptor's position from /proc");
        }

        return (long.Parse(at, CultureInfo.InvariantCulture), Convert.ToInt32(flags, 8));
    }

    /// <summary>Returns the mask of signals that the process handles, with signal 1 as the lowest bit.</summary>
    public ulong CaughtSignals() => Convert.ToUInt64(Status("SigCgt:\t") ?? "0", 16);

    /// <summary>Returns the thread's process id, or null if the thread has exited.</summary>
    public int? ProcessId() => Status("Tgid:\t") is { } id ? int.Parse(id, CultureInfo.InvariantCulture) : null;

    public IEnumerable<Mapping> SharedMappings()
    {
        foreach (var line in File.ReadLines(Proc("maps")))
        {
            if (line.Split(' ', 6) is [var addresses, [.., 's'], var offset, _, var inode, var path]
                && addresses.Split('-') is [var start, var end])
            {
                yield return new Mapping(
                    Convert.ToInt64(start, 16), Convert.ToInt64(end, 16), Convert.ToInt64(offset, 16),
                    ulong.Parse(inode, CultureInfo.InvariantCulture), path.TrimStart());
            }
        }
    }

    /// <summary>
    /// Reads a path argument and converts it to a path that the harness can open. Returns null if the memory cannot be
    /// read.
    /// </summary>
    public string? PathAt(int directory, long address)
    {
        var bytes = Memory(address, stackalloc byte[MaxPathBytes]);
        var length = bytes.IndexOf((byte)0);
        if (length <= 0)
        {
            return null;
        }

        var path = Encoding.UTF8.GetString(bytes[..length]);
        return Path.Join(path[0] == '/' ? Proc("root") : LinkTo(directory), path);
    }

    /// <summary>Reads a 64-bit integer from the thread's memory. Returns null if it cannot be read.</summary>
    public long? NumberAt(long address) =>
        MemoryMarshal.TryRead<long>(Memory(address, stackalloc byte[sizeof(long)]), out var number) ? number : null;

    /// <summary>Returns the total length of a <c>struct iovec</c> array, or null if it cannot be read.</summary>
    public long? BytesOfVectors(long address, long count)
    {
        var vectors = new IoVector[Math.Clamp(count, 0, MaxVectors)];
        var bytes = MemoryMarshal.AsBytes(vectors.AsSpan());
        if (Memory(address, bytes).Length < bytes.Length)
        {
            return null;
        }

        return vectors.Sum(vector => Math.Clamp(vector.Length, 0, int.MaxValue));
    }

    private (char State, long UserTicks) Activity()
    {
        const int UserTimeField = 11;
        try
        {
            // Read the per-thread stat file, because /proc/PID/stat reports CPU time for the whole process.
            var stat = Head(Invariant($"task/{thread}/stat"));
            var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
            return (fields[0][0], long.Parse(fields[UserTimeField], CultureInfo.InvariantCulture));
        }
        catch (IOException)
        {
            // The thread has exited.
            return default;
        }
    }

    private string? Status(string field)
    {
        try
        {
            var line = File.ReadLines(Proc("status")).First(each => each.StartsWith(field, StringComparison.Ordinal));
            return line[field.Length..];
        }
        catch (IOException)
        {
            // The thread has exited.
            return null;
        }
    }

    private string Proc(string name) => Invariant($"/proc/{thread}/{name}");

    private string Head(string name)
    {
        Span<byte> bytes = stackalloc byte[256];
        using var file = Linux.Open(Proc(name)) ?? throw Linux.Failure(Proc(name));
        return Encoding.ASCII.GetString(bytes[..RandomAccess.Read(file, bytes, 0)]);
    }

    /// <summary>
    /// Reads the thread's memory, or returns an empty span on failure. Under Yama, a non-root process can only read its
    /// own descendants.
    /// </summary>
    public Span<byte> Memory(long address, Span<byte> buffer)
    {
        try
        {
            using var memory = Linux.Open(Proc("mem"));
            return memory is null || address <= 0 ? [] : buffer[..RandomAccess.Read(memory, buffer, address)];
        }
        catch (IOException)
        {
            return [];
        }
    }
}
