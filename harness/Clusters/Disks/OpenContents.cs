using Microsoft.Win32.SafeHandles;
using Testbed.Harness.Clusters.DiskModel;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>The contents of a real file, which the caller keeps open.</summary>
internal sealed class OpenContents(SafeFileHandle file) : IFileContents
{
    public long Length
    {
        get => RandomAccess.GetLength(file);
        set => RandomAccess.SetLength(file, value);
    }

    public IEnumerable<ByteRange> DataIn(ByteRange range)
    {
        var offset = range.From;
        while (Linux.NextData(file, offset) is { } from && from < range.To)
        {
            offset = Math.Max(from + 1, Linux.NextHole(file, from));
            yield return new ByteRange(from, Math.Min(offset, range.To));
        }
    }

    public void Read(long offset, Span<byte> buffer)
    {
        var read = buffer.IsEmpty ? 0 : RandomAccess.Read(file, buffer, offset);
        buffer[read..].Clear();
    }

    public void Write(long offset, ReadOnlySpan<byte> bytes) => RandomAccess.Write(file, bytes, offset);

    public void CopyTo(OpenContents target)
    {
        var buffer = new byte[64 * 1024];
        foreach (var (from, to) in DataIn(ByteRange.Onward(0)))
        {
            for (var offset = from; offset < to; offset += buffer.Length)
            {
                Read(offset, buffer);
                target.Write(offset, buffer);
            }
        }

        target.Length = Length;
    }
}
