using System.IO.Compression;
using System.Text;

namespace Testbed.Results;

/// <summary>
/// Text in UTF-8 from whatever a history is packed in, told by its first bytes and not by its name. What
/// cannot be unpacked here is refused by name.
/// </summary>
internal static class HistorySource
{
    private const int MaxLayers = 4;

    private static readonly (byte[] Magic, string Name, string Unpack)[] Others =
    [
        ([0x28, 0xb5, 0x2f, 0xfd], "zstd", "zstd -dc"),
        ([0xfd, (byte)'7', (byte)'z', (byte)'X', (byte)'Z', 0], "xz", "xz -dc"),
        ([(byte)'B', (byte)'Z', (byte)'h'], "bzip2", "bzip2 -dc"),
        ([0x04, 0x22, 0x4d, 0x18], "lz4", "lz4 -dc"),
        ([(byte)'7', (byte)'z', 0xbc, 0xaf], "7-Zip", "7z x -so"),
    ];

    /// <summary>
    /// The text of a file; throws <see cref="ResultsException"/> for what cannot be read.
    /// </summary>
    public static Stream Open(Stream raw, string name)
    {
        for (var layer = 0; layer < MaxLayers; layer++)
        {
            var peeked = new PeekedStream(raw);
            var head = peeked.Head;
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
            var text = EncodingOf(head) is { } encoding
                ? Encoding.CreateTranscodingStream(peeked, encoding, Encoding.UTF8)
                : peeked;
            return layer > 0 ? new AheadStream(text) : text;
        }

        throw new ResultsException($"{name} is compressed more than {MaxLayers - 1} times over.");
    }

    private static void RefuseOthers(ReadOnlySpan<byte> head, string name)
    {
        foreach (var (magic, packing, unpack) in Others)
        {
            if (head.StartsWith(magic))
            {
                throw new ResultsException(
                    $"{name} is compressed with {packing}, which is not read here: "
                    + $"{unpack} {name} | harness check -");
            }
        }

        if (head.Length > 262 && head[257..262].SequenceEqual("ustar"u8))
        {
            throw new ResultsException($"{name} is a tar archive: take the history out of it first.");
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
                    $"{name} is a zip archive with {files.Count} files: take the history out of it first.");
        }
        catch (InvalidDataException e)
        {
            throw new ResultsException($"{name} is a zip archive that is damaged or cut off.", e);
        }
    }

    /// <summary>The encoding by its mark, or by where the zeros stand; null for UTF-8.</summary>
    private static Encoding? EncodingOf(ReadOnlySpan<byte> head) => head switch
    {
        [0xff, 0xfe, 0, 0, ..] => Encoding.UTF32,
        [0, 0, 0xfe, 0xff, ..] => new UTF32Encoding(bigEndian: true, byteOrderMark: true),
        [0xff, 0xfe, ..] or [not 0, 0, not 0, 0, ..] => Encoding.Unicode,
        [0xfe, 0xff, ..] or [0, not 0, 0, not 0, ..] => Encoding.BigEndianUnicode,
        _ => null,
    };
}
