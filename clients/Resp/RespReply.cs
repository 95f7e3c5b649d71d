using System.Globalization;
using System.Text;

namespace Testbed.Clients.Resp;

/// <summary>A RESP2 reply.</summary>
/// <param name="Type">The first byte of the reply, which identifies its type.</param>
/// <param name="Bytes">The content of a string or an error. Null for a null string and for other types.</param>
internal readonly record struct RespReply(char Type, byte[]? Bytes = null, long Number = 0, RespReply[]? Items = null)
{
    private const int MaxDepth = 8;

    public bool IsError => Type == '-';

    public string Text => Encoding.UTF8.GetString(Bytes ?? []);

    /// <summary>The first word of an error; null for other replies.</summary>
    public string? Error => IsError ? Text.Split(' ', 2)[0] : null;

    /// <summary>
    /// Parses the first reply and returns its length, or 0 if it is incomplete. Throws if it is malformed.
    /// </summary>
    public static int Read(ReadOnlySpan<byte> bytes, out RespReply reply, int depth = 0)
    {
        var length = ReadInPlace(bytes, out reply, out var bulk, depth);
        if (!bulk.IsEmpty)
        {
            reply = reply with { Bytes = bulk.ToArray() };
        }

        return length;
    }

    /// <summary>Like <see cref="Read"/>, but leaves it to the caller to copy the content of a bulk string.</summary>
    public static int ReadInPlace(
        ReadOnlySpan<byte> bytes, out RespReply reply, out ReadOnlySpan<byte> bulk, int depth = 0)
    {
        reply = default;
        bulk = default;
        var end = bytes.IndexOf("\r\n"u8);
        if (end < 0)
        {
            return 0;
        }

        var (type, length) = ((char)bytes[0], end + 2);
        var number = type is ':' or '$' or '*'
            ? long.Parse(bytes[1..end], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture) : 0;
        switch (type)
        {
            case '+' or '-':
                reply = new RespReply(type, bytes[1..end].ToArray());
                return length;
            case ':':
            case '$' or '*' when number == -1:
                reply = new RespReply(type, Number: number);
                return length;
            case '$' or '*' when number > bytes.Length - length - (type == '$' ? 2 : 0):
                return 0;
            case '$' when number >= 0 && bytes[(length + (int)number)..].StartsWith("\r\n"u8):
                reply = new RespReply(type, Bytes: []);
                bulk = bytes.Slice(length, (int)number);
                return length + (int)number + 2;
            case '*' when number >= 0 && depth < MaxDepth:
                var items = new RespReply[number];
                foreach (ref var item in items.AsSpan())
                {
                    var taken = Read(bytes[length..], out item, depth + 1);
                    if (taken == 0)
                    {
                        return 0;
                    }

                    length += taken;
                }

                reply = new RespReply(type, Items: items);
                return length;
            default:
                throw new InvalidDataException("invalid RESP reply");
        }
    }
}
