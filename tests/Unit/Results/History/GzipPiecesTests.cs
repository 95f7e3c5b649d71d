using System.IO.Compression;
using CsCheck;
using Testbed.Results;

namespace Testbed.Tests.Unit.Results;

public sealed class GzipPiecesTests
{
    private const int HeaderBytes = 10;

    [Fact]
    public void Compressed_and_stored_pieces_are_one_gzip_member_with_their_text()
    {
        // Few seeds, so that pieces repeat and deflate refers back to earlier ones.
        var piece = Gen.Select(
            Gen.OneOf(Gen.Int[1, 40], Gen.Int[60_000, 140_000]), Gen.OneOf(1, 3, 256), Gen.Int[0, 2],
            Gen.Bool);
        piece.Array[1, 6].Sample(pieces =>
        {
            using MemoryStream file = new(), expected = new();
            using var zip = new GzipPieces(file);
            foreach (var (length, letters, seed, isStored) in pieces)
            {
                var random = new Random(seed);
                byte[] text = [.. Enumerable.Range(0, length).Select(_ => (byte)random.Next(letters))];
                if (isStored)
                {
                    zip.Store(text);
                }
                else
                {
                    zip.Compress(text);
                }

                expected.Write(text);
            }

            zip.Complete();
            var bytes = file.ToArray();

            // The first reader tests checksum and length; the second stops at the end of the first member.
            using var gzip = new GZipStream(new MemoryStream(bytes), CompressionMode.Decompress);
            using var member = new DeflateStream(new MemoryStream(bytes[HeaderBytes..]), CompressionMode.Decompress);
            return ((Stream[])[gzip, member]).All(reader =>
            {
                using var read = new MemoryStream();
                reader.CopyTo(read);
                return read.ToArray().AsSpan().SequenceEqual(expected.ToArray());
            });
        }, iter: 100, threads: 1);
    }
}
