using System.Buffers.Binary;
using System.IO.Compression;
using System.IO.Hashing;

namespace Testbed.Results;

/// <summary>
/// Writes one gzip member (RFC 1952) of compressed and uncompressed pieces, which <see cref="GZipStream"/> cannot
/// mix. Several members would be simpler, but some readers stop after the first without an error.
/// </summary>
internal sealed class GzipPieces : IDisposable
{
    private readonly Stream _file;
    private readonly MemoryStream _piece = new();
    private readonly Crc32 _checksum = new();
    private DeflateStream? _deflate;
    private long _length;

    public GzipPieces(Stream file)
    {
        _file = file;
        file.Write([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 255]);
    }

    /// <summary>Compresses and flushes a piece, so that it is readable even if the file is never completed.</summary>
    public void Compress(ReadOnlySpan<byte> text)
    {
        Count(text);
        _piece.SetLength(0);
        _deflate ??= new DeflateStream(_piece, CompressionLevel.Fastest, leaveOpen: true);
        _deflate.Write(text);

        // A flush ends on a byte boundary. The final block that Dispose adds is never copied to the file.
        _deflate.Flush();
        _piece.WriteTo(_file);
    }

    /// <summary>Appends a piece uncompressed, in stored blocks (RFC 1951, 3.2.4).</summary>
    public void Store(ReadOnlySpan<byte> text)
    {
        // Restart the compressor, because its back-references would not account for the stored bytes.
        _deflate?.Dispose();
        _deflate = null;
        Count(text);
        for (int length; (length = Math.Min(text.Length, ushort.MaxValue)) > 0; text = text[length..])
        {
            _file.Write([0, (byte)length, (byte)(length >> 8), (byte)~length, (byte)(~length >> 8)]);
            _file.Write(text[..length]);
        }
    }

    /// <summary>Adds an empty final block, the checksum and the length.</summary>
    public void Complete()
    {
        Span<byte> end = [3, 0, 0, 0, 0, 0, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32LittleEndian(end[2..], _checksum.GetCurrentHashAsUInt32());
        BinaryPrimitives.WriteUInt32LittleEndian(end[6..], unchecked((uint)_length));
        _file.Write(end);
    }

    public void Dispose()
    {
        _deflate?.Dispose();
        _piece.Dispose();
    }

    private void Count(ReadOnlySpan<byte> text)
    {
        _checksum.Append(text);
        _length += text.Length;
    }
}
