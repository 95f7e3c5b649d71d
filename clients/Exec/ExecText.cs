using System.Buffers;
using System.Buffers.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace Testbed.Clients.Exec;

/// <summary>
/// Encodes keys and values as JSON strings. Valid UTF-8 is sent as text, and anything else in base64 with the prefix
/// <c>base64:</c>. Text that itself starts with that prefix is also encoded, so that no string is ambiguous.
/// </summary>
internal static class ExecText
{
    private static ReadOnlySpan<byte> Mark => "base64:"u8;

    public static void Write(Utf8JsonWriter json, ReadOnlySpan<byte> name, ReadOnlySpan<byte> bytes)
    {
        if (Utf8.IsValid(bytes) && !bytes.StartsWith(Mark))
        {
            json.WriteString(name, bytes);
            return;
        }

        var text = ArrayPool<byte>.Shared.Rent(Mark.Length + Base64.GetMaxEncodedToUtf8Length(bytes.Length));
        Mark.CopyTo(text);
        Base64.EncodeToUtf8(bytes, text.AsSpan(Mark.Length), out _, out var written);
        json.WriteString(name, text.AsSpan(0, Mark.Length + written));
        ArrayPool<byte>.Shared.Return(text);
    }

    /// <summary>
    /// Decodes a JSON value to bytes. A value that is not a string yields its raw JSON text. Throws if the base64
    /// prefix is followed by invalid base64.
    /// </summary>
    public static ReadOnlyMemory<byte> Read(ReadOnlySpan<byte> value)
    {
        var json = new Utf8JsonReader(value);
        if (!json.Read() || json.TokenType != JsonTokenType.String)
        {
            return value.ToArray();
        }

        var bytes = new byte[json.ValueSpan.Length];
        var length = json.CopyString(bytes);
        if (!bytes.AsSpan(0, length).StartsWith(Mark))
        {
            return bytes.AsMemory(0, length);
        }

        var coded = bytes.AsSpan(Mark.Length, length - Mark.Length);
        return Base64.DecodeFromUtf8InPlace(coded, out var decoded) == OperationStatus.Done
            ? bytes.AsMemory(Mark.Length, decoded)
            : throw new FormatException("a value is not valid base64");
    }
}
