using System.Buffers.Text;
using System.Text;

namespace Testbed.Clients.Http;

/// <summary>The encoding in which keys or values are sent to a store.</summary>
public enum ByteEncoding
{
    Raw,
    Base64,

    /// <summary>URL-safe base64. It uses only letters, digits, '-' and '_', so it never needs escaping.</summary>
    Base64url,
    Hex,
}

internal static class ByteEncodings
{
    public static byte[] Encode(this ByteEncoding encoding, ReadOnlySpan<byte> bytes) => encoding switch
    {
        ByteEncoding.Base64 => Encoding.ASCII.GetBytes(Convert.ToBase64String(bytes)),
        ByteEncoding.Base64url => Base64Url.EncodeToUtf8(bytes),
        ByteEncoding.Hex => Encoding.ASCII.GetBytes(Convert.ToHexStringLower(bytes)),
        _ => bytes.ToArray(),
    };

    /// <summary>
    /// Decodes text. Invalid input is returned unchanged, so that the checker reports it as a corrupt value.
    /// </summary>
    public static byte[] Decode(this ByteEncoding encoding, byte[] text) => TryDecode(encoding, text) ?? text;

    /// <summary>Decodes text that may be truncated, ignoring an incomplete base64 or hex group at the end.</summary>
    public static byte[] DecodeBeginning(this ByteEncoding encoding, byte[] text)
    {
        const int GroupLength = 4;
        return TryDecode(encoding, text) ?? encoding.Decode(text[..^(text.Length % GroupLength)]);
    }

    private static byte[]? TryDecode(ByteEncoding encoding, byte[] text)
    {
        try
        {
            return encoding switch
            {
                ByteEncoding.Base64 => Convert.FromBase64String(Encoding.Latin1.GetString(text)),
                ByteEncoding.Base64url => Base64Url.DecodeFromUtf8(text),
                ByteEncoding.Hex => Convert.FromHexString(Encoding.Latin1.GetString(text).Trim()),
                _ => text,
            };
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
