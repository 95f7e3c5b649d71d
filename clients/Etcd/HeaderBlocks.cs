using System.Buffers;
using System.Text;

namespace Testbed.Clients.Etcd;

/// <summary>
/// Encodes and decodes the HPACK (RFC 7541) header blocks of one connection. The encoder writes only uncompressed
/// literals.
/// </summary>
internal sealed class HeaderBlocks
{
    private const int StaticEntries = 61;

    /// <summary>
    /// The maximum number of entries in a dynamic table of the default size. The decoder does not track evictions,
    /// because the sender never refers to an evicted entry.
    /// </summary>
    private const int MaxEntries = 4096 / 32;

    /// <summary>Entries 8 to 14 of the static table. The other entries do not affect a call's result.</summary>
    private static readonly string[] Statuses = ["200", "204", "206", "304", "400", "404", "500"];

    /// <summary>The printable symbols of HPACK's canonical Huffman code, indexed by code length.</summary>
    private static readonly string[] Symbols =
    [
        "", "", "", "", "", "012aceiost", " %-./3456789=A_bdfghlmnpru", ":BCDEFGHIJKLMNOPQRSTUVWYjkqvwxyz", "&*,;XZ",
        "", "!\"()?", "'+|", "#>", "\0$@[]~", "^}", "<`{", "", "", "", "\\",
    ];

    private readonly (string Name, string Value)[] _table = new (string, string)[MaxEntries];
    private long _added;

    /// <summary>Writes an ASCII header field as a literal without indexing.</summary>
    public static void Write(IBufferWriter<byte> block, string name, string value)
    {
        block.Write<byte>([0]);
        foreach (var text in (ReadOnlySpan<string>)[name, value])
        {
            block.Write([(byte)Math.Min(text.Length, 127)]);
            for (var rest = text.Length - 127; rest >= 0; rest = rest < 128 ? -1 : rest >> 7)
            {
                block.Write([(byte)(rest < 128 ? rest : rest | 128)]);
            }

            Encoding.ASCII.GetBytes(text, block);
        }
    }

    /// <summary>Reads the next field and advances past it. Returns an empty name for a table size update.</summary>
    public (string Name, string Value) Read(ref ReadOnlySpan<byte> block)
    {
        var first = block[0];
        var index = Integer(ref block, first switch { >= 128 => 127, >= 64 => 63, >= 32 => 31, _ => 15 });
        if (first is >= 128 or (>= 32 and < 64))
        {
            return first >= 128 ? At(index) : ("", "");
        }

        var field = (index == 0 ? Text(ref block) : At(index).Name, Text(ref block));
        if (first >= 64)
        {
            _table[_added++ % MaxEntries] = field;
        }

        return field;
    }

    private (string Name, string Value) At(int index) =>
        index is >= 8 and <= 14 ? (":status", Statuses[index - 8])
        : index <= StaticEntries ? ("", "")
        : index - StaticEntries <= Math.Min(_added, MaxEntries) ? _table[(_added + StaticEntries - index) % MaxEntries]
        : throw new InvalidDataException("the header index is not in the HPACK table");

    private static int Integer(ref ReadOnlySpan<byte> block, int mask)
    {
        var (value, length) = (block[0] & mask, 1);
        for (var hasMore = value == mask; hasMore; hasMore = block[length++] >= 128)
        {
            value = checked(value + (int)((long)(block[length] & 127) << (7 * (length - 1))));
        }

        block = block[length..];
        return value;
    }

    private static string Text(ref ReadOnlySpan<byte> block)
    {
        var isCoded = block[0] >= 128;
        var length = Integer(ref block, 127);
        var bytes = block[..length];
        block = block[length..];
        if (!isCoded)
        {
            return Encoding.Latin1.GetString(bytes);
        }

        // Decode the canonical Huffman code bit by bit. The offset is the value of the bits read so far, minus the
        // first code of the same length.
        var (text, offset, bits) = (new StringBuilder(), 0, 0);
        for (var i = 0; i < 8 * bytes.Length; i++)
        {
            offset = (2 * (offset - Symbols[bits].Length)) + ((bytes[i / 8] >> (7 - (i % 8))) & 1);
            if (++bits == Symbols.Length)
            {
                return text.Append('?').ToString();
            }

            if (offset < Symbols[bits].Length)
            {
                text.Append(Symbols[bits][offset]);
                (offset, bits) = (0, 0);
            }
        }

        return text.ToString();
    }
}
