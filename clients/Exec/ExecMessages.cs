using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using Testbed.Client;

namespace Testbed.Clients.Exec;

/// <summary>What a program answered.</summary>
/// <param name="To">Number of the request; 0: the line is no answer.</param>
/// <param name="Done">What it says it has done; null: an error, or something that nobody asked for.</param>
/// <param name="Code">Number of the error; those of Maelstrom's protocol are known.</param>
/// <param name="Text">What the program says of it; null: nothing.</param>
/// <param name="Value">The value read; null: there is none.</param>
/// <param name="Txn">The steps of a transaction; null: there are none.</param>
internal readonly record struct ExecReply(
    long To, RequestKind? Done, bool IsError, int Code, string? Text, ReadOnlyMemory<byte>? Value, JsonElement? Txn)
{
    /// <summary>In the answer to init: the program can read a node's own state.</summary>
    public bool HasLocalReads { get; init; }

    /// <summary>What a scan found; null: the reply has no entries.</summary>
    public JsonElement? Entries { get; init; }

    /// <summary>As the reply to init. A program that needs no init may say that it does not know it.</summary>
    public bool RefusesInit => IsError && Code != ExecErrors.NotSupported;
}

/// <summary>
/// Requests and answers as lines of JSON: the messages of Maelstrom's workloads lin-kv and txn-list-append
/// (doc/protocol.md and doc/workloads.md of jepsen-io/maelstrom), and beyond them <c>delete</c> and <c>scan</c>.
/// </summary>
internal static class ExecMessages
{
    /// <summary>Number of the first request, which introduces both sides.</summary>
    public const long Init = 1;

    // Plus signs, which base64 has many of, would be written with six letters each.
    private static readonly JsonWriterOptions Style = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true,
    };

    public static Utf8JsonWriter Writer(IBufferWriter<byte> to) => new(to, Style);

    /// <summary>The first line: who is asked, and the addresses of the store.</summary>
    public static void WriteInit(
        Utf8JsonWriter json, IReadOnlyList<string> nodes,
        IReadOnlyDictionary<string, IReadOnlyList<string>>? ports = null)
    {
        Begin(json, "init", Init);
        json.WriteString("node_id"u8, "n1"u8);
        WriteList(json, "node_ids", ["n1"]);
        WriteList(json, "nodes", nodes);
        if (ports is { Count: > 0 })
        {
            json.WriteStartObject("ports"u8);
            foreach (var (name, addresses) in ports)
            {
                WriteList(json, name, addresses);
            }

            json.WriteEndObject();
        }

        End(json);
    }

    public static void Write(Utf8JsonWriter json, long number, KvOperation operation, bool hasLocalReads = false)
    {
        Begin(json, TypeOf(operation.Kind), number);
        if (operation.Kind == RequestKind.Transaction)
        {
            ExecTransactions.Write(json, operation.Steps);
        }
        else
        {
            ExecText.Write(json, "key"u8, operation.Key.Span);
        }

        if (hasLocalReads && operation is { Kind: RequestKind.Get, ReadsReplica: true })
        {
            json.WriteBoolean("local"u8, true);
        }

        if (operation.Kind == RequestKind.Put)
        {
            ExecText.Write(json, "value"u8, operation.Value.Span);
        }
        else if (operation.Kind == RequestKind.Scan)
        {
            json.WriteNumber("limit"u8, operation.ScanLimit);
        }
        else if (operation.Kind == RequestKind.CompareAndSet)
        {
            if (operation.ExpectsValue)
            {
                ExecText.Write(json, "from"u8, operation.Expected.Span);
            }
            else
            {
                json.WriteNull("from"u8);
                json.WriteBoolean("create_if_not_exists"u8, true);
            }

            ExecText.Write(json, "to"u8, operation.Value.Span);
        }

        End(json);
    }

    public static string TypeOf(RequestKind kind) => kind switch
    {
        RequestKind.Get => "read",
        RequestKind.Put => "write",
        RequestKind.Delete => "delete",
        RequestKind.Scan => "scan",
        RequestKind.Transaction => "txn",
        _ => "cas",
    };

    /// <summary>Reads a line; its number is 0 when it is no answer.</summary>
    public static ExecReply Read(ReadOnlySpan<byte> line)
    {
        try
        {
            var json = new Utf8JsonReader(line);
            using var message = JsonDocument.ParseValue(ref json);
            var body = Field(message.RootElement, "body"u8);
            var type = Field(body, "type"u8);
            return new ExecReply(
                Field(body, "in_reply_to"u8)?.GetInt64() ?? 0, type is { } said ? DoneOf(said) : null,
                type?.ValueEquals("error"u8) == true, Field(body, "code"u8)?.GetInt32() ?? 0,
                Field(body, "text"u8) is { ValueKind: JsonValueKind.String } text ? text.GetString() : null,
                Field(body, "value"u8) is { ValueKind: not JsonValueKind.Null } value
                    ? ExecText.Read(JsonMarshal.GetRawUtf8Value(value)) : default(ReadOnlyMemory<byte>?),
                Field(body, "txn"u8)?.Clone())
            {
                HasLocalReads = Field(body, "local_reads"u8) is { ValueKind: JsonValueKind.True },
                Entries = Field(body, "entries"u8)?.Clone(),
            };
        }
        catch (Exception wrong) when (wrong is JsonException or InvalidOperationException or FormatException)
        {
            return default;
        }
    }

    private static JsonElement? Field(JsonElement? parent, ReadOnlySpan<byte> name) =>
        parent is { } json && json.TryGetProperty(name, out var field) ? field : null;

    private static RequestKind? DoneOf(JsonElement type) => type.GetString() switch
    {
        "read_ok" => RequestKind.Get,
        "write_ok" => RequestKind.Put,
        "cas_ok" => RequestKind.CompareAndSet,
        "delete_ok" => RequestKind.Delete,
        "scan_ok" => RequestKind.Scan,
        "txn_ok" => RequestKind.Transaction,
        _ => null,
    };

    private static void WriteList(Utf8JsonWriter json, string name, IReadOnlyList<string> texts)
    {
        json.WriteStartArray(name);
        foreach (var text in texts)
        {
            json.WriteStringValue(text);
        }

        json.WriteEndArray();
    }

    private static void Begin(Utf8JsonWriter json, string type, long number)
    {
        json.WriteStartObject();
        json.WriteString("src"u8, "c1"u8);
        json.WriteString("dest"u8, "n1"u8);
        json.WriteStartObject("body"u8);
        json.WriteString("type"u8, type);
        json.WriteNumber("msg_id"u8, number);
    }

    private static void End(Utf8JsonWriter json)
    {
        json.WriteEndObject();
        json.WriteEndObject();
        json.Flush();
    }
}
