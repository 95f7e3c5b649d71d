using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Testbed.Clients.Exec;

namespace Testbed.Harness.Stores.External;

/// <summary>
/// Exposes a user's class through the exec protocol. Calls start sequentially on one thread, so a class whose methods
/// complete synchronously needs no locking.
/// </summary>
internal sealed class ClassProgram(IStoreClient store, Stream output)
{
    private readonly Lock _calling = new();
    private readonly Lock _writing = new();
    private bool _isClosed;

    /// <summary>Serves requests until the end of input or SIGTERM, then disposes the store.</summary>
    public void Serve(Stream input)
    {
        using var stopping = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => Close());
        using var lines = new StreamReader(input, bufferSize: 64 * 1024);
        while (lines.ReadLine() is { } line)
        {
            lock (_calling)
            {
                if (!_isClosed)
                {
                    _ = AnswerAsync(JsonElement.Parse(line).GetProperty("body"));
                }
            }
        }

        Close();
    }

    private void Close()
    {
        lock (_calling)
        {
            if (!_isClosed)
            {
                _isClosed = true;

                // The process exits when the signal handler returns, so wait synchronously.
                ClassClient.DisposeStoreAsync(store).GetAwaiter().GetResult();
            }
        }
    }

    private async Task AnswerAsync(JsonElement request)
    {
        Reply reply;
        try
        {
            reply = await CallAsync(request);
        }
        catch (OperationFailedException failed)
        {
            reply = Reply.Error(ExecErrors.Abort, failed.Message);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            reply = Reply.Error(ExecErrors.Crash, $"{e.GetType().Name}: {e.Message}");
        }

        var line = reply.Line(request.GetProperty("msg_id").GetInt64());
        lock (_writing)
        {
            output.Write(line);
        }
    }

    private async Task<Reply> CallAsync(JsonElement request)
    {
        var key = Encoding.UTF8.GetString(Bytes("key") ?? []);
        var never = CancellationToken.None;
        switch (request.GetProperty("type").GetString())
        {
            case "init":
                return new Reply("init_ok");
            case "read":
                return new Reply("read_ok", await store.ReadAsync(key, never));
            case "write":
                await store.WriteAsync(key, Bytes("value")!, never);
                return new Reply("write_ok");
            case "delete":
                await store.DeleteAsync(key, never);
                return new Reply("delete_ok");
            case "cas":
                return await store.CompareAndSetAsync(key, Bytes("from"), Bytes("to")!, never)
                    ? new Reply("cas_ok") : Reply.Error(ExecErrors.PreconditionFailed, "the key holds a different value");
            default:
                return Reply.Error(ExecErrors.NotSupported, "a store class does not support this request");
        }

        byte[]? Bytes(string name) => request.TryGetProperty(name, out var text) && text.ValueKind != JsonValueKind.Null
            ? ExecText.Read(JsonMarshal.GetRawUtf8Value(text)).ToArray() : null;
    }

    private sealed record Reply(string Type, byte[]? Value = null, int Code = 0, string? Text = null)
    {
        public static Reply Error(int code, string text) => new("error", Code: code, Text: text);

        public ReadOnlySpan<byte> Line(long request)
        {
            var line = new ArrayBufferWriter<byte>();
            using var json = ExecMessages.Writer(line);
            json.WriteStartObject();
            json.WriteStartObject("body");
            json.WriteNumber("in_reply_to", request);
            json.WriteString("type", Type);
            if (Value is not null)
            {
                ExecText.Write(json, "value"u8, Value);
            }

            if (Text is not null)
            {
                json.WriteNumber("code", Code);
                json.WriteString("text", Text);
            }

            json.WriteEndObject();
            json.WriteEndObject();
            json.Flush();
            line.Write("\n"u8);
            return line.WrittenSpan;
        }
    }
}
