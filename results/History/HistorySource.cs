using System.Buffers;
using System.IO.Compression;
using System.IO.Pipelines;
using System.Text;

namespace Testbed.Results;

/// <summary>
/// Decompresses a history and converts it to UTF-8. The format is detected from the first bytes, not the file name.
/// Unsupported formats are rejected with a message that names the format.
/// </summary>
internal sealed class HistorySource : IDisposable
{
    private const int MaxLayers = 4;
    private const int HeadBytes = 512;
    private const int PieceBytes = 1 << 18;

    private static readonly (byte[] Magic, string Name, string Unpack)[] Others =
    [
        ([0x28, 0xb5, 0x2f, 0xfd], "zstd", "zstd -dc"),
        ([0xfd, (byte)'7', (byte)'z', (byte)'X', (byte)'Z', 0], "xz", "xz -dc"),
        ([(byte)'B', (byte)'Z', (byte)'h'], "bzip2", "bzip2 -dc"),
        ([0x04, 0x22, 0x4d, 0x18], "lz4", "lz4 -dc"),
        ([(byte)'7', (byte)'z', 0xbc, 0xaf], "7-Zip", "7z x -so"),
    ];

    private readonly Stream _text;
    private readonly Task _unpacking;

    /// <summary>
    /// Starts reading ahead in the background, since decompression and parsing each keep one CPU busy. Throws
    /// <see cref="ResultsException"/> if the format is not supported.
    /// </summary>
    public HistorySource(Stream raw, string name)
    {
        var text = Unpack(raw, name);
        var pipe = new Pipe(new PipeOptions(
            pauseWriterThreshold: 4 * PieceBytes, resumeWriterThreshold: 3 * PieceBytes,
            minimumSegmentSize: PieceBytes, useSynchronizationContext: false));
        _text = pipe.Reader.AsStream();
        _unpacking = Task.Run(async () =>
        {
            try
            {
                await text.CopyToAsync(pipe.Writer);
            }
            finally
            {
                await pipe.Writer.CompleteAsync();
                await text.DisposeAsync();
            }
        });
    }

    /// <summary>
    /// Reads decompressed text. A background error is rethrown after all preceding data has been returned.
    /// </summary>
    public int Read(byte[] buffer, int offset)
    {
        var count = _text.Read(buffer, offset, buffer.Length - offset);
        if (count == 0)
        {
            _unpacking.GetAwaiter().GetResult();
        }

        return count;
    }

    public void Dispose() => _text.Dispose();

    private static Stream Unpack(Stream raw, string name)
    {
        for (var layer = 0; layer < MaxLayers; layer++)
        {
            var reader = PipeReader.Create(raw, new(bufferSize: PieceBytes, leaveOpen: layer == 0));
            ReadOnlySpan<byte> head = Head(reader);
            var peeked = reader.AsStream();
            if (head.StartsWith((ReadOnlySpan<byte>)[0x1f, 0x8b]))
            {
                raw = new GZipStream(peeked, CompressionMode.Decompress);
                continue;
            }

            if (head.StartsWith("PK\u0003\u0004"u8))
            {
                raw = OnlyEntry(peeked, name);
                continue;
            }

            RefuseOthers(head, name);
            return EncodingOf(head) is { } encoding
                ? Encoding.CreateTranscodingStream(peeked, encoding, Encoding.UTF8)
                : peeked;
        }

        throw new ResultsException($"{name} is compressed more than {MaxLayers - 1} times; decompress it first.");
    }

    /// <summary>Peeks at the first bytes without consuming them, which also works for a pipe.</summary>
    private static byte[] Head(PipeReader reader)
    {
        try
        {
            var begin = reader.ReadAtLeastAsync(HeadBytes).AsTask().GetAwaiter().GetResult().Buffer;
            var head = begin.Slice(0, Math.Min(begin.Length, HeadBytes)).ToArray();
            reader.AdvanceTo(begin.Start);
            return head;
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException)
        {
            // The file is damaged. The next read reports the error again.
            return [];
        }
    }

    private static void RefuseOthers(ReadOnlySpan<byte> head, string name)
    {
        foreach (var (magic, packing, unpack) in Others)
        {
            if (head.StartsWith(magic))
            {
                throw new ResultsException(
                    $"{name} is compressed with {packing}, which is not supported; use: "
                    + $"{unpack} {name} | harness check -");
            }
        }

        if (head.Length > 262 && head[257..262].SequenceEqual("ustar"u8))
        {
            throw new ResultsException($"{name} is a tar archive: extract the history first.");
        }
    }

    private static Stream OnlyEntry(Stream zip, string name)
    {
        try
        {
            var files = new ZipArchive(zip).Entries.Where(entry => entry.Length > 0).ToList();
            return files is [var only]
                ? only.Open()
                : throw new ResultsException(
                    $"{name} is a zip archive with {files.Count} files: extract the history first.");
        }
        catch (InvalidDataException e)
        {
            throw new ResultsException($"{name} is a corrupt or truncated zip archive.", e);
        }
    }

    /// <summary>
    /// Detects the encoding from the byte-order mark or the position of zero bytes. Returns null for UTF-8.
    /// </summary>
    private static Encoding? EncodingOf(ReadOnlySpan<byte> head) => head switch
    {
        [0xff, 0xfe, 0, 0, ..] => Encoding.UTF32,
        [0, 0, 0xfe, 0xff, ..] => new UTF32Encoding(bigEndian: true, byteOrderMark: true),
        [0xff, 0xfe, ..] or [not 0, 0, not 0, 0, ..] => Encoding.Unicode,
        [0xfe, 0xff, ..] or [0, not 0, 0, not 0, ..] => Encoding.BigEndianUnicode,
        _ => null,
    };
}
