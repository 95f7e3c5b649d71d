using System.Runtime.InteropServices;
using System.Text.Json;
using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Clients.Exec;

/// <summary>Converts a client program's replies into operation results.</summary>
internal static class ExecAnswers
{
    /// <summary>Returns the operation's result, or null if the reply does not match the request.</summary>
    public static ClientAnswer? Of(ExecCall call, in ExecReply reply, ExecErrors errors)
    {
        if (reply.IsError)
        {
            return errors.Of(call, reply.Code, reply.Text);
        }

        if (reply.Done != call.Kind)
        {
            return null;
        }

        var ok = new ClientAnswer(Outcome.Ok);
        switch (call.Kind)
        {
            case RequestKind.Get:
                return reply.Value is { } value ? ok with { Value = value } : new ClientAnswer(Outcome.NotFound);
            case RequestKind.Scan:
                return EntriesOf(reply.Entries) is { } entries ? ok with { Entries = entries } : null;
            case RequestKind.Transaction:
                return ExecTransactions.Read(reply.Txn, call.Steps) is { } steps ? ok with { Steps = steps } : null;
            default:
                return ok;
        }
    }

    /// <summary>Returns true if a read's error may be transient, and a resend would not add to an overload.</summary>
    public static bool IsRetryable(ExecCall call, in ExecReply reply, in ClientAnswer answer) =>
        call.IsRead && answer.Outcome == Outcome.Failed && reply.IsError && ExecErrors.MayBeTransient(reply.Code)
        && !(reply.Code == ExecErrors.Busy && call.Operation.IsWorkload);

    /// <summary>
    /// Returns true if the program rejected a transaction as unsupported, which makes the run useless.
    /// </summary>
    public static bool LacksTransactions(ExecCall call, in ExecReply reply) =>
        call.Kind == RequestKind.Transaction && reply is { IsError: true, Code: ExecErrors.NotSupported };

    /// <summary>Parses the entries of a scan. Returns null unless the JSON is a list of key-value pairs.</summary>
    private static List<KvEntry>? EntriesOf(JsonElement? json)
    {
        if (json is not { ValueKind: JsonValueKind.Array } pairs
            || pairs.EnumerateArray().Any(pair => pair.ValueKind != JsonValueKind.Array || pair.GetArrayLength() != 2))
        {
            return null;
        }

        try
        {
            return [.. pairs.EnumerateArray().Select(pair => new KvEntry(BytesOf(pair[0]), BytesOf(pair[1])))];
        }
        catch (Exception wrong) when (wrong is FormatException or InvalidOperationException)
        {
            return null;
        }
    }

    private static ReadOnlyMemory<byte> BytesOf(JsonElement text) => ExecText.Read(JsonMarshal.GetRawUtf8Value(text));
}
