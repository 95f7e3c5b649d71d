using System.Buffers.Text;
using System.Text.Json;

namespace Testbed.Clients.Embedded;

/// <summary>The message id that matches a reply to its request, and the id's position in the line.</summary>
internal readonly record struct MessageNumber(long Value, int Start, int End)
{
    private const int DepthOfBody = 2;

    public static MessageNumber? OfRequest(ReadOnlySpan<byte> line) => Find(line, "msg_id"u8);

    public static MessageNumber? OfReply(ReadOnlySpan<byte> line) => Find(line, "in_reply_to"u8);

    /// <summary>Returns a copy of the line with this id replaced by another.</summary>
    public byte[] Replace(ReadOnlySpan<byte> line, long other)
    {
        Span<byte> digits = stackalloc byte[20];
        Utf8Formatter.TryFormat(other, digits, out var length);
        return [.. line[..Start], .. digits[..length], .. line[End..]];
    }

    private static MessageNumber? Find(ReadOnlySpan<byte> line, ReadOnlySpan<byte> name)
    {
        try
        {
            var json = new Utf8JsonReader(line);
            while (json.Read())
            {
                if (json is { TokenType: JsonTokenType.PropertyName, CurrentDepth: DepthOfBody }
                    && json.ValueTextEquals(name))
                {
                    json.Read();
                    return new MessageNumber(json.GetInt64(), (int)json.TokenStartIndex, (int)json.BytesConsumed);
                }
            }

            return null;
        }
        catch (Exception wrong) when (wrong is JsonException or InvalidOperationException or FormatException)
        {
            return null;
        }
    }
}
