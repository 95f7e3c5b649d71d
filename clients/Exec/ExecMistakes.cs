using System.Runtime.InteropServices;
using System.Text.Json;
using Testbed.Client;

namespace Testbed.Clients.Exec;

/// <summary>Explains which protocol rule a client program's output violates.</summary>
internal static class ExecMistakes
{
    private const string Logs = "logs must be written to standard error";

    /// <summary>Diagnoses a line that cannot be matched to any request.</summary>
    public static string OfLine(ReadOnlySpan<byte> line)
    {
        try
        {
            var json = new Utf8JsonReader(line);
            using var message = JsonDocument.ParseValue(ref json);
            return OfMessage(message.RootElement);
        }
        catch (JsonException)
        {
            return line.TrimStart(" \t"u8).StartsWith("{"u8) ? "a reply must be valid JSON on one line" : Logs;
        }
        catch (FormatException)
        {
            return "the prefix 'base64:' must be followed by valid base64";
        }
        catch (InvalidOperationException)
        {
            return "the strings in a reply must be valid UTF-8";
        }
    }

    /// <summary>Diagnoses a reply whose type or content does not match its request.</summary>
    public static string OfReply(ExecCall call, in ExecReply reply)
    {
        if (call.Kind == RequestKind.Transaction && reply.Done == call.Kind)
        {
            return ExecTransactions.Mistake(reply.Txn, call.Steps)!;
        }

        if (call.Kind == RequestKind.Scan && reply.Done == call.Kind)
        {
            return "'entries' in a 'scan_ok' reply must be a list of [key, value] pairs";
        }

        var request = ExecMessages.TypeOf(call.Kind);
        return $"the reply to '{request}' must have the type '{request}_ok' or 'error'";
    }

    private static string OfMessage(JsonElement message)
    {
        if (Field(message, "body") is not { ValueKind: JsonValueKind.Object } body)
        {
            return Field(message, "in_reply_to") is null ? Logs : "the fields of a reply must be inside its 'body' object";
        }

        if (Field(body, "type") is not { ValueKind: JsonValueKind.String })
        {
            return "the 'type' of a reply must be a string, such as 'read_ok'";
        }

        if (Field(body, "code") is { } code && (code.ValueKind != JsonValueKind.Number || !code.TryGetInt32(out _)))
        {
            return "the 'code' of an error reply must be an integer";
        }

        if (Field(body, "value") is { } value)
        {
            // Throws if the value is malformed.
            _ = ExecText.Read(JsonMarshal.GetRawUtf8Value(value));
        }

        return "'in_reply_to' must be an integer that matches the 'msg_id' of a request";
    }

    private static JsonElement? Field(JsonElement parent, string name) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out var field) ? field : null;
}
