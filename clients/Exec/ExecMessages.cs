using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using Testbed.Client;

namespace Testbed.Clients.Exec;

/// <summary>A parsed reply from a client program.</summary>
/// <param name="To">The id of the request, or 0 if the line is not a reply.</param>
/// <param name="Done">The operation type that the reply acknowledges. Null for an error or any other reply
/// type.</param>
/// <param name="Code">The error code, as defined by Maelstrom's protocol.</param>
/// <param name="Text">The error message, or null if there is none.</param>
/// <param name="Value">The value read, or null if there is none.</param>
/// <param name="Txn">The steps of a transaction, or null if there are none.</param>
internal readonly record struct ExecReply(
    long To, RequestKind? Done, bool IsError, int Code, string? Text, ReadOnlyMemory<byte>? Value, JsonElement? Txn)
{
    /// <summary>True if the reply to init declares that the program can read a node's local state.</summary>
    public bool HasLocalReads { get; init; }

    /// <summary>The result of a scan, or null if the reply has no entries.</summary>
    public JsonElement? Entries { get; init; }

    /// <summary>
    /// True if this reply rejects the <c>init</c> request. A "not supported" error does not count, because programs are
    /// not required to implement <c>init</c>.
    /// </summary>
    public bool RefusesInit => IsError && Code != ExecErrors.NotSupported;
}

/// <summary>
/// Writes requests and parses replies as JSON lines. The messages are those of Maelstrom's lin-kv and txn-list-append
/// workloads (doc/protocol.md and doc/workloads.md in jepsen-io/maelstrom), plus <c>delete</c> and <c>scan</c>.
/// </summary>
internal static class ExecMessages
{
    /// <summary>The message id of init, which is the first request.</summary>
    public const long Init = 1;

    // The default encoder would escape each plus sign, which is common in base64, as six characters.
    private static readonly JsonWriterOptions Style = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true,
    };

    public static Utf8JsonWriter Writer(IBufferWriter<byte> to) => new(to, Style);

    /// <summary>Writes the init request, which gives the program its node id and the store's addresses.</summary>
    public static void WriteInit(
        Utf8JsonWriter json, IReadOnlyList<string> nodes,
        IReadOnlyDictionary<string, IReadOnlyList<string>>? ports = null,
        IReadOnlyDictionary<string, string>? settings = null)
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

        if (settings is { Count: > 0 })
        {
            json.WriteStartObject("settings"u8);
            foreach (var (name, value) in settings)
            {
                json.WriteString(name, value);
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

    /// <summary>Parses a line. The result's <c>To</c> is 0 if the line is not a reply.</summary>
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
